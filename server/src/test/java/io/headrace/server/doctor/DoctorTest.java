/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.security.Certificates;
import io.headrace.server.TestServer;
import io.headrace.server.doctor.Finding.Level;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.TestPorts;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.net.Endpoint;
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
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.FutureTask;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

@Timeout(120)
final class DoctorTest {
    private static final Endpoint REMOTE = new Endpoint("192.0.2.1", 9090);
    private static final Endpoint LOCAL = new Endpoint("127.0.0.1", 9090);

    @TempDir
    Path directory;

    private final Findings findings = new Findings();

    private void found(Level level, String check, String text) {
        assertThat(findings.all()).anySatisfy(finding -> {
            assertThat(finding.level()).isEqualTo(level);
            assertThat(finding.check()).isEqualTo(check);
            assertThat(finding.found() + " " + finding.advice()).contains(text);
            assertThat(finding.advice().isEmpty()).isEqualTo(level == Level.OK);
        });
    }

    private Settings settings(String... more) {
        Map<String, String> options = new HashMap<>(Map.of("data", directory.toString()));
        for (String option : List.of("controller-port", "store-port", "http-port", "bus-port")) {
            options.put(option, "0");
        }
        for (int i = 0; i < more.length; i += 2) {
            options.put(more[i], more[i + 1]);
        }
        return Settings.resolve(options, Map.of(), null);
    }

    @Test
    void theMachine() {
        MachineChecks.java(11, findings);
        found(Level.PROBLEM, "java", "install JDK 17 or newer");
        MachineChecks.java(21, findings);
        found(Level.OK, "java", "Java 21");
        MachineChecks.memory(900L << 20, 1L << 30, findings);
        found(Level.PROBLEM, "memory", "-XX:MaxDirectMemorySize=1156m");
        MachineChecks.memory(320L << 20, 1L << 30, findings);
        found(Level.OK, "memory", "1024 MiB");
        MachineChecks.allMemory(2L << 30, 1L << 30, findings);
        found(Level.WARNING, "total memory", "a smaller -Xmx");
        MachineChecks.allMemory(2L << 30, 3L << 30, findings);
        found(Level.OK, "total memory", "3072 MiB");
        MachineChecks.openFiles(1_024, 4_096, findings);
        found(Level.PROBLEM, "open files", "raise the limit to at least 14336");
        MachineChecks.openFiles(8_048, 4_096, findings);
        found(Level.WARNING, "open files", "lower --connections to 2000");
        MachineChecks.openFiles(65_536, 4_096, findings);
        found(Level.OK, "open files", "65536");
    }

    @Test
    void aCertificate() throws IOException {
        String file = Certificates.in(directory, List.of("node1.example.org", "127.0.0.1"))
                .certificate()
                .toString();
        Settings fitting =
                settings("security", "on", "tls-certificate", file, "advertised-http", "proxy.example.org:443");
        Instant now = Instant.now();
        CertificateChecks.run(fitting, now, findings);
        found(Level.OK, "tls certificate", "valid for node1.example.org, 127.0.0.1 until");
        CertificateChecks.run(fitting, now.plus(Duration.ofDays(725)), findings);
        found(Level.WARNING, "tls certificate", "expires at");
        CertificateChecks.run(fitting, now.plus(Duration.ofDays(735)), findings);
        found(Level.PROBLEM, "tls certificate", "expired at");
        CertificateChecks.run(
                settings("security", "on", "tls-certificate", file, "advertised-store", "store.example.org:1"),
                now,
                findings);
        found(Level.PROBLEM, "tls certificate", "but the server advertises store.example.org,");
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
        found(Level.PROBLEM, "cluster certificate", "but the server advertises 10.0.0.2,");
        CertificateChecks.run(settings("security", "on", "tls-certificate", file + ".missing"), now, findings);
        found(Level.PROBLEM, "tls certificate", "cannot load");
    }

    @Test
    void theDataDirectory() throws IOException {
        DirectoryChecks.run(directory.resolve("new/data"), findings);
        found(Level.OK, "data directory", "can be created");
        assertThat(findings.all()).extracting(Finding::check).contains("file system", "free space", "fsync");
        DirectoryChecks.run(Files.createFile(directory.resolve("file")), findings);
        found(Level.PROBLEM, "data directory", "is a file");
        DirectoryChecks.run(Path.of("/proc/headrace"), findings);
        found(Level.PROBLEM, "data directory", "cannot write to /proc");
        DirectoryChecks.kind("tmpfs", findings);
        found(Level.WARNING, "file system", "an in-memory file system");
        DirectoryChecks.kind("overlay", findings);
        found(Level.WARNING, "file system", "mount a volume");
        DirectoryChecks.kind("nfs4", findings);
        found(Level.WARNING, "file system", "a network file system");
        DirectoryChecks.kind("ext4", findings);
        found(Level.OK, "file system", "ext4");
        DirectoryChecks.room(600L << 20, findings);
        found(Level.PROBLEM, "free space", "writers are blocked");
        DirectoryChecks.room(2L << 30, findings);
        found(Level.WARNING, "free space", "2048 MiB");
        DirectoryChecks.syncs(25_340, findings);
        found(Level.WARNING, "fsync", "25.3 ms");
        DirectoryChecks.syncs(240, findings);
        found(Level.OK, "fsync", "0.2 ms");
        try (var files = Files.list(directory)) {
            assertThat(files).as("temporary files are deleted").hasSize(1);
        }
    }

    @Test
    void portsAndAddresses() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = Integer.toString(other.getLocalPort());
            ListenChecks.run(settings("store-port", port, "bus-port", port), true, findings);
            found(Level.PROBLEM, "store port", "choose another with --store-port");
            found(Level.PROBLEM, "bus port", "choose another port with --bus-port");
            found(Level.OK, "http port", "any free port");
        }
        ListenChecks.run(settings("host", "192.0.2.1", "security", "open"), false, findings);
        found(Level.PROBLEM, "store port", "name an address of this machine with --host");
        ListenChecks.run(settings("host", "0.0.0.0", "advertised-host", "a.test"), false, findings);
        found(Level.PROBLEM, "host", "--security open");
        ListenChecks.run(
                settings("host", "0.0.0.0", "security", "open", "advertised-host", "127.0.0.1"), false, findings);
        found(Level.PROBLEM, "advertised store", "--advertised-store or --advertised-host");
        ListenChecks.run(settings("advertised-http", "nobody.invalid:80"), false, findings);
        found(Level.PROBLEM, "advertised http", "cannot resolve nobody.invalid");
        found(Level.OK, "advertised controller", "127.0.0.1:0");
    }

    @Test
    void aNodeHasThePortsOfItsRoles() throws Exception {
        try (ServerSocket other = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            String port = Integer.toString(other.getLocalPort());
            ListenChecks.run(settings("roles", "gateway", "store-port", port, "controller-port", port), true, findings);
            assertThat(findings.isHealthy()).as(findings.toTable()).isTrue();
        }
        String free = Integer.toString(TestPorts.next());
        ListenChecks.run(settings("store-port", free, "http-port", free), false, findings);
        found(Level.PROBLEM, "http port", "is already assigned to another listener");
    }

    @Test
    void aServerThatRunsHasItsPorts() {
        try (TestServer server = TestServer.in(directory)) {
            String store = Integer.toString(server.storePort());
            String http = Integer.toString(server.http().getPort());
            ListenChecks.run(settings("store-port", store, "http-port", http), false, findings);
            found(Level.WARNING, "store port", "a Headrace server is already running");
            assertThat(findings.isHealthy()).as(findings.toTable()).isTrue();
            ListenChecks.run(settings("store-port", store), false, findings);
            found(Level.PROBLEM, "store port", "stop the program that has it");
        }
    }

    @Test
    void theEnvironment() throws Exception {
        Map<String, String> environment = Map.of("HEADRACE_DATE", "/var/lib/headrace");
        Settings settings = Settings.resolve(Map.of("data", directory.toString()), environment, null);
        assertThat(new Doctor(settings, Optional.empty())
                        .examine(Optional.empty())
                        .toTable())
                .contains("did you mean HEADRACE_DATA?");
    }

    @Test
    void aServerThatIsWell() throws Exception {
        try (TestServer server = TestServer.in(directory)) {
            Endpoint controller = endpoint(server.controller());
            Findings all = new Doctor(settings(), Optional.empty()).examine(Optional.of(controller));
            assertThat(all.isHealthy()).as(all.toTable()).isTrue();
            assertThat(all.toTable()).contains("OK", "store", "127.0.0.1:" + server.storePort(), "0 problems");
            assertThat(all.toJson().getBoolean("healthy")).isTrue();
            assertThat(all.toJson().getJsonArray("findings").getJsonObject(0).getString("check"))
                    .isEqualTo("controller");
            ClientChecks.run(new Endpoint("127.0.0.1", server.storePort()), Optional.empty(), findings);
            found(Level.PROBLEM, "controller", "controller request to 127.0.0.1:" + server.storePort() + " failed");
        }
    }

    @Test
    void aServerThatSendsClientsElsewhere() throws Exception {
        int closed = TestPorts.next();
        int open = TestPorts.next();
        Endpoint controller = new Endpoint("127.0.0.1", open);
        ClientChecks.run(new Endpoint("127.0.0.1", closed), Optional.empty(), findings);
        found(Level.PROBLEM, "controller", "refused");
        ServerSocket stranger = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        try (TestServer server = TestServer.with(
                directory,
                Map.of(
                        "controller-port", Integer.toString(open),
                        "advertised-store", "127.0.0.1:" + stranger.getLocalPort(),
                        "advertised-controller", "127.0.0.1:" + closed))) {
            assertThat(endpoint(server.controller())).isEqualTo(new Endpoint("127.0.0.1", closed));
            Thread answering = new Thread(() -> answerAsAStranger(stranger));
            answering.start();
            try (stranger) {
                ClientChecks.run(controller, Optional.empty(), findings);
            }
            answering.join();
            found(Level.PROBLEM, "store", "the peer is not a segment store");
            found(Level.PROBLEM, "listed controller", "127.0.0.1:" + closed + " is unreachable: refused");
            ClientChecks.run(controller, Optional.empty(), findings);
            found(Level.PROBLEM, "store", "is unreachable: refused correct --advertised-store");
        }
    }

    private static void answerAsAStranger(ServerSocket stranger) {
        try {
            while (true) {
                try (Socket socket = stranger.accept()) {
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
    void aLoopbackAddressIsNoAddressForOthers() {
        ClientChecks.told("store", REMOTE, LOCAL, Optional.empty(), "advertised-store", findings);
        found(Level.PROBLEM, "store", "a local address that remote clients cannot reach");
        ClientChecks.told("store", LOCAL, LOCAL, Optional.empty(), "advertised-store", findings);
        found(Level.OK, "store", "only from this machine");
    }

    @Test
    void bookiesAndNodes() throws Exception {
        Quorums two = new Quorums(2, 2, 2);
        int closed;
        try (ServerSocket open = new ServerSocket(0, 50, InetAddress.getLoopbackAddress())) {
            Endpoint here = new Endpoint("127.0.0.1", open.getLocalPort());
            closed = open.getLocalPort();
            ClusterAdmin.Bookie one = new ClusterAdmin.Bookie("b1", Optional.of(here), false);
            ClusterChecks.bookies(List.of(one, new ClusterAdmin.Bookie("b2", Optional.of(here), true)), two, findings);
            found(Level.OK, "bookie", here + " is reachable");
            found(Level.WARNING, "bookie", "its disk is probably full");
            found(Level.PROBLEM, "bookies", "1 writable, but 2/2/2 requires 2");
            ClusterChecks.bookies(List.of(one, one), two, findings);
            found(Level.WARNING, "bookies", "writes stop if one bookie fails");
            NodeInfo node = new NodeInfo("n1", here, here, here, here, EnumSet.of(Role.GATEWAY), 1);
            ClusterChecks.address(node, "event bus", here, "advertised-bus", 2, findings);
            found(Level.WARNING, "n1, event bus", "unless all 2 nodes");
            ClusterChecks.roles(Map.of("n1", node), findings);
            found(Level.PROBLEM, "nodes", "no live controller node");
        }
        Endpoint gone = new Endpoint("127.0.0.1", closed);
        ClusterChecks.bookies(List.of(new ClusterAdmin.Bookie("b3", Optional.of(gone), false)), two, findings);
        found(Level.PROBLEM, "bookie", "b3 is unreachable at " + gone);
        ClusterChecks.missing(List.of("b4", "b5"), Set.of("b4"), findings);
        found(Level.WARNING, "bookie", "b5 is not running");
        found(Level.PROBLEM, "bookie", "b4 is not running");
        NodeInfo node = new NodeInfo("n2", gone, gone, gone, gone, EnumSet.allOf(Role.class), 1);
        ClusterChecks.address(node, "store", gone, "advertised-store", 2, findings);
        found(Level.PROBLEM, "n2, store", "correct --advertised-store or --advertised-host on that node");
        ClusterChecks.disk(node.refusing(Set.of("segments-1")), findings);
        found(Level.PROBLEM, "n2, disk", "segments-1");
        ClusterChecks.noticed(
                "n3", new ClusterAdmin.Noticed(-90_000, Map.of("n2", gone + ": refused"), List.of(), 0), findings);
        found(Level.PROBLEM, "n3, clock", "is 90 s behind ZooKeeper's");
        found(Level.PROBLEM, "n3, event bus", "cannot reach n2 at " + gone);
        ClusterChecks checks = new ClusterChecks(settings(), Optional.empty());
        checks.run("127.0.0.1:" + closed, findings);
        found(Level.PROBLEM, "ZooKeeper", "is unreachable: refused");
        found(Level.PROBLEM, "long-term storage", "not configured");
        checks.storage(true, findings);
        found(Level.WARNING, "long-term storage", "--tier2");
    }

    @Test
    void aServerOfZooKeeperThatHasNotJoinedTheOthersIsAProblem() throws Exception {
        Properties properties = new Properties();
        properties.putAll(Map.of("initLimit", "10", "syncLimit", "10", "admin.enableServer", "false"));
        Endpoint alone = new Endpoint("127.0.0.1", TestPorts.next());
        properties.setProperty("clientPortAddress", alone.host());
        properties.setProperty("clientPort", Integer.toString(alone.port()));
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
            eventually(() -> Probe.connect(alone).isEmpty());
            new ClusterChecks(settings(), Optional.empty()).run(alone + "," + ensemble.connectString(), findings);
            found(Level.PROBLEM, "ZooKeeper", alone + " is not serving clients");
            found(Level.OK, "ZooKeeper", ensemble.connectString() + " is reachable");
        } finally {
            withoutMajority.close();
        }
    }

    /** Operators usually omit {@code --bookies} when inspecting a cluster. */
    @Test
    void copiesAreThoseOfTheClusterUnlessTheSettingsSayMore() {
        Quorums two = new Quorums(2, 2, 2);
        Quorums three = new Quorums(3, 3, 2);
        ClusterChecks silent = new ClusterChecks(settings(), Optional.empty());
        assertThat(silent.quorums(Optional.empty(), findings)).isEqualTo(three);
        found(Level.OK, "copies", "--bookies is 3/3/2 by default, and no log was found");
        assertThat(silent.quorums(Optional.of(two), findings)).isEqualTo(two);
        found(Level.WARNING, "copies", "such as --bookies 2/2/2");
        ClusterChecks told = new ClusterChecks(settings("bookies", "2/2/2"), Optional.empty());
        assertThat(told.quorums(Optional.of(two), findings)).isEqualTo(two);
        found(Level.OK, "copies", "--bookies is 2/2/2, matching the newest log");
        assertThat(told.quorums(Optional.of(three), findings)).isEqualTo(two);
    }
}
