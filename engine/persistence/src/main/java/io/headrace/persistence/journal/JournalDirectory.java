/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The directory of a journal, as the journal needs it: few operations, so that tests can replace it by a disk that fails and
 * forgets. May be used by several threads, each for other files; files are read and synced while they are written.
 */
interface JournalDirectory {

    /** Names of all files. */
    List<String> list() throws IOException;

    /** Opens a file for reading and writing, creating it if there is none. */
    JournalChannel open(String name) throws IOException;

    /**
     * Gives a file another name, in place of the file that had it. Durable when this returns, as is the file's creation.
     *
     * @throws SyncFailedException if it has the new name, but may lose it again
     */
    void rename(String from, String to) throws IOException;

    /** Deletes a file if it exists. After a power failure it may be there again. */
    void delete(String name) throws IOException;

    /** For messages. */
    @Override
    String toString();

    /** An open file. */
    interface JournalChannel extends AutoCloseable {

        long size() throws IOException;

        /** Reads until {@code target} is full, or the file ends. */
        void read(ByteBuffer target, long position) throws IOException;

        /** Writes all that remains in the buffers. */
        void write(ByteBuffer[] sources, long position) throws IOException;

        /**
         * Returns when everything written before the call is on the disk.
         *
         * @throws SyncFailedException if the disk has not taken it; from then on nobody can tell what the disk has
         */
        void sync() throws IOException;

        @Override
        void close() throws IOException;
    }
}
