/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.RecreatedException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.spi.Successor;
import io.vertx.core.Future;
import java.util.List;

/**
 * The segments of an event stream. If the scope creates streams on append, the segments of a recreated stream count as the
 * successors of the deleted ones, so unstored events are resent in order, as they are after scaling.
 */
final class EventStreamTarget implements WriteTarget {
    private final LoopResources resources;
    private final StreamName stream;
    private final WritableStreamResolver resolver;
    private StreamFormat format = StreamFormat.VALUES;

    EventStreamTarget(LoopResources resources, StreamName stream, WriterOptions options) {
        this.resources = resources;
        this.stream = stream;
        this.resolver = new WritableStreamResolver(resources, stream, options);
    }

    @Override
    public Future<List<StreamSegment>> segments() {
        return resolver.lookUpOrCreate().map(layout -> {
            format = layout.format();
            return layout.segments();
        });
    }

    @Override
    public StreamFormat format() {
        return format;
    }

    @Override
    public String nameOf(long segmentId) {
        return SegmentOperations.nameOf(stream, segmentId);
    }

    @Override
    public Future<List<StreamSegment>> successors(long segmentId) {
        return resources
                .streams()
                .successors(stream, segmentId)
                .compose(
                        all -> all.isEmpty()
                                ? recreate(segmentId, notWritableError())
                                : Future.succeededFuture(
                                        all.stream().map(Successor::segment).toList()),
                        // The keys of an expired segment have nothing in flight elsewhere, so they can skip ahead.
                        cause -> cause instanceof TruncatedException
                                ? resources.streams().currentSegments(stream)
                                : recreate(segmentId, cause));
    }

    private Future<List<StreamSegment>> recreate(long segmentId, Throwable cause) {
        return resolver.createAndRun(cause, resolver::lookUp).map(layout -> {
            if (layout.format() != format) {
                throw new RecreatedException(stream); // the pending events are already encoded
            }
            boolean isBeingSealed = layout.segments().stream().anyMatch(segment -> segment.id() == segmentId);
            return isBeingSealed ? List.of() : layout.segments();
        });
    }

    @Override
    public HeadraceException notWritableError() {
        return resolver.sealedError();
    }
}
