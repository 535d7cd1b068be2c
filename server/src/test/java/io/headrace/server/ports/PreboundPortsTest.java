/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.ports;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.server.Await;
import io.headrace.server.StartException;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.net.TestPorts;
import io.vertx.core.AbstractVerticle;
import io.vertx.core.DeploymentOptions;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.Vertx;
import io.vertx.core.VertxOptions;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClient;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientRequest;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class PreboundPortsTest {
    private static final int CLIENTS = 4;

    /** An HTTP/2 SETTINGS frame that allows 100 concurrent streams. */
    private static final byte[] SETTINGS = {0, 0, 6, 4, 0, 0, 0, 0, 0, 0, 3, 0, 0, 0, 100};

    private final int port = TestPorts.next();

    private PreboundPorts open() {
        return open(List.of(Settings.STORE_PORT));
    }

    private PreboundPorts open(List<Setting<Integer>> settings) {
        Map<String, String> values = new HashMap<>();
        for (Setting<Integer> setting : settings) {
            values.put(setting.name(), Integer.toString(port));
        }
        return PreboundPorts.of(Settings.resolve(values, Map.of(), null), settings);
    }

    private Socket connect() throws IOException {
        return new Socket(InetAddress.getLoopbackAddress(), port);
    }

    /** Sends its number to every client. */
    private final class Greeter extends AbstractVerticle {
        private final int number;

        Greeter(int number) {
            this.number = number;
        }

        @Override
        public void start(Promise<Void> started) {
            vertx.createNetServer()
                    .connectHandler(socket -> socket.write(Buffer.buffer(new byte[] {(byte) number})))
                    .listen(port, InetAddress.getLoopbackAddress().getHostAddress())
                    .<Void>mapEmpty()
                    .onComplete(started);
        }
    }

    @Test
    void distributesEarlyConnectionsAcrossEventLoops() throws Exception {
        List<Socket> clients = new ArrayList<>();
        try (PreboundPorts ports = open()) {
            for (int i = 0; i < CLIENTS; i++) {
                clients.add(connect());
            }
            Vertx vertx = ports.createVertx(new VertxOptions().setEventLoopPoolSize(2));
            try {
                ports.handOver(port);
                for (int i = 0; i < 2; i++) {
                    Await.result(
                            "deploying",
                            vertx.deployVerticle(new Greeter(i), new DeploymentOptions()),
                            Duration.ofSeconds(30));
                }
                ports.startAccepting();
                clients.add(connect());
                Set<Integer> greetedBy = new HashSet<>();
                for (Socket client : clients) {
                    greetedBy.add(client.getInputStream().read());
                }
                assertThat(greetedBy).containsExactlyInAnyOrder(0, 1);
            } finally {
                Await.result("closing", vertx.close(), Duration.ofSeconds(30));
            }
            assertThatThrownBy(this::connect).isInstanceOf(SocketException.class);
        } finally {
            for (Socket client : clients) {
                client.close();
            }
        }
    }

    /**
     * gRPC calls fail without a SETTINGS frame, and a client may have more pending calls than the stream limit allows.
     */
    @Test
    void sendsPrefaceImmediatelyAndServesEarlyCallsAfterStartup() throws Exception {
        String host = InetAddress.getLoopbackAddress().getHostAddress();
        try (PreboundPorts ports = open(List.of(Settings.CONTROLLER_PORT));
                Socket early = connect()) {
            assertThat(early.getInputStream().readNBytes(SETTINGS.length)).isEqualTo(SETTINGS);
            Vertx vertx = ports.createVertx(new VertxOptions());
            try {
                HttpClient client = vertx.createHttpClient(new HttpClientOptions()
                        .setProtocolVersion(HttpVersion.HTTP_2)
                        .setHttp2ClearTextUpgrade(false));
                List<Future<Buffer>> responses = new ArrayList<>();
                for (int i = 0; i < 150; i++) {
                    responses.add(client.request(HttpMethod.GET, port, host, "/")
                            .compose(HttpClientRequest::send)
                            .compose(HttpClientResponse::body));
                }
                ports.handOver(port);
                Await.result(
                        "listening",
                        vertx.createHttpServer()
                                .requestHandler(request -> request.response().end("served"))
                                .listen(port, host),
                        Duration.ofSeconds(30));
                assertThat(responses).noneMatch(Future::isComplete);
                ports.startAccepting();
                for (Future<Buffer> response : responses) {
                    assertThat(Await.result("awaiting the response", response, Duration.ofSeconds(30)))
                            .hasToString("served");
                }
                Await.result("closing", client.close(), Duration.ofSeconds(30));
            } finally {
                Await.result("closing", vertx.close(), Duration.ofSeconds(30));
            }
            assertThat(early.getInputStream().read()).isEqualTo(-1);
        }
    }

    @Test
    void disconnectsEarlyClientsWhenStartupFails() throws Exception {
        PreboundPorts ports = open(List.of(Settings.CONTROLLER_PORT));
        try (Socket early = connect()) {
            early.getInputStream().readNBytes(SETTINGS.length);
            ports.close();
            assertThat(early.getInputStream().read()).isEqualTo(-1);
            assertThatThrownBy(this::connect).isInstanceOf(SocketException.class);
        }
    }

    @Test
    void reportsPortInUseWithRemedy() throws Exception {
        try (ServerSocket other = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
            assertThatThrownBy(this::open)
                    .isInstanceOf(StartException.class)
                    .hasMessageContaining("cannot listen on port " + other.getLocalPort())
                    .hasMessageContaining("--" + Settings.STORE_PORT.name());
        }
    }

    @Test
    void reportsDuplicatePortSettings() {
        assertThatThrownBy(() -> open(List.of(Settings.STORE_PORT, Settings.STORE_PORT)))
                .isInstanceOf(StartException.class)
                .hasMessageContaining("assign a different port to each listener");
        open().close();
    }

    @Test
    void closesPortsThatWereNotAdopted() {
        open().close();
        assertThatThrownBy(this::connect).isInstanceOf(SocketException.class);
        open().close();
    }
}
