/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.util.Map;
import java.util.TreeMap;
import javax.net.ssl.X509ExtendedKeyManager;
import org.apache.bookkeeper.conf.AbstractConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.zookeeper.ClientCnxnSocketNetty;
import org.apache.zookeeper.client.ZKClientConfig;
import org.apache.zookeeper.server.NettyServerCnxnFactory;

/**
 * The certificate and CA that a cluster process uses for mutual TLS. Peers without a certificate from the same CA are
 * rejected.
 *
 * @param file the PEM file with this process's certificate, any intermediate certificates, and its private key
 *     (unencrypted)
 * @param caFile the PEM file with the cluster's CA certificate
 */
public record ProcessCertificate(Path file, Path caFile) {
    static final String CERTIFICATE_PROPERTY = "headrace.certificate";
    static final String CA_PROPERTY = "headrace.authority";

    private static final String ZOOKEEPER_PREFIX = "zookeeper.";
    private static final String PEM = "PEM";

    /** System property that makes ZooKeeper clients and servers reload certificates when the files change. */
    private static final String RELOAD_PROPERTY = "zookeeper.client.certReload";

    /**
     * Enables TLS for all subsequent ZooKeeper connections from this process. This cannot be configured per client,
     * because BookKeeper creates ZooKeeper clients internally.
     */
    public void enableForZooKeeperClients() {
        System.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
        System.setProperty(RELOAD_PROPERTY, "true");
        System.setProperty(ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, ClientCnxnSocketNetty.class.getName());
        storeSettings("ssl.").forEach((name, value) -> System.setProperty(ZOOKEEPER_PREFIX + name, value));
    }

    /**
     * Returns the ZooKeeper server settings that enable TLS for client and quorum connections. Also sets the system
     * property that enables certificate reloading.
     */
    public Map<String, String> zooKeeperServerSettings() {
        System.setProperty(RELOAD_PROPERTY, "true");
        Map<String, String> settings = new TreeMap<>(storeSettings("ssl."));
        settings.putAll(storeSettings("ssl.quorum."));
        settings.put("ssl.clientAuth", "need");
        settings.put("ssl.quorum.clientAuth", "need");
        // Quorum members are authenticated by the cluster's CA, like event bus peers. Since 3.9.6, ZooKeeper also
        // matches certificates against peer addresses by default, which fails behind NAT and for pod addresses.
        settings.put("ssl.quorum.hostnameVerification", "false");
        settings.put("sslQuorum", "true");
        settings.put("sslQuorumReloadCertFiles", "true");
        settings.put("serverCnxnFactory", NettyServerCnxnFactory.class.getName());
        return settings;
    }

    private Map<String, String> storeSettings(String prefix) {
        return Map.of(
                CERTIFICATE_PROPERTY,
                file.toString(),
                CA_PROPERTY,
                caFile.toString(),
                prefix + "context.supplier.class",
                ZooKeeperSslContextSupplier.class.getName(),
                prefix + "trustStore.location",
                caFile.toString(),
                prefix + "trustStore.type",
                PEM);
    }

    /**
     * Returns a key manager that reloads the certificate file, so that new connections use a rotated certificate
     * without a restart.
     *
     * @throws UncheckedIOException if the file does not contain a certificate and its private key
     */
    public X509ExtendedKeyManager keyManager() {
        try {
            return new FileKeyManager(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Enables TLS in a bookie or BookKeeper client configuration. */
    public void applyTo(AbstractConfiguration<?> configuration) {
        configuration.setProperty(CERTIFICATE_PROPERTY, file.toString());
        configuration.setProperty(CA_PROPERTY, caFile.toString());
        configuration.setTLSProviderFactoryClass(BookieTlsHandlerFactory.class.getName());
        configuration.setTLSClientAuthentication(true);
        if (configuration instanceof ServerConfiguration bookie) {
            bookie.setBookieAuthProviderFactoryClass(CertificateAuthProviderFactory.class.getName());
        }
    }
}
