/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.net;

import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * A TCP proxy that closes, resets, rejects, holds, delays or discards traffic on request. An {@link Interceptor} adds
 * faults that depend on the protocol. Thread-safe; each connection uses one daemon thread per direction.
 */
public final class FaultProxy implements AutoCloseable {
    private static final String LOOPBACK = "127.0.0.1";
    private static final int BACKLOG = 1024;
    private static final int BUFFER_BYTES = 16 << 10;
    private static final int MAX_DELAYED_BYTES = 256 << 10;
    private static final int RETRY_MILLIS = 50;

    /** The direction of traffic on a connection. */
    public enum Direction {
        TO_SERVER,
        TO_CLIENT
    }

    /** Inspects the traffic of one connection. The two directions call it concurrently, and it may block. */
    public interface Interceptor {
        /**
         * Writes all, part or none of the received bytes to the receiver.
         *
         * @return false to close the connection
         */
        boolean forward(Direction direction, byte[] bytes, OutputStream receiver)
                throws IOException, InterruptedException;
    }

    private final ServerSocket listener;
    private final InetSocketAddress target;
    private final Thread acceptor = daemon(this::accept);
    private final ExecutorService threads = Executors.newCachedThreadPool(FaultProxy::daemon);
    private final AtomicLong discarded = new AtomicLong();

    // Guarded by this.
    private final Set<Connection> connections = new HashSet<>();
    private final Set<Direction> held = EnumSet.noneOf(Direction.class);
    private final Map<Direction, Duration> delays = new EnumMap<>(Direction.class);
    private Supplier<Interceptor> interceptors = () -> FaultProxy::passThrough;
    private final List<Predicate<byte[]>> responsesToLose = new ArrayList<>();
    private long connectRetries;
    private boolean rejecting;
    private int accepted;

    private FaultProxy(ServerSocket listener, InetSocketAddress target) {
        this.listener = listener;
        this.target = target;
    }

    /** Starts forwarding from a free port of 127.0.0.1 to another port of that address. */
    public static FaultProxy to(int targetPort) {
        return start(LOOPBACK, 0, targetPort);
    }

    /** Starts forwarding from another loopback address, such as 127.0.0.2, to the same port of 127.0.0.1. */
    public static FaultProxy at(String host, int port) {
        return start(host, port, port);
    }

    /** Starts a proxy without a target, which accepts connections but never responds. */
    public static FaultProxy unresponsive() {
        FaultProxy proxy = to(0);
        proxy.hold(Direction.TO_SERVER);
        return proxy;
    }

    private static FaultProxy start(String host, int port, int targetPort) {
        try {
            ServerSocket listener = new ServerSocket();
            listener.setReuseAddress(true);
            listener.bind(new InetSocketAddress(host, port), BACKLOG);
            FaultProxy proxy =
                    new FaultProxy(listener, new InetSocketAddress(InetAddress.getLoopbackAddress(), targetPort));
            proxy.acceptor.start();
            return proxy;
        } catch (IOException e) {
            throw new UncheckedIOException("cannot listen on " + host + ":" + port, e);
        }
    }

    /** Returns the listening port. */
    public int port() {
        return listener.getLocalPort();
    }

    /** Returns the listening address as {@code host:port}. */
    public String address() {
        return listener.getInetAddress().getHostAddress() + ":" + port();
    }

    /** Returns the number of connections accepted so far. */
    public synchronized int accepted() {
        return accepted;
    }

    /** Gives each new connection an interceptor from the factory. */
    public synchronized void intercept(Supplier<Interceptor> factory) {
        interceptors = factory;
    }

    /** Keeps new connections open for the given time while the target refuses them. */
    public synchronized void retryConnectsFor(Duration time) {
        connectRetries = time.toMillis() / RETRY_MILLIS;
    }

    /** Sets whether new connections are reset immediately. */
    public synchronized void rejectConnections(boolean reject) {
        rejecting = reject;
    }

    /**
     * Holds back data and connection closes in one direction until {@link #release}, like a network partition followed
     * by TCP retransmission. New connections do not reach the target while either direction is held.
     */
    public synchronized void hold(Direction direction) {
        held.add(direction);
    }

    /** Delivers the held traffic and resumes forwarding. */
    public synchronized void release(Direction direction) {
        held.remove(direction);
        notifyAll();
    }

    /** Sets the latency that is added to one direction. */
    public synchronized void delay(Direction direction, Duration latency) {
        delays.put(direction, latency);
    }

    /** Discards all traffic on the current connections without closing them, simulating an unreachable host. */
    public synchronized void blackhole() {
        connections.forEach(connection -> connection.blackholed = true);
    }

    /** Returns the number of bytes discarded on blackholed connections. */
    public long discardedBytes() {
        return discarded.get();
    }

    /** Closes a connection instead of forwarding the next bytes from the server that match. */
    public synchronized void loseResponse(Predicate<byte[]> response) {
        responsesToLose.add(response);
    }

    /** Returns whether each call of {@link #loseResponse} has taken effect. */
    public synchronized boolean hasLostResponses() {
        return responsesToLose.isEmpty();
    }

    private synchronized boolean isLost(Direction direction, byte[] bytes) {
        return direction == Direction.TO_CLIENT && responsesToLose.removeIf(response -> response.test(bytes));
    }

    /** Closes the current connections but keeps accepting new ones. */
    public synchronized void dropConnections() {
        List.copyOf(connections).forEach(Connection::close);
    }

    /** Like {@link #dropConnections}, but sends TCP resets, which discard undelivered data. */
    public synchronized void resetConnections() {
        List.copyOf(connections).forEach(Connection::reset);
    }

    /** Closes all connections and releases the port. */
    @Override
    public void close() {
        closeQuietly(listener);
        try {
            // The port remains bound until the pending accept returns.
            acceptor.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        dropConnections();
        threads.shutdownNow();
    }

    private void accept() {
        try {
            while (true) {
                register(listener.accept());
            }
        } catch (IOException e) {
            // The proxy was closed.
        }
    }

    private synchronized void register(Socket client) {
        accepted++;
        Connection connection = new Connection(client, interceptors.get(), connectRetries);
        if (rejecting) {
            connection.reset();
        } else {
            connections.add(connection);
            threads.execute(connection::run);
        }
    }

    private synchronized void awaitReleased(Direction... directions) throws InterruptedException {
        while (Arrays.stream(directions).anyMatch(held::contains)) {
            wait();
        }
    }

    private synchronized long dueNanos(Direction direction) {
        return System.nanoTime() + delays.getOrDefault(direction, Duration.ZERO).toNanos();
    }

    private static boolean passThrough(Direction direction, byte[] bytes, OutputStream receiver) throws IOException {
        receiver.write(bytes);
        return true;
    }

    private static Thread daemon(Runnable task) {
        Thread thread = new Thread(task, "fault-proxy");
        thread.setDaemon(true);
        return thread;
    }

    private static void closeQuietly(Closeable socket) {
        try {
            socket.close();
        } catch (IOException e) {
            // The socket is unusable either way.
        }
    }

    private final class Connection {
        private final Socket client;
        private final Interceptor interceptor;
        private final long retries;
        private final List<Socket> sockets = new CopyOnWriteArrayList<>();
        private final AtomicInteger openPipes = new AtomicInteger(2);
        private volatile boolean blackholed;

        Connection(Socket client, Interceptor interceptor, long retries) {
            this.client = client;
            this.interceptor = interceptor;
            this.retries = retries;
            sockets.add(client);
        }

        void run() {
            try {
                awaitReleased(Direction.values());
                Socket server = connect();
                sockets.add(server);
                server.setTcpNoDelay(true);
                client.setTcpNoDelay(true);
                threads.execute(new Pipe(this, Direction.TO_CLIENT, server, client));
                new Pipe(this, Direction.TO_SERVER, client, server).run();
            } catch (IOException | InterruptedException | RejectedExecutionException e) {
                // The target is down, or the connection or the proxy was closed.
                close();
            }
        }

        private Socket connect() throws IOException, InterruptedException {
            for (long attempt = 0; ; attempt++) {
                try {
                    return new Socket(target.getAddress(), target.getPort());
                } catch (IOException e) {
                    if (attempt == retries) {
                        throw e;
                    }
                    TimeUnit.MILLISECONDS.sleep(RETRY_MILLIS);
                }
            }
        }

        void reset() {
            for (Socket socket : sockets) {
                try {
                    socket.setSoLinger(true, 0);
                } catch (IOException e) {
                    // Already closed.
                }
            }
            close();
        }

        void close() {
            sockets.forEach(FaultProxy::closeQuietly);
            synchronized (FaultProxy.this) {
                connections.remove(this);
            }
        }
    }

    private record DelayedBytes(ByteBuffer bytes, long dueNanos) {}

    /** Forwards one direction of a connection. Keeps reading while data is delayed, so that delays do not add up. */
    private final class Pipe implements Runnable {
        private final Connection connection;
        private final Direction direction;
        private final Socket source;
        private final Socket sink;
        private final byte[] buffer = new byte[BUFFER_BYTES];
        private final ArrayDeque<DelayedBytes> delayed = new ArrayDeque<>();
        private int delayedBytes;
        private boolean ended;

        Pipe(Connection connection, Direction direction, Socket source, Socket sink) {
            this.connection = connection;
            this.direction = direction;
            this.source = source;
            this.sink = sink;
        }

        @Override
        public void run() {
            try {
                while (!ended || !delayed.isEmpty()) {
                    advance();
                    awaitReleased(direction);
                }
            } catch (InterruptedException e) {
                // The proxy was closed.
            } finally {
                closeQuietly(sink);
                if (connection.openPipes.decrementAndGet() == 0) {
                    connection.close();
                }
            }
        }

        private void advance() throws InterruptedException {
            if (delayed.isEmpty()) {
                read(0);
                return;
            }
            long remainingNanos = delayed.element().dueNanos() - System.nanoTime();
            if (remainingNanos <= 0) {
                deliver(delayed.remove().bytes().array());
            } else if (ended || delayedBytes > MAX_DELAYED_BYTES) {
                TimeUnit.NANOSECONDS.sleep(remainingNanos);
            } else {
                read((int) TimeUnit.NANOSECONDS.toMillis(remainingNanos) + 1);
            }
        }

        private void read(int timeoutMillis) {
            try {
                source.setSoTimeout(timeoutMillis);
                int count = source.getInputStream().read(buffer);
                ended = count < 0;
                if (!ended) {
                    delayed.add(new DelayedBytes(ByteBuffer.wrap(Arrays.copyOf(buffer, count)), dueNanos(direction)));
                    delayedBytes += count;
                }
            } catch (SocketTimeoutException e) {
                // Delayed data is due.
            } catch (IOException e) {
                ended = true;
            }
        }

        private void deliver(byte[] bytes) throws InterruptedException {
            delayedBytes -= bytes.length;
            try {
                if (connection.blackholed) {
                    discarded.addAndGet(bytes.length);
                } else if (isLost(direction, bytes)
                        || !connection.interceptor.forward(direction, bytes, sink.getOutputStream())) {
                    connection.close();
                }
            } catch (IOException e) {
                // The receiver has disconnected. The opposite pipe propagates the close, unless its direction is held.
            }
        }
    }
}
