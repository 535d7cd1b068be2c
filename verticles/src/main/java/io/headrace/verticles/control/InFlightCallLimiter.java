/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.codecs.flow.ByteBudget;
import io.netty.buffer.ByteBuf;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionAdapter;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Stream;
import java.util.HashMap;
import java.util.Map;
import java.util.function.LongConsumer;

/**
 * Limits the memory used by in-flight calls, because HTTP/2 limits only their number. A connection may use the
 * remainder of the total budget, and is always allowed its own share. Confined to the listener's event loop.
 */
final class InFlightCallLimiter {
    /** Approximate memory overhead of a call, excluding its message. */
    private static final int CALL_OVERHEAD_BYTES = 1 << 10;

    private final ByteBudget budget;
    private final long share;

    /**
     * Creates the limiter for one listener.
     *
     * @param limit the total for all connections, in bytes; only connections within their own share may exceed it
     * @param connections the maximum number of connections
     */
    InFlightCallLimiter(long limit, int connections) {
        this.budget = new ByteBudget(limit);
        this.share = Math.max(1, limit / connections);
    }

    /**
     * Starts tracking the calls on a new connection.
     *
     * @param onLimitExceeded called once with the connection's in-flight bytes if they exceed its limit
     */
    void track(Http2ConnectionHandler connection, LongConsumer onLimitExceeded) {
        Http2ConnectionDecoder decoder = connection.decoder();
        ConnectionTracker calls = new ConnectionTracker(decoder.frameListener(), onLimitExceeded);
        decoder.frameListener(calls);
        connection.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamActive(Http2Stream call) {
                calls.reserve(call.id(), CALL_OVERHEAD_BYTES);
            }

            @Override
            public void onStreamClosed(Http2Stream call) {
                calls.release(call.id());
            }
        });
    }

    private final class ConnectionTracker extends Http2FrameListenerDecorator {
        private final LongConsumer onLimitExceeded;
        private final Map<Integer, Integer> calls = new HashMap<>();
        private final ByteBudget connectionBudget = budget.confinedChild(share);
        private boolean notified;

        ConnectionTracker(Http2FrameListener next, LongConsumer onLimitExceeded) {
            super(next);
            this.onLimitExceeded = onLimitExceeded;
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int call, ByteBuf data, int padding, boolean endOfStream)
                throws Http2Exception {
            reserve(call, data.readableBytes());
            return super.onDataRead(context, call, data, padding, endOfStream);
        }

        private void reserve(int call, int size) {
            calls.merge(call, size, Integer::sum);
            connectionBudget.reserve(size);
            if (!notified && connectionBudget.inFlight() > Math.max(share, budget.available())) {
                notified = true;
                onLimitExceeded.accept(connectionBudget.inFlight());
            }
        }

        private void release(int call) {
            Integer bytes = calls.remove(call);
            if (bytes != null) {
                connectionBudget.release(bytes);
            }
        }
    }
}
