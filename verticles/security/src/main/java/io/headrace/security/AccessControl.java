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

/** Finds out who somebody is by accounts, access tokens and tokens of the cluster's own processes. */
public final class AccessControl implements Access, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";
    private static final String NODE = "Node ";
    static final String USER = "user:";
    private static final String QUOTAS = "quotas";

    /** It does not say whether it was the name or the password. */
    private static final String FAILED = "Authentication failed";

    /** Somebody with an account. He has what stands there now, unless it has another password than at his login. */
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

    /** Somebody without an account. While he counts, nothing here limits what he may do. */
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

    /** One thread, so that no change is lost to another one. */
    private final Workers changes = new Workers("changes of accounts", 1);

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
     * Reads the files that it works with.
     *
     * @throws IOException if one cannot be read, or is damaged; the message says which and how
     */
    public static AccessControl open(AccessOptions options) throws IOException {
        return open(options, AuditTrail.NONE);
    }

    /** As {@link #open(AccessOptions)}, with an audit trail. */
    public static AccessControl open(AccessOptions options, AuditTrail audit) throws IOException {
        return new AccessControl(options, audit);
    }

    /** Makes a new key for tokens; the former one counts beside it until the next call. */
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
        accounts.mistakes().forEach(mistake -> LOG.error("in the file of accounts, {}", mistake));
        return accounts;
    }

    /** Takes over files that have changed. To be called about once a second, on one thread that may block. */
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
                    "this server asks for credentials, and the client has sent none"));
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
            LOG.warn("a client has shown a certificate that does not count: {}", e.getMessage());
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

    /** Whoever has this name now. */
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
        // Before the check: if the password changes meanwhile, he has nothing.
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
                    "the token of a node has expired: compare the clocks of the nodes"));
        } catch (InvalidTokenException e) {
            LOG.debug("a token of a node was refused: {}", e.getMessage());
        }
        return CompletableFuture.failedFuture(refused());
    }

    static RefusedException refused() {
        return new RefusedException(RefusedException.Reason.CREDENTIALS, FAILED);
    }

    /** Credentials for a client inside the cluster, which may do everything; for a minute. */
    public String nodeCredentials() {
        return NODE + tokens.issueForNode(System.currentTimeMillis());
    }

    /**
     * Whoever has got a token for stores. Stores never see an access token, so what was issued for one counts until the rules change: then
     * its bearer has to show it to a controller again.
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
