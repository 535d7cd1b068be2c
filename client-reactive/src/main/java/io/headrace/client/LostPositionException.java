/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * Indicates that a position follows events that were lost in a restore or rebuild. Other events may have taken their offsets.
 * Discard the state that was derived from the stream, and read it again from an earlier position.
 *
 * @see StreamLineage
 */
public final class LostPositionException extends HeadraceException {
    private static final long serialVersionUID = 1L;

    public LostPositionException(StreamCut position) {
        super(
                "stream " + position.stream() + " was restored or rebuilt, and the position " + describe(position)
                        + " is not in the recovered data; discard the state derived from it, and read from the earliest"
                        + " event or an older position",
                null);
    }

    private static String describe(StreamCut position) {
        return position.offsets().size() == 1
                ? "at offset " + position.offsets().get(position.offsets().firstKey())
                : "in " + position.offsets().size() + " segments";
    }

    @Override
    public boolean isRetryable() {
        return false;
    }
}
