/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.FailurePolicy;
import io.headrace.client.RetryPolicy;
import io.headrace.client.StreamName;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupSimulation.Call;
import io.headrace.client.internal.group.GroupSimulation.Member;
import io.headrace.client.internal.group.GroupSimulation.Mode;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Kills, suspends and replaces members while handlers fail, the stream scales and the server is unreliable. */
final class GroupSimulationTest {

    private static final int STEPS = 150;
    private static final int NAMES = 5;

    @ParameterizedTest
    @EnumSource(Mode.class)
    @Seeded
    void processesEveryEventInKeyOrder(Mode mode) {
        Seeds.run(1, 15, seed -> run(seed, mode));
    }

    private static void run(long seed, Mode mode) {
        Random setup = new Random(seed * 0x9E3779B97F4A7C15L);
        ConsumerOptions options = ConsumerOptions.defaults()
                .withSessionTimeout(Duration.ofSeconds(2 + setup.nextInt(9)))
                .withCommitInterval(Duration.ofMillis(100 + setup.nextInt(1_000)))
                .withConcurrency(1 + setup.nextInt(16))
                .withAckTimeout(Duration.ofSeconds(3))
                .withMaxPending(1 + setup.nextInt(100), 1 + setup.nextInt(2_000))
                .withRetry(RetryPolicy.attempts(1 + setup.nextInt(setup.nextBoolean() ? 4 : 9)))
                .withFailurePolicy(FailurePolicy.deadLetter(StreamName.of("sc/dead")));
        Duration checkpoints = Duration.ofSeconds(setup.nextInt(4) + (mode == Mode.CHECKPOINTS ? 1 : 0));
        GroupSimulation simulation =
                new GroupSimulation(setup.nextLong(), mode, 1 + setup.nextInt(6), checkpoints, options);
        Random random = simulation.random;
        simulation.handler = event -> new Call(
                random.nextInt(200) == 0 ? Call.NEVER : random.nextInt(100),
                event % 37 == 0 || random.nextInt(10) == 0);
        simulation.server.faultRate = setup.nextInt(3) * 0.003;
        simulation.server.keepsLeases = setup.nextInt(4) > 0;
        int maxQueueMillis = setup.nextInt(2) * 300;
        simulation.queueMillis = () -> random.nextInt(1 + maxQueueMillis);
        double keyedShare = List.of(0.0, 0.9, 1.0, 1.0).get(setup.nextInt(4));

        for (int step = 0; step < STEPS; step++) {
            for (int i = random.nextInt(8); i > 0; i--) {
                simulation.stream.append(random.nextInt(SimulatedStream.KEYS), random.nextDouble() < keyedShare);
            }
            if (mode != Mode.CHECKPOINTS && random.nextInt(4) == 0) {
                simulation.replay(random.nextInt(SimulatedStream.KEYS));
            }
            injectFault(simulation, step);
            simulation.clock.runFor(Duration.ofMillis(1 + random.nextInt(1_000)));
        }

        simulation.server.faultRate = 0;
        simulation.stream.seal();
        // Late requests of dead members arrive first, so that the last member finds their prepared transactions.
        simulation.clock.runFor(Duration.ofSeconds(40));
        if (mode != Mode.CHECKPOINTS && !simulation.server.state().isAtEnd()) {
            simulation.replay(random.nextInt(SimulatedStream.KEYS));
        }
        simulation.start("last");
        simulation.clock.runUntil(simulation.members::isEmpty, Duration.ofMinutes(20));
        assertThat(simulation.isAllProcessed()).isTrue();
        assertThat(simulation.server.state().isAtEnd()).isTrue();
        assertThat(simulation.server.state().ends()).as("replays").isEmpty();
        if (mode == Mode.TRANSFORM) {
            assertOutput(simulation);
        }
    }

    private static void injectFault(GroupSimulation simulation, int step) {
        Random random = simulation.random;
        long now = simulation.clock.millis();
        int choice = random.nextInt(40);
        if (choice < 7 || simulation.members.isEmpty()) {
            simulation.start(
                    "r" + random.nextInt(NAMES), random.nextInt(3) == 0 ? random.nextInt(120_000) - 60_000 : 0);
            return;
        }
        Member member = simulation.members.get(random.nextInt(simulation.members.size()));
        switch (choice) {
            case 7, 8 -> member.kill();
            case 9, 10 -> member.process.suspendedUntilMillis = now + random.nextInt(20_000);
            case 11 -> member.leave();
            case 12 -> simulation.server.downUntilMillis = now + random.nextInt(12_000);
            case 13, 14, 15 -> simulation.stream.scale(random);
            case 16 -> member.markOffline();
            case 17 -> simulation.server.append(List.of(new CreateCheckpoint("c" + step)));
            case 18 -> simulation.server.append(List.of(new CreateCheckpoint(CheckpointState.silentName("s" + step))));
            case 19, 20 -> member.close();
            case 21 -> simulation.server.append(List.of(new GroupRecord.SetUpdating(random.nextBoolean())));
            case 22 -> simulation.server.failOver();
            case 23 -> visitAsPravegaReader(simulation);
            default -> {}
        }
    }

    /** Such a reader ignores the stored progress of the segments that it acquires. */
    private static void visitAsPravegaReader(GroupSimulation simulation) {
        List<GroupRecord> records = new ArrayList<>(List.of(new GroupRecord.AddReader("pravega")));
        simulation.server.state().unassigned().keySet().stream()
                .filter(segment -> simulation.random.nextBoolean())
                .forEach(segment -> records.add(new GroupRecord.AcquireSegment("pravega", segment)));
        simulation.server.append(records);
        simulation.clock.runFor(Duration.ofMillis(simulation.random.nextInt(3_000)));
        simulation.server.append(List.of(new GroupRecord.RemoveReader("pravega", Map.of())));
    }

    /** A dead letter is written at least once, so its event may also succeed after a failover. */
    private static void assertOutput(GroupSimulation simulation) {
        List<Integer> output = simulation.server.output;
        assertThat(output).doesNotHaveDuplicates();
        assertThat(IntStream.range(0, simulation.stream.keys.size()))
                .allMatch(event -> simulation.deadLetters.contains(event) || output.contains(event));
        Map<Integer, Integer> lastByKey = new HashMap<>();
        for (int event : output) {
            if (simulation.stream.isReplayed(event)) {
                continue;
            }
            int key = simulation.stream.keys.get(event);
            assertThat(event).as("output for key %d", key).isGreaterThan(lastByKey.getOrDefault(key, -1));
            lastByKey.put(key, event);
        }
        assertThat(simulation.server.preparedCount()).isZero();
    }
}
