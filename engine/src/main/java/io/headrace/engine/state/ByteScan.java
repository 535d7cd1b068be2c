/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

/** A cursor over the entries of a {@link ByteMap} in ascending key order. May be closed early. */
public interface ByteScan extends AutoCloseable {

    /** An empty scan. */
    ByteScan EMPTY = new ByteScan() {
        @Override
        public boolean next() {
            return false;
        }

        @Override
        public byte[] key() {
            throw new IllegalStateException("scan has no current entry");
        }

        @Override
        public byte[] value() {
            throw new IllegalStateException("scan has no current entry");
        }

        @Override
        public void close() {}
    };

    /**
     * Advances to the next entry, or returns false if there is none. A new scan is positioned before the first entry.
     */
    boolean next();

    /** Returns the current key. */
    byte[] key();

    /** Returns the current value. */
    byte[] value();

    /** Releases the scan's resources. */
    @Override
    void close();
}
