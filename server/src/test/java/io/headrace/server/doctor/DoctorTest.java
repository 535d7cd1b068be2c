/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.TestServer;
import io.headrace.server.doctor.Finding.Level;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.TestPorts;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class DoctorTest {
    private static final Endpoint REMOTE = new Endpoint("192.0.2.1", 9090);
    private static final Endpoint LOCAL = new Endpoint("127.0.0.1", 9090);

    @TempDir
    Path directory;

    private final Findings findings = new Findings();

    private void assertFinding(Level level, String check, String text) {
        assertThat(findings.all()).anySatisfy(finding -> {
            assertThat(finding.level()).isEqualTo(level);
            assertThat(finding.check()).isEqualTo(check);
            assertThat(finding.found() + " " + finding.advice()).contains(text);
            assertThat(finding.advice().isEmpty()).isEqualTo(level == Level.OK);
        });
    }

    private Settings settings(String... overrides) {
        Map<String, String> options = new HashMap<>(Map.of("data", directory.toString()));
        for (String option : List.of("controller-port", "store-port", "http-port", "bus-port")) {
            options.put(option, "0");
        }
        for (int i = 0; i < overrides.length; i += 2) {
            options.put(overrides[i], overrides[i + 1]);
        }
        return Settings.resolve(options, Map.of(), null);
    }

    @Test
    void checksJavaMemoryAndOpenFiles() {
        MachineChecks.checkJavaVersion(11, findings);
        assertFinding(Level.PROBLEM, "java", "install JDK 17 or newer");
        MachineChecks.checkJavaVersion(21, findings);
        assertFinding(Level.OK, "java", "Java 21");
        MachineChecks.checkDirectMemory(900L << 20, 1L << 30, findings);
        assertFinding(Level.PROBLEM, "memory", "-XX:MaxDirectMemorySize=1156m");
        MachineChecks.checkDirectMemory(320L << 20, 1L << 30, findings);
        assertFinding(Level.OK, "memory", "1024 MiB");
        MachineChecks.checkTotalMemory(2L << 30, 1L << 30, findings);
        assertFinding(Level.WARNING, "total memory", "a smaller -Xmx");
        MachineChecks.checkTotalMemory(2L << 30, 3L << 30, findings);
        assertFinding(Level.OK, "total memory", "3072 MiB");
        MachineChecks.checkOpenFiles(1_024, 12_288, findings);
        assertFinding(Level.PROBLEM, "open files", "raise the limit to at least 14336");
        MachineChecks.checkOpenFiles(8_048, 12_288, findings);
        assertFinding(Level.WARNING, "open files", "lower --connections and --http-connections to 2000");
        MachineChecks.checkOpenFiles(65_536, 12_288, findings);
        assertFinding(Level.OK, "open files", "65536");
    }

    @Test
    void warnsAboutHdfsWithOneReplica() throws IOException {
        Files.writeString(directory.resolve("core-site.xml"), "<configuration/>");
        Files.writeString(
                directory.resolve("hdfs-site.xml"),
                "<configuration><property><name>dfs.replication</name><value>1</value></property></configuration>");
        StorageCheck.checkReplication(URI.create("hdfs://127.0.0.1:1/data?conf=" + directory), findings);
        assertFinding(Level.WARNING, "hdfs replication", "dfs.replication is 1");
    }

    @Test
    void checksCertificateHostsAndExpiry() throws IOException {
        String file = GeneratedCertificates.loadOrGenerate(directory, List.of("node1.example.org", "127.0.0.1"))
                .certificate()
                .toString();
        Settings matching =
                settings("security", "on", "tls-certificate", file, "advertised-http", "proxy.example.org:443");
        Instant now = Instant.now();
        CertificateChecks.run(matching, now, findings);
        assertFinding(Level.OK, "tls certificate", "valid for node1.example.org, 127.0.0.1 until");
        CertificateChecks.run(matching, now.plus(Duration.ofDays(725)), findings);
        assertFinding(Level.WARNING, "tls certificate", "expires at");
        CertificateChecks.run(matching, now.plus(Duration.ofDays(735)), findings);
        assertFinding(Level.PROBLEM, "tls certificate", "expired at");
        CertificateChecks.run(
                settings("security", "on", "tls-certificate", file, "advertised-store", "store.example.org:1"),
                now,
                findings);
        assertFinding(Level.PROBLEM, "tls certificate", "but the server advertises store.example.org,");
        CertificateChecks.run(
                settings(
                        "security",
                        "on",
                        "zookeeper",
                        "127.0.0.1:1",
                        "tls-certificate",
                        file,
                        "cluster-certificate",
                        file,
                        "advertised-bus",
                        "10.0.0.2:1"),
                now,
                findings);
        assertFinding(Level.PROBLEM, "cluster certificate", "but the server advertises 10.0.0.2,");
        CertificateChecks.run(settings("security", "on", "tls-certificate", file + ".missing"), now, findings);
        assertFinding(Level.PROBLEM, "tls certificate", "cannot load");
    }

    @Test
    void checksDataDirectory() throws IOException {
        DirectoryChecks.run(directory.resolve("new/data"), findings);
        assertFinding(Level.OK, "data directory", "can be created");
        assertThat(findings.all()).extracting(Finding::check).contains("file system", "free space", "fsync");
        DirectoryChecks.run(Files.createFile(directory.resolve("file")), findings);
        assertFinding(Level.PROBLEM, "data directory", "is a file");
        DirectoryChecks.run(Path.of("/proc/headrace"), findings);
        assertFinding(Level.PROBLEM, "data directory", "cannot write to /proc");
        DirectoryChecks.checkFileSystem("tmpfs", findings);
        assertFinding(Level.WARNING, "file system", "an in-memory file system");
        DirectoryChecks.checkFileSystem("overlay", findings);
        assertFinding(Level.WARNING, "file system", "mount a volume");
        DirectoryChecks.checkFileSystem("nfs4", findings);
        assertFinding(Level.WARNING, "file system", "a network file system");
        DirectoryChecks.checkFileSystem("ext4", findings);
        assertFinding(Level.OK, "file system", "ext4");
        DirectoryChecks.checkFreeSpace(600L << 20, findings);
        assertFinding(Level.PROBLEM, "free space", "writers are blocked");
        DirectoryChecks.checkFreeSpace(2L << 30, findings);
        assertFinding(Level.WARNING, "free space", "2048 MiB");
        DirectoryChecks.checkSyncLatency(25_340, findings);
        assertFinding(Level.WARNING, "fsync", "25.3 ms");
        DirectoryChecks.checkSyncLatency(240, findings);
        assertFinding(Level.OK, "fsync", "0.2 ms");
        try (var files = Files.list(directory)) {
            assertThat(files).as("temporary files are deleted").hasSize(1);
        }
    }

    @Test
    void checksPortsAndAddresses() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = Integer.toString(other.getLocalPort());
            ListenChecks.run(settings("store-port", port, "bus-port", port), true, findings);
            assertFinding(Level.PROBLEM, "store port", "choose another with --store-port");
            assertFinding(Level.PROBLEM, "bus port", "choose another port with --bus-port");
            assertFinding(Level.OK, "http port", "any free port");
        }
        ListenChecks.run(settings("host", "192.0.2.1", "security", "open"), false, findings);
        assertFinding(Level.PROBLEM, "store port", "specify a local address with --host");
        ListenChecks.run(settings("host", "0.0.0.0", "advertised-host", "a.test"), false, findings);
        assertFinding(Level.PROBLEM, "host", "--security open");
        ListenChecks.run(
                settings("host", "0.0.0.0", "security", "open", "advertised-host", "127.0.0.1"), false, findings);
        assertFinding(Level.PROBLEM, "advertised store", "--advertised-store or --advertised-host");
        ListenChecks.run(settings("advertised-http", "nobody.invalid:80"), false, findings);
        assertFinding(Level.PROBLEM, "advertised http", "cannot resolve nobody.invalid");
        assertFinding(Level.OK, "advertised controller", "127.0.0.1:0");
    }

    @Test
    void reportsPortOfTwoListeners() throws Exception {
        String free = Integer.toString(TestPorts.next());
        ListenChecks.run(settings("store-port", free, "http-port", free), false, findings);
        assertFinding(Level.PROBLEM, "http port", "is already assigned to another listener");
    }

    @Test
    void warnsWhenRunningServerHoldsPorts() {
        try (TestServer server = TestServer.in(directory)) {
            String store = Integer.toString(server.storePort());
            String http = Integer.toString(server.http().getPort());
            ListenChecks.run(settings("store-port", store, "http-port", http), false, findings);
            assertFinding(Level.WARNING, "store port", "a Headrace server is already running");
            assertThat(findings.isHealthy()).as(findings.toTable()).isTrue();
            ListenChecks.run(settings("store-port", store), false, findings);
            assertFinding(Level.PROBLEM, "store port", "stop the process that is using the port");
        }
    }

    @Test
    void warnsAboutMistypedEnvironmentVariable() throws Exception {
        Map<String, String> environment = Map.of("HEADRACE_DATE", "/var/lib/headrace");
        Settings settings = Settings.resolve(Map.of("data", directory.toString()), environment, null);
        assertThat(new Doctor(settings, Optional.empty())
                        .examine(Optional.empty())
                        .toTable())
                .contains("did you mean HEADRACE_DATA?");
    }

    @Test
    void reportsHealthyServer() throws Exception {
        try (TestServer server = TestServer.in(directory)) {
            Endpoint controller = endpoint(server.controller());
            Findings all = new Doctor(settings(), Optional.empty()).examine(Optional.of(controller));
            assertThat(all.isHealthy()).as(all.toTable()).isTrue();
            assertThat(all.toTable()).contains("OK", "store", "127.0.0.1:" + server.storePort(), "0 problems");
            assertThat(all.toJson().getBoolean("healthy")).isTrue();
            assertThat(all.toJson().getJsonArray("findings").getJsonObject(0).getString("check"))
                    .isEqualTo("controller");
            ClientChecks.run(new Endpoint("127.0.0.1", server.storePort()), Optional.empty(), findings);
            assertFinding(
                    Level.PROBLEM, "controller", "controller request to 127.0.0.1:" + server.storePort() + " failed");
        }
    }

    @Test
    void detectsWrongAdvertisedAddresses() throws Exception {
        int closed = TestPorts.next();
        int open = TestPorts.next();
        Endpoint controller = new Endpoint("127.0.0.1", open);
        ClientChecks.run(new Endpoint("127.0.0.1", closed), Optional.empty(), findings);
        assertFinding(Level.PROBLEM, "controller", "refused");
        ServerSocket httpServer = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        try (TestServer server = TestServer.with(
                directory,
                Map.of(
                        "controller-port", Integer.toString(open),
                        "advertised-store", "127.0.0.1:" + httpServer.getLocalPort(),
                        "advertised-controller", "127.0.0.1:" + closed))) {
            assertThat(endpoint(server.controller())).isEqualTo(new Endpoint("127.0.0.1", closed));
            Thread responder = new Thread(() -> respondWithHttpError(httpServer));
            responder.start();
            try (httpServer) {
                ClientChecks.run(controller, Optional.empty(), findings);
            }
            responder.join();
            assertFinding(Level.PROBLEM, "store", "the peer is not a segment store");
            assertFinding(
                    Level.PROBLEM, "listed controller", "127.0.0.1:" + closed + " is unreachable: connection refused");
            ClientChecks.run(controller, Optional.empty(), findings);
            assertFinding(Level.PROBLEM, "store", "is unreachable: connection refused correct --advertised-store");
        }
    }

    private static void respondWithHttpError(ServerSocket httpServer) {
        try {
            while (true) {
                try (Socket socket = httpServer.accept()) {
                    socket.getOutputStream()
                            .write("HTTP/1.1 400 Bad Request\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
                    // Consume the entire Hello, or closing would reset the connection.
                    socket.getInputStream().readNBytes(16);
                }
            }
        } catch (IOException e) {
            // Expected when the test closes the socket.
        }
    }

    private static Endpoint endpoint(URI uri) {
        return new Endpoint(uri.getHost(), uri.getPort());
    }

    @Test
    void reportsLoopbackAddressAdvertisedToRemoteClients() {
        ClientChecks.checkAdvertised("store", REMOTE, LOCAL, Optional.empty(), "advertised-store", findings);
        assertFinding(Level.PROBLEM, "store", "a local address that remote clients cannot reach");
        ClientChecks.checkAdvertised("store", LOCAL, LOCAL, Optional.empty(), "advertised-store", findings);
        assertFinding(Level.OK, "store", "only from this machine");
    }

    @Test
    void checksBookiesAndNodes() throws Exception {
        Quorums two = new Quorums(2, 2, 2);
        int closed;
        try (ServerSocket open = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Endpoint reachable = new Endpoint("127.0.0.1", open.getLocalPort());
            closed = open.getLocalPort();
            ClusterAdmin.Bookie one = new ClusterAdmin.Bookie("b1", Optional.of(reachable), false);
            ClusterChecks.checkBookies(
                    List.of(one, new ClusterAdmin.Bookie("b2", Optional.of(reachable), true)), two, findings);
            assertFinding(Level.OK, "bookie", reachable + " is reachable");
            assertFinding(Level.WARNING, "bookie", "its disk is probably full");
            assertFinding(Level.PROBLEM, "bookies", "not enough writable bookies: 1 available, but 2/2/2 requires 2");
            ClusterChecks.checkBookies(List.of(one, one), two, findings);
            assertFinding(Level.WARNING, "bookies", "writes stop if one bookie fails");
            NodeInfo node = new NodeInfo("n1", reachable, reachable, reachable, reachable, 1);
            ClusterChecks.checkAddress(node, "event bus", reachable, "advertised-bus", 2, findings);
            assertFinding(Level.WARNING, "n1, event bus", "unless all 2 nodes");
            ClusterChecks.checkNodeCount(List.of(node.withWeight(0)), 24, findings);
            assertFinding(Level.PROBLEM, "nodes", "no live node");
            ClusterChecks.checkNodeCount(Collections.nCopies(9, node), 24, findings);
            assertFinding(Level.WARNING, "partitions", "9 nodes share 24");
        }
        Endpoint unreachable = new Endpoint("127.0.0.1", closed);
        ClusterChecks.checkBookies(
                List.of(new ClusterAdmin.Bookie("b3", Optional.of(unreachable), false)), two, findings);
        assertFinding(Level.PROBLEM, "bookie", "b3 is unreachable at " + unreachable);
        ClusterChecks.reportMissingBookies(List.of("b4", "b5"), Set.of("b4"), id -> id, findings);
        assertFinding(Level.WARNING, "bookie", "b5 is not running");
        assertFinding(Level.PROBLEM, "bookie", "b4 is not running");
        NodeInfo node = new NodeInfo("n2", unreachable, unreachable, unreachable, unreachable, 1);
        ClusterChecks.checkAddress(node, "store", unreachable, "advertised-store", 2, findings);
        assertFinding(Level.PROBLEM, "n2, store", "correct --advertised-store or --advertised-host on that node");
        ClusterChecks.checkDisk(node.withRejected(Set.of("segments-1")), findings);
        assertFinding(Level.PROBLEM, "n2, disk", "segments-1");
        ClusterChecks.checkNodeReport(
                "n3",
                new ClusterAdmin.ReportedStatus(-90_000, Map.of("n2", unreachable + ": refused"), List.of(), 0),
                findings);
        assertFinding(Level.PROBLEM, "n3, clock", "is 90 s behind ZooKeeper's");
        assertFinding(Level.PROBLEM, "n3, event bus", "cannot reach n2 at " + unreachable);
        ClusterChecks checks = new ClusterChecks(settings(), Optional.empty());
        checks.run("127.0.0.1:" + closed, findings);
        assertFinding(Level.PROBLEM, "ZooKeeper", "is unreachable: connection refused");
        assertFinding(Level.PROBLEM, "long-term storage", "not configured");
        checks.checkStorage(true, findings);
        assertFinding(Level.WARNING, "long-term storage", "--tier2");
    }

    @Test
    void reportsZooKeeperServerOutsideQuorum() throws Exception {
        Properties properties = new Properties();
        properties.putAll(Map.of("initLimit", "10", "syncLimit", "10", "admin.enableServer", "false"));
        Endpoint isolated = new Endpoint("127.0.0.1", TestPorts.next());
        properties.setProperty("clientPortAddress", isolated.host());
        properties.setProperty("clientPort", Integer.toString(isolated.port()));
        properties.setProperty("dataDir", directory.toString());
        for (int id = 1; id <= 3; id++) {
            properties.setProperty("server." + id, "127.0.0.1:" + TestPorts.next() + ":" + TestPorts.next());
        }
        Files.writeString(directory.resolve("myid"), "1");
        QuorumPeerConfig config = new QuorumPeerConfig();
        config.parseProperties(properties);
        QuorumPeerMain withoutMajority = new QuorumPeerMain();
        new Thread(new FutureTask<>(() -> {
                    withoutMajority.runFromConfig(config);
                    return config;
                }))
                .start();
        try (TestEnsemble ensemble = TestEnsemble.start(directory.resolve("storage"))) {
            eventually(() -> EndpointProbe.connect(isolated).isEmpty());
            new ClusterChecks(settings(), Optional.empty()).run(isolated + "," + ensemble.connectString(), findings);
            assertFinding(Level.PROBLEM, "ZooKeeper", isolated + " is not serving clients");
            assertFinding(Level.OK, "ZooKeeper", ensemble.connectString() + " is reachable");
        } finally {
            withoutMajority.close();
        }
    }

    /** Operators usually omit {@code --bookies} when inspecting a cluster. */
    @Test
    void usesClusterQuorumsUnlessConfigured() {
        Quorums two = new Quorums(2, 2, 2);
        Quorums three = new Quorums(3, 3, 2);
        ClusterChecks unconfigured = new ClusterChecks(settings(), Optional.empty());
        assertThat(unconfigured.checkQuorums(Optional.empty(), Optional.empty(), findings))
                .isEqualTo(two);
        assertFinding(Level.OK, "copies", "--bookies is 2/2/2 by default; no existing log to compare it with");
        assertThat(unconfigured.checkQuorums(Optional.of(two), Optional.of(three), findings))
                .isEqualTo(three);
        assertFinding(Level.WARNING, "copies", "such as --bookies 2/2/2");
        ClusterChecks configured = new ClusterChecks(settings("bookies", "2/2/2"), Optional.empty());
        assertThat(configured.checkQuorums(Optional.of(two), Optional.empty(), findings))
                .isEqualTo(two);
        assertFinding(Level.OK, "copies", "--bookies is 2/2/2, matching the newest log");
        assertThat(configured.checkQuorums(Optional.of(three), Optional.empty(), findings))
                .isEqualTo(two);
    }
}
