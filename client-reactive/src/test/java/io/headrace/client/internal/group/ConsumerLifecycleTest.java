/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ConsumerOptions;
import io.headrace.client.FailurePolicy;
import io.headrace.client.RetryPolicy;
import io.headrace.client.StreamName;
import io.headrace.client.internal.format.GroupRecordFormat;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.group.GroupRecord.SetUpdating;
import io.headrace.client.internal.group.GroupSimulation.Call;
import io.headrace.client.internal.group.GroupSimulation.Member;
import io.headrace.client.internal.group.GroupSimulation.Mode;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Tests stops, outages and stored progress in virtual time. */
final class ConsumerLifecycleTest {

    private static final Duration SECOND = Duration.ofSeconds(1);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final ConsumerOptions OPTIONS =
            ConsumerOptions.defaults().withFailurePolicy(FailurePolicy.deadLetter(StreamName.of("sc/dead")));

    private final Map<Integer, Integer> lastWritten = new HashMap<>();
    private GroupSimulation group = create(Mode.HANDLE, 1);

    private static GroupSimulation create(Mode mode, int segments) {
        return new GroupSimulation(1, mode, segments, Duration.ofSeconds(30), OPTIONS);
    }

    private void write(int events) {
        for (int i = 0; i < events; i++) {
            lastWritten.put(i % SimulatedStream.KEYS, group.stream.keys.size());
            group.stream.append(i % SimulatedStream.KEYS, true);
        }
    }

    /** Leaves many gaps, because one key is far behind the others. */
    private Member startWithSlowKey() {
        group.handler = event -> new Call(event % SimulatedStream.KEYS == 0 ? 1_500 : 20, false);
        write(2_000);
        Member member = group.start("a");
        group.clock.runFor(SECOND.multipliedBy(2));
        return member;
    }

    private void close(Member member) {
        member.close();
        group.clock.runUntil(() -> !group.members.contains(member), Duration.ofSeconds(26));
    }

    private void assertFinalState() {
        group.stream.seal();
        group.clock.runUntil(group.members::isEmpty, HOUR);
        assertThat(group.isAllProcessed()).isTrue();
        assertThat(group.table).isEqualTo(lastWritten);
        assertThat(group.server.state().progress()).isEmpty();
    }

    @ParameterizedTest
    @EnumSource(names = {"HANDLE", "BATCHES"})
    void repeatsNothingDuringRollingDeployments(Mode mode) {
        group = create(mode, 4);
        group.queueMillis = () -> group.random.nextInt(200);
        Member member = startWithSlowKey();
        for (int i = 0; i < 10; i++) {
            Member next = group.start("m" + i);
            group.clock.runFor(Duration.ofMillis(300L * i));
            close(member);
            member = next;
        }
        assertFinalState();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void repeatsOnlyLastCommitIntervalAfterCrash() {
        Member member = startWithSlowKey();
        group.clock.runFor(SECOND.multipliedBy(5));
        member.kill();
        group.start("b");
        assertFinalState();
        assertThat(group.duplicates).isLessThanOrEqualTo(1);
    }

    /** A Pravega reader repeats some acknowledged events, which sets their keys to older values. */
    @Test
    void discardsProgressAfterAnotherClientHasOwnedSegment() {
        close(startWithSlowKey());
        String segment = group.server.state().progress().firstKey();
        group.server.append(List.of(
                new AddReader("pravega"),
                new AcquireSegment("pravega", segment),
                new RemoveReader("pravega", Map.of())));
        assertThat(group.server.state().progress()).isEmpty();
    }

    @Test
    void keepsProgressInSnapshot() {
        close(startWithSlowKey());
        GroupState before = group.server.state();
        group.server.append(List.of(new Replace(before)));
        assertThat(group.server.state().progress()).isNotEmpty().isEqualTo(before.progress());
    }

    @Test
    void boundsStoredProgressOfMillionGaps() {
        var builder = new SegmentProgress.Builder(SegmentProgress.maxEntries(1));
        for (long offset = 0; offset < 20_000_000; offset += 20) {
            builder.addFailures(offset, 1);
            builder.addProcessed(offset + 10, offset + 20);
        }
        SegmentProgress progress = builder.build(0);
        assertThat(GroupRecordFormat.toBytes(PassCheckpoint.commit("r", Map.of(), Map.of("s", progress))))
                .hasSizeLessThan(64 << 10);
        assertThat(LongStream.of(0, 10, 20, 19_999_990).filter(progress::isProcessed))
                .containsExactly(10L);
    }

    @Test
    void leavesAfterDrainTimeoutAndLosesNothing() {
        group.handler = event -> new Call(event == 3 ? Call.NEVER : 1, false);
        write(100);
        Member member = group.start("a");
        group.clock.runFor(SECOND);
        close(member);
        assertThat(group.failures).singleElement().asString().contains(":36-12", "drain timeout of 25000 ms");

        group.handler = event -> new Call(1, false);
        group.start("b");
        assertFinalState();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void startsNoQueuedCallAfterLeaseHasEnded() {
        group.queueMillis = () -> 7_000;
        write(1);
        Member member = group.start("a");
        group.clock.runFor(SECOND);
        member.process.suspendedUntilMillis = group.clock.millis() + 8_000;
        group.clock.runFor(Duration.ofSeconds(9));
        assertThat(group.callCount).isZero();
        assertFinalState();
    }

    @ParameterizedTest
    @EnumSource(names = {"HANDLE", "BATCHES", "TRANSFORM"})
    @Tag("long")
    void outlastsOutageOfFiveMinutes(Mode mode) {
        group = create(mode, 2);
        group.handler = event -> new Call(1, group.clock.millis() < 300_000);
        write(3_000);
        group.start("a");
        group.clock.runFor(SECOND.multipliedBy(2));
        assertThat(group.callCount).as("throttled calls").isLessThan(45);
        assertFinalState();
        assertThat(group.deadLetters).isEmpty();
    }

    @Test
    void deadLettersOnlyBadEventOfBatch() {
        group = create(Mode.BATCHES, 1);
        group.handler = event -> new Call(1, event == 7);
        write(1_000);
        group.start("a");
        assertFinalState();
        assertThat(group.deadLetters).containsExactly(7);
        assertThat(group.callCount).isLessThan(150);
    }

    @Test
    void countsAttemptsAcrossMembers() {
        group.handler = event -> new Call(1, true);
        write(1);
        for (int i = 0; i < 20; i++) {
            Member member = group.start("m" + i);
            group.clock.runFor(SECOND);
            close(member);
        }
        assertThat(group.deadLetters).containsExactly(0);
        assertThat(group.callCount).isEqualTo(OPTIONS.retry().maxAttempts());
    }

    @Test
    @Tag("long")
    void resumesAfterResetIsInterrupted() {
        Member member = startWithSlowKey();
        group.server.append(List.of(new SetUpdating(true)));
        group.clock.runUntil(() -> member.segmentCount() == 0, Duration.ofSeconds(4));
        assertFinalState();
        assertThat(group.duplicates).isZero();
    }

    @ParameterizedTest
    @EnumSource(names = {"HANDLE", "BATCHES", "TRANSFORM"})
    void deadLettersOnlyEventThatCrashesItsConsumer(Mode mode) {
        group = new GroupSimulation(1, mode, 2, Duration.ofSeconds(30), OPTIONS.withRetry(RetryPolicy.attempts(3)));
        AtomicInteger crashes = new AtomicInteger();
        group.handler = event -> {
            if (event == 70) {
                crashes.incrementAndGet();
                group.members.get(0).kill();
            }
            return new Call(5, false);
        };
        write(500);

        for (int i = 0; i < 10 && group.members.isEmpty(); i++) {
            group.start("a");
            group.clock.runFor(Duration.ofSeconds(30));
        }

        assertThat(group.deadLetters).containsExactly(70);
        assertThat(crashes).hasValueBetween(4, 5);
        assertFinalState();
    }

    @ParameterizedTest
    @EnumSource(names = {"HANDLE", "TRANSFORM"})
    void deadLettersReplayedEventThatCrashesItsConsumer(Mode mode) {
        group = new GroupSimulation(1, mode, 2, Duration.ofSeconds(30), OPTIONS.withRetry(RetryPolicy.attempts(3)));
        group.handler = event -> {
            group.members.get(0).kill();
            return new Call(5, false);
        };
        group.replay(3);

        for (int i = 0; i < 10 && group.members.isEmpty(); i++) {
            group.start("a");
            group.clock.runFor(Duration.ofSeconds(30));
        }

        assertThat(group.deadLetters).containsExactly(0);
        assertThat(group.server.state().ends()).isEmpty();
    }

    @Test
    void deliversReplayOnceThroughRollingDeployments() {
        group = create(Mode.HANDLE, 4);
        group.handler = event -> new Call(300, false);
        Member member = group.start("a");
        for (int i = 0; i < 5; i++) {
            IntStream.range(0, 40).forEach(key -> group.replay(key % SimulatedStream.KEYS));
            group.stream.scale(group.random);
            Member next = group.start("m" + i);
            group.clock.runFor(Duration.ofMillis(200L * i));
            close(member);
            member = next;
        }

        group.clock.runUntil(() -> group.server.state().ends().isEmpty(), HOUR);

        assertThat(group.isAllProcessed()).isTrue();
        assertThat(group.duplicates).isZero();
    }

    @Test
    void measuresResetFromItsStartAfterLongIdleTime() {
        group.start("a");
        group.clock.runFor(Duration.ofMinutes(5));

        group.server.append(List.of(new SetUpdating(true)));
        group.clock.runFor(Duration.ofSeconds(20));

        assertThat(group.server.state().updating()).isTrue();
    }
}
