/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClosedException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.ProcessingException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupSimulation.Call;
import io.headrace.client.internal.group.GroupSimulation.Member;
import io.headrace.client.internal.group.GroupSimulation.Mode;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeoutException;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests individual scenarios in virtual time, with the default options. */
final class GroupMemberTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration MINUTE = Duration.ofMinutes(1);

    private GroupSimulation group = create(Mode.HANDLE, 4, Duration.ofSeconds(30));

    private static GroupSimulation create(Mode mode, int segments, Duration checkpointInterval) {
        return new GroupSimulation(1, mode, segments, checkpointInterval, ConsumerOptions.defaults());
    }

    private void write(int events) {
        for (int i = 0; i < events; i++) {
            group.stream.append(i % SimulatedStream.KEYS, true);
        }
    }

    private Member startAndAwait(String name, int segments) {
        Member member = group.start(name);
        group.clock.runUntil(() -> member.segmentCount() == segments, Duration.ofSeconds(2));
        return member;
    }

    private GroupState state() {
        return group.server.state();
    }

    @ParameterizedTest
    @EnumSource(Mode.class)
    @Tag("long")
    void givesNewMemberItsShareWithinTwoSecondsWithoutDuplicates(Mode mode) {
        group = create(mode, 4, Duration.ofSeconds(30));
        group.handler = event -> new Call(10, false);
        write(20_000);
        Member first = startAndAwait("a", 4);
        group.clock.runFor(SECOND);

        startAndAwait("b", 2);

        group.clock.runUntil(group::isAllProcessed, MINUTE);
        assertThat(first.segmentCount()).isEqualTo(2);
        assertThat(group.duplicates).isZero();
    }

    @Test
    void handsOverBusySegmentWithinTwoSeconds() {
        group.handler = event -> new Call(event % 4 == 0 ? 100 : 1, false);
        write(5_000);
        startAndAwait("a", 4);
        group.clock.runFor(SECOND);

        startAndAwait("b", 2);

        group.clock.runUntil(group::isAllProcessed, MINUTE);
    }

    @Test
    void resumesAtLastCommitAfterSessionTimeout() {
        Member survivor = startAndAwait("a", 4);
        Member killed = startAndAwait("b", 2);
        write(100);
        group.clock.runFor(SECOND.multipliedBy(2));
        killed.kill();
        write(100);

        group.clock.runFor(Duration.ofSeconds(7));
        assertThat(survivor.segmentCount()).isEqualTo(2);
        group.clock.runUntil(group::isAllProcessed, Duration.ofSeconds(5));
        assertThat(group.duplicates).isZero();
    }

    @Test
    void expiresMemberThatDiedBeforeObserverJoined() {
        startAndAwait("a", 4).kill();
        group.clock.runFor(Duration.ofSeconds(6));
        Member next = group.start("b");
        group.clock.runUntil(() -> next.segmentCount() == 4, Duration.ofSeconds(6));
    }

    @Test
    void replacesMemberWithSameNameImmediately() {
        Member previous = startAndAwait("a", 4);
        startAndAwait("a", 4);
        group.clock.runFor(MINUTE);

        assertThat(group.members).hasSize(1).doesNotContain(previous);
        assertThat(group.failures)
                .singleElement()
                .isInstanceOf(ClosedException.class)
                .asString()
                .contains("replaced");
    }

    @Test
    void ignoresAcknowledgementsOfSuspendedMemberAndLetsItRejoin() {
        group.handler = event -> new Call(500, false);
        write(16);
        Member zombie = startAndAwait("a", 4);
        group.clock.runFor(Duration.ofMillis(100));
        zombie.process.suspendedUntilMillis = group.clock.millis() + 20_000;
        group.handler = event -> new Call(Call.NEVER, false);
        group.start("b");

        group.clock.runFor(Duration.ofSeconds(25));

        assertThat(group.isAllProcessed())
                .as("the zombie's handlers have completed")
                .isTrue();
        assertThat(state().assigned().values())
                .allSatisfy(offsets -> assertThat(offsets.values()).allMatch(offset -> offset == 0));
        assertThat(group.failures)
                .singleElement()
                .isInstanceOf(UnavailableException.class)
                .asString()
                .contains("expired");
        assertThat(state().assigned().keySet()).map(MemberId::nameOf).containsExactly("a", "b");
    }

    @Test
    void stopsDeliveringBeforeSessionCanExpire() {
        startAndAwait("a", 4).process.suspendedUntilMillis = group.clock.millis() + 6_000;
        group.server.downUntilMillis = group.clock.millis() + 9_000;
        write(1);

        group.clock.runFor(Duration.ofSeconds(8));
        assertThat(group.isAllProcessed()).isFalse();
        group.clock.runUntil(group::isAllProcessed, Duration.ofSeconds(2));
        assertThat(group.failures).isEmpty();
    }

    @Test
    void keepsSessionsDespiteClockSkewAndLongObserverPause() {
        Member skewed = group.start("a", -3_600_000);
        group.clock.runFor(SECOND);
        Member observer = startAndAwait("b", 2);
        group.clock.runFor(MINUTE);
        skewed.process.suspendedUntilMillis = group.clock.millis() + 61_000;
        observer.process.suspendedUntilMillis = group.clock.millis() + 60_000;

        group.clock.runFor(MINUTE.multipliedBy(2));

        assertThat(state().assigned()).containsOnlyKeys(skewed.id, observer.id);
    }

    @Test
    void neverExpiresReaderWithoutSession() {
        group.server.append(List.of(
                new AddReader("pravega"),
                new AcquireSegment("pravega", state().unassigned().firstKey())));
        group.start("a");
        group.clock.runFor(MINUTE.multipliedBy(5));
        assertThat(state().assigned().keySet()).map(MemberId::nameOf).containsExactly("a", "pravega");
        assertThat(state().unassigned()).isEmpty();
    }

    @Test
    void takesOverShareOfMemberThatDiesWhileJoining() {
        Member first = startAndAwait("a", 4);
        Member second = group.start("b");
        group.clock.runUntil(() -> state().isOnline(second.id), SECOND);
        second.kill();
        group.clock.runUntil(() -> first.segmentCount() == 2, SECOND);
        group.clock.runUntil(() -> first.segmentCount() == 4, SECOND.multipliedBy(2));
    }

    @Test
    void advancesOnlyToFirstGap() {
        group = create(Mode.HANDLE, 2, Duration.ofSeconds(30));
        group.handler = event -> new Call(event == 1 ? Call.NEVER : 1, false);
        write(16_000);
        Member member = startAndAwait("a", 2);
        group.clock.runFor(Duration.ofSeconds(40));

        assertThat(state().segmentsOf(member.id).values())
                .containsExactly((long) SimulatedStream.EVENT_BYTES, 8_000L * SimulatedStream.EVENT_BYTES);
        assertThat(state().checkpoints().last()).isEqualTo(state().segmentsOf(member.id));
        assertThat(group.processed.cardinality()).isEqualTo(15_000);
        assertThat(group.maxConcurrency).isEqualTo(SimulatedStream.KEYS);
    }

    @Test
    void failsAfterHandlerTimesOutOnEveryAttempt() {
        group.handler = event -> new Call(Call.NEVER, false);
        write(1);
        group.start("a");
        group.clock.runUntil(group.members::isEmpty, Duration.ofMinutes(110));

        assertThat(group.clock.millis()).isGreaterThan(Duration.ofMinutes(100).toMillis());
        assertThat(group.failures.get(0))
                .isInstanceOf(ProcessingException.class)
                .hasMessageContainingAll("sc/st/0.#epoch.0:0-12", "20 attempts")
                .hasCauseInstanceOf(TimeoutException.class);
    }

    @Test
    void releasesSegmentsOnlyAtCheckpointIfSubscriberPassesThem() {
        group = create(Mode.CHECKPOINTS, 2, Duration.ZERO);
        Member first = startAndAwait("a", 2);
        Member second = group.start("b");
        group.clock.runFor(SECOND);
        write(16);
        group.clock.runFor(MINUTE);
        assertThat(group.isAllProcessed()).isTrue();
        assertThat(state().segmentsOf(first.id).values()).containsExactly(0L, 0L);

        group.server.append(List.of(new CreateCheckpoint("c")));
        group.clock.runUntil(() -> second.segmentCount() == 1, SECOND);
        assertThat(state().segmentsOf(second.id).values()).containsExactly(8L * SimulatedStream.EVENT_BYTES);
    }

    @Test
    void blocksEventsUntilCheckpointIsPassed() {
        group = create(Mode.CHECKPOINTS, 1, Duration.ZERO);
        group.passMillis = 60_000;
        Member member = startAndAwait("a", 1);
        group.server.append(List.of(new CreateCheckpoint("c")));
        group.clock.runFor(SECOND);
        write(1);

        group.clock.runFor(Duration.ofSeconds(50));
        assertThat(group.isAllProcessed()).isFalse();
        group.clock.runUntil(group::isAllProcessed, Duration.ofSeconds(11));
        assertThat(state().checkpoints().last().values()).containsExactly(0L);
        assertThat(state().isOnline(member.id)).isTrue();
    }

    @Test
    void ignoresPassOfCancelledCheckpoint() {
        group = create(Mode.CHECKPOINTS, 1, Duration.ZERO);
        group.passMillis = 5_000;
        startAndAwait("a", 1);
        group.server.append(List.of(new CreateCheckpoint("c")));
        group.clock.runFor(SECOND);
        group.passMillis = 60_000;
        group.server.append(List.of(new GroupRecord.RemoveOutstandingCheckpoints(), new CreateCheckpoint("d")));

        group.clock.runFor(Duration.ofSeconds(30));
        assertThat(state().checkpoints().isComplete("d")).isFalse();
    }

    @Test
    void leavesGroupIfCheckpointIsNeverPassed() {
        group = create(Mode.CHECKPOINTS, 1, SECOND);
        group.passMillis = Duration.ofDays(1).toMillis();
        startAndAwait("a", 1);
        group.clock.runUntil(group.members::isEmpty, Duration.ofMinutes(6));
        assertThat(group.failures).singleElement().asString().contains("was not passed within 300000 ms");
    }

    /** A segment released or completed between two pending checkpoints would be missing from the second. */
    @ParameterizedTest
    @EnumSource(Mode.class)
    void defersReleaseAndCompletionWhileAnotherCheckpointIsPending(Mode mode) {
        group = create(mode, 4, Duration.ZERO);
        startAndAwait("a", 4);
        group.start("b");
        group.stream.seal();
        group.server.append(List.of(new CreateCheckpoint("c"), new CreateCheckpoint("d")));

        group.clock.runUntil(() -> state().checkpoints().waiting().isEmpty(), MINUTE);

        assertThat(state().checkpoints().offsets().values())
                .extracting(Map::size)
                .containsExactly(4, 4);
    }

    @ParameterizedTest
    @EnumSource(Mode.class)
    @Tag("long")
    void appendsNothingAndMakesLinearRequestsWhileIdle(Mode mode) {
        group = create(mode, 4, Duration.ofSeconds(30));
        IntStream.range(0, 40).forEach(i -> group.start("m" + i));
        write(100);
        group.clock.runFor(MINUTE.multipliedBy(2));
        long appends = group.server.appendCount();
        group.server.requestCount = 0;

        group.server.failOver();
        group.clock.runFor(Duration.ofSeconds(100));

        assertThat(group.server.appendCount()).isEqualTo(appends);
        assertThat(group.server.requestCount).isLessThan(40 * 100);
        assertThat(state().assigned()).hasSize(40);
    }

    @Test
    void expiresManyMembersWithinOneTimeout() {
        Member survivor = group.start("a");
        List<Member> others =
                IntStream.range(0, 40).mapToObj(i -> group.start("m" + i)).toList();
        group.clock.runFor(MINUTE);

        others.forEach(Member::kill);

        group.clock.runUntil(() -> state().assigned().keySet().equals(Set.of(survivor.id)), Duration.ofSeconds(13));
    }

    @Test
    void storesHeartbeatsForReaderWithoutSession() {
        Member member = startAndAwait("a", 4);
        group.server.append(List.of(new AddReader("pravega")));

        for (int i = 0; i < 30; i++) {
            Long before = state().distances().get(member.id);
            group.clock.runUntil(() -> !state().distances().get(member.id).equals(before), Duration.ofSeconds(3));
        }
    }
}
