/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamsOptions;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Verifies that temporarily unreachable segments do not block other work, and that all work eventually completes. */
class WorkflowRunnerTest {
    private static final StreamName OTHER = new StreamName("s", "b");

    private static StreamsHarness withUnreachable(int segments, int maxRuns) {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withMaxRuns(maxRuns));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, segments));
        rig.execute(createStream(OTHER, 1));
        rig.segmentCalls.clear();
        rig.unreachablePrefix = "s/a/";
        return rig;
    }

    private static List<StreamsHarness.ReplyCaptor<StreamReply>> begin(StreamsHarness rig, int transactions) {
        List<StreamsHarness.ReplyCaptor<StreamReply>> captors = new ArrayList<>();
        for (int i = 0; i < transactions; i++) {
            captors.add(rig.submit(new StreamCommand.CreateTransaction(S, 600_000)));
        }
        return captors;
    }

    private static void assertAllCreatedOnceReachable(
            StreamsHarness rig, List<StreamsHarness.ReplyCaptor<StreamReply>> captors) {
        assertThat(captors).noneMatch(StreamsHarness.ReplyCaptor::isDone);
        rig.unreachablePrefix = null;
        rig.advanceTime(10_000);
        assertThat(captors).allMatch(captor -> captor.reply instanceof TransactionCreated);
    }

    @Test
    void runsOtherWorkWhileSegmentsAreUnreachable() {
        StreamsHarness rig = withUnreachable(1, 2);
        List<StreamsHarness.ReplyCaptor<StreamReply>> captors = begin(rig, 10);
        assertThat(rig.execute(new StreamCommand.CreateTransaction(OTHER, 600_000)))
                .isInstanceOf(TransactionCreated.class);
        assertAllCreatedOnceReachable(rig, captors);
    }

    /** Each call carries the numbers of all in-flight calls, so their count must be bounded. */
    @Test
    void limitsInFlightCallsPerSlot() {
        StreamsHarness rig = withUnreachable(1, 512);
        List<StreamsHarness.ReplyCaptor<StreamReply>> captors = begin(rig, 2 * WorkflowRunner.MAX_IN_FLIGHT_PER_SLOT);
        rig.advanceTime(5_000);
        assertThat(rig.segmentCalls.stream()
                        .mapToInt(call -> call.stamp().progress().open().size())
                        .max())
                .hasValue(WorkflowRunner.MAX_IN_FLIGHT_PER_SLOT);
        assertAllCreatedOnceReachable(rig, captors);
    }

    @Test
    void limitsStalledCalls() {
        StreamsHarness rig = withUnreachable(100, 10);
        int maxStarted = WorkflowRunner.MAX_STALLED_CALLS / 100 + 10;
        List<StreamsHarness.ReplyCaptor<StreamReply>> captors = begin(rig, maxStarted + 50);
        rig.advanceTime(10_000);
        assertThat(rig.segmentCalls.stream()
                        .map(call -> call.segment().substring(call.segment().indexOf("#transaction.")))
                        .distinct())
                .hasSize(maxStarted);
        assertAllCreatedOnceReachable(rig, captors);
    }
}
