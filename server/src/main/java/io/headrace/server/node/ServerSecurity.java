/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.client.Credentials;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.Access;
import io.headrace.security.AccessControl;
import io.headrace.security.AccessOptions;
import io.headrace.security.AccountFile;
import io.headrace.security.Certificates;
import io.headrace.security.Level;
import io.headrace.security.SecretFiles;
import io.headrace.server.StartException;
import io.headrace.server.audit.AuditLog;
import io.headrace.server.ports.Exposure;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.Tls;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.LinkedHashSet;
import java.util.List;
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
final class ServerSecurity implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ServerSecurity.class);
    private static final String ADMIN = "admin";
    private static final String ADMIN_PASSWORD = "admin-password";
    static final String ACCOUNTS = "accounts";
    static final String SIGNING_KEYS = "signing-keys";

    /** The host names and addresses used by local clients. */
    static final List<String> THIS_MACHINE = List.of("localhost", "127.0.0.1", "0:0:0:0:0:0:0:1");

    /** The instance used when security is off. */
    static final ServerSecurity NONE = new ServerSecurity();

    private final @Nullable AccessControl control;
    private final Optional<AuditLog> audit;
    private final Tls tls;
    private final Optional<Path> authority;
    private final JsonObject ready;
    private final @Nullable ScheduledExecutorService watch;

    private ServerSecurity() {
        this.control = null;
        this.audit = Optional.empty();
        this.tls = Tls.OFF;
        this.authority = Optional.empty();
        this.ready = new JsonObject();
        this.watch = null;
    }

    /**
     * Loads all security files.
     *
     * @param folder the default location of files that are not configured explicitly
     * @param own the listeners' certificate
     */
    private ServerSecurity(Settings settings, Path folder, Certificates own) throws IOException {
        AuditLog log = new AuditLog(Exposure.of(settings).advertised());
        this.audit = Optional.of(log);
        Path users = settings.get(Settings.USERS_TRUST).orElse(folder.resolve(Certificates.USERS_FILE));
        this.control = AccessControl.open(
                new AccessOptions(
                        settings.get(Settings.ACCOUNTS).orElse(folder.resolve(ACCOUNTS)),
                        users,
                        settings.get(Settings.SIGNING_KEYS).orElse(folder.resolve(SIGNING_KEYS)),
                        settings.get(Settings.TOKEN_LIFE),
                        settings.get(Settings.READERS_NEED),
                        provider(settings)),
                log);
        TlsFiles files = new TlsFiles(own, users);
        this.tls = Tls.of(files.material());
        this.authority = Optional.of(own.authority());
        this.ready = new JsonObject().put("trust", own.authority().toString());
        Path password = folder.resolve(ADMIN_PASSWORD);
        if (Files.exists(password)) {
            ready.put("user", ADMIN).put("passwordFile", password.toString());
        }
        this.watch = Executors.newSingleThreadScheduledExecutor(task -> {
            Thread thread = new Thread(task, "security-reloader");
            thread.setDaemon(true);
            return thread;
        });
        var unused = watch.scheduleWithFixedDelay(() -> look(files), 1, 1, TimeUnit.SECONDS);
    }

    /** @throws StartException if a file is missing or corrupt, or the settings are incomplete */
    static ServerSecurity of(Settings settings, Exposure exposure, Path data) {
        if (settings.get(Settings.SECURITY) != Settings.Security.ON) {
            return NONE;
        }
        try {
            Path folder = Files.createDirectories(data.resolve("security"));
            createAdministrator(settings.get(Settings.ACCOUNTS).orElse(folder.resolve(ACCOUNTS)), folder);
            Certificates own = settings.get(Settings.TLS_CERTIFICATE).isPresent()
                    ? given(settings)
                    : Certificates.in(folder, names(exposure));
            return new ServerSecurity(settings, folder, own);
        } catch (IOException e) {
            throw cannotBegin(e);
        }
    }

    /**
     * Loads the security files of a cluster node. Nothing is generated, because nodes must share accounts and keys to
     * accept each other's tokens.
     *
     * @param certificate the node's certificate; empty if security is off
     * @throws StartException if a file is missing or corrupt
     */
    static ServerSecurity ofNode(Settings settings, Optional<ProcessCertificate> certificate) {
        if (certificate.isEmpty()) {
            return NONE;
        }
        ProcessCertificate process = certificate.get();
        Path folder = process.file().resolveSibling("");
        for (Path shared : List.of(
                settings.get(Settings.ACCOUNTS).orElse(folder.resolve(ACCOUNTS)),
                settings.get(Settings.SIGNING_KEYS).orElse(folder.resolve(SIGNING_KEYS)))) {
            if (!Files.exists(shared)) {
                throw new StartException(
                        shared + " does not exist: copy it from the directory created by headrace cluster certificate;"
                                + " all nodes must use the same file");
            }
        }
        try {
            return new ServerSecurity(
                    settings,
                    folder,
                    settings.get(Settings.TLS_CERTIFICATE).isPresent()
                            ? given(settings)
                            : new Certificates(process.authority(), process.file(), process.file()));
        } catch (IOException e) {
            throw cannotBegin(e);
        }
    }

    private static StartException cannotBegin(IOException cause) {
        return new StartException("failed to initialize access control: " + cause.getMessage(), cause);
    }

    /**
     * Creates the accounts file with an administrator, unless it exists, and writes the generated password to
     * {@code folder}.
     */
    static void createAdministrator(Path accounts, Path folder) throws IOException {
        if (Files.exists(accounts)) {
            return;
        }
        Path passwordFile = folder.resolve(ADMIN_PASSWORD);
        String password = AccountFile.randomPassword();
        SecretFiles.replace(passwordFile, (password + "\n").getBytes(StandardCharsets.UTF_8));
        AccountFile file = new AccountFile(accounts);
        file.addRandom(ADMIN, password);
        file.grant(ADMIN, "prn::*", Level.READ_UPDATE);
        LOG.info("Created administrator account {}; the password is in {}", ADMIN, passwordFile);
    }

    private static Certificates given(Settings settings) throws IOException {
        Path certificate = settings.get(Settings.TLS_CERTIFICATE).orElseThrow();
        Path key = settings.get(Settings.TLS_KEY)
                .orElseThrow(() -> new IOException("--tls-certificate requires a private key: set --tls-key"));
        return new Certificates(settings.get(Settings.TLS_TRUST).orElse(certificate), certificate, key);
    }

    /** Returns the host names that local and remote clients use to reach the listeners. */
    private static Set<String> names(Exposure exposure) {
        Set<String> names = new LinkedHashSet<>(THIS_MACHINE);
        names.addAll(exposure.hosts());
        return names;
    }

    private static Optional<AccessOptions.Provider> provider(Settings settings) throws IOException {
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

    private void look(TlsFiles files) {
        try {
            if (control != null) {
                control.look();
            }
            if (files.look()) {
                renew(files);
            }
        } catch (RuntimeException e) {
            LOG.error("Failed to reload the access control files", e);
        }
    }

    private void renew(TlsFiles files) {
        try {
            tls.renew(files.material())
                    .onSuccess(done ->
                            LOG.info("Reloaded certificate {}; it applies to new connections", files.certificate()))
                    .onFailure(cause -> LOG.error("Failed to apply the new certificate", cause));
        } catch (IOException e) {
            LOG.error("Failed to reload {}; keeping the previous certificate: {}", files.certificate(), e.getMessage());
        }
    }

    Access access() {
        return control == null ? Access.OPEN : control;
    }

    /** Returns the audit log, or empty if security is off. */
    Optional<AuditLog> audit() {
        return audit;
    }

    Tls tls() {
        return tls;
    }

    /** Returns the credentials of the internal client, which has all permissions. */
    Optional<Credentials> own() {
        AccessControl present = control;
        return present == null ? Optional.empty() : Optional.of(present::nodeCredentials);
    }

    /** Returns the CA file that clients use to verify the server. */
    Optional<Path> authority() {
        return authority;
    }

    /** Returns the security-related fields of the {@code READY} line. */
    JsonObject ready() {
        return ready;
    }

    @Override
    public void close() {
        if (watch != null) {
            watch.shutdownNow();
        }
        if (control != null) {
            control.close();
        }
        audit.ifPresent(AuditLog::logUnwritten);
    }
}
