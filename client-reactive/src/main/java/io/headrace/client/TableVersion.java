/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * The version of a table entry, which changes on every update.
 *
 * @param segmentId the ID of the table segment that contains the key
 * @param offset a non-negative value that is unique to each update within the segment; it is not a count or a size
 */
public record TableVersion(long segmentId, long offset) {

    /** @throws IllegalArgumentException if the segment ID or offset is negative */
    public TableVersion {
        if (segmentId < 0 || offset < 0) {
            throw new IllegalArgumentException(
                    "version components must not be negative, got " + segmentId + ':' + offset);
        }
    }

    /** Returns the Pravega-compatible text format, {@code segment:offset}. */
    @Override
    public String toString() {
        return segmentId + ":" + offset;
    }

    /**
     * Parses the format produced by {@link #toString}.
     *
     * @throws IllegalArgumentException if the text is not a valid version
     */
    public static TableVersion parse(String text) {
        int colon = text.indexOf(':');
        try {
            return new TableVersion(
                    Long.parseLong(text.substring(0, Math.max(0, colon))), Long.parseLong(text.substring(colon + 1)));
        } catch (NumberFormatException e) {
            throw new IllegalArgumentException("version must have the form segment:offset, got \"" + text + "\"", e);
        }
    }
}
