/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.node.Endpoint;
import io.headrace.pem.Pem;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.GeneratedCertificates;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetClientOptions;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.NetSocket;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLPeerUnverifiedException;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class ClusteredVertxTest {
    private static final String LOOPBACK = "127.0.0.1";

    private final Map<String, Endpoint> buses = new ConcurrentHashMap<>();
    private final List<Vertx> started = new ArrayList<>();

    @AfterEach
    void close() {
        started.forEach(vertx -> await(vertx.close()));
    }

    private static <T> T await(Future<T> future) {
        return future.toCompletionStage()
                .toCompletableFuture()
                .orTimeout(HANG_SECONDS, TimeUnit.SECONDS)
                .join();
    }

    private Vertx start(String id) {
        return start(id, LOOPBACK, Optional.empty());
    }

    private Vertx start(String id, String bind, Optional<ClusteredVertx.TlsConfig> encryption) {
        ClusteredVertx.Listener listener = new ClusteredVertx.Listener(bind, 0, new Endpoint(LOOPBACK, 0));
        ClusteredVertx.JoinResult joined =
                await(ClusteredVertx.start(minimalOptions(), id, buses::get, listener, encryption, Optional.empty()));
        started.add(joined.vertx());
        buses.put(id, new Endpoint(LOOPBACK, joined.busPort()));
        return joined.vertx();
    }

    private static VertxOptions minimalOptions() {
        return new VertxOptions().setEventLoopPoolSize(1).setWorkerPoolSize(1).setInternalBlockingPoolSize(1);
    }

    private Vertx startWithTls(String id, GeneratedCertificates own) {
        ProcessCertificate presented = new ProcessCertificate(own.certificate(), own.ca());
        return start(
                id, LOOPBACK, Optional.of(new ClusteredVertx.TlsConfig(presented.keyManager(), presented.caFile())));
    }

    private static String request(Vertx from, String node) {
        return await(from.eventBus()
                .<String>request(ClusteredVertx.address("tests", node), "a question")
                .map(reply -> reply.body()));
    }

    private static void registerEcho(Vertx vertx, String node) {
        vertx.eventBus()
                .<String>consumer(
                        ClusteredVertx.address("tests", node),
                        message -> message.reply(node + " received " + message.body()));
    }

    @Test
    void deliversMessagesAfterNodeAddressChanges() {
        Vertx one = start("node.1");
        Vertx two = start("node-2");
        registerEcho(one, "node.1");
        registerEcho(two, "node-2");
        assertThat(request(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(request(two, "node.1")).isEqualTo("node.1 received a question");
        assertThat(request(two, "node-2")).isEqualTo("node-2 received a question");

        Endpoint before = buses.get("node-2");
        await(two.close());
        started.remove(two);
        Vertx restarted = start("node-2");
        registerEcho(restarted, "node-2");
        assertThat(buses.get("node-2")).isNotEqualTo(before);
        assertThat(request(one, "node-2")).isEqualTo("node-2 received a question");
    }

    @Test
    void supportsWildcardBindAddress() {
        Vertx one = start("node-1", "0.0.0.0", Optional.empty());
        Vertx two = start("node-2");
        registerEcho(one, "node-1");
        assertThat(request(two, "node-1")).isEqualTo("node-1 received a question");
    }

    @Test
    void acceptsOnlyNodesWithTrustedCertificates(@TempDir Path directory) throws Exception {
        GeneratedCertificates own = certificates(directory.resolve("own"));
        GeneratedCertificates foreign = certificates(directory.resolve("foreign"));
        Vertx one = startWithTls("node.1", own);
        Vertx two = startWithTls("node-2", own);
        registerEcho(one, "node.1");
        registerEcho(two, "node-2");
        assertThat(request(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(request(two, "node.1")).isEqualTo("node.1 received a question");
        assertThat(request(two, "node-2")).isEqualTo("node-2 received a question");

        NetClientOptions encrypted = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(trustOptions(own));
        awaitDisconnect(new NetClientOptions());
        awaitDisconnect(encrypted);
        awaitDisconnect(encrypted.setKeyCertOptions(keys(foreign)));
    }

    @Test
    void usesRotatedCertificateForNewConnections(@TempDir Path directory) throws Exception {
        GeneratedCertificates own = certificates(directory.resolve("own"));
        GeneratedCertificates next =
                GeneratedCertificates.forMachine(directory.resolve("own"), "next.pem", List.of(LOOPBACK));
        X509Certificate renewed =
                Pem.certificates(Files.readAllBytes(next.certificate())).get(0);
        Vertx one = startWithTls("node.1", own);
        Vertx two = startWithTls("node-2", own);
        registerEcho(one, "node.1");
        registerEcho(two, "node-2");
        assertThat(request(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(serverCertificate(own)).isNotEqualTo(renewed);
        assertThat(clientCertificate("node-3", one, own)).isNotEqualTo(renewed);

        Files.move(next.certificate(), own.certificate(), StandardCopyOption.REPLACE_EXISTING);
        eventually("the renewed certificate", () -> serverCertificate(own), renewed::equals);
        assertThat(clientCertificate("node-4", one, own)).isEqualTo(renewed);
        // Both existing and new connections work after the rotation.
        assertThat(request(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(request(two, "node.1")).isEqualTo("node.1 received a question");
    }

    private static PemKeyCertOptions keys(GeneratedCertificates certificates) {
        return new PemKeyCertOptions()
                .addCertPath(certificates.certificate().toString())
                .addKeyPath(certificates.key().toString());
    }

    private static PemTrustOptions trustOptions(GeneratedCertificates certificates) {
        return new PemTrustOptions().addCertPath(certificates.ca().toString());
    }

    /** Returns the certificate that a node presents on inbound connections. */
    private X509Certificate serverCertificate(GeneratedCertificates own) {
        Endpoint bus = requireNonNull(buses.get("node.1"));
        NetClient client = started.get(0)
                .createNetClient(new NetClientOptions()
                        .setSsl(true)
                        .setHostnameVerificationAlgorithm("")
                        .setTrustOptions(trustOptions(own))
                        .setKeyCertOptions(keys(own)));
        X509Certificate presented =
                await(client.connect(bus.port(), bus.host()).map(ClusteredVertxTest::peerCertificate));
        await(client.close());
        return presented;
    }

    /** Returns the certificate that a node presents on a new outbound connection. */
    private X509Certificate clientCertificate(String other, Vertx node, GeneratedCertificates own) {
        Promise<X509Certificate> presented = Promise.promise();
        NetServer server = await(node.createNetServer(new NetServerOptions()
                        .setSsl(true)
                        .setClientAuth(ClientAuth.REQUIRED)
                        .setTrustOptions(trustOptions(own))
                        .setKeyCertOptions(keys(own)))
                .connectHandler(socket -> presented.tryComplete(peerCertificate(socket)))
                .listen(0, LOOPBACK));
        buses.put(other, new Endpoint(LOOPBACK, server.actualPort()));
        node.eventBus().send(ClusteredVertx.address("tests", other), "a message");
        X509Certificate certificate = await(presented.future());
        await(server.close());
        return certificate;
    }

    private static X509Certificate peerCertificate(NetSocket socket) {
        try {
            return (X509Certificate) socket.sslSession().getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            throw new AssertionError(e);
        }
    }

    private static GeneratedCertificates certificates(Path directory) throws IOException {
        return GeneratedCertificates.forMachine(Files.createDirectory(directory), "machine.pem", List.of(LOOPBACK));
    }

    /** Connects to a node's event bus and waits until the node closes the connection. */
    private void awaitDisconnect(NetClientOptions options) {
        Endpoint bus = requireNonNull(buses.get("node.1"));
        NetClient untrustedClient = started.get(0).createNetClient(options);
        Future<Void> closed = untrustedClient.connect(bus.port(), bus.host()).compose(socket -> {
            Promise<Void> end = Promise.promise();
            socket.closeHandler(v -> end.tryComplete());
            // Send only the length prefix of a message.
            var unused = socket.write(Buffer.buffer().appendInt(1_000));
            return end.future();
        });
        await(closed.otherwiseEmpty());
        await(untrustedClient.close());
    }
}
