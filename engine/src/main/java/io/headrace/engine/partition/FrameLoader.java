/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.netty.buffer.ByteBuf;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Loads older frames into the {@link FrameCache}. Waiters for the same frame share one read. In-flight bytes are
 * bounded, and each read prefetches the following frames for sequential readers.
 *
 * <p>If a frame is truncated while commands are waiting for it, they are still resumed, but no longer need the frame.
 *
 * <p>An unreadable frame fails only the commands waiting for it. The partition keeps running, because the next owner
 * would receive requests for the same frame.
 */
final class FrameLoader {
    private static final Logger LOG = LoggerFactory.getLogger(FrameLoader.class);

    /** No new read starts while at least this many bytes are in flight. */
    private static final int MAX_IN_FLIGHT_BYTES = 8 * Partition.READ_AHEAD_BYTES;

    /** Callback for a frame load. */
    interface Waiter {
        void onLoaded();

        void onFailure(String reason);
    }

    private final String partition;
    private final PartitionLog log;
    private final FrameCache cache;
    private final LongSupplier oldestNeeded;
    private final Consumer<Throwable> onFenced;
    private final Map<Long, List<Waiter>> waiters = new LinkedHashMap<>();
    private final Deque<ReadRequest> queue = new ArrayDeque<>();
    private int inFlightBytes;
    private boolean closed;

    /** A request to read about {@code bytes} bytes, starting at {@code frame}. */
    private record ReadRequest(long frame, int bytes) {
        /** Returns a request for the first frame only. */
        ReadRequest firstFrameOnly() {
            return new ReadRequest(frame, 1);
        }
    }

    /**
     * @param partition the partition name, for logging
     * @param oldestNeeded supplies the oldest frame that is still needed
     * @param onFenced called if the log has been fenced by another owner
     */
    FrameLoader(
            String partition,
            PartitionLog log,
            FrameCache cache,
            LongSupplier oldestNeeded,
            Consumer<Throwable> onFenced) {
        this.partition = partition;
        this.log = log;
        this.cache = cache;
        this.oldestNeeded = oldestNeeded;
        this.onFenced = onFenced;
    }

    /** Loads a frame and notifies the waiter once it is in memory. */
    void load(long frame, Waiter waiter) {
        List<Waiter> others = waiters.get(frame);
        if (others != null) {
            others.add(waiter);
            return;
        }
        waiters.put(frame, new ArrayList<>(List.of(waiter)));
        read(frame, Partition.READ_AHEAD_BYTES);
    }

    /** Prefetches about {@code bytes} bytes, starting at {@code frame}. */
    void prefetch(long frame, int bytes) {
        if (waiters.putIfAbsent(frame, new ArrayList<>()) == null) {
            read(frame, bytes);
        }
    }

    private void read(long frame, int bytes) {
        queue.addLast(new ReadRequest(frame, bytes));
        readNext();
    }

    void close(String reason) {
        closed = true;
        queue.clear();
        List<List<Waiter>> all = List.copyOf(waiters.values());
        waiters.clear();
        all.forEach(list -> list.forEach(waiter -> waiter.onFailure(reason)));
    }

    private void readNext() {
        while (inFlightBytes < MAX_IN_FLIGHT_BYTES && !queue.isEmpty()) {
            ReadRequest next = queue.removeFirst();
            if (cache.get(next.frame()) != null || next.frame() < oldestNeeded.getAsLong()) {
                wake(next.frame());
                continue;
            }
            inFlightBytes += next.bytes();
            log.read(
                    next.frame(),
                    next.bytes(),
                    Callback.of(read -> onLoaded(next, read), cause -> onReadFailed(next, cause)));
        }
    }

    private void onLoaded(ReadRequest request, List<ByteBuf> read) {
        if (closed) {
            read.forEach(ByteBuf::release);
            return;
        }
        long number = request.frame();
        try {
            for (ByteBuf bytes : read) {
                if (log.verifiesChecksums()) {
                    Frame.verifyHeader(bytes, number++);
                } else {
                    Frame.verify(bytes, number++);
                }
            }
        } catch (RuntimeException e) {
            read.forEach(ByteBuf::release);
            onReadFailed(request, e);
            return;
        }
        inFlightBytes -= request.bytes();
        number = request.frame();
        for (ByteBuf bytes : read) {
            // Offsets are relative to the start of the frame.
            cache.addRead(number++, bytes.readerIndex() == 0 ? bytes : bytes.slice());
        }
        wake(request.frame());
        readNext();
    }

    private void onReadFailed(ReadRequest request, Throwable cause) {
        inFlightBytes -= request.bytes();
        if (closed) {
            return;
        }
        if (request.frame() < oldestNeeded.getAsLong()) {
            wake(request.frame());
        } else if (cause instanceof LogException e && e.kind() == LogException.Kind.FENCED) {
            onFenced.accept(cause);
            return;
        } else if (!request.equals(request.firstFrameOnly())) {
            // Retry the first frame alone, since a later frame may have caused the failure.
            queue.addFirst(request.firstFrameOnly());
        } else {
            LOG.warn("Partition {} failed to read log frame {}: {}", partition, request.frame(), cause.toString());
            List<Waiter> failedWaiters = waiters.remove(request.frame());
            if (failedWaiters != null) {
                failedWaiters.forEach(waiter -> waiter.onFailure("cannot read log frame " + request.frame()));
            }
        }
        readNext();
    }

    private void wake(long frame) {
        List<Waiter> woken = waiters.remove(frame);
        if (woken != null) {
            woken.forEach(Waiter::onLoaded);
        }
    }
}
