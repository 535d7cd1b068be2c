/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.Cut;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import java.util.Collections;
import java.util.UUID;

/** Shared helpers for retention tests. */
final class RetentionFixtures {
    static final UUID GROUP = new UUID(3, 3);

    static final StreamsOptions EACH_SECOND = StreamsOptions.of(0, 1).withRetentionMillis(1_000);

    private RetentionFixtures() {}

    static StreamConfiguration withRetention(int segments, RetentionPolicy.Type type, long min, long max) {
        return new StreamConfiguration(
                ScalingPolicy.fixed(segments), new RetentionPolicy(type, min, max), 0, Collections.emptySortedSet(), 0);
    }

    static StreamsHarness rig(int segments, RetentionPolicy.Type type, long min, long max) {
        return prepare(new StreamsHarness(0, EACH_SECOND), segments, type, min, max);
    }

    static StreamsHarness prepare(StreamsHarness rig, int segments, RetentionPolicy.Type type, long min, long max) {
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(new StreamCommand.CreateStream(S, withRetention(segments, type, min, max)));
        return rig;
    }

    static StreamCut head(StreamsHarness rig) {
        return ((Cut) rig.execute(new StreamCommand.GetHead(S))).cut();
    }

    static void append(StreamsHarness rig, String segment, int events) {
        for (int i = 0; i < events; i++) {
            rig.store.append(segment, "e");
        }
    }

    static void subscribe(StreamsHarness rig, String group, UUID id) {
        rig.execute(new StreamCommand.CreateReaderGroup("s", group, ReaderGroupConfiguration.forStreams(id, 1, S)));
    }

    static void release(StreamsHarness rig, String group, UUID id, StreamCut cut) {
        assertThat(rig.execute(new StreamCommand.UpdateSubscriberCut(S, "s/" + group, id, 0, cut)))
                .isEqualTo(UpdateSubscriberStatus.SUCCESS);
    }
}
