/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.testkit.disk.SmallDisk;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.cluster.ProxyLink.TrafficType;
import io.headrace.server.cluster.TestMember.Kind;
import io.headrace.server.cluster.Workload.Work;
import io.headrace.server.health.PendingMoves;
import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import io.headrace.verticles.zookeeper.SessionFile;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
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
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;

/** A local multi-process cluster: three machines or separate roles, and optionally HDFS. */
final class TestCluster implements AutoCloseable {
    private static final List<String> PORT_OPTIONS =
            ClusterSpec.PORTS.stream().map(port -> "--" + port).toList();

    private static final int CONTROLLER = 0;
    private static final int HTTP = 2;
    private static final int HAZELCAST = 4;

    static final int DISK_MIB = 1_024;
    private static final long REPLICATION_POLL_MILLIS = 1_000;

    private static final long VIEW_POLL_MILLIS = 200;
    private static final int CONNECT_MILLIS = 6_000;

    /** Makes both the JDK and Vert.x resolve host names only through the file from {@link TestClusterNetwork#writeHostsFile}. */
    private static final String JAVA_OPTIONS = "-Xms64m -Xmx512m -Dvertx.disableDnsResolver=true -Djdk.net.hosts.file=";

    private final Path directory;
    private final TestClusterNetwork network;
    private final ClusterSetup setup;
    private final SharedStorage storage;
    private final HealthProbe health;
    private final Set<List<Object>> links = new HashSet<>();
    private final Map<TestMember, SmallDisk> disks = new HashMap<>();
    private final Map<TestMember, List<Integer>> portsByMember;
    private @Nullable ClusterAdmin admin;
    private @Nullable BookKeeperMetadata ledgers;
    private final Map<TestMember, ServerProcess> processes = new TreeMap<>((one, other) -> one.index() - other.index());

    private TestCluster(Path directory, TestClusterNetwork network, ClusterSetup setup) throws Exception {
        this.directory = directory;
        this.network = network;
        this.setup = setup;
        portsByMember =
                setup.members().stream().collect(Collectors.toMap(member -> member, member -> ports(member.kind())));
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

    /** Starts all members of a cluster and blocks until it is ready. */
    static TestCluster start(Path directory, TestClusterNetwork network, ClusterSetup setup) throws Exception {
        return start(directory, network, setup, setup.nodes());
    }

    /** Starts a cluster with only its first {@code nodes} nodes; the rest can be started later. */
    static TestCluster start(Path directory, TestClusterNetwork network, ClusterSetup setup, int nodes)
            throws Exception {
        TestCluster cluster = new TestCluster(directory, network, setup);
        try {
            if (setup.smallDisks()) {
                for (TestMember member : setup.processes()) {
                    cluster.disks.put(member, SmallDisk.mount(directory.resolve(member.host()), DISK_MIB));
                }
            }
            cluster.openLinks();
            if (setup.separatesRoles()) {
                cluster.startAll(TestMember.all(Kind.ZOOKEEPER).toList());
                cluster.startAll(cluster.members(Kind.BOOKIE));
            }
            cluster.startAll(TestMember.all(Kind.NODE).limit(nodes).toList());
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    private void openLinks() throws Exception {
        for (TestMember to : setup.members()) {
            for (TestMember from : setup.members()) {
                switch (to.kind()) {
                    case ZOOKEEPER -> {
                        if (from.kind() == Kind.ZOOKEEPER) {
                            open(from, to, TrafficType.QUORUM, port(to, 1));
                            open(from, to, TrafficType.QUORUM, port(to, 2));
                        } else {
                            open(from, to, TrafficType.ZOOKEEPER, port(to, 0));
                        }
                    }
                    case BOOKIE -> {
                        if (from.kind() != Kind.ZOOKEEPER) {
                            open(from, to, TrafficType.BOOKIE, port(to, 0));
                        }
                    }
                    case NODE -> {
                        if (from.kind() == Kind.NODE) {
                            // A gateway is also a client of the other nodes.
                            for (int i = 0; i < PORT_OPTIONS.size(); i++) {
                                open(from, to, i == HAZELCAST ? TrafficType.HAZELCAST : TrafficType.BUS, port(to, i));
                            }
                        }
                    }
                }
            }
        }
    }

    private void open(TestMember from, TestMember to, TrafficType type, int port) {
        // The servers of one process share a link.
        if (links.add(List.of(processOf(from), port))) {
            network.open(processOf(from), processOf(to), type, port);
        }
    }

    private void startAll(List<TestMember> members) throws Exception {
        for (TestMember member : members) {
            launch(member);
        }
        for (TestMember member : members) {
            awaitServing(member);
        }
    }

    List<TestMember> members(Kind kind) {
        return setup.members().stream().filter(member -> member.kind() == kind).toList();
    }

    Path directory() {
        return directory;
    }

    /** See {@link ClusterSetup#processOf}. */
    TestMember processOf(TestMember member) {
        return setup.processOf(member);
    }

    /** Returns the subdirectory of one server. */
    Path dataDirectory(TestMember member) {
        return Path.of(data(member), member.kind().name().toLowerCase(Locale.ROOT));
    }

    Path logDirectory(TestMember member) {
        return directory.resolve("logs").resolve(processOf(member).host());
    }

    SmallDisk disk(TestMember member) {
        return Objects.requireNonNull(disks.get(processOf(member)), "the cluster has no small disks");
    }

    SharedStorage storage() {
        return storage;
    }

    HealthProbe health() {
        return health;
    }

    /** Kills processes and restarts them with empty directories. */
    void crashAndWipe(List<TestMember> victims) throws Exception {
        victims.forEach(victim -> process(victim).kill());
        for (TestMember victim : victims) {
            DirectoryTrees.delete(dataDirectory(victim));
        }
        startAll(victims);
    }

    /**
     * Suspends all nodes during an action and until their sessions expire. Every partition is then recovered, with empty caches.
     * Nodes that share their processes with ZooKeeper are killed instead.
     */
    void failOverAfter(Work action) throws Exception {
        for (TestMember node : members(Kind.NODE)) {
            process(node).signal("STOP");
        }
        action.run();
        if (!setup.separatesRoles()) {
            processes.values().forEach(ServerProcess::kill);
            startAll(members(Kind.NODE));
            return;
        }
        awaitView("all sessions have expired", view -> view.nodes().isEmpty());
        List<TestMember> survivors = members(Kind.NODE).stream()
                .filter(node -> process(node).isAlive())
                .toList();
        for (TestMember node : survivors) {
            process(node).signal("CONT");
        }
        for (TestMember node : survivors) {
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
        return report.writable().size() == members(Kind.BOOKIE).size();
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
        processes.forEach((member, process) ->
                assertThat(process.isAlive()).as("%s is running", member).isTrue());
    }

    TestClusterNetwork network() {
        return network;
    }

    ServerProcess process(TestMember member) {
        ServerProcess process = processes.get(processOf(member));
        if (process == null) {
            throw new IllegalStateException(member + " has not been started");
        }
        return process;
    }

    /** Starts a stopped process and blocks until it is serving. */
    void start(TestMember member) throws Exception {
        launch(member);
        awaitServing(member);
    }

    /** Starts a stopped process without waiting for it. */
    void launch(TestMember member) throws IOException {
        TestMember process = processOf(member);
        Map<String, String> settings = new HashMap<>(setup.spec().deviations());
        settings.putAll(Map.of("data", data(process), "advertised-host", process.host(), "tier2", tier2()));
        if (setup.separatesRoles()) {
            settings.put("roles", process.kind().name().toLowerCase(Locale.ROOT));
        }
        if (setup.separatesRoles() && process.kind() != Kind.ZOOKEEPER) {
            settings.put("zookeeper", zooKeeperFor(process));
        } else {
            int id = process.number() < TestMember.COUNT_PER_KIND ? process.number() + 1 : 0;
            settings.putAll(Map.of("members", memberList(), "member-id", Integer.toString(id), "host", "127.0.0.1"));
        }
        if (process.kind() == Kind.NODE) {
            settings.put("node", process.host());
            for (int i = 0; i < ClusterSpec.PORTS.size(); i++) {
                settings.put(ClusterSpec.PORTS.get(i), Integer.toString(port(process, i)));
            }
        }
        TestMember bookie = TestMember.bookie(process.number());
        if (processOf(bookie).equals(process)) {
            settings.putAll(Map.of("bookie-port", Integer.toString(port(bookie, 0)), "bookie-http-port", "0"));
        }
        List<String> arguments = new ArrayList<>(List.of("server"));
        arguments.addAll(ClusterSpec.toOptions(settings));
        String options = JAVA_OPTIONS + network.writeHostsFile(process, setup.processes(), directory) + " "
                + setup.javaOptions();
        Path logs = Files.createDirectories(logDirectory(process));
        processes.put(process, ServerProcess.start(options, logs, arguments.toArray(new String[0])));
    }

    private String memberList() {
        return TestMember.all(Kind.ZOOKEEPER)
                .map(server -> processOf(server).host() + ":" + port(server, 0) + ":" + port(server, 1) + ":"
                        + port(server, 2))
                .collect(Collectors.joining(","));
    }

    private String data(TestMember member) {
        return directory.resolve(processOf(member).host()).resolve("data").toString();
    }

    private String tier2() {
        return storage.address().toString();
    }

    private int port(TestMember member, int index) {
        return Objects.requireNonNull(portsByMember.get(member)).get(index);
    }

    private String zooKeeperFor(TestMember member) {
        return TestMember.all(Kind.ZOOKEEPER)
                .map(server -> network.address(member, processOf(server)) + ":" + port(server, 0))
                .collect(Collectors.joining(","));
    }

    /** Returns the ZooKeeper connect string for the test process. */
    private String zooKeeper() {
        return TestMember.all(Kind.ZOOKEEPER)
                .map(member -> "127.0.0.1:" + port(member, 0))
                .collect(Collectors.joining(","));
    }

    /** Waits until a process is ready and has joined the cluster. */
    void awaitServing(TestMember member) throws Exception {
        process(member).awaitReady();
        switch (member.kind()) {
            case ZOOKEEPER -> eventually(member + " has joined the ensemble", () -> hasJoined(member));
            case BOOKIE -> {}
            case NODE ->
                awaitView(member + " is registered", view -> view.nodes().containsKey(member.host()));
        }
    }

    /** Returns whether a ZooKeeper server is a leader or follower. */
    private boolean hasJoined(TestMember member) {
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
    void awaitDeregistered(TestMember node) throws Exception {
        awaitView(node + " has left the cluster", view -> !view.nodes().containsKey(node.host()));
    }

    /** Evicts a node as its peers would, and waits until it has lost its registration. */
    void evict(TestMember node) throws Exception {
        AtomicLong incarnation = new AtomicLong();
        awaitView(node + " is registered", view -> {
            incarnation.set(view.incarnationOf(node.host()));
            return view.nodes().containsKey(node.host());
        });
        try (ZooKeeperRegistry peer = ZooKeeperRegistry.start(
                zooKeeper(), CONNECT_MILLIS, new SessionFile(directory.resolve("evictor"), "lock"))) {
            awaitView(node + " is evicted", view -> {
                peer.evict(node.host(), incarnation.get());
                return view.incarnationOf(node.host()) != incarnation.get();
            });
        }
    }

    /** Waits until the cluster view in ZooKeeper satisfies the predicate. */
    void awaitView(String description, Predicate<ClusterView> expected) throws Exception {
        eventually(description, () -> {
            try {
                ClusterAdmin connected = admin;
                if (connected == null) {
                    connected = ClusterAdmin.connect(zooKeeper(), CONNECT_MILLIS);
                    admin = connected;
                }
                if (expected.test(connected.view())) {
                    return true;
                }
                TimeUnit.MILLISECONDS.sleep(VIEW_POLL_MILLIS);
                return false;
            } catch (ClusterException e) {
                closeAdmin(); // the connected ZooKeeper server has stopped
                return false;
            } catch (InterruptedException e) {
                throw new IllegalStateException(e);
            }
        });
    }

    /** Waits until all partitions are on their assigned nodes, and exactly {@code nodes} nodes own any. */
    void awaitBalanced(int nodes) throws Exception {
        ClusterMetadata layout;
        try (ClusterAdmin reader = ClusterAdmin.connect(zooKeeper(), CONNECT_MILLIS)) {
            layout = reader.metadata().orElseThrow();
        }
        awaitView(
                "partitions are balanced over " + nodes + " nodes",
                view -> Set.copyOf(view.owners().values()).size() == nodes
                        && PendingMoves.of(layout.segmentsPartitions(), layout.streamsPartitions(), view)
                                .isEmpty());
    }

    private void closeAdmin() {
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
            assertThat(process.awaitExit()).as(process.toString()).isZero();
            return process.output();
        }
    }

    /** Starts a node, asserts that startup fails, and returns its error output. */
    String startExpectingFailure(String... arguments) throws Exception {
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
            assertThat(process.awaitExit()).as(process.toString()).isEqualTo(1);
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
        return TestMember.all(Kind.NODE)
                .map(node -> URI.create(scheme + "://127.0.0.1:" + port(node, portIndex)))
                .toList();
    }

    @Override
    public void close() throws IOException {
        closeAdmin();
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
