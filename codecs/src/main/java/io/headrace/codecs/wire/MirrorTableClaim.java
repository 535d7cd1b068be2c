/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import java.util.UUID;

/**
 * The values by which a mirror and its target agree on the ownership of a table segment. The segment attribute whose ID
 * is the mirror ID holds {@link #CLAIMED} or {@link #RELEASED}.
 */
public final class MirrorTableClaim {
    /** The mirror owns the segment. */
    public static final long CLAIMED = 1;

    /** The mirror has released the segment and cannot claim it again. */
    public static final long RELEASED = 0;

    private MirrorTableClaim() {}

    /**
     * Returns the expected table length with which a mirror marks its updates, because they carry no writer ID. The
     * value is less than -1, so the update fails its length condition on any segment that the mirror does not own.
     */
    public static long fencingToken(UUID mirror) {
        return (mirror.getMostSignificantBits() | Long.MIN_VALUE) & ~1L;
    }
}
