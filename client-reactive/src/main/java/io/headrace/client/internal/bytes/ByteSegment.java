/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.bytes;

import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.codecs.wire.SegmentReply.SegmentSealed;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.SealSegment;
import io.vertx.core.Future;
import org.jspecify.annotations.Nullable;

/** The single segment of a byte stream. Confined to the event loop. */
public final class ByteSegment {
    private final LoopResources resources;
    private final StreamName stream;
    private @Nullable Future<String> name;

    public ByteSegment(LoopResources resources, StreamName stream) {
        this.resources = resources;
        this.stream = stream;
    }

    /** Resolves the qualified segment name. A successful lookup is cached. */
    public Future<String> name() {
        resources.loop().checkInLoop();
        Future<String> cached = name;
        if (cached != null && !cached.failed()) {
            return cached;
        }
        Future<String> lookup =
                SegmentOperations.singleAtHead(resources, stream).map(id -> SegmentOperations.nameOf(stream, id));
        name = lookup;
        return lookup;
    }

    /** Fetches the segment's start and end offsets. */
    public Future<StreamSegmentInfo> info() {
        return name().compose(segment -> SegmentOperations.info(resources, segment));
    }

    /** Seals the segment. Idempotent. */
    public Future<Void> seal() {
        return name().compose(segment -> resources
                .stores()
                .call(segment, SegmentSealed.class, (id, token) -> new SealSegment(id, segment, token))
                .<Void>mapEmpty()
                .recover(cause ->
                        cause instanceof SealedException ? Future.succeededFuture() : Future.failedFuture(cause)));
    }

    /** Deletes all bytes before {@code offset}. Idempotent. */
    public Future<Void> truncate(long offset) {
        return info().compose(info -> offset <= info.writeOffset()
                ? SegmentOperations.truncate(resources, info.segment(), offset)
                : Future.failedFuture(new IllegalArgumentException("truncation offset " + offset
                        + " exceeds the length " + info.writeOffset() + " of segment " + info.segment())));
    }
}
