/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The way of a segment's data between the log and long-term storage. {@code Tiering} does all work with the storage:
 * {@code StorageWriter} writes data into chunks ({@code OpenChunks}), {@code ChunkJoins} joins small chunks,
 * {@code ChunkDeletions} deletes unused ones, and {@code ChunkReads} reads them for clients. Everything runs on the
 * partition's loop and must not block it. Answers of the storage come back as commands of the partition's own, and are
 * logged when something durable follows from them.
 *
 * <p>All state here is volatile and starts anew with each owner. What is durable belongs to {@code segments}: chunks that may
 * still change are in {@code Chunks}, all others are rows ({@code ChunkRows}).
 *
 * <ul>
 *   <li><b>When.</b> A segment is due after some seconds, when it has some megabytes, or when much has been appended to
 *       others since, because the log is kept from the oldest data on. Transactions wait longer: most are merged
 *       before. Where journal and long-term storage are on the same disk, moving data frees nothing. Then it stays in
 *       the journal until that needs room, and much is deleted before.
 *   <li><b>What first.</b> The oldest data, for which the log is kept. If that has left memory, it takes turns with data that
 *       is still there: else everything would have to be read back for as long as much is appended.
 *   <li><b>Writes.</b> One write and one sync take up to 16 MiB, straight from the memory of frames. If frames have
 *       data of many segments, it is copied into reused memory ({@code CopyMemory}), so that one write does not keep
 *       all these frames. Frames that have left memory are read back in order, each once for all segments that have
 *       data in it.
 *   <li><b>Open chunks.</b> Each segment has a chunk that stays open for its next flush, up to a number that the
 *       storage sets: 16,384 with files, 256 with HDFS, where each costs threads. Segments beyond that, and all
 *       segments where chunks can only be read when they are sealed (S3), get a whole chunk for each flush. After a
 *       failure the chunk is left as it is, and the data goes into another one.
 *   <li><b>Joins.</b> Small chunks that follow each other are joined, unless the first is larger than all others
 *       together: so bytes are copied a few times at most. A join is logged first, and repeated until its outcome is
 *       known. The storage verifies and copies the data; only a join that version 0.1.0 began on HDFS consumes its sources.
 *   <li><b>Damage.</b> The storage verifies checksums on every read. {@code ChunkReads} and {@code ChunkVerifier} narrow a
 *       failure down to the damaged bytes ({@code ReadWindow}) and record them in the partition's {@code DamageTable}.
 *   <li><b>Deletion</b> follows the commit that made a chunk unused. Chunks of earlier epochs that an owner does not
 *       know after recovery are garbage. It finds them by listing, at the beginning and again later, because a former
 *       owner may write on until its log refuses it. Chunks from before a rebuild are spared, and in a cluster the sources
 *       of a join are kept until a checkpoint names its target.
 *   <li><b>Reads.</b> Blocks have one size and are filled in place. A reply refers to blocks, unless it is so small
 *       that it would hold much more memory than it has bytes.
 *   <li><b>While the storage is away</b> everything stays in the log, up to a bound on bytes, in which each piece
 *       counts 256 bytes more. Then writers wait, with a reason in the log and in {@code /health}, until a little has
 *       moved. In the same way a slow storage slows writers down to its own pace.
 * </ul>
 */
@NullMarked
package io.headrace.engine.segments.tier;

import org.jspecify.annotations.NullMarked;
