/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

/**
 * Groups partition epochs into eras. A rebuild from long-term storage starts a new era. The rebuilt state does not
 * reference all files of earlier eras, so those files cannot be garbage-collected safely.
 */
public final class Epochs {
    private static final long PER_ERA = 1_000_000_000L;

    private Epochs() {}

    /** Returns the first epoch of the era following {@code epoch}. */
    public static long startOfNextEra(long epoch) {
        return (epoch / PER_ERA + 1) * PER_ERA;
    }

    /** Returns whether an owner may delete an unreferenced file that was created in another epoch. */
    public static boolean mayCollect(long ownerEpoch, long fileEpoch) {
        return fileEpoch < ownerEpoch && isSameEra(ownerEpoch, fileEpoch);
    }

    /** Returns whether two epochs share one history. A later era reuses the offsets and IDs that its rebuild has lost. */
    public static boolean isSameEra(long epoch, long other) {
        return epoch / PER_ERA == other / PER_ERA;
    }
}
