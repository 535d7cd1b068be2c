/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** Inspects hard links, through which the journal and long-term storage share files. */
public final class HardLinks {

    private HardLinks() {}

    /**
     * Returns whether a file has no other name, so that it may be truncated or overwritten. Returns false if the file
     * system does not report link counts. Blocks.
     */
    public static boolean isOnlyLink(Path file) throws IOException {
        return file.getFileSystem().supportedFileAttributeViews().contains("unix")
                && Files.getAttribute(file, "unix:nlink").equals(1);
    }
}
