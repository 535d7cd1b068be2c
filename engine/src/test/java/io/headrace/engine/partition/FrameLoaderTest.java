/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class FrameLoaderTest {
    private static final int MIB = 1 << 20;
    private static final int EPOCH_BYTE = 8;
    private static final int NUMBER_BYTE = 16;

    private final FrameCache cache = new FrameCache(
            UnpooledByteBufAllocator.DEFAULT,
            NodeBudget.UNLIMITED.newShare(2L * FrameCache.SLAB_BYTES),
            NodeBudget.UNLIMITED.newShare(64 * MIB));
    private final Log log = new Log();
    private final List<Throwable> fatalErrors = new ArrayList<>();
    private final List<String> notifications = new ArrayList<>();
    private long oldestNeeded = 1;
    private final FrameLoader loader = new FrameLoader("p", log, cache, () -> oldestNeeded, fatalErrors::add);

    @AfterEach
    void release() {
        cache.release();
    }

    @Test
    void sharesInFlightReadBetweenWaiters() {
        loader.prefetch(5, 4 * MIB);
        loader.load(5, waiter("a"));
        loader.load(5, waiter("b"));
        assertThat(log.pendingReads()).containsExactly("5+4");
        log.completeRead(0, 3);
        assertThat(notifications).containsExactly("a", "b");
        assertThat(LongStream.range(1, 10).filter(frame -> cache.get(frame) != null))
                .containsExactly(5L, 6L, 7L);
    }

    @Test
    void doesNotRereadCachedFrames() {
        loader.prefetch(5, 4 * MIB);
        log.completeRead(0, 2);
        loader.load(6, waiter("a"));
        assertThat(notifications).containsExactly("a");
        loader.prefetch(5, 4 * MIB);
        assertThat(log.pendingReads()).isEmpty();
    }

    @Test
    void limitsInFlightBytes() {
        loader.prefetch(10, 4 * MIB);
        loader.prefetch(20, 4 * MIB);
        loader.prefetch(30, 4 * MIB);
        loader.load(40, waiter("a"));
        assertThat(log.pendingReads()).containsExactly("10+4", "20+4");
        log.completeRead(1, 1);
        assertThat(log.pendingReads()).containsExactly("10+4", "30+4");
        log.completeRead(0, 1);
        log.completeRead(0, 1);
        assertThat(log.pendingReads()).containsExactly("40+1");
        log.completeRead(0, 1);
        assertThat(notifications).containsExactly("a");
    }

    @Test
    void toleratesTruncationDuringRead() {
        loader.prefetch(5, MIB);
        loader.load(5, waiter("a"));
        oldestNeeded = 6;
        log.fail(0);
        assertThat(notifications).containsExactly("a");
        assertThat(fatalErrors).isEmpty();
    }

    @Test
    void failsOnlyWaitersOfUnreadableFrame() {
        loader.load(5, waiter("a"));
        loader.load(6, waiter("b"));
        log.fail(0);
        log.fail(0);
        assertThat(log.pendingReads()).as("single-frame retries").containsExactly("5+0", "6+0");
        log.fail(1);
        assertThat(notifications).containsExactly("b: cannot read log frame 6");
        log.completeRead(0, 1);
        assertThat(notifications).endsWith("a");
        loader.load(6, waiter("c"));
        log.completeRead(0, 1);
        assertThat(notifications).endsWith("c");
    }

    @Test
    void rejectsCorruptFrameFromLogWithoutChecksums() {
        loader.load(5, waiter("a"));
        log.corruptByte = EPOCH_BYTE;
        log.completeRead(0, 1);
        log.completeRead(0, 1);
        assertThat(notifications).containsExactly("a: cannot read log frame 5");
    }

    @Test
    void checksOnlyHeaderIfLogVerifiesChecksums() {
        log.verifiesChecksums = true;
        loader.load(5, waiter("a"));
        log.corruptByte = EPOCH_BYTE;
        log.completeRead(0, 1);
        loader.load(6, waiter("b"));
        log.corruptByte = NUMBER_BYTE;
        log.completeRead(0, 1);
        log.completeRead(0, 1);
        assertThat(notifications).containsExactly("a", "b: cannot read log frame 6");
    }

    @Test
    void failsPartitionWhenFenced() {
        loader.load(5, waiter("a"));
        LogException fenced = new LogException(LogException.Kind.FENCED, "fenced by another owner");
        log.fail(0, fenced);
        assertThat(fatalErrors).containsExactly(fenced);
    }

    @Test
    void failsWaitersOnClose() {
        loader.prefetch(5, MIB);
        loader.load(5, waiter("a"));
        loader.close("over");
        assertThat(notifications).containsExactly("a: over");
        log.completeRead(0, 1);
        assertThat(cache.get(5)).isNull();
    }

    private FrameLoader.Waiter waiter(String name) {
        return new FrameLoader.Waiter() {
            @Override
            public void onLoaded() {
                notifications.add(name);
            }

            @Override
            public void onFailure(String reason) {
                notifications.add(name + ": " + reason);
            }
        };
    }

    /** A stub log whose reads are completed manually, with empty frames. */
    private static final class Log extends StubPartitionLog {
        private record Read(long frame, int bytes, Callback<List<ByteBuf>> callback) {}

        private final List<Read> reads = new ArrayList<>();
        boolean verifiesChecksums;

        /** The index of a byte to overwrite in each frame, or -1. */
        int corruptByte = -1;

        @Override
        public boolean verifiesChecksums() {
            return verifiesChecksums;
        }

        /** Returns the first frame and the size in MiB of each pending read. */
        List<String> pendingReads() {
            return reads.stream()
                    .map(read -> read.frame() + "+" + read.bytes() / MIB)
                    .toList();
        }

        void completeRead(int index, int frames) {
            Read read = reads.remove(index);
            List<ByteBuf> found = new ArrayList<>();
            for (int i = 0; i < frames; i++) {
                ByteBuf frame = UnpooledByteBufAllocator.DEFAULT
                        .heapBuffer(Frame.HEADER_BYTES)
                        .writeZero(Frame.HEADER_BYTES);
                Frame.seal(frame, 1, read.frame() + i, 0);
                found.add(corruptByte < 0 ? frame : frame.setByte(corruptByte, 1));
            }
            read.callback().done(found);
        }

        void fail(int index) {
            fail(index, new LogException(LogException.Kind.CORRUPT, "frame not found"));
        }

        void fail(int index, LogException cause) {
            reads.remove(index).callback().failed(cause);
        }

        @Override
        public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
            reads.add(new Read(frame, maxBytes, read));
        }
    }
}
