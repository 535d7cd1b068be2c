/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The port to long-term storage: chunks, which are named sequences of bytes. Calls come from event loops and return at
 * once; answers come back to the loop that asked. Nothing here may block a caller, and no type of a storage's own
 * library may appear outside the package of that storage.
 *
 * <p><b>Chunks</b> are created once, by one writer, and never changed after they are sealed. The name carries the epoch
 * of the partition that writes it, and only the length that a partition has recorded counts. So a storage need not
 * fence anybody: it only guarantees that a name is created once.
 *
 * <pre>
 *             created once by                       can be read                  merges by
 * file, NFS   O_EXCL; a hard link for a             with each acknowledged       copying in the system
 *             chunk that is put at once             write
 * HDFS        the name node; a rename for a         with each acknowledged       moving blocks, which
 *             chunk that is put at once             write                        consumes the sources
 * S3          If-None-Match: * on what              when it is sealed            copying in the server
 *             completes the object
 * </pre>
 *
 * <p>Chunks of segment data have checksums ({@code tiering.record}). On every storage they are merged by verifying and copying
 * them in this process. The last column applies to chunks without checksums, whose merge version 0.1.0 may have begun.
 *
 * <ul>
 *   <li><b>An acknowledged write has been synced</b>, name and bytes. A failed sync is never repeated: the writer ends,
 *       and the data goes into another chunk.
 *   <li><b>Unreadable is not absent.</b> NOT_FOUND is only returned when the storage itself is known to be there. Every
 *       other failure is UNAVAILABLE, whose outcome is unknown. A repeated request recognises what it made the first
 *       time.
 *   <li><b>A storage has an identity</b>, which partitions keep with the names of their chunks: an unmounted directory
 *       or another bucket looks like an empty storage. A partition does not touch a storage with another identity, and
 *       a server does not start with it.
 *   <li><b>Calls never block.</b> A few workers do, within bounds on operations and bytes. Each call is answered by its
 *       deadline even if its worker is stuck in the system; what the worker holds stays counted until it returns.
 * </ul>
 *
 * <p>Segment data goes to the storage of the setting {@code tier2}. Checkpoints have one of their own: a directory
 * beside the log, and in a cluster one beside the data.
 *
 * <p>{@link io.headrace.tiering.LargeFiles} is for all that keep files, on threads that may block.
 */
@NullMarked
package io.headrace.tiering;

import org.jspecify.annotations.NullMarked;
