/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.state.Varint;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Compares the packed data structures with equivalent standard collections. */
class PackedStructuresTest {

    static LongStream seeds() {
        return Seeds.select(1, 3);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void storesAttributesLikeHashMap(long seed) {
        Random random = new Random(seed);
        AttributeTable attributes = new AttributeTable();
        Map<UUID, Long> model = new HashMap<>();
        for (int step = 0; step < 20_000; step++) {
            int range = step < 10_000 ? 500 : 20;
            UUID id = new UUID(random.nextInt(3), random.nextInt(range));
            long value = random.nextInt(3) == 0 ? SegmentCommand.NO_VALUE : random.nextLong();
            attributes.put(id.getMostSignificantBits(), id.getLeastSignificantBits(), value);
            if (value == SegmentCommand.NO_VALUE) {
                model.remove(id);
            } else {
                model.put(id, value);
            }
            UUID other = new UUID(random.nextInt(3), random.nextInt(range));
            assertThat(attributes.get(other.getMostSignificantBits(), other.getLeastSignificantBits()))
                    .isEqualTo(model.getOrDefault(other, SegmentCommand.NO_VALUE));
            assertThat(attributes.count()).isEqualTo(model.size());
        }
        Map<UUID, Long> all = new HashMap<>();
        attributes.forEach((high, low, value) -> all.put(new UUID(high, low), value));
        assertThat(all).isEqualTo(model);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void tracksOldestReferencedFrame(long seed) {
        Random random = new Random(seed);
        FrameUsageTracker usage = new FrameUsageTracker();
        TreeMap<Long, Integer> model = new TreeMap<>();
        List<Long> used = new ArrayList<>();
        long frame = 1;
        for (int step = 0; step < 30_000; step++) {
            boolean grows = step / 3000 % 2 == 0;
            if (random.nextInt(10) < (grows ? 7 : 3)) {
                frame += random.nextInt(3);
                usage.add(frame);
                used.add(frame);
                model.merge(frame, 1, Integer::sum);
            } else if (!used.isEmpty()) {
                int index = random.nextInt(random.nextBoolean() ? used.size() : Math.min(10, used.size()));
                long removed = used.remove(index);
                usage.remove(removed);
                model.computeIfPresent(removed, (f, count) -> count == 1 ? null : count - 1);
            }
            assertThat(usage.oldest()).isEqualTo(model.isEmpty() ? Long.MAX_VALUE : model.firstKey());
            assertThat(usage.extents()).isEqualTo(used.size());
        }
        FrameUsageTracker loaded = new FrameUsageTracker();
        usage.forEach(loaded::restore);
        assertThat(loaded.oldest()).isEqualTo(usage.oldest());
        assertThat(loaded.extents()).isEqualTo(usage.extents());
        used.forEach(loaded::remove);
        assertThat(loaded.oldest()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void rejectsOutOfOrderAndUnknownFrames() {
        FrameUsageTracker usage = new FrameUsageTracker();
        usage.add(5);
        assertThatThrownBy(() -> usage.add(4)).isInstanceOf(IllegalStateException.class);
        assertThatThrownBy(() -> usage.remove(6)).isInstanceOf(IllegalStateException.class);
    }

    @Test
    void findsDropsAndConcatenatesExtents() {
        FrameUsageTracker usage = new FrameUsageTracker();
        ExtentList extents = new ExtentList();
        long length = 0;
        for (int i = 0; i < 1000; i++) {
            extents.add(length, 1 + i / 3, i % 1_048_576);
            usage.add(1 + i / 3);
            length += 1 + i % 7;
        }
        for (long offset = 0; offset < length; offset++) {
            int index = extents.indexOf(offset);
            assertThat(offset).isBetween(extents.offset(index), extents.end(index, length) - 1);
        }
        ExtentList.DropListener dropped = dropListener(usage);
        extents.dropBelow(extents.offset(900) + 1, length, dropped);
        assertThat(extents.count())
                .as("the extent containing the offset is kept")
                .isEqualTo(100);
        assertThat(usage.oldest()).isEqualTo(extents.frame(0));
        ExtentList joined = new ExtentList();
        joined.add(0, 2, 7);
        joined.addAll(extents, 10 - extents.offset(0));
        assertThat(joined.count()).isEqualTo(1 + extents.count());
        assertThat(joined.offset(1)).isEqualTo(10);
        assertThat(joined.position(1)).isEqualTo(extents.position(0));
        extents.dropBelow(length, length, dropped);
        assertThat(extents.count()).isZero();
        assertThat(usage.oldest()).isEqualTo(Long.MAX_VALUE);
    }

    private static ExtentList.DropListener dropListener(FrameUsageTracker usage) {
        return new ExtentList.DropListener() {
            @Override
            public void onLogExtent(long frame, long bytes) {
                usage.remove(frame);
            }

            @Override
            public void onChunkPiece(long chunk) {
                throw new AssertionError("unexpected piece in chunk " + chunk);
            }
        };
    }

    @Test
    void replacesExtentsWithChunkPieces() {
        ExtentList extents = new ExtentList();
        for (int i = 0; i < 100; i++) {
            extents.add(10L * i, 1 + i, i);
        }
        assertThat(extents.replace(0, 10, 5, 1000)).isTrue();
        assertThat(extents.count()).isEqualTo(91);
        assertThat(extents.replace(1, 11, 5, 1100))
                .as("coalesced with the previous piece")
                .isFalse();
        assertThat(extents.replace(1, 2, 5, 1300))
                .as("after a gap in the chunk")
                .isTrue();
        assertThat(extents.firstInLog()).isEqualTo(2);
        assertThat(extents.replace(70, 81, ExtentList.MAX_CHUNK_NUMBER, ExtentList.MAX_CHUNK_BYTES - 1))
                .isTrue();
        List<String> locations = new ArrayList<>();
        for (int i : List.of(0, 1, 2, 69, 70)) {
            locations.add(extents.offset(i) + "-" + extents.end(i, 1000) + " "
                    + (extents.isInChunk(i)
                            ? "chunk " + extents.chunk(i) + " at " + extents.chunkOffset(i)
                            : "frame " + extents.frame(i) + " at " + extents.position(i)));
        }
        assertThat(extents.count()).isEqualTo(71);
        assertThat(locations)
                .containsExactly(
                        "0-200 chunk 5 at 1000",
                        "200-210 chunk 5 at 1300",
                        "210-220 frame 22 at 21",
                        "880-890 frame 89 at 88",
                        "890-1000 chunk 8589934591 at 1073741823");
    }

    @Test
    void packsMaximumPositionAndFrame() {
        ExtentList extents = new ExtentList();
        extents.add(Long.MAX_VALUE - 1, (1L << 43) - 1, (1 << 20) - 1);
        assertThat(extents.frame(0)).isEqualTo((1L << 43) - 1);
        assertThat(extents.position(0)).isEqualTo((1 << 20) - 1);
        assertThat(extents.offset(0)).isEqualTo(Long.MAX_VALUE - 1);
    }

    @ParameterizedTest
    @ValueSource(
            longs = {0, 1, -1, 127, 128, 16_383, 16_384, Long.MAX_VALUE, Long.MIN_VALUE, Long.MIN_VALUE + 1, -64, -65})
    void roundTripsVarints(long value) {
        ByteBuf buffer = Unpooled.buffer();
        Varint.write(buffer, value);
        Varint.writeSigned(buffer, value);
        assertThat(Varint.read(buffer)).isEqualTo(value);
        assertThat(Varint.readSigned(buffer)).isEqualTo(value);
        assertThat(buffer.isReadable()).isFalse();
    }

    @Test
    void rejectsUnterminatedVarint() {
        ByteBuf endless = Unpooled.wrappedBuffer(new byte[] {-1, -1, -1, -1, -1, -1, -1, -1, -1, -1, -1});
        assertThatThrownBy(() -> Varint.read(endless)).isInstanceOf(IllegalStateException.class);
    }
}
