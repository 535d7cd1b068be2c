/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.file;

import io.headrace.platform.InodeErrors;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;

/**
 * Translates file system exceptions. Java exposes the OS error only as message text, which is in English by default.
 */
final class FileErrors {
    /** A disk with less free space than this is considered full, regardless of the error message. */
    private static final long MIN_FREE_BYTES = 64 << 10;

    private FileErrors() {}

    static StorageException translate(String operation, IOException e, Path root) {
        if (InodeErrors.isExhaustion(e, root)) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: the disk of " + root + " has no free inodes; " + InodeErrors.REMEDY,
                    e);
        }
        if (isFull(e, root)) {
            return new StorageException(
                    Kind.FULL,
                    operation + " failed: no space left in " + root + " (" + e.getMessage()
                            + "); add disk space or reduce stream retention",
                    e);
        }
        if (e instanceof AccessDeniedException) {
            return new StorageException(
                    Kind.UNAVAILABLE,
                    operation + " failed: access denied to " + e.getMessage() + "; make the server's user the owner of "
                            + root,
                    e);
        }
        return new StorageException(
                Kind.UNAVAILABLE,
                operation + " failed (" + e + ") and the outcome is unknown; check the file system at " + root
                        + " and retry",
                e);
    }

    /**
     * Returns whether the error is a stale NFS file handle, for example after a server restart. The file may still
     * exist.
     */
    static boolean isStale(IOException e) {
        return messageContains(e, "Stale");
    }

    private static boolean isFull(IOException e, Path root) {
        if (messageContains(e, "No space left") || messageContains(e, "quota exceeded")) {
            return true;
        }
        try {
            return Files.getFileStore(root).getUsableSpace() < MIN_FREE_BYTES;
        } catch (IOException suppressed) {
            e.addSuppressed(suppressed);
            return false;
        }
    }

    private static boolean messageContains(IOException e, String text) {
        String message = e.getMessage();
        return message != null && message.contains(text);
    }
}
