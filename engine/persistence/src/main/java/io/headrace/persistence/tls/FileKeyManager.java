/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import java.io.File;
import java.io.IOException;
import java.net.Socket;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.Principal;
import java.security.PrivateKey;
import java.security.cert.X509Certificate;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedKeyManager;
import org.apache.zookeeper.util.PemReader;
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
    private static final long LOOK_NANOS = TimeUnit.SECONDS.toNanos(1);

    /**
     * One version of the file's content.
     *
     * @param alias differs between versions, because a handshake fetches the key and the chain separately
     */
    private record Pair(String alias, PrivateKey key, List<X509Certificate> chain) {}

    private final File file;
    private long modified;
    private long looked = System.nanoTime();
    private Pair present;
    private Pair former;

    /** @throws IOException if the file does not contain a certificate and its private key */
    FileKeyManager(Path path) throws IOException {
        this.file = path.toFile();
        this.modified = file.lastModified();
        this.present = read();
        this.former = present;
    }

    private Pair read() throws IOException {
        try {
            List<X509Certificate> chain = PemReader.readCertificateChain(file);
            if (chain.isEmpty()) {
                throw new IOException("no certificate found in " + file);
            }
            return new Pair(Long.toString(modified), PemReader.loadPrivateKey(file, Optional.empty()), chain);
        } catch (GeneralSecurityException e) {
            // Omit the cause, because its message could contain key material.
            throw new IOException("invalid certificate or private key in " + file);
        }
    }

    private synchronized Pair present() {
        long now = System.nanoTime();
        if (now - looked >= LOOK_NANOS) {
            looked = now;
            long found = file.lastModified();
            if (found != modified) {
                modified = found;
                renew();
            }
        }
        return present;
    }

    private void renew() {
        try {
            Pair next = read();
            former = present;
            present = next;
            LOG.info("Reloaded the certificate for new intra-cluster connections from {}", file);
        } catch (IOException e) {
            LOG.error("Failed to reload the certificate, keeping the previous one: {}", e.getMessage());
        }
    }

    private synchronized @Nullable Pair of(String alias) {
        if (alias.equals(present.alias)) {
            return present;
        }
        return alias.equals(former.alias) ? former : null;
    }

    private @Nullable String aliasFor(String... types) {
        Pair pair = present();
        return Arrays.asList(types).contains(pair.key.getAlgorithm()) ? pair.alias : null;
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
        Pair pair = of(alias);
        return pair == null ? null : pair.chain.toArray(new X509Certificate[0]);
    }

    @Override
    public @Nullable PrivateKey getPrivateKey(String alias) {
        Pair pair = of(alias);
        return pair == null ? null : pair.key;
    }
}
