/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.testkit.sim.Seeds;
import io.headrace.testkit.streams.CalmWorld.Victim;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Runs every workflow with an owner crash after each of its frames in turn. The final state must match that of a run
 * without a crash.
 */
@Tag("long")
class WorkflowCrashTest {

    /**
     * Crash delays in microseconds: before the owner receives the acknowledgement, after it does, and after its outputs
     * are delivered.
     */
    private static final long[] DELAYS = {0, 500, 1_500};

    @ParameterizedTest
    @EnumSource(Workflow.class)
    void crashOfStreamsAfterAnyFrame(Workflow workflow) {
        Seeds.counting(
                () -> assertThat(sweep(workflow, Victim.STREAMS)).as("frames").isPositive());
    }

    /** Reader group updates are excluded because they do not involve segments. */
    @ParameterizedTest
    @EnumSource(value = Workflow.class, mode = EnumSource.Mode.EXCLUDE, names = "UPDATE_GROUP")
    void crashOfSegmentsAfterAnyFrame(Workflow workflow) {
        Seeds.counting(
                () -> assertThat(sweep(workflow, Victim.SEGMENTS)).as("frames").isPositive());
    }

    /** Returns the number of frames after which a crash was injected. */
    private static int sweep(Workflow workflow, Victim victim) {
        List<Object> expected = outcome(workflow, null, 0, 0);
        for (int frame = 1; ; frame++) {
            for (long delay : DELAYS) {
                List<Object> outcome = outcome(workflow, victim, frame, delay);
                if (outcome.isEmpty()) {
                    return frame - 1;
                }
                assertThat(outcome)
                        .as("%s, crash %d us after frame %d", victim, delay, frame)
                        .isEqualTo(expected);
            }
        }
    }

    /** Returns the observable final state, or an empty list if the crash frame was never reached. */
    private static List<Object> outcome(Workflow workflow, @Nullable Victim victim, int frame, long delay) {
        CalmWorld world = new CalmWorld();
        WorkflowScript script = new WorkflowScript(world);
        script.prepare(workflow);
        if (victim != null) {
            world.crashAfter(victim, frame, delay);
        }
        script.run(workflow);
        if (victim != null && !world.hasCrashed()) {
            world.close();
            return List.of();
        }
        if (workflow == Workflow.OPEN_TRANSACTION) {
            world.letLeasesEnd();
        }
        List<Object> seen = observe(world, script.transaction);
        seen.add(world.audit());
        world.close();
        return seen;
    }

    private static List<Object> observe(CalmWorld world, UUID transaction) {
        List<Object> seen = new ArrayList<>();
        for (var stream : List.of(WorkflowScript.STREAM, WorkflowScript.OTHER)) {
            seen.add(world.ask(new StreamCommand.GetStreamConfiguration(stream)));
            seen.add(world.ask(new StreamCommand.GetCurrentSegments(stream)));
            seen.add(world.ask(new StreamCommand.GetHead(stream)));
            seen.add(world.ask(new StreamCommand.GetTransactionState(stream, transaction)));
            seen.add(world.ask(new StreamCommand.ListSubscribers(stream)));
            seen.add(world.ask(new StreamCommand.ListStreams(stream.scope(), "", 100)));
            seen.add(world.ask(new StreamCommand.GetReaderGroup(stream.scope(), "group")));
        }
        world.views().forEach(view -> seen.add(view.streams().toString()));
        return seen;
    }
}
