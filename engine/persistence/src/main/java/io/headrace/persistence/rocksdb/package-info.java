/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Rows of partitions in RocksDB, one database per partition, and checkpoints of them as chunks in long-term storage.
 * The only package that knows RocksDB. Calls come from the partitions' loops, which read what is in memory and nothing
 * else; all that can block runs on workers of its own.
 *
 * <p><b>A database is a cache</b> on this machine's disk. Its own log is off, because the partition has one. Each owner
 * builds it anew from the files that a checkpoint's manifest lists, and reuses local files only if length and checksum
 * match the manifest. When a database has failed for good, the partition stops, and its next owner gets a new one.
 *
 * <p><b>A checkpoint</b> consists of a snapshot and the rows:
 *
 * <pre>
 * some turns        bring the rows of changed objects up to date, a few at a time
 * one turn          do the same with the few that changed since, seal the open frame,
 *                   write the snapshot down, freeze the changed rows
 * worker            write them into RocksDB, flush, link its files
 * another worker    store the files that are new, the snapshot, and a manifest of all that belongs to it
 * when the frame    publish the manifest beside the one before, by compare-and-set; delete what neither
 * is committed      of them needs; truncate the log by what the older one needs
 * </pre>
 *
 * <p>Table files of RocksDB never change, so checkpoints share them. Each file is therefore stored in two chunks, and
 * {@code CheckpointVerifier} repairs one from the other. Names of chunks carry the owner's epoch:
 * an owner that does not know it was replaced cannot touch what its successor stores, and a listing finds what a crash
 * leaves behind.
 *
 * <p><b>Memory.</b> All databases share one cache, which includes unflushed rows, indexes and filters; RocksDB uses
 * next to nothing beside it. The launcher tells the C library to return memory that RocksDB frees. By default it kept
 * several times as much as was in use.
 */
@NullMarked
package io.headrace.persistence.rocksdb;

import org.jspecify.annotations.NullMarked;
