/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * Stores chunks as HDFS files; the only package that uses Hadoop. Operations run on the storage's worker threads and may block.
 *
 * <ul>
 *   <li>A write is acknowledged after the DataNodes have synced it. Erasure-coded files cannot sync, so {@code HdfsDirectoryTree} creates
 *       replicated files only, and {@code HdfsChunk} verifies the capability of each stream.
 *   <li>An open file reserves a whole block per replica of the space quota, so block sizes are chosen per file.
 *   <li>{@code HdfsReaderCache} keeps checksummed chunks open between reads; their names are never reused for other data. A reader
 *       sees only the bytes that existed when it was opened, so it is replaced for a read beyond them, and after any error.
 *   <li>{@code KerberosLogin} logs the process in. Hadoop's client renews tickets and fails over between NameNodes.
 * </ul>
 */
@NullMarked
package io.headrace.tiering.hdfs;

import org.jspecify.annotations.NullMarked;
