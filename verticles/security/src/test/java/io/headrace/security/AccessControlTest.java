/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.JWSHeader;
import com.nimbusds.jose.crypto.RSASSASigner;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.RSAKey;
import com.nimbusds.jose.jwk.gen.RSAKeyGenerator;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.SignedJWT;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class AccessControlTest {
    private static final Resource SCOPE = Resource.scope("s");

    @TempDir
    Path folder;

    private Path accounts;
    private Path keys;
    private Path rules;
    private RSAKey provider;
    private final List<AuditEvent> noted = new ArrayList<>();
    private AccessControl access;

    @BeforeEach
    void open() throws Exception {
        accounts = folder.resolve("accounts");
        keys = folder.resolve("signing-keys");
        write("anna", "a:\u00e4", "prn::/scope:s*,READ");
        provider = new RSAKeyGenerator(2048).keyID("1").generate();
        Path published = Files.writeString(folder.resolve("keys.json"), new JWKSet(provider.toPublicJWK()).toString());
        rules = Files.writeString(folder.resolve("rules"), "realm_access.roles=operators:prn::/scope:s,READ_UPDATE\n");
        access = AccessControl.open(
                new AccessOptions(
                        accounts,
                        accounts.resolveSibling(Certificates.USERS_FILE),
                        keys,
                        Duration.ofMinutes(10),
                        Level.READ,
                        Optional.of(new AccessOptions.Provider(
                                "https://id.example.org",
                                "headrace",
                                published.toUri().toURL(),
                                rules))),
                noted::add);
    }

    @AfterEach
    void close() {
        access.close();
    }

    private void write(String user, String password, String grants) throws IOException {
        Files.writeString(accounts, user + ":" + PasswordHash.of(password, 1).text() + ":" + grants + "\n");
    }

    private static String basic(String text) {
        return "Basic " + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private Principal logIn(String authorization) throws Exception {
        return access.logIn(authorization).toCompletableFuture().get();
    }

    @Test
    void whoHasThePasswordMayDoWhatHeWasGranted() throws Exception {
        Principal anna = logIn(basic("anna:a:\u00e4"));
        assertThat(anna.id()).isEqualTo("user:anna");
        assertThat(anna.levelOf(SCOPE)).isEqualTo(Level.READ);
        assertThat(anna.levelOf(Resource.ROOT)).isEqualTo(Level.NONE);
        assertThat(logIn(basic("anna:a:\u00e4")).levelOf(SCOPE)).isEqualTo(Level.READ);
    }

    @Test
    void nobodyElseGetsInAndAllHearTheSame() {
        for (String wrong : List.of(
                basic("anna:b"),
                basic("anna:b"),
                basic("bob:a:\u00e4"),
                basic("anna"),
                basic(""),
                "Basic ???",
                basic("anna:a:\u00e4").replace("Basic", "basic"),
                "Foo bar",
                "",
                "Bearer x.y.z",
                "Node x.y.z")) {
            assertRefused(() -> logIn(wrong), "Authentication failed");
        }
        assertRefused(() -> access.logIn(null).toCompletableFuture().get(), "the client sent no credentials");
    }

    @Test
    void onlyCertificatesOfKnownAuthoritiesNameUsers() throws Exception {
        Path folder = accounts.resolveSibling("");
        Path own = folder.resolve("own.pem");
        Path foreign = folder.resolve("foreign.pem");
        Certificates.ofUser(folder, "anna", own);
        Certificates.ofUser(Files.createDirectory(folder.resolve("other")), "anna", foreign);
        assertThat(access.userOf(Pem.certificates(Files.readAllBytes(own)))).isNull();
        access.look();
        access.look();
        assertThat(access.userOf(Pem.certificates(Files.readAllBytes(own)))).isEqualTo("anna");
        assertThat(access.userOf(Pem.certificates(Files.readAllBytes(foreign)))).isNull();
    }

    @Test
    void aCertificateSaysWhoSomebodyIsUnlessHeSaysItHimself() throws Exception {
        assertThat(logInCertified(null, "anna").levelOf(SCOPE)).isEqualTo(Level.READ);
        assertThat(logInCertified(basic("anna:a:\u00e4"), "bob").id()).isEqualTo("user:anna");
        assertRefused(() -> logInCertified(basic("anna:b"), "anna"), "Authentication failed");
        assertRefused(() -> logInCertified(null, "bob"), "Authentication failed");
        assertRefused(() -> logInCertified(null, null), "the client sent no credentials");
    }

    private Principal logInCertified(@Nullable String authorization, @Nullable String certified) throws Exception {
        return access.logIn(authorization, certified).toCompletableFuture().get();
    }

    private static void assertRefused(ThrowingCallable login, String message) {
        assertThatThrownBy(login)
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(RefusedException.class)
                .hasMessageContaining(message);
    }

    @Test
    void changesCountForThoseWhoAreLoggedIn() throws Exception {
        Principal anna = logIn(basic("anna:a:\u00e4"));
        String token = access.storeToken(anna, Map.of(Resource.stream("s", "t"), Level.READ));
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.ALLOWED);
        write("anna", "new", "prn::/,READ");
        access.look();
        assertThat(anna.levelOf(SCOPE))
                .as("level after one poll, when the file may be partially written")
                .isEqualTo(Level.READ);
        access.look();
        assertThat(anna.levelOf(SCOPE)).isEqualTo(Level.NONE);
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.RENEW);
        assertRefused(() -> logIn(basic("anna:a:\u00e4")), "Authentication failed");
        assertThat(logIn(basic("anna:new")).levelOf(Resource.ROOT)).isEqualTo(Level.READ);
    }

    @Test
    void aNewPasswordEndsWhatTheOldOneHasOpened() throws Exception {
        Principal anna = logIn(basic("anna:a:\u00e4"));
        String token = access.storeToken(anna, Map.of(Resource.stream("s", "t"), Level.READ));
        new AccountFile(accounts, 1).grant("anna", "prn::/", Level.READ);
        access.look();
        access.look();
        assertThat(anna.levelOf(Resource.ROOT)).isEqualTo(Level.READ);
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.ALLOWED);
        new AccountFile(accounts, 1).changePassword("anna", "new");
        access.look();
        access.look();
        assertThat(anna.levelOf(SCOPE)).isEqualTo(Level.NONE);
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.RENEW);
        assertThat(logIn(basic("anna:new")).levelOf(SCOPE)).isEqualTo(Level.READ);
    }

    @Test
    void whatWasChangedIsNoted() throws Exception {
        write("anna", "new", "prn::/,READ");
        Files.writeString(accounts, "bob:" + PasswordHash.of("b", 1).text() + "\n", StandardOpenOption.APPEND);
        AccessControl.rotate(keys);
        access.look();
        access.look();
        assertThat(noted)
                .allMatch(event -> event.kind() == AuditEvent.Kind.CHANGED)
                .extracting(event -> event.operation() + " " + event.resource())
                .containsExactly(
                        "changePassword user:anna",
                        "changePermissions user:anna",
                        "addUser user:bob",
                        "changeFile " + keys);
    }

    /** A password typed into the username field must not appear in the audit trail. */
    @Test
    void onlyNamesOfUsersAreToldWhenALoginFails() {
        Map.of("anna:b", "user:anna", "secret:b", "nobody", "secret", "nobody")
                .forEach((text, user) -> assertThatThrownBy(() -> logIn(basic(text)))
                        .cause()
                        .isInstanceOfSatisfying(RefusedException.class, refused -> assertThat(refused.user())
                                .isEqualTo(user)));
    }

    /** Each check occupies one of a few threads for hundreds of milliseconds, so attempts queue up or are rejected. */
    @Test
    void aFloodOfWrongPasswordsDelaysNobodyWhoHasLoggedIn() throws Exception {
        String anna = basic("anna:a:\u00e4");
        logIn(anna);
        List<CompletableFuture<Principal>> flood = IntStream.range(0, 3_000)
                .mapToObj(i -> access.logIn(basic("bob:" + i)).toCompletableFuture())
                .toList();
        assertThat(access.logIn(anna)).isCompleted();
        assertThat(flood).noneMatch(login -> login.isDone() && !login.isCompletedExceptionally());
        assertRefused(() -> flood.get(flood.size() - 1).get(), "too many concurrent logins; retry later");
    }

    private StoreToken.Verdict check(String token) {
        return access.read(token).check("s/t/0", Level.READ, System.currentTimeMillis());
    }

    @Test
    void aDamagedKeyLeavesTheFormerInForce() throws Exception {
        String token = access.nodeCredentials();
        Files.writeString(keys, "short\n");
        access.look();
        access.look();
        assertThat(logIn(token).levelOf(Resource.ROOT)).isEqualTo(Level.READ_UPDATE);
        AccessControl.rotate(keys);
        assertThat(Files.readAllLines(keys)).hasSize(2);
    }

    @Test
    void accessTokensOfTheProviderCount() throws Exception {
        Principal operator = logIn(bearer(claims().build()));
        assertThat(operator.id()).isEqualTo("token:o");
        assertThat(operator.levelOf(SCOPE)).isEqualTo(Level.READ_UPDATE);
        assertThat(operator.levelOf(Resource.ROOT)).isEqualTo(Level.NONE);
        Principal other = logIn(bearer(claims().claim("realm_access", Map.of()).build()));
        assertThat(other.levelOf(SCOPE)).isEqualTo(Level.NONE);
    }

    @Test
    void aTokenForStoresEndsWithTheAccessToken() throws Exception {
        JWTClaimsSet claims = claims().build();
        long expires = claims.getExpirationTime().toInstant().toEpochMilli();
        StoreToken token = access.read(storeTokenOfOperator(claims));
        assertThat(token.check("s/t/0", Level.READ, expires)).isEqualTo(StoreToken.Verdict.ALLOWED);
        assertThat(token.check("s/t/0", Level.READ, expires + 5_000)).isEqualTo(StoreToken.Verdict.RENEW);
    }

    @Test
    void aTokenForStoresEndsWithTheRulesThatItWasIssuedBy() throws Exception {
        String token = storeTokenOfOperator(claims().build());
        changeRules("# the same\n" + Files.readString(rules));
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.ALLOWED);
        changeRules("realm_access.roles=viewers:prn::/scope:s/stream:u,READ\n");
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.RENEW);
        String next = access.storeToken(logIn(bearer(claims().build())), Map.of(Resource.stream("s", "t"), Level.READ));
        assertThat(check(next)).isEqualTo(StoreToken.Verdict.REFUSED);
    }

    private String storeTokenOfOperator(JWTClaimsSet claims) throws Exception {
        changeRules("realm_access.roles=operators:prn::/scope:s/stream:t,READ\n");
        return access.storeToken(logIn(bearer(claims)), Map.of(Resource.stream("s", "t"), Level.READ));
    }

    private void changeRules(String text) throws IOException {
        Files.writeString(rules, text);
        access.look();
        access.look();
    }

    @Test
    void thoseOfOthersDoNot() {
        for (JWTClaimsSet wrong : List.of(
                claims().issuer("https://other.example.org").build(),
                claims().audience("other").build(),
                claims().expirationTime(null).build())) {
            assertRefused(() -> logIn(bearer(wrong)), "Authentication failed");
        }
    }

    @Test
    void aClockThatIsAMinuteOffIsNamed() throws Exception {
        long now = System.currentTimeMillis();
        assertRefused(
                () -> logIn(bearer(claims().expirationTime(date(now - 60_000)).build())),
                "has expired (exp); obtain a new token");
        JWTClaimsSet early = claims().notBeforeTime(date(now + 60_000))
                .expirationTime(date(now + 600_000))
                .build();
        assertRefused(() -> logIn(bearer(early)), "is not yet valid (nbf); check for clock skew");
        SigningKeys known = SigningKeys.parse(Files.readAllBytes(keys));
        String late = new StoreTokens(() -> known, Duration.ofMinutes(10), Level.READ, (id, version) -> Access.NOBODY)
                .issueForNode(now - 70_000);
        assertRefused(() -> logIn("Node " + late), "check for clock skew between the nodes");
    }

    private static JWTClaimsSet.Builder claims() {
        return new JWTClaimsSet.Builder()
                .issuer("https://id.example.org")
                .audience("headrace")
                .subject("o")
                .expirationTime(date(System.currentTimeMillis() + 60_000))
                .claim("realm_access", Map.of("roles", List.of("viewers", "operators")));
    }

    private String bearer(JWTClaimsSet claims) throws Exception {
        SignedJWT token = new SignedJWT(
                new JWSHeader.Builder(JWSAlgorithm.RS256)
                        .keyID(provider.getKeyID())
                        .build(),
                claims);
        token.sign(new RSASSASigner(provider));
        return "Bearer " + token.serialize();
    }

    private static Date date(long millis) {
        return Date.from(Instant.ofEpochMilli(millis));
    }
}
