/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.epochs.EpochExamples;
import java.util.List;

/** Shared helpers for {@code streams} partition tests. */
final class StreamsFixtures {
    static final StreamName S = new StreamName("s", "a");

    private StreamsFixtures() {}

    static StreamConfiguration fixed(int segments) {
        return StreamConfiguration.of(ScalingPolicy.fixed(segments));
    }

    static StreamCommand.CreateStream createStream(StreamName stream, int segments) {
        return new StreamCommand.CreateStream(stream, fixed(segments));
    }

    /** Creates a test partition with scope {@code s} and stream {@code s/a}. */
    static StreamsHarness withStream(int segments) {
        return withStream(new StreamsHarness(), segments);
    }

    /** Like {@link #withStream(int)}, for a history that is too long to be reloaded for each command. */
    static StreamsHarness withCachedStream(int segments) {
        return withStream(StreamsHarness.withCache(0, StreamsOptions.of(0, 1)), segments);
    }

    private static StreamsHarness withStream(StreamsHarness rig, int segments) {
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, segments));
        return rig;
    }

    /** Returns a stream's configuration, or the failure. Omits the ID, which differs between runs. */
    static Object configuration(StreamsHarness rig, StreamName stream) {
        StreamReply reply = rig.execute(new StreamCommand.GetStreamConfiguration(stream));
        return reply instanceof StreamReply.Configuration found ? found.configuration() : reply;
    }

    static String segment(int number, int epoch) {
        return SegmentNames.segment(S, EpochExamples.id(number, epoch));
    }

    static List<String> current(StreamsHarness rig, StreamName stream) {
        return EpochExamples.names(((Segments) rig.execute(new StreamCommand.GetCurrentSegments(stream))).segments());
    }
}
