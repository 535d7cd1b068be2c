/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Writes files that only their owner may read. */
public final class SecretFiles {
    private SecretFiles() {}

    /**
     * Replaces a file as a whole, or creates it: whoever reads it sees all of the former bytes or all of these, also after a
     * crash. It keeps its owner, and a new one gets that of its folder, if this user may give files away: else what root writes for a
     * service would be closed to that. Only the owner may read it, and the group if it could while others could not.
     */
    public static void replace(Path path, byte[] bytes) throws IOException {
        write(path, bytes, true);
    }

    /** The same for a file that stays this user's, whoever has its folder or had its name. */
    static void replaceAsOwn(Path path, byte[] bytes) throws IOException {
        write(path, bytes, false);
    }

    private static void write(Path path, byte[] bytes, boolean givesAway) throws IOException {
        Path folder = Objects.requireNonNull(path.toAbsolutePath().getParent());
        // Files that Java makes as temporary ones are readable by the owner alone.
        Path written = Files.createTempFile(folder, "." + path.getFileName(), ".new");
        try {
            try (FileChannel channel = FileChannel.open(written, StandardOpenOption.WRITE, LinkOption.NOFOLLOW_LINKS)) {
                ByteBuffer left = ByteBuffer.wrap(bytes);
                while (left.hasRemaining()) {
                    channel.write(left);
                }
                channel.force(true);
            }
            if (givesAway) {
                giveAway(written, Files.exists(path) ? path : folder);
            }
            Files.move(written, path, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } finally {
            Files.deleteIfExists(written);
        }
    }

    private static void giveAway(Path file, Path model) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view == null) {
            return;
        }
        PosixFileAttributes wanted = Files.readAttributes(model, PosixFileAttributes.class);
        try {
            if (wanted.isRegularFile()
                    && wanted.permissions().contains(PosixFilePermission.GROUP_READ)
                    && !wanted.permissions().contains(PosixFilePermission.OTHERS_READ)) {
                view.setGroup(wanted.group());
                view.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
            }
            view.setOwner(wanted.owner());
        } catch (FileSystemException e) {
            // Only root may: it stays the file of whoever has written it.
        }
    }
}
