/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.HeadraceException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.Segments;
import io.headrace.client.internal.wire.Stores.Use;
import io.headrace.client.internal.write.BytesAt;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentsMerged;
import io.headrace.codecs.wire.SegmentRequest.AttributeUpdate;
import io.headrace.codecs.wire.SegmentRequest.CreateTransientSegment;
import io.headrace.codecs.wire.SegmentRequest.MergeSegments;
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
final class MergedCopy implements SegmentAppender.Handler<BytesAt> {
    /** The {@link AttributeUpdate} type for compare-and-set. */
    private static final int IF_EQUAL = 4;

    /** Longer ranges are split at an event boundary after this many bytes, and only the first part is copied. */
    private static final long MAX_BYTES = 256L << 20;

    private static final int MAX_READ = 2 << 20;

    /** The maximum number of appends in flight to the target. */
    private static final int AHEAD = 2;

    private final Resources resources;
    private final String parent;
    private final UUID writer;
    private final Stretch part;
    private final Reader reader;
    private final Promise<Void> filled = Promise.promise();
    private @Nullable SegmentAppender<BytesAt> appender;
    private final EventEnd events = new EventEnd();

    /** The number of bytes to copy. */
    private long size;

    private long read;
    private boolean isReading;

    MergedCopy(Resources resources, String parent, UUID writer, Stretch part, Reader reader) {
        this.resources = resources;
        this.parent = parent;
        this.writer = writer;
        this.part = part;
        this.reader = reader;
        this.size = part.bytes();
    }

    /** Copies the range and returns the new segment length. */
    Future<Long> run() {
        return Segments.attribute(resources, parent, writer).compose(before -> Segments.info(resources, parent)
                .compose(info -> info.writeOffset() == part.from()
                        ? collected().compose(source -> merge(source, before))
                        : Future.failedFuture(changed())));
    }

    private UnavailableException changed() {
        return new UnavailableException("target segment " + parent + " does not have the expected length " + part.from()
                + ": another instance of this mirror has written to it");
    }

    /** Writes the data to a new transient segment and returns the segment name. */
    private Future<String> collected() {
        UUID collector = UUID.randomUUID();
        return resources
                .stores()
                .request(parent, Use.APPEND, (id, token) -> new CreateTransientSegment(id, collector, parent, token))
                .compose(reply -> {
                    if (!(reply instanceof SegmentCreated created)) {
                        return Future.failedFuture(
                                new UnavailableException("unexpected response from the segment store: " + reply));
                    }
                    SegmentAppender<BytesAt> to = new SegmentAppender<>(resources, created.segment(), collector, this);
                    appender = to;
                    proceed();
                    return filled.future().map(created.segment()).onComplete(ended -> to.stop());
                });
    }

    private void proceed() {
        SegmentAppender<BytesAt> to = appender;
        if (to == null || isReading || filled.future().isComplete()) {
            return;
        }
        if (read == size) {
            if (to.inFlight() == 0) {
                filled.tryComplete();
            }
        } else if (to.inFlight() < AHEAD) {
            isReading = true;
            reader.read(part.from() + read, (int) Math.min(MAX_READ, size - read))
                    .onComplete(
                            bytes -> {
                                isReading = false;
                                long offset = read;
                                read += bytes.readableBytes();
                                events.add(bytes);
                                size = events.cut(part.bytes(), MAX_BYTES);
                                to.append(new BytesAt(offset, bytes, 1));
                                proceed();
                            },
                            filled::tryFail);
        }
    }

    private Future<Long> merge(String source, long before) {
        AttributeUpdate once = new AttributeUpdate(writer, IF_EQUAL, part.from() + size, before);
        return resources
                .stores()
                .request(parent, (id, token) -> new MergeSegments(id, parent, source, token, List.of(once)))
                .compose(reply -> reply instanceof SegmentsMerged
                        ? Future.succeededFuture(part.from() + size)
                        // An earlier attempt may have succeeded. The retry rereads the target state.
                        : Future.failedFuture(
                                new UnavailableException("unexpected response from the segment store: " + reply)));
    }

    @Override
    public void onDurable(BytesAt piece) {
        proceed();
    }

    @Override
    public void onConditionFailed(BytesAt piece) {
        onFailed(new UnavailableException("transient segment length does not match the number of bytes written"));
    }

    /** Fails the copy. A transient segment is deleted when the connection that created it closes. */
    @Override
    public void onSealed(HeadraceException cause) {
        onFailed(new UnavailableException("transient segment was lost", cause));
    }

    @Override
    public void onFailed(HeadraceException cause) {
        filled.tryFail(cause);
    }
}
