/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunk;
import io.headrace.engine.segments.ChunkJoin;
import io.headrace.engine.segments.Chunks;
import io.headrace.engine.segments.Extents;
import io.headrace.engine.segments.OwnCommand;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Objects;
import java.util.function.BiConsumer;
import org.jspecify.annotations.Nullable;

/**
 * Calls the storage by chunk number and delivers its responses in a partition turn. Chunks are named
 * {@code partition-tag/number-epoch}, with a hexadecimal tag, followed by {@link ChunkName#CHECKSUM_SUFFIX} unless
 * written by version 0.1.0.
 */
final class ChunkAccess {
    private static final long FIRST_PAUSE_MILLIS = 100;
    private static final long LONGEST_PAUSE_MILLIS = 12_800;

    /** Handles a successful response in a turn. */
    interface Answered<T> extends BiConsumer<T, Turn<SegmentCommand, SegmentReply>> {}

    /** Handles a failure in a turn. */
    interface Failed extends BiConsumer<StorageException, Turn<SegmentCommand, SegmentReply>> {}

    private final Tier tier;
    private final Chunks chunks;
    private final Completions completions;
    private String problem = "";
    private long epoch;
    private long number;

    ChunkAccess(Tier tier, Chunks chunks, Completions completions) {
        this.tier = tier;
        this.chunks = chunks;
        this.completions = completions;
    }

    /** Creates the backoff for one kind of storage call, which limits the retry rate during an outage. */
    static Backoff newBackoff() {
        return new Backoff(FIRST_PAUSE_MILLIS, LONGEST_PAUSE_MILLIS);
    }

    void begin(long epoch) {
        this.epoch = epoch;
    }

    /** Returns this owner's epoch. */
    long epoch() {
        return epoch;
    }

    /** Requests that a segment be loaded into memory. */
    void load(long segment) {
        tier.self().accept(new OwnCommand.LoadSegment(segment));
    }

    /** Returns whether a storage is configured. If not, methods that access it must not be called. */
    boolean isPossible() {
        return tier.storage() != null;
    }

    private ChunkStorage storage() {
        return Objects.requireNonNull(tier.storage(), "no long-term storage is configured");
    }

    boolean readableBeforeSeal() {
        return storage().traits().readableBeforeSeal();
    }

    boolean merges() {
        return storage().traits().merges();
    }

    /** Returns whether a join with this chunk as a source or target consumes its sources. */
    boolean mergeConsumesSources(long chunk) {
        return !chunks.hasChecksums(chunk) && storage().traits().mergeConsumesSources();
    }

    /** Returns the message of the last failure. */
    String problem() {
        return problem;
    }

    /** Allocates a chunk number that is unique within this epoch. */
    long nextNumber() {
        number = Math.max(number + 1, chunks.next());
        if (number > Extents.MAX_CHUNK_NUMBER) {
            throw new IllegalStateException("chunk numbers are exhausted");
        }
        return number;
    }

    /** Returns the common prefix of this partition's chunk names. */
    String prefix() {
        return chunks.directory(tier.partition());
    }

    private String name(long chunk, long epochOfChunk) {
        return prefix() + chunks.fileName(chunk, epochOfChunk);
    }

    String name(Chunk chunk) {
        return name(chunk.number(), chunk.epoch());
    }

    /**
     * Returns whether a read failure indicates corrupt or missing data. Excludes chunks that an in-progress join may
     * have consumed.
     */
    boolean isDamage(Chunk chunk, StorageException failure) {
        return failure.isDamage() && !(mergeConsumesSources(chunk.number()) && chunks.isJoining(chunk.number()));
    }

    void identity(Answered<String> done, Failed failed) {
        storage().identity(tier.loop(), completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    void create(long chunk, Answered<ChunkWriter> done, Failed failed) {
        storage()
                .create(name(chunk, epoch), tier.loop(), completions.callback(done, noted(failed), ChunkWriter::close));
    }

    void write(ChunkWriter writer, ByteBuf data, Answered<Long> done, Failed failed) {
        writer.write(writer.length(), data, completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    void seal(ChunkWriter writer, Answered<Long> done, Failed failed) {
        writer.seal(completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    void put(long chunk, ByteBuf data, Answered<Done> done, Failed failed) {
        storage()
                .put(
                        name(chunk, epoch),
                        data,
                        tier.loop(),
                        completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    void seal(Chunk chunk, Answered<Long> done, Failed failed) {
        storage()
                .seal(
                        name(chunk.number(), chunk.epoch()),
                        tier.loop(),
                        completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    void read(Chunk chunk, int offset, ByteBuf into, Answered<ByteBuf> done, Failed failed) {
        storage()
                .read(
                        name(chunk.number(), chunk.epoch()),
                        offset,
                        into,
                        tier.loop(),
                        completions.callback(done, noted(failed), ByteBuf::release));
    }

    void delete(Chunk chunk, Answered<Done> done, Failed failed) {
        delete(name(chunk.number(), chunk.epoch()), done, failed);
    }

    void delete(String name, Answered<Done> done, Failed failed) {
        storage().delete(name, tier.loop(), completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    void list(@Nullable String from, int limit, Answered<ChunkPage> done, Failed failed) {
        storage()
                .list(
                        prefix(),
                        from,
                        limit,
                        tier.loop(),
                        completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    /** Joins chunks. The source chunks' rows must be in memory. */
    void merge(ChunkJoin target, Answered<Long> done, Failed failed) {
        List<ChunkSlice> slices = target.sources().stream()
                .map(source -> new ChunkSlice(name(source.chunk(), epochOf(source.chunk())), source.length()))
                .toList();
        storage()
                .merge(
                        name(target.number(), target.epoch()),
                        slices,
                        tier.loop(),
                        completions.callback(done, noted(failed), ChunkAccess::nothing));
    }

    private long epochOf(long chunk) {
        Chunk row = chunks.find(chunk);
        if (row == null) {
            throw new IllegalStateException("join source chunk " + chunk + " does not exist");
        }
        return row.epoch;
    }

    private static void nothing(Object value) {}

    private Failed noted(Failed failed) {
        return (failure, turn) -> {
            problem = String.valueOf(failure.getMessage());
            failed.accept(failure, turn);
        };
    }
}
