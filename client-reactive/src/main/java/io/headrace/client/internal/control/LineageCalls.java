/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.control;

import io.headrace.client.LostPositionException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamLineage;
import io.headrace.client.StreamName;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.codecs.control.StreamConfig;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.function.Supplier;

/**
 * Checks positions against the {@linkplain StreamLineage lineage} of their stream, and labels them with its current history. Results
 * are not cached. Confined to the event loop.
 */
public final class LineageCalls {
    /** How long a reader or writer relies on a lookup if nothing shows that the stream still exists. A recovery takes longer. */
    public static final Duration TRUST_PERIOD = Duration.ofSeconds(10);

    /**
     * The result of a lookup.
     *
     * @param isMirrored whether a release can start a new history at any time, without interrupting connections
     */
    public record Current(StreamLineage lineage, boolean isMirrored) {
        public static Current of(StreamConfig config) {
            return new Current(StreamConfigConverter.lineageOf(config), config.getIsMirrored());
        }

        public OptionalLong history() {
            return OptionalLong.of(lineage.history());
        }
    }

    private final StreamMetadataCalls streams;

    /** For each stream with a lookup in flight, the callers that need the next one. */
    private final Map<StreamName, List<Promise<Optional<Current>>>> waiting = new HashMap<>();

    LineageCalls(StreamMetadataCalls streams) {
        this.streams = streams;
    }

    /**
     * Looks up a stream's lineage. The result is empty if the stream does not exist, which the caller's own request reports.
     * Callers share lookups, but never one that has already started, because it could precede a recovery.
     */
    public Future<Optional<Current>> fetch(StreamName stream) {
        if (stream.name().startsWith("_")) {
            // Internal streams are never forked.
            return Future.succeededFuture(Optional.of(new Current(StreamLineage.ORIGINAL, false)));
        }
        Promise<Optional<Current>> result = Promise.promise();
        List<Promise<Optional<Current>>> next = waiting.get(stream);
        if (next == null) {
            start(stream, List.of(result));
        } else {
            next.add(result);
        }
        return result.future();
    }

    private void start(StreamName stream, List<Promise<Optional<Current>>> callers) {
        Future<StreamConfig> lookup = streams.config(stream);
        List<Promise<Optional<Current>>> next = new ArrayList<>();
        waiting.put(stream, next);
        lookup.map(config -> Optional.of(Current.of(config)))
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(Optional.empty())
                        : Future.failedFuture(cause))
                .onComplete(found -> {
                    waiting.remove(stream);
                    if (!next.isEmpty()) {
                        start(stream, next);
                    }
                    callers.forEach(caller -> caller.handle(found));
                });
    }

    /**
     * Fails with {@link LostPositionException} unless the lineage contains a cut. A cut in a deleted stream of the same name passes,
     * because each operation has its own way to report that.
     */
    public Future<Void> check(StreamCut cut, Current current) {
        return current.lineage.contains(cut)
                ? Future.succeededFuture()
                : streams.identities()
                        .of(cut.stream())
                        .compose(identity ->
                                identity.isFormerSegment(cut.offsets().firstKey())
                                        ? Future.succeededFuture()
                                        : Future.failedFuture(new LostPositionException(cut)));
    }

    /** Applies {@link #check} to cuts in any streams. Those without a history need no lookup. */
    public Future<Void> checkAll(Collection<StreamCut> cuts) {
        FanOutLimiter limiter = new FanOutLimiter();
        return Future.all(cuts.stream()
                        .filter(cut -> cut.history().isPresent())
                        .map(cut -> limiter.submit(() -> update(cut)))
                        .toList())
                .mapEmpty();
    }

    /** Applies {@link #check} to a cut, and returns it with the current history. */
    public Future<StreamCut> update(StreamCut cut) {
        return fetch(cut.stream())
                .compose(found -> found.isEmpty()
                        ? Future.succeededFuture(cut)
                        : check(cut, found.get())
                                .map(cut.withHistory(found.get().history())));
    }

    /** Looks up offsets in a stream, and returns them as a cut in its current history. */
    public Future<StreamCut> issue(StreamName stream, Supplier<Future<? extends Map<Long, Long>>> lookup) {
        Future<Optional<Current>> concurrent = fetch(stream);
        return lookup.get()
                .compose(offsets -> concurrent
                        // The offsets may follow a release that the first result precedes.
                        .compose(found -> found.isEmpty() || found.get().isMirrored ? fetch(stream) : concurrent)
                        .map(found -> new StreamCut(stream, offsets)
                                .withHistory(found.map(Current::history).orElse(OptionalLong.empty()))));
    }
}
