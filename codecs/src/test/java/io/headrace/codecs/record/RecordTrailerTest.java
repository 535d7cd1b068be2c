/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.record.RecordTrailer.Decoded;
import io.headrace.codecs.record.RecordTrailer.Header;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

final class RecordTrailerTest {
    private static final HexFormat HEX = HexFormat.of();
    private static final byte[] EMPTY = {};
    private static final RecordTrailer FULL = new RecordTrailer(
            false,
            0x0102030405L,
            text("k"),
            List.of(new Header("a", text("1")), new Header("a", text("")), new Header("\u00e4", null)));

    /** Stored data depends on these bytes. The checksums were computed independently. */
    @Test
    void encodesToExpectedBytes() {
        assertVector(new RecordTrailer(false, 1, null, List.of()), "00" + "0000000000000001", "498eeba0");
        assertVector(
                new RecordTrailer(true, -1, text(""), List.of()), "03" + "ffffffffffffffff" + "00000000", "4a65ea9c");
        assertVector(
                FULL,
                "02" + "0000000102030405" + "000000016b" + "0001610000000131" + "00016100000000" + "0002c3a4ffffffff",
                "e10fc5e2");
    }

    private static void assertVector(RecordTrailer trailer, String metadata, String checksum) {
        String hex = metadata + HEX.toHexDigits(metadata.length() / 2) + checksum + "f8485201";
        assertThat(HEX.formatHex(trailer.encode())).isEqualTo(hex);
        assertThat(RecordTrailer.decode(ByteBuffer.wrap(HEX.parseHex(hex)))).isEqualTo(new Decoded(text(""), trailer));
    }

    @Test
    void removesOnlyTheOutermostTrailer() {
        byte[] inner = FULL.encode();
        RecordTrailer outer = new RecordTrailer(false, 7, null, List.of());
        assertThat(RecordTrailer.decode(concat(inner, outer.encode())))
                .isEqualTo(new Decoded(ByteBuffer.wrap(inner), outer));
    }

    @Test
    void readsOnlyBetweenPositionAndLimit() {
        ByteBuffer payload = concat("skip".getBytes(UTF_8), FULL.encode()).position(3);
        assertThat(RecordTrailer.decode(payload)).isEqualTo(new Decoded(text("p"), FULL));
        assertThat(payload.position()).isEqualTo(3);
        assertThat(RecordTrailer.decode(payload.position(5))).isNull();
    }

    @Test
    void rejectsEveryFlippedBitAndEveryTruncation() {
        byte[] valid = FULL.encode();
        for (int bit = 0; bit < valid.length * 8; bit++) {
            byte[] damaged = valid.clone();
            damaged[bit / 8] ^= (byte) (1 << (bit % 8));
            assertThat(RecordTrailer.decode(concat(new byte[300], damaged))).isNull();
        }
        for (int cut = 1; cut <= valid.length; cut++) {
            assertThat(RecordTrailer.decode(ByteBuffer.wrap(valid, cut, valid.length - cut)))
                    .isNull();
            assertThat(RecordTrailer.decode(ByteBuffer.wrap(valid, 0, valid.length - cut)))
                    .isNull();
        }
    }

    @Test
    void rejectsTombstoneWithValue() {
        assertThat(RecordTrailer.decode(concat(new byte[1], new RecordTrailer(true, 0, null, List.of()).encode())))
                .isNull();
    }

    @Test
    void enforcesLimitsInBothDirections() {
        List<Header> most = Collections.nCopies(RecordTrailer.MAX_HEADERS, new Header("", text("")));
        byte[] encoded = new RecordTrailer(false, 0, null, most).encode();
        assertThat(RecordTrailer.decode(ByteBuffer.wrap(encoded))).isNotNull();
        assertThat(RecordTrailer.decode(withFooter(new byte[9 + 6 * (RecordTrailer.MAX_HEADERS + 1)])))
                .isNull();

        List<Header> tooMany = Collections.nCopies(RecordTrailer.MAX_HEADERS + 1, new Header("", null));
        assertThatThrownBy(new RecordTrailer(false, 0, null, tooMany)::encode)
                .hasMessageContaining("number of headers must be at most 1024, got 1025");
        assertThatThrownBy(new RecordTrailer(false, 0, ByteBuffer.allocate(1 << 20), List.of())::encode)
                .hasMessageContaining("key and headers in bytes must be at most 1048576");
        assertThatThrownBy(new RecordTrailer(false, 0, null, List.of(new Header("n".repeat(65_536), null)))::encode)
                .hasMessageContaining("header name in bytes must be at most 65535");
    }

    @Test
    @Seeded
    void roundTripsRandomRecords() {
        Seeds.run(1, 1, seed -> {
            Random random = new Random(seed);
            for (int i = 0; i < 5_000; i++) {
                RecordTrailer trailer = randomTrailer(random);
                byte[] value =
                        trailer.isTombstone() ? EMPTY : Integer.toString(i).getBytes(UTF_8);
                assertThat(RecordTrailer.decode(concat(value, trailer.encode())))
                        .isEqualTo(new Decoded(ByteBuffer.wrap(value), trailer));
            }
        });
    }

    /** The checksum is recomputed after each mutation, so that the parser is reached. */
    @Test
    @Seeded
    void neverThrowsOnMutatedMetadata() {
        Seeds.run(1, 1, seed -> {
            Random random = new Random(seed);
            int rejected = 0;
            for (int i = 0; i < 50_000; i++) {
                byte[] encoded = randomTrailer(random).encode();
                byte[] metadata = Arrays.copyOf(encoded, Math.max(1, encoded.length - 12 - random.nextInt(3)));
                metadata[random.nextInt(metadata.length)] = (byte) random.nextInt();
                Decoded decoded = RecordTrailer.decode(withFooter(metadata));
                if (decoded == null) {
                    rejected++;
                } else {
                    assertThat(RecordTrailer.decode(
                                    ByteBuffer.wrap(decoded.trailer().encode())))
                            .isEqualTo(decoded);
                }
            }
            assertThat(rejected).isBetween(1_000, 49_000);
        });
    }

    private static ByteBuffer withFooter(byte[] metadata) {
        CRC32C crc = new CRC32C();
        crc.update(metadata);
        ByteBuffer footer = ByteBuffer.allocate(12).putInt(metadata.length).putInt((int) crc.getValue());
        return concat(metadata, footer.putInt(0xf8485201).array());
    }

    private static RecordTrailer randomTrailer(Random random) {
        List<Header> headers = new ArrayList<>();
        for (int i = random.nextInt(4); i > 0; i--) {
            headers.add(new Header("h".repeat(random.nextInt(3)), random.nextInt(4) == 0 ? null : randomBytes(random)));
        }
        return new RecordTrailer(
                random.nextBoolean(), random.nextLong(), random.nextBoolean() ? null : randomBytes(random), headers);
    }

    private static ByteBuffer randomBytes(Random random) {
        byte[] bytes = new byte[random.nextInt(6)];
        random.nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private static ByteBuffer concat(byte[] first, byte[] second) {
        return ByteBuffer.allocate(first.length + second.length)
                .put(first)
                .put(second)
                .flip();
    }

    private static ByteBuffer text(String text) {
        return ByteBuffer.wrap(text.getBytes(UTF_8));
    }
}
