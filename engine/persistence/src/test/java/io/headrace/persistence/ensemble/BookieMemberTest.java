/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assertions.assertTimeout;

import io.headrace.persistence.bookkeeper.LossyProxy;
import io.headrace.testkit.net.TestPorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class BookieMemberTest {
    private static final int CONNECT_MILLIS = 5_000;

    /** Failures reported by the bookies. None are expected, since the tests only start and stop them. */
    private static final Queue<String> FAILURES = new ConcurrentLinkedQueue<>();

    @TempDir
    static Path directory;

    private static TestEnsemble ensemble;

    @BeforeAll
    static void start() throws InterruptedException {
        ensemble = TestEnsemble.start(directory.resolve("ensemble"));
    }

    @AfterAll
    static void stop() {
        ensemble.close();
        assertThat(FAILURES).isEmpty();
    }

    @Test
    void advertisesHostName() throws Exception {
        Path data = directory.resolve("named");
        try (BookieMember bookie = start(data, "127.0.0.1", "localhost")) {
            assertThat(bookie).isNotNull();
            String name = Files.readString(data.resolve("bookie-name")).strip();
            ZooKeeper client = new ZooKeeper(ensemble.connectString(), 30_000, event -> {});
            try {
                byte[] registered = client.getData("/ledgers/available/bookie-" + name, false, null);
                assertThat(new String(registered, StandardCharsets.ISO_8859_1)).contains("localhost");
            } finally {
                client.close();
            }
        }
    }

    @Test
    void rejectsAdvertisedHostThatDoesNotResolveToBindAddress() {
        assertThatThrownBy(() -> start(directory.resolve("other"), "127.0.0.1", "127.0.0.2"))
                .isInstanceOf(EnsembleException.class)
                .hasMessage("advertised host 127.0.0.2 resolves to 127.0.0.2, but the bookie listens on 127.0.0.1;"
                        + " use the same address for both, or listen on all addresses");
        assertThatThrownBy(() -> start(directory.resolve("other"), "127.0.0.1", "no.such.host.invalid"))
                .isInstanceOf(EnsembleException.class)
                .hasMessageContaining("advertised host no.such.host.invalid cannot be resolved");
    }

    @Test
    void rejectsDirectoryContainingComma() {
        Path data = directory.resolve("one,two");
        assertThatThrownBy(() -> start(data, "127.0.0.1", "127.0.0.1"))
                .isInstanceOf(EnsembleException.class)
                .hasMessageContaining("contains a comma");
        assertThat(data).doesNotExist();
    }

    @Test
    void listensOnlyOnConfiguredAddress() throws Exception {
        int port = TestPorts.next();
        try (BookieMember bookie = start(directory.resolve("listening"), port)) {
            assertThat(bookie).isNotNull();
            assertThatCode(() -> connect(address(1), port)).doesNotThrowAnyException();
            for (InetAddress other : otherAddresses()) {
                assertThatThrownBy(() -> connect(other, port))
                        .as("%s, port %s", other, port)
                        .isInstanceOf(IOException.class);
            }
        }
    }

    @Test
    void reportsPortInUse() throws Exception {
        Path data = directory.resolve("without-port");
        try (ServerSocket taken = new ServerSocket(0, 1, address(1))) {
            int port = taken.getLocalPort();
            assertThatThrownBy(() -> start(data, port))
                    .isInstanceOf(EnsembleException.class)
                    .hasMessageContaining("the bookie cannot listen on port " + port + " of 127.0.0.1");
        }
        start(data, 0).close();
    }

    @Test
    void rejectsDirectoryInUse() throws Exception {
        Path data = directory.resolve("shared");
        try (BookieMember first = start(data, 0)) {
            assertThat(first).isNotNull();
            assertThatThrownBy(() -> start(data, 0))
                    .isInstanceOf(EnsembleException.class)
                    .hasMessageContaining("in use by another process");
        }
    }

    /** With default settings, BookKeeper would wait 30 seconds before retrying. */
    @Test
    void retriesRegistrationAfterConnectionLoss() throws Exception {
        Path data = directory.resolve("registering");
        start(data, 0).close();
        try (LossyProxy zooKeeper = LossyProxy.to(ensemble.connectString())) {
            zooKeeper.dropNext(LossyProxy.Loss.REQUEST, "/ledgers/available/bookie-");
            assertTimeout(Duration.ofSeconds(30), () -> TestEnsemble.startBookie(data, zooKeeper.address()))
                    .close();
            assertThat(zooKeeper.losses()).isOne();
        }
    }

    @Test
    void startsAfterDirectoryIsMoved() throws Exception {
        Path data = directory.resolve("moved-from");
        start(data, 0).close();
        Path moved = Files.move(data, directory.resolve("moved-to"));
        assertThatCode(() -> start(moved, 0).close()).doesNotThrowAnyException();
    }

    /** Simulates a power failure shortly after the first startup. */
    @Test
    void rewritesEmptyCookies() throws Exception {
        Path data = directory.resolve("empty-cookies");
        start(data, 0).close();
        for (String kind : List.of("journal", "ledgers")) {
            Files.write(data.resolve(kind).resolve("current/VERSION"), new byte[0]);
        }
        assertThatCode(() -> start(data, 0).close()).doesNotThrowAnyException();
    }

    /** Simulates a kill after the first cookie file was created but before it was written. */
    @Test
    void recoversFromInterruptedFirstStartup() throws Exception {
        Path data = directory.resolve("cut-short");
        Path journal = Files.createDirectories(data.resolve("journal/current"));
        Files.createFile(journal.resolve("VERSION"));
        assertThatCode(() -> start(data, 0).close()).doesNotThrowAnyException();
    }

    private static BookieMember start(Path data, int port) throws Exception {
        return start(new BookieOptions(data, ensemble.connectString(), address(1), "127.0.0.1", port));
    }

    private static BookieMember start(Path data, String host, String advertised) throws Exception {
        return start(new BookieOptions(data, ensemble.connectString(), InetAddress.getByName(host), advertised, 0));
    }

    private static BookieMember start(BookieOptions options) throws InterruptedException {
        return BookieMember.start(options, FAILURES::add);
    }

    /** Returns the address 127.0.0.{@code last}. */
    private static InetAddress address(int last) throws IOException {
        return InetAddress.getByAddress(new byte[] {127, 0, 0, (byte) last});
    }

    private static List<InetAddress> otherAddresses() throws IOException {
        List<InetAddress> addresses = new ArrayList<>(List.of(address(2)));
        NetworkInterface.networkInterfaces()
                .flatMap(NetworkInterface::inetAddresses)
                .forEach(addresses::add);
        addresses.remove(address(1));
        return addresses;
    }

    private static void connect(InetAddress address, int port) throws IOException {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address, port), CONNECT_MILLIS);
        }
    }
}
