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
 * Appends a part that is too large for one append: collects it in a transient segment, which is then merged into its parent. The
 * merge moves the number of the mirror's last event to the end of the part, if it is where it was before. So of several merges
 * of the same part only one can succeed. On the loop.
 */
final class MergedCopy implements SegmentAppender.Handler<BytesAt> {
    /** Type of an {@link AttributeUpdate}. */
    private static final int IF_EQUAL = 4;

    /** Of a part that is longer, the beginning is copied, up to the end of an event. */
    private static final long MAX_BYTES = 256L << 20;

    private static final int MAX_READ = 2 << 20;

    /** Pieces that are under way to the target, while the next one is read. */
    private static final int AHEAD = 2;

    private final Resources resources;
    private final String parent;
    private final UUID writer;
    private final Stretch part;
    private final Reader reader;
    private final Promise<Void> filled = Promise.promise();
    private @Nullable SegmentAppender<BytesAt> appender;
    private final EventEnd events = new EventEnd();

    /** How many bytes will be copied. */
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

    /** Succeeds with the new end of the segment. */
    Future<Long> run() {
        return Segments.attribute(resources, parent, writer).compose(before -> Segments.info(resources, parent)
                .compose(info -> info.writeOffset() == part.from()
                        ? collected().compose(source -> merge(source, before))
                        : Future.failedFuture(changed())));
    }

    private UnavailableException changed() {
        return new UnavailableException(parent + " does not end at " + part.from()
                + " at the target: another process of this mirror has written to it");
    }

    /** Succeeds with the name of a transient segment that has everything. */
    private Future<String> collected() {
        UUID collector = UUID.randomUUID();
        return resources
                .stores()
                .request(parent, Use.APPEND, (id, token) -> new CreateTransientSegment(id, collector, parent, token))
                .compose(reply -> {
                    if (!(reply instanceof SegmentCreated created)) {
                        return Future.failedFuture(new UnavailableException("the store answered " + reply));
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
                        // An earlier attempt may have done it. What the target has now will tell.
                        : Future.failedFuture(new UnavailableException("the store answered " + reply)));
    }

    @Override
    public void onDurable(BytesAt piece) {
        proceed();
    }

    @Override
    public void onConditionFailed(BytesAt piece) {
        onFailed(new UnavailableException("the transient segment has another length than was written"));
    }

    /** It lives only as long as the connection over which it was made. */
    @Override
    public void onSealed(HeadraceException cause) {
        onFailed(new UnavailableException("the transient segment was lost", cause));
    }

    @Override
    public void onFailed(HeadraceException cause) {
        filled.tryFail(cause);
    }
}
