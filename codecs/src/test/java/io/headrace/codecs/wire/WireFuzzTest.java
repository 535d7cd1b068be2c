/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Verifies that arbitrary input yields either a command or a {@link WireFormatException}. */
class WireFuzzTest {
    private static final int INPUTS = 10_000;
    private static final int[] BOUNDARY_VALUES = {
        0, 1, -1, 7, 8, 9, 0xFFFF, 0x10000, 0xFFFFFF, 0x1000000, Integer.MAX_VALUE, Integer.MIN_VALUE, 0x7FFFFFF8
    };

    private static final List<byte[]> FRAMES = WireTestVectors.frames();

    static LongStream seeds() {
        return Seeds.select(1, 30);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void decodesOrRejectsMutatedFrames(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        FrameChecker checker = new FrameChecker(seed, WireFuzzTest::assertRoundTrip);
        for (int i = 0; i < INPUTS; i++) {
            byte[] frame = mutate(FRAMES.get(random.nextInt(FRAMES.size())), random);
            checker.check(type(frame, random), Arrays.copyOfRange(frame, FrameHeader.BYTES, frame.length));
        }
        // Both outcomes must be frequent enough to be exercised.
        assertThat(checker.accepted()).isGreaterThan(INPUTS / 20);
        assertThat(checker.rejected()).isGreaterThan(INPUTS / 20);
    }

    @ParameterizedTest
    @MethodSource("seeds")
    @Seeded
    void assemblesOrRejectsMutatedAppends(long seed) {
        List<byte[]> appendFrames = FRAMES.stream()
                .filter(f -> List.of(1, 3, 4, 5, 89, -1)
                        .contains(Unpooled.wrappedBuffer(f).readInt()))
                .toList();
        SplittableRandom random = new SplittableRandom(seed);
        Session session = new Session();
        FrameChecker checker = new FrameChecker(seed, session::accept);
        for (int i = 0; i < INPUTS; i++) {
            byte[] frame = appendFrames.get(random.nextInt(appendFrames.size()));
            frame = random.nextInt(4) == 0 ? mutate(frame, random) : frame;
            checker.check(
                    Unpooled.wrappedBuffer(frame).readInt(),
                    Arrays.copyOfRange(frame, FrameHeader.BYTES, frame.length));
        }
        assertThat(session.appends).isGreaterThan(INPUTS / 50);
        assertThat(checker.rejected()).isGreaterThan(INPUTS / 20);
    }

    @Test
    void validatesAllCountsAndLengths() {
        FrameChecker checker = new FrameChecker(0, WireFuzzTest::assertRoundTrip);
        for (byte[] frame : FRAMES) {
            int type = Unpooled.wrappedBuffer(frame).readInt();
            for (int index = FrameHeader.BYTES; index + 4 <= frame.length; index++) {
                for (int value : BOUNDARY_VALUES) {
                    byte[] bytes = frame.clone();
                    Unpooled.wrappedBuffer(bytes).setInt(index, value);
                    checker.check(type, Arrays.copyOfRange(bytes, FrameHeader.BYTES, bytes.length));
                }
            }
        }
        assertThat(checker.rejected()).isPositive();
    }

    @Test
    void decodesOrRejectsTruncatedFrames() {
        FrameChecker checker = new FrameChecker(0, WireFuzzTest::assertRoundTrip);
        for (byte[] frame : FRAMES) {
            int type = Unpooled.wrappedBuffer(frame).readInt();
            for (int end = FrameHeader.BYTES; end <= frame.length; end++) {
                checker.check(type, Arrays.copyOfRange(frame, FrameHeader.BYTES, end));
            }
        }
        assertThat(checker.accepted()).isGreaterThan(FRAMES.size());
    }

    /** The other tests are meaningful only if the checker detects violations. */
    @Test
    void detectsMisbehavingDecoder() {
        byte[] bytes = {1, 2, 3};
        List<byte[]> allocations = new ArrayList<>();
        assertThatThrownBy(() -> new FrameChecker(42, (type, payload) -> payload.getLong(0)).check(9, bytes))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("seed 42: type 9 with payload 010203 throws")
                .hasCauseInstanceOf(IndexOutOfBoundsException.class);
        assertThatThrownBy(() ->
                        new FrameChecker(42, (type, payload) -> allocations.add(new byte[1 << 20])).check(9, bytes))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("allocates");
        assertThatThrownBy(() -> new FrameChecker(42, (type, payload) -> payload.retain()).check(9, bytes))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("reference count of 2");
        assertThat(allocations).isNotEmpty();
    }

    /** Verifies that a decoded command survives an encode and decode round trip. */
    private static void assertRoundTrip(int type, ByteBuf payload) {
        WireCommand command = WireDecoder.decode(type, payload);
        ByteBuf out = Unpooled.buffer(64);
        WireEncoder.encode(command, out);
        if (!command.equals(WireTestVectors.decode(out))) {
            throw new IllegalStateException(command + " changed during the round trip");
        }
    }

    /** Simulates a connection that is reopened after each protocol error. */
    private static final class Session {
        private AppendStream stream = new AppendStream();
        private int appends;

        private void accept(int type, ByteBuf payload) {
            try {
                if (WireDecoder.decode(type, payload) instanceof AppendCommand command
                        && stream.accept(command) != null) {
                    appends++;
                }
            } catch (WireFormatException e) {
                stream = new AppendStream();
                throw e;
            }
        }
    }

    private static int type(byte[] frame, SplittableRandom random) {
        return random.nextInt(50) == 0
                ? random.nextInt(-130, 130)
                : Unpooled.wrappedBuffer(frame).readInt();
    }

    /** Returns a copy of the frame with an intact header and a randomly mutated payload. */
    private static byte[] mutate(byte[] original, SplittableRandom random) {
        byte[] frame = original.clone();
        int length = frame.length - FrameHeader.BYTES;
        int index = FrameHeader.BYTES + (length == 0 ? 0 : random.nextInt(length));
        switch (random.nextInt(6)) {
            case 0 -> frame = Arrays.copyOf(frame, index);
            case 1 -> frame = Arrays.copyOf(frame, frame.length + random.nextInt(40));
            case 2 -> {
                for (int i = random.nextInt(4); i >= 0 && length > 0; i--) {
                    frame[FrameHeader.BYTES + random.nextInt(length)] ^= (byte) (1 << random.nextInt(8));
                }
            }
            case 3 -> {
                if (index + 4 <= frame.length) {
                    Unpooled.wrappedBuffer(frame)
                            .setInt(index, BOUNDARY_VALUES[random.nextInt(BOUNDARY_VALUES.length)]);
                }
            }
            case 4 -> {
                byte[] other = FRAMES.get(random.nextInt(FRAMES.size()));
                int count = Math.min(frame.length - index, other.length);
                System.arraycopy(other, random.nextInt(other.length - count + 1), frame, index, count);
            }
            default -> {
                byte[] noise = new byte[random.nextInt(100)];
                random.nextBytes(noise);
                frame = Arrays.copyOf(frame, FrameHeader.BYTES + noise.length);
                System.arraycopy(noise, 0, frame, FrameHeader.BYTES, noise.length);
            }
        }
        return frame;
    }
}
