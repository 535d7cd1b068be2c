/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.GeneratedCertificates;
import io.headrace.server.kubernetes.ChartRelease;
import io.vertx.core.Vertx;
import io.vertx.core.http.HttpServerOptions;
import io.vertx.core.net.PemKeyCertOptions;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the commands that the Helm chart and the Swarm stack rely on. */
final class DeploymentCommandsTest {
    @TempDir
    Path directory;

    @Test
    void checksSettings() throws IOException {
        Path file = Files.writeString(directory.resolve("settings"), "cache-mb=64");
        assertThat(checkSettings("HEADRACE_CACHE_MIB", "64", 0)).contains("are valid");
        assertThat(checkSettings("HEADRACE_CACHE_MIB", "1", 2)).contains("from 16 to");
        assertThat(checkSettings("HEADRACE_CACHE_MB", "64", 2)).contains("did you mean HEADRACE_CACHE_MIB");
        assertThat(checkSettings("HEADRACE_CONFIG", file.toString(), 2)).contains("unknown setting \"cache-mb\"");
    }

    @Test
    void namesReplacementOfRemovedOption() {
        assertThat(InProcessCli.run(Map.of(), 2, "server", "--bookie-racks", "m1=a"))
                .contains("bookie-racks has been removed", "--zone");
        assertThat(InProcessCli.run(Map.of(), 2, "cluster", "recover", "--bookie-racks=m1=a"))
                .contains("has been removed");
    }

    private static String checkSettings(String variable, String value, int exitCode) {
        return InProcessCli.run(Map.of(variable, value), exitCode, "config", "--check");
    }

    @Test
    void recognizesServicesAndRemovedBookiesOfOwnRelease() {
        ChartRelease release = new ChartRelease("my-streams", 3);
        assertThat(release.isInstalled(Map.of("MY_STREAMS_ZOOKEEPER_0_SERVICE_HOST", "10.0.0.1")))
                .isTrue();
        assertThat(release.isInstalled(Map.of("STREAMS_ZOOKEEPER_0_SERVICE_HOST", "10.0.0.1")))
                .isFalse();
        assertThat(List.of("my-streams-bookie-3", "my-streams-bookie-10")).allMatch(release::removes);
        assertThat(List.of("my-streams-bookie-2", "other-bookie-3")).noneMatch(release::removes);
    }

    @Test
    void writesZoneFromLabelOfKubernetesNode() throws IOException {
        Vertx vertx = Vertx.vertx();
        try {
            int port = startApiServer(vertx);
            Files.writeString(directory.resolve("token"), "valid\n");
            assertThat(lookUpZone(port, "rack", 0)).isEmpty();
            assertThat(directory.resolve("zone")).hasContent("zone=east");
            assertThat(lookUpZone(port, "row", 1)).contains("m1 has no label row");
            Files.writeString(directory.resolve("token"), "expired");
            assertThat(lookUpZone(port, "rack", 1)).contains("403", "may get nodes");
        } finally {
            vertx.close().await();
        }
    }

    private int startApiServer(Vertx vertx) throws IOException {
        GeneratedCertificates tls = GeneratedCertificates.loadOrGenerate(directory, List.of("127.0.0.1"));
        Files.copy(tls.ca(), directory.resolve("ca.crt"));
        PemKeyCertOptions key = new PemKeyCertOptions()
                .setCertPath(tls.certificate().toString())
                .setKeyPath(tls.key().toString());
        return vertx.createHttpServer(new HttpServerOptions().setSsl(true).setKeyCertOptions(key))
                .requestHandler(request -> {
                    boolean isAllowed = "Bearer valid".equals(request.getHeader("Authorization"))
                            && "/api/v1/nodes/m1".equals(request.path());
                    var unused = request.response()
                            .setStatusCode(isAllowed ? 200 : 403)
                            .end("{\"metadata\": {\"labels\": {\"rack\": \"east\"}}}");
                })
                .listen(0, "127.0.0.1")
                .await()
                .actualPort();
    }

    private String lookUpZone(int port, String label, int exitCode) {
        return InProcessCli.run(
                Map.of("KUBERNETES_SERVICE_HOST", "127.0.0.1", "KUBERNETES_SERVICE_PORT", Integer.toString(port)),
                exitCode,
                "kubernetes",
                "zone",
                "--account=" + directory,
                "m1",
                label,
                directory.resolve("zone").toString());
    }
}
