/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.SegmentStateAssertions.checkCalls;
import static io.headrace.engine.segments.SegmentStateAssertions.checkChunks;
import static io.headrace.engine.segments.SegmentStateAssertions.checkSegments;
import static io.headrace.engine.segments.SegmentStateAssertions.checkWithTables;
import static io.headrace.engine.segments.SegmentStateAssertions.replay;
import static io.headrace.engine.segments.SegmentStateAssertions.text;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.calls.CallStamp.Progress;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.segments.Chunk.Source;
import io.headrace.engine.tables.TableRecord;
import io.headrace.engine.tables.TableRecord.Put.Stored;
import io.headrace.engine.tables.TableRecord.Remove.Removed;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.UUID;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Pins the record encoding. Changing these bytes requires a new format version. */
class RecordFormatTest {
    private static final List<LogRecord> RECORDS = List.of(
            SegmentRecord.CODEC.record(new SegmentRecord.Create(1, 1000, false, 2, 77, 4096, "s/t/0")),
            SegmentRecord.CODEC.record(new SegmentRecord.Create(2, 1001, true, 0, 0, 0, "ü")),
            new DataRecord.AppendPart(1, text("abc")),
            new DataRecord.Append(1, 1002, 0x1112L, 0x2122L, 9, 3, text("de")),
            new DataRecord.Append(2, 1003, 7, 8, 0, 1, text("xyz")),
            SegmentRecord.CODEC.record(new SegmentRecord.Merge(1, 1004, 2)),
            SegmentRecord.CODEC.record(new SegmentRecord.SetAttribute(1, 1005, 5, 6, -3)),
            SegmentRecord.CODEC.record(new SegmentRecord.SetAttribute(1, 1005, 5, 7, 4)),
            SegmentRecord.CODEC.record(new SegmentRecord.SetAttribute(1, 1005, 5, 7, SegmentCommand.NO_VALUE)),
            SegmentRecord.CODEC.record(new SegmentRecord.SetPolicy(1, 1006, 1, 500)),
            SegmentRecord.CODEC.record(new SegmentRecord.Truncate(1, 1007, 4)),
            SegmentRecord.CODEC.record(new SegmentRecord.Create(3, 1008, false, 0, 0, 0, "gone")),
            SegmentRecord.CODEC.record(new SegmentRecord.Delete(3, 1009)),
            SegmentRecord.CODEC.record(new SegmentRecord.Create(4, 1010, true, 0, 0, 0, "t")),
            SegmentRecord.CODEC.record(new SegmentRecord.Seal(1, 1011)));

    /** Encoded type and body of each record in {@link #RECORDS}. */
    static final String RECORD_BYTES = """
            1 01000000000000000100000000000003e800000000020000004d000000000000100000000005732f742f30
            1 01000000000000000200000000000003e9010000000000000000000000000000000000000002c3bc
            3 010000000000000001616263
            2 01000000000000000100000000000003ea000000000000111200000000000021220000000000000009000000036465
            2 01000000000000000200000000000003eb0000000000000007000000000000000800000000000000000000000178797a
            7 01000000000000000100000000000003ec0000000000000002
            8 01000000000000000100000000000003ed00000000000000050000000000000006fffffffffffffffd
            8 01000000000000000100000000000003ed000000000000000500000000000000070000000000000004
            8 01000000000000000100000000000003ed000000000000000500000000000000078000000000000000
            9 01000000000000000100000000000003ee00000001000001f4
            5 01000000000000000100000000000003ef0000000000000004
            1 01000000000000000300000000000003f0000000000000000000000000000000000000000004676f6e65
            6 01000000000000000300000000000003f1
            1 01000000000000000400000000000003f201000000000000000000000000000000000000000174
            4 01000000000000000100000000000003f3
            """;

    /** Table records, applied after {@link #RECORDS}. */
    private static final List<LogRecord> TABLE_RECORDS = List.of(
            SegmentRecord.CODEC.record(new SegmentRecord.CreateTable(5, 1012, 3, 77, "s/t_kvtable/0")),
            SegmentRecord.CODEC.record(new SegmentRecord.CreateTable(6, 1013, 0, 0, "_system/_tables/a")),
            new TableRecord.Put(
                    5,
                    1014,
                    0,
                    List.of(new Stored(-1, text("abc"), text("de")), new Stored(-1, text("abd"), text("")))),
            new TableRecord.Put(5, 1015, 42, List.of(new Stored(20, text("abd"), text("f")))),
            new TableRecord.Put(6, 1016, 0, List.of(new Stored(-1, text("x"), text("1")))),
            new TableRecord.PutPart(6, 1017, text("23")),
            new TableRecord.Put(
                    6, 1017, 19, List.of(new Stored(0, text("x"), text("4")), new Stored(-1, text("yy"), text("5")))),
            new TableRecord.Put(6, 1018, 60, List.of(new Stored(-1, text("z"), text("")))),
            new TableRecord.Remove(6, 1019, 78, List.of(new Removed(60, text("z")))),
            SegmentRecord.CODEC.record(new SegmentRecord.Seal(5, 1020)));

    static final String TABLE_RECORD_BYTES = """
            20 01000000000000000500000000000003f400000003000000000000004d0000000d732f745f6b767461626c652f30
            20 01000000000000000600000000000003f5000000000000000000000000000000115f73797374656d2f5f7461626c65732\
            f61
            21 01000000000000000500000000000003f6000000000000000000000002ffffffffffffffff0003000000026162636465f\
            fffffffffffffff000300000000616264
            21 01000000000000000500000000000003f7000000000000002a00000001000000000000001400030000000161626466
            21 01000000000000000600000000000003f8000000000000000000000001ffffffffffffffff0001000000017831
            22 01000000000000000600000000000003f93233
            21 01000000000000000600000000000003f900000000000000130000000200000000000000000001000000017834fffffff\
            fffffffff000200000001797935
            21 01000000000000000600000000000003fa000000000000003c00000001ffffffffffffffff0001000000007a
            23 01000000000000000600000000000003fb000000000000004e00000001000000000000003c00017a
            4 01000000000000000500000000000003fc
            """;

    private static final List<LogRecord> CALL_RECORDS = List.of(
            SegmentRecord.CODEC.record(new SegmentRecord.CallerProgress(1000, 2, 3, new Progress(400, List.of()))),
            SegmentRecord.CODEC.record(new SegmentRecord.CallerProgress(7, 2, 3, new Progress(5, List.of(4L)))),
            SegmentRecord.CODEC.record(new SegmentRecord.CallerProgress(7, 1, 1, new Progress(600, List.of(1L, 599L)))),
            SegmentRecord.CODEC.record(new SegmentRecord.CallerProgress(7, 2, 4, new Progress(1, List.of()))));

    static final String CALL_RECORD_BYTES = """
            10 01000003e8000000020000000000000003000000000000019000000000
            10 01000000070000000200000000000000030000000000000005000000010000000000000004
            10 010000000700000001000000000000000100000000000002580000000200000000000000010000000000000257
            10 0100000007000000020000000000000004000000000000000100000000
            """;

    private static final List<LogRecord> TIER_RECORDS = List.of(
            SegmentRecord.CODEC.record(new TierRecord.Storage(0x1234, "id-\u00e9")),
            SegmentRecord.CODEC.record(new TierRecord.Flushed(1, 3, 5, 9, 2, 100)),
            SegmentRecord.CODEC.record(new TierRecord.Flushed(1, 5, 8, 9, 2, 102)),
            SegmentRecord.CODEC.record(new TierRecord.ChunkSealed(9)),
            SegmentRecord.CODEC.record(new TierRecord.ChunkAbandoned(10, 2)),
            SegmentRecord.CODEC.record(new TierRecord.JoinStarted(1, 11, 3, List.of(new Source(9, 105)))),
            SegmentRecord.CODEC.record(new TierRecord.JoinEnded(11, true)),
            SegmentRecord.CODEC.record(new TierRecord.ChunkAbandoned(12, 3)),
            SegmentRecord.CODEC.record(new TierRecord.ChunkDeleted(10)),
            SegmentRecord.CODEC.record(new TierRecord.JoinStarted(1, 13, 3, List.of(new Source(11, 105)))));

    static final String TIER_RECORD_BYTES = """
            30 0100000000000012340000000569642dc3a9
            31 010000000000000001000000000000000300000000000000050000000000000009000000000000000200000064
            31 010000000000000001000000000000000500000000000000080000000000000009000000000000000200000066
            32 010000000000000009
            33 01000000000000000a0000000000000002
            35 010000000000000001000000000000000b000000000000000300000001000000000000000900000069
            36 01000000000000000b01
            33 01000000000000000c0000000000000003
            34 01000000000000000a
            35 010000000000000001000000000000000d000000000000000300000001000000000000000b00000069
            """;

    /** Mirror records, applied after {@link #RECORDS}. */
    private static final List<LogRecord> MIRROR_RECORDS = List.of(
            SegmentRecord.CODEC.record(new SegmentRecord.SetMirror(4, new UUID(5, 6))),
            SegmentRecord.CODEC.record(new SegmentRecord.Skip(4, 1021, 300)),
            SegmentRecord.CODEC.record(new SegmentRecord.SetMirror(1, null)));

    private static final String MIRROR_RECORD_BYTES = """
            11 0100000000000000040100000000000000050000000000000006
            12 01000000000000000400000000000003fd000000000000012c
            11 01000000000000000100
            """;

    private static String hex(LogRecord record) {
        ByteBuf out = Unpooled.buffer();
        record.write(out);
        assertThat(out.readableBytes()).as("%s", record).isEqualTo(record.size());
        return record.type() + " " + ByteBufUtil.hexDump(out);
    }

    @Test
    void encodesSegmentRecords() {
        assertThat(RECORDS.stream().map(RecordFormatTest::hex).toList())
                .isEqualTo(RECORD_BYTES.lines().toList());
    }

    @Test
    void decodesSegmentRecords() {
        checkSegments(replay(RECORD_BYTES));
    }

    @Test
    void encodesTableRecords() {
        assertThat(TABLE_RECORDS.stream().map(RecordFormatTest::hex).toList())
                .isEqualTo(TABLE_RECORD_BYTES.lines().toList());
    }

    @Test
    void decodesTableRecords() {
        checkWithTables(replay(RECORD_BYTES, TABLE_RECORD_BYTES));
    }

    @Test
    void encodesCallRecords() {
        assertThat(CALL_RECORDS.stream().map(RecordFormatTest::hex).toList())
                .isEqualTo(CALL_RECORD_BYTES.lines().toList());
    }

    @Test
    void decodesCallRecords() {
        checkCalls(replay(RECORD_BYTES, CALL_RECORD_BYTES));
    }

    @Test
    void encodesMirrorRecords() {
        assertThat(MIRROR_RECORDS.stream().map(RecordFormatTest::hex).toList())
                .isEqualTo(MIRROR_RECORD_BYTES.lines().toList());
    }

    @Test
    void decodesMirrorRecords() {
        SegmentsState state = replay(RECORD_BYTES, MIRROR_RECORD_BYTES);
        Segment skipped = state.find("t");
        assertThat(skipped != null && new UUID(5, 6).equals(skipped.mirror)).isTrue();
        assertThat(skipped == null ? 0 : skipped.length).isEqualTo(300);
        checkSegments(replay(RECORD_BYTES, MIRROR_RECORD_BYTES.lines().skip(2).collect(Collectors.joining())));
    }

    @Test
    void encodesChunkRecords() {
        assertThat(TIER_RECORDS.stream().map(RecordFormatTest::hex).toList())
                .isEqualTo(TIER_RECORD_BYTES.lines().toList());
    }

    /** Nothing writes this record any more, but the logs of version 0.4.0 have it. */
    @Test
    void replaysLabelsEnabledRecordOfPreviousRelease() {
        assertThat(hex(SegmentRecord.CODEC.record(new TierRecord.LabelsEnabled())))
                .isEqualTo("51 01");
        checkSegments(replay(RECORD_BYTES, "51 01\n"));
    }

    @Test
    void encodesChecksumAndDamageRecords() {
        assertThat(hex(SegmentRecord.CODEC.record(new TierRecord.ChecksumsEnabled(9))))
                .isEqualTo("40 010000000000000009");
        assertThat(hex(SegmentRecord.CODEC.record(
                        new TierRecord.DamageRecorded(new DamagedRange(1, "s", 2, 3, 4, true, "x")))))
                .isEqualTo(
                        "41 0100000000000000010000000173000000000000000200000000000000030000000000000004010000000178");
        assertThat(hex(SegmentRecord.CODEC.record(new TierRecord.DamageCleared(1, 2, 3))))
                .isEqualTo("42 01000000000000000100000000000000020000000000000003");
        assertThat(hex(SegmentRecord.CODEC.record(new TierRecord.ChunkRewritten(1, 2, 3, 4, 5))))
                .isEqualTo("50 01000000000000000100000000000000020000000000000003000000000000000400000005");
    }

    @Test
    void decodesChunkRecords() {
        checkChunks(replay(RECORD_BYTES, TABLE_RECORD_BYTES, CALL_RECORD_BYTES, TIER_RECORD_BYTES));
    }

    @ParameterizedTest
    @CsvSource({
        "4, 02, version 2",
        "21, 02, version 2",
        "99, 01, type ID 99",
        "4, 0100000000000000090000000000000001, ID 9",
        "21, 0100000000000000090000000000000001, ID 9"
    })
    void rejectsInvalidRecords(int type, String body, String message) {
        ByteBuf bytes = Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(body));
        assertThatThrownBy(() -> new SegmentsState(1).apply(type, bytes, 1, 0))
                .isInstanceOf(LogException.class)
                .hasMessageContaining(message);
    }

    @Test
    void encodesInlineRecords() {
        assertThat(hex(new DataRecord.Inline(1, 2, text("a")))).isEqualTo("60 010000000000000001000000000000000261");
        assertThat(hex(SegmentRecord.CODEC.record(new TierRecord.Spilled(1, 2, 3, List.of(new Chunk.Source(4, 5))))))
                .isEqualTo("61 0100000000000000010000000000000002000000000000000300000001000000000000000400000005");
    }
}
