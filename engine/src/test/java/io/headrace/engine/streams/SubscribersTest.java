/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.Commands.S;
import static io.headrace.engine.streams.Commands.segment;
import static io.headrace.engine.streams.RetainedStreams.GROUP;
import static io.headrace.engine.streams.RetainedStreams.append;
import static io.headrace.engine.streams.RetainedStreams.head;
import static io.headrace.engine.streams.RetainedStreams.keeping;
import static io.headrace.engine.streams.RetainedStreams.release;
import static io.headrace.engine.streams.RetainedStreams.rig;
import static io.headrace.engine.streams.RetainedStreams.subscribe;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Verifies that retention preserves data that subscribed reader groups have not read. */
class SubscribersTest {
    @Test
    void subscribersKeepWhatTheyNeed() {
        Rig rig = rig(2, RetentionPolicy.Type.SIZE, 2, 100);
        subscribe(rig, "g", GROUP);
        append(rig, segment(0, 0), 5);
        rig.pass(2_000);
        append(rig, segment(1, 0), 5);
        rig.pass(2_000);
        assertThat(head(rig)).as("nothing has been read yet").isEqualTo(cut(0, 0, 1, 0));

        release(rig, "g", GROUP, cut(0, 5, 1, 2));
        append(rig, segment(0, 0), 20);
        rig.pass(5_000);
        assertThat(head(rig)).isEqualTo(cut(0, 5, 1, 2));
        UUID other = new UUID(4, 4);
        subscribe(rig, "h", other);
        release(rig, "h", other, cut(0, 8, 1, 3));
        release(rig, "g", GROUP, cut(0, 20, 1, 2));
        rig.pass(3_000);
        assertThat(head(rig)).as("lower bound of both subscribers").isEqualTo(cut(0, 8, 1, 2));

        append(rig, segment(0, 0), 200);
        rig.pass(5_000);
        assertThat(head(rig)).as("above the maximum").isEqualTo(cut(0, 25, 1, 5));
        append(rig, segment(0, 0), 2);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 225, 1, 5));
        rig.ask(new StreamCommand.DeleteReaderGroup("s", "g", GROUP));
        rig.ask(new StreamCommand.DeleteReaderGroup("s", "h", other));
        append(rig, segment(1, 0), 2);
        rig.pass(5_000);
        assertThat(head(rig)).as("no subscribers remain").isEqualTo(cut(0, 227, 1, 5));
    }

    @Test
    void aGroupThatHasNotBegunToReadKeepsItsDataUpToTheMaximum() {
        for (RetentionPolicy.Type type : RetentionPolicy.Type.values()) {
            Rig rig = rig(1, type, 3_000, 60_000);
            append(rig, segment(0, 0), 5);
            rig.pass(10_000);
            append(rig, segment(0, 0), type == RetentionPolicy.Type.SIZE ? 10_000 : 5);
            subscribe(rig, "g", GROUP);
            rig.crash();
            StreamCut begun = head(rig);
            rig.pass(20_000);
            assertThat(head(rig)).as("%s, below the maximum", type).isEqualTo(begun);
            append(rig, segment(0, 0), type == RetentionPolicy.Type.SIZE ? 60_000 : 5);
            rig.pass(50_000);
            assertThat(head(rig)).as("%s, above the maximum", type).isNotEqualTo(begun);
        }
    }

    @Test
    void whatIsDeletedDoesNotCountAgainstTheMaximum() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 10, 100);
        subscribe(rig, "g", GROUP);
        for (int i = 0; i < 12; i++) {
            append(rig, segment(0, 0), 10);
            rig.pass(2_000);
        }
        rig.pass(30_000);
        assertThat(head(rig).offsets().get(0L)).isBetween(20L, 30L);
    }

    @Test
    void eventsThatAreYoungerThanTheMaximumStayWhenOlderOnesGo() {
        Rig rig = rig(1, RetentionPolicy.Type.TIME, 1_000, 36_000);
        subscribe(rig, "g", GROUP);
        append(rig, segment(0, 0), 10);
        rig.pass(24_000);
        append(rig, segment(0, 0), 10);
        rig.pass(24_000);
        assertThat(head(rig)).isEqualTo(cut(0, 10));
        rig.pass(24_000);
        assertThat(head(rig)).isEqualTo(cut(0, 20));
    }

    @Test
    void aGroupThatWasMadeBeforeItsStreamSubscribesToIt() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        StreamName later = new StreamName("s", "later");
        rig.ask(new StreamCommand.CreateReaderGroup("s", "g", ReaderGroupConfiguration.over(GROUP, 2, later)));
        rig.ask(new StreamCommand.CreateStream(later, keeping(1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE)));
        assertThat(((StreamReply.Subscribers) rig.ask(new StreamCommand.ListSubscribers(later))).subscribers())
                .containsExactly("s/g");
    }

    @Test
    void aGroupOfAnotherScopeKeepsWhatItHasNotReadOfALaterStream() {
        Rig rig = new Rig(0, RetainedStreams.EACH_SECOND);
        rig.ask(new StreamCommand.CreateScope("other"));
        rig.ask(new StreamCommand.CreateReaderGroup("other", "g", ReaderGroupConfiguration.over(GROUP, 2, S)));
        RetainedStreams.prepare(rig, 1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        for (int i = 0; i < 3; i++) {
            append(rig, segment(0, 0), 10);
            rig.pass(5_000);
        }
        assertThat(head(rig)).isEqualTo(cut(0, 0));
        rig.ask(new StreamCommand.DeleteReaderGroup("other", "g", GROUP));
        rig.pass(5_000);
        assertThat(head(rig)).isEqualTo(cut(0, 20));
    }

    /** After a reset, retention uses the group's new start position instead of its previous position. */
    @Test
    void aGroupKeepsWhatItBeginsWith() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        append(rig, segment(0, 0), 100);
        ReaderGroupConfiguration fromTheMiddle = startingAt(cut(0, 40));
        rig.ask(new StreamCommand.CreateReaderGroup("s", "g", fromTheMiddle));
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(0, 40));
        release(rig, "g", GROUP, cut(0, 60));
        rig.ask(new StreamCommand.UpdateReaderGroup("s", "g", startingAt(cut(0, 50))));
        rig.pass(3_000);
        assertThat(head(rig)).as("group was rewound").isEqualTo(cut(0, 50));
        rig.ask(new StreamCommand.UpdateReaderGroup(
                "s", "g", startingAt(cut(0, 80)).with(GROUP, 1)));
        rig.pass(3_000);
        assertThat(head(rig)).as("group skipped ahead").isEqualTo(cut(0, 80));
        rig.ask(new StreamCommand.UpdateReaderGroup(
                "s", "g", startingAt(cut(0, 5)).with(GROUP, 2)));
        append(rig, segment(0, 0), 100);
        rig.pass(3_000);
        assertThat(head(rig)).as("start position is already truncated").isEqualTo(cut(0, 80));
        rig.ask(new StreamCommand.UpdateReaderGroup(
                "s", "g", startingAt(cut(7, 5)).with(GROUP, 3)));
        rig.pass(3_000);
        assertThat(head(rig)).as("start cut does not belong to this stream").isEqualTo(cut(0, 80));
    }

    private static ReaderGroupConfiguration startingAt(StreamCut cut) {
        ReaderGroupConfiguration all = ReaderGroupConfiguration.over(GROUP, 2, S);
        return new ReaderGroupConfiguration(
                all.groupRefreshMillis(),
                all.automaticCheckpointMillis(),
                all.maxOutstandingCheckpoints(),
                all.retentionType(),
                0,
                all.id(),
                new TreeMap<>(Map.of(S, cut)),
                all.endCuts(),
                0);
    }

    /** The head keeps advancing, even while a subscriber waits for the predecessors of a merged segment. */
    @Test
    void subscribersOverAScaling() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 0, 1_000);
        rig.ask(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)));
        rig.settle();
        append(rig, segment(1, 1), 5);
        append(rig, segment(2, 1), 5);
        rig.ask(new StreamCommand.Scale(S, Set.of(id(1, 1), id(2, 1)), ranges(0, 1)));
        rig.settle();
        append(rig, segment(3, 2), 5);
        subscribe(rig, "g", GROUP);
        StreamCut waiting = cut(id(2, 1), 2, id(3, 2), -1);
        release(rig, "g", GROUP, waiting);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(waiting);
        assertThat(rig.store.segments).doesNotContainKey(segment(1, 1)).containsKey(segment(2, 1));
        release(rig, "g", GROUP, cut(id(2, 1), 4, id(3, 2), -1));
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(2, 1), 4, id(3, 2), -1));
        assertThat(rig.store.get(segment(2, 1)).startOffset).isEqualTo(4);
        release(rig, "g", GROUP, cut(id(3, 2), 3));
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(3, 2), 3));
        assertThat(rig.store.segments.keySet())
                .containsExactly("s/_MARK_RGg/0.#epoch.0", "s/_MARKa/0.#epoch.0", "s/_RGg/0.#epoch.0", segment(3, 2));
    }

    /** The Pravega client reports offset -1 for a fully read segment until its next checkpoint. */
    @Test
    void subscribersAtTheEndsOfSegments() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 0, 1_000);
        rig.ask(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)));
        rig.settle();
        append(rig, segment(1, 1), 5);
        append(rig, segment(2, 1), 6);
        rig.ask(new StreamCommand.Scale(S, Set.of(id(1, 1), id(2, 1)), ranges(0, 1)));
        rig.settle();
        append(rig, segment(3, 2), 5);
        subscribe(rig, "g", GROUP);
        release(rig, "g", GROUP, cut(id(1, 1), 3, id(2, 1), -1));
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(1, 1), 3, id(2, 1), 6));
        release(rig, "g", GROUP, cut(id(1, 1), -1, id(2, 1), -1));
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(id(1, 1), 5, id(2, 1), 6));
    }

    @Test
    void aCutBeyondTheEndIsLeft() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 0, 1_000);
        append(rig, segment(0, 0), 5);
        subscribe(rig, "g", GROUP);
        release(rig, "g", GROUP, cut(0, 500));
        rig.pass(3_000);
        // The subscriber's cut would retain less than the minimum, so the current sample is used.
        assertThat(head(rig)).isEqualTo(cut(0, 5));
    }

    /** The group's readers continue with the recreated stream. */
    @Test
    void aGroupKeepsTheDataOfAStreamThatWasCreatedAgain() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE);
        subscribe(rig, "g", GROUP);
        rig.ask(new StreamCommand.CreateReaderGroup("s", "plain", ReaderGroupConfiguration.over(new UUID(4, 4), 0, S)));
        rig.ask(new StreamCommand.SealStream(S));
        rig.ask(new StreamCommand.DeleteStream(S));
        rig.ask(new StreamCommand.CreateStream(S, keeping(1, RetentionPolicy.Type.SIZE, 1, Long.MAX_VALUE)));
        assertThat(rig.ask(new StreamCommand.ListSubscribers(S)))
                .extracting("subscribers")
                .isEqualTo(List.of("s/g"));
        append(rig, segment(1, 0), 5);
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(1, 0));
        release(rig, "g", GROUP, cut(1, 3));
        rig.pass(3_000);
        assertThat(head(rig)).isEqualTo(cut(1, 3));
    }

    /** The group belongs to another partition, so this partition receives only the subscription call. */
    @Test
    void retainsUnreadEventsForGroupOfAnotherPartition() {
        Rig rig = new Rig(0, RetainedStreams.EACH_SECOND);
        rig.ask(new InternalCommand.AddSubscriber(S, "remote/g", GROUP, 0, StreamCut.UNBOUNDED));
        for (int number = 0; number < 2; number++) {
            rig.ask(new StreamCommand.DeleteScopeRecursive("s"));
            RetainedStreams.prepare(rig, 1, RetentionPolicy.Type.SIZE, 10, 1_000);
            for (int i = 0; i < 3; i++) {
                append(rig, segment(number, 0), 10);
                rig.pass(5_000);
            }
            assertThat(head(rig)).isEqualTo(cut(number, 0));
        }
        rig.ask(new InternalCommand.RemoveSubscriber(S, "remote/g", GROUP));
        rig.pass(5_000);
        assertThat(head(rig)).isEqualTo(cut(1, 20));
    }

    /** Version 0.1.0 dropped the subscription together with the stream. */
    @Test
    void restoresMissingSubscriptionAfterRecovery() {
        Rig rig = rig(1, RetentionPolicy.Type.SIZE, 10, Long.MAX_VALUE);
        subscribe(rig, "g", GROUP);
        rig.ask(new InternalCommand.RemoveSubscriber(S, "s/g", GROUP));
        rig.crash();
        rig.pass(1_000);
        assertThat(((StreamReply.Subscribers) rig.ask(new StreamCommand.ListSubscribers(S))).subscribers())
                .containsExactly("s/g");
    }
}
