/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.disk;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.UUID;

/**
 * Distinguishes a restart from a start in a copy of the directory. A file lock excludes only processes that lock the
 * same inode in the same kernel, so those two identify it. If a process holds a lock with the identity that its
 * predecessor recorded, the predecessor has exited. A different identity proves nothing.
 */
public final class LockIdentity {
    private static final Path BOOT_ID = Path.of("/proc/sys/kernel/random/boot_id");

    private LockIdentity() {}

    /**
     * Returns the identity of a lock file that the caller has locked, as a UUID. On systems other than Linux, every
     * call returns a new identity.
     */
    public static String of(Path lockFile) throws IOException {
        Object inode = Files.readAttributes(lockFile, BasicFileAttributes.class).fileKey();
        if (inode == null || !Files.isReadable(BOOT_ID)) {
            return UUID.randomUUID().toString();
        }
        return UUID.nameUUIDFromBytes((Files.readAllLines(BOOT_ID) + " " + inode).getBytes(StandardCharsets.UTF_8))
                .toString();
    }
}
