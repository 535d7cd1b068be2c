/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.ClosedException;
import io.headrace.client.LostPositionException;
import io.headrace.client.PositionConflictException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.LineageCalls;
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
 * segment ID, which is never reused, so it cannot match a recreated stream. A recovery does reuse IDs and offsets, but it also
 * unbinds the writer, which checks the stream's lineage when it is bound again. Confined to the event loop.
 */
public final class ConditionalEventWriter {
    private static final Duration LOOKUP_DELAY = Duration.ofMillis(50);

    private static final class Destination {
        final long segmentId;
        final StreamFormat format;
        final RevisionWriter writer;
        LineageCalls.Current current;

        /** The time until which the first binding needs no check, because its write has just looked up the stream. */
        long trustedUntilMillis;

        Destination(long segmentId, WritableStreamResolver.Layout layout, RevisionWriter writer) {
            this.segmentId = segmentId;
            this.format = layout.format();
            this.current = layout.lineage();
            this.writer = writer;
        }
    }

    /** @param expected null if nothing must have been written to the stream */
    private record Write(@Nullable StreamCut expected, List<StreamRecord<byte[]>> records) {
        /** Returns the length that the segment must have, or a negative value if no length matches. */
        long offsetIn(Destination destination) {
            long segmentId = destination.segmentId;
            if (expected == null) {
                return SegmentName.epochOf(segmentId) == 0 ? 0 : -1;
            }
            return expected.offsets().size() == 1
                            && destination.current.lineage().contains(expected)
                    ? expected.offsets().getOrDefault(segmentId, -1L)
                    : -1;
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
        if (known != null && write.offsetIn(known) >= 0) {
            known.trustedUntilMillis = 0;
            return Future.succeededFuture(known);
        }
        long startMillis = resources.loop().currentTimeMillis();
        // No position could match a stream that this write creates.
        return (write.expected == null ? resolver.lookUpOrCreate() : resolver.lookUp())
                .map(layout -> open(layout, startMillis));
    }

    private Destination open(WritableStreamResolver.Layout layout, long startMillis) {
        if (layout.segments().size() > 1) {
            throw new RejectedException(
                    "an expected position requires a stream with one segment, but " + stream + " has "
                            + layout.segments().size() + "; append to the entity's own stream, with one fixed segment");
        }
        long id = layout.segments().get(0).id();
        cached = new Destination(
                id, layout, new RevisionWriter(resources, SegmentOperations.nameOf(stream, id), identity));
        cached.trustedUntilMillis =
                layout.lineage().isMirrored() ? 0 : startMillis + LineageCalls.TRUST_PERIOD.toMillis();
        return cached;
    }

    private Future<StreamCut> append(Destination destination, Write write) {
        long offset = write.offsetIn(destination);
        if (offset < 0) {
            return conflict(destination);
        }
        ByteBuf block;
        try {
            block = RecordEncoder.encodeBlock(write.records, destination.format);
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException("cannot write to stream " + stream + ": " + e.getMessage(), e);
        }
        long end = offset + block.readableBytes();
        return destination
                .writer
                .writeBlock(block, offset, () -> checkLineage(destination, write))
                .compose(
                        isStored -> isStored ? Future.succeededFuture(cutAt(destination, end)) : conflict(destination),
                        cause -> cause instanceof LostPositionException
                                ? conflict(destination)
                                : Future.failedFuture(cause));
    }

    private Future<Void> checkLineage(Destination destination, Write write) {
        boolean isTrusted = resources.loop().currentTimeMillis() < destination.trustedUntilMillis;
        destination.trustedUntilMillis = 0;
        if (isTrusted) {
            return Future.succeededFuture();
        }
        return resolver.lookUp()
                .compose(
                        layout -> {
                            destination.current = layout.lineage();
                            return write.expected == null
                                    ? Future.succeededFuture()
                                    : resources.streams().lineages().check(write.expected, destination.current);
                        },
                        // The segment rejects the write itself, or shows that it was already stored.
                        cause -> WritableStreamResolver.mayBeDeleted(cause)
                                ? Future.succeededFuture()
                                : Future.failedFuture(cause));
    }

    private Future<StreamCut> conflict(Destination destination) {
        return SegmentOperations.info(resources, SegmentOperations.nameOf(stream, destination.segmentId))
                .compose(info ->
                        Future.failedFuture(new PositionConflictException(cutAt(destination, info.writeOffset()))));
    }

    private StreamCut cutAt(Destination destination, long offset) {
        return new StreamCut(stream, Map.of(destination.segmentId, offset)).withHistory(destination.current.history());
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
