/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.headrace.testkit.runner.ChildJvm;
import io.pravega.client.ClientConfig;
import io.pravega.client.admin.StreamManager;
import io.pravega.shared.security.auth.Credentials;
import io.pravega.shared.security.auth.DefaultCredentials;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.List;
import org.junit.jupiter.api.DisplayName;

@DisplayName("Authentication")
class AuthenticationTest extends SecuredServerTestBase {
    @Case({"SEC-02", "SEC-12", "SEC-13", "SEC-14", "SEC-15"})
    void rejectsMissingAndInvalidCredentials() {
        assertUnauthenticated(server.anonymousConfig().build(), "the client sent no credentials");
        for (Credentials wrong : List.of(
                new DefaultCredentials("wrong", SecuredServer.ADMIN),
                new DefaultCredentials(SecuredServer.ADMIN, "nobody"),
                SecuredServer.credentials("Basic", () -> "???"),
                SecuredServer.credentials(
                        "Basic", () -> Base64.getEncoder().encodeToString("root".getBytes(StandardCharsets.UTF_8))),
                SecuredServer.credentials("basic", () -> "cm9vdDpyb290"),
                SecuredServer.credentials("Foo", () -> "bar"))) {
            assertUnauthenticated(server.anonymousConfig().credentials(wrong).build(), "Authentication failed");
        }
    }

    private static void assertUnauthenticated(ClientConfig config, String message) {
        try (StreamManager streams = StreamManager.create(config)) {
            assertThatThrownBy(() -> streams.createScope("x"))
                    .isInstanceOfSatisfying(StatusRuntimeException.class, error -> {
                        assertThat(error.getStatus().getCode()).isEqualTo(Status.Code.UNAUTHENTICATED);
                        assertThat(String.valueOf(error.getTrailers())).doesNotContain("authorization");
                    })
                    .hasMessageContaining(message);
        }
    }

    @Case({"SEC-09"})
    void acceptsPasswordWithColonAndNonAsciiCharacters() {
        String user = uniqueName("any");
        String password = "p:\u00e4\u6771";
        server.putUserWithPassword(user, password, "prn::/,READ_UPDATE");
        assertThat(client(server.anonymousConfig()
                                .credentials(new DefaultCredentials(password, user))
                                .build())
                        .streams()
                        .createScope(uniqueName("x")))
                .isTrue();
    }

    @Case({"SEC-42"})
    void enforcesAccessControlOverHttp() {
        client(SecuredServer.ADMIN).createStream("t", 1);
        String user = uniqueName("rest");
        server.putUser(user, streamResource(scope, "t") + ",READ");
        assertThat(server.getStatus("/v1/scopes/" + scope + "/streams/t", null)).isEqualTo(401);
        assertThat(server.getStatus("/v1/scopes/" + scope + "/streams/t", "nobody"))
                .isEqualTo(401);
        assertThat(server.getStatus("/v1/scopes/" + scope + "/streams/t", user)).isEqualTo(200);
        assertThat(server.getStatus("/v1/scopes/" + scope, user)).isEqualTo(403);
        assertThat(server.getStatus("/v1/health/liveness", null)).isEqualTo(200);
        assertThat(server.getStatus("/v1/health/details", user)).isEqualTo(403);
    }

    @Case("SEC-39")
    void skipsMalformedAccountLines() {
        String truncatedHashUser = uniqueName("halved");
        String partlyValidUser = uniqueName("partly");
        server.putUser(partlyValidUser, "prn::/ READ", "prn::/,READ_UPDATE");
        server.putRawLine("");
        server.putRawLine(truncatedHashUser + ":353030303a00:prn::*,READ");
        server.putRawLine("nobody");
        String last = uniqueName("last");
        server.putUser(last, "prn::/,READ_UPDATE");
        assertThat(client(last).streams().createScope(uniqueName("x"))).isTrue();
        assertThat(client(partlyValidUser).streams().createScope(uniqueName("x")))
                .isTrue();
        assertThat(server.process().readLog())
                .contains(truncatedHashUser + " cannot log in", "prn::/ READ", "malformed account");
    }

    /** Uses child processes because system properties and environment variables affect every client in a JVM. */
    @Case({"SEC-10", "SEC-11"})
    void loadsCredentialsFromSystemProperties() throws Exception {
        String admin = Base64.getEncoder().encodeToString("root:root".getBytes(StandardCharsets.UTF_8));
        List<String> both = List.of("-Dpravega.client.auth.method=Basic", "-Dpravega.client.auth.token=" + admin);
        assertThat(createScopeInChildProcess(both)).contains("created true");
        List<String> absent = List.of("-Dpravega.client.auth.method=Nobody", "-Dpravega.client.auth.loadDynamic=true");
        assertThat(createScopeInChildProcess(absent)).contains("rejected UNAUTHENTICATED");
    }

    private String createScopeInChildProcess(List<String> properties) throws IOException, InterruptedException {
        List<String> command = ChildJvm.command("-cp", System.getProperty("java.class.path"));
        command.addAll(properties);
        command.addAll(List.of(
                CreateScopeMain.class.getName(),
                server.process().controller().toString(),
                server.process().trustedCertificate(),
                uniqueName("x")));
        ProcessBuilder builder = new ProcessBuilder(command).redirectError(ProcessBuilder.Redirect.DISCARD);
        // Put an unknown user in the environment to verify that system properties take precedence.
        if (properties.get(0).endsWith("=Basic")) {
            builder.environment().put("pravega_client_auth_method", "Basic");
            builder.environment().put("pravega_client_auth_token", "bm9ib2R5Om5vYm9keQ==");
        }
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        process.waitFor();
        return output;
    }
}
