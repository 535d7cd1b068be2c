/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

/**
 * Settings of an {@link EventReader}.
 *
 * @param maxBytesAhead bound on read-ahead over all segments, in bytes. Each segment has an equal share. Events that
 *     are larger than a share wait for room in a second budget of the same size; one that exceeds even that is fetched alone.
 * @param maxEventBytes size of the largest event to read; a larger one fails the reader with {@link ProtocolException}
 * @param skipTruncated whether to skip data that was deleted before it was read; otherwise the reader fails with {@link
 *     TruncatedException}
 * @param maxValueBytes a larger event may come without its value, which the program can {@linkplain EventReader#fetch
 *     fetch} when it has memory for it. Meant for programs with very many readers.
 */
public record ReaderOptions(int maxBytesAhead, int maxEventBytes, boolean skipTruncated, int maxValueBytes) {
    private static final int MIN_BYTES_AHEAD = 1024;

    /** @throws IllegalArgumentException if a setting is out of bounds */
    public ReaderOptions {
        if (maxBytesAhead < MIN_BYTES_AHEAD) {
            throw new IllegalArgumentException(
                    "bytes ahead must be at least " + MIN_BYTES_AHEAD + ", not " + maxBytesAhead);
        }
        if (maxEventBytes < 0 || maxValueBytes < 0) {
            throw new IllegalArgumentException(
                    "events cannot have " + Math.min(maxEventBytes, maxValueBytes) + " bytes");
        }
    }

    /** Every event comes with its value. */
    public ReaderOptions(int maxBytesAhead, int maxEventBytes, boolean skipTruncated) {
        this(maxBytesAhead, maxEventBytes, skipTruncated, Integer.MAX_VALUE);
    }

    /** 4 MiB ahead, events of up to 1 GiB, each with its value, truncation is an error. */
    public static ReaderOptions defaults() {
        return new ReaderOptions(4 << 20, 1 << 30, false);
    }

    public ReaderOptions withMaxBytesAhead(int bytes) {
        return new ReaderOptions(bytes, maxEventBytes, skipTruncated, maxValueBytes);
    }

    public ReaderOptions withMaxEventBytes(int bytes) {
        return new ReaderOptions(maxBytesAhead, bytes, skipTruncated, maxValueBytes);
    }

    public ReaderOptions withSkipTruncated(boolean skip) {
        return new ReaderOptions(maxBytesAhead, maxEventBytes, skip, maxValueBytes);
    }

    public ReaderOptions withMaxValueBytes(int bytes) {
        return new ReaderOptions(maxBytesAhead, maxEventBytes, skipTruncated, bytes);
    }
}
