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
import io.headrace.codecs.record.KeySelection;
import io.headrace.pem.Pem;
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
    Path directory;

    private Path accounts;
    private Path keys;
    private Path rules;
    private RSAKey provider;
    private final List<AuditEvent> auditEvents = new ArrayList<>();
    private AccessControl access;
    private volatile Duration clockLead = Duration.ZERO;

    @BeforeEach
    void open() throws Exception {
        accounts = directory.resolve("accounts");
        keys = directory.resolve("signing-keys");
        writeAccount("anna", "a:\u00e4", "prn::/scope:s*,READ");
        provider = new RSAKeyGenerator(2048).keyID("1").generate();
        Path published =
                Files.writeString(directory.resolve("keys.json"), new JWKSet(provider.toPublicJWK()).toString());
        rules = Files.writeString(
                directory.resolve("rules"), "realm_access.roles=operators:prn::/scope:s,READ_UPDATE\n");
        access = AccessControl.open(
                new AccessOptions(
                        accounts,
                        accounts.resolveSibling(GeneratedCertificates.USER_CA_FILE),
                        keys,
                        Duration.ofMinutes(10),
                        Level.READ,
                        Optional.of(new AccessOptions.Provider(
                                "https://id.example.org",
                                "headrace",
                                published.toUri().toURL(),
                                rules))),
                auditEvents::add,
                () -> Instant.now().plus(clockLead));
    }

    @AfterEach
    void close() {
        access.close();
    }

    private void writeAccount(String user, String password, String grants) throws IOException {
        Files.writeString(accounts, user + ":" + PasswordHash.of(password, 1).text() + ":" + grants + "\n");
    }

    @Test
    void appliesOwnChangeBeforeCompleting() {
        access.changeAccounts(editor -> editor.remove("anna"))
                .toCompletableFuture()
                .join();
        access.changeAccounts(editor -> editor.setQuota("*", "connections=1"))
                .toCompletableFuture()
                .join();

        assertThat(access.accounts()).isEmpty();
        assertThat(access.quotas()).containsOnlyKeys("*");
    }

    private static String basic(String text) {
        return "Basic " + Base64.getEncoder().encodeToString(text.getBytes(StandardCharsets.UTF_8));
    }

    private Principal logIn(String authorization) throws Exception {
        return access.authenticate(authorization).toCompletableFuture().get();
    }

    @Test
    void grantsAccountPermissionsForValidPassword() throws Exception {
        Principal anna = logIn(basic("anna:a:\u00e4"));
        assertThat(anna.id()).isEqualTo("user:anna");
        assertThat(anna.levelOf(SCOPE)).isEqualTo(Level.READ);
        assertThat(anna.levelOf(Resource.ROOT)).isEqualTo(Level.NONE);
        assertThat(logIn(basic("anna:a:\u00e4")).levelOf(SCOPE)).isEqualTo(Level.READ);
    }

    @Test
    void rejectsInvalidCredentialsWithUniformMessage() {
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
            assertRejected(() -> logIn(wrong), "Authentication failed");
        }
        assertRejected(() -> access.authenticate(null).toCompletableFuture().get(), "the client sent no credentials");
    }

    @Test
    void acceptsOnlyCertificatesFromTrustedCas() throws Exception {
        Path directory = accounts.resolveSibling("");
        Path own = directory.resolve("own.pem");
        Path foreign = directory.resolve("foreign.pem");
        GeneratedCertificates.generateForUser(directory, "anna", own);
        GeneratedCertificates.generateForUser(Files.createDirectory(directory.resolve("other")), "anna", foreign);
        assertThat(access.userOf(Pem.certificates(Files.readAllBytes(own)))).isNull();
        access.reloadChangedFiles();
        access.reloadChangedFiles();
        assertThat(access.userOf(Pem.certificates(Files.readAllBytes(own)))).isEqualTo("anna");
        assertThat(access.userOf(Pem.certificates(Files.readAllBytes(foreign)))).isNull();
    }

    @Test
    void prefersCredentialsOverClientCertificate() throws Exception {
        assertThat(logInWithCertificate(null, "anna").levelOf(SCOPE)).isEqualTo(Level.READ);
        assertThat(logInWithCertificate(basic("anna:a:\u00e4"), "bob").id()).isEqualTo("user:anna");
        assertRejected(() -> logInWithCertificate(basic("anna:b"), "anna"), "Authentication failed");
        assertRejected(() -> logInWithCertificate(null, "bob"), "Authentication failed");
        assertRejected(() -> logInWithCertificate(null, null), "the client sent no credentials");
    }

    private Principal logInWithCertificate(@Nullable String authorization, @Nullable String certificateUser)
            throws Exception {
        return access.authenticate(authorization, certificateUser, "")
                .toCompletableFuture()
                .get();
    }

    private static void assertRejected(ThrowingCallable login, String message) {
        assertThatThrownBy(login)
                .isInstanceOf(ExecutionException.class)
                .cause()
                .isInstanceOf(LoginFailedException.class)
                .hasMessageContaining(message);
    }

    @Test
    void appliesAccountChangesToLoggedInUsers() throws Exception {
        Principal anna = logIn(basic("anna:a:\u00e4"));
        String token = access.issueStoreToken(anna, Map.of(Resource.stream("s", "t"), Level.READ));
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.ALLOWED);
        writeAccount("anna", "new", "prn::/,READ");
        access.reloadChangedFiles();
        assertThat(anna.levelOf(SCOPE))
                .as("level after one poll, when the file may be partially written")
                .isEqualTo(Level.READ);
        access.reloadChangedFiles();
        assertThat(anna.levelOf(SCOPE)).isEqualTo(Level.NONE);
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.RENEW);
        assertRejected(() -> logIn(basic("anna:a:\u00e4")), "Authentication failed");
        assertThat(logIn(basic("anna:new")).levelOf(Resource.ROOT)).isEqualTo(Level.READ);
    }

    @Test
    void invalidatesLoginsAndTokensOnPasswordChange() throws Exception {
        Principal anna = logIn(basic("anna:a:\u00e4"));
        String token = access.issueStoreToken(anna, Map.of(Resource.stream("s", "t"), Level.READ));
        new AccountEditor(accounts, 1).grant("anna", "prn::/", Level.READ);
        access.reloadChangedFiles();
        access.reloadChangedFiles();
        assertThat(anna.levelOf(Resource.ROOT)).isEqualTo(Level.READ);
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.ALLOWED);
        new AccountEditor(accounts, 1).changePassword("anna", "new");
        access.reloadChangedFiles();
        access.reloadChangedFiles();
        assertThat(anna.levelOf(SCOPE)).isEqualTo(Level.NONE);
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.RENEW);
        assertThat(logIn(basic("anna:new")).levelOf(SCOPE)).isEqualTo(Level.READ);
    }

    @Test
    void auditsFileChanges() throws Exception {
        writeAccount("anna", "new", "prn::/,READ");
        Files.writeString(accounts, "bob:" + PasswordHash.of("b", 1).text() + "\n", StandardOpenOption.APPEND);
        AccessControl.rotate(keys);
        access.reloadChangedFiles();
        access.reloadChangedFiles();
        assertThat(auditEvents)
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
    void reportsOnlyExistingUsernamesOnFailedLogin() {
        Map.of("anna:b", "user:anna", "secret:b", "nobody", "secret", "nobody")
                .forEach((text, user) -> assertThatThrownBy(() -> logIn(basic(text)))
                        .cause()
                        .isInstanceOfSatisfying(
                                LoginFailedException.class,
                                failure -> assertThat(failure.user()).isEqualTo(user)));
    }

    /** Each check occupies one of a few threads for hundreds of milliseconds, so attempts queue up or are rejected. */
    @Test
    void servesCachedLoginsDuringPasswordFlood() throws Exception {
        String anna = basic("anna:a:\u00e4");
        logIn(anna);
        List<CompletableFuture<Principal>> flood = IntStream.range(0, 3_000)
                .mapToObj(i -> access.authenticate(basic("bob:" + i)).toCompletableFuture())
                .toList();
        assertThat(access.authenticate(anna)).isCompleted();
        assertThat(flood).noneMatch(login -> login.isDone() && !login.isCompletedExceptionally());
        assertRejected(
                () -> flood.get(flood.size() - 1).get(),
                "too many concurrent logins (the limit is 100 per user and address); retry in a second");
    }

    private StoreToken.Verdict check(String token) {
        return access.parseStoreToken(token).check("s/t/0", Level.READ, System.currentTimeMillis());
    }

    @Test
    void keepsPreviousKeyWhenKeyFileIsInvalid() throws Exception {
        String token = access.nodeCredentials();
        Files.writeString(keys, "short\n");
        access.reloadChangedFiles();
        access.reloadChangedFiles();
        assertThat(logIn(token).levelOf(Resource.ROOT)).isEqualTo(Level.READ_UPDATE);
        AccessControl.rotate(keys);
        assertThat(Files.readAllLines(keys)).hasSize(2);
    }

    @Test
    void acceptsAccessTokensFromProvider() throws Exception {
        Principal operator = logIn(bearer(claims().build()));
        assertThat(operator.id()).isEqualTo("token:o");
        assertThat(operator.levelOf(SCOPE)).isEqualTo(Level.READ_UPDATE);
        assertThat(operator.levelOf(Resource.ROOT)).isEqualTo(Level.NONE);
        Principal other = logIn(bearer(claims().claim("realm_access", Map.of()).build()));
        assertThat(other.levelOf(SCOPE)).isEqualTo(Level.NONE);
    }

    @Test
    void expiresStoreTokenWithAccessToken() throws Exception {
        JWTClaimsSet claims = claims().build();
        long expires = claims.getExpirationTime().toInstant().toEpochMilli();
        StoreToken token = access.parseStoreToken(operatorStoreToken(claims));
        assertThat(token.check("s/t/0", Level.READ, expires)).isEqualTo(StoreToken.Verdict.ALLOWED);
        assertThat(token.check("s/t/0", Level.READ, expires + 5_000)).isEqualTo(StoreToken.Verdict.RENEW);
    }

    @Test
    void invalidatesStoreTokenWhenClaimRulesChange() throws Exception {
        String token = operatorStoreToken(claims().build());
        changeRules("# the same\n" + Files.readString(rules));
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.ALLOWED);
        changeRules("realm_access.roles=viewers:prn::/scope:s/stream:u,READ\n");
        assertThat(check(token)).isEqualTo(StoreToken.Verdict.RENEW);
        String next =
                access.issueStoreToken(logIn(bearer(claims().build())), Map.of(Resource.stream("s", "t"), Level.READ));
        assertThat(check(next)).isEqualTo(StoreToken.Verdict.DENIED);
    }

    @Test
    void endsTicketOfAccessTokenWhenClaimRulesChange() throws Exception {
        changeRules("realm_access.roles=operators:prn::*,APPEND\n");
        Principal issuer = logIn(bearer(claims().build()));
        List<TicketGrant> grants =
                List.of(new TicketGrant(new TicketTarget(false, "s", "t", ""), KeySelection.ALL, false, true));
        Ticket ticket = access.issueTicket(issuer, "ann", Quota.UNLIMITED, 0, grants, Long.MAX_VALUE);
        Principal holder =
                access.authenticateTicket(ticket.text()).toCompletableFuture().get();
        Authorizer authorizer = new Authorizer(access, denial -> {});
        assertThat(ticket.expiresMillis()).isEqualTo(issuer.expiresMillis());
        assertThat(authorizer.isAllowed(holder, Operation.APPEND_STREAM.on("s", "t")))
                .isTrue();

        changeRules("realm_access.roles=operators:prn::*,READ\n");

        assertThat(authorizer.isAllowed(holder, Operation.APPEND_STREAM.on("s", "t")))
                .isFalse();
        assertThat(access.issueTicket(issuer, "ann", Quota.UNLIMITED, 0, grants, Long.MAX_VALUE)
                        .expiresMillis())
                .isZero();
    }

    private String operatorStoreToken(JWTClaimsSet claims) throws Exception {
        changeRules("realm_access.roles=operators:prn::/scope:s/stream:t,READ\n");
        return access.issueStoreToken(logIn(bearer(claims)), Map.of(Resource.stream("s", "t"), Level.READ));
    }

    private void changeRules(String text) throws IOException {
        Files.writeString(rules, text);
        access.reloadChangedFiles();
        access.reloadChangedFiles();
    }

    @Test
    void rejectsAccessTokensWithInvalidClaims() {
        for (JWTClaimsSet wrong : List.of(
                claims().issuer("https://other.example.org").build(),
                claims().audience("other").build(),
                claims().expirationTime(null).build())) {
            assertRejected(() -> logIn(bearer(wrong)), "Authentication failed");
        }
    }

    @Test
    void reportsClockSkew() throws Exception {
        long now = System.currentTimeMillis();
        assertRejected(
                () -> logIn(bearer(claims().expirationTime(date(now - 60_000)).build())),
                "has expired (exp); obtain a new token");
        JWTClaimsSet early = claims().notBeforeTime(date(now + 60_000))
                .expirationTime(date(now + 600_000))
                .build();
        assertRejected(() -> logIn(bearer(early)), "is not yet valid (nbf); check for clock skew");
        SigningKeys known = SigningKeys.parse(Files.readAllBytes(keys));
        String late = new StoreTokenManager(
                        () -> known, Duration.ofMinutes(10), Level.READ, (id, version) -> AccessService.ANONYMOUS)
                .issueForNode(now - 70_000);
        assertRejected(() -> logIn("Node " + late), "check for clock skew between the nodes");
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

    @Test
    void letsNodeRetryIfItsTokenExpiresInTransit() throws Exception {
        String sentBeforePause = access.nodeCredentials();
        clockLead = Duration.ofMinutes(2);

        assertThatThrownBy(() -> logIn(sentBeforePause))
                .cause()
                .isInstanceOfSatisfying(
                        LoginFailedException.class,
                        e -> assertThat(e.reason()).isEqualTo(LoginFailedException.Reason.EXPIRED_NODE_TOKEN));
        assertThat(logIn(access.nodeCredentials())).isNotNull();
    }
}
