/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.platform;

import java.io.IOException;
import java.nio.file.FileSystemException;
import java.nio.file.Path;

/** Recognizes a file system without free inodes. Java cannot query their number, and the error is that of a full disk. */
public final class InodeErrors {
    /** The remedy, for error messages. */
    public static final String REMEDY =
            "delete streams or other files, or enlarge the file system; df -i shows the usage";

    /** With less free space, the creation of a file can fail for lack of bytes. */
    private static final long MIN_FREE_BYTES = 1 << 20;

    private InodeErrors() {}

    /** Returns whether the creation of a file failed although the disk of an existing directory has free bytes. Blocks. */
    public static boolean isExhaustion(IOException e, Path directory) {
        // A failed write throws a plain IOException.
        return e instanceof FileSystemException failure
                && String.valueOf(failure.getReason()).contains("No space left")
                && directory.toFile().getUsableSpace() >= MIN_FREE_BYTES;
    }
}
