/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.RetentionFixtures.append;
import static io.headrace.engine.streams.RetentionFixtures.head;
import static io.headrace.engine.streams.RetentionFixtures.withRetention;
import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import org.junit.jupiter.api.Test;

class CheckSchedulerTest {

    private static StreamsHarness idleStream() {
        StreamsHarness rig = RetentionFixtures.rig(1, RetentionPolicy.Type.TIME, 2_000, Long.MAX_VALUE);
        rig.advanceTime(5_000);
        return rig;
    }

    @Test
    void resumesRetentionWhenIdleStreamIsWritten() {
        StreamsHarness rig = idleStream();
        append(rig, segment(0, 0), 3);
        rig.advanceTime(4_500);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
    }

    @Test
    void appliesRetentionLateIfWriteReportIsLost() {
        StreamsHarness rig = idleStream();
        rig.store.writeListener = lost -> {};
        append(rig, segment(0, 0), 3);
        rig.advanceTime(CheckScheduler.MAX_PERIODS * 1_000 + 3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
    }

    @Test
    void noticesWriteThatIsReportedDuringCheck() {
        StreamsHarness rig = idleStream();
        for (int executed = rig.store.executed; rig.store.executed == executed; ) {
            rig.step();
        }
        // The reply of the segment, which shows it as idle, is still in flight.
        rig.store.writeListener = delayed -> {};
        append(rig, segment(0, 0), 3);
        rig.submit(new InternalCommand.ReportWrite(S));
        rig.advanceTime(4_500);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
    }

    @Test
    void checksStreamsThatPreviousOwnerScheduledWithWrongClock() {
        StreamsHarness rig = idleStream();
        long correct = rig.now;
        rig.now += 365 * 86_400_000L;
        rig.advanceTime(2_000);
        rig.now = correct;
        rig.store.writeListener = lost -> {};
        append(rig, segment(0, 0), 3);
        rig.crash();
        rig.advanceTime(4_500);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
    }

    @Test
    void boundsWorkWhenAllStreamsAreDueAtOnce() {
        StreamsHarness rig = new StreamsHarness();
        rig.execute(new StreamCommand.CreateScope("s"));
        int streams = 1_000;
        for (int i = 0; i < streams; i++) {
            StreamName name = new StreamName("s", "a" + i);
            rig.execute(new StreamCommand.CreateStream(
                    name, withRetention(1, RetentionPolicy.Type.TIME, 1, Long.MAX_VALUE)));
            rig.store.append(SegmentNames.segment(name, 0), "e");
        }
        for (int day = 0; day < 2; day++) {
            rig.now += 86_400_000;
            for (long end = rig.now + 5_000; rig.now < end; rig.step()) {
                assertThat(rig.machine.state().cache.size()).isLessThanOrEqualTo(2 * CheckScheduler.MAX_RUNNING);
            }
        }
        assertThat(rig.rows(Row.TruncationRow.class)).hasSize(streams);
    }
}
