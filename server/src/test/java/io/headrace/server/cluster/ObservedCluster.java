/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.persistence.bookkeeper.BookKeeperMetadata;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.persistence.tls.ZooKeeperSslContextSupplier;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.cluster.Workload.Work;
import io.headrace.server.health.ClusterProblems;
import io.headrace.server.health.PendingMoves;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterNetwork;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ProcessCluster;
import io.headrace.testkit.process.TestMember;
import io.headrace.testkit.process.TestMember.Kind;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.ClusterView;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import io.headrace.verticles.zookeeper.SessionFile;
import io.headrace.verticles.zookeeper.ZooKeeperRegistry;
import java.io.IOException;
import java.io.UncheckedIOException;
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
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Predicate;
import org.apache.zookeeper.KeeperException;
import org.jspecify.annotations.Nullable;

/** Adds long-term storage to a {@link ProcessCluster}, and observes the cluster through ZooKeeper and its health endpoints. */
final class ObservedCluster extends ProcessCluster {
    static final int DISK_MIB = 1_024;

    private static final long REPLICATION_POLL_MILLIS = 1_000;
    private static final long VIEW_POLL_MILLIS = 200;
    private static final int CONNECT_MILLIS = 6_000;

    private final Path directory;
    private final ClusterNetwork network;
    private final SharedStorage storage;
    private final HealthProbe health;
    private final Optional<ProcessCertificate> certificate;
    private final Map<TestMember, SmallDisk> disks = new HashMap<>();
    private @Nullable ClusterAdmin admin;
    private @Nullable BookKeeperMetadata ledgers;

    interface Query<T> {
        T run(ClusterAdmin admin) throws InterruptedException;
    }

    private ObservedCluster(Path directory, ClusterNetwork network, ClusterSetup setup, SharedStorage storage)
            throws IOException {
        super(
                setup.spec().with("tier2", storage.address().toString()),
                setup.layout(),
                network,
                setup.javaOptions(),
                directory,
                Files.createDirectories(directory.resolve("logs")));
        this.directory = directory;
        this.network = network;
        this.storage = storage;
        certificate = Optional.ofNullable(setup.spec().deviations().get("cluster-certificate"))
                .map(file -> new ProcessCertificate(Path.of(file), Path.of(file).resolveSibling("authority.pem")));
        certificate.ifPresent(ProcessCertificate::enableForZooKeeperClients);
        health = new HealthProbe(gateways());
    }

    /** Starts a cluster and blocks until it is ready. The cluster closes the network. */
    static ObservedCluster start(Path directory, ClusterNetwork network, ClusterSetup setup) throws Exception {
        return start(directory, network, setup, setup.layout().processes().size());
    }

    /** Starts only the first {@code count} processes; the rest can be started later. */
    static ObservedCluster start(Path directory, ClusterNetwork network, ClusterSetup setup, int count)
            throws Exception {
        SharedStorage storage = network instanceof NamespaceNetwork namespaces
                ? namespaces.startStorage(setup.storage())
                : SharedStorage.start(setup.storage(), directory);
        ObservedCluster cluster = new ObservedCluster(directory, network, setup, storage);
        try {
            for (TestMember process : setup.layout().processes()) {
                Path disk = directory.resolve(process.host());
                cluster.settingsOf(process).put("data", disk.resolve("data").toString());
                if (setup.smallDisks()) {
                    cluster.disks.put(process, SmallDisk.mount(disk, DISK_MIB));
                }
            }
            network.connect(cluster);
            cluster.start(setup.layout().processes().subList(0, count));
            return cluster;
        } catch (Exception | AssertionError e) {
            cluster.close();
            throw e;
        }
    }

    List<TestMember> members(Kind kind) {
        return layout().members(kind);
    }

    Path directory() {
        return directory;
    }

    /** Returns the subdirectory of one server. */
    Path dataDirectory(TestMember member) {
        return Path.of(
                Objects.requireNonNull(settingsOf(member).get("data")),
                member.kind().role());
    }

    SmallDisk disk(TestMember member) {
        return Objects.requireNonNull(disks.get(layout().processOf(member)), "the cluster has no small disks");
    }

    SharedStorage storage() {
        return storage;
    }

    /** Returns the CA certificate, if the cluster uses TLS. */
    Optional<Path> authority() {
        return certificate.map(ProcessCertificate::caFile);
    }

    HealthProbe health() {
        return health;
    }

    ClusterNetwork network() {
        return network;
    }

    ProxyNetwork proxies() {
        assertThat(network).as("the network that this fault needs").isInstanceOf(ProxyNetwork.class);
        return (ProxyNetwork) network;
    }

    /** Kills processes and restarts them with empty directories. */
    void crashAndWipe(List<TestMember> victims) throws Exception {
        victims.forEach(victim -> process(victim).kill());
        for (TestMember victim : victims) {
            DirectoryTrees.delete(dataDirectory(victim));
        }
        start(victims);
    }

    /**
     * Suspends all nodes during an action, and then restarts those that it has not killed. Every partition is thus recovered from
     * the bookies and long-term storage. A node that merely lost its session would keep its state.
     */
    void failOverAfter(Work action) throws Exception {
        for (TestMember node : members(Kind.NODE)) {
            process(node).signal("STOP");
        }
        action.run();
        List<TestMember> survivors = members(Kind.NODE).stream()
                .filter(node -> process(node).isAlive())
                .toList();
        for (TestMember node : survivors) {
            process(node).kill();
            Path checkpoints = dataDirectory(node).resolve("rows/checkpoints");
            if (Files.exists(checkpoints)) {
                DirectoryTrees.delete(checkpoints);
            }
        }
        start(survivors);
    }

    /** Waits until all ledgers have their replicas, no problem is reported and no move is pending. */
    void awaitHealed() {
        List<Object> remaining = new ArrayList<>();
        eventually(remaining, () -> {
            awaitReplication(report -> {
                assertAllRunning();
                return report.isHealthy() && areAllWritable(report);
            });
            ClusterView view = view();
            remaining.clear();
            remaining.addAll(query(ClusterProblems::collect));
            remaining.addAll(pendingMoves(view).entrySet());
            members(Kind.NODE).stream()
                    .filter(node -> !view.nodes().containsKey(node.host())
                            || !view.nodes().get(node.host()).faults().isEmpty())
                    .forEach(remaining::add);
            if (remaining.isEmpty()) {
                members(Kind.ZOOKEEPER).stream()
                        .filter(server -> modeOf(server).isEmpty())
                        .forEach(remaining::add);
            }
            if (!remaining.isEmpty()) {
                TimeUnit.MILLISECONDS.sleep(REPLICATION_POLL_MILLIS);
            }
            return remaining.isEmpty();
        });
    }

    BookKeeperMetadata ledgers() throws Exception {
        if (ledgers == null) {
            ledgers = BookKeeperMetadata.connect(LogOptions.of(zooKeeper()).withCertificate(certificate));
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
        startedProcesses()
                .forEach(member -> assertThat(process(member).isAlive())
                        .as("%s is running", member)
                        .isTrue());
    }

    /** Starts a stopped process and blocks until it is serving. */
    void start(TestMember member) {
        start(List.of(member));
    }

    /** Also waits until the server has joined the cluster. */
    @Override
    public void awaitServing(TestMember member) {
        super.awaitServing(member);
        switch (member.kind()) {
            case ZOOKEEPER ->
                eventually(
                        member + " has joined the ensemble",
                        () -> modeOf(member).isPresent());
            case BOOKIE -> {}
            case NODE ->
                awaitView(member + " is registered", view -> view.nodes().containsKey(member.host()));
        }
    }

    /** Returns {@code leader} or {@code follower}, or empty if a ZooKeeper server is not serving. */
    Optional<String> modeOf(TestMember server) {
        return exchange(server, portsOf(server).get(0), "srvr")
                .lines()
                .filter(line -> line.startsWith("Mode: "))
                .map(line -> line.substring("Mode: ".length()))
                .findFirst();
    }

    /** Returns a node's complete HTTP response, or the connection error. */
    String get(TestMember node, String path) {
        String address = addressOf(node, "http-port");
        return exchange(
                node,
                URI.create("//" + address).getPort(),
                "GET " + path + " HTTP/1.0\r\nHost: " + address + "\r\n\r\n");
    }

    private String exchange(TestMember member, int port, String request) {
        try (Socket socket = certificate.isPresent()
                ? new ZooKeeperSslContextSupplier().get().getSocketFactory().createSocket()
                : new Socket()) {
            InetAddress host = InetAddress.getByName(network.externalHostOf(layout().processOf(member)));
            socket.connect(new InetSocketAddress(host, port), CONNECT_MILLIS);
            socket.setSoTimeout(CONNECT_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return e.toString();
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

    /** Reads from ZooKeeper, and reconnects if its server fails. */
    <T> T query(Query<T> query) {
        AtomicReference<T> result = new AtomicReference<>();
        eventually("ZooKeeper responds", () -> {
            try {
                admin = admin == null ? ClusterAdmin.connect(zooKeeper(), CONNECT_MILLIS) : admin;
                result.set(query.run(admin));
                return true;
            } catch (ClusterException e) {
                closeAdmin();
                return false;
            }
        });
        return result.get();
    }

    ClusterView view() {
        return query(ClusterAdmin::view);
    }

    /** Waits until the cluster view in ZooKeeper satisfies the predicate. */
    void awaitView(String description, Predicate<ClusterView> expected) {
        eventually(description, () -> {
            boolean isSatisfied = expected.test(view());
            if (!isSatisfied) {
                TimeUnit.MILLISECONDS.sleep(VIEW_POLL_MILLIS);
            }
            return isSatisfied;
        });
    }

    /** Waits until all partitions are on their assigned nodes, and exactly {@code nodes} nodes own any. */
    void awaitBalanced(int nodes) {
        awaitView(
                "partitions are balanced over " + nodes + " nodes",
                view -> Set.copyOf(view.owners().values()).size() == nodes
                        && pendingMoves(view).isEmpty());
    }

    private Map<String, String> pendingMoves(ClusterView view) {
        ClusterMetadata metadata = query(ClusterAdmin::metadata).orElseThrow();
        return PendingMoves.of(metadata.segmentsPartitions(), metadata.streamsPartitions(), view);
    }

    private void closeAdmin() {
        if (admin != null) {
            admin.close();
            admin = null;
        }
    }

    /** Starts a node, asserts that startup fails, and returns its error output. */
    String startExpectingFailure(String... arguments) throws InterruptedException {
        List<String> all = new ArrayList<>(
                List.of("server", "--data=" + directory.resolve("refused"), "--tier2=" + storage.address()));
        ClusterSpec.PORTS.forEach(port -> all.add("--" + port + "=0"));
        all.addAll(List.of(arguments));
        return String.join("\n", run(1, all.toArray(String[]::new)).errorLines());
    }

    /** Creates a client for the controllers of the members, with a deadline that outlasts any fault. */
    HeadraceClient connect() {
        return connect(Duration.ofMinutes(2));
    }

    HeadraceClient connect(Duration deadline) {
        ClientOptions options =
                ClientOptions.of(controllers().toArray(URI[]::new)).withDeadline(deadline);
        return HeadraceClient.connect(
                certificate.map(tls -> options.withTrust(tls.caFile())).orElse(options));
    }

    List<URI> controllers() {
        return nodeAddresses(certificate.isPresent() ? "tls" : "tcp", "controller-port");
    }

    List<URI> gateways() {
        return nodeAddresses("http", "http-port");
    }

    private List<URI> nodeAddresses(String scheme, String portSetting) {
        return members(Kind.NODE).stream()
                .limit(ClusterLayout.MEMBERS)
                .map(node -> URI.create(scheme + "://" + addressOf(node, portSetting)))
                .toList();
    }

    @Override
    public void close() {
        closeAdmin();
        if (ledgers != null) {
            ledgers.close();
        }
        super.close();
        try {
            storage.close();
            for (SmallDisk disk : disks.values()) {
                disk.close();
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
