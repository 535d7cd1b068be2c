/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.PendingFrames.Output;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Sends frames to the log and holds outputs until their frames are committed. While fewer than {@code maxInFlight}
 * frames are in flight, the open frame is sent as soon as the already queued tasks have run; otherwise it keeps
 * accumulating records. A frame below {@link PartitionLog#minPipelinedBytes} waits until no frame is in flight.
 * This provides group commit without timers.
 */
final class FrameSender {

    /** Receives frame lifecycle events. */
    interface Listener {
        /** Called when a frame of {@code bytes} bytes is sent to the log. It has no changes if it contains only an epoch marker. */
        void sent(int bytes, boolean hasChanges);

        /** Called when a frame becomes durable. {@code outputs} lists the outputs that can now be released, in order. */
        void committed(List<Output> outputs);

        void onFailure(Throwable cause);
    }

    private record SealedFrame(long number, ByteBuf bytes, boolean hasChanges) {}

    private final PartitionLog log;
    private final Loop loop;
    private final int maxInFlight;
    private final Listener listener;
    private final FrameBuilder open;
    private final PendingFrames pending;
    private final Deque<SealedFrame> unsent = new ArrayDeque<>();
    private int inFlight;
    private boolean hasOpenChanges;
    private boolean flushScheduled;
    private boolean closed;

    FrameSender(PartitionLog log, FrameCache cache, Loop loop, int maxInFlight, Listener listener) {
        this.log = log;
        this.loop = loop;
        this.maxInFlight = maxInFlight;
        this.listener = listener;
        this.open = new FrameBuilder(cache, log.epoch(), log.nextFrame());
        this.pending = new PendingFrames(log.nextFrame() - 1);
    }

    /**
     * Adds a record to the open frame, or to the next frame if it does not fit.
     *
     * @param inBatch whether the record continues an open batch
     * @return the record body, located in frame {@link #number} at {@link #offsetOf}; valid until the next call
     */
    ByteBuf append(LogRecord record, boolean inBatch) {
        if (!open.fits(record.size())) {
            if (inBatch) {
                pending.markEndsInsideBatch(open.number());
            }
            seal();
            send();
        }
        hasOpenChanges = true;
        return open.append(record, pending.committed());
    }

    void endBatch() {
        open.endBatch();
    }

    /** Logs an epoch marker, which changes no state. Must not be called while a batch is open. */
    void appendEpochMarker(long now) {
        open.append(
                FrameReplayer.EPOCH_START,
                FrameReplayer.EPOCH_START_BYTES,
                out -> out.writeLong(log.epoch()).writeLong(now),
                pending.committed());
        open.endBatch();
    }

    /** Returns the number of the open frame. */
    long number() {
        return open.number();
    }

    /** Returns the offset in the open frame of the body last returned by {@link #append}. */
    int offsetOf(ByteBuf body) {
        return open.offsetOf(body);
    }

    /** Returns whether the open frame is empty. */
    boolean isEmpty() {
        return open.isEmpty();
    }

    /** Returns the contents of the given frame if it is open and not empty, otherwise null. */
    @Nullable
    ByteBuf view(long frame) {
        return frame == open.number() && !open.isEmpty() ? open.view() : null;
    }

    /** Returns the number of the frame that contains the newest record. */
    long newest() {
        return open.isEmpty() ? open.number() - 1 : open.number();
    }

    /** Returns the number of the last committed frame. */
    long committed() {
        return pending.committed();
    }

    /** Holds an output until the frame is committed, or releases it immediately if it already is. */
    void hold(long frame, Output output) {
        pending.hold(frame, output);
    }

    /** Returns the number of held outputs. */
    int heldOutputs() {
        return pending.heldOutputs();
    }

    /** Schedules a flush after the already queued tasks, so that their records share the open frame. */
    void scheduleFlush() {
        if (!open.isEmpty() && !flushScheduled) {
            flushScheduled = true;
            loop.execute(() -> {
                flushScheduled = false;
                flush();
            });
        }
    }

    /** Seals the open frame regardless of the in-flight limit. Returns the number of the last sealed frame. */
    long sealNow() {
        if (!open.isEmpty()) {
            seal();
            send();
        }
        return open.number() - 1;
    }

    /** Stops sending and committing frames, and returns the held outputs. */
    List<Output> close() {
        closed = true;
        unsent.clear();
        return pending.drain();
    }

    private void flush() {
        if (closed) {
            return;
        }
        if (!open.isEmpty() && unsent.isEmpty() && maySendOpenFrame()) {
            seal();
        }
        send();
    }

    private boolean maySendOpenFrame() {
        return inFlight == 0 || (inFlight < maxInFlight && open.bytes() >= log.minPipelinedBytes());
    }

    private void seal() {
        long number = open.number();
        unsent.addLast(new SealedFrame(number, open.seal(), hasOpenChanges));
        hasOpenChanges = false;
    }

    private void send() {
        while (!unsent.isEmpty() && inFlight < maxInFlight) {
            SealedFrame frame = unsent.removeFirst();
            inFlight++;
            listener.sent(frame.bytes.readableBytes(), frame.hasChanges);
            log.append(
                    frame.number,
                    frame.bytes.retainedDuplicate(),
                    Callback.of(done -> onDurable(frame.number), listener::onFailure));
        }
    }

    private void onDurable(long frame) {
        if (closed) {
            return;
        }
        inFlight--;
        // Flush first, so that the log is not idle while replies are delivered.
        flush();
        listener.committed(pending.markDurable(frame));
    }
}
