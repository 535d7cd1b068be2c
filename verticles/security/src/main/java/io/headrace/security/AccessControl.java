/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.BooleanSupplier;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates clients by account, access token or node token. */
public final class AccessControl implements Access, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";
    private static final String NODE = "Node ";
    static final String USER = "user:";
    private static final String QUOTAS = "quotas";

    /** Deliberately does not reveal whether the username or the password was wrong. */
    private static final String FAILED = "Authentication failed";

    /**
     * A user with an account. Has the account's current permissions, or none if the password has changed since login.
     */
    private record User(String name, String loginVersion, WatchedFile<Accounts> accounts) implements Principal {
        @Override
        public String id() {
            return USER + name;
        }

        @Override
        public Level levelOf(Resource resource) {
            Account account = accounts.content().of(name);
            return account == null || !account.version().equals(loginVersion)
                    ? Level.NONE
                    : account.grants().levelOf(resource);
        }
    }

    /** A principal without an account. Unrestricted for as long as it is valid. */
    private record Other(String id, BooleanSupplier counts) implements Principal {
        @Override
        public Level levelOf(Resource resource) {
            return counts.getAsBoolean() ? Level.READ_UPDATE : Level.NONE;
        }
    }

    private static final Principal CLUSTER = new Other(Principal.NODE, () -> true);

    private final List<WatchedFile<?>> files = new ArrayList<>();
    private final WatchedFile<Accounts> accounts;
    private final WatchedFile<SigningKeys> keys;
    private final WatchedFile<Optional<X509TrustManager>> authorities;
    private final WatchedFile<Quotas> quotas;
    private final Passwords passwords;

    /** Single-threaded so that concurrent updates cannot overwrite each other. */
    private final Workers changes = new Workers("account updates", 1);

    private final StoreTokens tokens;
    private final @Nullable IdentityProvider provider;
    private final Level readersNeed;
    private final AuditTrail audit;

    private AccessControl(AccessOptions options, AuditTrail audit) throws IOException {
        this.audit = audit;
        this.readersNeed = options.readersNeed();
        accounts = watch(options.accounts(), AccessControl::accounts);
        if (!Files.exists(options.signingKeys())) {
            SigningKeys.rotate(options.signingKeys());
        }
        keys = watch(options.signingKeys(), SigningKeys::parse);
        authorities = WatchedFile.ofAny(options.users(), Pem::authorities);
        files.add(authorities);
        quotas = WatchedFile.ofAny(options.accounts().resolveSibling(QUOTAS), Quotas::parse);
        files.add(quotas);
        passwords = new Passwords(accounts::content);
        tokens = new StoreTokens(keys::content, options.tokenLife(), options.readersNeed(), this::bearer);
        if (options.provider().isPresent()) {
            AccessOptions.Provider of = options.provider().get();
            WatchedFile<ClaimRules> rules = watch(of.rules(), ClaimRules::parse);
            provider = new IdentityProvider(of.issuer(), of.audience(), of.keys(), rules::content);
        } else {
            provider = null;
        }
    }

    /**
     * Creates an instance and loads the security files.
     *
     * @throws IOException if a file is unreadable or malformed; the message names the file and the problem
     */
    public static AccessControl open(AccessOptions options) throws IOException {
        return open(options, AuditTrail.NONE);
    }

    /** Like {@link #open(AccessOptions)}, but records events in the given audit trail. */
    public static AccessControl open(AccessOptions options, AuditTrail audit) throws IOException {
        return new AccessControl(options, audit);
    }

    /** Generates a new token signing key. The previous key remains valid until the next rotation. */
    public static void rotate(Path signingKeys) throws IOException {
        SigningKeys.rotate(signingKeys);
    }

    private <T> WatchedFile<T> watch(Path path, WatchedFile.Parser<T> parser) throws IOException {
        WatchedFile<T> file = new WatchedFile<>(path, parser);
        files.add(file);
        return file;
    }

    private static Accounts accounts(byte[] file) {
        Accounts accounts =
                Accounts.parse(new String(file, StandardCharsets.UTF_8).lines().toList());
        accounts.mistakes().forEach(mistake -> LOG.error("Invalid entry in accounts file, {}", mistake));
        return accounts;
    }

    /** Reloads modified files. Call about once a second, from a single thread that may block. */
    public void look() {
        for (WatchedFile<?> file : files) {
            Accounts before = accounts.content();
            if (file.look()) {
                if (file == accounts) {
                    accounts.content().changesSince(before).forEach(audit::add);
                } else {
                    audit.add(AuditEvent.changedFile(
                            "changeFile", file.path().toAbsolutePath().toString()));
                }
            }
        }
    }

    @Override
    public Quota quotaOf(String principal) {
        return quotas.content().of(principal);
    }

    @Override
    public Level readersNeed() {
        return readersNeed;
    }

    @Override
    public SortedMap<String, List<String>> accounts() {
        SortedMap<String, List<String>> all = new TreeMap<>();
        accounts.content()
                .all()
                .forEach(account -> all.put(
                        account.name(),
                        account.grants().grants().stream().map(Grant::toString).toList()));
        return all;
    }

    @Override
    public String accountsFile() {
        return accounts.path().toAbsolutePath().toString();
    }

    @Override
    public CompletionStage<Void> changeAccounts(AccountFile.Change change) {
        return changes.run(() -> {
            change.in(new AccountFile(accounts.path()));
            return null;
        });
    }

    @Override
    public AuditTrail audit() {
        return audit;
    }

    @Override
    public CompletionStage<Principal> logIn(@Nullable String authorization) {
        if (authorization == null) {
            return CompletableFuture.failedFuture(new RefusedException(
                    RefusedException.Reason.CREDENTIALS,
                    "authentication is required, but the client sent no credentials"));
        }
        if (authorization.startsWith(BASIC)) {
            return logInUser(authorization.substring(BASIC.length()));
        }
        if (authorization.startsWith(BEARER) && provider != null) {
            return provider.logIn(authorization.substring(BEARER.length()));
        }
        if (authorization.startsWith(NODE)) {
            return logInNode(authorization.substring(NODE.length()));
        }
        return CompletableFuture.failedFuture(refused());
    }

    @Override
    public @Nullable String userOf(List<X509Certificate> shown) {
        Optional<X509TrustManager> known = authorities.content();
        if (known.isEmpty()) {
            return null;
        }
        X509Certificate own = shown.get(0);
        try {
            known.get()
                    .checkClientTrusted(
                            shown.toArray(new X509Certificate[0]),
                            own.getPublicKey().getAlgorithm());
            return Certificates.userOf(own);
        } catch (CertificateException e) {
            LOG.warn("Ignoring untrusted client certificate: {}", e.getMessage());
            return null;
        }
    }

    @Override
    public CompletionStage<Principal> logIn(@Nullable String authorization, @Nullable String certified) {
        if (authorization != null || certified == null) {
            return logIn(authorization);
        }
        return accounts.content().of(certified) == null
                ? CompletableFuture.failedFuture(refused())
                : CompletableFuture.completedFuture(user(certified));
    }

    /** Returns a principal bound to the current version of the named account. */
    private User user(String name) {
        Account account = accounts.content().of(name);
        return new User(name, account == null ? "" : account.version(), accounts);
    }

    private CompletionStage<Principal> logInUser(String credentials) {
        String text;
        try {
            text = new String(Base64.getDecoder().decode(credentials), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(refused());
        }
        int colon = text.indexOf(':');
        if (colon < 0) {
            return CompletableFuture.failedFuture(refused());
        }
        String name = text.substring(0, colon);
        // Capture the account version first, so that a password change during the check invalidates this login.
        User user = user(name);
        return passwords
                .check(name, text.substring(colon + 1))
                .thenCompose(matches -> matches
                        ? CompletableFuture.completedFuture(user)
                        : CompletableFuture.failedFuture(new RefusedException(
                                RefusedException.Reason.CREDENTIALS,
                                FAILED,
                                accounts.content().of(name) == null ? NOBODY.id() : USER + name)));
    }

    private CompletionStage<Principal> logInNode(String token) {
        try {
            if (System.currentTimeMillis() < tokens.expiryOfNode(token)) {
                return CompletableFuture.completedFuture(CLUSTER);
            }
            return CompletableFuture.failedFuture(new RefusedException(
                    RefusedException.Reason.CREDENTIALS,
                    "node token has expired; check for clock skew between the nodes"));
        } catch (InvalidTokenException e) {
            LOG.debug("Rejected node token: {}", e.getMessage());
        }
        return CompletableFuture.failedFuture(refused());
    }

    static RefusedException refused() {
        return new RefusedException(RefusedException.Reason.CREDENTIALS, FAILED);
    }

    /** Returns unrestricted credentials for a cluster-internal client, valid for one minute. */
    public String nodeCredentials() {
        return NODE + tokens.issueForNode(System.currentTimeMillis());
    }

    /**
     * Resolves the bearer of a delegation token. Segment stores never see access tokens, so a delegation token derived
     * from one is only valid until the claim rules change. The client must then present the access token to a
     * controller again.
     */
    private Principal bearer(String id, @Nullable String loginVersion) {
        if (id.startsWith(USER)) {
            String name = id.substring(USER.length());
            return loginVersion == null ? user(name) : new User(name, loginVersion, accounts);
        }
        return new Other(
                id, () -> loginVersion == null || provider == null || loginVersion.equals(provider.rulesVersion()));
    }

    @Override
    public String storeToken(Principal by, Map<Resource, Level> levels) {
        return tokens.issue(by, levels, System.currentTimeMillis());
    }

    @Override
    public StoreToken read(String storeToken) {
        try {
            return tokens.read(storeToken);
        } catch (InvalidTokenException e) {
            return StoreToken.invalid(e);
        }
    }

    @Override
    public void close() {
        passwords.close();
        changes.close();
        if (provider != null) {
            provider.close();
        }
    }
}
