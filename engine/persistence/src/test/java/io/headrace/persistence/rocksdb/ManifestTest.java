/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class ManifestTest {
    private static final ManifestChunk MANIFEST = new ManifestChunk(
            new Manifest(
                    11,
                    new StoredFile("", "a/7-1.snapshot", 5, 0x01020304),
                    List.of(new StoredFile("000009.sst", "a/3-8.sst", 1L << 33, -1)),
                    Map.of("CURRENT", Unpooled.wrappedBuffer(new byte[] {0x4d}))),
            Map.of());

    /** This encoding must remain readable by all future versions. */
    private static final String BYTES = "48524350" + "01" + "000000000000000b"
            + "0000" + "000e612f372d312e736e617073686f74" + "0000000000000005" + "01020304"
            + "00000001" + "000a3030303030392e737374" + "0009612f332d382e737374" + "0000000200000000" + "ffffffff"
            + "00000001" + "000743555252454e54" + "000000014d" + "9b615051";

    private static ByteBuf bytes() {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(BYTES));
    }

    @Test
    void encodesVersion1Format() {
        assertThat(ByteBufUtil.hexDump(MANIFEST.encode())).isEqualTo(BYTES);
    }

    @Test
    void decodesVersion1Format() {
        assertThat(ManifestChunk.decode(bytes())).isEqualTo(MANIFEST);
    }

    @Test
    void encodesAndDecodesEmbeddedFilesAsVersion2() {
        ManifestChunk chunk = new ManifestChunk(
                new Manifest(11, new StoredFile("", "", 1, 7), List.of(new StoredFile("t", "", 2, 8)), Map.of()),
                Map.of("", Unpooled.wrappedBuffer(new byte[] {10}), "t", Unpooled.wrappedBuffer(new byte[] {11, 12})));

        assertThat(ByteBufUtil.hexDump(chunk.encode()))
                .isEqualTo("4852435002000000000000000b" + "00000000000000000000000100000007" + "00000001"
                        + "0001740000000000000000000200000008" + "00000000" + "0a0b0c" + "1d2e55b5");
        assertThat(ManifestChunk.decode(chunk.encode())).isEqualTo(chunk);
    }

    @Test
    void detectsTruncationAndBitFlips() {
        for (int length = 0; length < bytes().readableBytes(); length++) {
            assertRejected(bytes().slice(0, length));
        }
        for (int bit = 0; bit < bytes().readableBytes() * 8; bit++) {
            ByteBuf corrupt = Unpooled.copiedBuffer(bytes());
            corrupt.setByte(bit / 8, corrupt.getByte(bit / 8) ^ (1 << (bit % 8)));
            assertRejected(corrupt);
        }
    }

    @Test
    void rejectsNewerFormatVersion() {
        ByteBuf newer = Unpooled.copiedBuffer(bytes()).setByte(4, 3);
        CRC32C crc = new CRC32C();
        crc.update(newer.nioBuffer(0, newer.writerIndex() - 4));
        newer.setInt(newer.writerIndex() - 4, (int) crc.getValue());
        assertThatThrownBy(() -> ManifestChunk.decode(newer))
                .hasMessageContainingAll("unsupported format version 3", "newer format");
    }

    private static void assertRejected(ByteBuf bytes) {
        assertThatThrownBy(() -> ManifestChunk.decode(bytes)).isInstanceOf(IllegalArgumentException.class);
    }
}
