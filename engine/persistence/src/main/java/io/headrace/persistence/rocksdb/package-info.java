/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Stores partition rows in RocksDB, one database per partition, and their checkpoints as chunks in long-term storage.
 * This is the only package that depends on RocksDB. It is called on partition event loops, which read only in-memory
 * data; all blocking work runs on dedicated worker threads.
 *
 * <p><b>A database is a cache</b> on the local disk. Its write-ahead log is disabled, because the partition log serves
 * that purpose. Each owner rebuilds the database from the files listed in a checkpoint manifest, reusing local files
 * only if their length and checksum match. If a database fails permanently, the partition stops and the next owner
 * creates a new database.
 *
 * <p><b>A checkpoint</b> consists of a snapshot and the rows, and is taken in these steps:
 *
 * <pre>
 * several turns     update the rows of modified objects, a few per turn
 * one turn          update the rows modified since then, seal the open frame,
 *                   serialize the snapshot, freeze the modified rows
 * worker            write the rows to RocksDB, flush, hard-link the database files
 * another worker    upload the new files, the snapshot and the manifest
 * when the frame    publish the manifest alongside the previous one by compare-and-set; delete files
 * is committed      that neither references; truncate the log as far as the older one allows
 * </pre>
 *
 * <p>RocksDB table files are immutable, so checkpoints share them. Each file is therefore stored in two chunks, and
 * {@code CheckpointVerifier} repairs one from the other. Chunk names include the owner's epoch, so a stale owner cannot
 * modify its successor's chunks, and chunks orphaned by a crash can be found by listing.
 *
 * <p>Small files are embedded in the manifest's chunk instead, so a small checkpoint is one chunk and shares nothing. If it
 * is lost, recovery uses the previous checkpoint and the log. That suffices on replicated storage. A plain directory may be
 * a single disk, and has no request costs, so there the chunk has a second copy too.
 *
 * <p>Removed rows stay in table files and checkpoints until RocksDB compacts them. {@code CheckpointEraser} forces that.
 *
 * <p>A cluster node also keeps the latest checkpoint on its own disk ({@code LocalCheckpointCache}), also across restarts, and prefers that copy.
 * A standalone server does the reverse: its checkpoints are in its data directory, so that it needs no other storage to start
 * or to truncate its journal, and {@code CheckpointReplicator} copies them to long-term storage for a rebuild.
 *
 * <p><b>Memory.</b> All databases share one cache, which also accounts for unflushed rows, indexes and filters; RocksDB
 * uses very little other memory. The launcher configures the C allocator to return freed memory to the OS. With default
 * settings, it retained several times the amount in use.
 */
@NullMarked
package io.headrace.persistence.rocksdb;

import org.jspecify.annotations.NullMarked;
