/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.HexFormat;

/** A {@link StateBase} read that a command requires and that cannot be served from memory. */
public abstract sealed class RowRead {
    private final long map;
    private final byte[] key;

    private RowRead(long map, byte[] key) {
        this.map = map;
        this.key = key;
    }

    /** Returns the map number. */
    public long map() {
        return map;
    }

    /** Returns the requested key, or the start key of a range. The array must not be modified. */
    public byte[] key() {
        return key;
    }

    @Override
    public String toString() {
        return "key " + HexFormat.of().formatHex(key) + " of map " + map;
    }

    /** A read of a single key. */
    public static final class Key extends RowRead {
        private final int length;

        /**
         * Creates a single-key read.
         *
         * @param length the maximum number of value bytes to read
         */
        public Key(long map, byte[] key, int length) {
            super(map, key);
            this.length = length;
        }

        public int length() {
            return length;
        }
    }

    /** A read of a key range, as part of a scan. */
    public static final class Range extends RowRead {
        /**
         * Creates a range read.
         *
         * @param from the start key, inclusive
         */
        public Range(long map, byte[] from) {
            super(map, from);
        }
    }
}
