/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.BookieOptions;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.Server;
import io.headrace.server.StoredText;
import io.headrace.server.launch.Main;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.ServerTiming;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.process.ClusterSpec;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link ClusterSpec} in this process, operated through the command line. It has one ZooKeeper server. With the quorums
 * 1/1/1 it has one bookie, and otherwise a spare one, each in its own {@linkplain #zoneOf zone}.
 */
public final class InProcessCluster implements AutoCloseable {
    /** Starts quickly, and flushes almost immediately. */
    static final ClusterSpec SMALL = ClusterSpec.defaults()
            .withPartitions(2, 1)
            .withQuorums("1/1/1")
            .withoutHazelcast()
            .with("tier2-delay", "100ms");

    /** Stores even a few events in chunks, for tests that inspect or damage them. */
    static final ClusterSpec WITHOUT_INLINE_DATA = SMALL.with("tier2-inline-mib", "0");

    final Path tier2;

    /** Holds the ZooKeeper and bookie data. */
    final Path ensembleDirectory;

    private final Path directory;
    private final ClusterSpec spec;
    private final List<Server<ServerAddresses>> nodes = new ArrayList<>();
    private final List<Settings> nodeSettings = new ArrayList<>();
    private final List<BookieMember> bookies = new ArrayList<>();
    private @Nullable TestZooKeeper zooKeeper;
    private ServerTiming timing = ServerTiming.DEFAULT;

    /** The result of a command. {@code output} combines standard output and standard error. */
    record Result(int exitCode, String output) {}

    public InProcessCluster(Path directory, ClusterSpec spec) {
        this.spec = spec;
        this.directory = directory;
        this.tier2 = directory.resolve("tier2");
        this.ensembleDirectory = directory.resolve("ensemble");
    }

    /** Starts ZooKeeper and the bookies. */
    public void startEnsemble() throws InterruptedException {
        zooKeeper = TestZooKeeper.start(ensembleDirectory.resolve("zookeeper"));
        InetAddress host = InetAddress.getLoopbackAddress();
        int count = spec.ensembleSize() == 1 ? 1 : spec.ensembleSize() + 1;
        for (int i = 0; i < count; i++) {
            BookieOptions options = new BookieOptions(
                    ensembleDirectory.resolve("bookie-" + i),
                    zooKeeper(),
                    host,
                    host.getHostAddress(),
                    0,
                    Optional.empty(),
                    BookieOptions.DEFAULT_TIMEOUT,
                    count == 1 ? Optional.empty() : Optional.of(zoneOf(i)));
            bookies.add(BookieMember.start(options, reason -> {}));
        }
    }

    static String zoneOf(int bookie) {
        return "zone-" + bookie;
    }

    List<BookieMember> bookies() {
        return List.copyOf(bookies);
    }

    /** Sets the clock of the nodes that start afterwards. */
    public void setClock(InstantSource clock) {
        timing = timing.withClock(clock);
    }

    String zooKeeper() {
        return Objects.requireNonNull(zooKeeper).connectString();
    }

    /** @param overrides alternating setting names and values */
    public ServerAddresses startNode(String... overrides) {
        String id = "node-" + nodes.size();
        Map<String, String> options = spec.nodeSettings(id, directory, zooKeeper());
        for (int i = 0; i < overrides.length; i += 2) {
            options.put(overrides[i], overrides[i + 1]);
        }
        Settings settings = Settings.resolve(options, Map.of(), null).withTiming(timing);
        Server<ServerAddresses> node = ClusterNode.start(settings);
        nodes.add(node);
        nodeSettings.add(settings);
        return node.addresses();
    }

    /** Stops a node gracefully, and starts it with the same settings. */
    public void restartNode(int node) {
        nodes.get(node).stop();
        nodes.set(node, ClusterNode.start(nodeSettings.get(node)));
    }

    /** Returns the addresses of the running nodes. */
    public List<ServerAddresses> nodes() {
        return nodes.stream().map(Server::addresses).toList();
    }

    /** Returns the data directories of the running nodes. */
    public List<Path> dataDirectories() {
        return nodeSettings.stream().map(node -> node.get(Settings.DATA)).toList();
    }

    ServerAddresses firstNode() {
        return nodes.get(0).addresses();
    }

    /** Makes the log of a partition unusable. */
    void corruptLogDescriptor(String partition) throws IOException, InterruptedException, KeeperException {
        ZooKeeper client = new ZooKeeper(zooKeeper(), 60_000, event -> {});
        try {
            client.setData("/headrace/logs/" + partition, new byte[64], -1);
        } finally {
            client.close();
        }
    }

    /** Moves all partitions to a new node first: unlike a shutdown, a move waits for its checkpoints without a time limit. */
    void checkpointAndStopNodes() {
        checkpoint();
        stopNodes();
    }

    /** Moves all partitions to a new node that delays its flushes. */
    void checkpoint() {
        int running = nodes.size();
        startNode("tier2-delay", "1h");
        for (int i = 0; i < running; i++) {
            expect(0, "cluster drain node-" + i);
        }
        expect(0, "cluster rebalance");
    }

    /** Stops the nodes during a storage outage, so that unflushed events stay in the log. */
    void stopNodesWithoutFlush() throws IOException {
        Path unmounted = Files.move(tier2, directory.resolve("unmounted"));
        stopNodes();
        Files.move(unmounted, tier2);
    }

    /** Lets the nodes that start from now on complete their final flush, however slow the machine is. */
    void removeFlushTimeout() {
        timing = timing.withFlushTimeout(Duration.ofSeconds(HANG_SECONDS));
    }

    void stopNodes() {
        nodes.forEach(Server::stop);
        nodes.clear();
        nodeSettings.clear();
    }

    /** Runs a command whose arguments are separated by spaces. */
    Result run(String command, String input) {
        Map<String, String> environment = new HashMap<>(Map.of("HEADRACE_ZOOKEEPER", zooKeeper()));
        if (!nodes.isEmpty()) {
            environment.put("HEADRACE_CONTROLLER", nodes.get(0).addresses().controller());
            environment.put("HEADRACE_HTTP", nodes.get(0).addresses().http());
        }
        return run(environment, command, input);
    }

    static Result run(Map<String, String> environment, String command, String input) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        int exitCode = new Main(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), out, out, environment)
                .run(command.split(" ", -1));
        return new Result(exitCode, output.toString(StandardCharsets.UTF_8));
    }

    /** Runs a command, asserts its exit code and returns its output. */
    String expect(int exitCode, String command) {
        Result result = run(command, "");
        assertThat(result.exitCode()).as("%s: %s", command, result.output()).isEqualTo(exitCode);
        return result.output();
    }

    /** Repeats a command until its output contains the text. */
    Result awaitOutput(String command, String text) {
        return eventually(
                command + " prints " + text,
                () -> run(command, ""),
                result -> result.output().contains(text));
    }

    void createStream(String stream) {
        expect(0, "scope create --if-absent " + stream.substring(0, stream.indexOf('/')));
        expect(0, "stream create --format values " + stream);
    }

    /** Returns the events {@code from} (inclusive) to {@code to} (exclusive), one per line. */
    static String events(int from, int to) {
        return IntStream.range(from, to).mapToObj(i -> "event-" + i + "\n").collect(Collectors.joining());
    }

    void write(String stream, int from, int to) {
        Result result = run("write " + stream, events(from, to));
        assertThat(result.exitCode()).as(result.output()).isZero();
    }

    /** Writes events to a stream with one segment, and waits until they are in long-term storage. */
    void writeAndFlush(String stream, int from, int to) throws IOException, InterruptedException {
        write(stream, from, to);
        while (!isInChunk("event-" + (to - 1))) {
            TimeUnit.MILLISECONDS.sleep(50);
        }
        awaitOutput("tier --output json", "\"logBytes\":0,");
    }

    boolean isInChunk(String text) throws IOException {
        try {
            for (Path file : DirectoryTrees.files(tier2)) {
                if (StoredText.isIn(file, text)) {
                    return true;
                }
            }
            return false;
        } catch (NoSuchFileException | UncheckedIOException deletedConcurrently) {
            return isInChunk(text);
        }
    }

    /** Stops the nodes, the bookies and ZooKeeper. They can be restarted. */
    void stop() {
        stopNodes();
        bookies.forEach(BookieMember::close);
        bookies.clear();
        if (zooKeeper != null) {
            zooKeeper.close();
            zooKeeper = null;
        }
    }

    @Override
    public void close() {
        stop();
    }
}
