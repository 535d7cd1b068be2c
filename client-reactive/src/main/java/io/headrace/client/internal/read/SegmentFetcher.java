/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.HeadraceException;
import io.headrace.client.ProtocolException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.time.Duration;
import org.jspecify.annotations.Nullable;

/**
 * Fetches bytes from one segment on demand, one request at a time. Connection losses and unknown owners are retried
 * until the client's deadline. Confined to the event loop.
 */
public final class SegmentFetcher implements StoreConnection.Exchange {
    /**
     * A read that took longer than this was waiting for data on the server, since unresponsive connections time out
     * sooner.
     */
    private static final Duration LONG_POLL_THRESHOLD = Duration.ofSeconds(10);

    /** Receives fetched data. */
    public interface Sink {
        /** Called with the next contiguous bytes. The buffer remains valid after the call. */
        void onBytes(ByteBuf bytes);

        /** Called at the end of a sealed segment or when the end offset is reached. */
        void onEnd();

        /**
         * Called when the next data to read has been deleted. {@code startOffset} is the first retained offset, or -1
         * if the entire segment was deleted.
         */
        void onTruncated(long startOffset);

        /** Called when reading has failed permanently. */
        void onFailed(HeadraceException cause);
    }

    private final LoopResources resources;
    private final String segment;
    private final Sink sink;
    private final @Nullable LineageMonitor monitor;

    /** The offset at which to stop, or {@link Long#MAX_VALUE} to read to the end of the segment. */
    private final long endOffset;

    private final Backoff backoff = ClientLoop.newBackoff();

    private long offset;
    private int requestedBytes;
    private boolean isClosed;
    private long failingSinceNanos;
    private boolean isFailing;

    /** Whether a failure or a change of connection may have hidden a recovery from the {@link #monitor}. */
    private boolean wasInterrupted;

    private long respondedMillis;

    // Per-connection state.
    private @Nullable StoreConnection connection;
    private long requestId;
    private boolean isAwaitingReply;

    /** The monitor's check that the request or its response is waiting for. */
    private @Nullable Future<Void> pendingCheck;

    private long sentNanos;
    private boolean hasSent;
    private long firstSentNanos;
    private ClientLoop.@Nullable Cancellable retryTimer;

    public SegmentFetcher(LoopResources resources, String segment, long offset, long endOffset, Sink sink) {
        this(resources, segment, offset, endOffset, null, sink);
    }

    SegmentFetcher(
            LoopResources resources,
            String segment,
            long offset,
            long endOffset,
            @Nullable LineageMonitor monitor,
            Sink sink) {
        this.monitor = monitor;
        this.resources = resources;
        this.segment = segment;
        this.offset = offset;
        this.endOffset = endOffset;
        this.sink = sink;
    }

    public String segment() {
        return segment;
    }

    /** Returns the next offset to read. */
    public long offset() {
        return offset;
    }

    /** Returns whether a request is in flight. */
    public boolean isReading() {
        return requestedBytes > 0;
    }

    /** Returns the time since the first request on the current connection, or zero if there has been none. */
    Duration connectionAge() {
        return hasSent ? Duration.ofNanos(System.nanoTime() - firstSentNanos) : Duration.ZERO;
    }

    /**
     * Requests up to {@code bytes} bytes, unless a request is in flight. The segment store responds once data is
     * available.
     */
    public void read(int bytes) {
        resources.loop().checkInLoop();
        if (isClosed || requestedBytes > 0) {
            return;
        }
        if (offset >= endOffset) {
            close();
            sink.onEnd();
            return;
        }
        requestedBytes = (int) Math.min(bytes, endOffset - offset);
        connectAndSend();
    }

    /** Moves the read offset. Must not be called while a request is in flight. */
    public void seek(long target) {
        offset = target;
    }

    public void close() {
        isClosed = true;
        StoreConnection current = connection;
        if (current != null && isAwaitingReply) {
            connection = null;
            current.abandonRead(requestId);
        }
        releaseConnection();
        if (retryTimer != null) {
            retryTimer.cancel();
        }
    }

    private void connectAndSend() {
        if (resources.stores().lacksToken(segment)) {
            releaseConnection();
        }
        StoreConnection current = connection;
        if (current != null) {
            send(current);
        } else {
            resources.stores().connect(segment, Purpose.REQUEST).onComplete(this::onConnected, this::retry);
        }
    }

    private void onConnected(StoreConnection target) {
        if (!isClosed) {
            connection = target;
            requestId = target.register(this);
            send(target);
        }
    }

    private void send(StoreConnection target) {
        if (monitor != null && (wasInterrupted || monitor.isOutdated(respondedMillis))) {
            afterCheck(monitor, () -> sendNow(target));
        } else {
            sendNow(target);
        }
    }

    /** The check starts once the connection is open, so a recovery that it misses also ends that connection. */
    @SuppressWarnings("ReferenceEquality")
    private void afterCheck(LineageMonitor lineage, Runnable next) {
        Future<Void> check = lineage.check();
        pendingCheck = check;
        check.onComplete(result -> {
            if (pendingCheck != check) {
                return;
            }
            pendingCheck = null;
            if (result.succeeded()) {
                wasInterrupted = false;
                next.run();
            } else {
                retry(result.cause());
            }
        });
    }

    private void sendNow(StoreConnection target) {
        isAwaitingReply = true;
        sentNanos = System.nanoTime();
        if (!hasSent) {
            hasSent = true;
            firstSentNanos = sentNanos;
        }
        target.send(new ReadSegment(
                segment, offset, requestedBytes, resources.stores().token(segment), requestId));
    }

    @Override
    public void onReply(Reply reply) {
        isAwaitingReply = false;
        respondedMillis = resources.loop().currentTimeMillis();
        if (monitor != null && monitor.checksResponses()) {
            afterCheck(monitor, () -> handle(reply));
        } else {
            handle(reply);
        }
    }

    private void handle(Reply reply) {
        if (reply instanceof SegmentRead read) {
            onRead(read);
        } else if (reply instanceof SegmentIsSealed) {
            close();
            sink.onEnd();
        } else if (reply instanceof SegmentIsTruncated truncated) {
            requestedBytes = 0;
            sink.onTruncated(truncated.startOffset());
        } else if (reply instanceof NoSuchSegment) {
            close();
            sink.onTruncated(-1);
        } else {
            HeadraceException cause = StoreConnectionPool.toError(segment, reply);
            if (cause.isRetryable()) {
                retryRead(cause);
            } else {
                close();
                sink.onFailed(cause);
            }
        }
    }

    private void onRead(SegmentRead read) {
        ByteBuf data = read.data();
        if (read.offset() != offset || data.readableBytes() > requestedBytes) {
            close();
            sink.onFailed(new ProtocolException("read of segment " + segment + " at offset " + offset
                    + " unexpectedly returned " + data.readableBytes() + " bytes at offset " + read.offset()));
            return;
        }
        if (!data.isReadable() && !read.endOfSegment()) {
            // The store cancelled a waiting read, possibly because the segment is about to move.
            retryRead(new UnavailableException("segment store cancelled a read of segment " + segment));
            return;
        }
        resetRetryState();
        requestedBytes = 0;
        offset += data.readableBytes();
        boolean last = read.endOfSegment();
        if (last) {
            close();
        }
        if (data.isReadable()) {
            sink.onBytes(data);
        }
        if (last) {
            sink.onEnd();
        }
    }

    @Override
    public void onDraining() {
        boolean mustRepeat = connection != null && (isAwaitingReply || pendingCheck != null);
        releaseConnection();
        if (mustRepeat) {
            resetIfLongPoll();
            connectAndSend();
        }
    }

    @Override
    public void onConnectionLost(HeadraceException cause) {
        connection = null;
        releaseConnection();
        if (requestedBytes > 0) {
            retryRead(cause);
        }
    }

    /** Retries a read that returned no data. */
    private void retryRead(HeadraceException cause) {
        resetIfLongPoll();
        retry(cause);
    }

    /** A long wait on the server shows that earlier failures are resolved. */
    private void resetIfLongPoll() {
        if (System.nanoTime() - sentNanos > LONG_POLL_THRESHOLD.toNanos()) {
            resetRetryState();
        }
    }

    private void resetRetryState() {
        backoff.reset();
        isFailing = false;
    }

    private void retry(Throwable cause) {
        if (isClosed) {
            return;
        }
        releaseConnection();
        resources.stores().invalidateOwner(segment);
        HeadraceException error = ClientErrors.of(cause);
        long now = System.nanoTime();
        if (!isFailing) {
            isFailing = true;
            failingSinceNanos = now;
        }
        if (!error.isRetryable()
                || now - failingSinceNanos > resources.options().deadline().toNanos()) {
            close();
            sink.onFailed(error);
            return;
        }
        retryTimer = resources.loop().schedule(backoff.nextWithJitter(), this::connectAndSend);
    }

    private void releaseConnection() {
        StoreConnection current = connection;
        if (current != null) {
            current.unregister(requestId);
        }
        connection = null;
        pendingCheck = null;
        hasSent = false;
        wasInterrupted = true;
    }
}
