/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.platform.InodeErrors;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileStore;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.Set;

/** Checks the data directory's permissions, file system type, free space and fsync latency. */
final class DirectoryChecks {
    private static final String DATA_OPTION = "--" + Settings.DATA.name();
    private static final long MIB = 1L << 20;

    /** The server blocks writers when free space falls below this value. */
    private static final long MIN_FREE_BYTES = 640 * MIB;

    private static final long LOW_FREE_BYTES = 5_120 * MIB;

    private static final Set<String> IN_MEMORY_TYPES = Set.of("tmpfs", "ramfs");
    private static final Set<String> CONTAINER_TYPES = Set.of("overlay", "aufs");
    private static final Set<String> NETWORK_TYPES = Set.of("nfs", "nfs4", "cifs", "smb3", "smbfs", "fuse.sshfs");

    private static final int MAX_SYNCS = 50;
    private static final int SYNCED_BYTES = 4_096;
    private static final long MAX_MEASUREMENT_NANOS = 2_000_000_000;
    private static final long SLOW_MICROS = 10_000;

    private DirectoryChecks() {}

    static void run(Path data, Findings findings) {
        Path nearest = data;
        while (!Files.exists(nearest) && nearest.getParent() != null) {
            nearest = nearest.getParent();
        }
        if (!Files.isDirectory(nearest)) {
            findings.problem(
                    "data directory",
                    nearest + " is a file",
                    "remove the file, or choose another directory with " + DATA_OPTION);
            return;
        }
        Path file;
        try {
            file = Files.createTempFile(nearest, "headrace-doctor", ".tmp");
        } catch (IOException e) {
            if (InodeErrors.isExhaustion(e, nearest)) {
                findings.problem(
                        "data directory", "the disk of " + nearest + " has no free inodes", InodeErrors.REMEDY);
                return;
            }
            if (StartException.isDiskFull(e)) {
                checkFreeSpace(0, findings);
                return;
            }
            findings.problem(
                    "data directory",
                    "cannot write to " + nearest,
                    "grant write permission to the current user, or choose another directory with " + DATA_OPTION);
            return;
        }
        try {
            findings.ok("data directory", data + (nearest.equals(data) ? " is writable" : " can be created"));
            FileStore store = Files.getFileStore(nearest);
            checkFileSystem(store.type(), findings);
            checkFreeSpace(store.getUsableSpace(), findings);
            checkSyncLatency(medianSyncMicros(file), findings);
        } catch (IOException e) {
            findings.problem("data directory", "write to " + nearest + " failed: " + e.getMessage(), "check the disk");
        } finally {
            delete(file, findings);
        }
    }

    private static void delete(Path file, Findings findings) {
        try {
            Files.deleteIfExists(file);
        } catch (IOException e) {
            findings.warning(
                    "data directory", "cannot delete " + file + ": " + e.getMessage(), "delete the file manually");
        }
    }

    static void checkFileSystem(String type, Findings findings) {
        String found = "type " + type;
        if (IN_MEMORY_TYPES.contains(type)) {
            findings.warning(
                    "file system",
                    found + ", an in-memory file system",
                    "choose a directory on a disk with " + DATA_OPTION);
        } else if (CONTAINER_TYPES.contains(type)) {
            findings.warning(
                    "file system",
                    found + "; data is lost when the container is removed",
                    "mount a volume and select it with " + DATA_OPTION);
        } else if (NETWORK_TYPES.contains(type)) {
            findings.warning(
                    "file system",
                    found + ", a network file system",
                    "choose a local disk with " + DATA_OPTION + "; network storage is suitable for --"
                            + Settings.TIER2.name());
        } else {
            findings.ok("file system", found);
        }
    }

    static void checkFreeSpace(long bytes, Findings findings) {
        String found = bytes / MIB + " MiB free";
        if (bytes < MIN_FREE_BYTES) {
            findings.problem(
                    "free space",
                    found + "; writers are blocked below " + MIN_FREE_BYTES / MIB + " MiB",
                    "free up disk space, or choose another directory with " + DATA_OPTION);
        } else if (bytes < LOW_FREE_BYTES) {
            findings.warning(
                    "free space",
                    found,
                    "disk space is low; free up space, or choose another directory with " + DATA_OPTION);
        } else {
            findings.ok("free space", found);
        }
    }

    static void checkSyncLatency(long medianMicros, Findings findings) {
        String found =
                "median latency for small writes is " + medianMicros / 1_000 + "." + medianMicros % 1_000 / 100 + " ms";
        if (medianMicros > SLOW_MICROS) {
            findings.warning(
                    "fsync",
                    found,
                    "every append takes at least this long; use an SSD or a disk controller with a"
                            + " protected write cache");
        } else {
            findings.ok("fsync", found);
        }
    }

    private static long medianSyncMicros(Path file) throws IOException {
        long[] nanos = new long[MAX_SYNCS];
        int done = 0;
        long begin = System.nanoTime();
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            while (done < MAX_SYNCS && System.nanoTime() - begin < MAX_MEASUREMENT_NANOS) {
                long start = System.nanoTime();
                channel.write(ByteBuffer.allocate(SYNCED_BYTES));
                channel.force(false);
                nanos[done++] = System.nanoTime() - start;
            }
        }
        List<Long> sorted = Arrays.stream(nanos, 0, done).sorted().boxed().toList();
        return sorted.get(sorted.size() / 2) / 1_000;
    }
}
