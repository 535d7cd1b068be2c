/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Moves segment data from the log to long-term storage and reads it back. {@code TieringManager} coordinates all
 * storage access: {@code StorageWriter} writes data to chunks through {@code OpenChunkManager}, {@code ChunkCopier}
 * copies stored data, {@code ChunkGarbageCollector} deletes unused ones, and {@code ChunkFetcher} reads them for
 * clients. All code runs on the partition's event loop and must not block. Storage responses arrive as internal
 * commands, and any resulting durable change is logged.
 *
 * <p>All state in this package is volatile and is reset when the owner changes. Durable state lives in
 * {@code segments}: mutable chunks in {@code ChunkCatalog} and all others in {@code ChunkRows}.
 *
 * <ul>
 *   <li><b>Flush triggers.</b> A segment is flushed after a few seconds, after a few megabytes, or after heavy appends
 *       to other segments, because the log is retained from the oldest unflushed data onward. Transactions wait longer,
 *       since most are merged first. Each write includes the log positions of its data, so that a storage on
 *       the journal's disk can refer to them instead of copying. The result is an ordinary chunk to this package.
 *   <li><b>Keeping pace.</b> Reading frames back from bookies slows tiering just when it is behind. In a cluster,
 *       {@code EarlyFlushPolicy} therefore makes data due before it is evicted, and the node slows its fastest writers
 *       while {@code FlushProgress} shows that such data accumulates.
 *   <li><b>Flush order.</b> The oldest data is flushed first, since it prevents log truncation. If it has been evicted,
 *       flushes alternate between it and data still in memory. Otherwise, under sustained load, all data would have to
 *       be read back from the log.
 *   <li><b>Writes.</b> One write and sync covers up to 16 MiB, directly from frame memory. If frames contain data for
 *       many segments, the data is copied to pooled buffers ({@code CopyBufferPool}), so that one write does not pin
 *       all those frames. Evicted frames are read back in order, once for all segments with data in them.
 *   <li><b>Labels.</b> Each write and join carries a {@code SegmentLabel}, from which a rebuild recovers the data. A
 *       flush therefore waits until the merge that gave the data its offsets is committed.
 *   <li><b>Inline data.</b> {@code InlineWriter} logs a very small flush again, as a record that stores it in a row of
 *       {@code InlineDataStore}. The row store already packs, verifies, compacts and uploads rows, so small segments
 *       need neither files nor a cleaner. {@code InlineSpiller} replaces rows with chunks to stay within the
 *       {@code InlineLimits}. {@code InlineCheckpointScheduler} saves the rows within the flush delay.
 *   <li><b>Open chunks.</b> Each segment keeps a chunk open for its next flush, up to a storage-specific limit: 16,384
 *       for files and 256 for HDFS, where each open chunk uses threads. Beyond the limit, and on storage where only
 *       sealed chunks are readable (S3), each flush creates a complete chunk. After a failure, the chunk is left
 *       unchanged and the data is written to a new one.
 *   <li><b>Copies.</b> Spills, joins and erasure only select data. {@code ChunkCopier} writes it to a new chunk and
 *       then logs the result, or abandons the chunk. As with a flush, no owner resumes another's copy.
 *   <li><b>Joins.</b> {@code ChunkJoiner} joins consecutive small chunks unless the first is larger than the rest
 *       combined, so each byte is copied only a few times.
 *   <li><b>Erasure.</b> Truncation deletes only whole chunks. On request, {@code ChunkRewriter} replaces the partly
 *       truncated ones with copies of their live bytes.
 *   <li><b>Read-ahead.</b> {@code ReadAhead} prefetches up to 8 MiB for a sequential reader, across chunks. It stops
 *       while unread blocks fill half of the {@code BlockCache}, or half of the concurrent fetches are in use.
 *   <li><b>Corruption.</b> The storage verifies checksums on every read. {@code ChunkFetcher} and {@code ChunkVerifier}
 *       narrow a failure down to the damaged range ({@code ReadWindow}) and record it in the partition's
 *       {@code DamageTable}.
 *   <li><b>Deletion.</b> A chunk is deleted after the commit that made it unused. Chunks from earlier epochs that are
 *       absent from the recovered state are garbage. The owner finds them by listing the directory at startup and again
 *       later, because a previous owner may keep writing until the log fences it. Chunks that predate a rebuild are
 *       kept, and join sources are kept until a checkpoint in long-term storage references the target.
 *   <li><b>Reads.</b> Blocks have a fixed size and are filled in place. Replies reference blocks without copying,
 *       except for small replies, which would pin disproportionate amounts of memory.
 *   <li><b>Outages.</b> While the storage is unavailable, data stays in the log up to a byte limit that includes 256
 *       bytes of overhead per piece. At the limit, writers are paused until some data has been flushed, and the reason
 *       is logged and shown in {@code /health}. The same mechanism throttles writers to the throughput of a slow
 *       storage.
 * </ul>
 */
@NullMarked
package io.headrace.engine.segments.tier;

import org.jspecify.annotations.NullMarked;
