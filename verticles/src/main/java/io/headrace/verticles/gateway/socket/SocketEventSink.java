/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.protocol.SocketFormat;
import io.headrace.bridge.protocol.SocketFrame;
import io.headrace.client.Event;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.formats.EventEncoding;
import io.headrace.formats.EventJson;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.StreamCursor;
import io.headrace.verticles.gateway.feed.FeedEvent;
import io.headrace.verticles.gateway.feed.FeedSink;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.headrace.verticles.quota.QuotaManager;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import io.vertx.core.json.Json;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Sends a subscription's events over a WebSocket. A batch is one message, which in JSON joins the shared encodings of its
 * events. A position is sent only if the peer cannot derive it, unless the peer has asked for one with each event.
 */
final class SocketEventSink implements FeedSink {
    private static final byte[] BATCH_END = {']', '}'};
    private static final int MAX_COPIED_BYTES = 1 << 20;

    /** The approximate size of the fields that describe an event or a header in a binary batch. */
    private static final int BINARY_METADATA_BYTES = 64;

    private final String id;
    private final SocketPeer peer;
    private final GatewayReader reader;

    private final boolean wantsCaughtUp;
    private final boolean isBatched;
    private final Runnable endHandler;
    private final byte[] batchStart;
    private final List<byte[]> batch = new ArrayList<>();
    private final List<Event<byte[]>> binaryBatch = new ArrayList<>();
    private Future<Void> lastWrite = Future.succeededFuture();

    /** @param endHandler called when the subscription ends or fails */
    SocketEventSink(
            String id,
            ReadRequest request,
            boolean isBatched,
            SocketPeer peer,
            GatewayReader reader,
            Runnable endHandler) {
        this.id = id;
        this.peer = peer;
        this.reader = reader;

        this.wantsCaughtUp = request.wantsCaughtUp();
        this.isBatched = isBatched;
        this.endHandler = endHandler;
        this.batchStart =
                ("{\"op\":\"events\",\"id\":" + Json.encode(id) + ",\"events\":").getBytes(StandardCharsets.UTF_8);
    }

    @Override
    public void onSubscribed(@Nullable StreamCursor start) {
        peer.respond(start == null ? PeerMessage.response("subscribed", id) : positioned("subscribed", start));
    }

    @Override
    public boolean isFull() {
        return peer.isFull();
    }

    @Override
    public int bufferBytes() {
        return peer.batchBytes();
    }

    @Override
    public int add(FeedEvent event, StreamCursor after) {
        if (isBatched && peer.format() == SocketFormat.BINARY) {
            binaryBatch.add(event.event());
            return BINARY_METADATA_BYTES * (1 + event.event().headers().size())
                    + event.event().pointer().length();
        }
        if (isBatched) {
            byte[] encoded = event.encoded(EventEncoding.JSON);
            batch.add(encoded);
            return encoded.length;
        }
        SocketFrame frame = peer.format().encodeEvent(positioned("event", after), event.event());
        lastWrite = peer.send(frame);
        return frame.length();
    }

    private JsonObject positioned(String op, StreamCursor position) {
        return PeerMessage.response(op, id).put(EventJson.POSITION, position.toString());
    }

    @Override
    public void addPosition(StreamCursor position) {
        if (isBatched) {
            sendBatch();
            lastWrite = peer.send(peer.format().encode(positioned("position", position)));
        }
    }

    @Override
    public Future<Void> flush() {
        sendBatch();
        return lastWrite.succeeded() ? Future.succeededFuture() : lastWrite.otherwiseEmpty();
    }

    private void sendBatch() {
        if (!binaryBatch.isEmpty()) {
            SocketFrame frame = SocketFormat.encodeBinaryBatch(id, binaryBatch);
            binaryBatch.clear();
            lastWrite = peer.send(frame);
        }
        if (batch.isEmpty()) {
            return;
        }
        int length = batchStart.length + batch.size() + BATCH_END.length;
        for (byte[] event : batch) {
            length += event.length;
        }
        ByteBuf message;
        if (batch.size() == 1 && length > MAX_COPIED_BYTES) {
            message = Unpooled.wrappedBuffer(batchStart, new byte[] {'['}, batch.get(0), BATCH_END);
        } else {
            message = Unpooled.wrappedBuffer(new byte[length]).clear().writeBytes(batchStart);
            for (int i = 0; i < batch.size(); i++) {
                message.writeByte(i == 0 ? '[' : ',').writeBytes(batch.get(i));
            }
            message.writeBytes(BATCH_END);
        }
        batch.clear();
        lastWrite = peer.send(new SocketFrame.Utf8(message, length));
    }

    @Override
    public BudgetOwner owner() {
        return ConnectionOwner.of(peer.channel());
    }

    @Override
    public Future<Void> awaitQuota(long scannedBytes) {
        if (scannedBytes > 0) {
            QuotaManager.recordScanned(peer.channel(), scannedBytes);
        }

        return peer.awaitQuota();
    }

    @Override
    public Future<Void> fetch(
            Event<byte[]> event, BooleanSupplier isWanted, Function<Event<byte[]>, Future<Void>> delivery) {
        return reader.largeEvents().deliver(peer.channel(), event, isWanted, delivery);
    }

    @Override
    public void onCaughtUp(StreamCursor position) {
        if (wantsCaughtUp) {
            peer.respond(positioned(ReadRequest.CAUGHT_UP, position));
        }
    }

    @Override
    public void onEnd() {
        endHandler.run();
        peer.respond(PeerMessage.response("ended", id));
    }

    @Override
    public void onFailure(Throwable cause) {
        endHandler.run();
        peer.sendError(id, cause);
    }
}
