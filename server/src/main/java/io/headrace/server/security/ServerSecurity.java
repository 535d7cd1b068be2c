/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.client.Credentials;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.platform.DaemonThreads;
import io.headrace.security.AccessControl;
import io.headrace.security.AccessOptions;
import io.headrace.security.AccessService;
import io.headrace.security.AccountEditor;
import io.headrace.security.FileSecurityStore;
import io.headrace.security.GeneratedCertificates;
import io.headrace.security.SecretFiles;
import io.headrace.security.SecurityStore;
import io.headrace.server.StartException;
import io.headrace.server.audit.AuditLog;
import io.headrace.server.health.CertificateMonitor;
import io.headrace.server.ports.ListenerConfig;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.ListenerTls;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sets up access control and TLS for a server. On first startup, a standalone server generates the required files in
 * the {@code security} subdirectory of its data directory. File changes take effect within two seconds.
 */
public final class ServerSecurity implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSecurity.class);
    /** The name of the generated administrator. */
    public static final String ADMIN = "admin";

    private static final String ADMIN_PASSWORD = "admin-password";
    static final String ACCOUNTS = "accounts";
    static final String SIGNING_KEYS = "signing-keys";

    /** The host names and addresses used by local clients. */
    static final List<String> LOOPBACK_NAMES = List.of("localhost", "127.0.0.1", "0:0:0:0:0:0:0:1");

    /** The instance used when security is off. */
    static final ServerSecurity NONE = new ServerSecurity();

    private final @Nullable AccessControl control;
    private final Optional<AuditLog> audit;
    private final ListenerTls tls;
    private final Optional<Path> caFile;
    private final JsonObject readyFields;
    private final CertificateMonitor expiry;
    private final @Nullable ScheduledExecutorService reloader;

    private ServerSecurity() {
        this.control = null;
        this.audit = Optional.empty();
        this.tls = ListenerTls.OFF;
        this.caFile = Optional.empty();
        this.readyFields = new JsonObject();
        this.expiry = new CertificateMonitor(InstantSource.system());
        this.reloader = null;
    }

    /**
     * Loads all security files.
     *
     * @param directory the default location of files that are not configured explicitly
     * @param certificates the listeners' certificate, or null if they do not use TLS
     * @param process the cluster certificate of a node
     */
    private ServerSecurity(
            Settings settings,
            Path directory,
            SecurityStore store,
            @Nullable GeneratedCertificates certificates,
            Optional<ProcessCertificate> process)
            throws IOException {
        checkMode(settings);
        AuditLog log = settings.get(Settings.SECURITY).hasAccounts()
                ? new AuditLog(
                        ListenerConfig.of(settings).advertised(),
                        settings.timing().clock())
                : null;
        this.audit = Optional.ofNullable(log);
        Path users = settings.get(Settings.USERS_TRUST).orElse(directory.resolve(GeneratedCertificates.USER_CA_FILE));
        this.control = log == null
                ? null
                : AccessControl.open(
                        new AccessOptions(
                                store,
                                users,
                                settings.get(Settings.TOKEN_TTL),
                                settings.get(Settings.READER_PERMISSION),
                                oidcProvider(settings)),
                        log,
                        settings.timing().clock());
        TlsFiles files = certificates == null ? null : new TlsFiles(certificates, users);
        this.tls = files == null ? ListenerTls.OFF : ListenerTls.of(files.material());
        this.caFile = certificates == null ? settings.get(Settings.TLS_TRUST) : Optional.of(certificates.ca());
        this.readyFields = new JsonObject();
        caFile.ifPresent(file -> readyFields.put("trust", file.toString()));
        Path password = directory.resolve(ADMIN_PASSWORD);
        if (control != null && Files.exists(password)) {
            readyFields.put("user", ADMIN).put("passwordFile", password.toString());
        }
        this.expiry = new CertificateMonitor(settings.timing().clock());
        if (certificates != null) {
            expiry.watch(certificates.certificate(), certificates.key(), certificates.ca());
            expiry.watchAuthorities(users);
        }
        if (process.isPresent()) {
            expiry.watch(process.get());
        }
        this.reloader = Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory("security-reloader"));
        var unused = reloader.scheduleWithFixedDelay(() -> reloadIfChanged(files), 1, 1, TimeUnit.SECONDS);
    }

    /**
     * Loads the security configuration.
     *
     * @throws StartException if a file is missing or corrupt, or the settings are incomplete
     */
    public static ServerSecurity of(Settings settings, ListenerConfig listenerConfig, Path data) {
        if (!settings.get(Settings.SECURITY).isSecured()) {
            return NONE;
        }
        try {
            Path directory = Files.createDirectories(data.resolve("security"));
            FileSecurityStore store = filesIn(directory, settings);
            if (settings.get(Settings.SECURITY).hasAccounts()) {
                createAdministrator(store.accounts(), directory);
            }
            if (!settings.get(Settings.SECURITY).hasTls()) {
                return new ServerSecurity(settings, directory, store, null, Optional.empty());
            }
            if (settings.get(Settings.TLS_CERTIFICATE).isPresent()) {
                return new ServerSecurity(
                        settings, directory, store, configuredCertificates(settings), Optional.empty());
            }
            CertificateRenewer renewer = new CertificateRenewer(
                    directory, hostNames(listenerConfig), settings.timing().clock());
            ServerSecurity security =
                    new ServerSecurity(settings, directory, store, renewer.loadOrGenerate(), Optional.empty());
            // On the reloader's thread, so that it never sees the new key with the old certificate.
            var unused = Objects.requireNonNull(security.reloader)
                    .scheduleWithFixedDelay(renewer::renewIfDue, 1, 1, TimeUnit.SECONDS);
            return security;
        } catch (IOException e) {
            throw initializationError(e);
        }
    }

    /** Returns the configured files, with defaults in a directory. */
    private static FileSecurityStore filesIn(Path directory, Settings settings) {
        Path accounts = settings.get(Settings.ACCOUNTS).orElse(directory.resolve(ACCOUNTS));
        return new FileSecurityStore(
                accounts,
                settings.get(Settings.SIGNING_KEYS).orElse(directory.resolve(SIGNING_KEYS)),
                settings.get(Settings.QUOTAS)
                        .orElse(FileSecurityStore.beside(accounts).quotas()));
    }

    /** Returns the files from which a new cluster imports its accounts, signing keys and quotas. */
    public static FileSecurityStore seedFiles(Settings settings, ProcessCertificate certificate) {
        return filesIn(certificate.file().resolveSibling(""), settings);
    }

    /**
     * Loads the security configuration of a cluster node. Nothing is generated.
     *
     * @param certificate the node's certificate; empty if security is off
     * @param shared the cluster's accounts; if empty, the {@link #seedFiles} are used
     * @throws StartException if a file is missing or corrupt
     */
    public static ServerSecurity ofNode(
            Settings settings, Optional<ProcessCertificate> certificate, Optional<? extends SecurityStore> shared) {
        if (certificate.isEmpty()) {
            return NONE;
        }
        ProcessCertificate process = certificate.get();
        Path directory = process.file().resolveSibling("");
        SecurityStore store = shared.isPresent() ? shared.get() : seedFiles(settings, process);
        try {
            if (!settings.get(Settings.SECURITY).hasTls()) {
                return new ServerSecurity(settings, directory, store, null, certificate);
            }
            return new ServerSecurity(
                    settings,
                    directory,
                    store,
                    settings.get(Settings.TLS_CERTIFICATE).isPresent()
                            ? configuredCertificates(settings)
                            : new GeneratedCertificates(process.caFile(), process.file(), process.file()),
                    certificate);
        } catch (IOException e) {
            throw initializationError(e);
        }
    }

    /** Rejects settings that suggest a protection which the mode does not provide. */
    private static void checkMode(Settings settings) throws IOException {
        Settings.Security mode = settings.get(Settings.SECURITY);
        if (!mode.hasAccounts()
                && (settings.get(Settings.ACCOUNTS).isPresent()
                        || settings.get(Settings.OIDC_ISSUER).isPresent()
                        || settings.get(Settings.USERS_TRUST).isPresent())) {
            throw new IOException("--security tls does not authenticate clients: set --security on, or remove"
                    + " --accounts, --oidc-issuer and --users-trust");
        }
        if (!mode.hasTls()) {
            if (settings.get(Settings.TLS_CERTIFICATE).isPresent()) {
                throw new IOException(
                        "--security proxy does not encrypt connections: set --security on, or remove --tls-certificate");
            }
            Optional<Path> trust = settings.get(Settings.TLS_TRUST);
            if (trust.isPresent() && !Files.isReadable(trust.get())) {
                throw new IOException(trust.get() + " does not exist or is not readable: check --tls-trust");
            }
            LOG.warn("The listeners accept credentials without TLS; ensure that only the proxy can reach them");
        }
    }

    private static StartException initializationError(IOException cause) {
        return new StartException("failed to initialize access control: " + cause.getMessage(), cause);
    }

    /**
     * Creates the accounts file with an administrator, unless it exists, and writes the generated password to
     * {@code directory}.
     */
    static void createAdministrator(Path accounts, Path directory) throws IOException {
        if (Files.exists(accounts)) {
            return;
        }
        Path passwordFile = directory.resolve(ADMIN_PASSWORD);
        String password = AccountEditor.randomPassword();
        SecretFiles.replace(passwordFile, (password + "\n").getBytes(StandardCharsets.UTF_8));
        new AccountEditor(accounts).resetAdministrator(ADMIN, password);
        LOG.info("Created administrator account {}; the password is in {}", ADMIN, passwordFile);
    }

    private static GeneratedCertificates configuredCertificates(Settings settings) throws IOException {
        Path certificate = settings.get(Settings.TLS_CERTIFICATE).orElseThrow();
        Path key = settings.get(Settings.TLS_KEY)
                .orElseThrow(() -> new IOException("--tls-certificate requires a private key: set --tls-key"));
        return new GeneratedCertificates(settings.get(Settings.TLS_TRUST).orElse(certificate), certificate, key);
    }

    /** Returns the host names that local and remote clients use to reach the listeners. */
    private static Set<String> hostNames(ListenerConfig listenerConfig) {
        Set<String> names = new LinkedHashSet<>(LOOPBACK_NAMES);
        names.addAll(listenerConfig.hosts());
        return names;
    }

    private static Optional<AccessOptions.Provider> oidcProvider(Settings settings) throws IOException {
        Optional<String> issuer = settings.get(Settings.OIDC_ISSUER);
        if (issuer.isEmpty()) {
            return Optional.empty();
        }
        if (settings.get(Settings.OIDC_KEYS).isEmpty()
                || settings.get(Settings.OIDC_RULES).isEmpty()) {
            throw new IOException("--oidc-issuer requires --oidc-keys (the location of its public keys) and"
                    + " --oidc-rules (the permissions that its tokens grant)");
        }
        return Optional.of(new AccessOptions.Provider(
                issuer.get(),
                settings.get(Settings.OIDC_AUDIENCE).orElse("headrace"),
                settings.get(Settings.OIDC_KEYS).get().toURL(),
                settings.get(Settings.OIDC_RULES).get()));
    }

    private void reloadIfChanged(@Nullable TlsFiles files) {
        try {
            if (control != null) {
                control.reloadChangedFiles();
            }
            if (files != null && files.reloadIfChanged()) {
                reloadCertificate(files);
            }
            expiry.poll();
        } catch (RuntimeException e) {
            LOG.error("Failed to reload the access control files", e);
        }
    }

    private void reloadCertificate(TlsFiles files) {
        try {
            tls.renew(files.material())
                    .onSuccess(done ->
                            LOG.info("Reloaded certificate {}; it applies to new connections", files.certificate()))
                    .onFailure(cause -> LOG.error("Failed to apply the new certificate", cause));
        } catch (IOException e) {
            LOG.error("Failed to reload {}; keeping the previous certificate: {}", files.certificate(), e.getMessage());
        }
    }

    public AccessService access() {
        return control == null ? AccessService.OPEN : control;
    }

    /** Returns the audit log, or empty if the server has no accounts. */
    public Optional<AuditLog> audit() {
        return audit;
    }

    /** Returns the monitor for the expiry of all certificates that this server uses. */
    public CertificateMonitor certificates() {
        return expiry;
    }

    public ListenerTls tls() {
        return tls;
    }

    /** Returns whether the advertised addresses require TLS, which the listeners or a proxy provide. */
    public boolean advertisesTls() {
        return caFile.isPresent();
    }

    /** Returns whether only a proxy encrypts connections, in which case internal clients must not bypass it. */
    public boolean isBehindTlsProxy() {
        return advertisesTls() && !tls.isEnabled();
    }

    /** Returns the credentials of the internal client, which has all permissions. */
    public Optional<Credentials> internalCredentials() {
        AccessControl current = control;
        return current == null ? Optional.empty() : Optional.of(current::nodeCredentials);
    }

    /** Returns the CA file that clients use to verify the server. */
    public Optional<Path> caFile() {
        return caFile;
    }

    /** Returns the security-related fields of the {@code READY} line. */
    public JsonObject readyFields() {
        return readyFields;
    }

    @Override
    public void close() {
        if (reloader != null) {
            reloader.shutdownNow();
        }
        if (control != null) {
            control.close();
        }
        audit.ifPresent(AuditLog::logUnwritten);
    }
}
