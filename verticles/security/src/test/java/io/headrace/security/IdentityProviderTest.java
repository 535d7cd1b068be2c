/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.ECDSASigner;
import com.nimbusds.jose.jwk.Curve;
import com.nimbusds.jose.jwk.ECKey;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.gen.ECKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import com.sun.net.httpserver.HttpServer;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.URL;
import java.nio.charset.StandardCharsets;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests authentication against a slow or unavailable identity provider. */
final class IdentityProviderTest {
    private static final String ISSUER = "https://id.example.org";
    private static final String AUDIENCE = "headrace";

    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final CountDownLatch responseGate = new CountDownLatch(1);
    private ECKey key;
    private HttpServer server;
    private IdentityProvider provider;

    @BeforeEach
    void start() throws Exception {
        key = key("1");
        byte[] published = new JWKSet(key.toPublicJWK()).toString().getBytes(StandardCharsets.UTF_8);
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.setExecutor(threads);
        server.createContext("/", exchange -> {
            try (exchange;
                    OutputStream body = exchange.getResponseBody()) {
                responseGate.await();
                exchange.sendResponseHeaders(200, published.length);
                body.write(published);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
            }
        });
        server.start();
        provider = provider(30_000);
    }

    private IdentityProvider provider(int fetchMillis) throws Exception {
        ClaimRules rules = ClaimRules.parse("role=operator:prn::*,READ\n".getBytes(StandardCharsets.UTF_8));
        URL keys = new URL("http", "127.0.0.1", server.getAddress().getPort(), "/keys");
        return new IdentityProvider(ISSUER, AUDIENCE, keys, () -> rules, InstantSource.system(), fetchMillis);
    }

    @AfterEach
    void tearDown() {
        responseGate.countDown();
        provider.close();
        server.stop(0);
        threads.shutdownNow();
    }

    private static ECKey key(String id) throws Exception {
        return new ECKeyGenerator(Curve.P_256).keyID(id).generate();
    }

    private static String token(ECKey key, String subject) throws Exception {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.ES256).keyID(key.getKeyID()).build(),
                new JWTClaimsSet.Builder()
                        .issuer(ISSUER)
                        .audience(AUDIENCE)
                        .subject(subject)
                        .claim("role", "operator")
                        .expirationTime(Date.from(Instant.now().plusSeconds(600)))
                        .build());
        token.sign(new ECDSASigner(key));
        return token.serialize();
    }

    private CompletableFuture<Principal> logIn(String token) {
        return provider.authenticate("", token).toCompletableFuture();
    }

    private void assertRejected(String token, LoginFailedException.Reason reason) {
        assertThatThrownBy(() -> logIn(token).get())
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOfSatisfying(
                        LoginFailedException.class,
                        failure -> assertThat(failure.reason()).isEqualTo(reason));
    }

    /** Without keys the token cannot be verified, so every attempt must fail as retriable. */
    @Test
    void failsAsRetriableWhileKeysAreUnavailable() throws Exception {
        provider.close();
        provider = provider(50);
        String token = token(key, "anna");
        for (int i = 0; i < 4; i++) {
            assertRejected(token, LoginFailedException.Reason.BUSY);
        }
    }

    @Test
    void usesCachedKeysDuringProviderOutage() throws Exception {
        responseGate.countDown();
        String first = token(key, "anna");
        assertThat(logIn(first).get().id()).isEqualTo("token:anna");
        server.stop(0);
        assertThat(logIn(first)).isCompletedWithValueMatching(anna -> anna.id().equals("token:anna"));
        assertThat(logIn(token(key, "bob")).get().id()).isEqualTo("token:bob");
        String foreign = token(key("2"), "anna");
        for (int i = 0; i < 4; i++) {
            assertThatThrownBy(() -> logIn(foreign).get()).hasCauseInstanceOf(LoginFailedException.class);
        }
    }
}
