/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupSimulation.Call;
import io.headrace.client.internal.group.GroupSimulation.Member;
import io.headrace.client.internal.group.GroupSimulation.Mode;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Verifies in virtual time that an event that keeps failing delays only its own key. */
final class FailingKeyTest {
    private static final int LAST_KEY = SimulatedStream.KEYS - 1;
    private static final Duration LIMIT = Duration.ofSeconds(20);

    private final Set<Integer> failing = new HashSet<>();
    private final Map<Integer, Integer> lastWritten = new HashMap<>();
    private GroupSimulation group = create(Mode.HANDLE, 1, ConsumerOptions.defaults());

    private GroupSimulation create(Mode mode, int segments, ConsumerOptions options) {
        GroupSimulation simulation = new GroupSimulation(1, mode, segments, Duration.ofSeconds(1), options);
        simulation.handler = event -> new Call(1, failing.contains(event));
        return simulation;
    }

    private void append(int key) {
        lastWritten.put(key, group.stream.keys.size());
        group.stream.append(key, true);
    }

    private void appendFailing(int key) {
        failing.add(group.stream.keys.size());
        append(key);
    }

    private void appendToAllKeys() {
        IntStream.range(0, 5 * SimulatedStream.KEYS).forEach(i -> append(i % SimulatedStream.KEYS));
    }

    /** The simulation checks continuously that the other events of a failing key wait, and that no position passes them. */
    private void awaitOtherKeys() {
        List<Integer> blocked = failing.stream().map(group.stream.keys::get).toList();
        Map<Integer, Integer> expected = new HashMap<>(lastWritten);
        expected.keySet().removeAll(blocked);
        group.clock.runUntil(() -> group.table.entrySet().containsAll(expected.entrySet()), LIMIT);
    }

    private void close(Member member) {
        member.close();
        group.clock.runUntil(() -> !group.members.contains(member), LIMIT);
    }

    private void repairAndFinish() {
        failing.clear();
        group.stream.seal();
        group.clock.runUntil(group.members::isEmpty, Duration.ofMinutes(1));
        assertThat(group.failures).isEmpty();
        assertThat(group.table).isEqualTo(lastWritten);
        assertThat(group.server.state().progress()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"HANDLE", "BATCHES"})
    void continuesBeyondPendingLimit(Mode mode) {
        group = create(mode, 1, ConsumerOptions.defaults().withMaxPending(50, 1 << 20));
        appendFailing(0);
        IntStream.range(0, 1_000).forEach(i -> append(1 + i % LAST_KEY));
        group.start("a");

        awaitOtherKeys();

        repairAndFinish();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void pausesWhenFailingKeyFillsPendingBytes() {
        group = create(
                Mode.HANDLE, 1, ConsumerOptions.defaults().withMaxPending(10_000, 50 * SimulatedStream.EVENT_BYTES));
        appendFailing(0);
        IntStream.range(0, 1_000).forEach(i -> append(0));
        Member member = group.start("a");
        group.clock.runFor(LIMIT);

        assertThat(member.source.emittedEvents).isEqualTo(50);
        repairAndFinish();
    }

    @ParameterizedTest
    @EnumSource(names = {"HANDLE", "BATCHES"})
    void continuesThroughSplitsAndMerges(Mode mode) {
        group = create(mode, 2, ConsumerOptions.defaults());
        appendFailing(0);
        List<Member> members = List.of(group.start("a"), group.start("b"));
        for (boolean merges : List.of(false, false, true, true, true, false)) {
            group.stream.scale(0, merges);
            appendToAllKeys();
            awaitOtherKeys();
        }

        assertThat(group.server.state().checkpoints().last()).containsEntry("sc/st/0.#epoch.0", 0L);
        failing.clear();
        group.clock.runUntil(
                () -> group.isAllProcessed() && members.stream().allMatch(member -> member.segmentCount() == 1),
                Duration.ofMinutes(1));
        repairAndFinish();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void continuesThroughMergeOfSegmentsThatFailAtDifferentMembers() {
        group = create(Mode.HANDLE, 2, ConsumerOptions.defaults());
        List<Member> members =
                IntStream.range(0, 5).mapToObj(i -> group.start("m" + i)).toList();
        group.clock.runUntil(
                () -> members.stream()
                                .filter(member -> member.segmentCount() == 1)
                                .count()
                        == 2,
                LIMIT);
        appendFailing(0);
        appendFailing(LAST_KEY);
        group.stream.scale(1, false);
        group.stream.scale(0, false);
        appendToAllKeys();
        group.stream.scale(1, true);
        appendToAllKeys();

        awaitOtherKeys();

        repairAndFinish();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void continuesThroughMergeOfSegmentsWhoseReplaysFail() {
        group = create(Mode.HANDLE, 2, ConsumerOptions.defaults());
        List<Member> members = List.of(group.start("a"), group.start("b"));
        group.clock.runUntil(() -> members.stream().allMatch(member -> member.segmentCount() == 1), LIMIT);
        for (int key : List.of(0, LAST_KEY)) {
            failing.add(group.stream.keys.size());
            group.replay(key);
        }
        group.clock.runFor(Duration.ofSeconds(2));
        group.stream.scale(0, true);
        appendToAllKeys();

        awaitOtherKeys();

        failing.clear();
        group.clock.runUntil(group::isAllProcessed, Duration.ofMinutes(1));
        assertThat(group.duplicates).isZero();
    }

    @Test
    void continuesWhileReplayedLetterIsUnreadable() {
        group.mayReadLetters = false;
        group.replay(0);
        group.start("a");
        group.clock.runFor(Duration.ofSeconds(2));
        group.stream.scale(0, false);
        appendToAllKeys();

        awaitOtherKeys();

        group.mayReadLetters = true;
        group.clock.runUntil(group::isAllProcessed, LIMIT);
        assertThat(group.failures).isEmpty();
    }

    @Test
    void repeatsNothingAfterRestartsAndCrashBehindSplit() {
        appendFailing(0);
        group.stream.scale(0, false);
        for (int i = 0; i < 4; i++) {
            Member member = group.start("a");
            appendToAllKeys();
            awaitOtherKeys();
            if (i % 2 == 0) {
                close(member);
            } else {
                group.clock.runFor(Duration.ofSeconds(2));
                member.kill();
            }
        }
        group.start("a");

        repairAndFinish();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void repeatsSuccessorsAfterAnotherClientHasOwnedPredecessor() {
        appendFailing(0);
        appendToAllKeys();
        group.stream.scale(0, false);
        appendToAllKeys();
        Member member = group.start("a");
        awaitOtherKeys();
        close(member);
        assertThat(group.server.state().progress()).hasSize(3);

        group.server.append(List.of(
                new AddReader("pravega"),
                new AcquireSegment("pravega", "sc/st/0.#epoch.0"),
                new RemoveReader("pravega", Map.of())));
        group.start("b");

        repairAndFinish();
    }

    @Test
    void discardsProgressOfSuccessorsIfPredecessorHasTooManyGaps() {
        group = create(Mode.HANDLE, 1, ConsumerOptions.defaults().withMaxPending(100_000, 1 << 24));
        appendFailing(0);
        IntStream.range(0, 2 * SegmentProgress.maxEntries(1) + 10)
                .forEach(i -> append(i % 2 == 0 ? 1 + i % LAST_KEY : 0));
        group.stream.scale(0, false);
        appendToAllKeys();
        Member member = group.start("a");
        awaitOtherKeys();
        close(member);

        assertThat(group.server.state().progress()).containsOnlyKeys("sc/st/0.#epoch.0");
    }

    @Test
    void skipsLongRangeOfProcessedEventsAfterRestart() {
        appendFailing(0);
        IntStream.range(0, 90_000).forEach(i -> append(1 + i % LAST_KEY));
        Member first = group.start("a");
        awaitOtherKeys();
        close(first);
        append(1);

        Member second = group.start("b");
        awaitOtherKeys();

        assertThat(second.source.emittedEvents).isEqualTo(2);
    }
}
