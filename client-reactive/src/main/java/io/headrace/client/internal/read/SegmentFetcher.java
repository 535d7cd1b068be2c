/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.HeadraceException;
import io.headrace.client.ProtocolException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.loop.Loop;
import io.headrace.client.internal.wire.StoreConnection;
import io.headrace.client.internal.wire.Stores;
import io.headrace.client.internal.wire.Stores.Use;
import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.SegmentRequest.ReadSegment;
import io.netty.buffer.ByteBuf;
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
    private static final Duration HELD = Duration.ofSeconds(10);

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

    private final Resources resources;
    private final String segment;
    private final Sink sink;

    /** The offset at which to stop, or {@link Long#MAX_VALUE} to read to the end of the segment. */
    private final long endOffset;

    private final Backoff backoff = Loop.newBackoff();

    private long offset;
    private int asked;
    private boolean ended;
    private long troubleSinceNanos;
    private boolean inTrouble;

    // Per-connection state.
    private @Nullable StoreConnection connection;
    private long requestId;
    private long sentNanos;
    private Loop.@Nullable Cancellable pause;

    public SegmentFetcher(Resources resources, String segment, long offset, long endOffset, Sink sink) {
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
        return asked > 0;
    }

    /**
     * Requests up to {@code bytes} bytes, unless a request is in flight. The segment store responds once data is
     * available.
     */
    public void read(int bytes) {
        resources.loop().check();
        if (ended || asked > 0) {
            return;
        }
        if (offset >= endOffset) {
            end();
            sink.onEnd();
            return;
        }
        asked = (int) Math.min(bytes, endOffset - offset);
        ask();
    }

    /** Moves the read offset. Must not be called while a request is in flight. */
    public void seek(long to) {
        offset = to;
    }

    public void end() {
        ended = true;
        unlink();
        if (pause != null) {
            pause.cancel();
        }
    }

    private void ask() {
        StoreConnection known = connection;
        if (known != null) {
            send(known);
        } else {
            resources.stores().connect(segment, Use.REQUEST).onComplete(this::connected, this::retry);
        }
    }

    private void connected(StoreConnection to) {
        if (!ended) {
            connection = to;
            requestId = to.begin(this);
            send(to);
        }
    }

    private void send(StoreConnection to) {
        sentNanos = System.nanoTime();
        to.send(new ReadSegment(segment, offset, asked, resources.stores().token(segment), requestId));
    }

    @Override
    public void onReply(Reply reply) {
        if (reply instanceof SegmentRead read) {
            onRead(read);
        } else if (reply instanceof SegmentIsSealed) {
            end();
            sink.onEnd();
        } else if (reply instanceof SegmentIsTruncated truncated) {
            asked = 0;
            sink.onTruncated(truncated.startOffset());
        } else if (reply instanceof NoSuchSegment) {
            end();
            sink.onTruncated(-1);
        } else {
            HeadraceException cause = Stores.refusal(segment, reply);
            if (cause.isRetryable()) {
                askAgain(cause);
            } else {
                end();
                sink.onFailed(cause);
            }
        }
    }

    private void onRead(SegmentRead read) {
        ByteBuf data = read.data();
        if (read.offset() != offset || data.readableBytes() > asked) {
            end();
            sink.onFailed(new ProtocolException("read of segment " + segment + " at offset " + offset
                    + " unexpectedly returned " + data.readableBytes() + " bytes at offset " + read.offset()));
            return;
        }
        if (!data.isReadable() && !read.endOfSegment()) {
            // The store cancelled a waiting read, possibly because the segment is about to move.
            askAgain(new UnavailableException("segment store cancelled a read of segment " + segment));
            return;
        }
        endTrouble();
        asked = 0;
        offset += data.readableBytes();
        boolean last = read.endOfSegment();
        if (last) {
            end();
        }
        if (data.isReadable()) {
            sink.onBytes(data);
        }
        if (last) {
            sink.onEnd();
        }
    }

    @Override
    public void onLost(HeadraceException cause) {
        connection = null;
        if (asked > 0) {
            askAgain(cause);
        }
    }

    /**
     * Retries a read that returned no data. A long wait on the server shows that earlier failures are resolved, so it
     * resets the retry state.
     */
    private void askAgain(HeadraceException cause) {
        if (System.nanoTime() - sentNanos > HELD.toNanos()) {
            endTrouble();
        }
        retry(cause);
    }

    private void endTrouble() {
        backoff.succeeded();
        inTrouble = false;
    }

    private void retry(Throwable cause) {
        if (ended) {
            return;
        }
        unlink();
        resources.stores().forgetOwner(segment);
        HeadraceException known = Errors.of(cause);
        long now = System.nanoTime();
        if (!inTrouble) {
            inTrouble = true;
            troubleSinceNanos = now;
        }
        if (!known.isRetryable()
                || now - troubleSinceNanos > resources.options().deadline().toNanos()) {
            end();
            sink.onFailed(known);
            return;
        }
        pause = resources.loop().after(backoff.nextWithJitter(), this::ask);
    }

    private void unlink() {
        StoreConnection from = connection;
        if (from != null) {
            from.end(requestId);
        }
        connection = null;
    }
}
