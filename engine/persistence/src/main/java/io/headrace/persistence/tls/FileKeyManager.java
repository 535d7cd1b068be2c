/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import io.headrace.pem.Pem;
import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A key manager that reloads its certificate when the file changes, allowing rotation without a restart. If the new
 * file is invalid, the previous certificate remains in use. Thread-safe. The file is checked on the handshake thread,
 * at most once per second.
 */
final class FileKeyManager extends X509ExtendedKeyManager {
    private static final Logger LOG = LoggerFactory.getLogger(FileKeyManager.class);
    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    /**
     * One version of the file's content.
     *
     * @param alias differs between versions, because a handshake fetches the key and the chain separately
     */
    private record KeyEntry(String alias, PrivateKey key, List<X509Certificate> chain) {}

    private final File file;
    private final long checkIntervalNanos;
    private long modified;
    private long lastCheckNanos = System.nanoTime();
    private KeyEntry current;
    private KeyEntry previous;

    /** @throws IOException if the file does not contain a certificate and its private key */
    FileKeyManager(Path path) throws IOException {
        this(path, CHECK_INTERVAL);
    }

    FileKeyManager(Path path, Duration checkInterval) throws IOException {
        this.checkIntervalNanos = checkInterval.toNanos();
        this.file = path.toFile();
        this.modified = file.lastModified();
        this.current = read();
        this.previous = current;
    }

    private KeyEntry read() throws IOException {
        byte[] pem = Files.readAllBytes(file.toPath());
        try {
            return new KeyEntry(Long.toString(modified), Pem.privateKey(pem, pem), Pem.certificates(pem));
        } catch (IOException e) {
            throw new IOException(file + " cannot be used: " + e.getMessage(), e);
        }
    }

    private synchronized KeyEntry currentEntry() {
        long now = System.nanoTime();
        if (now - lastCheckNanos >= checkIntervalNanos) {
            lastCheckNanos = now;
            long lastModified = file.lastModified();
            if (lastModified != modified) {
                modified = lastModified;
                reload();
            }
        }
        return current;
    }

    private void reload() {
        try {
            KeyEntry next = read();
            previous = current;
            current = next;
            LOG.info("Reloaded the certificate for new intra-cluster connections from {}", file);
        } catch (IOException e) {
            LOG.error("Failed to reload the certificate, keeping the previous one: {}", e.getMessage());
        }
    }

    private synchronized @Nullable KeyEntry findByAlias(String alias) {
        if (alias.equals(current.alias)) {
            return current;
        }
        return alias.equals(previous.alias) ? previous : null;
    }

    private @Nullable String aliasFor(String... types) {
        KeyEntry entry = currentEntry();
        return Arrays.asList(types).contains(entry.key.getAlgorithm()) ? entry.alias : null;
    }

    @Override
    public @Nullable String chooseEngineServerAlias(String type, Principal @Nullable [] issuers, SSLEngine engine) {
        return aliasFor(type);
    }

    @Override
    public @Nullable String chooseEngineClientAlias(String[] types, Principal @Nullable [] issuers, SSLEngine engine) {
        return aliasFor(types);
    }

    @Override
    public @Nullable String chooseServerAlias(String type, Principal @Nullable [] issuers, Socket socket) {
        return aliasFor(type);
    }

    @Override
    public @Nullable String chooseClientAlias(String[] types, Principal @Nullable [] issuers, Socket socket) {
        return aliasFor(types);
    }

    @Override
    public String @Nullable [] getServerAliases(String type, Principal @Nullable [] issuers) {
        String alias = aliasFor(type);
        return alias == null ? null : new String[] {alias};
    }

    @Override
    public String @Nullable [] getClientAliases(String type, Principal @Nullable [] issuers) {
        return getServerAliases(type, issuers);
    }

    @Override
    public X509Certificate @Nullable [] getCertificateChain(String alias) {
        KeyEntry entry = findByAlias(alias);
        return entry == null ? null : entry.chain.toArray(new X509Certificate[0]);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        KeyEntry entry = findByAlias(alias);
        return entry == null ? null : entry.key;
    }
}
