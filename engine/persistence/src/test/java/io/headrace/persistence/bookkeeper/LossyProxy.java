/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.FaultProxy.Direction;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;

/** A ZooKeeper proxy that can drop the connection instead of forwarding a write request or its response. */
public final class LossyProxy implements AutoCloseable {
    /** ZooKeeper opcodes of the requests that may be dropped. All other requests must be forwarded. */
    private static final int CREATE = 1;

    private static final int DELETE = 2;

    private static final int SET_DATA = 5;

    public enum Loss {
        NONE,
        /** The connection is dropped before the server receives the request. */
        REQUEST,
        /** The connection is dropped after the server has executed the request. */
        RESPONSE
    }

    private final FaultProxy proxy;
    private final AtomicReference<Loss> next = new AtomicReference<>(Loss.NONE);
    private final AtomicInteger losses = new AtomicInteger();

    private volatile String path = "";

    private LossyProxy(int port) {
        proxy = FaultProxy.to(port);
        proxy.intercept(PacketInterceptor::new);
    }

    /** Starts forwarding from a free port to a ZooKeeper server on 127.0.0.1. */
    public static LossyProxy to(String address) {
        return new LossyProxy(Integer.parseInt(address.substring(address.lastIndexOf(':') + 1)));
    }

    public String address() {
        return proxy.address();
    }

    /** Drops the request or response of the next write. */
    public void dropNext(Loss loss) {
        dropNext(loss, "");
    }

    /** Drops the request or response of the next write to a znode whose path contains {@code pathPart}. */
    public void dropNext(Loss loss, String pathPart) {
        path = pathPart;
        next.set(loss);
    }

    /** Closes all connections and rejects new ones until {@link #unblock} is called. */
    public void block() {
        proxy.rejectConnections(true);
        proxy.dropConnections();
    }

    public void unblock() {
        proxy.rejectConnections(false);
    }

    /** Returns the number of connections dropped by injected losses. */
    public int losses() {
        return losses.get();
    }

    @Override
    public void close() {
        proxy.close();
    }

    /** Splits one connection's traffic into packets: a length, an ID (xid) and, in requests, an opcode. */
    private final class PacketInterceptor implements FaultProxy.Interceptor {
        private static final int XID_OFFSET = 4;
        private static final int OPCODE_OFFSET = 8;

        private final PacketBuffer requests = new PacketBuffer();
        private final PacketBuffer responses = new PacketBuffer();
        private volatile int droppedXid = Integer.MIN_VALUE;

        @Override
        public boolean forward(Direction direction, byte[] bytes, OutputStream receiver) throws IOException {
            boolean isRequest = direction == Direction.TO_SERVER;
            PacketBuffer buffer = isRequest ? requests : responses;
            buffer.append(bytes);
            while (buffer.hasPacket()) {
                byte[] packet = buffer.take();
                // The first packet in each direction is the handshake, which has no xid.
                if (buffer.taken > 1 && (isRequest ? dropsRequest(packet) : xid(packet) == droppedXid)) {
                    losses.incrementAndGet();
                    return false;
                }
                receiver.write(packet);
            }
            return true;
        }

        private boolean dropsRequest(byte[] packet) {
            int type = ByteBuffer.wrap(packet).getInt(OPCODE_OFFSET);
            boolean matches = (type == CREATE || type == DELETE || type == SET_DATA)
                    && new String(packet, StandardCharsets.ISO_8859_1).contains(path);
            Loss loss = matches ? next.getAndSet(Loss.NONE) : Loss.NONE;
            if (loss == Loss.RESPONSE) {
                droppedXid = xid(packet);
            }
            return loss == Loss.REQUEST;
        }

        private static int xid(byte[] packet) {
            return ByteBuffer.wrap(packet).getInt(XID_OFFSET);
        }
    }

    private static final class PacketBuffer {
        private ByteBuffer pending = ByteBuffer.allocate(0);
        private long taken;

        void append(byte[] bytes) {
            pending = ByteBuffer.allocate(pending.remaining() + bytes.length)
                    .put(pending)
                    .put(bytes)
                    .flip();
        }

        boolean hasPacket() {
            return pending.remaining() >= Integer.BYTES && pending.remaining() >= packetBytes();
        }

        byte[] take() {
            byte[] packet = new byte[packetBytes()];
            pending.get(packet);
            taken++;
            return packet;
        }

        private int packetBytes() {
            return Integer.BYTES + pending.getInt(pending.position());
        }
    }
}
