/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.server.Server;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.ServerTiming;
import io.headrace.server.settings.Settings;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class CertificateRenewalTest {
    @TempDir
    Path directory;

    private volatile Duration age = Duration.ZERO;

    /** Uses a new connection. */
    private static HttpResponse<String> get(Path ca, String url) throws Exception {
        return HttpClient.newBuilder()
                .sslContext(CommandLogin.trusting(ca).sslContext())
                .build()
                .send(HttpRequest.newBuilder(URI.create(url)).build(), HttpResponse.BodyHandlers.ofString());
    }

    private static Certificate presented(Path ca, String base) throws Exception {
        return get(ca, base + "/health/ready").sslSession().orElseThrow().getPeerCertificates()[0];
    }

    @Test
    void renewsGeneratedCertificateWhileRunningAndReportsWhenItCannot() throws Exception {
        Map<String, String> options = Map.of(
                "data",
                directory.toString(),
                "security",
                "tls",
                "controller-port",
                "0",
                "store-port",
                "0",
                "http-port",
                "0");
        Server<ServerAddresses> server = StandaloneServer.start(Settings.resolve(options, Map.of(), null)
                .withTiming(ServerTiming.DEFAULT.withClock(() -> Instant.now().plus(age))));
        try {
            String base = "https://" + server.addresses().http();
            Path ca = Files.copy(directory.resolve("security/authority.pem"), directory.resolve("trusted.pem"));
            Certificate first = presented(ca, base);

            age = Duration.ofDays(600);
            eventually(
                    "the listener has a new certificate",
                    () -> !presented(ca, base).equals(first));
            assertThat(get(ca, base + "/health").body()).doesNotContain("certificate_expiring");

            Files.delete(directory.resolve("security/authority.p12"));
            age = Duration.ofDays(710);
            assertThat(get(ca, base + "/health").body())
                    .contains("certificate_expiring")
                    .doesNotContain("not ready");
            assertThat(get(ca, base + "/metrics").body()).contains("headrace_certificate_expiry_seconds 17");
        } finally {
            server.stop();
        }
    }
}
