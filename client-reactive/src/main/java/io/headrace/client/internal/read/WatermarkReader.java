/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.NotFoundException;
import io.headrace.client.Serializer;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamWatermark;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.format.Watermark;
import io.headrace.codecs.name.Names;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/** Reads watermarks from a mark stream. Must be called on the event loop. */
public final class WatermarkReader {
    private static final int MAX_WATERMARK_BYTES = 8 << 20;
    private static final int PAGE_BYTES = 256 << 10;

    private WatermarkReader() {}

    /** Returns the name of the mark stream for {@code stream}. */
    public static StreamName markStreamOf(StreamName stream) {
        return new StreamName(stream.scope(), Names.markStream(stream.name()));
    }

    /** Returns a read-only serializer for the watermarks of {@code stream}. */
    public static Serializer<StreamWatermark> serializer(StreamName stream) {
        return new Serializer<>() {
            @Override
            public byte[] serialize(StreamWatermark event) {
                throw new UnsupportedOperationException("watermarks can only be written by the server");
            }

            @Override
            public StreamWatermark deserialize(ByteBuffer bytes) {
                Watermark mark = Watermark.read(Unpooled.wrappedBuffer(bytes));
                Map<Long, Long> offsets = new TreeMap<>();
                mark.offsets().forEach((segment, offset) -> offsets.put(segment.id(), offset));
                return new StreamWatermark(
                        new StreamCut(stream, offsets),
                        List.copyOf(mark.offsets().keySet()),
                        Instant.ofEpochMilli(mark.lowerMillis()),
                        Instant.ofEpochMilli(mark.upperMillis()));
            }
        };
    }

    /** Fetches the stream's latest watermark, if any. */
    public static Future<Optional<Watermark>> last(LoopResources resources, StreamName stream) {
        AtomicReference<Watermark> last = new AtomicReference<>();
        return forEach(resources, stream, last::set).map(read -> Optional.ofNullable(last.get()));
    }

    /**
     * Passes all existing watermarks to {@code consumer}, in order. No watermarks exist until a writer has reported a
     * timestamp.
     */
    static Future<Void> forEach(LoopResources resources, StreamName stream, Consumer<Watermark> consumer) {
        StreamName markStream = markStreamOf(stream);
        // The segment number is not always 0, because a recreated stream continues with new numbers.
        return SegmentOperations.singleAtHead(resources, markStream)
                .compose(id -> SegmentOperations.info(resources, SegmentOperations.nameOf(markStream, id)))
                .compose(info -> forEach(resources, info.segment(), info.startOffset(), info.writeOffset(), consumer))
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    private static Future<Void> forEach(
            LoopResources resources, String segment, long from, long to, Consumer<Watermark> consumer) {
        return from >= to
                ? Future.succeededFuture()
                : SegmentPage.read(resources, segment, from, to, MAX_WATERMARK_BYTES, PAGE_BYTES)
                        .compose(page -> {
                            page.events().forEach(event -> consumer.accept(Watermark.read(event.payload())));
                            return forEach(resources, segment, page.nextOffset(), to, consumer);
                        });
    }
}
