/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.epochs.EpochExamples.names;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.CreateTableStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteScopeStatus;
import io.headrace.engine.streams.api.StreamReply.DeleteTableStatus;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.ListStatus;
import io.headrace.engine.streams.api.StreamReply.NamePage;
import io.headrace.engine.streams.api.StreamReply.Segments;
import io.headrace.engine.streams.api.StreamReply.Table;
import io.headrace.engine.streams.api.StreamReply.TableStatus;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.api.TableConfiguration;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.List;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class KeyValueTableLifecycleTest {
    private static final TableConfiguration TWO = new TableConfiguration(2, 4, 3, 77);

    private final StreamsHarness rig = new StreamsHarness();

    @BeforeEach
    void createScope() {
        rig.execute(new StreamCommand.CreateScope("s"));
    }

    private static StreamCommand.CreateTable createTable(String table) {
        return new StreamCommand.CreateTable("s", table, TWO);
    }

    private static StreamCommand.DeleteTable deleteTable(String table) {
        return new StreamCommand.DeleteTable("s", table);
    }

    private StreamReply configuration(String table) {
        return rig.execute(new StreamCommand.GetTableConfiguration("s", table));
    }

    private StreamReply segments(String table) {
        return rig.execute(new StreamCommand.GetTableSegments("s", table));
    }

    private static void assertNotFound(StreamReply reply) {
        assertThat(reply)
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.NOT_FOUND));
    }

    @Test
    void createsRecoversAndDeletesTable() {
        assertThat(rig.execute(createTable("t"))).isEqualTo(CreateTableStatus.SUCCESS);
        assertThat(rig.execute(createTable("t"))).isEqualTo(CreateTableStatus.TABLE_EXISTS);
        assertThat(rig.store.segments).containsOnlyKeys("s/t_kvtable/0.#epoch.0", "s/t_kvtable/1.#epoch.0");
        InMemorySegmentStore.Segment segment = rig.store.get("s/t_kvtable/1.#epoch.0");
        assertThat(segment.keyLength).isEqualTo(7);
        assertThat(segment.rolloverBytes).isEqualTo(77);
        Table created = (Table) configuration("t");
        assertThat(created.status()).isEqualTo(TableStatus.SUCCESS);
        assertThat(created.configuration()).isEqualTo(TWO);
        rig.crash();
        assertThat(configuration("t")).isEqualTo(created);
        assertThat(segments("t"))
                .isEqualTo(new Segments(List.of(new SegmentRange(0, 0, 0.5), new SegmentRange(1, 0.5, 1))));
        assertThat(rig.execute(deleteTable("t"))).isEqualTo(DeleteTableStatus.SUCCESS);
        assertThat(rig.store.segments).isEmpty();
        assertThat(rig.execute(deleteTable("t"))).isEqualTo(DeleteTableStatus.TABLE_NOT_FOUND);
        assertThat(configuration("t")).isEqualTo(new Table(TableStatus.TABLE_NOT_FOUND, null, null));
        assertNotFound(segments("t"));
    }

    @Test
    void assignsNewSegmentsToRecreatedTable() {
        rig.execute(createTable("t"));
        rig.execute(deleteTable("t"));
        rig.snapshot();
        rig.crash();
        assertThat(rig.execute(createTable("t"))).isEqualTo(CreateTableStatus.SUCCESS);
        assertThat(names(((Segments) segments("t")).segments())).containsExactly("2@0", "3@0");
        assertThat(rig.store.everCreated).hasSize(4);
    }

    @Test
    void reportsMissingScopeOrTable() {
        assertThat(rig.execute(new StreamCommand.CreateTable("none", "t", TWO)))
                .isEqualTo(CreateTableStatus.SCOPE_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.GetTableConfiguration("none", "t")))
                .isEqualTo(new Table(TableStatus.TABLE_NOT_FOUND, null, null));
        assertNotFound(rig.execute(new StreamCommand.GetTableSegments("none", "t")));
        assertThat(rig.execute(new StreamCommand.DeleteTable("none", "t")))
                .isEqualTo(DeleteTableStatus.TABLE_NOT_FOUND);
        assertThat(rig.execute(new StreamCommand.ListTables("none", "", 9)))
                .isEqualTo(new NamePage(ListStatus.SCOPE_NOT_FOUND, List.of(), ""));
    }

    @Test
    void validatesTableNames() {
        for (String name : List.of("_t", "a_kvtable", "a b", "", "é", "x".repeat(251))) {
            assertThat(rig.execute(createTable(name))).isEqualTo(CreateTableStatus.INVALID_TABLE_NAME);
        }
        for (String name : List.of("a.b-c1", "x".repeat(250))) {
            assertThat(rig.execute(createTable(name))).isEqualTo(CreateTableStatus.SUCCESS);
        }
        rig.execute(StreamsFixtures.createStream(StreamsFixtures.S, 1));
        assertThat(rig.execute(createTable("a"))).isEqualTo(CreateTableStatus.SUCCESS);
    }

    @ParameterizedTest
    @CsvSource({"0, 1, 0, 0", "10001, 1, 0, 0", "1, 0, 4, 0", "1, 4, -1, 0", "1, 8192, 1, 0", "1, 1, 0, -1"})
    void rejectsInvalidConfiguration(int partitions, int primary, int secondary, long rollover) {
        TableConfiguration invalid = new TableConfiguration(partitions, primary, secondary, rollover);
        assertThat(rig.execute(new StreamCommand.CreateTable("s", "t", invalid)))
                .isInstanceOfSatisfying(Failed.class, f -> assertThat(f.code()).isEqualTo(Code.INVALID_ARGUMENT));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SUCCESS);
    }

    @Test
    void coalescesRetriesWithRunningOperation() {
        StreamsHarness.ReplyCaptor<StreamReply> created = rig.submit(createTable("t"));
        StreamsHarness.ReplyCaptor<StreamReply> again = rig.submit(createTable("t"));
        assertThat(configuration("t")).isEqualTo(new Table(TableStatus.TABLE_NOT_FOUND, null, null));
        StreamsHarness.ReplyCaptor<StreamReply> deleted = rig.submit(deleteTable("t"));
        rig.runUntilIdle();
        assertThat(created.reply).isEqualTo(CreateTableStatus.SUCCESS);
        assertThat(again.reply).isEqualTo(CreateTableStatus.SUCCESS);
        assertThat(deleted.reply).isEqualTo(DeleteTableStatus.SUCCESS);
        rig.execute(createTable("t"));
        deleted = rig.submit(deleteTable("t"));
        StreamsHarness.ReplyCaptor<StreamReply> deletedAgain = rig.submit(deleteTable("t"));
        created = rig.submit(createTable("t"));
        assertNotFound(segments("t"));
        rig.runUntilIdle();
        assertThat(deleted.reply).isEqualTo(DeleteTableStatus.SUCCESS);
        assertThat(deletedAgain.reply).isEqualTo(DeleteTableStatus.SUCCESS);
        assertThat(created.reply).isEqualTo(CreateTableStatus.SUCCESS);
        assertThat(names(((Segments) segments("t")).segments())).containsExactly("4@0", "5@0");
    }

    @Test
    void listsTablesInPages() {
        for (int i = 0; i < 5; i++) {
            rig.execute(createTable("t" + i));
        }
        assertThat(rig.execute(new StreamCommand.ListTables("s", "", 3)))
                .isEqualTo(new NamePage(ListStatus.SUCCESS, List.of("t0", "t1", "t2"), "t2"));
        assertThat(rig.execute(new StreamCommand.ListTables("s", "t2", 3)))
                .isEqualTo(new NamePage(ListStatus.SUCCESS, List.of("t3", "t4"), "t4"));
        assertThat(rig.execute(new StreamCommand.ListTables("s", "t4", 3)))
                .isEqualTo(new NamePage(ListStatus.SUCCESS, List.of(), "t4"));
    }

    @Test
    void rejectsDeletingScopeWithTables() {
        rig.execute(createTable("t"));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SCOPE_NOT_EMPTY);
        rig.execute(deleteTable("t"));
        assertThat(rig.execute(new StreamCommand.DeleteScope("s"))).isEqualTo(DeleteScopeStatus.SUCCESS);
    }

    @Test
    void deletesTablesOnRecursiveScopeDeletion() {
        rig.execute(StreamsFixtures.createStream(StreamsFixtures.S, 1));
        for (int i = 0; i < 70; i++) {
            rig.execute(createTable("t" + i));
        }
        StreamsHarness.ReplyCaptor<StreamReply> creating = rig.submit(createTable("u"));
        StreamsHarness.ReplyCaptor<StreamReply> removed = rig.submit(new StreamCommand.DeleteScopeRecursive("s"));
        assertThat(rig.execute(createTable("late"))).isEqualTo(CreateTableStatus.SCOPE_NOT_FOUND);
        rig.runUntilIdle();
        assertThat(creating.reply).isEqualTo(CreateTableStatus.SUCCESS);
        assertThat(removed.reply).isEqualTo(DeleteScopeStatus.SUCCESS);
        assertThat(rig.store.segments).isEmpty();
    }

    @Test
    @Seeded
    void toleratesDuplicateAndDelayedReplies() {
        Seeds.run(10, 100, seed -> {
            StreamsHarness faulty = new StreamsHarness(seed, StreamsOptions.of(0, 1));
            faulty.faultRate = 0.2;
            faulty.crashChance = 0.02;
            faulty.execute(new StreamCommand.CreateScope("s"));
            for (int i = 0; i < 3; i++) {
                assertThat(faulty.execute(createTable("t")))
                        .isIn(CreateTableStatus.SUCCESS, CreateTableStatus.TABLE_EXISTS);
                for (SegmentRange range :
                        ((Segments) faulty.execute(new StreamCommand.GetTableSegments("s", "t"))).segments()) {
                    String name = SegmentNames.tableSegment("s", "t", range.id());
                    assertThat(faulty.store.execute(new SegmentCommand.GetInfo(name)))
                            .as("%s", name)
                            .isEqualTo(new SegmentReply.Info(false, 0, 0, 0));
                }
                assertThat(faulty.execute(deleteTable("t")))
                        .isIn(DeleteTableStatus.SUCCESS, DeleteTableStatus.TABLE_NOT_FOUND);
            }
        });
    }
}
