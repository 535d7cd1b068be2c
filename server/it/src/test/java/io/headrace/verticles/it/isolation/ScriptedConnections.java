/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it.isolation;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.testkit.runner.TestTier;
import java.io.EOFException;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetSocketAddress;
import java.net.StandardSocketOptions;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.channels.SelectionKey;
import java.nio.channels.Selector;
import java.nio.channels.SocketChannel;
import java.nio.charset.StandardCharsets;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.DynamicTest;

/** Many connections that each send fixed bytes as fast as the server accepts them, and then stay open. The server may close them. */
final class ScriptedConnections implements AutoCloseable {
    private static final int BUFFER_BYTES = 64 << 10;
    private static final int SELECT_MILLIS = 20;

    /** Decides only how much load precedes the check, not its outcome. */
    private static final long QUIET_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Most of the time of a case goes to the other users, so only the soak tier gives each operation a case of its own. */
    private static final int OPERATIONS_PER_CASE = TestTier.size(8, 1);

    /** Opens the connections for one operation. */
    interface Opener<T> {
        void open(ScriptedConnections load, T operation) throws Exception;
    }

    private final InetSocketAddress server;
    private final Selector selector = Selector.open();
    private final ByteBuffer discarded = ByteBuffer.allocateDirect(BUFFER_BYTES);
    private Callable<?> extraCheck = () -> true;
    private int unfinished;
    private long lastWriteNanos;
    private volatile boolean isStopped;

    ScriptedConnections(String address) throws IOException {
        URI uri = URI.create("tcp://" + address);
        server = new InetSocketAddress(uri.getHost(), uri.getPort());
    }

    /** Opens connections, each with the script for its index. */
    void open(int count, boolean readsReplies, IntFunction<List<byte[]>> script) throws IOException {
        open(count, "", readsReplies, script);
    }

    /** @param upgrade an HTTP request whose response precedes the script, or an empty string */
    void open(int count, String upgrade, boolean readsReplies, IntFunction<List<byte[]>> script) throws IOException {
        for (int i = 0; i < count; i++) {
            Queue<ByteBuffer> parts = new ArrayDeque<>();
            script.apply(i).forEach(part -> parts.add(ByteBuffer.wrap(part)));
            SocketChannel channel = SocketChannel.open();
            channel.setOption(StandardSocketOptions.SO_SNDBUF, BUFFER_BYTES)
                    .setOption(StandardSocketOptions.SO_RCVBUF, BUFFER_BYTES)
                    .setOption(StandardSocketOptions.SO_LINGER, 0)
                    .connect(server);
            upgrade(channel, upgrade);
            channel.configureBlocking(false)
                    .register(
                            selector,
                            SelectionKey.OP_WRITE | (readsReplies ? SelectionKey.OP_READ : 0),
                            new Script(parts));
            unfinished++;
        }
    }

    /** Sends until the scripts have ended or the server stops reading, and keeps sending while the other clients work. */
    void assertOthersProgress(IsolationFixture fixture) throws Exception {
        lastWriteNanos = System.nanoTime();
        while (unfinished > 0 && System.nanoTime() - lastWriteNanos < QUIET_NANOS) {
            transfer();
        }
        CompletableFuture<Void> load = CompletableFuture.runAsync(
                () -> {
                    while (!isStopped) {
                        transfer();
                    }
                },
                task -> new Thread(task, "load").start());
        try {
            fixture.assertOthersProgress();
            extraCheck.call();
        } finally {
            isStopped = true;
            load.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
    }

    /** Sets an assertion that also runs during the load. */
    void setExtraCheck(Callable<?> check) {
        extraCheck = check;
    }

    /** Returns tests in which the other users must progress beside every operation. */
    static <T> Stream<DynamicTest> cases(
            IsolationFixture fixture, String address, List<T> operations, Function<T, String> name, Opener<T> opener) {
        Stream<List<T>> groups = IntStream.iterate(
                        0, from -> from < operations.size(), from -> from + OPERATIONS_PER_CASE)
                .mapToObj(from -> operations.subList(from, Math.min(operations.size(), from + OPERATIONS_PER_CASE)));
        return DynamicTest.stream(
                groups, group -> group.stream().map(name).collect(Collectors.joining(", ")), group -> {
                    try (ScriptedConnections load = new ScriptedConnections(address)) {
                        for (T operation : group) {
                            opener.open(load, operation);
                        }
                        load.assertOthersProgress(fixture);
                    }
                });
    }

    /** Sends bytes on a connection of their own, and returns the start of the response in ISO 8859-1. */
    String sample(String upgrade, byte[] request) throws IOException {
        try (SocketChannel channel = SocketChannel.open(server)) {
            upgrade(channel, upgrade);
            channel.write(ByteBuffer.wrap(request));
            return readUntil(channel, upgrade.isEmpty() ? "\r\n" : "}");
        }
    }

    private void upgrade(SocketChannel channel, String request) throws IOException {
        if (!request.isEmpty()) {
            channel.write(StandardCharsets.US_ASCII.encode(request));
            readUntil(channel, "\r\n\r\n");
        }
    }

    private String readUntil(SocketChannel channel, String end) throws IOException {
        StringBuilder text = new StringBuilder();
        while (text.indexOf(end) < 0) {
            if (channel.read(discarded.clear()) < 0) {
                throw new EOFException("the server closed the connection after: " + text);
            }
            text.append(StandardCharsets.ISO_8859_1.decode(discarded.flip()));
        }
        return text.toString();
    }

    @Override
    public void close() throws IOException {
        for (SelectionKey key : selector.keys()) {
            key.channel().close();
        }
        selector.close();
    }

    private record Script(Queue<ByteBuffer> parts) {}

    private void transfer() {
        try {
            selector.select(this::transfer, SELECT_MILLIS);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void transfer(SelectionKey key) {
        SocketChannel channel = (SocketChannel) key.channel();
        Queue<ByteBuffer> parts = ((Script) key.attachment()).parts;
        boolean wasSending = !parts.isEmpty();
        try {
            if (key.isReadable() && channel.read(discarded.clear()) < 0) {
                key.interestOpsAnd(~SelectionKey.OP_READ);
            }
            if (wasSending && key.isWritable()) {
                write(channel, parts);
            }
        } catch (IOException closedByServer) {
            parts.clear();
            key.interestOps(0);
        }
        if (wasSending && parts.isEmpty()) {
            key.interestOpsAnd(~SelectionKey.OP_WRITE);
            unfinished--;
        }
    }

    private void write(SocketChannel channel, Queue<ByteBuffer> parts) throws IOException {
        ByteBuffer part = parts.element();
        int written = channel.write(part.slice(part.position(), Math.min(part.remaining(), BUFFER_BYTES)));
        lastWriteNanos = System.nanoTime();
        if (!part.position(part.position() + written).hasRemaining()) {
            parts.remove();
        }
    }
}
