/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import io.headrace.pem.Pem;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.util.function.Supplier;
import javax.net.ssl.KeyManager;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;

/**
 * Supplies the SSL context for ZooKeeper client and quorum connections. ZooKeeper itself
 * reads only PKCS #8 keys, and its reloading
 * misses changes made by replacing a symbolic link in the path, which is how Kubernetes updates secrets; see
 * {@code findings/zookeeper-linked-certificate.sh}. ZooKeeper instantiates this class by name.
 */
public final class ZooKeeperSslContextSupplier implements Supplier<SSLContext> {
    /**
     * ZooKeeper exposes the settings from {@link ProcessCertificate#zooKeeperServerSettings} as system properties with
     * this prefix.
     */
    private static final String PROPERTY_PREFIX = "zookeeper.";

    @Override
    public SSLContext get() {
        Path certificate = Path.of(System.getProperty(PROPERTY_PREFIX + ProcessCertificate.CERTIFICATE_PROPERTY));
        String caFile = System.getProperty(PROPERTY_PREFIX + ProcessCertificate.CA_PROPERTY);
        try {
            TrustManagerFactory trust = TrustManagerFactory.getInstance("PKIX");
            trust.init(Pem.trustStore(Files.readAllBytes(Path.of(caFile))));
            SSLContext context = SSLContext.getInstance("TLSv1.3");
            context.init(new KeyManager[] {new FileKeyManager(certificate)}, trust.getTrustManagers(), null);
            return context;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException("failed to load the CA certificate from " + caFile, e);
        }
    }
}
