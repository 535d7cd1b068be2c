/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
/**
 * Zstandard compression for chunk records and BookKeeper entries. Both lie below the engine, so offsets, caches, limits
 * and protocols count uncompressed bytes. The code runs on its caller's thread and never blocks, except that the first
 * use loads the native library.
 *
 * <p>{@code CompressedBody} defines the format. A server has one {@code CompressionPolicy} for its logs and one for its
 * chunks, and each writer has its own {@code Compressor}.
 */
@NullMarked
package io.headrace.tiering.compression;

import org.jspecify.annotations.NullMarked;
