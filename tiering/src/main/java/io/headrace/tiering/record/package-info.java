/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * End-to-end checksums, compression and labels for chunks, in the same format on every backend. All code runs on the
 * storage's worker threads and may block.
 *
 * <p>A chunk whose name ends with {@link io.headrace.tiering.ChunkName#CHECKSUM_SUFFIX} is a sequence of records. The
 * name alone selects the format, so corruption cannot disable verification. Numbers are big-endian:
 *
 * <pre>
 * record     u8 version (1) | u8 type | i64 offset | i32 body length | i32 CRC32C of the body
 *            | i32 CRC32C of the chunk's name in UTF-8 and the preceding 18 bytes | body
 * bytes      type 1. The body is the chunk's data at the offset. It never crosses a multiple of 256 KiB (a block).
 * contents   type 2, written last, at sealing. The offset is the length of the chunk's data. Body:
 *            per block: i64 position of its first record | i32 size of this whole record
 * references type 3. Like bytes, but the data is in retained files. Body, for consecutive ranges from the offset:
 *            i64 file ID | i32 position in the file | i32 length | i32 CRC32C of the data
 * contents   type 4 replaces type 2 in a chunk with references. Between the blocks and the size it has, per file:
 *            i64 file ID | i32 position of a record at or before its first reference | i32 referenced bytes
 * compressed type 5. Like bytes, but the body is a {@link io.headrace.tiering.compression.CompressedBody}.
 * label      type 6. Describes the data from the offset, and precedes it. Body: i32 data length | content
 * </pre>
 *
 * <p>Only a standalone server writes references; see {@code tiering.retained}. It compresses a write instead if a
 * sample shrinks by half. Only chunks with a {@link io.headrace.tiering.ChunkLabel} have compressed records, and a merge
 * recompresses its data in whole blocks. An intact header of an unknown type indicates a newer format, not corruption.
 *
 * <p>Because the header checksum covers the name and offset, an intact record from another chunk or position is
 * rejected. A chunk without a valid contents record, for example after a crash, is scanned when it is read. A corrupt
 * record does not affect the others: the reader searches for the next valid header.
 */
@NullMarked
package io.headrace.tiering.record;

import org.jspecify.annotations.NullMarked;
