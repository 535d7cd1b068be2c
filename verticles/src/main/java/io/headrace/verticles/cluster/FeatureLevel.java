/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

/**
 * Numbers the sets of stored formats and messages that a node understands. Each node registers {@link #LATEST}, and the
 * cluster uses the lowest level of its live nodes. A new format gets a new level, and may be written only while
 * {@link ClusterView#featureLevel} {@linkplain #supports supports} that level. From {@link #COMPRESSION} on, the level of a
 * stored format must first be {@linkplain ClusterMetadata#storedLevel stored}, which keeps older nodes from starting.
 *
 * @param number the level, which exceeds that of {@link #LATEST} for a newer node
 */
public record FeatureLevel(int number) {
    /** The formats of version 0.3.0, whose nodes register no level. */
    public static final FeatureLevel BASELINE = new FeatureLevel(1);

    /** The node registers its {@link NodeInfo#faults}, so their absence means that it is healthy. */
    public static final FeatureLevel NODE_FAULTS = new FeatureLevel(2);

    /** The node consults the leases of reader group sessions before it expires a member. */
    public static final FeatureLevel SESSION_LEASES = new FeatureLevel(3);

    /** The node recovers streams whose first epochs have expired, and lists retained epochs and producer attributes. */
    public static final FeatureLevel HISTORY_EXPIRY = new FeatureLevel(4);

    /** The node reads compressed log entries, and chunks with compressed records and segment descriptions. */
    public static final FeatureLevel COMPRESSION = new FeatureLevel(5);

    /** The node reads idle streams and small segment data from rows, and checkpoints that consist of one object. */
    public static final FeatureLevel MANY_STREAMS = new FeatureLevel(6);

    /** The node lists recent deletions, and rejects the tickets of revoked subjects. */
    public static final FeatureLevel ISOLATION = new FeatureLevel(7);

    /** The highest level that this version understands. */
    public static final FeatureLevel LATEST = ISOLATION;

    /** Returns whether this level includes the formats of {@code required}. */
    public boolean supports(FeatureLevel required) {
        return number >= required.number;
    }
}
