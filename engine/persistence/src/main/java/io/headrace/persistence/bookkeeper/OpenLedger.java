/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.netty.buffer.ByteBuf;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.apache.bookkeeper.client.AsyncCallback.AddCallback;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.LedgerHandle;
import org.jspecify.annotations.Nullable;

/**
 * The ledger that a log currently appends to. Appends are issued on the event loop. The BookKeeper client acknowledges
 * them in order on its callback thread, which only increments a counter and signals progress.
 */
final class OpenLedger implements AddCallback {
    private final LedgerHandle handle;
    private final LedgerEntryEncoder encoder;
    private final long firstFrame;
    private final Runnable onProgress;
    private final long openedNanos = System.nanoTime();

    /** Written only by the client's callback thread. */
    private volatile long acknowledged;

    private volatile int failure = BKException.Code.OK;

    /** The number of entries with which another client has closed the ledger, or -1. */
    private final LongSupplier closedEntries;

    private long appended;
    private long bytes;

    /** @param onProgress called on any thread when {@link #acknowledged} or {@link #failure} changes */
    OpenLedger(
            LedgerClient ledgers,
            LedgerEntryEncoder encoder,
            LedgerHandle handle,
            long firstFrame,
            Runnable onProgress) {
        this.encoder = encoder;
        this.handle = handle;
        this.firstFrame = firstFrame;
        this.onProgress = onProgress;
        this.closedEntries = ledgers.watchForClose(handle.getId());
    }

    LedgerHandle handle() {
        return handle;
    }

    long firstFrame() {
        return firstFrame;
    }

    /** Returns the number of bytes appended so far, before compression. */
    long bytes() {
        return bytes;
    }

    /** Returns the time since this became the log's current ledger. */
    long ageMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - openedNanos);
    }

    /** Returns the frame number below which all frames are durable. */
    long durableEnd() {
        return firstFrame + acknowledged;
    }

    boolean isEmpty() {
        return appended == 0;
    }

    /** Returns whether re-replication or a newer owner has closed the ledger. */
    boolean isClosedExternally() {
        return closedEntries.getAsLong() >= 0;
    }

    /** Returns whether the ledger was closed without some of the appended frames. */
    boolean isClosedEarly() {
        return isClosedExternally() && closedEntries.getAsLong() != appended;
    }

    /** Releases the buffers of in-flight appends and closes the ledger at its last acknowledged entry. */
    void close(Runnable onComplete) {

        handle.asyncClose((rc, closed, context) -> onComplete.run(), null);
    }

    boolean isDrained() {
        return acknowledged == appended;
    }

    /** Returns the BookKeeper return code of the first failed append, or OK. */
    int failure() {
        return failure;
    }

    /** Appends the next frame and takes ownership of the buffer. */
    void append(ByteBuf frame) {
        appended++;
        bytes += frame.readableBytes();
        handle.asyncAddEntry(encoder.encode(frame), this, null);
    }

    @Override
    @SuppressWarnings("NonAtomicVolatileUpdate") // single writer: a ledger's callbacks run on one thread
    public void addComplete(int rc, @Nullable LedgerHandle ledger, long entryId, @Nullable Object context) {
        if (rc == BKException.Code.OK && entryId == acknowledged && failure == BKException.Code.OK) {
            acknowledged++;
        } else if (failure == BKException.Code.OK) {
            failure = rc == BKException.Code.OK ? BKException.Code.UnexpectedConditionException : rc;
        }
        onProgress.run();
    }
}
