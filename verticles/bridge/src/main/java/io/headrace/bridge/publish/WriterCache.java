/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.publish;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCreator;
import io.headrace.client.StreamName;
import io.headrace.client.WriterOptions;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Keeps one writer per stream, and closes the least recently used idle ones when they exceed a budget. Writers with events
 * in flight are kept, because a new writer could reorder events with the same key. Confined to one event loop.
 */
final class WriterCache {
    /** The approximate heap size of an idle writer, and its addition per segment. Both also hold the stream's name. */
    private static final int WRITER_BYTES = 2_000;

    private static final int SEGMENT_BYTES = 1_000;

    /** A shared writer and the publishers that are using it. */
    final class Entry {
        final EventWriter<byte[]> writer;
        private final StreamName stream;

        /** One element per write in flight, oldest first. */
        private final Deque<StreamCreator> publishers = new ArrayDeque<>(1);

        private long chargedBytes;

        private Entry(StreamName stream) {
            this.stream = stream;
            this.writer = client.writer(stream, Serializers.bytes(), options.withCreator(this::create));
        }

        boolean isIdle() {
            return publishers.isEmpty();
        }

        /** Creates the stream on behalf of the first waiting publisher that may. Called on the client's event loop. */
        private Completable create(StreamName name) {
            return Single.<List<StreamCreator>>create(emitter -> context.runOnContext(nothing ->
                            emitter.onSuccess(publishers.stream().distinct().toList())))
                    .flatMapCompletable(waiting -> {
                        Iterator<StreamCreator> remaining = waiting.iterator();
                        return waiting.isEmpty()
                                ? StreamCreator.NEVER.create(name)
                                : Completable.defer(() -> remaining.next().create(name))
                                        .retry(cause -> cause instanceof RejectedException && remaining.hasNext());
                    });
        }

        private void close() {
            var unused = writer.close().onErrorComplete().subscribe();
        }
    }

    private final HeadraceClient client;
    private final Context context;
    private final WriterOptions options;
    private final long maxBytes;
    private final Map<StreamName, Entry> entries = new LinkedHashMap<>(16, 0.75f, true);
    private long bytes;

    WriterCache(HeadraceClient client, Context context, WriterOptions options, long maxBytes) {
        this.client = client;
        this.context = context;
        this.options = options;
        this.maxBytes = maxBytes;
    }

    /** Returns the approximate heap size of a writer without its events. */
    static long estimateBytes(StreamName stream, int segments) {
        long nameBytes = (long) stream.scope().length() + stream.name().length();
        return WRITER_BYTES + nameBytes + Math.max(1, segments) * (SEGMENT_BYTES + nameBytes);
    }

    boolean contains(StreamName stream) {
        return entries.containsKey(stream);
    }

    /** Returns the stream's writer for one write, which must be followed by {@link #release}. */
    Entry acquire(StreamName stream, StreamCreator publisher) {
        Entry entry = entries.computeIfAbsent(stream, Entry::new);
        entry.publishers.add(publisher);
        return entry;
    }

    /** Ends a write. The writer's size is known only now, and changes when the stream scales. */
    void release(Entry entry, StreamCreator publisher) {
        entry.publishers.remove(publisher);
        long size = estimateBytes(entry.stream, entry.writer.segmentCount());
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
            if (eldest != latest && eldest.isIdle()) {
                iterator.remove();
                bytes -= eldest.chargedBytes;
                eldest.close();
            }
        }
    }

    /** Removes a writer that has failed. Returns false if it was already removed. */
    boolean discard(Entry entry) {
        boolean isRemoved = entries.remove(entry.stream, entry);
        if (isRemoved) {
            bytes -= entry.chargedBytes;
        }
        return isRemoved;
    }

    /** Closes all writers once their events are durable. */
    void close() {
        entries.values().forEach(Entry::close);
        entries.clear();
        bytes = 0;
    }
}
