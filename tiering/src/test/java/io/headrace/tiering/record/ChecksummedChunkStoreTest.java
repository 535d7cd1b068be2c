/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static io.headrace.tiering.TestChunkClient.label;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageTraits;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.tiering.worker.OpenChunk;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the record format on in-memory chunks, with and without scattering reads. */
class ChecksummedChunkStoreTest {
    private static final ChunkName A = ChunkName.of("a.rec");
    private static final ChunkName B = ChunkName.of("b.rec");

    /** Two data records and the contents record, computed independently of the encoder. */
    private static final String VECTOR =
            "0101000000000000000000000003f130f21edaf1b555010203" + "010100000000000000030000000195e7c44e84696ba004"
                    + "010200000000000000040000000ceae64b74264e3958000000000000000000000022";

    /** A label for 2,000 bytes, and a compressed record of as many sevens. Both were assembled by hand. */
    private static final String LABEL_VECTOR = "0106000000000000000000000005722104ec0aa578ed000007d009";

    private static final String COMPRESSED_VECTOR =
            "010500000000000000000000001323db62cee805cf84000007d05112764428b52ffd60d006833e0007";

    private final InMemoryRawStore memory = new InMemoryRawStore();
    private CompressionPolicy compression = CompressionPolicy.fixed(true);
    private ChecksummedChunkStore chunks = newStore();

    private ChecksummedChunkStore newStore() {
        return new ChecksummedChunkStore(memory, compression);
    }

    private byte[] read(long offset, int length) throws IOException {
        byte[] bytes = new byte[length];
        chunks.read(A, offset, Unpooled.wrappedBuffer(bytes).clear());
        return bytes;
    }

    @Test
    void writesByteVector() throws IOException {
        OpenChunk open = chunks.create(A);
        open.append(0, Unpooled.wrappedBuffer(new byte[] {1, 2, 3}));
        open.append(3, Unpooled.wrappedBuffer(new byte[] {4}));
        open.seal(4);
        assertThat(ByteBufUtil.hexDump(memory.file(A))).isEqualTo(VECTOR);
    }

    @Test
    void confinesEveryBitFlipToItsRecord() throws IOException {
        for (int bit = 0; bit < 4 * VECTOR.length(); bit++) {
            byte[] file = ByteBufUtil.decodeHexDump(VECTOR);
            file[bit / 8] ^= (byte) (1 << (bit % 8));
            memory.put(A, Unpooled.wrappedBuffer(file));
            chunks = newStore();
            int expected = bit / 8 < 25 ? 3 : bit / 8 < 48 ? 1 : 0;
            assertThat(lostBytes(new byte[] {1, 2, 3, 4})).as("bit %d", bit).isEqualTo(expected);
        }
    }

    @Test
    void rejectsContentOfAnotherChunkAndUnframedData() throws IOException {
        byte[] data = SeededBytes.of(1, 1_000);
        chunks.put(A, Unpooled.wrappedBuffer(data), List.of());
        chunks.put(B, Unpooled.wrappedBuffer(SeededBytes.of(2, 1_000)), List.of());
        memory.put(A, memory.file(B));
        assertThat(lostBytes(data)).isEqualTo(1_000);
        memory.put(A, Unpooled.wrappedBuffer(data));
        assertThat(lostBytes(data)).isEqualTo(1_000);
    }

    @Test
    void rejectsMergeOfCorruptSource() throws IOException {
        chunks.put(A, Unpooled.wrappedBuffer(new byte[100]), List.of());
        memory.file(A).setByte(50, 1);
        assertThatThrownBy(() -> chunks.merge(B, List.of(new ChunkSlice(A.name(), 100)), List.of()))
                .hasMessageContaining("checksum mismatch");
        assertThat(memory.files).doesNotContainKey(B);
    }

    @Test
    @Seeded
    void detectsRandomCorruptionAndRecoversAfterRestore() {
        byte[] all = SeededBytes.of(1, 900_000);
        Seeds.run(12, 400, seed -> {
            Random random = new Random(seed);
            memory.scatters = random.nextBoolean();
            byte[] data = Arrays.copyOf(all, 1 + random.nextInt(all.length));
            int maxWriteBytes = random.nextBoolean() ? 5_000 : all.length;
            OpenChunk open = chunks.create(A);
            for (int position = 0; position < data.length; ) {
                int count = Math.min(data.length - position, 1 + random.nextInt(maxWriteBytes));
                open.append(position, Unpooled.wrappedBuffer(data, position, count));
                position += count;
            }
            if (random.nextBoolean()) {
                open.seal(data.length);
            }
            if (random.nextBoolean()) {
                chunks = newStore();
            }
            byte[] intact = ByteBufUtil.getBytes(memory.file(A));
            int from = random.nextInt(intact.length);
            int count = 1 + random.nextInt(intact.length - from);
            switch (random.nextInt(3)) {
                case 0 -> memory.file(A).setZero(from, count);
                case 1 -> memory.file(A).setBytes(from, intact, 0, count);
                default -> memory.file(A).writerIndex(intact.length - count);
            }
            assertThat(lostBytes(data))
                    .isLessThanOrEqualTo(count + 2 * Math.min(maxWriteBytes, RecordFormat.BLOCK_BYTES));
            memory.put(A, Unpooled.wrappedBuffer(intact));
            assertThat(lostBytes(data)).isZero();
        });
    }

    @Test
    void readsLabelAndCompressedVectors() throws IOException {
        memory.put(A, Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(LABEL_VECTOR + COMPRESSED_VECTOR)));

        byte[] data = read(0, 2_000);
        List<ChunkLabel> labels = chunks.readLabels(A);

        assertThat(data).containsOnly(7);
        assertThat(labels).containsExactly(new ChunkLabel(0, 2_000, Unpooled.wrappedBuffer(new byte[] {9})));
        chunks.put(A, Unpooled.wrappedBuffer(data), labels);
        assertThat(ByteBufUtil.hexDump(memory.file(A))).startsWith(LABEL_VECTOR + "0105");
    }

    @ParameterizedTest
    @CsvSource({"true, true, true", "false, true, false", "true, false, false"})
    void compressesOnlyLabeledWritesThatThePolicyPermits(boolean isLabeled, boolean isPermitted, boolean shrinks)
            throws IOException {
        compression = CompressionPolicy.fixed(isPermitted);
        byte[] data = SeededBytes.compressible(1, 600_000);

        newStore().put(A, Unpooled.wrappedBuffer(data), isLabeled ? List.of(label(0, data.length)) : List.of());

        assertThat(memory.length(A) < data.length).isEqualTo(shrinks);
        assertThat(lostBytes(data)).isZero();
    }

    @Test
    @Seeded
    void confinesBitFlipsInMixedRecordsToOneBlock() {
        byte[] data = SeededBytes.compressible(1, 900_000);
        System.arraycopy(SeededBytes.of(2, 50_000), 0, data, 700_000, 50_000);
        Seeds.run(8, 200, seed -> {
            Random random = new Random(seed);
            memory.scatters = random.nextBoolean();
            List<ChunkLabel> labels = new ArrayList<>();
            OpenChunk open = chunks.create(A);
            for (int position = 0; position < data.length; ) {
                int count = Math.min(data.length - position, 1 + random.nextInt(2 << random.nextInt(19)));
                labels.add(label(position, count));
                open.append(
                        position,
                        Unpooled.wrappedBuffer(data, position, count),
                        new LogRanges(""),
                        List.of(label(position, count)));
                position += count;
            }
            if (random.nextBoolean()) {
                open.seal(data.length);
            }
            chunks = newStore();
            int from = random.nextInt(data.length);
            int to = from + 1 + random.nextInt(data.length - from);
            assertThat(Arrays.mismatch(read(from, to - from), Arrays.copyOfRange(data, from, to)))
                    .isEqualTo(-1);
            assertThat(chunks.readLabels(A)).isEqualTo(labels);

            ByteBuf file = memory.file(A);
            int flipped = random.nextInt(file.readableBytes());
            file.setByte(flipped, file.getByte(flipped) ^ (1 << random.nextInt(8)));
            assertThat(lostBytes(data)).isLessThanOrEqualTo(RecordFormat.BLOCK_BYTES);
            assertThat(chunks.readLabels(A)).isSubsetOf(labels).hasSizeGreaterThanOrEqualTo(labels.size() - 1);
        });
    }

    @Test
    void omitsLabelOfTornWrite() throws IOException {
        OpenChunk open = chunks.create(A);
        open.append(0, Unpooled.wrappedBuffer(new byte[10]), new LogRanges(""), List.of(label(0, 10)));
        open.append(10, Unpooled.wrappedBuffer(new byte[300_000]), new LogRanges(""), List.of(label(10, 300_000)));
        memory.file(A).writerIndex(memory.file(A).writerIndex() - 1);

        assertThat(chunks.readLabels(A)).containsExactly(label(0, 10));
    }

    @ParameterizedTest
    @ValueSource(ints = {-1, 0, 1_999, 2_001, RecordFormat.BLOCK_BYTES + 1, Integer.MAX_VALUE})
    void reportsWrongUncompressedLengthAsCorruptRange(int statedLength) {
        ByteBuf body = Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(COMPRESSED_VECTOR))
                .skipBytes(RecordFormat.HEADER_BYTES)
                .slice()
                .setInt(0, statedLength);
        memory.put(A, Unpooled.copiedBuffer(new RecordFormat(A).header(RecordFormat.COMPRESSED, 0, body), body));

        assertThatThrownBy(() -> read(0, 100))
                .isInstanceOfSatisfying(
                        StorageException.class,
                        e -> assertThat(e.corruptRangeStart()).isZero());
    }

    @Test
    void reportsUnknownRecordTypeAsNewerFormat() {
        ByteBuf body = Unpooled.wrappedBuffer(new byte[10]);
        memory.put(A, Unpooled.copiedBuffer(new RecordFormat(A).header(99, 0, body), body));

        assertThatThrownBy(() -> read(0, 1))
                .hasMessageContaining("upgrade")
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.isDamage()).isFalse());
    }

    @ParameterizedTest
    @CsvSource({"100000, 1", "3000000, 2"})
    void readsObjectWithAtMostTwoRequests(int size, int requests) throws IOException {
        newStore().put(A, Unpooled.wrappedBuffer(SeededBytes.compressible(1, size)), List.of(label(0, size)));

        read(size / 2, 1_000);

        assertThat(memory.reads).isEqualTo(requests);
    }

    @Test
    void measuresMinimumWriteSizeInStoredBytes() throws IOException {
        int minimum = 1 << 20;
        memory.traits = new StorageTraits(false, 1, minimum, true);
        byte[] data = SeededBytes.compressible(1, 20_000_000);
        chunks.put(B, Unpooled.wrappedBuffer(data), List.of());

        chunks.merge(A, List.of(new ChunkSlice(B.name(), data.length)), List.of(label(0, data.length)));

        assertThat(memory.writeSizes.subList(0, memory.writeSizes.size() - 1))
                .isNotEmpty()
                .allMatch(size -> size >= minimum);
        assertThat(lostBytes(data)).isZero();
    }

    /** Verifies all data outside the reported damaged ranges and returns the number of unreadable bytes. */
    private int lostBytes(byte[] data) throws IOException {
        int lost = 0;
        int to = data.length;
        for (int position = 0; position < data.length; ) {
            try {
                assertThat(Arrays.mismatch(read(position, to - position), Arrays.copyOfRange(data, position, to)))
                        .isEqualTo(-1);
            } catch (StorageException e) {
                assertThat(e.corruptRangeStart()).isBetween(0L, to - 1L);
                if (e.corruptRangeStart() > position) {
                    to = (int) e.corruptRangeStart();
                    continue;
                }
                to = (int) Math.min(data.length, e.corruptRangeEnd());
                assertThat(to).isGreaterThan(position);
                lost += to - position;
            }
            position = to;
            to = data.length;
        }
        return lost;
    }
}
