/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.createStream;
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
class WorkflowsTest {
    private static final StreamName OTHER = new StreamName("s", "b");

    private static Rig withUnreachable(int segments, int maxRuns) {
        Rig rig = new Rig(0, StreamsOptions.of(0, 1).withMaxRuns(maxRuns));
        rig.ask(new StreamCommand.CreateScope("s"));
        rig.ask(createStream(S, segments));
        rig.ask(createStream(OTHER, 1));
        rig.segmentCalls.clear();
        rig.unreachable = "s/a/";
        return rig;
    }

    private static List<Rig.Answer<StreamReply>> begin(Rig rig, int transactions) {
        List<Rig.Answer<StreamReply>> answers = new ArrayList<>();
        for (int i = 0; i < transactions; i++) {
            answers.add(rig.submit(new StreamCommand.CreateTransaction(S, 600_000)));
        }
        return answers;
    }

    private static void assertAllBeginWhenReached(Rig rig, List<Rig.Answer<StreamReply>> answers) {
        assertThat(answers).noneMatch(Rig.Answer::isDone);
        rig.unreachable = null;
        rig.pass(10_000);
        assertThat(answers).allMatch(answer -> answer.reply instanceof TransactionCreated);
    }

    @Test
    void othersHaveTheirTurn() {
        Rig rig = withUnreachable(1, 2);
        List<Rig.Answer<StreamReply>> answers = begin(rig, 10);
        assertThat(rig.ask(new StreamCommand.CreateTransaction(OTHER, 600_000))).isInstanceOf(TransactionCreated.class);
        assertAllBeginWhenReached(rig, answers);
    }

    /** Each call carries the numbers of all in-flight calls, so their count must be bounded. */
    @Test
    void callsThatAreNotAnsweredAreBounded() {
        Rig rig = withUnreachable(1, 512);
        List<Rig.Answer<StreamReply>> answers = begin(rig, 2 * Workflows.MAX_OPEN);
        rig.pass(5_000);
        assertThat(rig.segmentCalls.stream()
                        .mapToInt(call -> call.stamp().progress().open().size())
                        .max())
                .hasValue(Workflows.MAX_OPEN);
        assertAllBeginWhenReached(rig, answers);
    }

    @Test
    void whatIsHeldUpIsBounded() {
        Rig rig = withUnreachable(100, 10);
        int most = Workflows.MAX_HELD_UP / 100 + 10;
        List<Rig.Answer<StreamReply>> answers = begin(rig, most + 50);
        rig.pass(10_000);
        assertThat(rig.segmentCalls.stream()
                        .map(call -> call.segment().substring(call.segment().indexOf("#transaction.")))
                        .distinct())
                .hasSize(most);
        assertAllBeginWhenReached(rig, answers);
    }
}
