/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.Certificates;
import io.headrace.security.Pem;
import io.headrace.verticles.net.Endpoint;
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
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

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
                .orTimeout(60, TimeUnit.SECONDS)
                .join();
    }

    private Vertx start(String id) {
        return start(id, LOOPBACK, Optional.empty());
    }

    private Vertx start(String id, String bind, Optional<ClusteredVertx.Encryption> encryption) {
        ClusteredVertx.Listener listener = new ClusteredVertx.Listener(bind, 0, new Endpoint(LOOPBACK, 0));
        ClusteredVertx.Joined joined = await(ClusteredVertx.start(small(), id, buses::get, listener, encryption));
        started.add(joined.vertx());
        buses.put(id, new Endpoint(LOOPBACK, joined.busPort()));
        return joined.vertx();
    }

    private static VertxOptions small() {
        return new VertxOptions().setEventLoopPoolSize(1).setWorkerPoolSize(1).setInternalBlockingPoolSize(1);
    }

    private Vertx certified(String id, Certificates own) {
        ProcessCertificate shown = new ProcessCertificate(own.certificate(), own.authority());
        return start(id, LOOPBACK, Optional.of(new ClusteredVertx.Encryption(shown.keys(), shown.authority())));
    }

    private static String ask(Vertx from, String node) {
        return await(from.eventBus()
                .<String>request(ClusteredVertx.address("tests", node), "a question")
                .map(answer -> answer.body()));
    }

    private static void answering(Vertx vertx, String node) {
        vertx.eventBus()
                .<String>consumer(
                        ClusteredVertx.address("tests", node),
                        message -> message.reply(node + " received " + message.body()));
    }

    @Test
    void nodesTalkWhereverTheyAreAtPresent() {
        Vertx one = start("node.1");
        Vertx two = start("node-2");
        answering(one, "node.1");
        answering(two, "node-2");
        assertThat(ask(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(ask(two, "node.1")).isEqualTo("node.1 received a question");
        assertThat(ask(two, "node-2")).isEqualTo("node-2 received a question");

        Endpoint before = buses.get("node-2");
        await(two.close());
        started.remove(two);
        Vertx again = start("node-2");
        answering(again, "node-2");
        assertThat(buses.get("node-2")).isNotEqualTo(before);
        assertThat(ask(one, "node-2")).isEqualTo("node-2 received a question");
    }

    @Test
    void aNodeMayListenOnAllAddresses() {
        Vertx one = start("node-1", "0.0.0.0", Optional.empty());
        Vertx two = start("node-2");
        answering(one, "node-1");
        assertThat(ask(two, "node-1")).isEqualTo("node-1 received a question");
    }

    @Test
    void nodesWithCertificatesTalkAndNobodyElseIsHeard(@TempDir Path folder) throws Exception {
        Certificates own = certificates(folder.resolve("own"));
        Certificates foreign = certificates(folder.resolve("foreign"));
        Vertx one = certified("node.1", own);
        Vertx two = certified("node-2", own);
        answering(one, "node.1");
        answering(two, "node-2");
        assertThat(ask(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(ask(two, "node.1")).isEqualTo("node.1 received a question");
        assertThat(ask(two, "node-2")).isEqualTo("node-2 received a question");

        NetClientOptions encrypted = new NetClientOptions()
                .setSsl(true)
                .setHostnameVerificationAlgorithm("")
                .setTrustOptions(trusted(own));
        awaitHungUp(new NetClientOptions());
        awaitHungUp(encrypted);
        awaitHungUp(encrypted.setKeyCertOptions(keys(foreign)));
    }

    @Test
    void newConnectionsGetTheCertificateThatIsInTheFileNow(@TempDir Path folder) throws Exception {
        Certificates own = certificates(folder.resolve("own"));
        Certificates next = Certificates.ofMachine(folder.resolve("own"), "next.pem", List.of(LOOPBACK));
        X509Certificate renewed =
                Pem.certificates(Files.readAllBytes(next.certificate())).get(0);
        Vertx one = certified("node.1", own);
        Vertx two = certified("node-2", own);
        answering(one, "node.1");
        answering(two, "node-2");
        assertThat(ask(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(shownByBus(own)).isNotEqualTo(renewed);
        assertThat(shownTo("node-3", one, own)).isNotEqualTo(renewed);

        Files.move(next.certificate(), own.certificate(), StandardCopyOption.REPLACE_EXISTING);
        long deadline = System.nanoTime() + TimeUnit.MINUTES.toNanos(1);
        while (!shownByBus(own).equals(renewed)) {
            assertThat(System.nanoTime()).isLessThan(deadline);
        }
        assertThat(shownTo("node-4", one, own)).isEqualTo(renewed);
        // Both existing and new connections work after the rotation.
        assertThat(ask(one, "node-2")).isEqualTo("node-2 received a question");
        assertThat(ask(two, "node.1")).isEqualTo("node.1 received a question");
    }

    private static PemKeyCertOptions keys(Certificates of) {
        return new PemKeyCertOptions()
                .addCertPath(of.certificate().toString())
                .addKeyPath(of.key().toString());
    }

    private static PemTrustOptions trusted(Certificates of) {
        return new PemTrustOptions().addCertPath(of.authority().toString());
    }

    /** Returns the certificate that a node presents on inbound connections. */
    private X509Certificate shownByBus(Certificates own) {
        Endpoint bus = requireNonNull(buses.get("node.1"));
        NetClient client = started.get(0)
                .createNetClient(new NetClientOptions()
                        .setSsl(true)
                        .setHostnameVerificationAlgorithm("")
                        .setTrustOptions(trusted(own))
                        .setKeyCertOptions(keys(own)));
        X509Certificate shown = await(client.connect(bus.port(), bus.host()).map(ClusteredVertxTest::peer));
        await(client.close());
        return shown;
    }

    /** Returns the certificate that a node presents on a new outbound connection. */
    private X509Certificate shownTo(String other, Vertx node, Certificates own) {
        Promise<X509Certificate> shown = Promise.promise();
        NetServer server = await(node.createNetServer(new NetServerOptions()
                        .setSsl(true)
                        .setClientAuth(ClientAuth.REQUIRED)
                        .setTrustOptions(trusted(own))
                        .setKeyCertOptions(keys(own)))
                .connectHandler(socket -> shown.tryComplete(peer(socket)))
                .listen(0, LOOPBACK));
        buses.put(other, new Endpoint(LOOPBACK, server.actualPort()));
        node.eventBus().send(ClusteredVertx.address("tests", other), "a message");
        X509Certificate certificate = await(shown.future());
        await(server.close());
        return certificate;
    }

    private static X509Certificate peer(NetSocket socket) {
        try {
            return (X509Certificate) socket.sslSession().getPeerCertificates()[0];
        } catch (SSLPeerUnverifiedException e) {
            throw new AssertionError(e);
        }
    }

    private static Certificates certificates(Path folder) throws IOException {
        return Certificates.ofMachine(Files.createDirectory(folder), "machine.pem", List.of(LOOPBACK));
    }

    /** Connects to a node's event bus and waits until the node closes the connection. */
    private void awaitHungUp(NetClientOptions options) {
        Endpoint bus = requireNonNull(buses.get("node.1"));
        NetClient stranger = started.get(0).createNetClient(options);
        Future<Void> closed = stranger.connect(bus.port(), bus.host()).compose(socket -> {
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
