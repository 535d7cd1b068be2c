/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import java.io.IOException;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;

/** Detects that a retained file, which the journal had released, has returned to the journal. */
final class RecyclingDetector implements AutoCloseable {
    private final StandaloneFiles files;

    /** Released files by inode. They are kept open so that no new file can get the same inode. */
    private final Map<Object, FileChannel> released = new HashMap<>();

    RecyclingDetector(StandaloneFiles files) {
        this.files = files;
    }

    /** Returns whether the journal has a file that an earlier call found released. */
    boolean poll() throws IOException {
        try {
            for (Path file : files.journal()) {
                if (released.containsKey(inode(file))) {
                    return true;
                }
            }
            for (Path file : files.released()) {
                Object inode = inode(file);
                if (!released.containsKey(inode)) {
                    released.put(inode, FileChannel.open(file));
                }
            }
        } catch (NoSuchFileException e) {
            // A file was renamed after the listing, so the next call tries again.
        }
        return false;
    }

    private static Object inode(Path file) throws IOException {
        return Files.getAttribute(file, "unix:ino");
    }

    @Override
    public void close() throws IOException {
        for (FileChannel channel : released.values()) {
            channel.close();
        }
    }
}
