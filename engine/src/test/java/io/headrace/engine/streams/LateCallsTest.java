/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.streams.api.InternalCommand.AddSubscriber;
import io.headrace.engine.streams.api.InternalCommand.EnsureStream;
import io.headrace.engine.streams.api.InternalCommand.RemoveSubscriber;
import io.headrace.engine.streams.api.InternalCommand.WorkflowCall;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply.Outdated;
import io.headrace.engine.streams.api.StreamReply.Subscribers;
import io.headrace.engine.streams.api.StreamReply.SubscribersStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateSubscriberStatus;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Verifies that call stamps identify delayed calls, duplicates and calls from a previous owner. */
class LateCallsTest {
    private static final UUID GROUP = new UUID(4, 4);

    private static StreamsHarness withMarkStream() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, 1));
        rig.execute(new StreamCommand.GetHead(S.mark()));
        return rig;
    }

    @Test
    void ignoresLateCreateAfterDeletion() {
        StreamsHarness rig = withMarkStream();
        rig.execute(new StreamCommand.CreateReaderGroup("s", "g", ReaderGroupConfiguration.forStreams(GROUP, 0, S)));
        WorkflowCall create = rig.streamCalls.stream()
                .filter(call -> call.command() instanceof EnsureStream)
                .findFirst()
                .orElseThrow();
        rig.execute(new StreamCommand.DeleteReaderGroup("s", "g", GROUP));
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        assertThat(rig.execute(create)).isEqualTo(Outdated.INSTANCE);
        rig.crash();
        assertThat(rig.execute(create)).isEqualTo(Outdated.INSTANCE);
        assertThat(rig.store.segments).isEmpty();
    }

    @Test
    void ignoresLateDeleteAfterRecreation() {
        StreamsHarness rig = withMarkStream();
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        rig.execute(createStream(S, 1));
        rig.execute(new StreamCommand.GetHead(S.mark()));
        for (WorkflowCall late : List.copyOf(rig.streamCalls)) {
            assertThat(rig.execute(late)).as("%s", late).isEqualTo(Outdated.INSTANCE);
        }
        assertThat(rig.store.get("s/_MARKa/1.#epoch.0").sealed).isFalse();
    }

    @Test
    void ignoresLateSubscribeAfterUnsubscribe() {
        StreamsHarness rig = withStream(1);
        WorkflowCall add = new WorkflowCall(
                new CallStamp(5, 2, 7, new Progress(8, List.of(7L))),
                new AddSubscriber(S, "s/g", GROUP, 0, StreamCut.UNBOUNDED));
        WorkflowCall remove = new WorkflowCall(
                new CallStamp(5, 2, 8, new Progress(9, List.of(8L))), new RemoveSubscriber(S, "s/g", GROUP));
        assertThat(rig.execute(add)).isEqualTo(UpdateSubscriberStatus.SUCCESS);
        assertThat(rig.execute(remove)).isEqualTo(UpdateSubscriberStatus.SUCCESS);
        assertThat(rig.execute(add)).isEqualTo(Outdated.INSTANCE);
        rig.snapshot();
        rig.crash();
        assertThat(rig.execute(add)).isEqualTo(Outdated.INSTANCE);
        assertThat(rig.execute(new StreamCommand.ListSubscribers(S)))
                .isEqualTo(new Subscribers(SubscribersStatus.SUCCESS, List.of(), List.of()));
    }

    @Test
    void reusesCallNumberOnRetry() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.dropMessages = true;
        rig.submit(createStream(S, 1));
        rig.step();
        rig.tickAfter(30_000);
        List<SegmentCommand.WorkflowCall> creations = rig.segmentCalls.stream()
                .filter(call -> call.segment().startsWith("s/a/"))
                .toList();
        assertThat(creations).hasSize(2);
        assertThat(creations.get(1)).isEqualTo(creations.get(0));
        assertThat(creations.get(0).stamp()).isEqualTo(new CallStamp(0, 1, 1, new Progress(2, List.of(1L))));
    }

    /** Each call carries the sender's progress, so that an earlier call cannot take effect after it. */
    @Test
    void marksCallsOfEarlierStepsOutdated() {
        StreamsHarness rig = withStream(1);
        rig.execute(new StreamCommand.SealStream(S));
        rig.crash();
        rig.execute(new StreamCommand.DeleteStream(S));
        List<SegmentCommand.WorkflowCall> calls = rig.segmentCalls.stream()
                .filter(call -> call.segment().equals("s/a/0.#epoch.0"))
                .toList();
        assertThat(calls.stream().map(call -> call.command().getClass().getSimpleName()))
                .containsExactly("Create", "Seal", "Delete");
        Progress sealing = calls.get(1).stamp().progress();
        assertThat(sealing.issued()).isGreaterThan(calls.get(0).stamp().number());
        assertThat(sealing.open()).containsExactly(calls.get(1).stamp().number());
        assertThat(calls.stream().map(call -> call.stamp().owner())).containsExactly(1L, 1L, 2L);
    }
}
