/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.endpoint;

/**
 * Summarizes a table segment. On Headrace, every change results in a different state. Pravega may report the same state
 * after keys were removed.
 *
 * @param keyLength the key length in bytes, or 0 for variable-length keys
 * @param createdMillis the creation time in Unix milliseconds, or 0 if unknown
 * @param length an upper bound for the total size of the entries, in bytes; on Headrace, it is far higher
 * @param entries the approximate number of entries, or 0 if unknown
 */
public record TableSegmentState(int keyLength, long createdMillis, long length, long entries) {}
