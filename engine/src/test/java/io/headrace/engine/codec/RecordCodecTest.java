/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.codec;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.LogRecord;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.stream.LongStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.MethodSource;

class RecordCodecTest {
    enum Colour {
        RED,
        GREEN
    }

    sealed interface Shape {
        @TypeId(1)
        record Dot(int x, Colour colour) implements Shape {}

        /** Has no type ID, so it cannot be serialized. */
        record Shadow(int x) implements Shape {}

        sealed interface Named extends Shape {
            @TypeId(2)
            record Label(String text) implements Named {}
        }
    }

    sealed interface Entry {
        @TypeId(1)
        record Numbers(boolean yes, int small, long large, double real) implements Entry {}

        @TypeId(2)
        record Collections(UUID id, SortedSet<String> names, SortedMap<Long, Dimension> sizes) implements Entry {}

        @TypeId(3)
        record Drawing(List<Shape> shapes, @Nullable Shape frame) implements Entry {}

        @TypeId(4)
        record Positive(int number) implements Entry {
            public Positive {
                if (number <= 0) {
                    throw new IllegalArgumentException("number must be positive, got " + number);
                }
            }
        }
    }

    record Dimension(int width, int height) {}

    private static final RecordCodec<Entry> ENTRIES = new RecordCodec<>(Entry.class);

    private static final Entry NUMBERS = new Entry.Numbers(true, -2, 0x0102030405060708L, 0.5);
    private static final Entry COLLECTIONS = new Entry.Collections(
            new UUID(1, 2), new TreeSet<>(List.of("é", "")), new TreeMap<>(Map.of(3L, new Dimension(4, 5))));
    private static final Entry DRAWING = new Entry.Drawing(
            List.of(new Shape.Dot(9, Colour.GREEN), new Shape.Named.Label("a")), new Shape.Dot(1, Colour.RED));
    private static final Entry BLANK = new Entry.Drawing(List.of(), null);

    private static ByteBuf bytes(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex.replaceAll("\\s", "")));
    }

    private static void assertBytes(Entry entry, int typeId, String hex) {
        LogRecord record = ENTRIES.record(entry);
        ByteBuf out = Unpooled.buffer();
        record.write(out);
        assertThat(ByteBufUtil.hexDump(out)).isEqualTo(hex.replaceAll("\\s", ""));
        assertThat(record.size()).isEqualTo(out.readableBytes());
        assertThat(record.type()).isEqualTo(typeId);
        assertThat(ENTRIES.read(typeId, out)).isEqualTo(entry);
        assertThat(out.isReadable()).isFalse();
    }

    @Test
    void encodesPrimitives() {
        assertBytes(NUMBERS, 1, "01 01 fffffffe 0102030405060708 3fe0000000000000");
    }

    @Test
    void encodesCollections() {
        assertBytes(COLLECTIONS, 2, """
                01 0000000000000001 0000000000000002
                00000002 00000000 00000002 c3a9
                00000001 0000000000000003 00000004 00000005
                """);
    }

    @Test
    void encodesSealedSubtypesAndNull() {
        assertBytes(DRAWING, 3, "01 00000002 01 00000009 01 02 00000001 61 01 01 00000001 00");
        assertBytes(BLANK, 3, "01 00000000 00");
    }

    @Test
    void listsAllReachableTypesInLayout() {
        assertThat(ENTRIES.layout()).isEqualTo("""
                RecordCodecTest.Colour: [RED, GREEN]
                RecordCodecTest.Dimension: (int width, int height)
                RecordCodecTest.Entry: {1=RecordCodecTest.Entry.Numbers, 2=RecordCodecTest.Entry.Collections, \
                3=RecordCodecTest.Entry.Drawing, 4=RecordCodecTest.Entry.Positive}
                RecordCodecTest.Entry.Collections: (UUID id, SortedSet<String> names, SortedMap<long, \
                RecordCodecTest.Dimension> sizes)
                RecordCodecTest.Entry.Drawing: (List<RecordCodecTest.Shape> shapes, @Nullable RecordCodecTest.Shape \
                frame)
                RecordCodecTest.Entry.Numbers: (boolean yes, int small, long large, double real)
                RecordCodecTest.Entry.Positive: (int number)
                RecordCodecTest.Shape: {1=RecordCodecTest.Shape.Dot, 2=RecordCodecTest.Shape.Named.Label}
                RecordCodecTest.Shape.Dot: (int x, RecordCodecTest.Colour colour)
                RecordCodecTest.Shape.Named.Label: (String text)
                """);
    }

    @ParameterizedTest
    @CsvSource({
        "4, 00 00000001, unsupported RecordCodecTest.Entry.Positive version 0 (latest is 1)",
        "4, 01 000000, RecordCodecTest.Entry.Positive is truncated",
        "4, 01 00000000, 'invalid RecordCodecTest.Entry.Positive components [0]:"
                + " java.lang.IllegalArgumentException: number must be positive, got 0'",
        "3, 01 7fffffff 00, 'invalid count 2147483647, remaining bytes: 1'",
        "3, 01 ffffffff 00, 'invalid count -1, remaining bytes: 1'"
    })
    void rejectsInvalidInput(int typeId, String hex, String message) {
        assertThatThrownBy(() -> ENTRIES.read(typeId, bytes(hex)))
                .isInstanceOfSatisfying(
                        LogException.class, e -> assertThat(e.kind()).isEqualTo(LogException.Kind.CORRUPT))
                .hasMessage(message);
    }

    @ParameterizedTest
    @CsvSource({
        "5, 01, unknown RecordCodecTest.Entry type ID 5",
        "-1, 01, unknown RecordCodecTest.Entry type ID -1",
        "4, 02 00000001, unsupported RecordCodecTest.Entry.Positive version 2 (latest is 1)",
        "3, 01 00000001 09, unknown RecordCodecTest.Shape type ID 9",
        "3, 01 00000001 01 00000009 02, unknown RecordCodecTest.Colour ordinal 2"
    })
    void reportsUnknownTypeAsNewerFormat(int typeId, String hex, String message) {
        assertThatThrownBy(() -> ENTRIES.read(typeId, bytes(hex)))
                .isInstanceOfSatisfying(
                        LogException.class, e -> assertThat(e.kind()).isEqualTo(LogException.Kind.UNSUPPORTED_FORMAT))
                .hasMessage(message + ": the data has a newer format; upgrade Headrace");
    }

    static LongStream seeds() {
        return Seeds.select(1, 15);
    }

    /** Arbitrary input must either decode to a value or be rejected. */
    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void decodesOrRejectsFuzzedInput(long seed) {
        Random random = new Random(seed);
        for (Entry entry : List.of(NUMBERS, COLLECTIONS, DRAWING)) {
            ByteBuf intact = Unpooled.buffer();
            ENTRIES.write(intact, entry);
            for (int round = 0; round < 1_000; round++) {
                ByteBuf corrupt = intact.copy(0, random.nextInt(intact.readableBytes() + 1));
                for (int i = random.nextInt(4); i > 0 && corrupt.isReadable(); i--) {
                    corrupt.setByte(random.nextInt(corrupt.readableBytes()), random.nextInt());
                }
                try {
                    assertThat(ENTRIES.read(1 + random.nextInt(4), corrupt)).isNotNull();
                } catch (LogException e) {
                    assertThat(e.kind()).isIn(LogException.Kind.CORRUPT, LogException.Kind.UNSUPPORTED_FORMAT);
                }
            }
        }
    }

    @Test
    void rejectsTypeWithoutTypeId() {
        assertThatThrownBy(() -> ENTRIES.write(Unpooled.buffer(), new Entry.Drawing(List.of(), new Shape.Shadow(1))))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("cannot serialize RecordCodecTest.Shape without a @TypeId: Shadow[x=1]");
    }

    /** The old version of a type; {@link After} is the new version. */
    sealed interface Before {
        @TypeId(1)
        record Person(String name, OldHome home) implements Before {}

        record OldHome(int street) {}
    }

    sealed interface After {
        @TypeId(1)
        record Person(
                String name,
                Home home,
                @Since(2) long age,
                @Since(3) @Nullable UUID id) implements After {}

        record Home(int street, @Since(3) List<String> rooms) {}
    }

    @Test
    void defaultsNewComponentsWhenReadingOldData() {
        ByteBuf bytes = Unpooled.buffer();
        new RecordCodec<>(Before.class).write(bytes, new Before.Person("a", new Before.OldHome(7)));
        RecordCodec<After> after = new RecordCodec<>(After.class);
        assertThat(after.read(1, bytes)).isEqualTo(new After.Person("a", new After.Home(7, List.of()), 0, null));
        After current = new After.Person("b", new After.Home(8, List.of("hall")), 40, new UUID(1, 2));
        after.write(bytes, current);
        assertThat(after.read(1, bytes)).isEqualTo(current);
        assertThat(bytes.isReadable()).isFalse();
    }

    sealed interface PrependedComponent {
        @TypeId(1)
        record Pair(@Since(2) int first, int second) implements PrependedComponent {}
    }

    sealed interface MissingDefault {
        @TypeId(1)
        record Thing(@Since(2) UUID id) implements MissingDefault {}
    }

    sealed interface DuplicateTypeId {
        @TypeId(1)
        record One() implements DuplicateTypeId {}

        @TypeId(1)
        record Two() implements DuplicateTypeId {}
    }

    sealed interface Unknown {
        @TypeId(1)
        record Thing(Object any) implements Unknown {}
    }

    @Test
    void rejectsInvalidTypeDefinitions() {
        for (Class<?> type :
                List.of(PrependedComponent.class, MissingDefault.class, DuplicateTypeId.class, Unknown.class)) {
            assertThatThrownBy(() -> new RecordCodec<>(type).layout())
                    .as(type.getSimpleName())
                    .isInstanceOf(IllegalArgumentException.class);
        }
    }
}
