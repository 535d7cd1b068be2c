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
    private static final Manifest MANIFEST = new Manifest(
            11,
            new StoredFile("", "a/7-1.snapshot", 5, 0x01020304),
            List.of(new StoredFile("000009.sst", "a/3-8.sst", 1L << 33, -1)),
            Map.of("CURRENT", Unpooled.wrappedBuffer(new byte[] {0x4d})));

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
        assertThat(Manifest.decode(bytes())).isEqualTo(MANIFEST);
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
        ByteBuf newer = Unpooled.copiedBuffer(bytes()).setByte(4, 2);
        CRC32C crc = new CRC32C();
        crc.update(newer.nioBuffer(0, newer.writerIndex() - 4));
        newer.setInt(newer.writerIndex() - 4, (int) crc.getValue());
        assertThatThrownBy(() -> Manifest.decode(newer))
                .hasMessageContainingAll("unsupported format version 2", "newer format");
    }

    private static void assertRejected(ByteBuf bytes) {
        assertThatThrownBy(() -> Manifest.decode(bytes)).isInstanceOf(IllegalArgumentException.class);
    }
}
