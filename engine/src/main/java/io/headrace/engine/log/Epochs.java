/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

/**
 * Divides the epochs of a partition into eras. A rebuild from long-term storage starts a new era. The rebuilt state does not know all
 * files of earlier eras, so it cannot tell which of them are garbage.
 */
public final class Epochs {
    private static final long PER_ERA = 1_000_000_000L;

    private Epochs() {}

    /** The first epoch of the era after that of {@code epoch}. */
    public static long startOfNextEra(long epoch) {
        return (epoch / PER_ERA + 1) * PER_ERA;
    }

    /** Whether an owner may delete a file that was created in another epoch and that its state does not name. */
    public static boolean mayCollect(long ownerEpoch, long fileEpoch) {
        return fileEpoch < ownerEpoch && fileEpoch / PER_ERA == ownerEpoch / PER_ERA;
    }
}
