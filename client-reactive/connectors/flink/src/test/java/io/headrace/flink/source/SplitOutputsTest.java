/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.subjects.SingleSubject;
import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.metrics.groups.UnregisteredMetricsGroup;
import org.apache.flink.runtime.metrics.groups.UnregisteredMetricGroups;
import org.apache.flink.streaming.api.operators.source.TimestampsAndWatermarks;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.runtime.io.PushingAsyncDataInput.DataOutput;
import org.apache.flink.streaming.runtime.tasks.ProcessingTimeService;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.util.clock.ManualClock;
import org.apache.flink.util.clock.SystemClock;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests what Flink's own source output emits for a hold. */
final class SplitOutputsTest {

    private static final int IDLE_SECONDS = 5;
    private static final SegmentSplit SPLIT = new SegmentSplit("s/a/0.#epoch.0", 0, 0, Long.MAX_VALUE, false);

    /** Has the field in which Flink's source operator keeps its state. */
    private static final class FakeSourceOperator implements TimestampsAndWatermarks.WatermarkUpdateListener {
        @SuppressWarnings("UnusedVariable") // read by reflection
        private String operatingMode = "READING";

        @Override
        public void updateIdle(boolean isIdle) {}

        @Override
        public void updateCurrentEffectiveWatermark(long watermark) {}

        @Override
        public void updateCurrentSplitWatermark(String splitId, long watermark) {}

        @Override
        public void updateCurrentSplitIdle(String splitId, boolean idle) {}

        @Override
        public void splitFinished(String splitId) {}
    }

    private final FakeSourceOperator operator = new FakeSourceOperator();
    private final List<Object> emitted = new ArrayList<>();
    private final Semaphore checksDue = new Semaphore(1);
    private final ManualClock clock = new ManualClock();

    /** The server's response to each request for the number of unread bytes. */
    private SingleSubject<Long> response = SingleSubject.create();

    private int requests;

    private long connectedNanos = clock.relativeTimeNanos();

    private final WatermarkHolds holds = new WatermarkHolds(
            position -> {
                requests++;
                return response;
            },
            segment -> Single.fromCallable(() -> Duration.ofNanos(clock.relativeTimeNanos() - connectedNanos)),
            clock::relativeTimeNanos,
            () -> 0,
            () -> {},
            checksDue::release);

    private SplitOutputs<String> outputs = createOutputs(IDLE_SECONDS);

    @SuppressWarnings("unchecked")
    private SplitOutputs<String> createOutputs(int idleSeconds) {
        return new SplitOutputs<>(
                TimestampsAndWatermarks.createProgressiveEventTimeLogic(
                                WatermarkStrategy.<String>forMonotonousTimestamps()
                                        .withIdleness(Duration.ofSeconds(idleSeconds)),
                                new UnregisteredMetricsGroup(),
                                recorder(ProcessingTimeService.class, new ArrayList<>()),
                                0,
                                SystemClock.getInstance(),
                                SystemClock.getInstance(),
                                UnregisteredMetricGroups.createUnregisteredTaskMetricGroup()
                                        .getIOMetricGroup())
                        .createMainOutput(recorder(DataOutput.class, emitted), operator),
                split -> {});
    }

    private static <T> T recorder(Class<T> type, List<Object> arguments) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            arguments.add(args[0]);
            return null;
        }));
    }

    private void open() throws InterruptedException {
        outputs.createOutputForSplit(SPLIT.splitId());
        holds.onOpened(SPLIT.splitId());
        holds.completeStart(false);
        checkEachSecond(1, 0);
    }

    private void checkEachSecond(int seconds, int offset) throws InterruptedException {
        for (int i = 0; i < seconds; i++) {
            check(Duration.ofSeconds(1), offset);
        }
    }

    /** Checks a segment that has emitted a record for each byte. */
    private void check(Duration elapsed, int offset) throws InterruptedException {
        check(elapsed, offset, offset);
    }

    private void check(Duration elapsed, int offset, int records) throws InterruptedException {
        assertThat(checksDue.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        clock.advanceTime(elapsed);
        SegmentState segment = new SegmentState(SPLIT.withOffset(offset));
        segment.countRecords(records);
        holds.check(List.of(segment), outputs);
    }

    private void reconnect() {
        connectedNanos = clock.relativeTimeNanos();
    }

    private void assertIdleAfter(int seconds, int offset) throws InterruptedException {
        checkEachSecond(seconds - 1, offset);
        assertThat(emitted).doesNotContain(WatermarkStatus.IDLE);
        checkEachSecond(1, offset);
        assertThat(emitted).contains(WatermarkStatus.IDLE);
    }

    private void expireIdleTimeout() {
        outputs.createOutputForSplit(SPLIT.splitId()).markIdle();
    }

    /** Even a moment of idleness lets the next operator's watermark pass a subtask that starts late. */
    @Test
    void staysActiveFromStart() {
        outputs.hold(OptionalLong.of(Long.MIN_VALUE));

        assertThat(emitted).isEmpty();
    }

    /** Flink's idle flag, set during an outage, outlasts the first events until the next periodic watermark. */
    @Test
    void staysActiveWhenSegmentResumesAfterOutage() throws InterruptedException {
        open();
        expireIdleTimeout();

        checkEachSecond(1, 10);

        assertThat(emitted).doesNotContain(WatermarkStatus.IDLE);
    }

    @Test
    void becomesIdleAfterTimeoutAndTwoConfirmations() throws InterruptedException {
        response.onSuccess(0L);
        open();
        checkEachSecond(IDLE_SECONDS + 2, 0);
        assertThat(requests).isZero();

        expireIdleTimeout();
        assertIdleAfter(2, 0);

        checkEachSecond(2, 0);
        assertThat(requests).isEqualTo(2);
    }

    /** The server returns before the writers have resent their events, whether or not the timeout has expired by then. */
    @ParameterizedTest
    @ValueSource(ints = {IDLE_SECONDS - 1, IDLE_SECONDS + 1})
    void restartsIdleTimeoutAfterOutage(int outageSeconds) throws InterruptedException {
        open();
        checkEachSecond(1, 10);
        checkEachSecond(1, 10);
        expireIdleTimeout();
        checkEachSecond(outageSeconds - 1, 10);

        reconnect();
        response.onSuccess(0L);

        assertIdleAfter(IDLE_SECONDS + 1, 10);
    }

    @Test
    void restartsIdleTimeoutAfterReconnectionBetweenConfirmations() throws InterruptedException {
        response.onSuccess(0L);
        open();
        expireIdleTimeout();
        checkEachSecond(IDLE_SECONDS, 0);
        assertThat(requests).isOne();

        reconnect();

        assertIdleAfter(IDLE_SECONDS + 1, 0);
    }

    @Test
    void becomesIdleDespiteRegularReconnections() throws InterruptedException {
        outputs = createOutputs(3600);
        response.onSuccess(0L);
        open();
        expireIdleTimeout();
        check(Duration.ofMinutes(55), 0);
        reconnect();

        check(Duration.ofMinutes(5), 0);

        assertIdleAfter(1, 0);
    }

    /** The response to the first request can overtake the appends that waited with it. */
    @Test
    void staysActiveAfterStallThatEndsWithTimeout() throws InterruptedException {
        open();
        expireIdleTimeout();
        checkEachSecond(IDLE_SECONDS, 0);

        response.onSuccess(0L);
        check(Duration.ofMillis(900), 0);
        assertThat(emitted).doesNotContain(WatermarkStatus.IDLE);

        checkEachSecond(1, 0);
        assertThat(emitted).contains(WatermarkStatus.IDLE);
    }

    @Test
    void restartsIdleTimeoutAfterStallThatKeepsConnection() throws InterruptedException {
        open();
        expireIdleTimeout();
        checkEachSecond(IDLE_SECONDS + 3, 0);

        response.onSuccess(0L);

        assertIdleAfter(IDLE_SECONDS + 1, 0);
    }

    @Test
    void becomesIdleIfEveryRequestIsSlow() throws InterruptedException {
        open();
        expireIdleTimeout();
        for (int request = 1; request <= 3; request++) {
            check(Duration.ofSeconds(IDLE_SECONDS), 0);
            check(Duration.ofSeconds(2), 0);
            response.onSuccess(0L);
            response = SingleSubject.create();
        }

        checkEachSecond(1, 0);

        assertThat(emitted).contains(WatermarkStatus.IDLE);
    }

    /** A deserializer can drop all events of a segment, and Flink's timer counts only records. */
    @Test
    void becomesIdleDespiteContinuousEventsWithoutRecords() throws InterruptedException {
        response.onSuccess(1L);
        open();
        expireIdleTimeout();
        for (int offset = 1; offset <= IDLE_SECONDS + 2; offset++) {
            assertThat(emitted).doesNotContain(WatermarkStatus.IDLE);
            check(Duration.ofSeconds(1), offset, 0);
        }

        assertThat(emitted).contains(WatermarkStatus.IDLE);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void staysActiveUntilBacklogIsRead(int earlierConfirmations) throws InterruptedException {
        response.onSuccess(0L);
        open();
        expireIdleTimeout();
        checkEachSecond(IDLE_SECONDS - 1 + earlierConfirmations, 0);
        response = SingleSubject.create();
        response.onSuccess(10L);
        checkEachSecond(IDLE_SECONDS, 0);
        check(Duration.ofSeconds(1), 9, 0);
        assertThat(emitted).doesNotContain(WatermarkStatus.IDLE);

        response = SingleSubject.create();
        response.onSuccess(0L);
        check(Duration.ofSeconds(1), 10, 0);
        assertThat(emitted).contains(WatermarkStatus.IDLE);
    }

    @Test
    void restartsIdleTimeoutAfterFailedRequest() throws InterruptedException {
        response.onError(new IOException("unavailable"));
        open();
        expireIdleTimeout();
        checkEachSecond(IDLE_SECONDS, 0);

        response = SingleSubject.create();
        response.onSuccess(0L);

        assertIdleAfter(IDLE_SECONDS + 1, 0);
    }

    /** Windows that a watermark closes after the final savepoint would be emitted again after the restore. */
    @ParameterizedTest
    @ValueSource(strings = {"SOURCE_STOPPED", "DATA_FINISHED"})
    void emitsNothingOnceSourceHasStopped(String mode) {
        operator.operatingMode = mode;

        outputs.hold(OptionalLong.of(7));
        outputs.hold(OptionalLong.empty());

        assertThat(emitted).isEmpty();
    }

    @Test
    void becomesActiveBeforeEmittingWatermarkOfHold() {
        outputs.hold(OptionalLong.empty());
        outputs.hold(OptionalLong.of(7));

        assertThat(emitted).containsExactly(WatermarkStatus.IDLE, WatermarkStatus.ACTIVE, new Watermark(7));
        assertThat(outputs.subtaskWatermark()).isEqualTo(7);
    }
}
