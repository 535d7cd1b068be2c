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
 * Reads the bytes of one segment, one request at a time and only when it is told to. A lost connection or an unknown owner
 * is tried again until the client's deadline. On the loop only.
 */
public final class SegmentFetcher implements StoreConnection.Exchange {
    /** A read that took longer was waiting for data at the store, since a silent connection is given up sooner. */
    private static final Duration HELD = Duration.ofSeconds(10);

    /** Receives the bytes. */
    public interface Sink {
        /** Bytes that follow those before; they stay valid. */
        void onBytes(ByteBuf bytes);

        /** There is nothing left: the segment is sealed, or the bound was reached. */
        void onEnd();

        /**
         * The data to be read next has been deleted; {@code startOffset} is the first that is left, -1 if nothing is.
         */
        void onTruncated(long startOffset);

        /** Reading has failed for good. */
        void onFailed(HeadraceException cause);
    }

    private final Resources resources;
    private final String segment;
    private final Sink sink;

    /** Where to end; {@link Long#MAX_VALUE} for the end of the segment. */
    private final long endOffset;

    private final Backoff backoff = Loop.newBackoff();

    private long offset;
    private int asked;
    private boolean ended;
    private long troubleSinceNanos;
    private boolean inTrouble;

    // For one connection.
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

    /** The first offset that was not read. */
    public long offset() {
        return offset;
    }

    /** Whether a request is under way. */
    public boolean isReading() {
        return asked > 0;
    }

    /** Requests up to {@code bytes} bytes, unless a request is under way. The store answers when there are some. */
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

    /** Continues at another offset; only while no request is under way. */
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
            sink.onFailed(new ProtocolException("reading " + segment + " from " + offset + " gave "
                    + data.readableBytes() + " bytes from " + read.offset()));
            return;
        }
        if (!data.isReadable() && !read.endOfSegment()) {
            // The store ended a read that was waiting; the segment may be about to move.
            askAgain(new UnavailableException("the store ended a read of " + segment));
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

    /** Repeats a read that got no data. If the store had kept it waiting, any earlier trouble is over. */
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
