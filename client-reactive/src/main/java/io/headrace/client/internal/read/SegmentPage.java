/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import io.headrace.client.HeadraceException;
import io.headrace.client.ProtocolException;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.codecs.wire.EventFrames;
import io.netty.buffer.ByteBuf;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;

/**
 * A page of consecutive events from one segment.
 *
 * @param nextOffset the offset of the next event
 */
public record SegmentPage(List<StoredEvent> events, long nextOffset) {
    private static final int READ_BYTES = 256 << 10;

    /**
     * An event read from the segment.
     *
     * @param nextOffset the offset immediately after the event
     */
    public record StoredEvent(ByteBuf payload, long nextOffset) {}

    public SegmentPage {
        events = List.copyOf(events);
    }

    /**
     * Reads events starting at {@code from}, until {@code to} is reached or at least {@code targetBytes} bytes have
     * been read. The range must exist and be aligned to event boundaries. Must be called on the event loop.
     */
    public static Future<SegmentPage> read(
            LoopResources resources, String segment, long from, long to, int maxEventBytes, int targetBytes) {
        PageReader reader = new PageReader(resources, segment, from, to, maxEventBytes, targetBytes);
        reader.fetcher.read(READ_BYTES);
        return reader.done.future();
    }

    /**
     * Waits for at least one event at {@code from}. The page is empty at the end of a sealed segment. Must be called on the
     * event loop.
     *
     * @return a promise that the caller may fail to stop waiting
     */
    public static Promise<SegmentPage> await(LoopResources resources, String segment, long from, int maxEventBytes) {
        PageReader reader = new PageReader(resources, segment, from, Long.MAX_VALUE, maxEventBytes, 1);
        reader.done.future().onFailure(cause -> reader.fetcher.close());
        reader.fetcher.read(READ_BYTES);
        return reader.done;
    }

    private static final class PageReader implements SegmentFetcher.Sink {
        private final int targetBytes;
        private final long from;
        private final EventFrameBuffer frames;
        private final SegmentFetcher fetcher;
        private final Promise<SegmentPage> done = Promise.promise();
        private final List<StoredEvent> events = new ArrayList<>();
        private long offset;

        PageReader(LoopResources resources, String segment, long from, long to, int maxEventBytes, int targetBytes) {
            this.targetBytes = targetBytes;
            this.from = from;
            this.frames = new EventFrameBuffer(maxEventBytes);
            this.fetcher = new SegmentFetcher(resources, segment, from, to, this);
            this.offset = from;
        }

        @Override
        public void onBytes(ByteBuf bytes) {
            frames.add(bytes);
            try {
                for (ByteBuf event = frames.next(); event != null; event = frames.next()) {
                    offset += EventFrames.sizeOf(event);
                    events.add(new StoredEvent(event, offset));
                }
            } catch (ProtocolException e) {
                fetcher.close();
                done.tryFail(EventFrameBuffer.errorAt(fetcher.segment(), offset, e.getMessage()));
                return;
            }
            if (offset - from >= targetBytes) {
                finish();
            } else {
                fetcher.read(READ_BYTES);
            }
        }

        private void finish() {
            fetcher.close();
            done.tryComplete(new SegmentPage(events, offset));
        }

        @Override
        public void onEnd() {
            if (frames.bufferedBytes() > 0) {
                done.tryFail(
                        EventFrameBuffer.errorAt(fetcher.segment(), offset, "the data ends in the middle of an event"));
            } else {
                finish();
            }
        }

        @Override
        public void onTruncated(long startOffset) {
            fetcher.close();
            done.tryFail(new TruncatedException("segment " + fetcher.segment() + " was truncated", startOffset));
        }

        @Override
        public void onFailed(HeadraceException cause) {
            done.tryFail(cause);
        }
    }
}
