/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.core.SingleEmitter;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Keeps one writer per stream, and closes the least recently used idle ones when they exceed a budget. Writers with events
 * in flight are kept, because a new writer could reorder events with the same key. Thread-safe.
 */
final class WriterCache<T> {
    /** The approximate heap size of an idle writer, and its addition per segment. Both also hold the stream's name. */
    private static final int WRITER_BYTES = 2_000;

    private static final int SEGMENT_BYTES = 1_000;

    /** A shared writer and its callers. */
    private final class Entry {
        private final StreamName stream;
        private final EventWriter<T> writer;

        /** One element per write in flight, oldest first. */
        private final Deque<StreamCreator> callers = new ArrayDeque<>(1);

        private long chargedBytes;

        Entry(StreamName stream) {
            this.stream = stream;
            WriterOptions own = options.creator().isPresent() ? options.withCreator(this::create) : options;
            this.writer = new EventWriter<>(resources.get(), stream, serializer, own, identities);
        }

        /** Creates the stream on behalf of the first waiting caller that may. */
        private Completable create(StreamName name) {
            Iterator<StreamCreator> remaining;
            synchronized (WriterCache.this) {
                remaining = callers.stream().distinct().toList().iterator();
            }
            return remaining.hasNext()
                    ? Completable.defer(() -> remaining.next().create(name))
                            .retry(cause -> cause instanceof RejectedException && remaining.hasNext())
                    : StreamCreator.NEVER.create(name);
        }
    }

    private final Supplier<LoopResources> resources;
    private final Serializer<T> serializer;
    private final WriterOptions options;
    private final long maxBytes;
    private final Map<StreamName, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    /** Shared by all writers. Otherwise each eviction would leave another writer ID in the stream's segments. */
    private EventWriter.Identities identities = EventWriter.Identities.create();

    WriterCache(Supplier<LoopResources> resources, Serializer<T> serializer, WriterOptions options, long maxBytes) {
        this.resources = resources;
        this.serializer = serializer;
        this.options = options.withStopOnFailure(true);
        this.maxBytes = maxBytes;
    }

    synchronized boolean contains(StreamName stream) {
        return entries.containsKey(stream);
    }

    /** Runs a conditional write, whose failure leaves the writer usable. */
    <R> Single<R> writeConditionally(
            StreamName stream, StreamCreator creator, Function<EventWriter<T>, Single<R>> write) {
        return Single.create(result -> {
            Entry entry = acquire(stream, creator);
            // Disposal is not passed on, because the write stays in flight.
            var unused = Single.defer(() -> write.apply(entry.writer))
                    .doOnTerminate(() -> release(entry, creator))
                    .subscribe(result::onSuccess, result::tryOnError);
        });
    }

    /** Runs an unconditional write. */
    <R> Single<R> write(StreamName stream, StreamCreator creator, Function<EventWriter<T>, Single<R>> write) {
        return Single.create(result -> start(stream, creator, write, result));
    }

    private <R> void start(
            StreamName stream,
            StreamCreator creator,
            Function<EventWriter<T>, Single<R>> write,
            SingleEmitter<R> result) {
        Entry entry = acquire(stream, creator);
        var unused = write.apply(entry.writer)
                .subscribe(
                        value -> {
                            release(entry, creator);
                            result.onSuccess(value);
                        },
                        cause -> {
                            if (!recover(entry, creator, cause, () -> start(stream, creator, write, result))) {
                                result.tryOnError(cause);
                            }
                        });
    }

    /** Ends a failed write, and returns whether it was repeated. The lock keeps later writes from overtaking the repetition. */
    private synchronized boolean recover(Entry entry, StreamCreator creator, Throwable cause, Runnable repeat) {
        // A writer rejects all events after a failed write, so replace it.
        boolean isDiscarded = cause instanceof HeadraceException
                && !(cause instanceof OverloadedException)
                && entries.remove(entry.stream, entry);
        if (isDiscarded) {
            bytes -= entry.chargedBytes;
        }
        release(entry, creator);
        if (isDiscarded && !entry.callers.isEmpty()) {
            // The remaining writes overlap with those of the stream's next writer.
            identities = EventWriter.Identities.create();
        } else if (isDiscarded && cause instanceof RecreatedException) {
            // The caller knows nothing of the cached writer. With other writes, a repetition could change their order.
            repeat.run();
            return true;
        }
        return false;
    }

    private synchronized Entry acquire(StreamName stream, StreamCreator creator) {
        Entry entry = entries.computeIfAbsent(stream, Entry::new);
        entry.callers.add(creator);
        return entry;
    }

    /** Ends a write. The writer's size is known only now, and changes when the stream scales. */
    private synchronized void release(Entry entry, StreamCreator creator) {
        entry.callers.remove(creator);
        long nameBytes =
                (long) entry.stream.scope().length() + entry.stream.name().length();
        long size = WRITER_BYTES + nameBytes + Math.max(1, entry.writer.segmentCount()) * (SEGMENT_BYTES + nameBytes);
        if (size != entry.chargedBytes && entries.get(entry.stream) == entry) {
            bytes += size - entry.chargedBytes;
            entry.chargedBytes = size;
        }
        if (bytes > maxBytes) {
            evictOthers(entry);
        }
    }

    /** Keeps the latest writer even if it alone exceeds the budget, because it would be the most expensive to reopen. */
    private void evictOthers(Entry latest) {
        for (Iterator<Entry> iterator = entries.values().iterator(); bytes > maxBytes && iterator.hasNext(); ) {
            Entry eldest = iterator.next();
            if (eldest != latest && eldest.callers.isEmpty()) {
                iterator.remove();
                bytes -= eldest.chargedBytes;
                var unused = eldest.writer.close().onErrorComplete().subscribe();
            }
        }
    }
}
