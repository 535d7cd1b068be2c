/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.HeadraceException;
import io.headrace.client.RejectedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.client.internal.write.ConditionalRawAppend;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.codecs.wire.RejectionNotice;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentsMerged;
import io.headrace.codecs.wire.SegmentRequest.AttributeUpdate;
import io.headrace.codecs.wire.SegmentRequest.CreateTransientSegment;
import io.headrace.codecs.wire.SegmentRequest.DeleteSegment;
import io.headrace.codecs.wire.SegmentRequest.MergeSegments;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.ByteRangeReader;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Copies a range that is too large for one append by staging it in a transient segment and merging that into the
 * parent. The merge advances the mirror's last event number to the end of the range by compare-and-set, so at most one
 * merge of a range can succeed. Confined to the event loop.
 */
final class LargeRangeCopier implements SegmentAppender.Handler<ConditionalRawAppend> {
    /** The {@link AttributeUpdate} type for compare-and-set. */
    private static final int IF_EQUAL = 4;

    /** Longer ranges are split at an event boundary after this many bytes, and only the first part is copied. */
    private static final long MAX_BYTES = 256L << 20;

    private static final int MAX_READ_BYTES = 2 << 20;

    /** The maximum number of appends in flight to the target. */
    private static final int MAX_APPENDS_IN_FLIGHT = 2;

    private final LoopResources resources;
    private final String parent;
    private final UUID writer;
    private final ByteRange range;
    private final ByteRangeReader reader;
    private final Promise<Void> staged = Promise.promise();
    private @Nullable SegmentAppender<ConditionalRawAppend> appender;
    private final EventBoundaryScanner boundaries = new EventBoundaryScanner();

    /** The number of bytes to copy. */
    private long size;

    private long read;
    private boolean isReading;

    LargeRangeCopier(LoopResources resources, String parent, UUID writer, ByteRange range, ByteRangeReader reader) {
        this.resources = resources;
        this.parent = parent;
        this.writer = writer;
        this.range = range;
        this.reader = reader;
        this.size = range.bytes();
    }

    /** Copies the range and returns the new segment length. */
    Future<Long> run() {
        return SegmentOperations.attribute(resources, parent, writer)
                .compose(lastEventNumber -> SegmentOperations.info(resources, parent)
                        .compose(info -> info.writeOffset() == range.from()
                                ? stage().compose(source -> merge(source, lastEventNumber))
                                : Future.failedFuture(lengthMismatch())));
    }

    private UnavailableException lengthMismatch() {
        return new UnavailableException("target segment " + parent + " does not have the expected length "
                + range.from() + ": another instance of this mirror has written to it");
    }

    /** Writes the data to a new transient segment and returns the segment name. */
    private Future<String> stage() {
        UUID stagingWriterId = UUID.randomUUID();
        return resources
                .stores()
                .request(
                        parent,
                        Purpose.APPEND,
                        (id, token) -> new CreateTransientSegment(id, stagingWriterId, parent, token))
                .compose(reply -> {
                    if (!(reply instanceof SegmentCreated created)) {
                        return Future.failedFuture(
                                new UnavailableException("unexpected response from the segment store: " + reply));
                    }
                    SegmentAppender<ConditionalRawAppend> stagingAppender =
                            new SegmentAppender<>(resources, created.segment(), stagingWriterId, this);
                    appender = stagingAppender;
                    copyNext();
                    return staged.future().map(created.segment()).onComplete(ended -> stagingAppender.stop());
                });
    }

    private void copyNext() {
        SegmentAppender<ConditionalRawAppend> stagingAppender = appender;
        if (stagingAppender == null || isReading || staged.future().isComplete()) {
            return;
        }
        if (read == size) {
            if (stagingAppender.inFlight() == 0) {
                staged.tryComplete();
            }
        } else if (stagingAppender.inFlight() < MAX_APPENDS_IN_FLIGHT) {
            isReading = true;
            reader.read(range.from() + read, (int) Math.min(MAX_READ_BYTES, size - read))
                    .onComplete(
                            bytes -> {
                                isReading = false;
                                long offset = read;
                                read += bytes.readableBytes();
                                boundaries.scan(bytes);
                                size = boundaries.splitOffset(range.bytes(), MAX_BYTES);
                                stagingAppender.append(new ConditionalRawAppend(offset, bytes, 1));
                                copyNext();
                            },
                            staged::tryFail);
        }
    }

    private Future<Long> merge(String source, long lastEventNumber) {
        AttributeUpdate guard = new AttributeUpdate(writer, IF_EQUAL, range.from() + size, lastEventNumber);
        return resources
                .stores()
                .request(parent, (id, token) -> new MergeSegments(id, parent, source, token, List.of(guard)))
                .compose(reply -> reply instanceof SegmentsMerged
                        ? Future.succeededFuture(range.from() + size)
                        : Future.failedFuture(onMergeFailed(source, reply)));
    }

    private HeadraceException onMergeFailed(String source, Reply reply) {
        var unused = resources.stores().request(parent, (id, token) -> new DeleteSegment(id, source, token));
        String rejection = RejectionNotice.messageOf(reply);
        // Unless the data was rejected, an earlier attempt may have succeeded. The retry rereads the target state.
        return rejection != null
                ? new RejectedException(rejection)
                : new UnavailableException("unexpected response from the segment store: " + reply);
    }

    @Override
    public void onDurable(ConditionalRawAppend piece) {
        copyNext();
    }

    @Override
    public void onConditionFailed(ConditionalRawAppend piece) {
        onFailed(new UnavailableException("transient segment length does not match the number of bytes written"));
    }

    /** Fails the copy. A transient segment is deleted when the connection that created it closes. */
    @Override
    public void onSealed(HeadraceException cause) {
        onFailed(new UnavailableException("transient segment was lost", cause));
    }

    @Override
    public void onFailed(HeadraceException cause) {
        staged.tryFail(cause);
    }
}
