/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.log;

import io.headrace.engine.partition.Frame;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.function.LongSupplier;

/** Tracks a log's unacknowledged frames, oldest first. Confined to the owner's event loop. */
public final class PendingAppends {
    private final ArrayDeque<Pending> pending = new ArrayDeque<>();
    private final LogAppendStats stats;
    private final LongSupplier nanoClock;
    private long nextFrame;
    private long bytes;
    private boolean closed;

    private record Pending(long frame, int bytes, long nanos, Callback<Done> appended) {}

    /**
     * Creates an empty tracker.
     *
     * @param nextFrame the number of the first frame to append
     * @param nanoClock the time source for append latency, such as {@link System#nanoTime}
     */
    public PendingAppends(String partition, long nextFrame, LongSupplier nanoClock) {
        this.stats = new LogAppendStats(partition);
        this.nanoClock = nanoClock;
        this.nextFrame = nextFrame;
    }

    /** Returns the append statistics, which may be read from any thread. */
    public LogAppendStats stats() {
        return stats;
    }

    /** Returns the number of the next frame to append. */
    public long nextFrame() {
        return nextFrame;
    }

    /** Returns the total size of the pending frames, in bytes. */
    public long bytes() {
        return bytes;
    }

    /** Returns the number of the oldest pending frame, or {@link #nextFrame} if there is none. */
    public long firstFrame() {
        return pending.isEmpty() ? nextFrame : pending.element().frame();
    }

    /** Returns the nanosecond clock reading at which the oldest pending frame was added, or 0 if there is none. */
    public long oldestNanos() {
        return pending.isEmpty() ? 0 : pending.element().nanos();
    }

    /**
     * Registers the next frame.
     *
     * @param frameBytes the encoded frame; released if this method throws or returns false
     * @return false if the log is closed and the frame must not be written
     * @throws IllegalArgumentException if the frame is out of sequence, empty or too large
     */
    public boolean add(long frame, ByteBuf frameBytes, Callback<Done> appended) {
        int size = frameBytes.readableBytes();
        if (frame != nextFrame || size > Frame.MAX_BYTES || size == 0) {
            frameBytes.release();
            throw new IllegalArgumentException("expected frame " + nextFrame + " of at most " + Frame.MAX_BYTES
                    + " bytes, got frame " + frame + " of " + size + " bytes");
        }
        nextFrame++;
        if (closed) {
            frameBytes.release();
            return false;
        }
        pending.add(new Pending(frame, size, nanoClock.getAsLong(), appended));
        bytes += size;
        stats.setPending(pending.size(), bytes);
        return true;
    }

    /** Acknowledges all frames below {@code end} as durable. Callbacks may append frames or call {@link #close}. */
    public void acknowledge(long end) {
        long now = nanoClock.getAsLong();
        while (!pending.isEmpty() && pending.element().frame() < end) {
            Pending done = pending.remove();
            bytes -= done.bytes();
            stats.recordAppend(done.bytes(), now - done.nanos());
            stats.setPending(pending.size(), bytes);
            done.appended().done(Done.DONE);
        }
    }

    /** Fails all pending appends. */
    public void fail(LogException cause) {
        while (!pending.isEmpty()) {
            pending.remove().appended().failed(cause);
        }
    }

    /** Discards all pending appends without invoking their callbacks. */
    public void close() {
        closed = true;
        pending.clear();
    }
}
