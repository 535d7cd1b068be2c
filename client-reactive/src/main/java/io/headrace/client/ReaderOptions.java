/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.spi.SegmentReader;
import java.util.Objects;
import java.util.function.IntConsumer;

/**
 * Immutable options for an {@link EventReader}, {@link GroupReader} or {@link SegmentReader}.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class ReaderOptions {
    private static final int MIN_BYTES_AHEAD = 1024;

    private final int maxBytesAhead;
    private final int maxEventBytes;
    private final boolean skipTruncated;
    private final int maxValueBytes;
    private final IntConsumer segmentListener;

    private ReaderOptions(
            int maxBytesAhead,
            int maxEventBytes,
            boolean skipTruncated,
            int maxValueBytes,
            IntConsumer segmentListener) {
        if (maxBytesAhead < MIN_BYTES_AHEAD) {
            throw new IllegalArgumentException(
                    "maxBytesAhead must be at least " + MIN_BYTES_AHEAD + ", got " + maxBytesAhead);
        }
        if (maxEventBytes < 0 || maxValueBytes < 0) {
            throw new IllegalArgumentException("maxEventBytes and maxValueBytes must not be negative, got "
                    + Math.min(maxEventBytes, maxValueBytes));
        }
        this.maxBytesAhead = maxBytesAhead;
        this.maxEventBytes = maxEventBytes;
        this.skipTruncated = skipTruncated;
        this.maxValueBytes = maxValueBytes;
        this.segmentListener = Objects.requireNonNull(segmentListener, "segmentListener");
    }

    /**
     * Returns the read-ahead limit in bytes, at least 1,024, divided equally among the segments. Events larger than a
     * segment's share wait for capacity in a second budget of the same size. Events that exceed that budget are
     * fetched one at a time.
     */
    public int maxBytesAhead() {
        return maxBytesAhead;
    }

    /**
     * Returns the maximum event size in bytes, non-negative; a larger event fails the reader with {@link
     * ProtocolException}.
     */
    public int maxEventBytes() {
        return maxEventBytes;
    }

    /**
     * Returns whether to skip data that was truncated before it was read, instead of failing with {@link
     * TruncatedException}.
     */
    public boolean skipTruncated() {
        return skipTruncated;
    }

    /**
     * Returns the size in bytes above which an event may be emitted without its value, non-negative. The application
     * can {@linkplain EventReader#fetch fetch} the value once memory is available. Intended for applications with a
     * large number of readers.
     */
    public int maxValueBytes() {
        return maxValueBytes;
    }

    /**
     * Returns the listener that receives the number of segments being read, whenever it has changed. Each takes about 2 KB
     * beyond the read-ahead, so a service that reads on behalf of others can account for them as streams scale. It is called on
     * the client's event loop and must not block. An exception fails the reader.
     */
    public IntConsumer segmentListener() {
        return segmentListener;
    }

    /**
     * Returns the default options: 4 MiB of read-ahead and a maximum event size of 1 GiB. Values are always fetched,
     * and truncation is an error.
     */
    public static ReaderOptions defaults() {
        return new ReaderOptions(4 << 20, 1 << 30, false, Integer.MAX_VALUE, segments -> {});
    }

    /** Returns a copy with the given read-ahead limit, which must be at least 1,024 bytes. */
    public ReaderOptions withMaxBytesAhead(int bytes) {
        return new ReaderOptions(bytes, maxEventBytes, skipTruncated, maxValueBytes, segmentListener);
    }

    /** Returns a copy with the given maximum event size, in bytes. */
    public ReaderOptions withMaxEventBytes(int bytes) {
        return new ReaderOptions(maxBytesAhead, bytes, skipTruncated, maxValueBytes, segmentListener);
    }

    /** Returns a copy that skips truncated data if {@code skip} is true, and fails on it otherwise. */
    public ReaderOptions withSkipTruncated(boolean skip) {
        return new ReaderOptions(maxBytesAhead, maxEventBytes, skip, maxValueBytes, segmentListener);
    }

    /** Returns a copy that may omit values larger than the given size; see {@link Event#hasValue}. */
    public ReaderOptions withMaxValueBytes(int bytes) {
        return new ReaderOptions(maxBytesAhead, maxEventBytes, skipTruncated, bytes, segmentListener);
    }

    /** Returns a copy with the given {@link #segmentListener}. */
    public ReaderOptions withSegmentListener(IntConsumer listener) {
        return new ReaderOptions(maxBytesAhead, maxEventBytes, skipTruncated, maxValueBytes, listener);
    }
}
