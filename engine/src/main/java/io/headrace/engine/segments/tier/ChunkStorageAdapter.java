/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkCatalog;
import io.headrace.engine.segments.ExtentList;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.TierRecord;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Calls the storage by chunk number and delivers its responses in a partition turn. Chunks are named
 * {@code partition-tag/number-epoch}, with a hexadecimal tag, followed by {@link ChunkName#CHECKSUM_SUFFIX}.
 */
final class ChunkStorageAdapter {
    private static final long INITIAL_BACKOFF_MILLIS = 100;
    private static final long MAX_BACKOFF_MILLIS = 12_800;

    /** Handles a successful response in a turn. */
    interface SuccessHandler<T> extends BiConsumer<T, Turn<SegmentCommand, SegmentReply>> {}

    /** Handles a failure in a turn. */
    interface FailureHandler extends BiConsumer<StorageException, Turn<SegmentCommand, SegmentReply>> {}

    private final TierContext tier;
    private final ChunkStorage storage;
    private final ChunkCatalog chunks;
    private final StorageCompletionQueue completions;
    private String lastError = "";
    private long epoch;
    private long number;

    ChunkStorageAdapter(TierContext tier, ChunkCatalog chunks, StorageCompletionQueue completions) {
        this.tier = tier;
        this.storage = tier.storage();
        this.chunks = chunks;
        this.completions = completions;
    }

    /** Creates the backoff for one kind of storage call, which limits the retry rate during an outage. */
    static Backoff newBackoff() {
        return new Backoff(INITIAL_BACKOFF_MILLIS, MAX_BACKOFF_MILLIS);
    }

    void setEpoch(long epoch) {
        this.epoch = epoch;
    }

    /** Returns this owner's epoch. */
    long epoch() {
        return epoch;
    }

    boolean readableBeforeSeal() {
        return storage.traits().readableBeforeSeal();
    }

    boolean referencesLog() {
        return storage.traits().referencesLog();
    }

    boolean supportsMerge() {
        return storage.traits().merges();
    }

    /** Returns the message of the last failure. */
    String lastError() {
        return lastError;
    }

    /** Allocates a chunk number that is unique within this epoch. */
    long nextNumber() {
        number = Math.max(number + 1, chunks.next());
        if (number > ExtentList.MAX_CHUNK_NUMBER) {
            throw new IllegalStateException("chunk numbers are exhausted");
        }
        return number;
    }

    /** Returns the common prefix of this partition's chunk names. */
    String prefix() {
        return chunks.directory(tier.partition());
    }

    private String name(long chunk, long chunkEpoch) {
        return prefix() + chunks.fileName(chunk, chunkEpoch);
    }

    String name(Chunk chunk) {
        return name(chunk.number(), chunk.epoch());
    }

    void identity(SuccessHandler<String> onSuccess, FailureHandler onFailure) {
        storage.identity(
                tier.loop(), completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    void create(long chunk, SuccessHandler<ChunkWriter> onSuccess, FailureHandler onFailure) {
        storage.create(
                name(chunk, epoch),
                tier.loop(),
                completions.callback(onSuccess, trackError(onFailure), ChunkWriter::close));
    }

    void write(
            ChunkWriter writer,
            ByteBuf data,
            LogRanges origin,
            List<ChunkLabel> labels,
            SuccessHandler<Long> onSuccess,
            FailureHandler onFailure) {
        writer.write(
                writer.length(),
                data,
                origin,
                labels,
                completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    void seal(ChunkWriter writer, SuccessHandler<Long> onSuccess, FailureHandler onFailure) {
        writer.seal(completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    void put(
            long chunk,
            ByteBuf data,
            List<ChunkLabel> labels,
            SuccessHandler<Done> onSuccess,
            FailureHandler onFailure) {
        storage.put(
                name(chunk, epoch),
                data,
                labels,
                tier.loop(),
                completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    void seal(Chunk chunk, SuccessHandler<Long> onSuccess, FailureHandler onFailure) {
        storage.seal(
                name(chunk.number(), chunk.epoch()),
                tier.loop(),
                completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    void read(Chunk chunk, int offset, ByteBuf into, SuccessHandler<ByteBuf> onSuccess, FailureHandler onFailure) {
        storage.read(
                name(chunk.number(), chunk.epoch()),
                offset,
                into,
                tier.loop(),
                completions.callback(onSuccess, trackError(onFailure), ByteBuf::release));
    }

    void delete(Chunk chunk, SuccessHandler<Done> onSuccess, FailureHandler onFailure) {
        delete(name(chunk.number(), chunk.epoch()), onSuccess, onFailure);
    }

    void delete(String name, SuccessHandler<Done> onSuccess, FailureHandler onFailure) {
        storage.delete(
                name, tier.loop(), completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    void list(@Nullable String from, int limit, SuccessHandler<ChunkPage> onSuccess, FailureHandler onFailure) {
        storage.list(
                prefix(),
                from,
                limit,
                tier.loop(),
                completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    /** Copies ranges of complete chunks to a new chunk of this owner. */
    void merge(
            long target,
            List<ChunkSlice> slices,
            List<ChunkLabel> labels,
            SuccessHandler<Long> onSuccess,
            FailureHandler onFailure) {
        storage.merge(
                name(target, epoch),
                slices,
                labels,
                tier.loop(),
                completions.callback(onSuccess, trackError(onFailure), ChunkStorageAdapter::ignore));
    }

    /** Marks a chunk for deletion whose first write has failed. */
    void abandon(long chunk, StorageException failure, Turn<SegmentCommand, SegmentReply> turn) {
        if (failure.kind() != StorageException.Kind.BAD_REQUEST) {
            new TierRecord.ChunkAbandoned(chunk, epoch).logTo(turn);
        }
    }

    private static void ignore(Object value) {}

    private FailureHandler trackError(FailureHandler onFailure) {
        return (failure, turn) -> {
            lastError = String.valueOf(failure.getMessage());
            onFailure.accept(failure, turn);
        };
    }
}
