/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.FailureAssertions.assertStatus;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.grpc.Status;
import io.headrace.testkit.oidc.OpenIdProvider;
import io.pravega.common.security.JwtUtils;
import io.pravega.shared.security.auth.AccessOperation;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.DisplayName;

@DisplayName("OpenID access tokens")
class AccessTokenTest {
    private static final Duration TOKEN_TTL = Duration.ofMinutes(5);

    private static Path directory;
    private static OpenIdProvider provider;
    private static SecuredServer server;
    private static int number;

    private final Deque<Client> clients = new ArrayDeque<>();

    @BeforeAll
    static void start() throws IOException {
        assumeThat(Server.isHeadrace()).isTrue();
        directory = ServerDirectories.createTemporary("openid");
        provider = new OpenIdProvider("first");
        Path rules = Files.writeString(directory.resolve("rules"), "role=operator:prn::*,READ_UPDATE\n");
        server = new SecuredServer(
                "openid",
                "--token-ttl",
                "6s",
                "--oidc-issuer",
                OpenIdProvider.ISSUER,
                "--oidc-audience",
                OpenIdProvider.AUDIENCE,
                "--oidc-keys",
                provider.jwksUrl(),
                "--oidc-rules",
                rules.toString());
    }

    @AfterAll
    static void stop() {
        if (server != null) {
            server.close();
            provider.close();
            ServerDirectories.remove(directory);
        }
    }

    @AfterEach
    void close() {
        clients.forEach(Client::close);
    }

    private Client client(Supplier<String> token) {
        Client client = new Client(
                server.process(),
                uniqueName("openid"),
                server.anonymousConfig()
                        .credentials(SecuredServer.credentials("Bearer", token))
                        .build());
        clients.push(client);
        return client;
    }

    private Client client(String token) {
        return client(() -> token);
    }

    private static String uniqueName(String kind) {
        return kind + "-" + ++number;
    }

    private static Map<String, Object> operatorClaims() {
        return OpenIdProvider.claims("anna", "operator", TOKEN_TTL);
    }

    private static Map<String, Object> operatorClaimsWith(String claim, Object value) {
        Map<String, Object> claims = operatorClaims();
        claims.put(claim, value);
        return claims;
    }

    @Case("SEC-19")
    void grantsPermissionsAccordingToRules() {
        assertThat(client(provider.sign(operatorClaims())).streams().createScope(uniqueName("x")))
                .isTrue();
        Client guest = client(provider.sign(OpenIdProvider.claims("guest", "visitor", TOKEN_TTL)));
        assertStatus(Status.Code.PERMISSION_DENIED, () -> guest.streams().createScope(uniqueName("x")));
        assertThat(server.process().readLog()).contains("Permission denied for token:guest calling createScope");
    }

    @Case("SEC-20")
    void rejectsInvalidTokens() {
        List<String> invalidTokens = new ArrayList<>(List.of(
                provider.sign(OpenIdProvider.claims("anna", "operator", Duration.ofSeconds(-10))),
                provider.sign(operatorClaimsWith("iss", "https://id.test/realms/office")),
                provider.sign(operatorClaimsWith("aud", "office")),
                provider.unsigned(operatorClaims()),
                provider.signedWithPublicKey(operatorClaims())));
        // The server refreshes its key set on an unknown key ID, but rate-limits the refreshes.
        for (String keyId : List.of("first", "second", "third", "fourth", "fifth")) {
            try (OpenIdProvider other = new OpenIdProvider(keyId)) {
                invalidTokens.add(other.sign(operatorClaims()));
            }
        }
        for (String token : invalidTokens) {
            assertStatus(
                    Status.Code.UNAUTHENTICATED, () -> client(token).streams().createScope(uniqueName("x")));
        }
    }

    /** Runs for longer than the five seconds of clock skew that the server tolerates. */
    @Case("SEC-21")
    void acceptsRenewedShortLivedTokens() {
        Client client = client(() -> provider.sign(OpenIdProvider.claims("anna", "operator", Duration.ofSeconds(1))));
        client.createStream("t", 1);
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(8);
        int events = 0;
        while (System.nanoTime() < end) {
            client.write("t", "e" + events++);
        }
        assertThat(client.readAll(events, "t")).hasSize(events);
    }

    /** Clients parse the token's expiration time with the standard Base64 alphabet, although tokens use Base64url. */
    @Case("SEC-47")
    void issuesParsableTokensForAnyUsername() {
        for (String letter :
                List.of("a", "?", ">", "~", "\u007f", "\u00ff", "\u6771", "\ud83d\ude00", "\"", "\\", "%")) {
            for (int length = 1; length <= 3; length++) {
                String name = letter.repeat(length);
                Client client = client(provider.sign(OpenIdProvider.claims(name, "operator", TOKEN_TTL)));
                String token = client.controller()
                        .getOrRefreshDelegationTokenFor(
                                "a.b-" + length, "t.-" + "z".repeat(length), AccessOperation.READ_WRITE)
                        .join();
                assertThat(token.split("\\.", -1)).as("token for %s", name).hasSize(3);
                assertThat(token.split("\\.", -1)[1]).as("token for %s", name).doesNotContain("-", "_");
                assertThat(JwtUtils.extractExpirationTime(token)).isNotNull();
                client.close();
            }
        }
    }

    @Case("SEC-61")
    void doesNotLogTokens() {
        assertThat(client(provider.sign(operatorClaims())).streams().createScope(uniqueName("x")))
                .isTrue();
        server.assertNoSecretsLeaked();
    }
}
