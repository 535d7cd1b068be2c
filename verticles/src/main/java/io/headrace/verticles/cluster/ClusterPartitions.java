/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import java.util.List;
import java.util.stream.Stream;

/** The names of a cluster's partitions. Each type is spread over the nodes separately. */
public record ClusterPartitions(List<String> segments, List<String> streams) {
    public ClusterPartitions {
        segments = List.copyOf(segments);
        streams = List.copyOf(streams);
    }

    /** Returns the {@code segments} partitions, followed by the {@code streams} partitions. */
    public Stream<String> all() {
        return Stream.concat(segments.stream(), streams.stream());
    }
}
