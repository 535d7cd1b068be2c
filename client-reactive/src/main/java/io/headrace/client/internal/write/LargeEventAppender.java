/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.SealedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.RejectionNotice;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.SegmentAttributeUpdated;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentsMerged;
import io.headrace.codecs.wire.SegmentRequest.AttributeUpdate;
import io.headrace.codecs.wire.SegmentRequest.CreateTransientSegment;
import io.headrace.codecs.wire.SegmentRequest.DeleteSegment;
import io.headrace.codecs.wire.SegmentRequest.MergeSegments;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.List;
import java.util.UUID;

/**
 * Appends an event that is too large for a single append. The event is written in pieces to a transient segment, which
 * is then merged into its parent, so that the event appears atomically. Each retry uses a new transient segment.
 *
 * <p>A merge may succeed even if its response is lost. Every merge therefore sets the same parent attribute on the
 * condition that it is absent, so only one can succeed. Confined to the event loop.
 */
final class LargeEventAppender {
    private static final int PIECE_BYTES = EventFrames.MAX_EVENT;

    /** The {@link AttributeUpdate} type that sets an attribute only if it is absent. */
    private static final int ONLY_IF_ABSENT = 0;

    /** Indicates that the parent's length is unknown. */
    private static final long UNKNOWN_LENGTH = -1;

    private final LoopResources resources;
    private final String parent;
    private final ByteBuf framed;

    /** The parent attribute that marks the event as merged. */
    private final UUID mergeMarker = AttributeLifetime.ephemeral(UUID.randomUUID());

    private final long startMillis;
    private final Promise<Long> result = Promise.promise();

    private boolean cancelled;
    private boolean isMergeRequested;

    LargeEventAppender(LoopResources resources, String parent, PendingEvent event) {
        this.resources = resources;
        this.parent = parent;
        this.startMillis = resources.loop().currentTimeMillis();
        this.framed = event.storedForm();
    }

    /**
     * Appends the event and completes with the parent's length or {@link #UNKNOWN_LENGTH}. Fails with {@link SealedException}
     * or {@link NotFoundException} if the parent is sealed or deleted.
     */
    Future<Long> run() {
        resources.loop().retry(resources.options().deadline(), this::attempt).onComplete(result::tryComplete, cause -> {
            cancelIfMarkerMayHaveExpired(); // after some failures, the caller resends the event to a successor
            result.tryFail(cause);
        });
        return result.future();
    }

    private void cancelIfMarkerMayHaveExpired() {
        if (isMergeRequested
                && AttributeLifetime.mayHaveExpired(resources.loop().currentTimeMillis() - startMillis)) {
            cancel();
            result.tryFail(ClientErrors.outcomeExpired(parent));
        }
    }

    /**
     * Cancels the append after the write was reported as failed, since the application may resend the event and write
     * later ones.
     */
    void cancel() {
        cancelled = true;
    }

    /** Returns whether a merge was requested. If so, only the parent's attribute shows whether the event was stored. */
    boolean isMergeRequested() {
        return isMergeRequested;
    }

    private Future<Long> attempt(Duration timeout) {
        if (cancelled) {
            return Future.failedFuture(ClientLoop.closedError());
        }
        UUID writer = UUID.randomUUID();
        return resources
                .stores()
                .request(parent, Purpose.APPEND, (id, token) -> new CreateTransientSegment(id, writer, parent, token))
                .compose(reply -> {
                    if (reply instanceof SegmentCreated created) {
                        return new TransientSegmentWriter(writer, created.segment())
                                .send(timeout)
                                .compose(this::merge);
                    }
                    return isMergeRequested ? failUnlessMerged(toError(reply)) : Future.failedFuture(toError(reply));
                });
    }

    private Future<Long> merge(String source) {
        cancelIfMarkerMayHaveExpired();
        if (cancelled) {
            delete(source);
            return Future.failedFuture(ClientLoop.closedError());
        }
        isMergeRequested = true;
        AttributeUpdate guard = new AttributeUpdate(mergeMarker, ONLY_IF_ABSENT, 1, AttributeUpdate.NO_VALUE);
        return resources
                .stores()
                .request(parent, (id, token) -> new MergeSegments(id, parent, source, token, List.of(guard)))
                .compose(reply -> {
                    if (reply instanceof SegmentsMerged merged) {
                        return Future.succeededFuture(merged.newTargetWriteOffset());
                    }
                    if (reply instanceof NoSuchSegment) {
                        // The source was already merged or was lost with its connection, or the parent was deleted.
                        return failUnlessMerged(new UnavailableException("transient segment was lost"));
                    }
                    if (reply instanceof SegmentAttributeUpdated) {
                        // An earlier attempt succeeded, but its response was lost.
                        delete(source);
                        return Future.succeededFuture(UNKNOWN_LENGTH);
                    }
                    if (reply instanceof SegmentIsSealed || RejectionNotice.messageOf(reply) != null) {
                        delete(source);
                        return failUnlessMerged(toError(reply));
                    }
                    return Future.failedFuture(toError(reply));
                });
    }

    /** Deletes a transient segment, which would otherwise live as long as its connection. */
    private void delete(String source) {
        var unused = resources.stores().request(parent, (id, token) -> new DeleteSegment(id, source, token));
    }

    /** Fails with {@code cause} unless the event is already merged, since a merge response may have been lost. */
    private Future<Long> failUnlessMerged(HeadraceException cause) {
        return SegmentOperations.attribute(resources, parent, mergeMarker)
                .compose(value -> value == AttributeUpdate.NO_VALUE
                        ? Future.failedFuture(cause)
                        : Future.succeededFuture(UNKNOWN_LENGTH));
    }

    private HeadraceException toError(Reply reply) {
        // Generic errors, such as running out of memory, are retryable.
        return reply instanceof ErrorMessage
                ? new UnavailableException("segment store returned " + reply)
                : StoreConnectionPool.toError(parent, reply);
    }

    /** Writes the event's pieces to one transient segment. */
    private final class TransientSegmentWriter implements SegmentAppender.Handler<ConditionalRawAppend> {
        private final String segment;
        private final SegmentAppender<ConditionalRawAppend> appender;
        private final Promise<String> filled = Promise.promise();

        TransientSegmentWriter(UUID writer, String segment) {
            this.segment = segment;
            this.appender = new SegmentAppender<>(resources, segment, writer, this);
        }

        /** Sends all pieces and completes with the segment name. */
        Future<String> send(Duration timeout) {
            int size = framed.readableBytes();
            for (int from = 0; from < size; from += PIECE_BYTES) {
                appender.append(
                        new ConditionalRawAppend(from, framed.slice(from, Math.min(PIECE_BYTES, size - from)), 1));
            }
            ClientLoop.Cancellable deadline = resources
                    .loop()
                    .schedule(
                            timeout,
                            () -> onFailed(
                                    new UnavailableException("write to transient segment " + segment + " timed out")));
            return filled.future().onComplete(ignored -> {
                deadline.cancel();
                appender.stop();
            });
        }

        @Override
        public void onDurable(ConditionalRawAppend piece) {
            if (appender.inFlight() == 0) {
                filled.tryComplete(segment);
            }
        }

        @Override
        public void onConditionFailed(ConditionalRawAppend piece) {
            onFailed(new UnavailableException("transient segment " + segment + " has an unexpected length"));
        }

        /**
         * Fails with a retryable error, since a transient segment lives only as long as the connection that created it.
         */
        @Override
        public void onSealed(HeadraceException cause) {
            onFailed(new UnavailableException("transient segment was lost", cause));
        }

        @Override
        public void onFailed(HeadraceException cause) {
            if (filled.tryFail(cause) && cause instanceof RejectedException) {
                delete(segment);
            }
        }
    }
}
