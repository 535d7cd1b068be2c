/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.codecs.name.SegmentName;
import io.reactivex.rxjava3.core.Single;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * Appends to and reads any number of small streams, such as one per order or account. Each operation is one call, and nothing has to be
 * closed. Create one instance per event type and reuse it, because it keeps the writers of recently used streams. Thread-safe.
 *
 * <p>Writes have the guarantees and errors of the corresponding {@link EventWriter} methods, except that a failure affects only the writes to
 * the same stream that are in flight. They create a missing stream if its scope has {@link ScopeConfiguration#createOnAppend}.
 */
public final class EventStore<T> {
    private final HeadraceClient client;
    private final Serializer<T> serializer;
    private final WriterCache<T> writers;

    /** Null if streams are created with the client's own permissions. */
    private final @Nullable StreamCreator creator;

    EventStore(
            HeadraceClient client, Serializer<T> serializer, WriterCache<T> writers, @Nullable StreamCreator creator) {
        this.client = client;
        this.serializer = serializer;
        this.writers = writers;
        this.creator = creator;
    }

    /**
     * Returns a view that shares this store's writers, but creates missing streams on behalf of another user.
     *
     * @throws IllegalStateException unless the store's options have a {@linkplain WriterOptions#withCreator creator}
     */
    public EventStore<T> withCreator(StreamCreator newCreator) {
        if (creator == null) {
            throw new IllegalStateException(
                    "this store creates streams with the client's permissions; create it with WriterOptions.withCreator");
        }
        return new EventStore<>(client, serializer, writers, newCreator);
    }

    /** Appends a record unconditionally; see {@link EventWriter#write(StreamRecord)}. */
    public Single<WriteResult> append(StreamName stream, StreamRecord<T> record) {
        return writers.write(stream, caller(), writer -> writer.write(record));
    }

    /** Appends records unconditionally, and not atomically; see {@link EventWriter#writeBatch}. */
    public Single<List<WriteResult>> append(StreamName stream, List<StreamRecord<T>> records) {
        List<StreamRecord<T>> batch = List.copyOf(records);
        return writers.write(stream, caller(), writer -> writer.writeBatch(batch));
    }

    /** Appends records atomically if the stream is missing or new; see {@link EventWriter#writeFirst}. */
    public Single<StreamCut> appendFirst(StreamName stream, List<StreamRecord<T>> records) {
        List<StreamRecord<T>> batch = List.copyOf(records);
        return writers.writeConditionally(stream, caller(), writer -> writer.writeFirst(batch));
    }

    /** Appends records atomically if the position is the end of its stream; see {@link EventWriter#writeAt}. */
    public Single<StreamCut> appendAt(StreamCut expected, List<StreamRecord<T>> records) {
        List<StreamRecord<T>> batch = List.copyOf(records);
        return writers.writeConditionally(expected.stream(), caller(), writer -> writer.writeAt(expected, batch));
    }

    /**
     * Appends records atomically if the stream has not changed since it was read, and emits the position after them. Otherwise fails with
     * {@link PositionConflictException}.
     */
    public Single<StreamCut> appendAfter(StreamContents<T> read, List<StreamRecord<T>> records) {
        return read.end().isPresent() ? appendAt(read.end().get(), records) : appendFirst(read.stream(), records);
    }

    /**
     * Reads all events of a stream into memory. A missing stream has none. Fails with {@link TruncatedException} if the first ones have been
     * removed, because a replay of the rest would give a wrong state. For a large stream, use {@link HeadraceClient#reader}.
     */
    public Single<StreamContents<T>> read(StreamName stream) {
        return client.administration()
                .head(stream)
                .flatMap(head -> readAfter(requireBeginning(head)))
                .onErrorComplete(NotFoundException.class::isInstance)
                .defaultIfEmpty(new StreamContents<>(stream, List.of(), Optional.empty()));
    }

    private static StreamCut requireBeginning(StreamCut head) {
        head.offsets().forEach((segment, offset) -> {
            if (offset != 0 || SegmentName.epochOf(segment) > 0) {
                throw new TruncatedException(
                        "the first events of stream " + head.stream()
                                + " have been removed; use readAfter with the position of a snapshot, or with Administration.head",
                        offset);
            }
        });
        return head;
    }

    /**
     * Reads the events after a position into memory, for example those after a snapshot. Fails as {@link EventReader#events} does if the stream
     * no longer has that position, and with {@link IllegalArgumentException} if it is beyond the end.
     */
    public Single<StreamContents<T>> readAfter(StreamCut position) {
        return client.administration()
                .tail(position.stream())
                .flatMap(end -> readBetween(position, end).doOnSuccess(read -> requireWithin(position, end)));
    }

    private static void requireWithin(StreamCut position, StreamCut end) {
        end.offsets().forEach((segment, length) -> {
            if (position.offsets().getOrDefault(segment, 0L) > length) {
                throw new IllegalArgumentException("the position is beyond the end of stream " + end.stream()
                        + "; use a position that the client has returned");
            }
        });
    }

    private Single<StreamContents<T>> readBetween(StreamCut start, StreamCut end) {
        return client.reader(end.stream(), serializer)
                .from(ReadFrom.cut(start))
                .until(end)
                .events()
                .toList()
                .map(events -> new StreamContents<>(end.stream(), events, Optional.of(end)));
    }

    /** Returns whether an append to a stream would reuse a writer, and so need no controller call. */
    public boolean hasWriter(StreamName stream) {
        return writers.contains(stream);
    }

    private StreamCreator caller() {
        return Objects.requireNonNullElse(creator, StreamCreator.NEVER);
    }
}
