/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.ServerProcess;
import io.headrace.server.SmallDisk;
import io.headrace.server.cluster.Link.Line;
import io.headrace.server.cluster.Party.Kind;
import io.headrace.server.cluster.Workload.Work;
import io.headrace.testkit.net.TestPorts;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;

/** A local multi-process cluster: three ZooKeeper servers, three nodes, bookies, and optionally HDFS. */
final class TestCluster implements AutoCloseable {
    private static final List<String> PORT_OPTIONS =
            List.of("--controller-port", "--store-port", "--http-port", "--bus-port");

    private static final List<String> SHORT_SESSIONS = List.of("--session-timeout", "4s");

    private static final int CONTROLLER = 0;
    private static final int HTTP = 2;

    static final int DISK_MIB = 1_024;
    private static final long REPLICATION_POLL_MILLIS = 1_000;

    private static final int CONNECT_MILLIS = 6_000;

    /** Makes both the JDK and Vert.x resolve host names only through the file from {@link Network#hosts}. */
    private static final String JAVA_OPTIONS = "-Xms64m -Xmx512m -Dvertx.disableDnsResolver=true -Djdk.net.hosts.file=";

    private final Path directory;
    private final Network network;
    private final ClusterSetup setup;
    private final SharedStorage storage;
    private final HealthProbe health;
    private final Map<Party, SmallDisk> disks = new HashMap<>();
    private final Map<Party, List<Integer>> portsOf;
    private @Nullable ClusterAdmin admin;
    private @Nullable BookKeeperMetadata ledgers;
    private final Map<Party, ServerProcess> processes = new TreeMap<>((one, other) -> one.index() - other.index());

    private TestCluster(Path directory, Network network, ClusterSetup setup) throws Exception {
        this.directory = directory;
        this.network = network;
        this.setup = setup;
        portsOf = setup.parties().stream().collect(Collectors.toMap(party -> party, party -> ports(party.kind())));
        health = new HealthProbe(gateways());
        storage = SharedStorage.start(setup.storage(), directory);
    }

    private List<Integer> ports(Kind kind) {
        int count =
                switch (kind) {
                    case ZOOKEEPER -> 3;
                    case BOOKIE -> 1;
                    case NODE -> PORT_OPTIONS.size();
                };
        List<Integer> chosen = new ArrayList<>();
        for (int i = 0; i < count; i++) {
            chosen.add(TestPorts.next());
        }
        return chosen;
    }

    /** Starts a cluster with short node sessions and blocks until it is ready. */
    static TestCluster start(Path directory) throws Exception {
        return start(directory, Network.ofLinks(), SHORT_SESSIONS, Party.OF_A_KIND);
    }

    /**
     * Starts a cluster and blocks until it is ready.
     *
     * @param settingsOfNodes options for {@code headrace server}
     * @param nodes the number of nodes to start; the rest can be started later
     */
    static TestCluster start(Path directory, Network network, List<String> settingsOfNodes, int nodes)
            throws Exception {
        return start(
                directory,
                network,
                new ClusterSetup("2/2/2", SharedStorage.Type.FILES, false, settingsOfNodes, List.of()),
                nodes);
    }

    static TestCluster start(Path directory, Network network, ClusterSetup setup, int nodes) throws Exception {
        TestCluster cluster = new TestCluster(directory, network, setup);
        try {
            if (setup.smallDisks()) {
                for (Party party : setup.parties()) {
                    cluster.disks.put(party, SmallDisk.mount(directory.resolve(party.host()), DISK_MIB));
                }
            }
            cluster.openLinks();
            cluster.startAll(Party.all(Kind.ZOOKEEPER).toList());
            cluster.startAll(cluster.parties(Kind.BOOKIE));
            cluster.startAll(Party.all(Kind.NODE).limit(nodes).toList());
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private void openLinks() throws Exception {
        for (Party to : setup.parties()) {
            for (Party from : setup.parties()) {
                switch (to.kind()) {
                    case ZOOKEEPER -> {
                        if (from.kind() == Kind.ZOOKEEPER) {
                            network.open(from, to, Line.QUORUM, port(to, 1));
                            network.open(from, to, Line.QUORUM, port(to, 2));
                        } else {
                            network.open(from, to, Line.ZOOKEEPER, port(to, 0));
                        }
                    }
                    case BOOKIE -> {
                        if (from.kind() != Kind.ZOOKEEPER) {
                            network.open(from, to, Line.BOOKIE, port(to, 0));
                        }
                    }
                    case NODE -> {
                        if (from.kind() == Kind.NODE) {
                            // A gateway is also a client of the other nodes.
                            for (int i = 0; i < PORT_OPTIONS.size(); i++) {
                                network.open(from, to, Line.BUS, port(to, i));
                            }
                        }
                    }
                }
            }
        }
    }

    private void startAll(List<Party> parties) throws Exception {
        for (Party party : parties) {
            begin(party);
        }
        for (Party party : parties) {
            awaitServing(party);
        }
    }

    List<Party> parties(Kind kind) {
        return setup.parties().stream().filter(party -> party.kind() == kind).toList();
    }

    Path directory() {
        return directory;
    }

    Path dataDirectory(Party party) {
        return directory.resolve(party.host()).resolve("data");
    }

    SmallDisk disk(Party party) {
        return Objects.requireNonNull(disks.get(party), "the cluster has no small disks");
    }

    SharedStorage storage() {
        return storage;
    }

    HealthProbe health() {
        return health;
    }

    /** Kills processes and restarts them with empty directories. */
    void crashAndWipe(List<Party> victims) throws Exception {
        victims.forEach(victim -> process(victim).kill());
        for (Party victim : victims) {
            DirectoryTrees.delete(dataDirectory(victim));
        }
        startAll(victims);
    }

    /** Suspends all nodes during an action and until their sessions expire. Every partition is then recovered, with empty caches. */
    void failOverAfter(Work action) throws Exception {
        for (Party node : parties(Kind.NODE)) {
            process(node).signal("STOP");
        }
        action.run();
        awaitView("all sessions have expired", view -> view.nodes().isEmpty());
        List<Party> survivors = parties(Kind.NODE).stream()
                .filter(node -> process(node).isAlive())
                .toList();
        for (Party node : survivors) {
            process(node).signal("CONT");
        }
        for (Party node : survivors) {
            awaitServing(node);
        }
    }

    /** Waits until all bookies are writable, all ledgers have their replicas, and no node reports a problem. */
    void awaitHealed() throws InterruptedException {
        awaitReplication(report -> {
            assertAllRunning();
            return report.isHealthy() && areAllWritable(report);
        });
        health.awaitHealthy();
    }

    BookKeeperMetadata ledgers() throws Exception {
        if (ledgers == null) {
            ledgers = BookKeeperMetadata.connect(LogOptions.of(zooKeeper()));
        }
        return ledgers;
    }

    boolean areAllWritable(ReplicationReport report) {
        return report.writable().size() == parties(Kind.BOOKIE).size();
    }

    void awaitReplication(Predicate<ReplicationReport> expected) {
        AtomicReference<Object> last = new AtomicReference<>();
        eventually(last, () -> {
            try {
                ReplicationReport report = ReplicationReport.read(ledgers());
                last.set(report);
                if (expected.test(report)) {
                    return true;
                }
            } catch (IOException | KeeperException e) {
                last.set(e);
            }
            TimeUnit.MILLISECONDS.sleep(REPLICATION_POLL_MILLIS);
            return false;
        });
    }

    /** No process may exit because of a fault in another. */
    void assertAllRunning() {
        processes.forEach((party, process) ->
                assertThat(process.isAlive()).as("%s is running", party).isTrue());
    }

    Network network() {
        return network;
    }

    ServerProcess process(Party party) {
        ServerProcess process = processes.get(party);
        if (process == null) {
            throw new IllegalStateException(party + " has not been started");
        }
        return process;
    }

    /** Starts a stopped process and blocks until it is serving. */
    void start(Party party) throws Exception {
        begin(party);
        awaitServing(party);
    }

    /** Starts a stopped process without waiting for it. */
    void begin(Party party) throws IOException {
        List<String> arguments =
                switch (party.kind()) {
                    case ZOOKEEPER -> zooKeeper(party);
                    case BOOKIE ->
                        Stream.concat(bookie(party).stream(), setup.bookieOptions().stream())
                                .toList();
                    case NODE -> node(party);
                };
        String options = JAVA_OPTIONS + network.hosts(party, setup.parties(), directory);
        Path logs = Files.createDirectories(directory.resolve("logs").resolve(party.host()));
        processes.put(party, ServerProcess.start(options, logs, arguments.toArray(new String[0])));
    }

    private List<String> zooKeeper(Party member) {
        String servers = Party.all(Kind.ZOOKEEPER)
                .map(other -> other.number() + 1 + "=" + network.address(member, other) + ":" + port(other, 1) + ":"
                        + port(other, 2))
                .collect(Collectors.joining(","));
        return List.of(
                "zookeeper",
                "--data",
                data(member),
                "--port",
                Integer.toString(port(member, 0)),
                "--id",
                Integer.toString(member.number() + 1),
                "--servers",
                servers);
    }

    private List<String> bookie(Party bookie) {
        return List.of(
                "bookie",
                "--data",
                data(bookie),
                "--zookeeper",
                zooKeeperFor(bookie),
                "--advertised-host",
                bookie.host(),
                "--port",
                Integer.toString(port(bookie, 0)));
    }

    private List<String> node(Party node) {
        List<String> arguments = new ArrayList<>(List.of(
                "server",
                "--data",
                data(node),
                "--node",
                node.host(),
                "--zookeeper",
                zooKeeperFor(node),
                "--advertised-host",
                node.host(),
                "--tier2",
                tier2(),
                "--bookies",
                setup.quorums()));
        for (int i = 0; i < PORT_OPTIONS.size(); i++) {
            arguments.add(PORT_OPTIONS.get(i));
            arguments.add(Integer.toString(port(node, i)));
        }
        arguments.addAll(setup.nodeOptions());
        return arguments;
    }

    private String data(Party party) {
        return dataDirectory(party).toString();
    }

    private String tier2() {
        return storage.address().toString();
    }

    private int port(Party party, int index) {
        return Objects.requireNonNull(portsOf.get(party)).get(index);
    }

    private String zooKeeperFor(Party party) {
        return Party.all(Kind.ZOOKEEPER)
                .map(member -> network.address(party, member) + ":" + port(member, 0))
                .collect(Collectors.joining(","));
    }

    /** Returns the ZooKeeper connect string for the test process. */
    private String zooKeeper() {
        return Party.all(Kind.ZOOKEEPER)
                .map(member -> "127.0.0.1:" + port(member, 0))
                .collect(Collectors.joining(","));
    }

    /** Waits until a process is ready and has joined the cluster. */
    void awaitServing(Party party) throws Exception {
        process(party).awaitReadyLine();
        switch (party.kind()) {
            case ZOOKEEPER -> eventually(party + " has joined the ensemble", () -> hasJoined(party));
            case BOOKIE -> {}
            case NODE ->
                awaitView(party + " is registered", view -> view.nodes().containsKey(party.host()));
        }
    }

    /** Returns whether a ZooKeeper server is a leader or follower. */
    private boolean hasJoined(Party member) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getLoopbackAddress(), port(member, 0)), 1_000);
            socket.setSoTimeout(1_000);
            socket.getOutputStream().write("srvr".getBytes(StandardCharsets.US_ASCII));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.US_ASCII).contains("Mode:");
        } catch (IOException e) {
            return false;
        }
    }

    /** Waits until a node has left the cluster view. */
    void awaitGone(Party node) throws Exception {
        awaitView(node + " has left the cluster", view -> !view.nodes().containsKey(node.host()));
    }

    /** Waits until the cluster view in ZooKeeper satisfies the predicate. */
    void awaitView(String what, Predicate<ClusterView> expected) throws Exception {
        eventually(what, () -> {
            try {
                ClusterAdmin connected = admin;
                if (connected == null) {
                    connected = ClusterAdmin.connect(zooKeeper(), CONNECT_MILLIS);
                    admin = connected;
                }
                return expected.test(connected.view());
            } catch (ClusterException e) {
                forgetAdmin(); // the connected ZooKeeper server has stopped
                return false;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    private void forgetAdmin() {
        if (admin != null) {
            admin.close();
            admin = null;
        }
    }

    /** Runs {@code headrace cluster} with the given arguments and returns its output. */
    String command(String... arguments) throws Exception {
        List<String> all = new ArrayList<>(List.of("cluster"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--zookeeper", zooKeeper()));
        try (ServerProcess process = ServerProcess.start(directory, all.toArray(new String[0]))) {
            assertThat(process.awaitEnd()).as(process.toString()).isZero();
            return process.output();
        }
    }

    /** Starts a node, asserts that startup fails, and returns its error output. */
    String refused(String... arguments) throws Exception {
        List<String> all = new ArrayList<>(List.of(
                "server",
                "--data",
                directory.resolve("refused").toString(),
                "--zookeeper",
                zooKeeper(),
                "--tier2",
                tier2()));
        PORT_OPTIONS.forEach(option -> all.addAll(List.of(option, "0")));
        all.addAll(List.of(arguments));
        try (ServerProcess process = ServerProcess.start(directory, all.toArray(new String[0]))) {
            assertThat(process.awaitEnd()).as(process.toString()).isEqualTo(1);
            return String.join("\n", process.errorLines());
        }
    }

    /** Creates a client for all controllers, with a deadline that outlasts any fault. */
    HeadraceClient connect() {
        return connect(Duration.ofMinutes(2));
    }

    HeadraceClient connect(Duration deadline) {
        return HeadraceClient.connect(
                ClientOptions.of(controllers().toArray(URI[]::new)).withDeadline(deadline));
    }

    List<URI> controllers() {
        return nodeAddresses("tcp", CONTROLLER);
    }

    List<URI> gateways() {
        return nodeAddresses("http", HTTP);
    }

    private List<URI> nodeAddresses(String scheme, int portIndex) {
        return Party.all(Kind.NODE)
                .map(node -> URI.create(scheme + "://127.0.0.1:" + port(node, portIndex)))
                .toList();
    }

    @Override
    public void close() throws IOException {
        forgetAdmin();
        if (ledgers != null) {
            ledgers.close();
        }
        processes.values().forEach(ServerProcess::close);
        storage.close();
        for (SmallDisk disk : disks.values()) {
            disk.close();
        }
        network.close();
    }
}
