/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.HeadraceException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.write.ConditionalRawAppend;
import io.headrace.client.internal.write.SegmentAppender;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.ByteRangeReader;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Appends ranges to one mirrored segment, sequentially and atomically. The end offset serves as the event number, and
 * each append is conditional on the segment length, so data is never duplicated or stored at a different offset than on
 * the source. Confined to the event loop.
 */
final class SegmentCopier implements SegmentAppender.Handler<ConditionalRawAppend> {
    private final String segment;
    private final SegmentAppender<ConditionalRawAppend> appender;
    private @Nullable Promise<Void> inFlight;
    private boolean isBusy;
    private boolean isClosed;

    SegmentCopier(LoopResources resources, String segment, UUID writer) {
        this.segment = segment;
        this.appender = new SegmentAppender<>(resources, segment, writer, this);
    }

    /** Appends a range. Only one append may be in flight, and this instance must be discarded after a failure. */
    Future<Void> append(ByteRange range, ByteRangeReader reader) {
        isBusy = true;
        return reader.readAll(range.from(), range.to())
                .compose(bytes -> {
                    if (isClosed) {
                        return Future.failedFuture(
                                new UnavailableException("mirror stopped writing to segment " + segment));
                    }
                    Promise<Void> done = Promise.promise();
                    inFlight = done;
                    appender.beginAfter(range.from());
                    appender.append(new ConditionalRawAppend(range.from(), bytes, bytes.readableBytes()));
                    return done.future();
                })
                .andThen(ended -> isBusy = false);
    }

    boolean isBusy() {
        return isBusy;
    }

    /** Stops the appender. An in-flight append fails but may still have taken effect. */
    void close() {
        isClosed = true;
        appender.stop();
        onFailed(new UnavailableException("mirror stopped writing to segment " + segment));
    }

    @Override
    public void onDurable(ConditionalRawAppend append) {
        if (inFlight != null) {
            inFlight.tryComplete();
        }
    }

    @Override
    public void onConditionFailed(ConditionalRawAppend append) {
        onFailed(new UnavailableException("target segment " + segment + " does not have the expected length "
                + append.offset() + ": another instance of this mirror has written to it"));
    }

    @Override
    public void onSealed(HeadraceException cause) {
        onFailed(cause);
    }

    @Override
    public void onFailed(HeadraceException cause) {
        if (inFlight != null) {
            inFlight.tryFail(cause);
        }
    }
}
