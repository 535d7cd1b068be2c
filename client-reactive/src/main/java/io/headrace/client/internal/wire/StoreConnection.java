/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import io.headrace.client.HeadraceException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.vertx.SocketChannels;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentReply.SegmentRead;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.codecs.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.LongFunction;
import org.jspecify.annotations.Nullable;

/**
 * A segment store connection shared by many exchanges. Requests are pipelined, and responses are matched to exchanges
 * by request ID in any order. The connection is probed with keep-alives and closed if the store does not respond, so
 * long-running exchanges such as tail reads need no separate deadline.
 *
 * <p>Confined to the event loop. Buffers cannot leak: received data is in heap memory that needs no release, and sent
 * buffers are owned and always released by the socket.
 */
public final class StoreConnection {
    private static final Duration PROBE_INTERVAL = Duration.ofSeconds(2);
    private static final int MAX_SILENT_INTERVALS = 3;

    /** The connection stays open as long as the store sends data at least this often. */
    public static final Duration KEEP_ALIVE_TIMEOUT = PROBE_INTERVAL.multipliedBy(MAX_SILENT_INTERVALS);

    /** The interval of the checks for a response. The second failed check sends a keep-alive, and the third reports silence. */
    private static final Duration RESPONSE_INTERVAL = Duration.ofMillis(400);

    /** The write queue size above which appends are paused. */
    private static final int MAX_UNSENT_BYTES = 512 << 10;

    /** The number of abandoned reads from which a connection is replaced, unless it has over twice as many exchanges. */
    private static final int MAX_ABANDONED_READS = 2_000;

    /** Receives the responses for one request ID. */
    public interface Exchange {
        /** Called for each response. Its data remains valid after the call. */
        void onReply(Reply reply);

        /** Called once when the connection is lost, unless the exchange was already unregistered. */
        void onConnectionLost(HeadraceException cause);

        /** Called when the connection is to be closed. An exchange that may wait indefinitely must move to another one. */
        default void onDraining() {}
    }

    private final ClientLoop loop;
    private final NetSocket socket;
    private final HostAndPort node;
    private final Runnable closeHandler;
    private final Runnable silenceHandler;
    private final FrameReader frames = new FrameReader(this::onCommand);
    private final List<Runnable> writableTasks = new ArrayList<>();
    private final Map<Long, Exchange> exchanges = new LinkedHashMap<>();
    private ClientLoop.Cancellable probeTimer;
    private long lastRequestId;
    private int silentIntervals;
    private boolean isAwaitingResponse;
    private boolean isCheckScheduled;
    private int checksWithoutResponse;
    private long unsentBytes;
    private boolean flushScheduled;
    private int abandonedReads;
    private boolean retired;
    private boolean isDraining;
    private boolean wasIdle;
    private boolean closed;

    /**
     * Must be called on the socket's event loop, immediately after connecting.
     *
     * @param closeHandler called, possibly twice, when the connection must no longer be handed out
     * @param silenceHandler called repeatedly once the store has been silent for about a second
     */
    StoreConnection(
            ClientLoop loop, NetSocket socket, HostAndPort node, Runnable closeHandler, Runnable silenceHandler) {
        this.loop = loop;
        this.socket = socket;
        this.node = node;
        this.closeHandler = closeHandler;
        this.silenceHandler = silenceHandler;
        socket.setWriteQueueMaxSize(MAX_UNSENT_BYTES);
        SocketChannels.onWritable(socket, this::onWritable);
        SocketChannels.onBytes(socket, this::onBytes);
        socket.exceptionHandler(cause -> abort("failed: " + cause));
        socket.closeHandler(ignored -> onClosed("was closed by the peer"));
        probeTimer = loop.schedule(PROBE_INTERVAL, this::probe);
        send(WireCommand.Hello.CURRENT);
    }

    /** Registers an exchange and returns its request ID. */
    public long register(Exchange exchange) {
        loop.checkInLoop();
        long id = ++lastRequestId;
        if (closed) {
            // Notify asynchronously, because the caller is not ready for callbacks yet.
            loop.execute(() -> exchange.onConnectionLost(connectionLostError("is closed")));
        } else {
            exchanges.put(id, exchange);
        }
        return id;
    }

    /** Unregisters an exchange, which then receives no further callbacks. */
    public void unregister(long requestId) {
        exchanges.remove(requestId);
        if (isDraining && exchanges.isEmpty()) {
            loop.execute(this::closeIfDrained);
        }
    }

    /**
     * Unregisters a read that has not been answered. The protocol cannot cancel a read, so the store holds it until the
     * segment grows or the connection closes. A connection with many such reads is therefore replaced. The limit grows with
     * the number of exchanges that must then move, which keeps the cost per abandoned read constant.
     */
    public void abandonRead(long requestId) {
        unregister(requestId);
        if (++abandonedReads >= Math.max(MAX_ABANDONED_READS, exchanges.size() / 2) && !isDraining && !closed) {
            isDraining = true;
            closeHandler.run();
            // The caller may be about to close further reads, which need not move.
            loop.execute(this::drain);
        }
    }

    private void drain() {
        List.copyOf(exchanges.values()).forEach(Exchange::onDraining);
        closeIfDrained();
    }

    private void closeIfDrained() {
        if (!closed && exchanges.isEmpty()) {
            abort("was replaced");
        }
    }

    public void send(WireCommand command) {
        send(allocator -> WireEncoder.encode(command, allocator));
    }

    /**
     * Sends the complete frames produced by {@code encoder}. All writes in the current turn are flushed together. If
     * the encoder fails, for example by running out of memory, the connection is closed, because the store could not
     * detect the missing frames.
     */
    public void send(Function<ByteBufAllocator, ByteBuf> encoder) {
        loop.checkInLoop();
        if (closed) {
            return;
        }
        try {
            SocketChannels.write(socket, encoder.apply(SocketChannels.allocator(socket)));
        } catch (Throwable e) {
            // Notify asynchronously to avoid re-entering the caller. The socket rejects all further writes.
            loop.execute(() -> onClosed("failed during a write: " + e));
            SocketChannels.abort(socket);
            return;
        }
        if (!flushScheduled) {
            flushScheduled = true;
            loop.execute(this::flush);
        }
    }

    private void flush() {
        flushScheduled = false;
        SocketChannels.flush(socket);
        isAwaitingResponse = true;
        if (!isCheckScheduled) {
            isCheckScheduled = true;
            loop.schedule(RESPONSE_INTERVAL, this::checkResponse);
        }
    }

    boolean isSilent() {
        return checksWithoutResponse > 2;
    }

    private void checkResponse() {
        isCheckScheduled = isAwaitingResponse && !closed;
        if (isCheckScheduled) {
            loop.schedule(RESPONSE_INTERVAL, this::checkResponse);
            if (++checksWithoutResponse == 2) {
                // A read at the end of a segment has no response.
                send(WireCommand.KeepAlive.INSTANCE);
            } else if (isSilent() && !exchanges.isEmpty()) {
                silenceHandler.run();
            }
        }
    }

    /**
     * Returns whether the socket can accept more data. If not, callers should defer non-urgent data to bound the memory
     * held for a slow node.
     */
    public boolean isWritable() {
        return closed || SocketChannels.isWritable(socket);
    }

    /** Runs {@code task} once when the socket becomes writable. The task is discarded if the connection is lost. */
    public void whenWritable(Runnable task) {
        writableTasks.add(task);
    }

    private void onWritable() {
        // Run the tasks asynchronously, because this callback fires during a write.
        loop.execute(() -> {
            List<Runnable> tasks = List.copyOf(writableTasks);
            writableTasks.clear();
            tasks.forEach(Runnable::run);
        });
    }

    /**
     * Sends a request and completes with the response, which may be an error reply. Fails if no response arrives before
     * the deadline.
     */
    public Future<Reply> request(LongFunction<? extends Request> request, Duration deadline) {
        Promise<Reply> promise = Promise.promise();
        PendingRequest pending = new PendingRequest(promise);
        pending.id = register(pending);
        Request command = request.apply(pending.id);
        pending.timer = loop.schedule(deadline, () -> {
            unregister(pending.id);
            promise.tryFail(new UnavailableException("segment store " + node + " did not respond to "
                    + command.getClass().getSimpleName() + " before the deadline"));
        });
        send(command);
        return promise.future();
    }

    /** Marks the connection as retired. It is no longer handed out and is closed once idle. */
    void retire() {
        retired = true;
    }

    /** Closes the connection immediately and notifies all exchanges. */
    public void abort(String reason) {
        onClosed(reason);
        SocketChannels.abort(socket);
    }

    public boolean isClosed() {
        return closed;
    }

    private void onBytes(ByteBuf bytes) {
        silentIntervals = 0;
        isAwaitingResponse = false;
        checksWithoutResponse = 0;
        try {
            frames.read(bytes);
        } catch (WireFormatException e) {
            abort("received an invalid response: " + e.getMessage());
        } catch (Throwable e) {
            // The remaining responses are lost, so fail the exchanges that are waiting for them.
            abort("failed while processing a response: " + e);
            throw e;
        }
    }

    private void onCommand(WireCommand command) {
        if (command instanceof WireCommand.Hello hello) {
            if (!hello.isCompatible()) {
                abort("failed due to an incompatible protocol version: " + hello);
            }
        } else if (command instanceof Reply reply) {
            Exchange exchange = exchanges.get(reply.requestId());
            if (exchange != null) {
                exchange.onReply(reply);
            } else if (reply instanceof SegmentRead && abandonedReads > 0) {
                abandonedReads--;
            }
        }
    }

    private void probe() {
        if (closed) {
            return;
        }
        long unsent = SocketChannels.unsentBytes(socket);
        if (unsent < unsentBytes) {
            // Treat write progress as activity: on a slow link, a large event delays the probe queued after it.
            silentIntervals = 0;
        }
        unsentBytes = unsent;
        if (++silentIntervals > MAX_SILENT_INTERVALS) {
            abort("timed out");
            return;
        }
        boolean idle = exchanges.isEmpty();
        if (retired && wasIdle && idle) {
            abort("was retired");
            return;
        }
        wasIdle = idle;
        send(WireCommand.KeepAlive.INSTANCE);
        probeTimer = loop.schedule(PROBE_INTERVAL, this::probe);
    }

    private void onClosed(String reason) {
        if (closed) {
            return;
        }
        closed = true;
        probeTimer.cancel();
        closeHandler.run();
        List<Exchange> all = List.copyOf(exchanges.values());
        exchanges.clear();
        writableTasks.clear();
        all.forEach(exchange -> exchange.onConnectionLost(connectionLostError(reason)));
    }

    private UnavailableException connectionLostError(String reason) {
        return new UnavailableException("connection to segment store " + node + " " + reason);
    }

    private final class PendingRequest implements Exchange {
        private final Promise<Reply> promise;
        private long id;
        private ClientLoop.@Nullable Cancellable timer;

        PendingRequest(Promise<Reply> promise) {
            this.promise = promise;
        }

        @Override
        public void onReply(Reply reply) {
            cleanUp();
            promise.tryComplete(reply);
        }

        @Override
        public void onConnectionLost(HeadraceException cause) {
            cleanUp();
            promise.tryFail(cause);
        }

        private void cleanUp() {
            unregister(id);
            if (timer != null) {
                timer.cancel();
            }
        }
    }
}
