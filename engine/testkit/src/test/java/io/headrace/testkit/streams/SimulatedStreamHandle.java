/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** A stream name and its current incarnation, shared by all actors that use the stream. */
final class SimulatedStreamHandle {
    /** Longer than a run. */
    private static final long AGGREGATION_MILLIS = 3_600_000;

    final StreamName name;
    final List<StreamIncarnation> incarnations = new ArrayList<>();

    @Nullable
    StreamIncarnation incarnation;

    /** The retention policy, or null to keep all data that clients do not truncate. */
    final @Nullable RetentionPolicy retention;

    SimulatedStreamHandle(StreamName name, @Nullable RetentionPolicy retention) {
        this.name = name;
        this.retention = retention;
    }

    /** Returns the stream configuration for a scaling policy. Inactive writers continue to hold back watermarks. */
    StreamConfiguration configuration(ScalingPolicy scaling) {
        return new StreamConfiguration(scaling, retention, AGGREGATION_MILLIS, Collections.emptySortedSet(), 0);
    }

    /** Returns the current incarnation if it is usable, otherwise null. */
    @Nullable
    StreamIncarnation active() {
        StreamIncarnation current = incarnation;
        return current != null && current.open ? current : null;
    }
}
