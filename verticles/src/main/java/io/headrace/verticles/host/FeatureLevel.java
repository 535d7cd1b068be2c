/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.host;

/**
 * Identifies the stored formats and messages of a minor release. Each node registers {@link #LATEST}, and runs beside nodes
 * of the {@link #PREVIOUS} release only. Whatever those cannot handle may be used once {@link PartitionRouter#featureLevel}
 * {@linkplain #supports supports} the release that added it.
 *
 * <p>The next release adds one constant and deletes the oldest, together with the checks that have become true. Code that
 * reads older stored data stays.
 *
 * @param number the level, which exceeds that of {@link #LATEST} for a newer node
 */
public record FeatureLevel(int number) {
    /** Stands for nodes and clusters that record no level, which predate version 0.4.0. */
    public static final FeatureLevel NONE = new FeatureLevel(0);

    /** Version 0.4.0. */
    public static final FeatureLevel V0_4 = new FeatureLevel(6);

    /** Version 0.5.0 checks event boundaries, lists recent deletions, rejects the tickets of revoked subjects, and shares accounts. */
    public static final FeatureLevel V0_5 = new FeatureLevel(7);

    /** The lowest level of a cluster that this version joins. */
    public static final FeatureLevel PREVIOUS = V0_4;

    /** The highest level that this version understands. */
    public static final FeatureLevel LATEST = V0_5;

    /** Returns whether this level includes the formats of {@code required}. */
    public boolean supports(FeatureLevel required) {
        return number >= required.number;
    }
}
