/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.Loop;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.zip.DataFormatException;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.client.LedgerHandle;
import org.apache.bookkeeper.client.api.LedgerEntries;
import org.apache.bookkeeper.client.api.LedgerEntry;

/**
 * Reads log frames in batches. BookKeeper reads are sized in entries rather than bytes (see {@link ReadBatchSizer}), so
 * frames that exceed the byte limit are discarded. The limit counts uncompressed bytes, and only the frames within it are
 * decompressed, on the client's callback thread.
 */
final class LedgerFrameReader {
    private final LogContext context;
    private final Loop loop;
    private final LedgerChain chain;
    private final long epoch;
    private final ReadBatchSizer batchSizer = new ReadBatchSizer();

    LedgerFrameReader(LogContext context, LedgerChain chain, long epoch) {
        this.context = context;
        this.loop = context.loop();
        this.chain = chain;
        this.epoch = epoch;
    }

    /**
     * Reads a batch of frames starting at {@code frame}.
     *
     * @param end the last durable frame number plus one
     * @param first the oldest readable frame number
     */
    void read(long frame, long end, long first, int maxBytes, Callback<List<ByteBuf>> callback) {
        LedgerChain.LedgerRange range = chain.find(frame);
        if (range == null || frame < first || frame >= end) {
            loop.execute(() -> callback.failed(new IllegalArgumentException("frame " + frame + " of log "
                    + context.partition() + " is out of range: available frames are " + first + " to " + (end - 1))));
            return;
        }
        LedgerHandle handle = range.handle();
        long entry = frame - range.firstFrame();
        long count = Math.min(Math.min(range.end(), end) - frame, batchSizer.next(averageBytes(handle), maxBytes));
        var unused = handle.readAsync(entry, entry + count - 1).whenComplete((entries, cause) -> {
            if (cause != null) {
                reopen(range, () -> onReadFailed(frame, cause, callback));
            } else {
                onRead(frame, count, entries, maxBytes, callback);
            }
        });
    }

    private static long averageBytes(LedgerHandle handle) {
        return handle.getLength() / Math.max(1, handle.getLastAddConfirmed() + 1);
    }

    private void onRead(long first, long count, LedgerEntries entries, int maxBytes, Callback<List<ByteBuf>> callback) {
        List<ByteBuf> frames = new ArrayList<>();
        double expansion;
        try (entries) {
            expansion = extractFrames(entries, maxBytes, frames);
        } catch (DataFormatException | RuntimeException | OutOfMemoryError | LinkageError e) {
            LogException failure = decodingException(first + frames.size(), e);
            frames.forEach(ByteBuf::release);
            loop.execute(() -> callback.failed(failure));
            return;
        }
        loop.execute(() -> {
            batchSizer.recordUsage(frames.size(), count, expansion);
            callback.done(frames);
        });
    }

    /** Adds the frames that fit to the list, and returns the ratio of uncompressed to stored bytes. */
    private static double extractFrames(LedgerEntries entries, int maxBytes, List<ByteBuf> frames)
            throws DataFormatException {
        long bytes = 0;
        long storedBytes = 0;
        for (LedgerEntry entry : entries) {
            // LedgerEntry.getLength() returns the cumulative ledger length, not the entry length.
            ByteBuf stored = entry.getEntryBuffer();
            storedBytes += stored.readableBytes();
            bytes += LedgerEntryFormat.frameBytes(stored);
            if (!frames.isEmpty() && bytes > maxBytes) {
                break;
            }
            frames.add(LedgerEntryFormat.decode(stored));
        }
        return (double) bytes / Math.max(1, storedBytes);
    }

    /** A lack of memory or of the native library is a fault of this node, not of the data. */
    private LogException decodingException(long frame, Throwable cause) {
        String subject = "frame " + frame + " of log " + context.partition();
        if (cause instanceof DataFormatException) {
            return new LogException(LogException.Kind.CORRUPT, subject + " is corrupt: " + cause.getMessage(), cause);
        }
        return new LogException(
                cause instanceof LogException e ? e.kind() : LogException.Kind.UNAVAILABLE,
                "cannot decode " + subject + ": " + cause.getMessage(),
                cause);
    }

    /**
     * Reopens the ledger after a failed read, so that the next read finds re-replicated entries: a handle uses only the
     * bookies listed when it was opened. The newest ledger is skipped, because recovering it would close it.
     */
    private void reopen(LedgerChain.LedgerRange range, Runnable onComplete) {
        if (range.end() == Long.MAX_VALUE) {
            onComplete.run();
            return;
        }
        context.ledgers()
                .recover(
                        range.handle().getId(),
                        loop,
                        Callback.of(
                                handle -> {
                                    chain.replace(range.firstFrame(), handle);
                                    onComplete.run();
                                },
                                cause -> onComplete.run()));
    }

    /**
     * Handles a read failure. A missing frame indicates corruption unless a newer owner has truncated the log, so the
     * descriptor's epoch is checked first.
     */
    private void onReadFailed(long frame, Throwable cause, Callback<List<ByteBuf>> callback) {
        LogException failure = LedgerClient.toLogException(
                "reading frame " + frame + " of log " + context.partition(), BKException.getExceptionCode(cause));
        if (failure.kind() != LogException.Kind.CORRUPT) {
            loop.execute(() -> callback.failed(failure));
            return;
        }
        context.nodes()
                .read(
                        context.partition(),
                        Callback.of(
                                stored -> loop.execute(() -> callback.failed(
                                        stored.descriptor().epoch() == epoch ? failure : fencedException(frame))),
                                readError -> loop.execute(() -> callback.failed(failure))));
    }

    private LogException fencedException(long frame) {
        return new LogException(
                LogException.Kind.FENCED,
                "frame " + frame + " of log " + context.partition()
                        + " no longer exists and the log has a newer owner");
    }
}
