/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.apache.zookeeper.common.X509Util;

/**
 * Encrypts connections between the servers of ZooKeeper, with the certificate that is in the file now. ZooKeeper itself misses a new one if a
 * link on the way to the file is replaced, which is how Kubernetes changes a secret: see {@code findings/zookeeper-linked-certificate.sh}.
 * Made by ZooKeeper, which finds it by name.
 */
public final class QuorumTls implements Supplier<SSLContext> {
    /** ZooKeeper makes properties of the process of what {@link ProcessCertificate#ofZooKeeperServer} returns. */
    private static final String SETTINGS = "zookeeper.ssl.quorum.";

    @Override
    public SSLContext get() {
        Path certificate = Path.of(System.getProperty(SETTINGS + "keyStore.location"));
        String authority = System.getProperty(SETTINGS + "trustStore.location");
        try {
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(X509Util.loadTrustStore(authority, "", "PEM"));
            SSLContext context = SSLContext.getInstance(X509Util.DEFAULT_PROTOCOL);
            context.init(new KeyManager[] {new FileKeyManager(certificate)}, trust.getTrustManagers(), null);
            return context;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("the certificate in " + authority + " cannot be used", e);
        }
    }
}
