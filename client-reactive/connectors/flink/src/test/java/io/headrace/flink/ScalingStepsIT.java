/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.flink.FlinkJobUtils.awaitLong;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.connector.HeadraceServer;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Interrupts a two-subtask job at each step of a segment merge and verifies that every event is copied exactly once.
 */
@Tag("soak")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
final class ScalingStepsIT {
    /** Enough for about 15 minutes at the throttled rate. */
    private static final int SLOW_EVENTS = 20_000;

    enum Step {
        BEFORE,
        /** A segment is fully read, but its successors are not yet known. */
        SEALED,
        /** Only one of the two segments is fully read. */
        HALF_READ,
        AFTER
    }

    enum Interruption {
        SAVEPOINT_THEN_ONE_SUBTASK,
        SAVEPOINT_THEN_FOUR_SUBTASKS,
        TASK_MANAGER_KILLED
    }

    private final HeadraceServer server;
    private final HeadraceClient client;
    private final FlinkProcessCluster flink;

    ScalingStepsIT(@TempDir Path directory) throws IOException {
        server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
        client = HeadraceClient.connect(URI.create(server.controller()));
        flink = FlinkProcessCluster.start(Files.createDirectory(directory.resolve("flink")));
    }

    @AfterAll
    void stop() {
        flink.close();
        client.close();
        server.close();
    }

    static Stream<Arguments> scenarios() {
        return Arrays.stream(Step.values())
                .flatMap(step ->
                        Arrays.stream(Interruption.values()).map(interruption -> Arguments.of(step, interruption)));
    }

    @ParameterizedTest
    @MethodSource("scenarios")
    void copiesExactlyOnceInOrder(Step step, Interruption interruption, @TempDir Path directory) throws Exception {
        String scope = "steps-" + step.name().replace('_', '-') + "-"
                + interruption.name().replace('_', '-');
        try (CopyScenario scenario = new CopyScenario(scope, directory.resolve("brake"))) {
            scenario.submit("2", "-");
            scenario.advanceTo(step);
            flink.awaitNextCheckpoint(scenario.job);
            if (interruption == Interruption.TASK_MANAGER_KILLED) {
                flink.killTaskManager();
                scenario.resume(step);
            } else {
                String savepoint = flink.stop(scenario.job);
                scenario.resume(step);
                scenario.submit(interruption == Interruption.SAVEPOINT_THEN_ONE_SUBTASK ? "1" : "4", savepoint);
            }
            scenario.finish();
        }
    }

    /** A copy job and its streams. */
    private final class CopyScenario implements AutoCloseable {
        private final StreamName source;
        private final StreamName target;
        private final Path throttleMarker;
        private final KeyedStreamFixture events;
        private final ControllerProxy controller;
        private String job = "";

        CopyScenario(String scope, Path throttleMarker) throws IOException {
            this.source = new StreamName(scope, "source");
            this.target = new StreamName(scope, "target");
            this.throttleMarker = Files.createFile(throttleMarker);
            this.events = new KeyedStreamFixture(client, source, 2);
            KeyedStreamFixture.create(client, target);
            this.controller = new ControllerProxy(server.controller(), source.name());
        }

        void submit(String subtasks, String savepoint) throws Exception {
            job = flink.submit(
                    CopyJob.class,
                    server.controller(),
                    source.toString(),
                    target.toString(),
                    subtasks,
                    "-",
                    savepoint,
                    controller.address(),
                    throttleMarker.toString());
        }

        void advanceTo(Step step) {
            events.write();
            events.awaitCopiedTo(target);
            // Once it is reading, the source calls the controller only to look up successors.
            controller.reset();
            switch (step) {
                case BEFORE -> {}
                case SEALED -> {
                    controller.hold();
                    merge();
                    awaitLong(controller::receivedRequest);
                }
                case HALF_READ -> {
                    events.write(CopyJob.SLOW, SLOW_EVENTS);
                    // Some of these follow the throttled events and must not be overtaken by the successor.
                    events.write();
                    merge();
                    awaitLong(controller::receivedRequest);
                }
                case AFTER -> {
                    merge();
                    events.awaitCopiedTo(target);
                }
            }
        }

        private void merge() {
            events.scale(1);
            events.write();
        }

        void resume(Step step) throws IOException {
            int copied = events.readAll(target).size();
            switch (step) {
                case BEFORE -> merge();
                case SEALED ->
                    assertThat(copied).as("no successor events copied").isEqualTo(KeyedStreamFixture.EVENTS_PER_ROUND);
                case HALF_READ ->
                    assertThat(copied)
                            .as("throttled segment only partially copied")
                            .isLessThan(SLOW_EVENTS);
                case AFTER -> {}
            }
            controller.release();
            Files.delete(throttleMarker);
        }

        /**
         * Scales again, which exercises the state restored from the previous scale operation, and verifies the output.
         */
        void finish() throws InterruptedException {
            events.scale(3);
            events.write();
            events.awaitCopiedTo(target);
            flink.awaitNextCheckpoint(job);
            flink.stop(job);
            awaitLong(() -> client.transactions(target)
                    .open()
                    .all(open -> !open.isPrepared() && open.status() != Transaction.Status.COMMITTING)
                    .blockingGet());
            events.assertCopiedTo(target);
        }

        @Override
        public void close() {
            controller.close();
            flink.cancel(job);
        }
    }
}
