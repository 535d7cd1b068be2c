/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.ClosedException;
import io.headrace.client.PositionConflictException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.write.RecordEncoder;
import io.headrace.client.internal.write.WritableStreamResolver;
import io.headrace.client.internal.write.WriterIdentity;
import io.headrace.codecs.name.SegmentName;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Appends events to a one-segment stream if it ends at an expected position, one call at a time. A position includes the
 * segment ID, which is never reused, so it cannot match a recreated stream. Confined to the event loop.
 */
public final class ConditionalEventWriter {
    private static final Duration LOOKUP_DELAY = Duration.ofMillis(50);

    private record Destination(long segmentId, StreamFormat format, RevisionWriter writer) {}

    /** @param expected null if nothing must have been written to the stream */
    private record Write(@Nullable StreamCut expected, List<StreamRecord<byte[]>> records) {
        /** Returns the length that a segment must have, or a negative value if no length matches. */
        long offsetIn(long segmentId) {
            if (expected == null) {
                return SegmentName.epochOf(segmentId) == 0 ? 0 : -1;
            }
            return expected.offsets().size() == 1 ? expected.offsets().getOrDefault(segmentId, -1L) : -1;
        }
    }

    private final LoopResources resources;
    private final StreamName stream;
    private final WritableStreamResolver resolver;
    private final WriterIdentity identity;
    private final SerialExecutor executor = new SerialExecutor();
    private @Nullable Destination cached;
    private boolean isClosed;
    private Future<?> lastWrite = Future.succeededFuture();

    public ConditionalEventWriter(
            LoopResources resources, StreamName stream, WriterOptions options, WriterIdentity identity) {
        this.identity = identity;
        this.resources = resources;
        this.stream = stream;
        this.resolver = new WritableStreamResolver(resources, stream, options);
    }

    /**
     * Writes records atomically, and completes with the position after them.
     *
     * @param expected the required end of the stream, or null if nothing must have been written to it
     */
    public Future<StreamCut> write(@Nullable StreamCut expected, List<StreamRecord<byte[]>> records) {
        if (records.isEmpty()) {
            throw new IllegalArgumentException("a conditional write requires at least one event");
        } else if (expected != null && !expected.stream().equals(stream)) {
            throw new IllegalArgumentException(
                    "the expected position belongs to stream " + expected.stream() + " instead of " + stream);
        } else if (isClosed) {
            throw new ClosedException("writer for stream " + stream + " is closed");
        }
        Future<StreamCut> result = executor.run(() -> attempt(
                new Write(expected, records),
                System.nanoTime() + resources.options().deadline().toNanos()));
        if (!result.isComplete()) {
            lastWrite = result;
        }
        return result;
    }

    private Future<StreamCut> attempt(Write write, long deadlineNanos) {
        return destination(write)
                .compose(destination -> append(destination, write).recover(cause -> {
                    if (!WritableStreamResolver.mayBeDeleted(cause) || System.nanoTime() - deadlineNanos > 0) {
                        return Future.failedFuture(cause);
                    }
                    // The controller lists a sealed segment until the scaling, sealing or deletion has advanced.
                    cached = null;
                    return resources.loop().delay(LOOKUP_DELAY).compose(elapsed -> attempt(write, deadlineNanos));
                }));
    }

    private Future<Destination> destination(Write write) {
        Destination known = cached;
        if (known != null && write.offsetIn(known.segmentId) >= 0) {
            return Future.succeededFuture(known);
        }
        // No position could match a stream that this write creates.
        return (write.expected == null ? resolver.lookUpOrCreate() : resolver.lookUp()).map(this::open);
    }

    private Destination open(WritableStreamResolver.Layout layout) {
        if (layout.segments().size() > 1) {
            throw new RejectedException("an expected position requires a stream with one segment, but " + stream
                    + " has " + layout.segments().size());
        }
        long id = layout.segments().get(0).id();
        cached = new Destination(
                id, layout.format(), new RevisionWriter(resources, SegmentOperations.nameOf(stream, id), identity));
        return cached;
    }

    private Future<StreamCut> append(Destination destination, Write write) {
        long id = destination.segmentId;
        long offset = write.offsetIn(id);
        if (offset < 0) {
            return conflict(id);
        }
        ByteBuf block;
        try {
            block = RecordEncoder.encodeBlock(write.records, destination.format);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("cannot write to stream " + stream + ": " + e.getMessage(), e);
        }
        StreamCut end = new StreamCut(stream, Map.of(id, offset + block.readableBytes()));
        return destination
                .writer
                .writeBlock(block, offset)
                .compose(isStored -> isStored ? Future.succeededFuture(end) : conflict(id));
    }

    private Future<StreamCut> conflict(long segmentId) {
        return SegmentOperations.info(resources, SegmentOperations.nameOf(stream, segmentId))
                .compose(info -> Future.failedFuture(
                        new PositionConflictException(new StreamCut(stream, Map.of(segmentId, info.writeOffset())))));
    }

    /** Rejects further writes, and completes when the earlier ones have an outcome. */
    public Future<Void> close() {
        isClosed = true;
        return lastWrite.transform(outcome -> {
            if (cached != null) {
                cached.writer.close();
            }
            return Future.succeededFuture();
        });
    }
}
