/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The interface to long-term storage, which stores named byte sequences called chunks. Calls are made from event loops
 * and return immediately; callbacks run on the calling loop. No operation may block its caller, and types from a
 * backend's client library must not leak out of that backend's package.
 *
 * <p><b>Chunks</b> are created once, by one writer, and are immutable once sealed. A chunk name includes the epoch of
 * the writing partition, and only the length recorded by the partition is valid. A backend therefore needs no fencing;
 * it only has to guarantee exclusive creation.
 *
 * <pre>
 *             exclusive creation                    readable
 * file, NFS   O_EXCL; hard link for put             after each acknowledged write
 * HDFS        NameNode; rename for put              after each acknowledged write
 * S3          If-None-Match: * on the request       after sealing
 *             that completes the object
 * </pre>
 *
 * <p>Segment data chunks have checksums ({@code tiering.record}). On every backend they are merged by verifying and
 * copying them in this process.
 *
 * <ul>
 *   <li><b>Acknowledged writes are synced</b>, including the directory entry. A failed sync is never retried: the
 *       writer is closed and the data is written to another chunk.
 *   <li><b>Unreadable does not mean missing.</b> NOT_FOUND is returned only after the storage itself has been verified
 *       to exist. Any other failure is UNAVAILABLE, with an unknown outcome. A retried request recognizes the result of
 *       its first attempt.
 *   <li><b>Each storage has an identity</b>, which partitions record with their chunk names, because an unmounted
 *       directory or a wrong bucket looks like an empty storage. On an identity mismatch, partitions do not use the
 *       storage and the server does not start.
 *   <li><b>Calls never block.</b> Blocking I/O runs on a small worker pool, with limits on operations and bytes. Each
 *       call completes by its deadline even if its worker is stuck in a system call; the worker's resources count
 *       against the limits until it returns.
 * </ul>
 *
 * <p>Segment data is written to the storage configured by {@code tier2}. Checkpoints use a separate storage: a
 * directory next to the log or, in a cluster, next to the data.
 *
 * <p>On a standalone server, chunks on the journal's disk refer to journal files ({@code tiering.retained}), and one
 * {@link io.headrace.tiering.DiskPacer} paces the background I/O on that disk. It may only be used on threads that can
 * block.
 */
@NullMarked
package io.headrace.tiering;

import org.jspecify.annotations.NullMarked;
