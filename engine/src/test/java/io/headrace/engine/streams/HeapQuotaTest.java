/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.epochs.EpochExamples.cut;
import static io.headrace.engine.streams.epochs.EpochExamples.id;
import static io.headrace.engine.streams.epochs.EpochExamples.ranges;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateScopeStatus;
import io.headrace.engine.streams.api.StreamReply.CreateStreamStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteStreamStatus;
import io.headrace.engine.streams.api.StreamReply.Exists;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.NoteTimestampStatus;
import io.headrace.engine.streams.api.StreamReply.PingStatus;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupCreated;
import io.headrace.engine.streams.api.StreamReply.ReaderGroupUpdated;
import io.headrace.engine.streams.api.StreamReply.ScaleStarted;
import io.headrace.engine.streams.api.StreamReply.TransactionCreated;
import io.headrace.engine.streams.api.StreamReply.TransactionStatus;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.headrace.engine.streams.api.StreamsBudgets;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.api.TableConfiguration;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests which commands are rejected when the heap quota is exhausted. */
class HeapQuotaTest {
    private static final UUID GROUP = new UUID(4, 4);

    /** Creates a partition with capacity for about twenty streams, containing one stream, reader group and table. */
    private static StreamsHarness rig() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withHeapBytes(80_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        assertThat(rig.execute(createStream(S, 1))).isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(rig.execute(createGroup("g"))).isInstanceOf(ReaderGroupCreated.class);
        rig.execute(createTable("t"));
        keepResident(rig, S);
        return rig;
    }

    /** Idle streams do not count towards the quota, but a stream with a writer's mark does. */
    private static void keepResident(StreamsHarness rig, StreamName stream) {
        assertThat(rig.execute(new StreamCommand.NoteTimestamp(stream, "w", 0, cut(0, 0))))
                .isEqualTo(NoteTimestampStatus.SUCCESS);
    }

    private static StreamCommand createGroup(String name) {
        return new StreamCommand.CreateReaderGroup("s", name, ReaderGroupConfiguration.forStreams(GROUP, 2, S));
    }

    private static StreamCommand createTable(String name) {
        return new StreamCommand.CreateTable("s", name, new TableConfiguration(1, 4, 0, 0));
    }

    private static StreamName stream(int number) {
        return new StreamName("s", "b" + number);
    }

    /** Creates resident streams until one is rejected, and returns the number created. */
    private static int fillWithStreams(StreamsHarness rig) {
        int streams = 0;
        while (rig.execute(createStream(stream(streams), 1)) == CreateStreamStatus.SUCCESS) {
            keepResident(rig, stream(streams++));
        }
        return streams;
    }

    /** Creates transactions until one is rejected, and returns the last one created. */
    private static UUID fillWithTransactions(StreamsHarness rig) {
        UUID last = GROUP;
        while (rig.execute(new StreamCommand.CreateTransaction(S, 600_000)) instanceof TransactionCreated begun) {
            last = begun.transaction();
        }
        return last;
    }

    private static StreamCommand update(StreamName stream, int segments, String... tags) {
        return new StreamCommand.UpdateStream(stream, fixed(segments).withTags(new TreeSet<>(List.of(tags))));
    }

    private static void assertRejected(StreamsHarness rig, StreamCommand... commands) {
        for (StreamCommand command : commands) {
            assertThat(rig.execute(command))
                    .as("%s", command)
                    .isInstanceOfSatisfying(
                            Failed.class, failure -> assertThat(failure.code()).isEqualTo(Code.RESOURCE_EXHAUSTED));
        }
    }

    @Test
    void sharesQuotaWithOtherPartitionsUntilTheyClose() {
        ResidentUsage size = new ResidentUsage();
        size.add(new Row.ScopeRow("s", GROUP, 0, false));
        StreamsBudgets budgets = StreamsBudgets.of(3 * size.bytes() / 2);
        HeapQuota first = new HeapQuota(size, 0, budgets);
        HeapQuota second = new HeapQuota(size, 1, budgets);
        assertThat(first.allowsCreation("s")).isTrue();
        second.report(0);
        assertThat(first.allowsGrowth("s")).isFalse();
        second.close();
        assertThat(first.allowsCreation("s")).isTrue();
    }

    @Test
    void rejectsNewResourcesAtCreationLimit() {
        StreamsHarness rig = rig();
        assertThat(fillWithStreams(rig)).isBetween(5, 50);
        assertThat(rig.machine.heapUsage()).isBetween(0.8, 0.9);
        assertRejected(rig, createStream(stream(99), 1), createGroup("g2"), createTable("t2"));

        assertThat(rig.execute(new StreamCommand.CreateScope("s"))).isEqualTo(CreateScopeStatus.SCOPE_EXISTS);
        assertThat(rig.execute(createStream(S, 1))).isEqualTo(CreateStreamStatus.STREAM_EXISTS);
        assertThat(rig.execute(createGroup("g"))).isInstanceOf(ReaderGroupCreated.class);
        assertThat(rig.execute(createTable("t"))).isEqualTo(StreamReply.CreateTableStatus.TABLE_EXISTS);
        assertThat(rig.execute(new StreamCommand.CreateTransaction(S, 10_000))).isInstanceOf(TransactionCreated.class);
        assertThat(rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1))))
                .isInstanceOf(ScaleStarted.class);
        assertThat(rig.execute(update(stream(0), 1, "tag"))).isEqualTo(UpdateStreamStatus.SUCCESS);
    }

    @Test
    void rejectsGrowthWhenQuotaIsExhausted() {
        StreamsHarness rig = rig();
        rig.execute(new StreamCommand.Scale(S, Set.of(0L), ranges(0, 0.5, 0.5, 1)));
        rig.runUntilIdle();
        fillWithStreams(rig);
        rig.execute(update(stream(0), 1, "one", "two"));
        rig.execute(new StreamCommand.NoteTimestamp(S, "w", 1, cut(0, 1)));
        UUID transaction = fillWithTransactions(rig);
        assertThat(rig.machine.heapUsage()).isBetween(1.0, 1.1);
        ReaderGroupConfiguration more = ReaderGroupConfiguration.forStreams(GROUP, 2, S, stream(0), stream(1));
        assertRejected(
                rig,
                new StreamCommand.Scale(S, Set.of(id(1, 1)), ranges(0, 0.25, 0.25, 0.5)),
                update(stream(0), 1, "one", "two", "three"),
                update(stream(0), 2, "one", "two"),
                new StreamCommand.NoteTimestamp(S, "w2", 1, cut(0, 1)),
                new StreamCommand.UpdateReaderGroup("s", "g", more),
                new StreamCommand.UpdateSubscriberCut(S, "s/g", GROUP, 0, cut(id(1, 1), 0, id(2, 1), 0)));

        assertThat(rig.execute(new StreamCommand.NoteTimestamp(S, "w", 2, cut(0, 2))))
                .isEqualTo(NoteTimestampStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.UpdateReaderGroup(
                        "s", "g", ReaderGroupConfiguration.forStreams(GROUP, 0, S))))
                .isInstanceOf(ReaderGroupUpdated.class);
        assertThat(rig.execute(new StreamCommand.PingTransaction(S, transaction, 10_000)))
                .isEqualTo(PingStatus.OK);
        assertThat(rig.execute(new StreamCommand.CommitTransaction(S, transaction, "", Long.MIN_VALUE)))
                .isEqualTo(TransactionStatus.SUCCESS);
        assertThat(rig.execute(update(stream(0), 1, "one"))).isEqualTo(UpdateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.CheckStreamExists(S))).isEqualTo(new Exists(true));
    }

    @Test
    void servesOtherScopeAfterOneHasExhaustedQuota() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withHeapBytes(400_000));
        rig.execute(new StreamCommand.CreateScope("s"));
        rig.execute(createStream(S, 1));
        rig.execute(createGroup("g"));
        fillWithTransactions(rig);
        rig.crash();
        assertRejected(rig, createTable("t"), new StreamCommand.CreateTransaction(S, 600_000));

        StreamName other = new StreamName("other", "a");
        assertThat(rig.execute(new StreamCommand.CreateScope("other"))).isEqualTo(CreateScopeStatus.SUCCESS);
        assertThat(rig.execute(createStream(other, 1))).isEqualTo(CreateStreamStatus.SUCCESS);
        int transactions = 0;
        while (rig.execute(new StreamCommand.CreateTransaction(other, 600_000)) instanceof TransactionCreated) {
            transactions++;
        }

        assertThat(transactions).isGreaterThan(10);
        assertThat(rig.machine.heapUsage()).isBetween(1.125, 1.14);
        assertRejected(rig, new StreamCommand.CreateScope("third"));

        rig.execute(new StreamCommand.DeleteScopeRecursive("s"));
        assertThat(rig.machine.state().usage.bytes("s")).isZero();
        assertThat(rig.machine.state().usage.bytes("other")
                        + rig.machine.state().usage.bytes("_system"))
                .isEqualTo(rig.machine.state().residentBytes());
    }

    @Test
    void freesQuotaImmediatelyOnDeletion() {
        StreamsHarness rig = rig();
        int streams = fillWithStreams(rig);
        fillWithTransactions(rig);
        rig.crash();
        assertRejected(rig, createStream(stream(streams), 1));
        assertThat(rig.execute(new StreamCommand.SealStream(S))).isEqualTo(UpdateStreamStatus.SUCCESS);
        for (int i = 0; i < 2; i++) {
            assertThat(rig.execute(new StreamCommand.SealStream(stream(i)))).isEqualTo(UpdateStreamStatus.SUCCESS);
            assertThat(rig.execute(new StreamCommand.DeleteStream(stream(i)))).isEqualTo(DeleteStreamStatus.SUCCESS);
        }
        assertThat(rig.execute(createStream(stream(streams), 1))).isEqualTo(CreateStreamStatus.SUCCESS);
        assertThat(rig.execute(new StreamCommand.DeleteScopeRecursive("s"))).isEqualTo(DeleteScopeStatus.SUCCESS);
        assertThat(rig.machine.heapUsage()).isLessThan(0.05);
    }

    @Test
    void completesStartedWorkThatExceedsQuota() {
        StreamsHarness rig = new StreamsHarness(0, StreamsOptions.of(0, 1).withHeapBytes(1_500));
        rig.execute(new StreamCommand.CreateScope("s"));
        assertThat(rig.execute(createGroup("g")))
                .isInstanceOfSatisfying(
                        ReaderGroupCreated.class,
                        created -> assertThat(created.status()).isEqualTo(StreamReply.CreateReaderGroupStatus.SUCCESS));
        assertThat(rig.machine.heapUsage()).isGreaterThan(1.5);
        assertThat(rig.rows(Row.WorkRow.class)).isEmpty();
    }
}
