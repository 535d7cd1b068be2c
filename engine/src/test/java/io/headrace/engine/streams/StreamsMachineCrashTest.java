/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.segment;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.names;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.testkit.runner.TestTier;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Runs all workflows in sequence with owner crashes and lost, duplicated or delayed replies. Callers that retry must
 * always observe the same results.
 */
class StreamsMachineCrashTest {
    private static final UUID GROUP = new UUID(4, 4);
    private static final TableConfiguration TABLE = new TableConfiguration(2, 4, 0, 0);

    @Test
    @Tag("scaled")
    void recoversFromCrashAtAnyStep() {
        List<Object> expected = runScenario(new StreamsHarness());
        int stride = TestTier.size(13, 1, 1);
        int points = 0;
        for (int crashAt = 1; ; crashAt += stride) {
            StreamsHarness rig = new StreamsHarness();
            rig.crashAt = crashAt;
            assertThat(runScenario(rig)).as("crash at step %d", crashAt).isEqualTo(expected);
            if (rig.steps < crashAt) {
                break;
            }
            points += stride;
        }
        assertThat(points).isGreaterThan(200);
    }

    @Test
    @Tag("long")
    void recoversFromCrashAfterSnapshot() {
        List<Object> expected = runScenario(new StreamsHarness());
        for (int crashAt = 7; crashAt < 300; crashAt += 13) {
            StreamsHarness rig = new StreamsHarness();
            rig.snapshotEvery = 11;
            rig.crashAt = crashAt;
            assertThat(runScenario(rig)).as("crash at step %d", crashAt).isEqualTo(expected);
        }
    }

    @Test
    @Seeded
    void toleratesRandomFaultsAndCrashes() {
        List<Object> expected = runScenario(new StreamsHarness());
        Seeds.run(6, 150, seed -> {
            StreamsHarness rig = new StreamsHarness(seed, StreamsOptions.of(0, 1));
            rig.faultRate = 0.15;
            rig.crashChance = seed % 3 == 0 ? 0 : 0.01;
            rig.snapshotEvery = seed % 2 == 0 ? 50 : 0;
            assertThat(runScenario(rig)).isEqualTo(expected);
        });
    }

    /** Runs the scenario and returns the state observed after each phase. */
    private static List<Object> runScenario(StreamsHarness rig) {
        List<Object> observed = new ArrayList<>();
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, 2));
        rig.store.append(segment(0, 0), "a", "b");
        rig.store.append(segment(1, 0), "c", "d");
        rig.execute(new StreamCommand.CreateReaderGroup("s", "g", ReaderGroupConfiguration.forStreams(GROUP, 2, S)));
        rig.execute(new StreamCommand.CreateTable("s", "t", TABLE));
        observe(rig, observed);

        TransactionCreated old = begin(rig);
        write(rig, old, "old");
        scale(rig, Set.of(0L), 0, 0.25, 0.25, 0.5);
        commit(rig, old);
        observe(rig, observed);

        TransactionCreated plain = begin(rig);
        write(rig, plain, "plain");
        commit(rig, plain);
        TransactionCreated dropped = begin(rig);
        rig.execute(new StreamCommand.AbortTransaction(S, dropped.transaction()));
        await(rig, dropped, TransactionState.ABORTED);
        observe(rig, observed);

        rig.execute(new StreamCommand.TruncateStream(S, cut(id(0, 2), 1, id(1, 2), 0)));
        rig.execute(new StreamCommand.UpdateStream(S, fixed(3)));
        rig.execute(new StreamCommand.UpdateReaderGroup("s", "g", ReaderGroupConfiguration.forStreams(GROUP, 1, S)));
        observe(rig, observed);

        begin(rig);
        TransactionCreated last = begin(rig);
        write(rig, last, "last");
        rig.execute(new StreamCommand.CommitTransaction(S, last.transaction(), "", Long.MIN_VALUE));
        rig.execute(new StreamCommand.SealStream(S));
        observe(rig, observed);

        rig.execute(new StreamCommand.DeleteReaderGroup("s", "g", GROUP));
        rig.execute(new StreamCommand.DeleteStream(S));
        rig.execute(createStream(S, 1));
        rig.execute(new StreamCommand.DeleteTable("s", "t"));
        observe(rig, observed);

        rig.execute(new StreamCommand.CreateTable("s", "t", TABLE));
        rig.execute(new StreamCommand.CreateReaderGroup("s", "h", ReaderGroupConfiguration.forStreams(GROUP, 2, S)));
        rig.execute(new StreamCommand.DeleteScopeRecursive("s"));
        observed.add(rig.execute(new StreamCommand.ListScopes("", 100)));
        return observed;
    }

    private static void observe(StreamsHarness rig, List<Object> observed) {
        observed.add(StreamsFixtures.configuration(rig, S));
        observed.add(rig.execute(new StreamCommand.GetCurrentSegments(S)));
        observed.add(rig.execute(new StreamCommand.GetHead(S)));
        observed.add(rig.execute(new StreamCommand.ListStreams("s", "", 100)));
        observed.add(rig.execute(new StreamCommand.ListSubscribers(S)));
        observed.add(rig.execute(new StreamCommand.GetReaderGroup("s", "g")));
        observed.add(rig.execute(new StreamCommand.ListTables("s", "", 100)));
        observed.add(rig.execute(new StreamCommand.GetTableSegments("s", "t")));
        for (int epoch = 0; rig.execute(new StreamCommand.GetEpochSegments(S, epoch)) instanceof Segments s; epoch++) {
            observed.add(names(s.segments()));
        }
        StreamCut head = ((StreamReply.Cut) rig.execute(new StreamCommand.GetHead(S))).cut();
        StreamReply between = rig.execute(new StreamCommand.GetSegmentsBetween(S, head, StreamCut.UNBOUNDED));
        for (SegmentRange segment : ((Segments) between).segments()) {
            InMemorySegmentStore.Segment stored = rig.store.get(SegmentNames.segment(S, segment.id()));
            observed.add(SegmentNames.segment(S, segment.id()) + stored.events + stored.sealed + stored.startOffset);
        }
    }

    private static TransactionCreated begin(StreamsHarness rig) {
        return (TransactionCreated) rig.execute(new StreamCommand.CreateTransaction(S, 600_000));
    }

    private static void write(StreamsHarness rig, TransactionCreated transaction, String event) {
        for (SegmentRange range : transaction.segments()) {
            String parent = SegmentNames.segment(S, range.id());
            rig.store.append(SegmentName.transactionSegment(parent, transaction.transaction()), event);
        }
    }

    private static void commit(StreamsHarness rig, TransactionCreated transaction) {
        rig.execute(new StreamCommand.CommitTransaction(S, transaction.transaction(), "w", 1));
        await(rig, transaction, TransactionState.COMMITTED);
    }

    private static void await(StreamsHarness rig, TransactionCreated transaction, TransactionState state) {
        int turns = 0;
        while (rig.execute(new StreamCommand.GetTransactionState(S, transaction.transaction())) != state) {
            rig.step();
            assertThat(turns++).isLessThan(100_000);
        }
    }

    private static void scale(StreamsHarness rig, Set<Long> sealed, double... bounds) {
        rig.execute(new StreamCommand.Scale(S, sealed, ranges(bounds)));
        int turns = 0;
        while (rig.execute(new StreamCommand.CheckScale(S, 0)) != StreamReply.CheckScaleStatus.SUCCESS) {
            rig.step();
            assertThat(turns++).isLessThan(100_000);
        }
    }
}
