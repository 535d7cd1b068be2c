/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.HeadraceException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.write.BytesAt;
import io.headrace.client.internal.write.SegmentAppender;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Appends to one mirrored segment, one part after the other and each as a whole. The number of an event is the offset at which
 * it ends, and each append is on the condition that the segment has the expected length. So nothing can be stored twice, or at
 * another place than at the source. On the loop.
 */
final class SegmentCopy implements SegmentAppender.Handler<BytesAt> {
    private final String segment;
    private final SegmentAppender<BytesAt> appender;
    private @Nullable Promise<Void> underWay;
    private boolean isEnded;

    SegmentCopy(Resources resources, String segment, UUID writer) {
        this.segment = segment;
        this.appender = new SegmentAppender<>(resources, segment, writer, this);
    }

    /** Only while none is under way. Of no use any more after a failure. */
    Future<Void> append(Stretch part, Reader reader) {
        return reader.readAll(part.from(), part.to()).compose(bytes -> {
            if (isEnded) {
                return Future.failedFuture(new UnavailableException("the mirror has left " + segment));
            }
            Promise<Void> done = Promise.promise();
            underWay = done;
            appender.beginAfter(part.from());
            appender.append(new BytesAt(part.from(), bytes, bytes.readableBytes()));
            return done.future();
        });
    }

    /** What is under way fails, and may have happened. */
    void end() {
        isEnded = true;
        appender.stop();
        onFailed(new UnavailableException("the mirror has left " + segment));
    }

    @Override
    public void onDurable(BytesAt append) {
        if (underWay != null) {
            underWay.tryComplete();
        }
    }

    @Override
    public void onConditionFailed(BytesAt append) {
        onFailed(new UnavailableException(segment + " does not end at " + append.offset()
                + " at the target: another process of this mirror has written to it"));
    }

    @Override
    public void onSealed(HeadraceException cause) {
        onFailed(cause);
    }

    @Override
    public void onFailed(HeadraceException cause) {
        if (underWay != null) {
            underWay.tryFail(cause);
        }
    }
}
