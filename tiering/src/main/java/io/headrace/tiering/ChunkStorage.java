/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import io.netty.buffer.ByteBuf;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Long-term storage for chunks: byte sequences that are created once, by one writer, and are immutable once sealed. A
 * chunk name includes the epoch of the creating partition, so two owners never write to the same chunk. The only
 * cross-process guarantee is exclusive creation.
 *
 * <p>Chunk contents are opaque to the storage. Bytes beyond the length recorded by a chunk's owner are not valid, and
 * an unreferenced chunk is garbage.
 *
 * <p>All methods are thread-safe and non-blocking. Storage errors and invalid names are reported to the callback
 * instead of being thrown. The callback is invoked exactly once, on the given executor. Each operation has a deadline,
 * after which it fails with UNAVAILABLE. The storage takes ownership of buffers passed to it, even on failure;
 * callbacks own the buffers they receive.
 *
 * <p>A chunk whose name ends with {@link ChunkName#CHECKSUM_SUFFIX} is stored with checksums. Every read verifies them,
 * and fails with CORRUPT if bytes are corrupt or missing. {@link #length}, {@link #seal} and {@link #list} report the
 * stored size, which includes the checksums and reflects compression.
 * Merging such chunks verifies and copies the sources and never consumes
 * them; a retried merge may fail with ALREADY_EXISTS.
 *
 * <p>See {@link ChunkName} for the naming rules. A name cannot be both a chunk and a directory: {@code a/b} and
 * {@code a/b/c} cannot coexist.
 */
public interface ChunkStorage extends AutoCloseable {

    StorageTraits traits();

    /**
     * Retrieves the storage identity, a UUID that is generated on first use and stored with the chunks. Callers that
     * persist chunk names should also persist and verify the identity, because an unmounted file system or a wrong
     * bucket looks as if all chunks had been deleted.
     */
    void identity(CallbackExecutor executor, Callback<String> identity);

    /**
     * Atomically creates a sealed chunk with the given contents. The chunk is durable once acknowledged. After
     * UNAVAILABLE the chunk may exist or appear later, so retry with a different name.
     *
     * @param labels describe the contents; ignored unless the chunk has checksums
     * @param put fails with ALREADY_EXISTS if the chunk already exists
     */
    void put(String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put);

    /** Creates a sealed chunk without labels. */
    default void put(String chunk, ByteBuf bytes, CallbackExecutor executor, Callback<Done> put) {
        put(chunk, bytes, List.of(), executor, put);
    }

    /**
     * Creates an empty chunk and opens it for writing. After UNAVAILABLE the chunk may exist, so retry with a different
     * name.
     *
     * @param executor runs this callback and the writer's callbacks
     * @param created fails with ALREADY_EXISTS if the chunk already exists. If several callers create the same chunk
     *     concurrently, at most one succeeds; if {@link StorageTraits#readableBeforeSeal} is false, the others may not
     *     fail until they seal
     */
    void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created);

    /**
     * Reads a range of a chunk.
     *
     * @param into the destination; its writable bytes, at least one, determine the read length
     * @param read receives the filled buffer, or fails with INVALID_OFFSET if the range extends past the end of the
     *     chunk
     */
    void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read);

    /**
     * Scans a checksummed chunk for its labels, which can take as long as reading it.
     *
     * @param labels receives the labels in the order in which they were written, except those that are corrupt or whose
     *     data was not written completely
     */
    void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels);

    /**
     * Retrieves the chunk length in bytes. Once the chunk is readable, this is at least the length acknowledged to its
     * writer.
     */
    void length(String chunk, CallbackExecutor executor, Callback<Long> length);

    /**
     * Seals a chunk abandoned by its writer, so that it can be merged. Idempotent.
     *
     * @param sealed receives the length, which may exceed the length acknowledged to the writer
     */
    void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed);

    /**
     * Deletes a sealed or unsealed chunk, including incomplete data left by its writer. Succeeds if the chunk does not
     * exist, so it is safe to retry.
     */
    void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted);

    /**
     * Lists one page of chunks. A chunk that exists throughout the listing appears exactly once.
     *
     * @param prefix empty, or complete path segments with a trailing {@code /}, such as {@code a/b/}
     * @param from null for the first page, otherwise {@link ChunkPage#next} of the previous page
     * @param limit the maximum page size, from 1 to 1,000
     */
    void list(String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed);

    /**
     * Concatenates sealed chunks into a new sealed chunk. Requires {@link StorageTraits#merges}. The target and sources
     * must be in the same directory, so their names differ only in the last segment.
     *
     * <p>All chunks must have checksums. The data is verified and copied, and the sources are kept. A failed merge may
     * leave a partial target, which the caller must delete.
     *
     * @param target a new name, used only for this merge
     * @param sources one or more distinct slices; all other bytes are omitted
     * @param labels describe the target; the labels of the sources are not copied
     * @param merged receives the target length, which is the sum of the slice lengths. Fails with ALREADY_EXISTS if the
     *     target exists, unless it is known to be the complete result of an earlier attempt
     */
    void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged);

    /** Closes the storage. In-flight operations fail with UNAVAILABLE. Blocks briefly. */
    @Override
    void close();
}
