/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.bytes.ByteSegment;
import io.headrace.client.internal.bytes.ByteWrite;
import io.headrace.client.internal.write.PendingEvent;
import io.headrace.client.internal.write.StreamWriter;
import io.headrace.client.internal.write.WriteSubscriber;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.nio.ByteBuffer;
import org.reactivestreams.Publisher;

/**
 * Writes to a byte stream, a single-segment stream with the format {@link StreamFormat#VALUES}
 * that holds raw bytes instead of events. Bytes are stored exactly
 * once and in subscription order, even across connection losses and server restarts. Data from other writers may be
 * interleaved between buffers. Thread-safe.
 *
 * <p>Writes fail with {@link NotFoundException} if the stream does not exist, with {@link SealedException} if it is
 * sealed, or with {@link ConflictException} if it has more than one segment.
 */
public final class ByteStreamWriter {
    private final LoopResources resources;
    private final StreamWriter writer;
    private final ByteSegment segment;

    ByteStreamWriter(LoopResources resources, StreamName stream, WriterOptions options) {
        this.resources = resources;
        this.writer = StreamWriter.ofBytes(resources, stream, options);
        this.segment = new ByteSegment(resources, stream);
    }

    /**
     * Writes a buffer's remaining bytes without changing its position. Completes when the bytes are durable. Fails with
     * {@link OverloadedException}, writing nothing, if {@link WriterOptions#maxBytesInFlight} would be exceeded. A
     * buffer larger than 8 MiB is split into several appends, which may be interleaved with data from other writers.
     */
    public Completable write(ByteBuffer bytes) {
        return ByteWrite.of(writer, bytes);
    }

    /**
     * Writes all buffers from a publisher, with backpressure. Completes when they are durable. The publisher must not
     * block the event loop; see {@link EventWriter#writeAll}.
     */
    public Completable writeAll(Publisher<ByteBuffer> buffers) {
        // Copy first, because concatMapIterable can queue a buffer that the publisher later reuses.
        return WriteSubscriber.of(
                Flowable.fromPublisher(buffers).map(ByteWrite::split).concatMapIterable(pieces -> pieces, 1),
                PendingEvent::piece,
                writer);
    }

    /** Completes when all previous writes are durable. */
    public Completable flush() {
        return ByteWrite.of(writer, ByteBuffer.allocate(0));
    }

    /** Emits the offset of the first retained byte, which is 0 unless the stream has been truncated. */
    public Single<Long> headOffset() {
        return resources.loop().single(segment::info).map(StreamSegmentInfo::startOffset);
    }

    /** Emits the current end offset of the stream in bytes, including data from other writers. */
    public Single<Long> tailOffset() {
        return resources.loop().single(segment::info).map(StreamSegmentInfo::writeOffset);
    }

    /**
     * Deletes all bytes before an offset. Fails with {@link IllegalArgumentException} if the offset is beyond the end
     * of the stream.
     */
    public Completable truncateBefore(long offset) {
        return resources.loop().completable(() -> segment.truncate(offset));
    }

    /**
     * Closes this writer and seals the stream against further writes. Completes when all previous writes are durable
     * and the stream is sealed.
     */
    public Completable seal() {
        return writer.close().andThen(resources.loop().completable(segment::seal));
    }

    /**
     * Closes the writer. Completes when all previous writes are durable, or fails if any of them was lost. Subsequent
     * writes fail with {@link ClosedException}.
     */
    public Completable close() {
        return writer.close();
    }
}
