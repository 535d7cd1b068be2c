/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import io.headrace.client.HeadraceException;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.read.SegmentFetcher;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.Purpose;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.SegmentReply.StreamSegmentInfo;
import io.headrace.codecs.wire.SegmentRequest.GetStreamSegmentInfo;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collections;
import java.util.List;

/**
 * Finds the offsets of appends whose acknowledgement was lost. On a new connection, the segment store reports which
 * appends it has stored, but not where. They are certainly in the segment, in order, so a match is correct if it is the
 * only possible one. Confined to the event loop.
 */
final class AppendLocator implements SegmentFetcher.Sink {
    /** The offset of a durable append that could not be located. */
    static final long UNKNOWN_OFFSET = -1;

    /** Limits the memory and time for a search. */
    private static final int MAX_SEARCH_BYTES = 32 << 20;

    private static final long MAX_COMPARED_BYTES = 4L * MAX_SEARCH_BYTES;

    private static final int READ_BYTES = 256 << 10;

    /**
     * @param segmentLength the current length of the segment, or -1 if it is unknown
     * @param offsets the offset of each append, or -1 if it is unknown
     */
    record Result(long segmentLength, List<Long> offsets) {}

    private final SegmentFetcher fetcher;
    private final ByteBuf data;
    private final Promise<ByteBuf> done = Promise.promise();

    private AppendLocator(LoopResources resources, String segment, long from, long to) {
        this.fetcher = new SegmentFetcher(resources, segment, from, to, this);
        this.data = Unpooled.wrappedBuffer(new byte[(int) (to - from)]).clear();
    }

    /** Locates appends that are stored at or after {@code from}. The result never fails. */
    static Future<Result> locate(LoopResources resources, String segment, long from, List<ByteBuf> appends) {
        List<Long> unknown = Collections.nCopies(appends.size(), UNKNOWN_OFFSET);
        return length(resources, segment).compose(length -> {
            long bytes = appends.stream().mapToLong(ByteBuf::readableBytes).sum();
            if (length - from == bytes) {
                return Future.succeededFuture(new Result(length, consecutive(from, appends)));
            }
            if (appends.isEmpty() || length - from < bytes || length - from > MAX_SEARCH_BYTES) {
                return Future.succeededFuture(new Result(length, unknown));
            }
            AppendLocator locator = new AppendLocator(resources, segment, from, length);
            locator.fetcher.read(READ_BYTES);
            return locator.done
                    .future()
                    .map(data -> search(
                            ByteBufUtil.getBytes(data, 0, data.readableBytes(), false),
                            from,
                            appends.stream().map(ByteBufUtil::getBytes).toList()))
                    .otherwise(unknown)
                    .map(offsets -> new Result(length, offsets));
        });
    }

    /** Fetches the segment length, or -1. Uses the writer's connection, so that it need not open another. */
    private static Future<Long> length(LoopResources resources, String segment) {
        return resources
                .loop()
                .retry(
                        resources.options().deadline(),
                        timeout -> resources
                                .stores()
                                .request(
                                        segment,
                                        Purpose.APPEND,
                                        (id, token) -> new GetStreamSegmentInfo(id, segment, token))
                                .compose(reply -> reply instanceof StreamSegmentInfo info
                                        ? Future.succeededFuture(info.writeOffset())
                                        : Future.<Long>failedFuture(StoreConnectionPool.toError(segment, reply))))
                .otherwise(-1L);
    }

    private static List<Long> consecutive(long from, List<ByteBuf> appends) {
        List<Long> offsets = new ArrayList<>();
        long offset = from;
        for (ByteBuf append : appends) {
            offsets.add(offset);
            offset += append.readableBytes();
        }
        return offsets;
    }

    /**
     * Returns the offset of each append whose earliest and latest possible places agree, and -1 for the others.
     *
     * @param data consecutive events
     */
    static List<Long> search(byte[] data, long dataOffset, List<byte[]> appends) {
        List<Long> offsets = new ArrayList<>(Collections.nCopies(appends.size(), UNKNOWN_OFFSET));
        BitSet starts = eventStarts(data);
        Matcher matcher = new Matcher(data);
        int[] earliest = new int[appends.size()];
        int at = 0;
        for (int i = 0; i < earliest.length; i++) {
            at = starts.nextSetBit(at);
            while (at >= 0 && !matcher.matches(appends.get(i), at)) {
                at = starts.nextSetBit(at + 1);
            }
            if (at < 0) {
                return offsets;
            }
            earliest[i] = at;
            at += appends.get(i).length;
        }
        at = data.length;
        for (int i = earliest.length - 1; i >= 0 && at >= 0; i--) {
            at = starts.previousSetBit(at - appends.get(i).length);
            while (at >= 0 && !matcher.matches(appends.get(i), at)) {
                at = starts.previousSetBit(at - 1);
            }
            if (at == earliest[i]) {
                offsets.set(i, dataOffset + at);
            }
        }
        return offsets;
    }

    /** Returns the index of every event, or none unless the data consists of whole events. */
    private static BitSet eventStarts(byte[] data) {
        BitSet starts = new BitSet(data.length);
        ByteBuffer in = ByteBuffer.wrap(data);
        while (in.remaining() >= EventFrames.HEADER_BYTES) {
            starts.set(in.position());
            // The type of an event is 0, so its header reads as its length.
            long length = in.getLong();
            if (length < 0 || length > in.remaining()) {
                return new BitSet();
            }
            in.position(in.position() + (int) length);
        }
        return in.hasRemaining() ? new BitSet() : starts;
    }

    /** Stops matching after {@link #MAX_COMPARED_BYTES}, because repeated events can make a search quadratic. */
    private static final class Matcher {
        private final byte[] data;
        private long comparedBytes;

        Matcher(byte[] data) {
            this.data = data;
        }

        boolean matches(byte[] append, int at) {
            if (comparedBytes > MAX_COMPARED_BYTES || append.length > data.length - at) {
                return false;
            }
            int mismatch = Arrays.mismatch(append, 0, append.length, data, at, at + append.length);
            comparedBytes += Math.max(0, mismatch);
            return mismatch < 0;
        }
    }

    @Override
    public void onBytes(ByteBuf bytes) {
        data.writeBytes(bytes);
        fetcher.read(READ_BYTES);
    }

    @Override
    public void onEnd() {
        done.tryComplete(data);
    }

    @Override
    public void onTruncated(long startOffset) {
        fetcher.close();
        onFailed(new TruncatedException("segment " + fetcher.segment() + " was truncated", startOffset));
    }

    @Override
    public void onFailed(HeadraceException cause) {
        done.tryFail(cause);
    }
}
