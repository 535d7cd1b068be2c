/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.ensemble.BookieReport;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.cli.session.CommandLogin;
import java.net.InetAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class BookieHealthServerTest {
    private final List<String> problems = new CopyOnWriteArrayList<>();
    private final CertificateMonitor certificates =
            new CertificateMonitor(() -> Instant.now().plus(Duration.ofDays(710)));
    private final BookieHealthServer server = new BookieHealthServer(
            () -> new BookieReport("bookie-1", Optional.of("west"), List.copyOf(problems), 1_500, 0, false, 2, 30),
            certificates);

    @AfterEach
    void tearDown() throws InterruptedException {
        server.stop();
    }

    private static String get(HttpClient client, String url) throws Exception {
        var response =
                client.send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
        return response.statusCode() + " " + response.body();
    }

    @Test
    void reportsProblemsAndMetrics() throws Exception {
        String base = "http://127.0.0.1:" + server.listen(InetAddress.getLoopbackAddress(), 0, Optional.empty());
        HttpClient client = HttpClient.newHttpClient();
        assertThat(get(client, base + "/health/ready")).startsWith("200");

        problems.add("the bookie is read-only");
        assertThat(get(client, base + "/health")).startsWith("503").contains("bookie-1", "west", "read-only");
        assertThat(get(client, base + "/health/live")).startsWith("200");
        assertThat(get(client, base + "/metrics"))
                .contains("headrace_bookie_ready 0.0", "headrace_disk_sync_seconds 1.5");
    }

    @Test
    void showsOnlyStatusWithoutClientCertificate(@TempDir Path directory) throws Exception {
        var files = GeneratedCertificates.forMachine(directory, "machine.pem", List.of("127.0.0.1"));
        String base = "https://127.0.0.1:"
                + server.listen(
                        InetAddress.getLoopbackAddress(),
                        0,
                        Optional.of(new ProcessCertificate(files.certificate(), files.ca())));
        HttpClient client = HttpClient.newBuilder()
                .sslContext(CommandLogin.trusting(files.ca()).sslContext())
                .build();

        assertThat(get(client, base + "/health/ready")).startsWith("200").doesNotContain("bookie-1");
        assertThat(get(client, base + "/health")).startsWith("403");
        assertThat(get(client, base + "/metrics")).startsWith("403");
    }

    @Test
    void reportsExpiringCertificateButStaysReady(@TempDir Path directory) throws Exception {
        var files = GeneratedCertificates.forMachine(directory, "machine.pem", List.of("127.0.0.1"));
        certificates.watch(new ProcessCertificate(files.certificate(), files.ca()));
        String base = "http://127.0.0.1:" + server.listen(InetAddress.getLoopbackAddress(), 0, Optional.empty());
        HttpClient client = HttpClient.newHttpClient();

        assertThat(get(client, base + "/health")).startsWith("200").contains("certificate_expiring", "machine.pem");
        assertThat(get(client, base + "/metrics"))
                .contains(
                        "headrace_problems{kind=\"certificate_expiring\"} 1", "headrace_certificate_expiry_seconds 17");
    }
}
