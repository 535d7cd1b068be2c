/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.record.RecordTrailer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class EventScannerTest {
    private static final String PREFIX = "68656164726163652e";

    @ParameterizedTest
    @CsvSource({
        "'', 0, , false",
        "0000000000000000 0000000000000001 ff, 2, , false",
        "00000000000000, 0, byte 0 has no valid header, false",
        "0000000100000000, 0, byte 0 has no valid header, false",
        "0000000000000000 00000000ffffffff, 1, byte 8 has no valid header, false",
        "000000007ffffff8, 0, byte 0 has no valid header, false",
        "0000000000000002 ff, 0, byte 0 announces 2 bytes, false",
        // The prefix as a header name, in a value, and before a footer whose length exceeds the event.
        "0000000000000024 000000000000000001 0009" + PREFIX + "ffffffff 00000018 00000000 f8485201, 1, , true",
        "000000000000001e" + PREFIX + "000000000000000001 00000009 00000000 f8485201, 1, , false",
        "0000000000000024 000000000000000001 0009" + PREFIX + "ffffffff 00000019 00000000 f8485201, 1, , false"
    })
    void judgesVectorInPiecesOfAnySize(String hex, int events, String problem, boolean isReserved) {
        byte[] bytes = HexFormat.of().parseHex(hex.replace(" ", ""));
        for (int size = 1; size <= bytes.length + 1; size++) {
            EventScanner scanner = scan(Unpooled.wrappedBuffer(bytes), size);
            assertThat(scanner.eventCount()).isEqualTo(events);
            assertThat(String.valueOf(scanner.framingProblem())).contains(String.valueOf(problem));
            assertThat(scanner.metadataProblem() != null).isEqualTo(isReserved);
        }
    }

    @Test
    void findsReservedHeaderAtStartOfLargestMetadata() {
        ByteBuf event = Unpooled.buffer();
        var header = new RecordTrailer.Header("headrace.", ByteBuffer.allocate(RecordTrailer.MAX_METADATA_BYTES - 24));
        EventFrames.write(event, new byte[100], new RecordTrailer(false, 1, null, List.of(header)).encode());
        assertThat(scan(event, 120).metadataProblem()).isNotNull();
    }

    @Test
    void agreesWithDecoderOnMutatedMetadata() {
        Random random = new Random(1);
        List<String> texts = List.of("", "a", "headrace", "hheadrace.", "headrace.x");
        for (int round = 0; round < 20_000; round++) {
            List<String> drawn =
                    random.ints(4, 0, texts.size()).mapToObj(texts::get).toList();
            byte[] trailer = new RecordTrailer(
                            false,
                            1,
                            random.nextBoolean() ? null : UTF_8.encode(drawn.get(0)),
                            List.of(
                                    new RecordTrailer.Header(drawn.get(1), UTF_8.encode(drawn.get(2))),
                                    new RecordTrailer.Header(drawn.get(3), null)))
                    .encode();
            int length = trailer.length - RecordTrailer.FOOTER_BYTES;
            trailer[random.nextInt(trailer.length)] += (byte) random.nextInt(-3, 4);
            CRC32C checksum = new CRC32C();
            checksum.update(trailer, 0, length);
            RecordTrailer.Decoded decoded = RecordTrailer.decode(
                    ByteBuffer.wrap(trailer).putInt(length + Integer.BYTES, (int) checksum.getValue()));
            ByteBuf event = Unpooled.buffer();
            EventFrames.write(event, trailer);

            boolean isFoundWhole = scan(event, Integer.MAX_VALUE).metadataProblem() != null;
            boolean isFoundSplit =
                    scan(event, 1 + random.nextInt(trailer.length)).metadataProblem() != null;
            if (decoded != null) {
                boolean isReserved = decoded.trailer().headers().stream()
                        .anyMatch(header -> header.name().startsWith("headrace."));
                assertThat(isFoundWhole).as("round %d", round).isEqualTo(isReserved);
                assertThat(isFoundSplit || !isReserved).as("round %d", round).isTrue();
            }
        }
    }

    private static EventScanner scan(ByteBuf bytes, int pieceBytes) {
        EventScanner scanner = new EventScanner(true);
        for (ByteBuf rest = bytes.duplicate(); rest.isReadable(); ) {
            scanner.scan(rest.readSlice(Math.min(pieceBytes, rest.readableBytes())));
        }
        return scanner;
    }
}
