/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.testkit.net.FaultProxy;
import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import org.apache.bookkeeper.proto.BookieServiceInfoFormat;
import org.apache.commons.io.FileUtils;
import org.apache.zookeeper.ZooKeeper;

/** An in-process ZooKeeper server with numbered bookies. Each bookie keeps its port and directory across restarts. */
final class BookieCluster {
    private final Path directory;
    private final TestZooKeeper server;
    private final ZooKeeper client;
    private final Map<Integer, BookieMember> running = new HashMap<>();
    private final Map<Integer, Integer> ports = new HashMap<>();
    private final Queue<String> failures = new ConcurrentLinkedQueue<>();

    BookieCluster(Path directory) throws IOException, InterruptedException {
        this.directory = directory;
        this.server = TestZooKeeper.start(directory.resolve("zookeeper"));
        this.client = new ZooKeeper(server.connectString(), 30_000, event -> {});
    }

    ZooKeeper zooKeeper() {
        return client;
    }

    LogOptions options(int write, int ack) {
        return LogOptions.of(server.connectString()).withQuorums(write, write, ack);
    }

    /** Returns the fatal errors reported by running bookies. */
    Queue<String> failures() {
        return failures;
    }

    Path disk(int bookie) {
        return directory.resolve("bookie-" + bookie);
    }

    String id(int bookie) throws IOException {
        return "bookie-" + Files.readString(disk(bookie).resolve("bookie-name")).strip();
    }

    BookieRecord record(int bookie) throws Exception {
        return BookieRecord.read(client, id(bookie)).orElseThrow();
    }

    void start(int... bookies) throws InterruptedException {
        for (int bookie : bookies) {
            start(bookie, "127.0.0.1", options -> options);
        }
    }

    void start(int bookie, String advertised, UnaryOperator<BookieOptions> edit) throws InterruptedException {
        int port = ports.computeIfAbsent(bookie, key -> TestPorts.next());
        BookieOptions options = new BookieOptions(
                disk(bookie), server.connectString(), InetAddress.getLoopbackAddress(), advertised, port);
        running.put(bookie, BookieMember.start(edit.apply(options), failures::add));
    }

    /** Rewrites a running bookie's registration, so that new clients connect through a proxy. */
    FaultProxy interpose(int bookie) throws Exception {
        FaultProxy proxy = FaultProxy.to(Objects.requireNonNull(ports.get(bookie)));
        BookieServiceInfoFormat registration = new BookieServiceInfoFormat();
        registration
                .addEndpoint()
                .setId("bookie")
                .setProtocol("bookie-rpc")
                .setHost("127.0.0.1")
                .setPort(proxy.port());
        client.setData("/ledgers/available/" + id(bookie), registration.toByteArray(), -1);
        return proxy;
    }

    void stop(int... bookies) {
        for (int bookie : bookies) {
            Objects.requireNonNull(running.remove(bookie)).close();
        }
    }

    void wipe(int bookie) throws IOException {
        FileUtils.deleteDirectory(disk(bookie).toFile());
    }

    void backUp(int bookie) throws IOException {
        FileUtils.copyDirectory(
                disk(bookie).toFile(), directory.resolve("backup-" + bookie).toFile());
    }

    void restore(int bookie) throws IOException {
        wipe(bookie);
        FileUtils.copyDirectory(
                directory.resolve("backup-" + bookie).toFile(), disk(bookie).toFile());
    }

    /** Opens a log, retrying while it is unavailable, as a partition host does. */
    static PartitionLog openWithRetry(TestLog logs, BookKeeperLogStore store) throws InterruptedException {
        while (true) {
            try {
                return logs.open(store);
            } catch (LogException e) {
                if (e.kind() != LogException.Kind.UNAVAILABLE) {
                    throw e;
                }
                TimeUnit.MILLISECONDS.sleep(100);
            }
        }
    }

    /** Polls until the condition holds or the test times out. */
    static void await(Callable<Boolean> condition) throws Exception {
        while (!condition.call()) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
    }

    void close() throws InterruptedException {
        running.values().parallelStream().forEach(BookieMember::close);
        client.close();
        server.close();
    }
}
