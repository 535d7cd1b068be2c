/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.record;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.headrace.tiering.ChunkName;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests the encoding of references records and of contents records with file usage. */
class ReferenceRecordTest {
    // Both vectors were computed independently of the encoder.
    private static final String REFERENCES = "01030000000000000000000000286e2b247e36812ce7"
            + "11223344556677880000020000000003f130f21efffffffffffffffe000000070000000195e7c44e";
    private static final String CONTENTS = "010400000000000000040000002c4897c049ec8bcd8a"
            + "000000000000000011223344556677880000000000000003fffffffffffffffe000000000000000100000042";

    private final RecordFormat format = new RecordFormat(ChunkName.of("a.rec"));
    private final List<RangeReference> ranges = List.of(
            RangeReference.of(0, 0x1122334455667788L, 512, Unpooled.wrappedBuffer(new byte[] {1, 2, 3})),
            RangeReference.of(3, -2, 7, Unpooled.wrappedBuffer(new byte[] {4})));

    @Test
    void encodesAndDecodesReferencesVector() {
        ByteBuf body = RecordFormat.encodeReferences(ranges);
        ByteBuf record = Unpooled.copiedBuffer(format.header(RecordFormat.REFERENCES, 0, body), body);

        assertThat(ByteBufUtil.hexDump(record)).isEqualTo(REFERENCES);
        assertThat(decodeReferences(bytes(REFERENCES))).isEqualTo(ranges);
    }

    @Test
    void encodesAndDecodesContentsVector() {
        BlockIndex index = new BlockIndex();
        index.add(0, 40, 0, 4);
        BlockIndex.Contents decoded = Objects.requireNonNull(BlockIndex.decode(format, bytes(CONTENTS), 62));

        assertThat(ByteBufUtil.hexDump(index.encode(format, FileUsage.NONE.plus(ranges, 0))))
                .isEqualTo(CONTENTS);
        assertThat(ByteBufUtil.hexDump(decoded.index().encode(format, decoded.usage())))
                .isEqualTo(CONTENTS);
        assertThat(decoded.usage().bytes(decoded.usage().indexOf(-2))).isOne();
    }

    @Test
    void rejectsEveryBitFlip() {
        for (int bit = 0; bit < 4 * REFERENCES.length(); bit++) {
            assertThat(decodeReferences(flip(REFERENCES, bit)))
                    .as("bit %d", bit)
                    .isEmpty();
        }
        for (int bit = 0; bit < 4 * CONTENTS.length(); bit++) {
            assertThat(BlockIndex.decode(format, flip(CONTENTS, bit), 62))
                    .as("bit %d", bit)
                    .isNull();
        }
    }

    @Test
    @Seeded
    void acceptsOnlyConsistentRecordsAmongRandomOnesWithValidChecksums() {
        Seeds.run(1, 1, seed -> {
            int[] values = {0, 1, 2, 100, -1, RecordFormat.BLOCK_BYTES - 1, Integer.MAX_VALUE, Integer.MIN_VALUE};
            Random random = new Random(seed);
            int accepted = 0;
            for (int i = 0; i < 10_000; i++) {
                ByteBuf body = Unpooled.copyInt(random.ints(1 + random.nextInt(12), 0, values.length)
                        .map(index -> values[index])
                        .toArray());
                long offset = values[random.nextInt(values.length)];
                for (RangeReference range : decodeReferences(encode(RecordFormat.REFERENCES, offset, body))) {
                    assertThat(range.position()).isNotNegative();
                    assertThat(range.length()).isPositive();
                    assertThat((range.end() - 1) / RecordFormat.BLOCK_BYTES)
                            .isEqualTo(offset / RecordFormat.BLOCK_BYTES);
                    accepted++;
                }
                BlockIndex.Contents contents =
                        BlockIndex.decode(format, encode(RecordFormat.CONTENTS_WITH_USAGE, offset, body), 0);
                if (contents != null) {
                    assertThat(contents.index().encode(format, contents.usage()).readableBytes())
                            .isEqualTo(RecordFormat.HEADER_BYTES + body.readableBytes());
                }
                body.release();
            }
            assertThat(accepted).isPositive();
        });
    }

    private ByteBuf encode(int type, long offset, ByteBuf body) {
        return Unpooled.copiedBuffer(format.header(type, offset, body), body);
    }

    private List<RangeReference> decodeReferences(ByteBuf record) {
        RecordFormat.Header header = format.parse(record, 0);
        return header == null ? List.of() : RecordFormat.decodeReferences(header, record, RecordFormat.HEADER_BYTES);
    }

    private static ByteBuf flip(String hex, int bit) {
        ByteBuf bytes = bytes(hex);
        return bytes.setByte(bit / 8, bytes.getByte(bit / 8) ^ (1 << (bit % 8)));
    }

    private static ByteBuf bytes(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex));
    }
}
