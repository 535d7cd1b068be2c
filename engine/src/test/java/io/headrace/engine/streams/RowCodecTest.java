/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.streams.Row.ScopeRow;
import io.headrace.engine.streams.Row.WorkRow;
import io.headrace.engine.streams.api.StreamsOptions;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class RowCodecTest {

    private static ByteBuf record(Row row) {
        ByteBuf out = Unpooled.buffer();
        RowCodec.record(RowCodec.PUT, row).write(out);
        return out;
    }

    private static StreamsMachine machine() {
        return new StreamsMachine(StreamsOptions.of(0, 1), (c, r) -> {}, (c, r) -> {}, c -> {});
    }

    /** Returns a state machine with all sample rows applied. */
    private static StreamsMachine populatedMachine() {
        StreamsMachine machine = machine();
        RowExamples.rows().forEach(row -> machine.apply(RowCodec.PUT, record(row), 1, 0));
        return machine;
    }

    private static ByteBuf snapshot(StreamsMachine machine) {
        ByteBuf out = Unpooled.buffer();
        machine.snapshot(out);
        return out;
    }

    private static Set<Class<?>> types(List<? extends Object> values) {
        Set<Class<?>> types = new HashSet<>();
        values.forEach(value -> types.add(value.getClass()));
        return types;
    }

    /**
     * Data written by a released version must remain readable. The only layout changes allowed in {@code rows.txt} are
     * new types, constants appended to an enum, and versioned components appended to a record.
     */
    @Test
    void matchesRecordedLayout() throws IOException {
        try (InputStream expected = Objects.requireNonNull(getClass().getResourceAsStream("rows.txt"))) {
            assertThat(RowCodec.ROWS.layout()).isEqualTo(new String(expected.readAllBytes(), StandardCharsets.UTF_8));
        }
    }

    @Test
    void roundTripsEveryRowAndWorkType() {
        List<Row> rows = RowExamples.rows();
        for (Row row : rows) {
            ByteBuf bytes = record(row);
            assertThat(RowCodec.read(bytes)).isEqualTo(row);
            assertThat(bytes.isReadable()).as("trailing bytes after %s", row).isFalse();
        }
        assertThat(types(rows)).containsExactlyInAnyOrder(Row.class.getPermittedSubclasses());
        List<Work> works = rows.stream()
                .filter(WorkRow.class::isInstance)
                .map(row -> ((WorkRow) row).work())
                .toList();
        assertThat(types(works)).containsExactlyInAnyOrder(Work.class.getPermittedSubclasses());
    }

    @Test
    void encodesRowToExpectedBytes() {
        assertThat(ByteBufUtil.hexDump(record(new ScopeRow("s", new UUID(1, 2), 1000, true))))
                .isEqualTo("0101" + "0000000173" + "00000000000000010000000000000002" + "00000000000003e8" + "01");
    }

    @Test
    void includesEveryRowTypeInSnapshot() {
        ByteBuf snapshot = snapshot(populatedMachine());
        StreamsMachine restored = machine();
        restored.restore(snapshot.duplicate());
        assertThat(snapshot(restored)).isEqualTo(snapshot);
        assertThat(snapshot.readUnsignedByte()).isEqualTo((short) 1);
        List<Row> rows = new ArrayList<>();
        while (snapshot.isReadable()) {
            rows.add(RowCodec.read(snapshot));
        }
        assertThat(types(rows)).containsExactlyInAnyOrder(Row.class.getPermittedSubclasses());
    }

    @Test
    void appliesRemoveRecords() {
        StreamsMachine machine = populatedMachine();
        int before = snapshot(machine).readableBytes();
        RowExamples.rows().stream()
                .filter(Row.StreamRow.class::isInstance)
                .forEach(row -> machine.apply(RowCodec.REMOVE, record(row), 1, 0));
        assertThat(snapshot(machine).readableBytes()).isLessThan(before / 2);
    }

    @Test
    void rejectsNewerSnapshotVersion() {
        ByteBuf later = snapshot(populatedMachine()).setByte(0, 9);
        assertThatThrownBy(() -> machine().restore(later))
                .isInstanceOf(LogException.class)
                .hasMessage(
                        "unsupported snapshot version 9, expected 1: the data has a newer format; upgrade Headrace");
    }

    @Test
    void rejectsUnknownRecordTypeAndTrailingBytes() {
        ByteBuf row = record(new Row.CounterRow(9));
        assertThatThrownBy(() -> machine().apply(3, row.duplicate(), 1, 0))
                .isInstanceOf(LogException.class)
                .hasMessage("unknown record type 3: the data has a newer format; upgrade Headrace");
        assertThatThrownBy(() -> machine().apply(RowCodec.PUT, row.copy().writeByte(0), 1, 0))
                .isInstanceOf(LogException.class)
                .hasMessage("1 trailing bytes after CounterRow[next=9]");
    }
}
