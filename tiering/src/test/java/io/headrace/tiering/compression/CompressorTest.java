/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.compression;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.SeededBytes;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import java.util.Objects;
import java.util.Random;
import java.util.zip.DataFormatException;
import org.junit.jupiter.api.Test;

final class CompressorTest {
    private static final int SIZE = 64 << 10;

    private final ByteBuf text = Unpooled.wrappedBuffer(SeededBytes.compressible(1, SIZE));
    private final ByteBuf noise = Unpooled.wrappedBuffer(SeededBytes.of(1, SIZE));
    private boolean isPermitted = true;
    private final CompressionPolicy policy = new CompressionPolicy(bytes -> isPermitted);
    private final Compressor compressor = new Compressor(policy);

    private boolean compresses(ByteBuf data) {
        ByteBuf body = compressor.compress(data);
        return body != null && body.release();
    }

    @Test
    void backsOffAfterIncompressibleData() {
        assertThat(compresses(noise)).isFalse();
        for (int i = 0; i < Compressor.BACKOFF_FACTOR; i++) {
            assertThat(compresses(text)).isFalse();
        }
        assertThat(policy.outputBytes()).isEqualTo(policy.inputBytes());

        assertThat(compresses(text)).isTrue();
        assertThat(policy.inputBytes() - policy.outputBytes()).isBetween(SIZE / 2L, (long) SIZE);
    }

    @Test
    void skipsSmallInputWithoutBackingOff() {
        assertThat(compresses(text.slice(0, Compressor.MIN_BYTES - 1))).isFalse();
        assertThat(compresses(text.slice(0, Compressor.MIN_BYTES))).isTrue();
    }

    @Test
    void finishesSampledWriteAfterPermissionEnds() {
        assertThat(compressor.expectsToHalve(text)).isTrue();
        isPermitted = false;

        assertThat(compresses(text.slice(0, SIZE / 2))).isTrue();
        assertThat(compresses(text.slice(SIZE / 2, SIZE / 2))).isTrue();
        assertThat(compresses(text)).isFalse();
        assertThat(compressor.expectsToHalve(text)).isFalse();
    }

    @Test
    void decodesMutatedBodyToOriginalDataOrRejectsIt() {
        ByteBuf body = Objects.requireNonNull(compressor.compress(text));
        byte[] intact = ByteBufUtil.getBytes(body);
        body.release();
        Random random = new Random(1);
        for (int i = 0; i < 2_000; i++) {
            byte[] mutated = Arrays.copyOf(intact, i % 4 == 0 ? 1 + random.nextInt(intact.length) : intact.length);
            mutated[random.nextInt(i % 2 == 0 ? mutated.length : 20)] = (byte) random.nextInt();
            ByteBuf data = Unpooled.wrappedBuffer(new byte[SIZE]).clear();
            try {
                CompressedBody.decode(Unpooled.wrappedBuffer(mutated), data);
                assertThat(data.equals(text)).isTrue();
            } catch (DataFormatException e) {
                assertThat(data.isReadable()).isFalse();
            }
        }
    }
}
