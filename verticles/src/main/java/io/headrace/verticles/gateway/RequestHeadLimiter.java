/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.verticles.vertx.Channels;
import io.netty.buffer.ByteBuf;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelInboundHandlerAdapter;
import io.netty.handler.codec.http.HttpContent;
import io.netty.handler.codec.http.HttpHeaderNames;
import io.netty.handler.codec.http.HttpRequest;
import io.netty.handler.codec.http.HttpRequestDecoder;
import io.netty.handler.codec.http.HttpUtil;
import io.netty.handler.codec.http.LastHttpContent;
import io.netty.handler.codec.http.websocketx.WebSocketFrameDecoder;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Charges the request lines and headers of one HTTP/1 connection to the client's address. The decoder limits each request, but
 * not their sum over all connections, nor the number of pipelined requests. Ordinary requests stay within an allowance, so they
 * never depend on the budget. Confined to the connection's event loop.
 */
final class RequestHeadLimiter extends ChannelInboundHandlerAdapter {
    /** The estimated memory that is not charged: once for the current request, and once for all later ones. */
    private static final int ALLOWANCE_BYTES = 6 << 10;

    /** A character is stored in the decoder's buffer and in a string. */
    private static final int BYTES_PER_CHARACTER = 2;

    /** The objects of a decoded header. */
    private static final int BYTES_PER_LINE = 128;

    private final ByteBudget budget;
    private final Reservation current;
    private final Reservation waiting;
    private final BudgetOwner peer;

    /** The sizes of the requests that are decoded but not started. */
    private final Deque<Long> pipelined = new ArrayDeque<>(1);

    private long pipelinedBytes;

    /** The content of pipelined requests, which stays charged until the last of them starts. */
    private long pipelinedContentBytes;

    private long partialBytes;
    private long remainingContent;
    private int lineLength;
    private int previousLineLength;

    /** The decoder keeps a buffer of this size until the connection closes. */
    private int longestLine;

    private boolean mayBeWebSocket;
    private boolean isClosed;

    private RequestHeadLimiter(ByteBudget budget, BudgetOwner peer) {
        this.budget = budget;
        this.peer = peer;
        this.current = new Reservation();
        this.waiting = new Reservation();
    }

    /** Must be called before any data arrives. */
    static void install(Channel channel, ByteBudget budget) {
        RequestHeadLimiter limiter = new RequestHeadLimiter(budget, ConnectionOwner.of(channel));
        String decoder = channel.pipeline().context(HttpRequestDecoder.class).name();
        channel.pipeline().addBefore(decoder, null, limiter).addAfter(decoder, null, limiter.new MessageObserver());
        channel.closeFuture().addListener(closed -> {
            limiter.isClosed = true;
            limiter.current.release();
            limiter.waiting.release();
        });
    }

    /**
     * Charges the request that now starts, until the next one starts.
     *
     * @return false if it exceeds the client's share; the caller must then close the connection
     */
    static boolean tryStart(Channel channel, BudgetOwner client) {
        RequestHeadLimiter limiter = channel.pipeline().get(RequestHeadLimiter.class);
        return limiter != null && !limiter.isClosed && limiter.start(client);
    }

    private boolean start(BudgetOwner client) {
        long bytes = pipelined.remove();
        pipelinedBytes -= bytes;
        if (pipelined.isEmpty()) {
            pipelinedContentBytes = 0;
        }
        waiting.set(peer, waitingBytes());
        if (bytes > ALLOWANCE_BYTES) {
            return current.trySet(client, Math.max(bytes, longestLine));
        }
        // A proxy's previous client may have sent the long line.
        current.set(client, longestLine);
        return true;
    }

    private long waitingBytes() {
        return partialBytes + pipelinedBytes + pipelinedContentBytes;
    }

    /** Passes on one head at a time, so that the size of each is known and decoding stops at the limit. */
    @Override
    public void channelRead(ChannelHandlerContext ctx, Object received) {
        if (mayBeWebSocket && ctx.pipeline().get(WebSocketFrameDecoder.class) != null) {
            ctx.pipeline().remove(this);
            ctx.fireChannelRead(received);
            return;
        }
        ByteBuf input = (ByteBuf) received;
        try {
            while (input.isReadable() && !isClosed) {
                // A slice of an incomplete head would retain the whole read buffer.
                ctx.fireChannelRead(
                        remainingContent > 0
                                ? input.readRetainedSlice((int) Math.min(remainingContent, input.readableBytes()))
                                : input.readBytes(measureHead(input)));
                if (!isClosed && !waiting.trySet(peer, waitingBytes())) {
                    Channels.abort(ctx.channel());
                }
            }
        } finally {
            input.release();
        }
    }

    /** Counts the input up to the end of a head, if it has one, and returns that length. */
    private int measureHead(ByteBuf input) {
        int last = input.forEachByte(this::continuesHead);
        return last < 0 ? input.readableBytes() : last + 1 - input.readerIndex();
    }

    private boolean continuesHead(byte character) {
        partialBytes += BYTES_PER_CHARACTER;
        if (character != '\n') {
            lineLength++;
            return true;
        }
        // An empty line still has its carriage return.
        boolean isEnd = lineLength <= 1 && previousLineLength > 1;
        partialBytes += BYTES_PER_LINE;
        longestLine = Math.max(longestLine, lineLength);
        previousLineLength = lineLength;
        lineLength = 0;
        return !isEnd;
    }

    private final class MessageObserver extends ChannelInboundHandlerAdapter {
        @Override
        public void channelRead(ChannelHandlerContext ctx, Object message) {
            if (message instanceof HttpRequest request) {
                pipelined.add(partialBytes);
                pipelinedBytes += partialBytes;
                partialBytes = 0;
                mayBeWebSocket = mayBeWebSocket || request.headers().contains(HttpHeaderNames.UPGRADE);
                // Chunked content can end with more headers, so all of it counts toward the next head.
                boolean hasLength = request.decoderResult().isSuccess() && !HttpUtil.isTransferEncodingChunked(request);
                remainingContent = hasLength ? HttpUtil.getContentLength(request, 0L) : 0;
            }
            if (message instanceof HttpContent part) {
                int bytes = part.content().readableBytes();
                remainingContent = part instanceof LastHttpContent ? 0 : remainingContent - bytes;
                pipelinedContentBytes += pipelined.isEmpty() ? 0 : bytes;
            }
            ctx.fireChannelRead(message);
        }
    }

    /** The part of a size that exceeds the allowance. */
    private final class Reservation {
        private ByteBudget share = budget;
        private long charged;

        void set(BudgetOwner owner, long bytes) {
            release();
            if (bytes > ALLOWANCE_BYTES) {
                share = budget.shareOf(owner);
                charged = bytes - ALLOWANCE_BYTES;
                share.reserve(charged);
            }
        }

        /** Sets the size, and returns whether the owner is within its share. */
        boolean trySet(BudgetOwner owner, long bytes) {
            set(owner, bytes);
            return charged == 0 || share.available() >= 0;
        }

        void release() {
            if (charged > 0) {
                share.release(charged);
                charged = 0;
            }
        }
    }
}
