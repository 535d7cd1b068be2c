/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.testkit.sim.SimulationRunner;
import io.headrace.testkit.streams.SingleCrashSimulation.Victim;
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
    void survivesStreamsOwnerCrashAfterAnyFrame(Workflow workflow) {
        SimulationRunner.runWithLeakCheck(
                () -> assertThat(sweep(workflow, Victim.STREAMS)).as("frames").isPositive());
    }

    /** Reader group updates are excluded because they do not involve segments. */
    @ParameterizedTest
    @EnumSource(value = Workflow.class, mode = EnumSource.Mode.EXCLUDE, names = "UPDATE_GROUP")
    void survivesSegmentsOwnerCrashAfterAnyFrame(Workflow workflow) {
        SimulationRunner.runWithLeakCheck(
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
        SingleCrashSimulation simulation = new SingleCrashSimulation();
        WorkflowScript script = new WorkflowScript(simulation);
        script.prepare(workflow);
        if (victim != null) {
            simulation.crashAfter(victim, frame, delay);
        }
        script.run(workflow);
        if (victim != null && !simulation.hasCrashed()) {
            simulation.close();
            return List.of();
        }
        if (workflow == Workflow.OPEN_TRANSACTION) {
            simulation.expireLeases();
        }
        List<Object> observed = observe(simulation, script.transaction);
        observed.add(simulation.audit());
        simulation.close();
        return observed;
    }

    private static List<Object> observe(SingleCrashSimulation simulation, UUID transaction) {
        List<Object> observed = new ArrayList<>();
        for (var stream : List.of(WorkflowScript.STREAM, WorkflowScript.OTHER)) {
            // The stream's ID differs between runs.
            Object reply = simulation.request(new StreamCommand.GetStreamConfiguration(stream));
            observed.add(reply instanceof StreamReply.Configuration found ? found.configuration() : reply);
            observed.add(simulation.request(new StreamCommand.GetCurrentSegments(stream)));
            observed.add(simulation.request(new StreamCommand.GetHead(stream)));
            observed.add(simulation.request(new StreamCommand.GetTransactionState(stream, transaction)));
            observed.add(simulation.request(new StreamCommand.ListSubscribers(stream)));
            observed.add(simulation.request(new StreamCommand.ListStreams(stream.scope(), "", 100)));
            observed.add(simulation.request(new StreamCommand.GetReaderGroup(stream.scope(), "group")));
        }
        simulation.views().forEach(view -> observed.add(view.streams().toString()));
        return observed;
    }
}
