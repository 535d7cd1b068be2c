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
 * Appends ranges to one mirrored segment, sequentially and atomically. The end offset serves as the event number, and
 * each append is conditional on the segment length, so data is never duplicated or stored at a different offset than on
 * the source. Confined to the event loop.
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

    /** Appends a range. Only one append may be in flight, and this instance must be discarded after a failure. */
    Future<Void> append(Stretch part, Reader reader) {
        return reader.readAll(part.from(), part.to()).compose(bytes -> {
            if (isEnded) {
                return Future.failedFuture(new UnavailableException("mirror stopped writing to segment " + segment));
            }
            Promise<Void> done = Promise.promise();
            underWay = done;
            appender.beginAfter(part.from());
            appender.append(new BytesAt(part.from(), bytes, bytes.readableBytes()));
            return done.future();
        });
    }

    /** Stops the appender. An in-flight append fails but may still have taken effect. */
    void end() {
        isEnded = true;
        appender.stop();
        onFailed(new UnavailableException("mirror stopped writing to segment " + segment));
    }

    @Override
    public void onDurable(BytesAt append) {
        if (underWay != null) {
            underWay.tryComplete();
        }
    }

    @Override
    public void onConditionFailed(BytesAt append) {
        onFailed(new UnavailableException("target segment " + segment + " does not have the expected length "
                + append.offset() + ": another instance of this mirror has written to it"));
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
