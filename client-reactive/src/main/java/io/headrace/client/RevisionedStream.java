/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.Page;
import io.headrace.client.internal.read.SegmentPage;
import io.headrace.client.internal.revision.RevisionLog;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Maybe;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * A single-segment stream with conditional writes, for coordination between processes. A conditional write succeeds
 * only if the stream is unchanged since a given revision. Thread-safe.
 *
 * <p>Operations fail with {@link NotFoundException} if given a revision of a different stream, including a deleted
 * stream with the same name.
 */
public final class RevisionedStream<T> {
    private static final int PAGE_BYTES = 64 << 10;

    /**
     * An entry read from the stream.
     *
     * @param revision the position after the entry
     * @param value the deserialized value
     */
    public record Entry<T>(Revision revision, T value) {}

    private final LoopResources resources;
    private final RevisionLog log;
    private final Serializer<T> serializer;

    RevisionedStream(LoopResources resources, StreamName stream, Serializer<T> serializer) {
        this.resources = resources;
        this.log = new RevisionLog(resources, stream);
        this.serializer = serializer;
    }

    /** Emits the revision at the start of the oldest retained entry. */
    public Single<Revision> oldest() {
        return resources.loop().single(() -> log.offsetRange().compose(ends -> log.revision(ends.start())));
    }

    /** Emits the revision at the current end of the stream. */
    public Single<Revision> latest() {
        return resources.loop().single(() -> log.offsetRange().compose(ends -> log.revision(ends.tail())));
    }

    /**
     * Emits the entries from a revision to the end of the stream as of the time of subscription. Fails with
     * {@link TruncatedException} if any of them has been truncated.
     */
    public Flowable<Entry<T>> read(Revision from) {
        return resources
                .loop()
                .single(() -> log.verify(List.of(from)).compose(verified -> log.offsetRange()))
                .flatMapPublisher(ends -> {
                    if (from.offset() < ends.start()) {
                        return Flowable.error(RevisionLog.truncatedError(from.segment(), ends.start()));
                    }
                    return Page.all(resources.loop(), from.offset(), offset -> readPage(offset, ends.tail()))
                            .map(entry -> entry(from.segment(), entry));
                });
    }

    private Future<Page<Long, SegmentPage.StoredEvent>> readPage(long from, long to) {
        return from >= to
                ? Future.succeededFuture(new Page<>(List.of(), from))
                : log.read(from, to, PAGE_BYTES).map(page -> new Page<>(page.events(), page.nextOffset()));
    }

    private Entry<T> entry(String segment, SegmentPage.StoredEvent entry) {
        return new Entry<>(
                new Revision(segment, entry.nextOffset(), 0),
                serializer.deserialize(entry.payload().nioBuffer()));
    }

    /** Appends an entry unconditionally. */
    public Completable write(T value) {
        return resources.loop().completable(() -> serializer.serialize(value), log::append);
    }

    /**
     * Appends an entry if the stream still ends at {@code latest}, and emits the revision after the new entry.
     * Completes empty, writing nothing, if another entry was appended first.
     */
    public Maybe<Revision> writeIf(Revision latest, T value) {
        return resources
                .loop()
                .single(
                        () -> serializer.serialize(value),
                        payload ->
                                log.verify(List.of(latest)).compose(verified -> log.append(payload, latest.offset())))
                .mapOptional(offset -> offset.map(end -> new Revision(latest.segment(), end, 0)));
    }

    /** Emits the marked revision, or completes empty if no mark is set. */
    public Maybe<Revision> mark() {
        return resources
                .loop()
                .single(() -> log.mark()
                        .compose(mark -> mark.isEmpty()
                                ? Future.succeededFuture(Optional.<Revision>empty())
                                : log.revision(mark.getAsLong()).map(Optional::of)))
                .mapOptional(mark -> mark);
    }

    /**
     * Atomically sets the mark if it has the expected value. Otherwise emits false, which means that this call changed
     * nothing. Fails with {@link UnavailableException} if a lost response leaves the outcome unknown.
     *
     * @param expected the expected mark, or empty to expect no mark
     * @param next the new mark, or empty to clear it
     */
    public Single<Boolean> compareAndSetMark(Optional<Revision> expected, Optional<Revision> next) {
        return resources
                .loop()
                .single(() -> log.verify(
                                Stream.concat(expected.stream(), next.stream()).toList())
                        .compose(verified -> log.compareAndSetMark(offset(expected), offset(next))));
    }

    private static long offset(Optional<Revision> revision) {
        return revision.map(Revision::offset).orElse(RevisionLog.NO_MARK);
    }

    /** Deletes all entries before the given revision. */
    public Completable truncate(Revision start) {
        return resources
                .loop()
                .completable(() -> log.verify(List.of(start)).compose(verified -> log.truncate(start.offset())));
    }
}
