/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.segment;
import static io.headrace.engine.streams.RetainedStreams.EACH_SECOND;
import static io.headrace.engine.streams.RetainedStreams.GROUP;
import static io.headrace.engine.streams.RetainedStreams.append;
import static io.headrace.engine.streams.RetainedStreams.head;
import static io.headrace.engine.streams.RetainedStreams.keeping;
import static io.headrace.engine.streams.RetainedStreams.prepare;
import static io.headrace.engine.streams.RetainedStreams.release;
import static io.headrace.engine.streams.RetainedStreams.rig;
import static io.headrace.engine.streams.RetainedStreams.subscribe;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamCommand;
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
import org.junit.jupiter.api.Test;

class RetentionTest {
    @Test
    void bySize() {
        Rig rig = rig(2, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        append(rig, segment(0, 0), 8);
        append(rig, segment(1, 0), 4);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 0, 1, 0));
        append(rig, segment(0, 0), 9);
        rig.pass(3_000);
        assertThat(head(rig))
                .as("truncation would retain less than the minimum")
                .isEqualTo(cut(0, 0, 1, 0));
        append(rig, segment(1, 0), 1);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 8, 1, 4));
        assertThat(rig.store.get(segment(0, 0)).startOffset).isEqualTo(8);
        append(rig, segment(1, 0), 10);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 17, 1, 5));
        rig.crash();
        append(rig, segment(1, 0), 10);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 17, 1, 15));
    }

    @Test
    void byTime() {
        Rig rig = rig(1, RetentionPolicy.Type.TIME, 5_000, Long.MAX_VALUE);
        append(rig, segment(0, 0), 3);
        rig.pass(2_000);
        append(rig, segment(0, 0), 3);
        rig.pass(2_900);
        assertThat(head(rig)).isEqualTo(cut(0, 0));
        rig.pass(2_100);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
        rig.crash();
        rig.pass(3_000);
        assertThat(head(rig)).as("samples survive a crash").isEqualTo(cut(0, 6));
    }

    @Test
    void anIdleStreamCostsNoLog() {
        Rig rig = rig(1, RetentionPolicy.Type.TIME, 5_000, Long.MAX_VALUE);
        append(rig, segment(0, 0), 3);
        rig.pass(9_000);
        assertThat(head(rig)).isEqualTo(cut(0, 3));
        assertThat(rig.rows(SampleRow.class)).isEmpty();
        int logged = rig.logged();
        rig.pass(60_000);
        assertThat(rig.logged()).isEqualTo(logged);
    }

    @Test
    void streamsWithoutPolicyCostNothing() {
        Rig rig = new Rig(0, EACH_SECOND);
        rig.ask(new StreamCommand.CreateScope("s"));
        rig.ask(Commands.createStream(S, 1));
        int executed = rig.store.executed;
        rig.pass(9_000);
        assertThat(rig.store.executed).isEqualTo(executed);
    }

    @Test
    void policiesComeAndGo() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        rig.pass(2_000);
        append(rig, segment(0, 0), 5);
        rig.ask(new StreamCommand.UpdateStream(S, Commands.fixed(1)));
        assertThat(rig.rows(SampleRow.class)).isEmpty();
        int executed = rig.store.executed;
        rig.pass(5_000);
        rig.crash();
        rig.pass(5_000);
        assertThat(head(rig)).isEqualTo(cut(0, 0));
        assertThat(rig.store.executed).isEqualTo(executed);

        rig.ask(new StreamCommand.UpdateStream(S, keeping(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE)));
        rig.pass(2_000);
        append(rig, segment(0, 0), 5);
        rig.pass(2_000);
        assertThat(head(rig)).isEqualTo(cut(0, 10));
    }

    @Test
    void overAScaling() {
        Rig rig = rig(2, RetentionPolicy.Type.SIZE, 4, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        append(rig, segment(1, 0), 5);
        rig.ask(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.25, 0.25, 0.5)));
        rig.pass(2_000);
        append(rig, segment(2, 1), 4);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(2, 1), 0, id(3, 1), 0, id(1, 0), 5));
        assertThat(rig.store.segments).doesNotContainKey(segment(0, 0)).containsKey(segment(1, 0));
        append(rig, segment(2, 1), 4);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(2, 1), 4, id(3, 1), 0, id(1, 0), 5));
    }

    /** Back-to-back commits keep the stream permanently busy. */
    @Test
    void whileTransactionsAreCommitted() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        List<UUID> transactions = new ArrayList<>();
        for (int i = 0; i < 60; i++) {
            StreamReply created = rig.ask(new StreamCommand.CreateTransaction(S, 600_000));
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
    void sealedStreamsFollowTheirPolicy() {
        Rig rig = rig(1, RetentionPolicy.Type.TIME, 5_000, Long.MAX_VALUE);
        subscribe(rig, "g", GROUP);
        append(rig, segment(0, 0), 5);
        rig.pass(1_500);
        append(rig, segment(0, 0), 5);
        rig.ask(new StreamCommand.SealStream(S));
        rig.pass(20_000);
        assertThat(head(rig)).as("the group has read nothing").isEqualTo(cut(0, 0));
        release(rig, "g", GROUP, cut(0, 7));
        rig.pass(2_000);
        assertThat(head(rig)).isEqualTo(cut(0, 7));
        rig.ask(new StreamCommand.DeleteReaderGroup("s", "g", GROUP));
        rig.pass(2_000);
        assertThat(head(rig)).isEqualTo(cut(0, 10));
        assertThat(rig.ask(new StreamCommand.GetCurrentSegments(S))).isEqualTo(new Segments(List.of()));
        assertThat(rig.ask(new StreamCommand.TruncateStream(S, cut(0, 10))))
                .as("manual truncation is rejected, as in Pravega")
                .isEqualTo(UpdateStreamStatus.STREAM_SEALED);
        int logged = rig.logged();
        rig.pass(9_000);
        assertThat(rig.logged()).as("no further records are logged").isEqualTo(logged);
        assertThat(rig.ask(new StreamCommand.DeleteStream(S))).isEqualTo(StreamReply.DeleteStreamStatus.SUCCESS);
        rig.ask(Commands.createStream(S, 1));
        rig.pass(5_000);
        assertThat(rig.rows(SampleRow.class)).isEmpty();
    }

    @Test
    void aSealedStreamIsDeletedWhenItsTruncationIsDone() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        rig.pass(1_000);
        append(rig, segment(0, 0), 5);
        rig.ask(new StreamCommand.SealStream(S));
        rig.tickAfter(1_000);
        while (rig.rows(Row.WorkRow.class).isEmpty()) {
            rig.step();
        }
        Rig.Answer<StreamReply> deleted = rig.submit(new StreamCommand.DeleteStream(S));
        rig.settle();
        assertThat(deleted.reply).isEqualTo(StreamReply.DeleteStreamStatus.SUCCESS);
        assertThat(rig.rows(Row.WorkRow.class)).isEmpty();
        assertThat(rig.store.segments.keySet()).noneMatch(name -> name.startsWith("s/a/"));
    }

    @Test
    void aCallersTruncationWaitsForThatOfRetention() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        append(rig, segment(0, 0), 5);
        rig.pass(2_000);
        append(rig, segment(0, 0), 5);
        while (rig.rows(Row.WorkRow.class).isEmpty()) {
            rig.step();
        }
        Rig.Answer<StreamReply> behind = rig.submit(new StreamCommand.TruncateStream(S, cut(0, 3)));
        Rig.Answer<StreamReply> before = rig.submit(new StreamCommand.TruncateStream(S, cut(0, 8)));
        rig.settle();
        assertThat(behind.reply).isEqualTo(UpdateStreamStatus.FAILURE);
        assertThat(before.reply).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(head(rig)).isEqualTo(cut(0, 8));
    }

    /**
     * A long retention time exceeds the sample limit. Samples are thinned out, but data below the minimum age is
     * retained.
     */
    @Test
    void samplesAreBounded() {
        Rig rig = rig(1, RetentionPolicy.Type.TIME, 3_000_000, Long.MAX_VALUE);
        for (int second = 0; second < 4_000; second++) {
            append(rig, segment(0, 0), 1);
            rig.pass(1_000);
            if (second % 100 == 99) {
                List<SampleRow> samples = rig.rows(SampleRow.class);
                assertThat(samples.size()).isLessThanOrEqualTo(Retention.MAX_SAMPLES);
                long head = head(rig).offsets().getOrDefault(0L, -1L);
                assertThat(head).isBetween(Math.max(0L, second - 3_020L), Math.max(0L, second - 2_990L));
            }
        }
    }

    @Test
    void thereAreFewSamplesWhereThereIsNoRoom() {
        Rig rig = prepare(
                new Rig(0, EACH_SECOND.withHeapBytes(100_000)),
                1,
                RetentionPolicy.Type.TIME,
                3_000_000,
                Long.MAX_VALUE);
        int most = 0;
        for (int second = 0; second < Retention.MAX_SAMPLES; second++) {
            append(rig, segment(0, 0), 1);
            rig.pass(1_000);
            most = Math.max(most, rig.rows(SampleRow.class).size());
            assertThat(rig.machine.heapTaken()).isLessThan(0.85);
        }
        assertThat(most).isGreaterThan(Retention.FEW_SAMPLES);
        assertThat(rig.rows(SampleRow.class)).hasSizeLessThan(most);
    }

    @Test
    void manyStreamsTakeTurns() {
        Rig rig = new Rig(0, StreamsOptions.of(0, 1).withRetentionMillis(60_000));
        rig.ask(new StreamCommand.CreateScope("s"));
        int streams = 2_000;
        for (int i = 0; i < streams; i++) {
            StreamName name = new StreamName("s", "a" + i);
            rig.ask(new StreamCommand.CreateStream(name, keeping(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE)));
            rig.store.append(SegmentNames.segment(name, 0), "e");
        }
        rig.settle();
        int most = 0;
        int before = rig.store.executed;
        int first = before;
        for (long end = rig.now + 61_000; rig.now < end; ) {
            long now = rig.now;
            while (rig.now == now) {
                rig.step();
            }
            most = Math.max(most, rig.store.executed - before);
            before = rig.store.executed;
        }
        assertThat(most).isLessThanOrEqualTo(16);
        assertThat(before - first).isBetween(streams, streams + 100);
        assertThat(rig.rows(SampleRow.class)).hasSize(streams);
    }
}
