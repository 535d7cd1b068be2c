/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.Certificates;
import io.headrace.testkit.net.TestPorts;
import io.headrace.verticles.net.Endpoint;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.Certificate;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests secured clusters: users authenticate by password, processes by certificate, and all other peers are rejected.
 */
@Timeout(300)
@Tag("long")
final class SecuredClusterIT {
    private static final String HERE = "127.0.0.1";

    private final Vertx vertx = Vertx.vertx();

    @TempDir
    Path folder;

    @AfterEach
    void close() {
        await(vertx.close());
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    @Test
    void aClusterFromOneCommandServesItsUsersAndGoesOnWithoutANode() throws Exception {
        Path data = folder.resolve("data");
        try (ServerProcess cluster = ServerProcess.start(
                folder,
                "cluster",
                "start",
                "--security",
                "on",
                "--data",
                data.toString(),
                "--controller-port",
                "0",
                "--store-port",
                "0",
                "--http-port",
                "0")) {
            JsonObject ready = cluster.awaitReadyLine();
            assertThat(ready.getString("controller")).startsWith("tls://").contains(",");
            // On a busy machine, a slow response may cause the client to retry.
            succeed(ready, "scope", "create", "s", "--if-absent");
            // Spread segments over all nodes, so that each must accept tokens issued by the others.
            succeed(ready, "stream", "create", "s/t", "--segments", "16", "--if-absent");
            succeed(ready, "bench", "write", "--stream", "s/t", "--seconds", "1");
            try (ServerProcess nobody = ServerProcess.start(
                    folder,
                    "scope",
                    "list",
                    "--controller",
                    ready.getString("controller"),
                    "--trust",
                    ready.getString("trust"))) {
                assertThat(nobody.awaitEnd()).as(nobody.toString()).isEqualTo(1);
            }

            // The most recently started process is a node.
            ProcessHandle node = ProcessHandle.of(cluster.pid())
                    .orElseThrow()
                    .children()
                    .reduce((one, other) -> one.pid() > other.pid() ? one : other)
                    .orElseThrow();
            node.destroyForcibly();
            node.onExit().get(30, TimeUnit.SECONDS);
            succeed(ready, "bench", "write", "--stream", "s/t", "--seconds", "1");
            succeed(ready, "bench", "read", "--stream", "s/t");

            for (String log : List.of("zookeeper", "bookie-1", "node-1")) {
                assertThat(data.resolve(log + ".log"))
                        .content()
                        .doesNotContain(Files.readString(data.resolve("security/admin-password"))
                                .strip())
                        .doesNotContain("ERROR");
            }
            cluster.terminate();
            cluster.awaitEnd();
        }
    }

    @Test
    void serversOfZooKeeperTalkToNobodyWithoutACertificateOfTheirAuthorityAndTakeANewOne() throws Exception {
        Path security = folder.resolve("security");
        succeed("cluster", "certificate", HERE, "--folder", security.toString());
        String certificate = mountAsSecret(security).toString();
        List<Integer> ports = freePorts(9);
        String servers = IntStream.range(0, 3)
                .mapToObj(i -> (i + 1) + "=" + HERE + ":" + ports.get(i) + ":" + ports.get(i + 3))
                .collect(Collectors.joining(","));
        List<ServerProcess> started = new ArrayList<>();
        try {
            for (int i = 0; i < 3; i++) {
                started.add(ServerProcess.start(
                        folder,
                        "zookeeper",
                        "--data",
                        folder.resolve("zk" + i).toString(),
                        "--port",
                        ports.get(i + 6).toString(),
                        "--id",
                        Integer.toString(i + 1),
                        "--servers",
                        servers,
                        "--security",
                        "on",
                        "--cluster-certificate",
                        certificate));
            }
            for (ServerProcess server : started) {
                server.awaitReadyLine();
            }
            String clients =
                    ports.subList(6, 9).stream().map(port -> HERE + ":" + port).collect(Collectors.joining(","));
            try (ServerProcess status = ServerProcess.start(
                    folder, "cluster", "status", "--zookeeper", clients, "--cluster-certificate", certificate)) {
                status.awaitEnd();
                // This response proves that the ensemble has elected a leader.
                assertThat(status.errorLines()).singleElement().asString().contains("no node has ever started");
            }
            awaitRefusals(ports.get(3), security);
            awaitRefusals(ports.get(6), security);

            Files.delete(security.resolve(HERE + ".pem"));
            succeed("cluster", "certificate", HERE, "--folder", security.toString());
            Path renewed = mountAsSecret(security);
            awaitShown(ports.get(3), renewed);
            awaitShown(ports.get(6), renewed);
        } finally {
            started.forEach(ServerProcess::close);
        }
    }

    /**
     * Mounts the files like a Kubernetes secret, where an update only swaps an intermediate symlink. Returns the stable
     * certificate path.
     */
    private Path mountAsSecret(Path security) throws IOException {
        Path secret = Files.createDirectories(folder.resolve("secret"));
        Path version = Files.createTempDirectory(secret, "..");
        for (String name : List.of(HERE + ".pem", Certificates.AUTHORITY_FILE)) {
            Files.copy(security.resolve(name), version.resolve(name));
            if (!Files.isSymbolicLink(secret.resolve(name))) {
                Files.createSymbolicLink(secret.resolve(name), Path.of("..data", name));
            }
        }
        Path link = Files.createSymbolicLink(secret.resolve("..data_tmp"), version);
        Files.move(link, secret.resolve("..data"), StandardCopyOption.ATOMIC_MOVE);
        return secret.resolve(HERE + ".pem");
    }

    /** Waits until the port presents the certificate in {@code file}. */
    private void awaitShown(int port, Path file) throws Exception {
        Certificate wanted = CertificateFactory.getInstance("X.509")
                .generateCertificate(new ByteArrayInputStream(Files.readAllBytes(file)));
        NetClientOptions options = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(new PemTrustOptions()
                        .addCertPath(
                                file.resolveSibling(Certificates.AUTHORITY_FILE).toString()))
                .setKeyCertOptions(
                        new PemKeyCertOptions().addCertPath(file.toString()).addKeyPath(file.toString()));
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        Certificate shown;
        do {
            assertThat(deadline - System.nanoTime())
                    .as("time left for port %d to present the new certificate", port)
                    .isPositive();
            // Use a new client each time, because a resumed session does not receive the certificate again.
            NetClient client = vertx.createNetClient(options);
            shown = await(client.connect(port, HERE)).peerCertificates().get(0);
            await(client.close());
        } while (!shown.equals(wanted));
    }

    /** A store-only node writes to the audit stream even though it serves no controller requests. */
    @Test
    void whatHappensAtANodeThatOnlyStoresIsInTheAuditToo() throws Exception {
        Path security = folder.resolve("security");
        succeed("cluster", "certificate", HERE, "--folder", security.toString());
        List<Integer> ports = freePorts(2);
        String zooKeeper = HERE + ":" + ports.get(0);
        List<ServerProcess> started = new ArrayList<>();
        try {
            started.add(begin(security, "zookeeper", "--port", ports.get(0).toString()));
            started.get(0).awaitReadyLine();
            started.add(begin(security, "bookie", "--port", ports.get(1).toString(), "--zookeeper", zooKeeper));
            started.get(1).awaitReadyLine();
            started.add(node(security, zooKeeper, "controller", HERE));
            started.add(node(security, zooKeeper, "store", "localhost"));
            JsonObject ready = started.get(2).awaitReadyLine();
            int http = Endpoint.parse(started.get(3).awaitReadyLine().getString("http"))
                    .port();
            assertThat(status(http, security)).isEqualTo(401);

            long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(2);
            while (audit(ready)
                    .noneMatch(event -> event.getString("event").equals("login-refused")
                            && event.getString("server").equals("localhost"))) {
                assertThat(System.nanoTime()).isLessThan(deadline);
            }
        } finally {
            Collections.reverse(started);
            started.forEach(ServerProcess::close);
        }
    }

    private ServerProcess begin(Path security, String... command) throws Exception {
        List<String> all = new ArrayList<>(Arrays.asList(command));
        all.addAll(List.of(
                "--data",
                Files.createTempDirectory(folder, command[0]).toString(),
                "--security",
                "on",
                "--cluster-certificate",
                security.resolve(HERE + ".pem").toString()));
        return ServerProcess.start(folder, all.toArray(new String[0]));
    }

    private ServerProcess node(Path security, String zooKeeper, String role, String advertised) throws Exception {
        List<Integer> ports = freePorts(4);
        return begin(
                security,
                "server",
                "--node",
                role,
                "--roles",
                role,
                "--advertised-host",
                advertised,
                "--zookeeper",
                zooKeeper,
                "--bookies",
                "1/1/1",
                "--session-timeout",
                "30s",
                "--tier2",
                folder.resolve("tier2").toUri().toString(),
                "--controller-port",
                ports.get(0).toString(),
                "--store-port",
                ports.get(1).toString(),
                "--http-port",
                ports.get(2).toString(),
                "--bus-port",
                ports.get(3).toString());
    }

    /** Returns the HTTP status of an unauthenticated request. */
    private int status(int port, Path security) {
        HttpClientOptions options = new HttpClientOptions()
                .setSsl(true)
                .setTrustOptions(new PemTrustOptions()
                        .addCertPath(
                                security.resolve(Certificates.AUTHORITY_FILE).toString()));
        HttpClient client = vertx.createHttpClient(options);
        int status = await(client.request(HttpMethod.GET, port, "localhost", "/metrics")
                .compose(HttpClientRequest::send)
                .map(HttpClientResponse::statusCode));
        await(client.close());
        return status;
    }

    private Stream<JsonObject> audit(JsonObject ready) throws Exception {
        try (ServerProcess audit = asAdministrator(ready, "audit", "--output", "json")) {
            assertThat(audit.awaitEnd()).as(audit.toString()).isZero();
            return audit.output().lines().map(JsonObject::new);
        }
    }

    private void succeed(JsonObject ready, String... command) throws Exception {
        try (ServerProcess client = asAdministrator(ready, command)) {
            assertThat(client.awaitEnd()).as(client.toString()).isZero();
        }
    }

    private ServerProcess asAdministrator(JsonObject ready, String... command) throws Exception {
        List<String> all = new ArrayList<>(Arrays.asList(command));
        all.addAll(List.of(
                "--controller",
                ready.getString("controller"),
                "--trust",
                ready.getString("trust"),
                "--user",
                ready.getString("user"),
                "--password-file",
                ready.getString("passwordFile")));
        return ServerProcess.start(folder, all.toArray(new String[0]));
    }

    private void succeed(String... command) throws Exception {
        try (ServerProcess client = ServerProcess.start(folder, command)) {
            assertThat(client.awaitEnd()).as(client.toString()).isZero();
        }
    }

    private static List<Integer> freePorts(int number) {
        return Stream.generate(TestPorts::next).limit(number).toList();
    }

    /**
     * Verifies that the port disconnects a plaintext client, a client without a certificate, and a client with an
     * untrusted certificate.
     */
    private void awaitRefusals(int port, Path security) throws Exception {
        Certificates foreign =
                Certificates.ofMachine(Files.createTempDirectory(folder, "foreign"), "foreign.pem", List.of(HERE));
        NetClientOptions encrypted = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(new PemTrustOptions()
                        .addCertPath(
                                security.resolve(Certificates.AUTHORITY_FILE).toString()));
        awaitHungUp(new Endpoint(HERE, port), new NetClientOptions());
        awaitHungUp(new Endpoint(HERE, port), encrypted);
        awaitHungUp(
                new Endpoint(HERE, port),
                encrypted.setKeyCertOptions(new PemKeyCertOptions()
                        .addCertPath(foreign.certificate().toString())
                        .addKeyPath(foreign.key().toString())));
    }

    private void awaitHungUp(Endpoint at, NetClientOptions options) {
        NetClient stranger = vertx.createNetClient(options);
        Future<Void> closed = stranger.connect(at.port(), at.host()).compose(socket -> {
            Promise<Void> end = Promise.promise();
            socket.closeHandler(nothing -> end.tryComplete());
            // Send only the length prefix of a message.
            var unused = socket.write(Buffer.buffer().appendInt(1_000));
            return end.future();
        });
        await(closed.otherwiseEmpty());
        await(stranger.close());
    }
}
