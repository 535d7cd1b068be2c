/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.netty.handler.codec.DecoderException;
import io.netty.handler.codec.http.websocketx.CorruptedWebSocketFrameException;
import io.netty.handler.codec.http.websocketx.WebSocketCloseStatus;

/**
 * The content of a close frame.
 *
 * @param code tells the peer whether to reconnect: 1001 and 1011 to 1013 yes, 4401 with a new token, and otherwise no
 * @param text at most 123 bytes
 */
record SocketCloseReason(int code, String text) {
    static final SocketCloseReason PING_TIMEOUT = new SocketCloseReason(1001, "ping timeout");
    static final SocketCloseReason RETIRED_PROTOCOL = new SocketCloseReason(
            1002, "protocol version 1 is no longer supported; use headrace.json.v2 or headrace.binary.v2");
    static final SocketCloseReason REVOKED =
            new SocketCloseReason(1008, "a permission used by this connection was revoked");
    static final SocketCloseReason INTERNAL_ERROR = new SocketCloseReason(1011, "internal error; reconnect");
    static final SocketCloseReason SHUTDOWN = new SocketCloseReason(1012, "server is shutting down; reconnect");
    static final SocketCloseReason OVERLOADED =
            new SocketCloseReason(1013, "cannot admit this connection now; reconnect later");
    static final SocketCloseReason BROKEN_LINK = new SocketCloseReason(
            1013, "this node cannot reach another node of its cluster; reconnect to another gateway");
    static final SocketCloseReason INPUT_LIMIT = new SocketCloseReason(
            1013,
            "this user has used its share of the memory for pending requests; reconnect in a second, and use fewer connections");
    static final SocketCloseReason UNAUTHENTICATED =
            new SocketCloseReason(4401, "authentication is required; send an authenticate message first");
    static final SocketCloseReason EXPIRED = new SocketCloseReason(
            4401,
            "credentials have expired, or a ticket was revoked or its stream or table deleted; reconnect with a new token");

    static SocketCloseReason unsupportedData(String text) {
        return new SocketCloseReason(1003, text);
    }

    static SocketCloseReason tooBig(int maxBytes) {
        return new SocketCloseReason(1009, "message must be at most " + maxBytes + " bytes");
    }

    static SocketCloseReason invalidFrame(DecoderException cause, int maxBytes) {
        WebSocketCloseStatus status = cause instanceof CorruptedWebSocketFrameException frame
                ? frame.closeStatus()
                : WebSocketCloseStatus.PROTOCOL_ERROR;
        if (status.equals(WebSocketCloseStatus.MESSAGE_TOO_BIG)) {
            return tooBig(maxBytes);
        }
        String text = String.valueOf(cause.getMessage());
        if (status.equals(WebSocketCloseStatus.INVALID_PAYLOAD_DATA)) {
            text = "text must be UTF-8; send binary data as base64 or in binary messages";
        } else if (text.startsWith("RSV")) {
            text = "compression and other extensions are not supported; send frames without RSV bits";
        }
        return new SocketCloseReason(status.code(), text);
    }
}
