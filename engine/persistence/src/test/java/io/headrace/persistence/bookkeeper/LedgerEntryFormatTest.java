/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.partition.Frame;
import io.headrace.tiering.compression.CompressionPolicy;
import io.headrace.tiering.compression.Compressor;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Random;
import java.util.zip.DataFormatException;
import org.junit.jupiter.api.Test;

class LedgerEntryFormatTest {
    /** The header for 2,048 zeros. Do not change: existing ledgers use this format. */
    private static final String HEADER = "48524652" + "02" + "00000800" + "a489834f";

    /** A Zstandard frame with one run-length block. */
    private static final String ZEROS = "28b52ffd" + "60" + "0007" + "034000" + "00";

    @Test
    void matchesByteVector() throws DataFormatException {
        assertThat(decode(HexFormat.of().parseHex(HEADER + ZEROS))).isEqualTo(new byte[2_048]);
        assertThat(HexFormat.of().formatHex(encode(new byte[2_048]))).startsWith(HEADER + "28b52ffd");
    }

    @Test
    void keepsIncompressibleFrameUnchanged() throws DataFormatException {
        byte[] frame = new byte[4_096];
        new Random(1).nextBytes(frame);
        ByteBuffer.wrap(frame).putInt(0x48524652).put((byte) 1);
        assertThat(encode(frame)).isEqualTo(frame);
        assertThat(decode(frame)).isEqualTo(frame);
    }

    @Test
    void rejectsEntryThatExpandsBeyondFrameLimit() {
        byte[] entry = encode(new byte[Frame.MAX_BYTES + 1]);
        assertThatThrownBy(() -> decode(entry)).hasMessageContaining("1048577 is not between 1 and 1048576");
        ByteBuffer.wrap(entry).putInt(5, 1_000);
        assertThatThrownBy(() -> decode(entry)).isInstanceOf(DataFormatException.class);
    }

    @Test
    void neverReturnsWrongFrameForMutatedBody() {
        Random random = new Random(1);
        byte[] frame = random.ints(2_000, 0, 50).boxed().toList().toString().getBytes(StandardCharsets.UTF_8);
        byte[] intact = encode(frame);
        int rejected = 0;
        for (int i = 0; i < 2_000; i++) {
            byte[] entry = Arrays.copyOf(intact, i % 4 == 0 ? random.nextInt(6, 2 * intact.length) : intact.length);
            entry[random.nextInt(5, entry.length)] ^= (byte) random.nextInt(1, 256);
            try {
                assertThat(decode(entry)).isEqualTo(frame);
            } catch (DataFormatException e) {
                rejected++;
            }
        }
        assertThat(rejected).isGreaterThan(1_900);
    }

    private static byte[] encode(byte[] frame) {
        return drain(
                LedgerEntryFormat.encode(Unpooled.wrappedBuffer(frame), new Compressor(CompressionPolicy.fixed(true))));
    }

    /** As in a response from a bookie, other bytes precede the entry. */
    private static byte[] decode(byte[] entry) throws DataFormatException {
        return drain(LedgerEntryFormat.decode(
                Unpooled.buffer().writeLong(-1).writeBytes(entry).skipBytes(Long.BYTES)));
    }

    private static byte[] drain(ByteBuf buffer) {
        byte[] bytes = ByteBufUtil.getBytes(buffer);
        buffer.release();
        return bytes;
    }
}
