/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import io.headrace.pem.Pem;
import io.headrace.security.SecurityStore.Document;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import javax.net.ssl.X509TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Authenticates clients by account, access token or node token. */
public final class AccessControl implements AccessService, AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(AccessControl.class);

    private static final String BASIC = "Basic ";
    private static final String BEARER = "Bearer ";
    private static final String NODE = "Node ";
    static final String USER_PREFIX = "user:";

    /** Deliberately does not reveal whether the username or the password was wrong. */
    private static final String AUTHENTICATION_FAILED = "Authentication failed";

    /**
     * A user with an account. Has the account's current permissions, or none if the password has changed since login.
     */
    private record User(String name, String loginVersion, WatchedFile<AccountRegistry> accounts) implements Principal {
        @Override
        public String id() {
            return USER_PREFIX + name;
        }

        @Override
        public Level levelOf(Resource resource) {
            Account account = accounts.content().find(name);
            return account == null || !account.version().equals(loginVersion)
                    ? Level.NONE
                    : account.grants().levelOf(resource);
        }
    }

    /** A principal without an account. Unrestricted for as long as it is valid. */
    private record TokenPrincipal(String id, BooleanSupplier isValid) implements Principal {
        @Override
        public Level levelOf(Resource resource) {
            return isValid.getAsBoolean() ? Level.READ_UPDATE : Level.NONE;
        }
    }

    private static final Principal CLUSTER = new TokenPrincipal(Principal.NODE, () -> true);

    private final SecurityStore store;
    private final List<WatchedFile<?>> files = new ArrayList<>();
    private final WatchedFile<AccountRegistry> accounts;
    private final WatchedFile<SigningKeys> keys;
    private final WatchedFile<Optional<X509TrustManager>> userCas;
    private final WatchedFile<QuotaConfig> quotas;
    private final PasswordVerifier passwords;

    /** Single-threaded so that concurrent updates cannot overwrite each other. */
    private final FairWorkerPool updateExecutor = new FairWorkerPool("account updates", 1);

    private final StoreTokenManager tokens;
    private final SessionTokenManager sessions;
    private final TicketManager tickets;
    private final @Nullable IdentityProvider provider;
    private final Level requiredReaderLevel;
    private final AuditTrail audit;
    private final InstantSource clock;
    private final AtomicLong version = new AtomicLong();

    private AccessControl(AccessOptions options, AuditTrail audit, InstantSource clock) throws IOException {
        this.audit = audit;
        this.clock = clock;
        this.requiredReaderLevel = options.requiredReaderLevel();
        this.store = options.store();
        accounts = watch(WatchedFile.of(store, Document.ACCOUNTS, AccessControl::accounts));
        if (store instanceof FileSecurityStore local && !Files.exists(local.signingKeys())) {
            rotate(local.signingKeys());
        }
        keys = watch(WatchedFile.of(store, Document.SIGNING_KEYS, SigningKeys::parse));
        userCas = watch(WatchedFile.optional(options.userCas(), Pem::trustManager));
        quotas = watch(WatchedFile.of(store, Document.QUOTAS, QuotaConfig::parse));
        passwords = new PasswordVerifier(accounts::content);
        sessions = new SessionTokenManager(keys::content, this::findUser);
        tickets = new TicketManager(keys::content, this::resolveIssuer, clock);
        tokens = new StoreTokenManager(
                keys::content, options.tokenTtl(), options.requiredReaderLevel(), this::resolveBearer);
        if (options.provider().isPresent()) {
            AccessOptions.Provider providerOptions = options.provider().get();
            WatchedFile<ClaimRules> rules = watch(new WatchedFile<>(providerOptions.rules(), ClaimRules::parse));
            provider = new IdentityProvider(
                    providerOptions.issuer(),
                    providerOptions.audience(),
                    providerOptions.keys(),
                    rules::content,
                    clock);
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
        return open(options, AuditTrail.NONE, InstantSource.system());
    }

    /** Like {@link #open(AccessOptions)}, but with the given audit trail and clock. */
    public static AccessControl open(AccessOptions options, AuditTrail audit, InstantSource clock) throws IOException {
        return new AccessControl(options, audit, clock);
    }

    /** Generates a new token signing key. The previous key remains valid until the next rotation. */
    public static void rotate(Path signingKeys) throws IOException {
        FileSecurityStore usual = FileSecurityStore.beside(signingKeys.resolveSibling(Document.ACCOUNTS.fileName()));
        new AccountEditor(new FileSecurityStore(usual.accounts(), signingKeys, usual.quotas())).rotateSigningKey();
    }

    private <T> WatchedFile<T> watch(WatchedFile<T> file) {
        files.add(file);
        return file;
    }

    private static AccountRegistry accounts(byte[] file) {
        AccountRegistry accounts = AccountRegistry.parse(
                new String(file, StandardCharsets.UTF_8).lines().toList());
        accounts.parseErrors().forEach(error -> LOG.error("Invalid entry in accounts file, {}", error));
        return accounts;
    }

    /** Reloads modified files. Call about once a second, from a thread that may block. */
    public synchronized void reloadChangedFiles() {
        files.forEach(file -> reload(file, false));
    }

    private synchronized void reload(WatchedFile<?> file, boolean isComplete) {
        AccountRegistry before = accounts.content();
        if (file.poll(isComplete)) {
            version.incrementAndGet();
            if (file == accounts) {
                accounts.content().changesSince(before).forEach(audit::add);
            } else {
                audit.add(AuditEvent.fileChanged("changeFile", file.location()));
            }
        }
    }

    @Override
    public Quota quotaOf(String principal) {
        return quotas.content().quotaOf(principal);
    }

    @Override
    public Level requiredReaderLevel() {
        return requiredReaderLevel;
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
    public SortedMap<String, String> quotas() {
        return quotas.content().limits();
    }

    @Override
    public String accountsFile() {
        return store instanceof FileSecurityStore ? accounts.location() : "";
    }

    @Override
    public CompletionStage<Void> changeAccounts(AccountEditor.Change change) {
        return updateExecutor.run(() -> {
            AccountEditor editor = new AccountEditor(store);
            change.applyTo(editor);
            for (Document document : editor.changedDocuments()) {
                WatchedFile<?> file = switch (document) {
                    case ACCOUNTS -> accounts;
                    case SIGNING_KEYS -> keys;
                    case QUOTAS -> quotas;
                };
                // The store has replaced the file atomically.
                reload(file, true);
            }
            return null;
        });
    }

    @Override
    public long version() {
        return version.get();
    }

    @Override
    public InstantSource clock() {
        return clock;
    }

    @Override
    public AuditTrail audit() {
        return audit;
    }

    @Override
    public CompletionStage<Principal> authenticate(@Nullable String authorization) {
        return authenticateCredentials(authorization, "");
    }

    private CompletionStage<Principal> authenticateCredentials(@Nullable String authorization, String address) {
        if (authorization == null) {
            return CompletableFuture.failedFuture(new LoginFailedException(
                    LoginFailedException.Reason.CREDENTIALS,
                    "authentication is required, but the client sent no credentials"));
        }
        if (authorization.startsWith(BASIC)) {
            return authenticateUser(address, authorization.substring(BASIC.length()));
        }
        if (authorization.startsWith(BEARER) && provider != null) {
            return provider.authenticate(address, authorization.substring(BEARER.length()));
        }
        if (authorization.startsWith(NODE)) {
            return authenticateNode(authorization.substring(NODE.length()));
        }
        return CompletableFuture.failedFuture(authenticationFailed());
    }

    @Override
    public @Nullable String userOf(List<X509Certificate> chain) {
        Optional<X509TrustManager> trustManager = userCas.content();
        if (trustManager.isEmpty()) {
            return null;
        }
        X509Certificate leaf = chain.get(0);
        try {
            trustManager
                    .get()
                    .checkClientTrusted(
                            chain.toArray(new X509Certificate[0]),
                            leaf.getPublicKey().getAlgorithm());
            return GeneratedCertificates.userOf(leaf);
        } catch (CertificateException e) {
            LOG.warn("Ignoring untrusted client certificate: {}", e.getMessage());
            return null;
        }
    }

    @Override
    public CompletionStage<Principal> authenticate(
            @Nullable String authorization, @Nullable String certificateUser, String address) {
        if (authorization != null || certificateUser == null) {
            return authenticateCredentials(authorization, address);
        }
        return accounts.content().find(certificateUser) == null
                ? CompletableFuture.failedFuture(authenticationFailed())
                : CompletableFuture.completedFuture(user(certificateUser));
    }

    /** Returns a principal bound to the current version of the named account. */
    private User user(String name) {
        Account account = accounts.content().find(name);
        return new User(name, account == null ? "" : account.version(), accounts);
    }

    private CompletionStage<Principal> authenticateUser(String address, String credentials) {
        String text;
        try {
            text = new String(Base64.getDecoder().decode(credentials), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return CompletableFuture.failedFuture(authenticationFailed());
        }
        int colon = text.indexOf(':');
        if (colon < 0) {
            return CompletableFuture.failedFuture(authenticationFailed());
        }
        String name = text.substring(0, colon);
        // Capture the account version first, so that a password change during the check invalidates this login.
        User user = user(name);
        return passwords
                .check(address, name, text.substring(colon + 1))
                .thenCompose(matches -> matches
                        ? CompletableFuture.completedFuture(user)
                        : CompletableFuture.failedFuture(new LoginFailedException(
                                LoginFailedException.Reason.CREDENTIALS,
                                AUTHENTICATION_FAILED,
                                accounts.content().find(name) == null ? ANONYMOUS.id() : USER_PREFIX + name)));
    }

    private CompletionStage<Principal> authenticateNode(String token) {
        try {
            if (clock.millis() < tokens.nodeTokenExpiry(token)) {
                return CompletableFuture.completedFuture(CLUSTER);
            }
            // A suspended process delays its calls for any length of time, and each retry has a new token.
            return CompletableFuture.failedFuture(new LoginFailedException(
                    LoginFailedException.Reason.EXPIRED_NODE_TOKEN,
                    "node token has expired; check for clock skew between the nodes"));
        } catch (InvalidTokenException e) {
            LOG.debug("Rejected node token: {}", e.getMessage());
        }
        return CompletableFuture.failedFuture(authenticationFailed());
    }

    static LoginFailedException authenticationFailed() {
        return new LoginFailedException(LoginFailedException.Reason.CREDENTIALS, AUTHENTICATION_FAILED);
    }

    /** Returns unrestricted credentials for a cluster-internal client, valid for one minute. */
    public String nodeCredentials() {
        return NODE + tokens.issueForNode(clock.millis());
    }

    /**
     * Resolves the bearer of a delegation token. Segment stores never see access tokens, so a delegation token derived
     * from one is only valid until the claim rules change. The client must then present the access token to a
     * controller again.
     */
    private Principal resolveBearer(String id, @Nullable String loginVersion) {
        if (id.startsWith(USER_PREFIX)) {
            String name = id.substring(USER_PREFIX.length());
            return loginVersion == null ? user(name) : new User(name, loginVersion, accounts);
        }
        return new TokenPrincipal(
                id, () -> loginVersion == null || provider == null || loginVersion.equals(provider.rulesVersion()));
    }

    /** Resolves the issuer of a ticket. One that used an access token has no permissions once OpenID Connect is disabled. */
    private Principal resolveIssuer(String id, @Nullable String loginVersion) {
        boolean usedAccessToken = loginVersion != null && !id.startsWith(USER_PREFIX);
        return usedAccessToken && provider == null
                ? new TokenPrincipal(id, () -> false)
                : resolveBearer(id, loginVersion);
    }

    @Override
    public String issueStoreToken(Principal principal, Map<Resource, Level> levels) {
        return tokens.issue(principal, levels, clock.millis());
    }

    @Override
    public StoreToken parseStoreToken(String storeToken) {
        try {
            return tokens.parse(storeToken);
        } catch (InvalidTokenException e) {
            return StoreToken.invalid(e);
        }
    }

    @Override
    public Ticket issueTicket(
            Principal issuer,
            String subject,
            Quota quota,
            long lastRevocation,
            List<TicketGrant> grants,
            long expiresMillis) {
        Authorizer authorizer = new Authorizer(this, denial -> {});
        return tickets.issue(
                issuer,
                subject,
                quota,
                lastRevocation,
                grants,
                expiresMillis,
                action -> authorizer.isAllowed(issuer, action));
    }

    @Override
    public CompletionStage<Principal> authenticateTicket(String ticket) {
        try {
            return CompletableFuture.completedFuture(tickets.verify(ticket));
        } catch (LoginFailedException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    @Override
    public SessionToken startSession(Principal user, long nowMillis) {
        return sessions.issue(user, nowMillis);
    }

    @Override
    public Optional<SessionToken> resumeSession(String token, long nowMillis) {
        return sessions.resume(token, nowMillis);
    }

    private Optional<Principal> findUser(String id) {
        Account account =
                id.startsWith(USER_PREFIX) ? accounts.content().find(id.substring(USER_PREFIX.length())) : null;
        return Optional.ofNullable(account).map(found -> new User(found.name(), found.version(), accounts));
    }

    @Override
    public void close() {
        passwords.close();
        updateExecutor.close();
        if (provider != null) {
            provider.close();
        }
    }
}
