/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.quota.OwnerMonitor;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Charges the headers and data of open HTTP/2 streams to the owner of their connection, because HTTP/2 limits only their
 * number. An owner that exceeds its share loses its largest connection, so a new client can log in even if others from its
 * address stall. Confined to the listener's event loop.
 */
final class InFlightCallLimiter {
    /** Approximate memory overhead of a call, excluding its headers and message. */
    private static final int CALL_OVERHEAD_BYTES = 1 << 10;

    private static final int HEADER_OVERHEAD_BYTES = 128;

    private final ByteBudget budget;
    private final Set<ConnectionTracker> connections = new HashSet<>();

    /** @param limit the total for all connections, in bytes */
    InFlightCallLimiter(long limit) {
        this.budget = new ByteBudget(limit);
    }

    void registerWith(OwnerMonitor owners) {
        owners.register("open controller calls", budget);
    }

    /**
     * Starts tracking the calls on a new connection.
     *
     * @param close called at most once, with the reason, if the connection must be closed
     */
    void track(Channel channel, Http2ConnectionHandler connection, Consumer<String> close) {
        Http2ConnectionDecoder decoder = connection.decoder();
        ConnectionTracker calls = new ConnectionTracker(decoder.frameListener(), channel, close);
        decoder.frameListener(calls);
        connections.add(calls);
        var unused = channel.closeFuture().addListener(closed -> calls.releaseAll());
        connection.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamClosed(Http2Stream call) {
                calls.release(call.id());
            }
        });
    }

    /** Chooses among all addresses if only the total of anonymous clients is too large. */
    private void closeLargest(BudgetOwner owner) {
        boolean isOwnExcess = budget.shareOf(owner).inFlight() > budget.available();
        ConnectionTracker largest = connections.stream()
                .filter(each -> isOwnExcess
                        ? each.owner.equals(owner)
                        : each.owner.account().equals(owner.account()))
                .max(Comparator.comparingLong(each -> each.bytes))
                .orElseThrow();
        largest.releaseAll();
        largest.close.accept("the in-flight calls of " + largest.owner + " exceed their share of " + budget.limit()
                + " bytes; retry with fewer concurrent calls");
    }

    private final class ConnectionTracker extends Http2FrameListenerDecorator {
        private final Channel channel;
        private final Consumer<String> close;
        private final Map<Integer, Long> calls = new HashMap<>();
        private BudgetOwner owner;
        private long bytes;

        ConnectionTracker(Http2FrameListener next, Channel channel, Consumer<String> close) {
            super(next);
            this.channel = channel;
            this.close = close;
            this.owner = ConnectionOwner.of(channel);
        }

        /** Netty's decoder reports all headers through this overload. They are counted after decompression. */
        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int call,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean endOfStream)
                throws Http2Exception {
            long size = CALL_OVERHEAD_BYTES;
            for (Map.Entry<CharSequence, CharSequence> header : headers) {
                size += HEADER_OVERHEAD_BYTES
                        + header.getKey().length()
                        + header.getValue().length();
            }
            reserve(call, size);
            super.onHeadersRead(context, call, headers, dependency, weight, exclusive, padding, endOfStream);
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int call, ByteBuf data, int padding, boolean endOfStream)
                throws Http2Exception {
            reserve(call, data.readableBytes());
            return super.onDataRead(context, call, data, padding, endOfStream);
        }

        private void reserve(int call, long size) {
            if (!connections.contains(this)) {
                return;
            }
            calls.merge(call, size, Long::sum);
            // A login changes the owner.
            budget.shareOf(owner).release(bytes);
            owner = ConnectionOwner.of(channel);
            bytes += size;
            ByteBudget share = budget.shareOf(owner);
            share.reserve(bytes);
            while (bytes > 0 && share.isFull()) {
                closeLargest(owner);
            }
        }

        private void release(int call) {
            Long size = calls.remove(call);
            if (size != null) {
                bytes -= size;
                budget.shareOf(owner).release(size);
            }
        }

        private void releaseAll() {
            connections.remove(this);
            calls.clear();
            budget.shareOf(owner).release(bytes);
            bytes = 0;
        }
    }
}
