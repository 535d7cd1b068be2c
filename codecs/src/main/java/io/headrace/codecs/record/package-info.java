/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */

/**
 * The event format of streams that store records. All code operates on buffers only, depends only on the JDK and runs
 * on the caller's thread.
 *
 * <p>The metadata follows the value, inside the event's payload, because the Pravega client accepts no other frame type
 * and several common deserializers ignore trailing bytes. Integers are big-endian.
 *
 * <pre>
 * record     value | metadata | i32 metadata length | i32 CRC-32C of the metadata | f8 48 52 | u8 version 1
 * metadata   u8 flags | i64 epoch milliseconds | key, if flagged | headers, up to the end of the metadata
 * flags      1: the value is null, and has no bytes; 2: a key follows
 * key        i32 length | bytes
 * header     u16 length | UTF-8 name | i32 length, or -1 for null | bytes
 * </pre>
 *
 * <p>The byte {@code f8} never occurs in UTF-8, so text is never mistaken for a record.
 */
@NullMarked
package io.headrace.codecs.record;

import org.jspecify.annotations.NullMarked;
