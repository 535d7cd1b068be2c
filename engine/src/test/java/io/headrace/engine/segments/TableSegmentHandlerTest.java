/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.engine.segments.SegmentsTestRig.ReplyCaptor;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the segment operations of tables and the timing of their replies. */
class TableSegmentHandlerTest {
    private static final String TABLE = "s/t_kvtable/0.#epoch.0";
    private static final SegmentReply OK = SegmentReply.Ok.INSTANCE;

    private final SegmentsTestRig rig = new SegmentsTestRig();

    /** Versions then start at 0. */
    @BeforeEach
    void resetClock() {
        rig.now = 0;
        rig.crash();
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private static ByteBuf text(String text) {
        return Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII);
    }

    private static SegmentCommand tableOperation(TableCommand command) {
        return new SegmentCommand.TableOperation(TABLE, command);
    }

    private static SegmentCommand putCommand(String key, long version, String value) {
        return tableOperation(new TableCommand.Put(List.of(new TableEntry(text(key), version, text(value))), -1));
    }

    private static SegmentCommand getCommand(String key) {
        return tableOperation(new TableCommand.Get(List.of(text(key))));
    }

    private static SegmentCommand removeCommand(String key, long version) {
        return tableOperation(new TableCommand.Remove(List.of(new TableKey(text(key), version)), -1));
    }

    private static SegmentReply stored(long version) {
        return new SegmentReply.TableResult(new TableReply.Stored(List.of(version)));
    }

    private static SegmentReply found(String key, long version, String value) {
        return new SegmentReply.TableResult(
                new TableReply.Entries(List.of(new TableEntry(text(key), version, text(value)))));
    }

    private void create(int keyLength) {
        assertThat(rig.get(new SegmentCommand.CreateTable(TABLE, keyLength, 0))).isEqualTo(OK);
    }

    private SegmentReply put(String key, String value) {
        return rig.get(putCommand(key, TableKey.ANY_VERSION, value));
    }

    private static SegmentCommand once(UUID writer, long sequence, SegmentCommand update) {
        TableCommand change = ((SegmentCommand.TableOperation) update).command();
        return new SegmentCommand.UpdateTableOnce(TABLE, (TableCommand.Change) change, writer, sequence);
    }

    private static SegmentCommand once(long sequence, SegmentCommand update) {
        return once(SegmentsTestRig.WRITER, sequence, update);
    }

    private static boolean isBadArgument(SegmentReply reply) {
        return reply instanceof SegmentReply.TableResult result && result.reply() instanceof TableReply.BadArgument;
    }

    /** With many other writers, the result is stored in rows instead of the segment. */
    @ParameterizedTest
    @ValueSource(ints = {0, SegmentAttributes.MAX_INLINE})
    void repeatsResultOfUpdateAfterCrashHandoverAndSeal(int otherWriters) {
        create(0);
        for (int i = 0; i < otherWriters; i++) {
            rig.get(once(new UUID(i, 77), 1, removeCommand("x", TableKey.ANY_VERSION)));
        }
        put("first", "");
        SegmentCommand update = once(
                1,
                tableOperation(new TableCommand.Put(
                        List.of(
                                new TableEntry(text("a"), TableKey.ABSENT, text("1")),
                                new TableEntry(text("bb"), TableKey.ANY_VERSION, text("22")),
                                new TableEntry(text("c"), TableKey.ANY_VERSION, text(""))),
                        -1)));
        SegmentReply result = new SegmentReply.TableResult(new TableReply.Stored(List.of(22L, 41L, 62L)));
        assertThat(rig.get(update)).isEqualTo(result);
        assertThat(put("bb", "other")).isEqualTo(stored(80));

        assertThat(rig.get(update)).isEqualTo(result);
        rig.crash();
        assertThat(rig.get(update)).isEqualTo(result);
        rig.handOver();
        rig.get(new SegmentCommand.Seal(TABLE));
        assertThat(rig.get(update)).isEqualTo(result);
        assertThat(rig.get(getCommand("bb"))).isEqualTo(found("bb", 80, "other"));
    }

    @Test
    void ignoresDelayedAttemptOfUpdateThatChangedNothing() {
        create(1);
        SegmentCommand removal = once(1, removeCommand("k", TableKey.ANY_VERSION));
        SegmentReply removed = rig.get(removal);
        put("k", "a");
        assertThat(rig.get(removal)).isEqualTo(removed);

        SegmentCommand insertion = once(2, putCommand("k", TableKey.ABSENT, "b"));
        SegmentReply mismatch = new SegmentReply.TableResult(new TableReply.VersionMismatch());
        assertThat(rig.get(insertion)).isEqualTo(mismatch);
        rig.get(removeCommand("k", 0));
        assertThat(rig.get(insertion)).isEqualTo(mismatch);

        SegmentCommand replacement = once(3, putCommand("k", 0, "c"));
        SegmentReply absent = new SegmentReply.TableResult(new TableReply.NoSuchKey());
        assertThat(rig.get(replacement)).isEqualTo(absent);
        assertThat(rig.get(replacement)).isEqualTo(absent);
        assertThat(rig.get(getCommand("k"))).isEqualTo(found("k", TableKey.ABSENT, ""));
    }

    @Test
    void rejectsEarlierSequenceNumberOfSameWriterOnly() {
        create(1);
        rig.get(once(5, putCommand("k", TableKey.ANY_VERSION, "a")));
        SegmentCommand put = putCommand("k", TableKey.ANY_VERSION, "b");

        assertThat(isBadArgument(rig.get(once(4, put)))).isTrue();
        assertThat(isBadArgument(rig.get(once(new UUID(7, 7), -1, put)))).isTrue();
        assertThat(rig.get(once(new UUID(7, 7), 4, put))).isEqualTo(stored(19));
    }

    @Test
    void holdsRepeatedResultUntilUpdateIsDurable() {
        create(1);
        SegmentCommand update = once(1, putCommand("k", TableKey.ANY_VERSION, "a"));
        rig.log.paused = true;
        rig.execute(update);
        assertThat(rig.execute(update).reply).isNull();
    }

    @Test
    void serializesAttributeRecordLikeCodec() {
        SegmentRecord.SetAttribute record = new SegmentRecord.SetAttribute(1, 2, 3, 4, 5);
        ByteBuf expected = Unpooled.buffer();
        SegmentRecord.CODEC.write(expected, record);
        ByteBuf written = Unpooled.buffer();
        record.write(written);

        assertThat(written).isEqualTo(expected);
        assertThat(record.size()).isEqualTo(expected.readableBytes());
        assertThat(SegmentRecord.SetAttribute.read(expected)).isEqualTo(record);
    }

    @Test
    void forgetsIdleWriters() {
        create(1);
        Random random = new Random(1);
        SegmentCommand put = putCommand("k", TableKey.ANY_VERSION, "a");
        List<UUID> writers = Stream.generate(() -> new UUID(random.nextLong(), random.nextLong()))
                .limit(400)
                .toList();
        writers.subList(0, 100).forEach(writer -> rig.get(once(writer, 1, put)));
        rig.now += AttributeLifetime.IDLE_TIME.toMillis() + 1;
        writers.subList(100, 400).forEach(writer -> rig.get(once(writer, 1, put)));

        // The first attributes of a segment never expire.
        assertThat(writers.subList(SegmentAttributes.MAX_INLINE, 100)).allSatisfy(writer -> {
            UUID id = AttributeLifetime.ephemeral(writer);
            UUID resultId = new UUID(id.getMostSignificantBits(), ~id.getLeastSignificantBits());
            assertThat(List.of(rig.attribute(TABLE, id), rig.attribute(TABLE, resultId)))
                    .containsOnly(SegmentCommand.NO_VALUE);
        });
    }

    @Test
    void validatesTableCreation() {
        assertThat(rig.get(new SegmentCommand.CreateTable(TABLE, 8193, 0)))
                .isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.CreateTable(TABLE, -1, 0))).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.CreateTable("", 1, 0))).isInstanceOf(SegmentReply.BadArgument.class);
        create(3);
        assertThat(rig.get(new SegmentCommand.CreateTable(TABLE, 3, 0))).isEqualTo(new SegmentReply.AlreadyExists());
        assertThat(rig.create(TABLE)).isEqualTo(new SegmentReply.AlreadyExists());
        rig.create("bytes");
        assertThat(rig.get(new SegmentCommand.CreateTable("bytes", 3, 0))).isEqualTo(new SegmentReply.AlreadyExists());
    }

    @Test
    void rejectsCommandsOnMissingTable() {
        SegmentReply none = new SegmentReply.NoSuchSegment(TABLE);
        assertThat(put("abc", "1")).isEqualTo(none);
        assertThat(rig.get(getCommand("abc"))).isEqualTo(none);
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, false))).isEqualTo(none);
    }

    @Test
    void reportsTableLengthInSegmentInfo() {
        create(3);
        put("abc", "12");
        rig.now += 5;
        put("abc", "34");
        assertThat(rig.info(TABLE)).isEqualTo(new SegmentReply.Info(false, rig.now, 44, 0));
        assertThat(rig.machine.dataBytes()).isZero();
    }

    @Test
    void rejectsUpdatesButServesReadsWhenSealed() {
        create(3);
        put("abc", "12");
        assertThat(rig.get(new SegmentCommand.Seal(TABLE))).isEqualTo(OK);
        assertThat(rig.get(new SegmentCommand.Seal(TABLE))).isEqualTo(new SegmentReply.Sealed(TABLE));
        assertThat(put("abc", "34")).isEqualTo(new SegmentReply.Sealed(TABLE));
        assertThat(rig.get(removeCommand("abc", TableKey.ANY_VERSION))).isEqualTo(new SegmentReply.Sealed(TABLE));
        assertThat(rig.get(getCommand("abc"))).isEqualTo(found("abc", 0, "12"));
        rig.handOver();
        assertThat(put("abc", "34")).isEqualTo(new SegmentReply.Sealed(TABLE));
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, false))).isEqualTo(OK);
    }

    @Test
    void deletesTableAndEntries() {
        create(0);
        put("k", "1");
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, true)))
                .isEqualTo(new SegmentReply.TableResult(new TableReply.NotEmpty()));
        rig.get(removeCommand("k", 0));
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, true))).isEqualTo(OK);
        create(1);
        put("k", "2");
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, true)))
                .isEqualTo(new SegmentReply.TableResult(new TableReply.Unsupported()));
        assertThat(rig.get(new SegmentCommand.Delete(TABLE))).isEqualTo(OK);
        create(1);
        assertThat(rig.get(getCommand("k"))).isEqualTo(found("k", TableKey.ABSENT, ""));
        rig.handOver();
        assertThat(rig.get(getCommand("k"))).isEqualTo(found("k", TableKey.ABSENT, ""));
    }

    @Test
    void rejectsByteCommandsOnTable() {
        create(3);
        rig.create("bytes");
        assertThat(rig.setUp(TABLE)).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.append(TABLE, 1, "x")).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.read(TABLE, 0).reply).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.Truncate(TABLE, 0))).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.AppendAt(TABLE, SegmentsTestRig.WRITER, 0, text("x"))))
                .isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.UpdatePolicy(TABLE, 1, 1))).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.Merge("bytes", TABLE, List.of())))
                .isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.Merge(TABLE, "bytes", List.of())))
                .isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.MergeBatch(TABLE, List.of("bytes"))))
                .isInstanceOf(SegmentReply.BadArgument.class);
        UUID id = new UUID(1, 2);
        assertThat(rig.get(new SegmentCommand.UpdateAttribute(TABLE, id, 5, SegmentCommand.NO_VALUE)))
                .isEqualTo(new SegmentReply.AttributeUpdated(true));
        assertThat(rig.attribute(TABLE, id)).isEqualTo(5);
    }

    @Test
    void rejectsTableCommandsOnByteSegment() {
        rig.create(TABLE);
        assertThat(put("abc", "1")).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(getCommand("abc"))).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, false))).isInstanceOf(SegmentReply.BadArgument.class);
    }

    @Test
    void preservesEntriesAcrossCrashAndHandover() {
        create(3);
        assertThat(put("abc", "12")).isEqualTo(stored(0));
        rig.handOver();
        assertThat(rig.get(getCommand("abc"))).isEqualTo(found("abc", 0, "12"));
        assertThat(rig.get(putCommand("abc", 0, "34"))).isEqualTo(stored(22));
        rig.get(removeCommand("abc", 22));
        rig.crash();
        assertThat(rig.get(putCommand("abc", 22, "56")))
                .isEqualTo(new SegmentReply.TableResult(new TableReply.NoSuchKey()));
        assertThat(put("abc", "56")).isEqualTo(stored(64));
        assertThat(rig.machine.oldestFrame()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void appliesLargeBatchAtomically() {
        create(1);
        rig.log.paused = true;
        String large = "v".repeat(1 << 19);
        List<TableEntry> entries = List.of("a", "b", "c", "d", "e").stream()
                .map(key -> new TableEntry(text(key), TableKey.ABSENT, text(large)))
                .toList();
        SegmentCommand put = tableOperation(new TableCommand.Put(entries, -1));
        ReplyCaptor cut = rig.execute(put);
        rig.log.sync(2);
        rig.run();
        assertThat(cut.isPending()).isTrue();
        rig.crash();
        assertThat(cut.lost).isNotNull();
        assertThat(rig.get(getCommand("a"))).isEqualTo(found("a", TableKey.ABSENT, ""));
        rig.get(put);
        rig.crash();
        assertThat(rig.get(getCommand("e"))).isEqualTo(found("e", 4 * (18 + (1 << 19)), large));
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 5})
    void splitsPageScanOverTombstonesAcrossTurns(int keyLength) {
        create(keyLength);
        putAfterTombstones("99999");
        ByteBuf none = Unpooled.EMPTY_BUFFER;
        TableReply.Page page = (TableReply.Page) scan(new TableCommand.ReadPage(true, none, none, none, 9));
        assertThat(page.entries()).extracting(TableEntry::key).containsExactly(text("99999"));
    }

    @Test
    void splitsChangeScanOverTombstonesAcrossTurns() {
        create(0);
        putAfterTombstones("99999");
        TableReply.Changes changes = (TableReply.Changes) scan(new TableCommand.ReadChanges(0, 9));
        assertThat(changes.entries()).extracting(TableEntry::key).containsExactly(text("99999"));
        assertThat(changes.reachedEnd()).isTrue();
    }

    /** Inserts an entry after more removed entries than a scan can skip in two turns. */
    private void putAfterTombstones(String key) {
        for (int first = 10_000; first < 35_000; first += 1_000) {
            List<ByteBuf> keys = IntStream.range(first, first + 1_000)
                    .mapToObj(number -> text(Integer.toString(number)))
                    .toList();
            rig.get(tableOperation(new TableCommand.Put(
                    keys.stream()
                            .map(removed -> new TableEntry(removed, TableKey.ANY_VERSION, text("")))
                            .toList(),
                    TableCommand.ANY_LENGTH)));
            rig.get(tableOperation(new TableCommand.Remove(
                    keys.stream()
                            .map(removed -> new TableKey(removed, TableKey.ANY_VERSION))
                            .toList(),
                    TableCommand.ANY_LENGTH)));
        }
        put(key, "1");
    }

    /** Runs a scan and asserts that it does not complete in its first turn. */
    private TableReply scan(TableCommand command) {
        ReplyCaptor result = new ReplyCaptor();
        rig.partition.submit(tableOperation(command), result);
        assertThat(result.isPending()).isTrue();
        rig.run();
        return ((SegmentReply.TableResult) Objects.requireNonNull(result.reply)).reply();
    }

    @Test
    void holdsRepliesUntilObservedStateIsCommitted() {
        create(1);
        rig.log.paused = true;
        ReplyCaptor put = rig.execute(putCommand("k", TableKey.ANY_VERSION, "1"));
        ReplyCaptor got = rig.execute(getCommand("k"));
        ReplyCaptor failed = rig.execute(putCommand("k", TableKey.ABSENT, "2"));
        ReplyCaptor scanned = rig.execute(tableOperation(new TableCommand.ReadPage(
                true, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, 9)));
        ReplyCaptor info = rig.execute(tableOperation(new TableCommand.GetInfo()));
        assertThat(List.of(put, got, failed, scanned, info)).allMatch(ReplyCaptor::isPending);
        rig.resume();
        assertThat(put.reply).isEqualTo(stored(0));
        assertThat(got.reply).isEqualTo(found("k", 0, "1"));
        assertThat(failed.reply).isEqualTo(new SegmentReply.TableResult(new TableReply.VersionMismatch()));
        assertThat(scanned.isPending()).isFalse();
        assertThat(info.reply).isEqualTo(new SegmentReply.TableResult(new TableReply.Info(19, 1, 1)));
    }

    @Test
    void confirmsOwnershipForKeyOperations() {
        create(1);
        put("k", "1");
        rig.log.paused = true;
        ReplyCaptor got = rig.execute(getCommand("k"));
        ReplyCaptor failed = rig.execute(putCommand("k", TableKey.ABSENT, "2"));
        ReplyCaptor probed = rig.execute(removeCommand("l", TableKey.ABSENT));
        ReplyCaptor wrong = rig.execute(getCommand("toolong"));
        ReplyCaptor info = rig.execute(tableOperation(new TableCommand.GetInfo()));
        assertThat(List.of(got, failed, probed)).allMatch(ReplyCaptor::isPending);
        assertThat(List.of(wrong, info)).noneMatch(ReplyCaptor::isPending);
        rig.resume();
        assertThat(List.of(got, failed, probed)).noneMatch(ReplyCaptor::isPending);
    }
}
