/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.PartitionLog;
import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Reads a log sequentially to its end, prefetching frames while the caller processes the previous ones. */
final class LogPrefetcher {
    private final PartitionLog log;
    private final int bytes;
    private long next;
    private boolean isReading;
    private boolean isClosed;

    /** The undelivered result of the last read: either frames or a failure. */
    private @Nullable List<ByteBuf> frames;

    private @Nullable Throwable failure;

    private @Nullable Callback<List<ByteBuf>> pendingCallback;

    /** @param bytes the read size; up to the same amount may be buffered in addition */
    LogPrefetcher(PartitionLog log, int bytes) {
        this.log = log;
        this.bytes = bytes;
    }

    /**
     * Passes the next frames to {@code callback}, which must release them.
     *
     * @param first the first frame number; on later calls, it must follow the last delivered frame
     * @param callback receives the frames or the read failure; may be called before this method returns
     */
    void take(long first, Callback<List<ByteBuf>> callback) {
        pendingCallback = callback;
        if (!deliver() && !isReading) {
            next = first;
            read();
        }
    }

    /** Releases all undelivered frames, including those of an in-flight read. */
    void close() {
        isClosed = true;
        if (frames != null) {
            frames.forEach(ByteBuf::release);
            frames = null;
        }
    }

    private void read() {
        isReading = true;
        log.read(next, bytes, Callback.of(this::onRead, this::onReadFailed));
    }

    private void onRead(List<ByteBuf> read) {
        isReading = false;
        next += read.size();
        frames = read;
        if (isClosed) {
            close();
        } else {
            deliver();
        }
    }

    private void onReadFailed(Throwable cause) {
        isReading = false;
        failure = cause;
        deliver();
    }

    /** Delivers the read result to the waiting callback. Returns false if there is no result or no callback. */
    private boolean deliver() {
        Callback<List<ByteBuf>> waiting = pendingCallback;
        if (waiting == null) {
            return false;
        }
        if (frames != null) {
            List<ByteBuf> result = frames;
            frames = null;
            pendingCallback = null;
            if (next < log.nextFrame()) {
                read();
            }
            waiting.done(result);
            return true;
        }
        if (failure != null) {
            pendingCallback = null;
            waiting.failed(failure);
            return true;
        }
        return false;
    }
}
