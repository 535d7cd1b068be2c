/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.bytes.ByteSegment;
import io.headrace.client.internal.read.ByteSubscription;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.nio.ByteBuffer;
import java.util.function.Supplier;

/**
 * Reads a byte stream. Immutable and thread-safe; each subscription reads independently. Reads fail with
 * {@link NotFoundException} if the stream does not exist, or with {@link ConflictException} if it has more than one
 * segment.
 *
 * <pre>{@code
 * ByteStreamReader reader = client.byteReader(StreamName.of("shop/film"));
 * Flowable<ByteBuffer> all = reader.tailOffset().flatMapPublisher(tail -> reader.bytes(0, tail));
 * }</pre>
 */
public final class ByteStreamReader {
    /** The default maximum buffer size, in bytes; see {@link #withBufferBytes}. */
    public static final int DEFAULT_BUFFER_BYTES = 256 << 10;

    private final Supplier<LoopResources> resources;
    private final StreamName stream;
    private final int bufferBytes;

    ByteStreamReader(Supplier<LoopResources> resources, StreamName stream) {
        this(resources, stream, DEFAULT_BUFFER_BYTES);
    }

    private ByteStreamReader(Supplier<LoopResources> resources, StreamName stream, int bufferBytes) {
        this.resources = resources;
        this.stream = stream;
        this.bufferBytes = bufferBytes;
    }

    /**
     * Returns a copy of this reader with the given buffer size.
     *
     * @param maxBytes the maximum size of an emitted buffer, in bytes
     * @throws IllegalArgumentException if the size is less than 1
     */
    public ByteStreamReader withBufferBytes(int maxBytes) {
        if (maxBytes < 1) {
            throw new IllegalArgumentException("buffer size must be at least 1 byte, got " + maxBytes);
        }
        return new ByteStreamReader(resources, stream, maxBytes);
    }

    /**
     * Emits the bytes starting at an offset and follows the stream until it is sealed. Never fetches more data than
     * fits in the requested buffers. Fails with {@link TruncatedException} if the data has been truncated.
     *
     * @throws IllegalArgumentException if the offset is negative
     */
    public Flowable<ByteBuffer> bytes(long fromOffset) {
        return bytes(fromOffset, Long.MAX_VALUE);
    }

    /**
     * Emits the bytes in a range. Completes early if the stream is sealed before the end of the range. Fails with
     * {@link TruncatedException} if the data has been truncated.
     *
     * @param fromOffset the start offset in bytes, inclusive
     * @param toOffset the end offset in bytes, exclusive
     * @throws IllegalArgumentException if {@code fromOffset} is negative or greater than {@code toOffset}
     */
    public Flowable<ByteBuffer> bytes(long fromOffset, long toOffset) {
        if (fromOffset < 0 || toOffset < fromOffset) {
            throw new IllegalArgumentException(
                    "byte range must satisfy 0 <= from <= to, got " + fromOffset + " to " + toOffset);
        }
        return Flowable.fromPublisher(subscriber ->
                ByteSubscription.subscribe(resources.get(), stream, fromOffset, toOffset, bufferBytes, subscriber));
    }

    /** Emits the offset of the first retained byte, which is 0 unless the stream has been truncated. */
    public Single<Long> headOffset() {
        return info().map(StreamSegmentInfo::startOffset);
    }

    /** Emits the current end offset of the stream, in bytes. */
    public Single<Long> tailOffset() {
        return info().map(StreamSegmentInfo::writeOffset);
    }

    private Single<StreamSegmentInfo> info() {
        LoopResources loopResources = resources.get();
        return loopResources.loop().single(() -> new ByteSegment(loopResources, stream).info());
    }
}
