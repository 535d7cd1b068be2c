/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class SessionTokenTest {
    private static final long HOUR = 3_600_000;

    private final long now = System.currentTimeMillis();

    @TempDir
    Path directory;

    private AccountEditor accounts;
    private String token;

    /** Each instance represents another node, or the same node after a restart. */
    private AccessControl open() throws IOException {
        return AccessControl.open(new AccessOptions(
                directory.resolve("accounts"),
                directory.resolve("users.pem"),
                directory.resolve("keys"),
                Duration.ofMinutes(10),
                Level.READ,
                Optional.empty()));
    }

    private Optional<SessionToken> resume(String text, int hours) throws IOException {
        try (AccessControl node = open()) {
            return node.resumeSession(text, now + hours * HOUR);
        }
    }

    @BeforeEach
    void logIn() throws IOException {
        accounts = new AccountEditor(directory.resolve("accounts"), 1);
        accounts.add("anna", "secret");
        try (AccessControl node = open()) {
            token = node.startSession(
                            node.authenticate(null, "anna", "")
                                    .toCompletableFuture()
                                    .join(),
                            now)
                    .text();
        }
    }

    @Test
    void expiresWhenIdleAndAfterSevenDays() throws IOException {
        assertThat(resume(token, 12)).isEmpty();
        UUID id = resume(token, 0).orElseThrow().id();
        for (int hours = 11; hours < 168; hours += 11) {
            token = resume(token, hours).orElseThrow().text();
        }
        assertThat(resume(token, 167).orElseThrow().id()).isEqualTo(id);
        assertThat(resume(token, 168)).isEmpty();
    }

    @Test
    void endsWithAccountOrPassword() throws IOException {
        accounts.remove("anna");
        assertThat(resume(token, 0)).isEmpty();
        accounts.add("anna", "other");
        assertThat(resume(token, 0)).isEmpty();
    }

    @Test
    void endsWithOriginalKeyDespiteRenewal() throws IOException {
        AccessControl.rotate(directory.resolve("keys"));
        String renewed = resume(token, 1).orElseThrow().text();
        AccessControl.rotate(directory.resolve("keys"));
        assertThat(resume(renewed, 1)).isEmpty();
    }

    @Test
    void rejectsOtherTokenTypes() throws IOException {
        try (AccessControl node = open()) {
            String delegation =
                    node.issueStoreToken(resume(token, 0).orElseThrow().principal(), Map.of());
            for (String other : List.of("", "a.b.c", token.substring(0, token.length() - 4), delegation)) {
                assertThat(node.resumeSession(other, now)).isEmpty();
            }
            assertThat(node.authenticate("Node " + token).toCompletableFuture()).isCompletedExceptionally();
        }
    }
}
