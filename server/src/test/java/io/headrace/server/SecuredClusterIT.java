/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.codecs.node.Endpoint;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.launch.Main;
import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.PrintStream;
import java.net.ConnectException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests secured clusters: users authenticate by password, processes by certificate, and all other peers are rejected.
 */
@Tag("long")
final class SecuredClusterIT {
    /** Logged by BookKeeper and ZooKeeper in normal operation. */
    private static final Pattern EXPECTED_LIBRARY_ERRORS = Pattern.compile(String.join(
            "|",
            "AbstractZkLedgerManager.*Cancel watch ledger metadata failed.*NoWatcherException",
            // Members that start together may need a second election, which refuses or ends connections.
            "(zookeeper.server.quorum|ClientCnxnSocketNetty).*(Connect|Socket|EOF|NativeIo)Exception",
            "BookieRequestHandler.*Unhandled exception.*(NativeIoException|SocketException)"));

    private static final String LOOPBACK = "127.0.0.1";

    private final Vertx vertx = Vertx.vertx();

    @TempDir
    Path directory;

    @AfterEach
    void close() {
        await(vertx.close());
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    @Test
    void servesAuthenticatedUsersAndSurvivesNodeLoss() throws Exception {
        Path data = directory.resolve("data");
        int hazelcastPort = TestPorts.next(3);
        try (ServerProcess cluster = ServerProcess.start(
                directory,
                "cluster",
                "start",
                "--security",
                "on",
                "--data",
                data.toString(),
                "--log-format",
                "json",
                "--hazelcast-port",
                Integer.toString(hazelcastPort),
                "--controller-port",
                "0",
                "--store-port",
                "0",
                "--http-port",
                "0")) {
            ReadyLine ready = cluster.awaitReady();
            assertThat(ready.controller()).startsWith("tls://").contains(",");
            // On a busy machine, a slow response may cause the client to retry.
            assertSucceeds(ready, "scope", "create", "s", "--if-absent");
            // Spread segments over all nodes, so that each must accept tokens issued by the others.
            assertSucceeds(ready, "stream", "create", "s/t", "--segments", "16", "--if-absent");
            assertSucceeds(ready, "bench", "write", "--stream", "s/t", "--seconds", "1");
            try (ServerProcess anonymous = ServerProcess.start(
                    directory, "scope", "list", "--controller", ready.controller(), "--trust", ready.field("trust"))) {
                assertThat(anonymous.awaitExit()).as(anonymous.toString()).isEqualTo(1);
            }

            assertThatThrownBy(() -> new Socket(InetAddress.getLoopbackAddress(), hazelcastPort).close())
                    .isInstanceOf(ConnectException.class);
            assertThat(data.resolve("member-1.log")).content().doesNotContain("Hazelcast");

            assertSharesAccounts(ready, data);
            assertThat(readErrors(data)).allMatch(EXPECTED_LIBRARY_ERRORS.asPredicate());

            // Any member may fail.
            ProcessHandle node = ProcessHandle.of(cluster.pid())
                    .orElseThrow()
                    .children()
                    .reduce((one, other) -> one.pid() > other.pid() ? one : other)
                    .orElseThrow();
            node.destroyForcibly();
            node.onExit().get(HANG_SECONDS, TimeUnit.SECONDS);
            assertSucceeds(ready, "bench", "write", "--stream", "s/t", "--seconds", "1");
            assertSucceeds(ready, "bench", "read", "--stream", "s/t");

            // BookKeeper and ZooKeeper report the lost peer as an error.
            assertThat(readErrors(data)).allMatch(line -> line.contains("\"loggerName\":\"org.apache."));
            cluster.terminate();
            cluster.awaitExit();
        }
    }

    /** Returns the error entries of all members, and verifies that no entry has the password. */
    private static List<String> readErrors(Path data) throws IOException {
        String password =
                Files.readString(data.resolve("security/admin-password")).strip();
        List<String> lines = new ArrayList<>();
        for (int member = 1; member <= 3; member++) {
            lines.addAll(Files.readAllLines(data.resolve("member-" + member + ".log")));
        }
        assertThat(lines).noneMatch(line -> line.contains(password));
        assertThat(lines).anyMatch(line -> line.contains("\"level\":\"INFO\""));
        return lines.stream()
                .filter(line -> line.contains("\"level\":\"ERROR\""))
                .toList();
    }

    /** Runs the commands in this process, which saves a JVM start for each. */
    private void assertSharesAccounts(ReadyLine ready, Path data) throws Exception {
        List<String> nodes = List.of(ready.http().split(",", -1));
        Path password = Files.writeString(directory.resolve("password"), "a long password\n");
        Function<String, Map<String, String>> admin =
                node -> login(ready, node, "admin", Path.of(ready.field("passwordFile")));
        assertThat(run(admin.apply(nodes.get(0)), "user add ann --password-file " + password))
                .contains("added user ann");
        assertThat(run(admin.apply(nodes.get(1)), "user grant ann prn::/accounts READ_UPDATE"))
                .contains("granted");
        assertThat(run(admin.apply(nodes.get(2)), "user quota ann connections=50"))
                .contains("set the quota");
        assertThat(run(admin.apply(nodes.get(2)), "user renew-key")).contains("rotated");
        for (String node : nodes) {
            eventually(() ->
                    run(login(ready, node, "ann", password), "user quotas").contains("connections=50"));
        }
        assertThat(run(admin.apply(nodes.get(0)), "user remove ann")).contains("removed user ann");
        for (String node : nodes) {
            eventually(
                    () -> run(login(ready, node, "ann", password), "user list").contains("Authentication failed"));
        }

        String members = Files.readString(data.resolve("members")).strip();
        String certificate = data.resolve("security").resolve(LOOPBACK + ".pem").toString();
        assertSucceeds(
                "cluster",
                "accounts",
                "reset-admin",
                ready.field("passwordFile"),
                "--members",
                members,
                "--cluster-certificate",
                certificate);
        for (String node : nodes) {
            eventually(() -> run(admin.apply(node), "user list").contains("prn::*,READ_UPDATE"));
        }
    }

    private Map<String, String> login(ReadyLine ready, String node, String user, Path password) {
        return Map.of(
                "HOME", directory.toString(),
                "HEADRACE_CONTROLLER", ready.controller(),
                "HEADRACE_HTTP", node,
                "HEADRACE_TRUST", ready.field("trust"),
                "HEADRACE_USER", user,
                "HEADRACE_PASSWORD_FILE", password.toString());
    }

    private static String run(Map<String, String> environment, String command) {
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream out = new PrintStream(output, true, StandardCharsets.UTF_8);
        new Main(InputStream.nullInputStream(), out, out, environment).run(command.split(" ", -1));
        return output.toString(StandardCharsets.UTF_8);
    }

    @Test
    void enforcesMutualTlsAndReloadsCertificateInZooKeeper() throws Exception {
        Path security = directory.resolve("security");
        assertSucceeds("cluster", "certificate", LOOPBACK, "--directory", security.toString());
        String certificate = mountAsSecret(security).toString();
        List<Integer> ports = freePorts(9);
        String servers = IntStream.range(0, 3)
                .mapToObj(i -> LOOPBACK + ":" + ports.get(i + 6) + ":" + ports.get(i) + ":" + ports.get(i + 3))
                .collect(Collectors.joining(","));
        List<ServerProcess> started = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                started.add(ServerProcess.start(
                        directory,
                        "server",
                        "--roles",
                        "zookeeper",
                        "--data",
                        directory.resolve("zk" + i).toString(),
                        "--member-id",
                        Integer.toString(i + 1),
                        "--members",
                        servers,
                        "--security",
                        "on",
                        "--cluster-certificate",
                        certificate));
            }
            for (ServerProcess server : started) {
                server.awaitReady();
            }
            String clients = ports.subList(6, 9).stream()
                    .map(port -> LOOPBACK + ":" + port)
                    .collect(Collectors.joining(","));
            try (ServerProcess status = ServerProcess.start(
                    directory, "cluster", "status", "--zookeeper", clients, "--cluster-certificate", certificate)) {
                status.awaitExit();
                // This response proves that the ensemble has elected a leader.
                assertThat(status.errorLines()).singleElement().asString().contains("no cluster found in ZooKeeper");
            }
            assertRejectsUntrustedClients(ports.get(3), security);
            assertRejectsUntrustedClients(ports.get(6), security);

            Files.delete(security.resolve(LOOPBACK + ".pem"));
            assertSucceeds("cluster", "certificate", LOOPBACK, "--directory", security.toString());
            Path renewed = mountAsSecret(security);
            awaitCertificate(ports.get(3), renewed);
            awaitCertificate(ports.get(6), renewed);
        } finally {
            started.forEach(ServerProcess::close);
        }
    }

    /**
     * Mounts the files like a Kubernetes secret, where an update only swaps an intermediate symlink. Returns the stable
     * certificate path.
     */
    private Path mountAsSecret(Path security) throws IOException {
        Path secret = Files.createDirectories(directory.resolve("secret"));
        Path version = Files.createTempDirectory(secret, "..");
        for (String name : List.of(LOOPBACK + ".pem", GeneratedCertificates.CA_FILE)) {
            Files.copy(security.resolve(name), version.resolve(name));
            if (!Files.isSymbolicLink(secret.resolve(name))) {
                Files.createSymbolicLink(secret.resolve(name), Path.of("..data", name));
            }
        }
        Path link = Files.createSymbolicLink(secret.resolve("..data_tmp"), version);
        Files.move(link, secret.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        return secret.resolve(LOOPBACK + ".pem");
    }

    /** Waits until the port presents the certificate in {@code file}. */
    private void awaitCertificate(int port, Path file) throws Exception {
        Certificate expected = CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(Files.readAllBytes(file)));
        NetClientOptions options = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(new PemTrustOptions()
                        .addCertPath(file.resolveSibling(GeneratedCertificates.CA_FILE)
                                .toString()))
                .setKeyCertOptions(
                        new PemKeyCertOptions().addCertPath(file.toString()).addKeyPath(file.toString()));
        long deadline = System.nanoTime() + HANG_NANOS;
        Certificate presented;
        do {
            assertThat(deadline - System.nanoTime())
                    .as("time left for port %d to present the new certificate", port)
                    .isPositive();
            // Use a new client each time, because a resumed session does not receive the certificate again.
            NetClient client = vertx.createNetClient(options);
            presented = await(client.connect(port, LOOPBACK)).peerCertificates().get(0);
            await(client.close());
        } while (!presented.equals(expected));
    }

    private void assertSucceeds(ReadyLine ready, String... command) throws Exception {
        try (ServerProcess client = asAdministrator(ready, command)) {
            assertThat(client.awaitExit()).as(client.toString()).isZero();
        }
    }

    private ServerProcess asAdministrator(ReadyLine ready, String... command) throws Exception {
        List<String> all = new ArrayList<>(Arrays.asList(command));
        all.addAll(List.of(
                "--controller",
                ready.controller(),
                "--trust",
                ready.field("trust"),
                "--user",
                ready.field("user"),
                "--password-file",
                ready.field("passwordFile")));
        return ServerProcess.start(directory, all.toArray(new String[0]));
    }

    private void assertSucceeds(String... command) throws Exception {
        try (ServerProcess client = ServerProcess.start(directory, command)) {
            assertThat(client.awaitExit()).as(client.toString()).isZero();
        }
    }

    private static List<Integer> freePorts(int number) {
        return Stream.generate(TestPorts::next).limit(number).toList();
    }

    /**
     * Verifies that the port disconnects a plaintext client, a client without a certificate, and a client with an
     * untrusted certificate.
     */
    private void assertRejectsUntrustedClients(int port, Path security) throws Exception {
        GeneratedCertificates untrusted = GeneratedCertificates.forMachine(
                Files.createTempDirectory(directory, "foreign"), "foreign.pem", List.of(LOOPBACK));
        NetClientOptions encrypted = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(new PemTrustOptions()
                        .addCertPath(
                                security.resolve(GeneratedCertificates.CA_FILE).toString()));
        awaitDisconnect(new Endpoint(LOOPBACK, port), new NetClientOptions());
        awaitDisconnect(new Endpoint(LOOPBACK, port), encrypted);
        awaitDisconnect(
                new Endpoint(LOOPBACK, port),
                encrypted.setKeyCertOptions(new PemKeyCertOptions()
                        .addCertPath(untrusted.certificate().toString())
                        .addKeyPath(untrusted.key().toString())));
    }

    private void awaitDisconnect(Endpoint endpoint, NetClientOptions options) {
        NetClient client = vertx.createNetClient(options);
        Future<Void> closed = client.connect(endpoint.port(), endpoint.host()).compose(socket -> {
            Promise<Void> end = Promise.promise();
            socket.closeHandler(ignored -> end.tryComplete());
            // Send only the length prefix of a message.
            var unused = socket.write(Buffer.buffer().appendInt(1_000));
            return end.future();
        });
        await(closed.otherwiseEmpty());
        await(client.close());
    }
}
