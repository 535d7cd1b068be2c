/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.platform.AtomicFileWriter;
import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Files;
import java.nio.file.LinkOption;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFileAttributeView;
import java.nio.file.attribute.PosixFileAttributes;
import java.nio.file.attribute.PosixFilePermission;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Objects;

/** Writes files that contain secrets, with restricted permissions. */
public final class SecretFiles {
    private SecretFiles() {}

    /**
     * Durably creates or replaces a file. Readers see either the old or the new contents, even after a crash.
     *
     * <p>If the process may change ownership, an existing file keeps its owner and a new file inherits the directory's,
     * so that a service can read files written by root. The file is readable only by its owner, and by its group if it
     * was group-readable but not world-readable before.
     */
    public static void replace(Path path, byte[] bytes) throws IOException {
        Path directory = Objects.requireNonNull(path.toAbsolutePath().getParent());
        AtomicFileWriter.writePrivate(
                path, bytes, temporary -> copyOwnership(temporary, Files.exists(path) ? path : directory));
    }

    /** Like {@link #replace}, but the file is always owned by the current user. */
    static void replaceAsCurrentUser(Path path, byte[] bytes) throws IOException {
        AtomicFileWriter.writePrivate(path, bytes, temporary -> {});
    }

    private static void copyOwnership(Path file, Path reference) throws IOException {
        PosixFileAttributeView view =
                Files.getFileAttributeView(file, PosixFileAttributeView.class, LinkOption.NOFOLLOW_LINKS);
        if (view == null) {
            return;
        }
        PosixFileAttributes attributes = Files.readAttributes(reference, PosixFileAttributes.class);
        try {
            if (attributes.isRegularFile()
                    && attributes.permissions().contains(PosixFilePermission.GROUP_READ)
                    && !attributes.permissions().contains(PosixFilePermission.OTHERS_READ)) {
                view.setGroup(attributes.group());
                view.setPermissions(PosixFilePermissions.fromString("rw-r-----"));
            }
            view.setOwner(attributes.owner());
        } catch (FileSystemException e) {
            // Only root can change ownership, so the file stays owned by the current user.
        }
    }
}
