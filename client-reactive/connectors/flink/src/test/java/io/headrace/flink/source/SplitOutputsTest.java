/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.reactivex.rxjava3.core.Single;
import java.lang.reflect.Proxy;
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
import org.apache.flink.util.clock.SystemClock;
import org.junit.jupiter.api.Test;

/** Tests what Flink's own source output emits for a hold. */
final class SplitOutputsTest {

    private final List<Object> emitted = new ArrayList<>();

    @SuppressWarnings("unchecked")
    private final SplitOutputs<String> outputs = new SplitOutputs<>(
            TimestampsAndWatermarks.createProgressiveEventTimeLogic(
                            WatermarkStrategy.<String>forMonotonousTimestamps(),
                            new UnregisteredMetricsGroup(),
                            recorder(ProcessingTimeService.class, new ArrayList<>()),
                            0,
                            SystemClock.getInstance(),
                            SystemClock.getInstance(),
                            UnregisteredMetricGroups.createUnregisteredTaskMetricGroup()
                                    .getIOMetricGroup())
                    .createMainOutput(
                            recorder(DataOutput.class, emitted),
                            recorder(TimestampsAndWatermarks.WatermarkUpdateListener.class, new ArrayList<>())),
            split -> {});

    private static <T> T recorder(Class<T> type, List<Object> arguments) {
        return type.cast(Proxy.newProxyInstance(type.getClassLoader(), new Class<?>[] {type}, (proxy, method, args) -> {
            arguments.add(args[0]);
            return null;
        }));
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
        Semaphore checksDue = new Semaphore(0);
        WatermarkHolds holds = new WatermarkHolds(position -> Single.never(), () -> 0, () -> {}, checksDue::release);
        SegmentSplit split = new SegmentSplit("s/a/0.#epoch.0", 0, 0, Long.MAX_VALUE, false);
        holds.onOpened(split.splitId());
        holds.completeStart(false);
        holds.check(List.of(new SegmentState(split)), outputs);
        outputs.createOutputForSplit(split.splitId()).markIdle();

        assertThat(checksDue.tryAcquire(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
        holds.check(List.of(new SegmentState(split.withOffset(10))), outputs);

        assertThat(emitted).doesNotContain(WatermarkStatus.IDLE);
    }

    @Test
    void becomesActiveBeforeEmittingWatermarkOfHold() {
        outputs.hold(OptionalLong.empty());
        outputs.hold(OptionalLong.of(7));

        assertThat(emitted).containsExactly(WatermarkStatus.IDLE, WatermarkStatus.ACTIVE, new Watermark(7));
        assertThat(outputs.subtaskWatermark()).isEqualTo(7);
    }
}
