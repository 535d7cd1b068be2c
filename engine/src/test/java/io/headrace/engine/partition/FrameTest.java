/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class FrameTest {
    /** A frame in format version 1: epoch 7, frame 42, one batch with the records "ab" (type 3) and "c" (type 4). */
    private static final String VERSION_1 = "4852465201000000" + "0000000000000007" + "000000000000002a"
            + "000000020000000f" + "%08x" + "030000000002" + "6162" + "040100000001" + "63";

    private record Text(int type, String text) implements LogRecord {
        @Override
        public int size() {
            return text.length();
        }

        @Override
        public void write(ByteBuf out) {
            out.writeCharSequence(text, StandardCharsets.US_ASCII);
        }
    }

    private static ByteBuf version1(int crc) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(VERSION_1.formatted(crc)));
    }

    private static final int CRC = 0x95926aeb;

    @Test
    void readsVersion1Format() {
        RecordingMachine machine = new RecordingMachine();
        FrameReplayer replay = new FrameReplayer(machine, 42);
        replay.begin(version1(CRC));
        replay.proceed();
        replay.finish();
        assertThat(machine.applied).containsExactly("3@42+42:ab", "4@42+50:c");
    }

    @Test
    void writesVersion1Format() {
        FrameCache cache = new FrameCache(
                UnpooledByteBufAllocator.DEFAULT,
                NodeBudget.UNLIMITED.newShare(2L * FrameCache.SLAB_BYTES),
                NodeBudget.UNLIMITED.newShare(0));
        FrameBuilder builder = new FrameBuilder(cache, 7, 42);
        builder.append(new Text(3, "ab"), 0);
        ByteBuf body = builder.append(new Text(4, "c"), 0);
        assertThat(builder.offsetOf(body)).isEqualTo(50);
        builder.endBatch();
        assertThat(ByteBufUtil.hexDump(builder.seal())).isEqualTo(VERSION_1.formatted(CRC));
        cache.release();
    }

    @Test
    void detectsCorruptionAndTruncationAtEveryByte() {
        int length = version1(CRC).readableBytes();
        for (int i = 0; i < length; i++) {
            ByteBuf corrupt = version1(CRC);
            corrupt.setByte(i, corrupt.getByte(i) ^ 0x10);
            assertCorrupt(corrupt);
            assertCorrupt(version1(CRC).slice(0, i));
        }
    }

    @Test
    void rejectsWrongFrameNumber() {
        assertThatThrownBy(() -> Frame.verify(version1(CRC), 43)).hasMessageContaining("unexpected frame number 42");
    }

    @Test
    void dropsIncompleteBatchOnNewEpoch() {
        FrameCache cache = new FrameCache(
                UnpooledByteBufAllocator.DEFAULT,
                NodeBudget.UNLIMITED.newShare(2L * FrameCache.SLAB_BYTES),
                NodeBudget.UNLIMITED.newShare(0));
        FrameBuilder builder = new FrameBuilder(cache, 1, 1);
        builder.append(new Text(3, "whole"), 0);
        builder.endBatch();
        builder.append(new Text(3, "torn"), 0);
        ByteBuf first = builder.seal();
        FrameBuilder nextOwner = new FrameBuilder(cache, 2, 2);
        nextOwner.append(FrameReplayer.EPOCH_START, 0, out -> {}, 0);
        nextOwner.endBatch();
        nextOwner.append(new Text(3, "after"), 0);
        nextOwner.endBatch();
        ByteBuf second = nextOwner.seal();

        RecordingMachine machine = new RecordingMachine();
        FrameReplayer replay = new FrameReplayer(machine, 1);
        replay.begin(first);
        replay.proceed();
        replay.begin(second);
        replay.proceed();
        replay.finish();
        assertThat(machine.applied).containsExactly("3@1+42:whole", "3@2+48:after");
        cache.release();
    }

    @Test
    void reportsUnknownVersionAsNewerFormatOnlyIfIntact() {
        ByteBuf frame = Unpooled.wrappedBuffer(new byte[Frame.HEADER_BYTES]);
        Frame.seal(frame, 7, 42, 0);
        assertCorrupt(frame.setByte(4, 2));
        CRC32C crc = new CRC32C();
        crc.update(frame.nioBuffer(0, 32));
        frame.setInt(32, (int) crc.getValue());
        assertThatThrownBy(() -> Frame.verify(frame, 42)).hasMessageContaining("newer format");
    }

    private static void assertCorrupt(ByteBuf frame) {
        assertThatThrownBy(() -> Frame.verify(frame, 42))
                .isInstanceOfSatisfying(
                        LogException.class, e -> assertThat(e.kind()).isEqualTo(LogException.Kind.CORRUPT));
    }

    private static final class RecordingMachine implements StateMachine<String, String> {
        final List<String> applied = new ArrayList<>();

        @Override
        public void apply(int type, ByteBuf body, long frame, int offset) {
            applied.add(type + "@" + frame + "+" + offset + ":" + body.toString(StandardCharsets.US_ASCII));
        }

        @Override
        public void execute(String command, ReplyTo<? super String> replyTo, Turn<String, String> turn) {}

        @Override
        public void snapshot(ByteBuf out) {}

        @Override
        public void restore(ByteBuf in) {}

        @Override
        public void recovered(Turn<String, String> turn) {}

        @Override
        public void tick(Turn<String, String> turn) {}

        @Override
        public long oldestFrame() {
            return Long.MAX_VALUE;
        }

        @Override
        public void lost(String reason) {}
    }
}
