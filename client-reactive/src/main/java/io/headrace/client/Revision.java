/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * A position in a {@link RevisionedStream}, either after an entry or at the start of the data.
 *
 * @param segment the qualified name of the stream's segment
 * @param offset the byte offset in the segment
 * @param index the index of a change within the entry that ends at this offset, or 0 if entries are not subdivided
 */
public record Revision(String segment, long offset, int index) implements Comparable<Revision> {
    private static final int PARTS = 3;

    /** @throws IllegalArgumentException if the offset or index is negative */
    public Revision {
        if (offset < 0 || index < 0) {
            throw new IllegalArgumentException(
                    "revision offset and index must not be negative, got offset " + offset + " and index " + index);
        }
    }

    /** Compares by offset, then by index. Only meaningful within one stream. */
    @Override
    public int compareTo(Revision other) {
        int byOffset = Long.compare(offset, other.offset);
        return byOffset != 0 ? byOffset : Integer.compare(index, other.index);
    }

    /** Returns the Pravega-compatible text format, {@code segment:offset:index}. */
    @Override
    public String toString() {
        return segment + ':' + offset + ':' + index;
    }

    /**
     * Parses a revision written by {@link #toString} or by the Pravega client.
     *
     * @throws IllegalArgumentException if the text is not a valid revision
     */
    public static Revision parse(String text) {
        String[] parts = text.split(":", -1);
        if (parts.length != PARTS) {
            throw new IllegalArgumentException(
                    "revision must have the form segment:offset:index, got \"" + text + "\"");
        }
        return new Revision(parts[0], Long.parseLong(parts[1]), Integer.parseInt(parts[2]));
    }
}
