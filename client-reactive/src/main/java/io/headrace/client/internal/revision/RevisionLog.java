/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import io.headrace.client.NotFoundException;
import io.headrace.client.Revision;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.SegmentOperations.UpdateOutcome;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.read.SegmentPage;
import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.codecs.wire.EventFrames;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.UUID;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Byte-level access to the segment of a revisioned stream. Confined to the event loop. */
public final class RevisionLog {
    /** The value of an unset mark. */
    public static final long NO_MARK = Long.MIN_VALUE;

    /** The segment attribute that stores the mark. */
    public static final UUID MARK = AttributeLifetime.REVISION_MARK;

    /**
     * The segment's offset range.
     *
     * @param start the first retained offset
     * @param tail the offset of the next entry
     */
    public record OffsetRange(long start, long tail) {}

    private final LoopResources resources;
    private final StreamName stream;
    private final UUID writerId;
    private @Nullable String segment;
    private @Nullable RevisionWriter writer;
    private @Nullable Promise<SegmentPage> tailRead;

    public RevisionLog(LoopResources resources, StreamName stream) {
        this(resources, stream, UUID.randomUUID());
    }

    /** @param writerId the ID under which this instance appends; must not have been used before */
    public RevisionLog(LoopResources resources, StreamName stream, UUID writerId) {
        this.writerId = writerId;
        this.resources = resources;
        this.stream = stream;
    }

    /** Fails pending writes and ignores further responses. */
    public void close() {
        if (writer != null) {
            writer.close();
        }
        if (tailRead != null) {
            tailRead.tryFail(ClientLoop.closedError());
        }
    }

    /** Resolves the segment name. Fails with {@link SealedException} if the stream is sealed. */
    private Future<String> segment() {
        String cached = segment;
        if (cached != null) {
            return Future.succeededFuture(cached);
        }
        return resources.streams().currentSegments(stream).compose(current -> {
            Optional<StreamSegment> first =
                    current.stream().filter(candidate -> candidate.low() <= 0).findFirst();
            if (first.isEmpty()) {
                return Future.failedFuture(new SealedException("stream " + stream + " is sealed"));
            }
            String found = SegmentOperations.nameOf(stream, first.get().id());
            segment = found;
            return Future.succeededFuture(found);
        });
    }

    /**
     * Runs an action on the segment. If the segment was deleted, clears the cached name, since a recreated stream has a
     * different segment.
     */
    private <R> Future<R> withSegment(Function<String, Future<R>> action) {
        return segment()
                .compose(name -> action.apply(name).onFailure(cause -> {
                    if (cause instanceof NotFoundException && name.equals(segment)) {
                        segment = null;
                        writer = null;
                    }
                }));
    }

    public Future<Revision> revision(long offset) {
        return segment().map(name -> new Revision(name, offset, 0));
    }

    /**
     * Verifies that all revisions belong to the stream's segment. Fails with {@link NotFoundException} otherwise, since
     * their offsets would be meaningless.
     */
    public Future<Void> verify(List<Revision> revisions) {
        return segment()
                .compose(name -> revisions.stream()
                        .filter(revision -> !revision.segment().equals(name))
                        .findFirst()
                        // The cached segment may itself have been deleted; fetching its offsets detects that.
                        .map(other -> offsetRange()
                                .<Void>compose(ignored -> Future.failedFuture(
                                        new NotFoundException("revision " + other + " does not belong to segment "
                                                + name + "; it refers to a different or deleted stream"))))
                        .orElse(Future.succeededFuture()));
    }

    public Future<OffsetRange> offsetRange() {
        return withSegment(name -> SegmentOperations.info(resources, name))
                .map(info -> new OffsetRange(info.startOffset(), info.writeOffset()));
    }

    /** Reads entries between two offsets, up to approximately {@code targetBytes} bytes. */
    public Future<SegmentPage> read(long from, long to, int targetBytes) {
        return withSegment(name -> SegmentPage.read(resources, name, from, to, EventFrames.MAX_EVENT, targetBytes));
    }

    /** Waits for the entries at an offset. Only one call may be pending. The page is empty if the stream is sealed. */
    Future<SegmentPage> await(long from) {
        return withSegment(name -> {
            tailRead = SegmentPage.await(resources, name, from, EventFrames.MAX_EVENT);
            return tailRead.future();
        });
    }

    /**
     * Appends an entry if the segment length equals {@code expected}. Completes with the entry's end offset, or empty
     * if the condition failed.
     */
    public Future<Optional<Long>> append(byte[] payload, long expected) {
        return withSegment(name -> writer(name).write(payload, expected))
                .map(written ->
                        written ? Optional.of(expected + EventFrames.HEADER_BYTES + payload.length) : Optional.empty());
    }

    /** Appends an entry unconditionally. */
    public Future<Void> append(byte[] payload) {
        return withSegment(name -> writer(name).write(payload, -1)).mapEmpty();
    }

    private RevisionWriter writer(String name) {
        RevisionWriter cached = writer;
        if (cached == null) {
            cached = new RevisionWriter(resources, name, writerId);
            writer = cached;
        }
        return cached;
    }

    /** Returns the event number of this instance's next append. Every attempt uses a higher number. */
    public long nextEventNumber() {
        return writer == null ? 1 : writer.lastEventNumber() + 1;
    }

    /** Fetches the event number of a writer's last stored entry, or a negative number if it has stored none. */
    public Future<Long> lastEventNumber(UUID anyWriterId) {
        return attribute(anyWriterId);
    }

    /** Fetches an attribute of the segment, or {@link Long#MIN_VALUE} if it is not set. */
    public Future<Long> attribute(UUID id) {
        return withSegment(name -> SegmentOperations.attribute(resources, name, id));
    }

    /** Fetches the marked offset, or empty if no mark is set. */
    public Future<OptionalLong> mark() {
        return attribute(MARK).map(value -> value == NO_MARK ? OptionalLong.empty() : OptionalLong.of(value));
    }

    /**
     * Compares and sets the mark. {@code expected} may be {@link #NO_MARK}. Completes with false if the current mark
     * differs, and fails with {@link UnavailableException} if this call may have changed it.
     */
    public Future<Boolean> compareAndSetMark(long expected, long next) {
        return withSegment(name -> SegmentOperations.compareAndSet(resources, name, MARK, next, expected))
                .compose(outcome -> outcome == UpdateOutcome.UNKNOWN
                        ? Future.failedFuture(new UnavailableException("no response to an update of the mark of stream "
                                + stream + "; read the mark to see whether it was set"))
                        : Future.succeededFuture(outcome == UpdateOutcome.APPLIED));
    }

    /** See {@link SegmentOperations#updateAttribute}. */
    public Future<Boolean> compareAndSetAttribute(UUID id, long expected, long next) {
        return withSegment(name -> SegmentOperations.updateAttribute(resources, name, id, next, expected));
    }

    /** Deletes all entries before {@code offset}. Idempotent. */
    public Future<Void> truncate(long offset) {
        return withSegment(name -> SegmentOperations.truncate(resources, name, offset));
    }

    public static TruncatedException truncatedError(String segment, long start) {
        return new TruncatedException(
                "entries before offset " + start + " in segment " + segment + " have been deleted", start);
    }
}
