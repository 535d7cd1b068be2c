/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.cluster;

import io.headrace.codecs.node.Endpoint;
import io.headrace.verticles.vertx.VertxInternals;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.eventbus.EventBusOptions;
import io.vertx.core.http.ClientAuth;
import io.vertx.core.net.ClientSSLOptions;
import io.vertx.core.net.KeyCertOptions;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServer;
import io.vertx.core.net.PemTrustOptions;
import io.vertx.core.net.ServerSSLOptions;
import io.vertx.core.net.TrustOptions;
import java.nio.file.Path;
import java.util.Optional;
import java.util.function.Function;
import javax.net.ssl.X509KeyManager;
import org.jspecify.annotations.Nullable;

/**
 * Starts Vert.x with an event bus that spans all cluster nodes. {@link ViewClusterManager} resolves message recipients.
 */
public final class ClusteredVertx {
    /**
     * The event bus listener of a node.
     *
     * @param bind the bind address
     * @param port the port to bind, or 0 for an ephemeral port
     * @param advertised the address that other nodes connect to, which may have a different port; port 0 means the
     *     bound port
     */
    public record Listener(String bind, int port, Endpoint advertised) {}

    /**
     * A node that has joined the event bus.
     *
     * @param busPort the port that the event bus listens on
     */
    public record JoinResult(Vertx vertx, int busPort) {}

    /**
     * Mutual TLS settings for the event bus. Messages are encrypted, and accepted only from nodes with a certificate
     * from the same CA.
     *
     * @param keys provides this node's certificate; queried for each connection, so that the certificate can be rotated
     * @param caFile the PEM file with the CA certificate
     */
    public record TlsConfig(X509KeyManager keys, Path caFile) {
        private KeyCertOptions keyCertOptions() {
            return KeyCertOptions.wrap(keys);
        }

        private TrustOptions trustOptions() {
            return new PemTrustOptions().addCertPath(caFile.toString());
        }
    }

    private static final int CONNECT_TIMEOUT_MILLIS = 3_000;
    private static final int PING_INTERVAL_MILLIS = 2_000;
    private static final int PING_TIMEOUT_MILLIS = 3_000;

    /** Only the connecting side pings, so the accepting side needs a timeout. Applications ping every 20 s by default. */
    private static final int READ_IDLE_SECONDS = 60;

    private ClusteredVertx() {}

    /**
     * Returns the event bus address on which a node receives commands.
     *
     * @param kind the command kind; must not contain dots
     */
    public static String address(String kind, String node) {
        return ViewClusterManager.address(kind, node);
    }

    /**
     * Joins the cluster event bus.
     *
     * @param nodeId the ID of this node
     * @param endpointLookup returns the event bus endpoint for a node ID, or null if the node is not live; called on any thread
     * @param encryption the TLS settings, or empty for plaintext
     * @param applications locates applications, or empty if only nodes use the event bus
     */
    public static Future<JoinResult> start(
            VertxOptions options,
            String nodeId,
            Function<String, @Nullable Endpoint> endpointLookup,
            Listener listener,
            Optional<TlsConfig> encryption,
            Optional<? extends ApplicationDirectory> applications) {
        Endpoint advertised = listener.advertised();
        EventBusOptions bus = options.getEventBusOptions()
                .setHost(listener.bind())
                .setPort(listener.port())
                .setClusterPublicHost(advertised.host())
                // Drop the connection to an unresponsive node at about the time its session expires, then reconnect.
                .setConnectTimeout(CONNECT_TIMEOUT_MILLIS)
                .setReadIdleTimeout(READ_IDLE_SECONDS)
                .setClusterPingInterval(PING_INTERVAL_MILLIS)
                .setClusterPingReplyInterval(PING_TIMEOUT_MILLIS);
        if (advertised.port() != 0) {
            bus.setClusterPublicPort(advertised.port());
        }
        encryption.ifPresent(
                tls -> bus.setSsl(true).setTrustOptions(tls.trustOptions()).setClientAuth(ClientAuth.REQUIRED));
        ViewClusterManager manager = new ViewClusterManager(nodeId, endpointLookup, applications.orElse(null));
        return Vertx.builder()
                .with(options)
                .withClusterManager(manager)
                .buildClustered()
                .compose(vertx -> encryption
                        .map(tls -> installCertificate(vertx, tls).onFailure(cause -> vertx.close()))
                        .orElseGet(Future::succeededFuture)
                        .map(vertx))
                .map(vertx -> new JoinResult(
                        vertx,
                        listener.port() != 0
                                ? listener.port()
                                : manager.getNodeInfo().port()));
    }

    /**
     * Installs the certificate on the event bus server and client; handshakes fail until then. Vert.x builds the bus
     * from JSON options, which can hold file paths but not a key manager, and does not expose the server and client
     * that it creates.
     */
    private static Future<Void> installCertificate(Vertx vertx, TlsConfig tls) {
        NetServer server = VertxInternals.eventBusServer(vertx);
        NetClient client = VertxInternals.eventBusClient(vertx);
        return Future.all(
                        server.updateSSLOptions(new ServerSSLOptions()
                                .setKeyCertOptions(tls.keyCertOptions())
                                .setTrustOptions(tls.trustOptions())
                                .setClientAuth(ClientAuth.REQUIRED)),
                        client.updateSSLOptions(new ClientSSLOptions()
                                .setKeyCertOptions(tls.keyCertOptions())
                                .setTrustOptions(tls.trustOptions())
                                // Nodes connect by address, and the address may not be in the certificate.
                                .setHostnameVerificationAlgorithm("")))
                .mapEmpty();
    }
}
