/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * Write-once storage for a standalone server: chunks refer to bytes in journal files instead of copying them.
 *
 * <p><b>Threads.</b> Writes, reads and chunk deletions run on the storage's workers. One cleaner thread scans, copies
 * and frees files. Writing references, deleting, scanning and copying lock the chunk; reads take no lock.
 *
 * <p><b>Sharing.</b> Before the first reference to a journal file, the storage creates a hard link to it, called a
 * retained file. Each side removes only its own link, and never truncates or reuses a file that has another one. The
 * journal therefore keeps no state about chunks, and the storage directory stays complete: it can be copied, restored
 * or moved to another disk, and starting with the wrong storage frees nothing.
 *
 * <pre>
 * &#64;retained/lock                the lock of the one process that adds and frees retained files
 * &#64;retained/files/ID.journal    a retained file; IDs are random, so a name never denotes other data
 * &#64;retained/chunks/NAME.refs    the marker of a chunk with references: i64 bytes referenced at least | its complement
 * &#64;retained/chunks/NAME.data    the data file of a chunk, created by the cleaner
 * &#64;retained/trash/              files that await reuse by the journal or paced deletion
 * </pre>
 *
 * <p><b>Cleaning.</b> {@code CleaningPolicy} selects mostly obsolete files. The cleaner copies each live range to its
 * chunk's data file, at the position that equals its chunk offset, syncs, and frees the retained file. A read that
 * cannot use the retained file reads the data file and verifies the same checksum. Chunks are never modified, an
 * interrupted copy can simply be repeated, and a copied byte is never copied again.
 *
 * <p><b>Liveness</b> is derived from the chunks and never stored. These rules keep it safe:
 *
 * <ol>
 *   <li>The link and the marker are durable, and the bytes are counted as live, before a reference is written.
 *   <li>Bytes stop being live only when the deletion of their chunk, or their copy, is durable.
 *   <li>No file from before startup is freed until a scan has read every chunk. A chunk that cannot be read blocks
 *       this, and so does a chunk that is missing or has lost references, which its marker reveals.
 *   <li>Every read is verified, and is discarded if the file was freed meanwhile.
 * </ol>
 *
 * <p>Small writes are copied as on any other storage, so slow streams retain no files. Chunk joins copy too, so the
 * engine joins only small chunks here.
 */
@NullMarked
package io.headrace.tiering.retained;

import org.jspecify.annotations.NullMarked;
