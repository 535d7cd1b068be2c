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
final class CallsInFlight {
    /** Approximate memory overhead of a call, excluding its message. */
    private static final int CALL_BYTES = 1 << 10;

    private final ByteBudget budget;
    private final long share;

    /**
     * Creates the limiter for one listener.
     *
     * @param limit the total for all connections, in bytes; only connections within their own share may exceed it
     * @param connections the maximum number of connections
     */
    CallsInFlight(long limit, int connections) {
        this.budget = new ByteBudget(limit);
        this.share = Math.max(1, limit / connections);
    }

    /**
     * Starts tracking the calls on a new connection.
     *
     * @param tooMany called once with the connection's in-flight bytes if they exceed its limit
     */
    void watch(Http2ConnectionHandler connection, LongConsumer tooMany) {
        Http2ConnectionDecoder decoder = connection.decoder();
        OfConnection calls = new OfConnection(decoder.frameListener(), tooMany);
        decoder.frameListener(calls);
        connection.connection().addListener(new Http2ConnectionAdapter() {
            @Override
            public void onStreamActive(Http2Stream call) {
                calls.came(call.id(), CALL_BYTES);
            }

            @Override
            public void onStreamClosed(Http2Stream call) {
                calls.over(call.id());
            }
        });
    }

    private final class OfConnection extends Http2FrameListenerDecorator {
        private final LongConsumer tooMany;
        private final Map<Integer, Integer> calls = new HashMap<>();
        private final ByteBudget ofConnection = budget.confinedChild(share);
        private boolean isTold;

        OfConnection(Http2FrameListener next, LongConsumer tooMany) {
            super(next);
            this.tooMany = tooMany;
        }

        @Override
        public int onDataRead(ChannelHandlerContext context, int call, ByteBuf data, int padding, boolean ends)
                throws Http2Exception {
            came(call, data.readableBytes());
            return super.onDataRead(context, call, data, padding, ends);
        }

        private void came(int call, int more) {
            calls.merge(call, more, Integer::sum);
            ofConnection.reserve(more);
            if (!isTold && ofConnection.inFlight() > Math.max(share, budget.available())) {
                isTold = true;
                tooMany.accept(ofConnection.inFlight());
            }
        }

        private void over(int call) {
            Integer bytes = calls.remove(call);
            if (bytes != null) {
                ofConnection.release(bytes);
            }
        }
    }
}
