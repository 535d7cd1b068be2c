/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.access;

import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.MACSigner;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import io.headrace.security.AccessControl;
import io.headrace.security.AccessOptions;
import io.headrace.security.AccountEditor;
import io.headrace.security.AuditEvent;
import io.headrace.security.Level;
import io.headrace.security.Principal;
import io.headrace.security.Resource;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicLong;

/** An access control fixture in which each user's password equals the username. */
public final class TestAccess implements AutoCloseable {
    /** A user with all permissions. */
    public static final String ADMIN = "admin";

    /** The recorded audit events. */
    public final Queue<AuditEvent> auditEvents = new ConcurrentLinkedQueue<>();

    private final AccountEditor accounts;
    private final Path quotas;
    private final Path keys;
    private final AtomicLong clockOffsetMillis = new AtomicLong();
    public final AccessControl control;

    public TestAccess(Path directory) {
        accounts = new AccountEditor(directory.resolve("accounts"), 1);
        quotas = directory.resolve("quotas");
        keys = directory.resolve("keys");
        try {
            accounts.add(ADMIN, ADMIN);
            accounts.grant(ADMIN, "prn::*", Level.READ_UPDATE);
            control = AccessControl.open(
                    new AccessOptions(
                            directory.resolve("accounts"),
                            directory.resolve("users.pem"),
                            keys,
                            Duration.ofMinutes(10),
                            Level.READ,
                            Optional.empty()),
                    auditEvents::add,
                    () -> Instant.now().plusMillis(clockOffsetMillis.get()));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Moves the clock by which credentials expire. */
    public void advanceClock(Duration duration) {
        clockOffsetMillis.addAndGet(duration.toMillis());
    }

    /** Adds a user with the given grants, each formatted as {@code pattern,LEVEL}. */
    public void add(String user, String... grants) {
        change(() -> {
            accounts.add(user, user);
            for (String grant : grants) {
                int comma = grant.indexOf(',');
                accounts.grant(user, grant.substring(0, comma), Level.valueOf(grant.substring(comma + 1)));
            }
        });
    }

    /** Returns the resources that the audit trail records as changed. */
    public List<String> changedResources() {
        return resources(AuditEvent.Kind.CHANGED);
    }

    /** Returns the resources that the audit trail records as possibly changed. */
    public List<String> inDoubtResources() {
        return resources(AuditEvent.Kind.IN_DOUBT);
    }

    private List<String> resources(AuditEvent.Kind kind) {
        return auditEvents.stream()
                .filter(event -> event.kind() == kind)
                .map(AuditEvent::resource)
                .toList();
    }

    public void revoke(String user, String pattern) {
        change(() -> accounts.revoke(user, pattern));
    }

    /** Replaces all quotas. */
    public void setQuotas(String lines) {
        change(() -> Files.writeString(quotas, lines));
    }

    private interface Change {
        void apply() throws IOException;
    }

    private void change(Change change) {
        try {
            change.apply();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        control.reloadChangedFiles();
        control.reloadChangedFiles();
    }

    /** Returns the {@code Authorization} header value for a user. */
    public static String credentials(String user) {
        return "Basic " + Base64.getEncoder().encodeToString((user + ":" + user).getBytes(StandardCharsets.UTF_8));
    }

    /** Returns a segment store token. */
    public String token(String user, String scope, String stream, Level level) {
        Principal principal =
                control.authenticate(credentials(user)).toCompletableFuture().join();
        return control.issueStoreToken(principal, Map.of(Resource.stream(scope, stream), level));
    }

    /**
     * Returns an expired token with all permissions. Use it directly for a segment store, or with the prefix
     * {@code "Node "} for a controller.
     */
    public String expiredToken(String subject, String audience) {
        try {
            return sign(
                    Files.readAllLines(keys).get(0),
                    subject,
                    audience,
                    Instant.now().minusSeconds(60));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Like {@link #expiredToken}, but returns an unexpired token signed by another cluster. */
    public static String foreignToken(String subject, String audience) {
        return sign("k".repeat(64), subject, audience, Instant.now().plusSeconds(600));
    }

    private static String sign(String key, String subject, String audience, Instant expiry) {
        SignedJWT token = new SignedJWT(
                new JWSHeader(JWSAlgorithm.HS512),
                new JWTClaimsSet.Builder()
                        .subject(subject)
                        .audience(audience)
                        .expirationTime(Date.from(expiry))
                        .claim("*", "READ_UPDATE")
                        .build());
        try {
            token.sign(new MACSigner(key));
        } catch (JOSEException e) {
            throw new AssertionError(e);
        }
        return token.serialize();
    }

    @Override
    public void close() {
        control.close();
    }
}
