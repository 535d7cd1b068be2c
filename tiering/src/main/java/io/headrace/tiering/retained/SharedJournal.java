/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import java.io.IOException;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;

/** The journal as seen by a storage on the same file system. Thread-safe. */
public interface SharedJournal {

    /**
     * The place of a frame's first byte.
     *
     * @param file the journal file number
     * @param position the position in that file
     */
    record Location(long file, int position) {}

    /** Returns the location of a durable frame, or null if the journal no longer has it. Does not block. */
    @Nullable
    Location locate(String log, long frame);

    /**
     * Creates a hard link to a journal file, without syncing it. The journal does not overwrite the file's durable
     * frames while the link exists.
     *
     * @return false if the journal has already released the file
     */
    boolean link(long file, Path link) throws IOException;

    /** Returns whether the journal still uses a file. Does not block. */
    boolean contains(long file);

    /**
     * Offers a former journal file for reuse, which is cheaper than deleting it and allocating another.
     *
     * @return whether the journal has moved the file away
     */
    boolean recycle(Path file) throws IOException;
}
