/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.codecs.node.Endpoint;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.Server;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.json.JsonObject;
import io.vertx.core.net.NetClient;
import io.vertx.core.net.NetServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import io.vertx.core.net.PemTrustOptions;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the modes that enable only TLS or only accounts. */
@Tag("long")
@SuppressWarnings("NullAway.Init") // Each test calls start, with its own mode.
final class SecurityModesTest {
    private static final String HOST = "127.0.0.1";
    private static final StreamName STREAM = StreamName.of("s/t");
    private static final String EVENTS = "/v1/scopes/s/streams/t/events";

    private final Vertx vertx = Vertx.vertx();
    private final NetClient backends = vertx.createNetClient();
    private final Map<String, String> settings =
            new HashMap<>(Map.of("controller-port", "0", "store-port", "0", "http-port", "0"));

    @TempDir
    Path directory;

    private Server<ServerAddresses> server;
    private ClientOptions anonymous;
    private HttpClient http;

    @AfterEach
    void stop() {
        if (server != null) {
            server.stop();
        }
        vertx.close().await();
    }

    @Test
    void encryptsWithoutAccounts() throws Exception {
        start("tls");
        assertThat(server.addresses().controller()).startsWith("tls://");
        assertThat(directory.resolve("data/security/accounts")).doesNotExist();
        assertRoundTrip(anonymous, "");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void authenticatesOnPlaintextListeners(boolean hasTlsProxy) throws Exception {
        if (hasTlsProxy) {
            GeneratedCertificates certificates = GeneratedCertificates.loadOrGenerate(directory, Set.of(HOST));
            settings.put("tls-trust", certificates.ca().toString());
            for (String listener : List.of("controller", "store", "http")) {
                startProxy(listener, certificates);
            }
        }
        start("proxy");
        String password = Files.readString(directory.resolve("data/security/admin-password"))
                .strip();
        Credentials admin = Credentials.password("admin", password);

        assertRoundTrip(anonymous.withCredentials(admin), admin.authorization());
        assertThat(post(EVENTS, "", "event").statusCode()).isEqualTo(401);
        String login = JsonObject.of("user", "admin", "password", password).encode();
        assertThat(post("/v1/login", "", login).getHeader("Set-Cookie")).contains("Secure");
        try (HeadraceClient client = HeadraceClient.connect(anonymous)) {
            assertThatThrownBy(client.administration().scopeExists("s")::blockingGet)
                    .hasMessageContaining("UNAUTHENTICATED");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"open", "tls"})
    void servesHttpWhileAdvertisedAddressesAreUnreachable(String mode) throws Exception {
        settings.put("advertised-controller", "balancer.invalid:1");
        settings.put("advertised-store", "balancer.invalid:2");
        start(mode);
        assertThat(post("/v1/scopes", "", JsonObject.of("scopeName", "s").encode())
                        .statusCode())
                .isEqualTo(201);
        assertThat(post(
                                "/v1/scopes/s/streams",
                                "",
                                JsonObject.of(
                                                "streamName",
                                                "t",
                                                "scalingPolicy",
                                                JsonObject.of("type", "FIXED_NUM_SEGMENTS", "minSegments", 1))
                                        .encode())
                        .statusCode())
                .isEqualTo(201);
        assertThat(post(EVENTS, "", "event").statusCode()).isEqualTo(201);
    }

    @Test
    void rejectsAccountsThatWouldBeIgnored() {
        settings.put("accounts", directory.resolve("accounts").toString());
        assertThatThrownBy(() -> start("tls")).hasMessageContaining("does not authenticate clients");
    }

    private void start(String mode) throws Exception {
        settings.putAll(
                Map.of("security", mode, "data", directory.resolve("data").toString()));
        server = StandaloneServer.start(Settings.resolve(settings, Map.of(), null));
        String trust = server.addresses().securityFields().getString("trust");
        if (trust == null) {
            anonymous =
                    ClientOptions.of(URI.create("tcp://" + server.addresses().controller()));
            http = vertx.createHttpClient();
        } else {
            anonymous = ClientOptions.of(URI.create(server.addresses().controller()))
                    .withTrust(Path.of(trust));
            http = vertx.createHttpClient(
                    new HttpClientOptions().setSsl(true).setTrustOptions(new PemTrustOptions().addCertPath(trust)));
        }
    }

    private void startProxy(String listener, GeneratedCertificates certificates) throws IOException {
        NetServerOptions options = new NetServerOptions()
                .setSsl(true)
                .setUseAlpn(listener.equals("controller"))
                .setKeyCertOptions(new PemKeyCertOptions()
                        .setCertPath(certificates.certificate().toString())
                        .setKeyPath(certificates.key().toString()));
        options.getSslOptions().setApplicationLayerProtocols(List.of("h2"));
        try (ServerSocket reserved = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            int backendPort = reserved.getLocalPort();
            int port = vertx.createNetServer(options)
                    .connectHandler(front -> {
                        front.pause();
                        backends.connect(backendPort, HOST)
                                .compose(back -> Future.all(front.pipeTo(back), back.pipeTo(front)))
                                .onFailure(cause -> front.close());
                    })
                    .listen(0, HOST)
                    .await()
                    .actualPort();
            settings.put(listener + "-port", String.valueOf(backendPort));
            settings.put("advertised-" + listener, HOST + ":" + port);
        }
    }

    /** Writes over HTTP, which also exercises the server's internal client. */
    private void assertRoundTrip(ClientOptions options, String authorization) {
        try (HeadraceClient client = HeadraceClient.connect(options)) {
            client.administration().createScope("s").ignoreElement().blockingAwait();
            client.administration()
                    .createStream(STREAM, StreamConfiguration.fixed(1))
                    .ignoreElement()
                    .blockingAwait();
            assertThat(post(EVENTS, authorization, "event").statusCode()).isEqualTo(201);
            assertThat(client.reader(STREAM, Serializers.utf8())
                            .events()
                            .blockingFirst()
                            .value())
                    .isEqualTo("event");
        }
    }

    private HttpClientResponse post(String path, String authorization, String body) {
        return http.request(
                        HttpMethod.POST,
                        Endpoint.parse(server.addresses().http()).port(),
                        HOST,
                        path)
                .compose(request ->
                        request.putHeader("Authorization", authorization).send(body))
                .await();
    }
}
