/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.util.List;

/**
 * The file operations used by the journal, kept minimal so that tests can simulate disk failures and data loss.
 * Multiple threads may operate on different files concurrently, and a file may be read and synced while it is being
 * written.
 */
interface JournalDirectory {

    /** Returns the names of all files. */
    List<String> list() throws IOException;

    /** Opens a file for reading and writing, creating it if necessary. */
    JournalChannel open(String name) throws IOException;

    /**
     * Renames a file, replacing any existing target. Both the rename and the file's creation are durable on return.
     *
     * @throws SyncFailedException if the file was renamed but the rename may not be durable
     */
    void rename(String from, String to) throws IOException;

    /** Deletes a file if it exists. The deletion may not survive a power failure. */
    void delete(String name) throws IOException;

    /** Returns whether a file has other hard links, in which case it must not be overwritten. */
    default boolean isShared(String name) throws IOException {
        return false;
    }

    /** Returns a description for log and error messages. */
    @Override
    String toString();

    /** An open file. */
    interface JournalChannel extends AutoCloseable {

        long size() throws IOException;

        /** Reads until {@code target} is full or the end of the file is reached. */
        void read(ByteBuffer target, long position) throws IOException;

        /** Writes all remaining bytes from the buffers. */
        void write(ByteBuffer[] sources, long position) throws IOException;

        /**
         * Blocks until all previously written data is durable.
         *
         * @throws SyncFailedException if the sync fails, after which the on-disk state is unknown
         */
        void sync() throws IOException;

        @Override
        void close() throws IOException;
    }
}
