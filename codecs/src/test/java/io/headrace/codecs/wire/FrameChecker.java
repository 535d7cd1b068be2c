/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import com.sun.management.ThreadMXBean;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.lang.management.ManagementFactory;
import org.jspecify.annotations.Nullable;

/**
 * Asserts that a decoder either succeeds or throws {@link WireFormatException}, allocates in proportion to its input,
 * and does not change the input's reference count.
 */
final class FrameChecker {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();

    /** Decoded objects, especially short strings, are larger than their encoding. */
    private static final int MAX_ALLOCATION_RATIO = 40;

    private static final long BASE_ALLOCATION_BYTES = 64 << 10;

    private final long seed;
    private final Decoder decoder;
    private int accepted;
    private int rejected;

    interface Decoder {
        void decode(int type, ByteBuf payload);
    }

    FrameChecker(long seed, Decoder decoder) {
        this.seed = seed;
        this.decoder = decoder;
    }

    /** Returns the number of inputs decoded successfully. */
    int accepted() {
        return accepted;
    }

    /** Returns the number of inputs that caused a {@link WireFormatException}. */
    int rejected() {
        return rejected;
    }

    void check(int type, byte[] bytes) {
        long limit = BASE_ALLOCATION_BYTES + (long) MAX_ALLOCATION_RATIO * bytes.length;
        long allocated = decode(type, bytes);
        // Retry, because the JVM itself allocates when code runs for the first time.
        for (int i = 0; i < 2 && allocated > limit; i++) {
            allocated = decode(type, bytes);
        }
        if (allocated > limit) {
            throw failure("allocates " + allocated + " bytes for " + bytes.length + " input bytes", type, bytes, null);
        }
    }

    private long decode(int type, byte[] bytes) {
        ByteBuf payload = Unpooled.wrappedBuffer(bytes);
        long before = THREADS.getCurrentThreadAllocatedBytes();
        try {
            decoder.decode(type, payload);
            accepted++;
        } catch (WireFormatException e) {
            rejected++;
        } catch (Throwable e) {
            throw failure("throws " + e, type, bytes, e);
        }
        long allocated = THREADS.getCurrentThreadAllocatedBytes() - before;
        if (payload.refCnt() != 1) {
            throw failure("leaves a reference count of " + payload.refCnt(), type, bytes, null);
        }
        return allocated;
    }

    private AssertionError failure(String problem, int type, byte[] bytes, @Nullable Throwable cause) {
        return new AssertionError(
                "seed " + seed + ": type " + type + " with payload "
                        + ByteBufUtil.hexDump(bytes, 0, Math.min(bytes.length, 2_000)) + " " + problem,
                cause);
    }
}
