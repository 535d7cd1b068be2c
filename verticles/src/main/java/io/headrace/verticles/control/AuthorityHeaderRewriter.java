/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import io.headrace.verticles.vertx.Channels;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2ConnectionDecoder;
import io.netty.handler.codec.http2.Http2ConnectionHandler;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2FrameListener;
import io.netty.handler.codec.http2.Http2FrameListenerDecorator;
import io.netty.handler.codec.http2.Http2Headers;
import io.vertx.core.http.HttpConnection;

/**
 * Rewrites the {@code :authority} header for clients that are configured with several controllers. These clients send
 * the whole list, {@code host:port,host:port}, which Vert.x treats as a protocol error, so only the first entry is
 * kept.
 */
final class AuthorityHeaderRewriter {
    private AuthorityHeaderRewriter() {}

    /**
     * Installs the rewriter on a new connection; must be called before the first read. Returns false for HTTP/1.x
     * connections, which have no {@code :authority} header.
     */
    static boolean keepFirstEntry(HttpConnection connection) {
        Http2ConnectionHandler http2 = Channels.of(connection).pipeline().get(Http2ConnectionHandler.class);
        if (http2 != null) {
            Http2ConnectionDecoder decoder = http2.decoder();
            decoder.frameListener(new RewritingListener(decoder.frameListener()));
        }
        return http2 != null;
    }

    private static final class RewritingListener extends Http2FrameListenerDecorator {
        RewritingListener(Http2FrameListener next) {
            super(next);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context, int stream, Http2Headers headers, int padding, boolean endOfStream)
                throws Http2Exception {
            keepFirstEntry(headers);
            super.onHeadersRead(context, stream, headers, padding, endOfStream);
        }

        @Override
        public void onHeadersRead(
                ChannelHandlerContext context,
                int stream,
                Http2Headers headers,
                int dependency,
                short weight,
                boolean exclusive,
                int padding,
                boolean endOfStream)
                throws Http2Exception {
            keepFirstEntry(headers);
            super.onHeadersRead(context, stream, headers, dependency, weight, exclusive, padding, endOfStream);
        }

        private static void keepFirstEntry(Http2Headers headers) {
            CharSequence authority = headers.authority();
            String list = authority == null ? "" : authority.toString();
            int comma = list.indexOf(',');
            if (comma >= 0) {
                headers.authority(list.substring(0, comma));
            }
        }
    }
}
