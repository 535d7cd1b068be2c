/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.grpc.CallOptions;
import io.grpc.ManagedChannel;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.headrace.testkit.process.ServerProcess;
import io.pravega.client.ByteStreamClientFactory;
import io.pravega.client.ClientConfig;
import io.pravega.client.admin.StreamManager;
import io.pravega.client.byteStream.ByteStreamReader;
import io.pravega.client.byteStream.ByteStreamWriter;
import io.pravega.client.control.impl.Controller;
import io.pravega.client.control.impl.ControllerImpl;
import io.pravega.client.control.impl.ControllerImplConfig;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.Transaction;
import io.pravega.common.util.RetriesExhaustedException;
import io.pravega.controller.stream.api.grpc.v1.Controller.ServerRequest;
import io.pravega.controller.stream.api.grpc.v1.Controller.ServerResponse;
import io.pravega.controller.stream.api.grpc.v1.ControllerServiceGrpc;
import io.pravega.shared.security.auth.DefaultCredentials;
import java.io.ByteArrayInputStream;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletionException;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSession;
import javax.net.ssl.SSLSocket;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;

/** Tests TLS with operator-provided certificates. Each test installs the certificate that it needs. */
@DisplayName("TLS")
class TlsTest {
    private static final String HOST = "localhost";

    private static Path directory;
    private static Path certificateFile;
    private static Path keyFile;
    private static KeytoolCertificateAuthority ca;
    private static KeytoolCertificateAuthority.Identity rsa;
    private static KeytoolCertificateAuthority.Identity elliptic;
    private static KeytoolCertificateAuthority.Identity other;
    private static SSLContext sslContext;
    private static SecuredServer server;
    private static int number;

    private final Deque<Client> clients = new ArrayDeque<>();

    @BeforeAll
    static void start() throws Exception {
        assumeThat(Server.isHeadrace()).isTrue();
        directory = ServerDirectories.createTemporary("certificates");
        certificateFile = directory.resolve("certificate.pem");
        keyFile = directory.resolve("key.pem");
        ca = new KeytoolCertificateAuthority(directory);
        String localNames = "dns:" + HOST + ",ip:127.0.0.1";
        List<String> curve = List.of("-keyalg", "EC", "-groupname", "secp256r1");
        rsa = ca.sign("rsa", List.of("-keyalg", "RSA", "-keysize", "2048"), localNames);
        elliptic = ca.sign("elliptic", curve, localNames);
        other = ca.sign("other", curve, "dns:other.test");
        Path trust = Files.writeString(directory.resolve("authority.pem"), ca.pem());
        sslContext = SecuredServer.sslContext(trust);
        write(rsa);
        server = new SecuredServer(
                "tls",
                "--advertised-host",
                HOST,
                "--tls-certificate",
                certificateFile.toString(),
                "--tls-key",
                keyFile.toString(),
                "--tls-trust",
                trust.toString(),
                "--users-trust",
                trust.toString());
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
            ServerDirectories.remove(directory);
        }
    }

    @AfterEach
    void close() {
        clients.forEach(Client::close);
    }

    private static void write(KeytoolCertificateAuthority.Identity identity) {
        replace(keyFile, identity.keyPem());
        replace(certificateFile, identity.certificatePem());
    }

    private static void replace(Path file, String text) {
        try {
            Path next = Files.writeString(directory.resolve("next"), text);
            Files.move(next, file, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Installs a server certificate and waits until new connections use it. */
    private static void install(KeytoolCertificateAuthority.Identity identity) {
        write(identity);
        for (int port : ports()) {
            eventually("new certificate on port " + port, () -> isPresented(port, identity));
        }
    }

    private static boolean isPresented(int port, KeytoolCertificateAuthority.Identity identity) {
        try {
            return connect(port).getPeerCertificates()[0].equals(identity.certificate());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static SSLSession connect(int port, String... protocols) throws IOException {
        try (SSLSocket socket = (SSLSocket) sslContext.getSocketFactory().createSocket(HOST, port)) {
            if (protocols.length > 0) {
                socket.setEnabledProtocols(protocols);
            }
            socket.startHandshake();
            return socket.getSession();
        }
    }

    private static List<Integer> ports() {
        return List.of(controllerPort(), server.process().storePort(), httpPort());
    }

    private static int controllerPort() {
        return server.process().controller().getPort();
    }

    private static int httpPort() {
        return server.process().http().getPort();
    }

    private Client admin() {
        return client(server.configFor(SecuredServer.ADMIN));
    }

    private Client client(ClientConfig config) {
        Client client = new Client(server.process(), uniqueName("tls"), config);
        clients.push(client);
        return client;
    }

    private static String uniqueName(String kind) {
        return kind + "-" + ++number;
    }

    /** Opens a controller connection with few retries. By default the client retries for 90 seconds. */
    private static Controller failFastController(Client client, String address) {
        ControllerImplConfig config = ControllerImplConfig.builder()
                .clientConfig(adminConfig(address))
                .retryAttempts(3)
                .maxBackoffMillis(100)
                .build();
        return client.register(new ControllerImpl(config, client.executor()));
    }

    private static ClientConfig adminConfig(String address) {
        return server.anonymousConfig()
                .controllerURI(URI.create(address))
                .credentials(new DefaultCredentials(SecuredServer.ADMIN, SecuredServer.ADMIN))
                .build();
    }

    @Case("SEC-54")
    void supportsRsaAndEcCertificates() throws Exception {
        for (KeytoolCertificateAuthority.Identity identity : List.of(rsa, elliptic)) {
            install(identity);
            for (int port : ports()) {
                assertThat(connect(port).getProtocol()).isEqualTo("TLSv1.3");
                assertThat(connect(port, "TLSv1.2").getProtocol()).isEqualTo("TLSv1.2");
            }
            Client client = admin();
            client.createStream("t", 1);
            client.write("t", "a");
            Transaction<String> transaction = client.transactions("t").beginTxn();
            transaction.writeEvent("k", "b");
            transaction.commit();
            assertThat(client.readAll(2, "t")).containsExactly("a", "b");
            assertThat(client.batches()
                            .getSegments(Stream.of(client.scope(), "t"), null, null)
                            .getIterator())
                    .toIterable()
                    .hasSize(1);
            client.createStream("bytes", 1);
            ByteStreamClientFactory bytes = client.bytes();
            try (ByteStreamWriter writer = bytes.createByteStreamWriter("bytes");
                    ByteStreamReader reader = bytes.createByteStreamReader("bytes")) {
                writer.write(new byte[] {7});
                writer.flush();
                assertThat(reader.read()).isEqualTo(7);
            }
        }
    }

    @Case({"SEC-55", "SEC-60"})
    void appliesReloadedCertificateToNewConnections() {
        install(rsa);
        ClientConfig lenient = server.anonymousConfig()
                .credentials(new DefaultCredentials(SecuredServer.ADMIN, SecuredServer.ADMIN))
                .validateHostName(false)
                .build();
        Client client = client(lenient);
        client.createStream("t", 1);
        EventStreamWriter<String> open = client.writer("t");
        open.writeEvent("k", "a").join();

        int previousFailures = countReloadFailures();
        replace(keyFile, other.keyPem());
        eventually("mismatched key and certificate are logged", () -> countReloadFailures() > previousFailures);
        assertThat(isPresented(controllerPort(), rsa)).isTrue();

        // Hostname verification is mandatory for the controller and optional for segment stores.
        install(other);
        open.writeEvent("k", "b").join();
        client.write("t", "c");
        assertThatThrownBy(() -> failFastController(client, "tls://" + HOST + ":" + controllerPort())
                        .createScope("x")
                        .join())
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(RetriesExhaustedException.class);
        install(rsa);
        assertThat(client.readAll(3, "t")).containsExactly("a", "b", "c");
    }

    private static int countReloadFailures() {
        return (int) server.process()
                .readLog()
                .lines()
                .filter(line -> line.contains("keeping the previous certificate"))
                .count();
    }

    /** The client verifies the certificate against the entire address list as if it were one hostname. */
    @Case("SEC-56")
    void requiresSingleControllerHostname() {
        install(rsa);
        Client client = admin();
        String one = HOST + ":" + controllerPort();
        assertThat(failFastController(client, "tls://" + one)
                        .createScope(uniqueName("x"))
                        .join())
                .isTrue();
        assertThatThrownBy(() -> failFastController(client, "tls://" + one + "," + one)
                        .createScope(uniqueName("x"))
                        .join())
                .isInstanceOf(CompletionException.class)
                .hasCauseInstanceOf(RetriesExhaustedException.class);
    }

    /** Clients perform discovery in plaintext even when they use TLS afterwards. */
    @Case({"SEC-18", "SEC-57"})
    void allowsDiscoveryWithoutTlsOrCredentials() throws Exception {
        install(rsa);
        try (StreamManager streams = StreamManager.create(adminConfig("pravegas://" + HOST + ":" + controllerPort()))) {
            assertThat(streams.createScope(uniqueName("x"))).isTrue();
        }
        ManagedChannel encrypted = NettyChannelBuilder.forAddress(HOST, controllerPort())
                .sslContext(GrpcSslContexts.forClient()
                        .trustManager(new File(server.process().trustedCertificate()))
                        .build())
                .build();
        ManagedChannel plain = NettyChannelBuilder.forAddress(HOST, controllerPort())
                .usePlaintext()
                .build();
        try {
            ServerResponse expected = ControllerServiceGrpc.newBlockingStub(encrypted)
                    .getControllerServerList(ServerRequest.getDefaultInstance());
            assertThat(expected.getNodeURI(0).getPort()).isEqualTo(controllerPort());
            assertThat(ControllerServiceGrpc.newBlockingStub(plain)
                            .getControllerServerList(ServerRequest.getDefaultInstance()))
                    .isEqualTo(expected);
            for (MethodDescriptor<?, ?> method :
                    ControllerServiceGrpc.getServiceDescriptor().getMethods()) {
                boolean isOpen = method.getFullMethodName().endsWith("/getControllerServerList");
                assertThat(call(plain, method))
                        .as(method.getFullMethodName())
                        .isEqualTo(isOpen ? Status.Code.OK : Status.Code.UNAUTHENTICATED);
            }
        } finally {
            plain.shutdownNow();
            encrypted.shutdownNow();
        }
    }

    /** Calls the method with an empty message, which is valid for every request type. */
    private static Status.Code call(ManagedChannel channel, MethodDescriptor<?, ?> method) {
        MethodDescriptor.Marshaller<byte[]> bytes = new MethodDescriptor.Marshaller<>() {
            @Override
            public InputStream stream(byte[] value) {
                return new ByteArrayInputStream(value);
            }

            @Override
            public byte[] parse(InputStream stream) {
                return new byte[0];
            }
        };
        try {
            ClientCalls.blockingUnaryCall(
                    channel, method.toBuilder(bytes, bytes).build(), CallOptions.DEFAULT, new byte[0]);
            return Status.Code.OK;
        } catch (StatusRuntimeException e) {
            return e.getStatus().getCode();
        }
    }

    @Case("SEC-59")
    void acceptsOptionalClientCertificate() throws Exception {
        install(rsa);
        Client client = admin();
        client.createStream("t", 1);
        client.write("t", "a");
        KeytoolCertificateAuthority.Identity identity =
                ca.sign(SecuredServer.ADMIN, List.of("-keyalg", "RSA", "-keysize", "2048"), "dns:" + HOST);
        Path clientCertificate =
                Files.writeString(directory.resolve("client.pem"), identity.certificatePem() + identity.keyPem());
        Process command = new ProcessBuilder(
                        ServerProcess.launcher().toString(),
                        "stream",
                        "list",
                        client.scope(),
                        "--controller",
                        "tls://" + HOST + ":" + controllerPort(),
                        "--trust",
                        directory.resolve("authority.pem").toString(),
                        "--certificate",
                        clientCertificate.toString())
                .redirectErrorStream(true)
                .start();
        assertThat(new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("t");
        assertThat(command.waitFor()).isZero();
    }

    @Case("SEC-58")
    void rejectsPlaintextWithTlsHint() throws Exception {
        install(rsa);
        String address = HOST + ":" + controllerPort();
        // If the client considered the error retryable, it would report exhausted retries instead.
        try (StreamManager streams = StreamManager.create(adminConfig("tcp://" + address))) {
            assertThatThrownBy(() -> streams.createScope("x"))
                    .isInstanceOf(StatusRuntimeException.class)
                    .hasMessageContaining("connect to tls://");
        }

        assertThat(server.process().readLog()).contains("Rejected plaintext call from", "on a TLS port");

        Process command = new ProcessBuilder(
                        ServerProcess.launcher().toString(), "scope", "list", "--controller", address)
                .redirectErrorStream(true)
                .start();
        assertThat(new String(command.getInputStream().readAllBytes(), StandardCharsets.UTF_8))
                .contains("connect to tls://");
        assertThat(command.waitFor()).isNotZero();

        HttpResponse<String> page = HttpClient.newHttpClient()
                .send(
                        HttpRequest.newBuilder(URI.create("http://" + HOST + ":" + httpPort() + "/health"))
                                .build(),
                        HttpResponse.BodyHandlers.ofString());
        assertThat(page.statusCode()).isEqualTo(400);
        assertThat(page.body()).contains("https://");
    }

    @Case("SEC-61")
    void doesNotLogPrivateKeys() {
        install(elliptic);
        server.assertNoSecretsLeaked();
        for (KeytoolCertificateAuthority.Identity identity : List.of(rsa, elliptic, other)) {
            assertThat(server.process().readLog().lines())
                    .noneMatch(line ->
                            line.contains(identity.keyPem().lines().toList().get(2)));
        }
    }
}
