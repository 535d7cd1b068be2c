/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.RetentionFixtures.EACH_SECOND;
import static io.headrace.engine.streams.RetentionFixtures.GROUP;
import static io.headrace.engine.streams.RetentionFixtures.append;
import static io.headrace.engine.streams.RetentionFixtures.head;
import static io.headrace.engine.streams.RetentionFixtures.release;
import static io.headrace.engine.streams.RetentionFixtures.rig;
import static io.headrace.engine.streams.RetentionFixtures.subscribe;
import static io.headrace.engine.streams.RetentionFixtures.withRetention;
import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class RetentionManagerTest {
    @Test
    void truncatesBySize() {
        StreamsHarness rig = rig(2, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        append(rig, segment(0, 0), 8);
        append(rig, segment(1, 0), 4);
        rig.advanceTime(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 0, 1, 0));
        append(rig, segment(0, 0), 9);
        rig.advanceTime(3_000);
        assertThat(head(rig))
                .as("truncation would retain less than the minimum")
                .isEqualTo(cut(0, 0, 1, 0));
        append(rig, segment(1, 0), 1);
        rig.advanceTime(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 8, 1, 4));
        assertThat(rig.store.get(segment(0, 0)).startOffset).isEqualTo(8);
        append(rig, segment(1, 0), 10);
        rig.advanceTime(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 17, 1, 5));
        rig.crash();
        append(rig, segment(1, 0), 10);
        rig.advanceTime(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 17, 1, 15));
    }

    @Test
    void truncatesByTime() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.TIME, 5_000, Long.MAX_VALUE);
        append(rig, segment(0, 0), 3);
        rig.advanceTime(2_000);
        append(rig, segment(0, 0), 3);
        rig.advanceTime(2_900);
        assertThat(head(rig)).isEqualTo(cut(0, 0));
        rig.advanceTime(2_100);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
        rig.crash();
        rig.advanceTime(3_000);
        assertThat(head(rig)).as("samples survive a crash").isEqualTo(cut(0, 6));
    }

    @Test
    void doesNotPollIdleStream() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.TIME, 5_000, Long.MAX_VALUE);
        append(rig, segment(0, 0), 3);
        rig.advanceTime(9_000);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
        assertThat(rig.rows(SampleRow.class)).isEmpty();
        int logged = rig.loggedRecords();
        int executed = rig.store.executed;
        rig.advanceTime(40_000);
        assertThat(rig.loggedRecords()).isEqualTo(logged);
        assertThat(rig.store.executed).isEqualTo(executed);
    }

    @Test
    void skipsStreamsWithoutPolicy() {
        StreamsHarness rig = new StreamsHarness(0, EACH_SECOND);
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(StreamsFixtures.createStream(S, 1));
        int executed = rig.store.executed;
        rig.advanceTime(9_000);
        assertThat(rig.store.executed).isEqualTo(executed);
    }

    @Test
    void handlesPolicyRemovalAndAddition() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        rig.advanceTime(2_000);
        append(rig, segment(0, 0), 5);
        rig.execute(new StreamCommand.UpdateStream(S, StreamsFixtures.fixed(1)));
        assertThat(rig.rows(SampleRow.class)).isEmpty();
        int executed = rig.store.executed;
        rig.advanceTime(5_000);
        rig.crash();
        rig.advanceTime(5_000);
        assertThat(head(rig)).isEqualTo(cut(0, 0));
        assertThat(rig.store.executed).isEqualTo(executed);

        rig.execute(new StreamCommand.UpdateStream(S, withRetention(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE)));
        rig.advanceTime(2_000);
        append(rig, segment(0, 0), 5);
        rig.advanceTime(2_000);
        assertThat(head(rig)).isEqualTo(cut(0, 10));
    }

    @Test
    void truncatesAcrossEpochs() {
        StreamsHarness rig = rig(2, RetentionPolicy.Type.SIZE, 4, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        append(rig, segment(1, 0), 5);
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        rig.advanceTime(2_000);
        append(rig, segment(2, 1), 4);
        rig.advanceTime(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 5));
        assertThat(rig.store.emptied()).containsExactly(segment(0, 0));
        append(rig, segment(2, 1), 4);
        rig.advanceTime(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(2, 1), 4, id(3, 1), 0, id(1, 0), 5));
    }

    /** Back-to-back commits keep the stream permanently busy. */
    @Test
    void truncatesDuringContinuousCommits() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        List<UUID> transactions = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            StreamReply created = rig.execute(new StreamCommand.CreateTransaction(S, 600_000));
            transactions.add(((TransactionCreated) created).transaction());
        }
        rig.submit(new StreamCommand.CommitTransaction(S, transactions.get(0), "", Long.MIN_VALUE));
        for (int i = 1; i < transactions.size(); i++) {
            append(rig, segment(0, 0), 1);
            rig.submit(new StreamCommand.CommitTransaction(S, transactions.get(i), "", Long.MIN_VALUE));
            rig.tickAfter(100);
            while (rig.rows(Row.CompletedRow.class).size() < i) {
                assertThat(rig.rows(Row.WorkRow.class)).isNotEmpty();
                rig.step();
            }
        }
        assertThat(head(rig).offsets().get(0L)).isBetween(25L, 50L);
    }

    @Test
    void appliesPolicyToSealedStream() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.TIME, 5_000, Long.MAX_VALUE);
        subscribe(rig, "g", GROUP);
        append(rig, segment(0, 0), 5);
        rig.advanceTime(1_500);
        append(rig, segment(0, 0), 5);
        rig.execute(new StreamCommand.SealStream(S));
        rig.advanceTime(20_000);
        assertThat(head(rig)).as("the group has read nothing").isEqualTo(cut(0, 0));
        release(rig, "g", GROUP, cut(0, 7));
        rig.advanceTime(2_000);
        assertThat(head(rig)).isEqualTo(cut(0, 7));
        rig.execute(new StreamCommand.DeleteReaderGroup("s", "g", GROUP));
        rig.advanceTime(2_000);
        assertThat(head(rig)).isEqualTo(cut(0, 10));
        assertThat(rig.execute(new StreamCommand.GetCurrentSegments(S))).isEqualTo(new Segments(List.of()));
        assertThat(rig.execute(new StreamCommand.TruncateStream(S, cut(0, 10))))
                .as("manual truncation is rejected, as in Pravega")
                .isEqualTo(UpdateStreamStatus.STREAM_SEALED);
        int logged = rig.loggedRecords();
        rig.advanceTime(9_000);
        assertThat(rig.loggedRecords()).as("no further records are logged").isEqualTo(logged);
        assertThat(rig.execute(new StreamCommand.DeleteStream(S))).isEqualTo(StreamReply.DeleteStreamStatus.SUCCESS);
        rig.execute(StreamsFixtures.createStream(S, 1));
        rig.advanceTime(5_000);
        assertThat(rig.rows(SampleRow.class)).isEmpty();
    }

    @Test
    void deletesSealedStreamAfterTruncationCompletes() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        rig.advanceTime(1_000);
        append(rig, segment(0, 0), 5);
        rig.execute(new StreamCommand.SealStream(S));
        rig.tickAfter(1_000);
        while (rig.rows(Row.WorkRow.class).isEmpty()) {
            rig.step();
        }
        StreamsHarness.ReplyCaptor<StreamReply> deleted = rig.submit(new StreamCommand.DeleteStream(S));
        rig.runUntilIdle();
        assertThat(deleted.reply).isEqualTo(StreamReply.DeleteStreamStatus.SUCCESS);
        assertThat(rig.rows(Row.WorkRow.class)).isEmpty();
        assertThat(rig.store.segments.keySet()).noneMatch(name -> name.startsWith("s/a/"));
    }

    @Test
    void queuesManualTruncationDuringRetention() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        rig.advanceTime(2_000);
        append(rig, segment(0, 0), 5);
        while (rig.rows(Row.WorkRow.class).isEmpty()) {
            rig.step();
        }
        StreamsHarness.ReplyCaptor<StreamReply> earlier = rig.submit(new StreamCommand.TruncateStream(S, cut(0, 3)));
        StreamsHarness.ReplyCaptor<StreamReply> later = rig.submit(new StreamCommand.TruncateStream(S, cut(0, 8)));
        rig.runUntilIdle();
        assertThat(earlier.reply).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(later.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(head(rig)).isEqualTo(cut(0, 8));
    }

    /**
     * A long retention time exceeds the sample limit. Samples are thinned out, but data below the minimum age is
     * retained.
     */
    @Test
    @Tag("long")
    void limitsSampleCount() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.TIME, 3_000_000, Long.MAX_VALUE);
        for (int second = 0; second < 4_000; second++) {
            append(rig, segment(0, 0), 1);
            rig.advanceTime(1_000);
            if (second % 100 == 99) {
                List<SampleRow> samples = rig.rows(SampleRow.class);
                assertThat(samples.size()).isLessThanOrEqualTo(RetentionSamples.MAX_SAMPLES);
                long head = head(rig).offsets().getOrDefault(0L, -1L);
                assertThat(head).isBetween(Math.max(0L, second - 3_200L), Math.max(0L, second - 2_990L));
            }
        }
    }

    @Test
    void reservesHeapForSamplesOfResidentStream() {
        StreamsHarness rig = new StreamsHarness(0, EACH_SECOND.withHeapBytes(500_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        StreamConfiguration month = withRetention(32, RetentionPolicy.Type.TIME, 1_440_000, Long.MAX_VALUE);
        List<StreamName> admitted = new ArrayList<>();
        for (StreamName name = S;
                rig.execute(new StreamCommand.CreateStream(name, month)) == StreamReply.CreateStreamStatus.SUCCESS;
                name = new StreamName("s", "a" + admitted.size())) {
            admitted.add(name);
            // An open transaction keeps the stream resident.
            rig.execute(new StreamCommand.CreateTransaction(name, 600_000));
        }
        double usage = rig.machine.heapUsage();

        for (int check = 0; check < 60; check++) {
            admitted.forEach(name -> append(rig, SegmentNames.segment(name, 0), 1));
            rig.advanceTime(1_000);
        }

        assertThat(rig.machine.heapUsage()).isEqualTo(usage);
        assertThat(rig.execute(new StreamCommand.CreateTransaction(S, 10_000))).isInstanceOf(TransactionCreated.class);
        rig.snapshot();
    }

    /** Samples that are evenly spaced in time would put a whole burst between two of them. */
    @Test
    @Tag("long")
    void spacesSamplesOfSizePolicyByBytes() {
        StreamsHarness rig = rig(1, RetentionPolicy.Type.SIZE, 10_000, Long.MAX_VALUE);
        long length = 0;
        for (int second = 0; second < 1_600; second++) {
            int bytes = second % 500 < 50 ? 100 : 1;
            append(rig, segment(0, 0), bytes);
            length += bytes;
            rig.advanceTime(1_000);
            assertThat(length - head(rig).offsets().getOrDefault(0L, 0L)).isBetween(Math.min(length, 10_000), 10_800L);
        }
    }

    @Test
    @Tag("long")
    void spreadsSamplingOverPeriod() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withRetentionMillis(60_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        int streams = 2_000;
        for (int i = 0; i < streams; i++) {
            StreamName name = new StreamName("s", "a" + i);
            rig.execute(new StreamCommand.CreateStream(
                    name, withRetention(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE)));
            rig.store.append(SegmentNames.segment(name, 0), "e");
        }
        rig.runUntilIdle();
        int peak = 0;
        int before = rig.store.executed;
        int first = before;
        for (long end = rig.now + 61_000; rig.now < end; ) {
            long now = rig.now;
            while (rig.now == now) {
                rig.step();
            }
            peak = Math.max(peak, rig.store.executed - before);
            before = rig.store.executed;
        }
        assertThat(peak).isLessThanOrEqualTo(16);
        assertThat(before - first).isBetween(streams, streams + 100);
        assertThat(rig.rows(SampleRow.class)).hasSize(streams);
    }
}
