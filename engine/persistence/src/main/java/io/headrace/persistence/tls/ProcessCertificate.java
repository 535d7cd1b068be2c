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
 * By what a process of a cluster is known to the others, and by what it knows them. Whoever has no certificate of the same
 * authority is refused by all of them.
 *
 * @param file PEM file with the certificate of this process, those of authorities between, and its private key (PKCS #8, not
 *     encrypted)
 * @param authority PEM file with the certificate of the cluster's authority
 */
public record ProcessCertificate(Path file, Path authority) {
    static final String FILE = "headrace.certificate";
    static final String AUTHORITY = "headrace.authority";

    private static final String ZOOKEEPER = "zookeeper.";
    private static final String PEM = "PEM";

    /** Has ZooKeeper's clients and servers read certificates again when the files have changed. */
    private static final String RELOAD = "zookeeper.client.certReload";

    /**
     * Has this process encrypt all its connections to ZooKeeper from now on. That cannot be said for a single client, because
     * BookKeeper makes some of its own.
     */
    public void useWithZooKeeper() {
        System.setProperty(ZKClientConfig.SECURE_CLIENT, "true");
        System.setProperty(RELOAD, "true");
        System.setProperty(ZKClientConfig.ZOOKEEPER_CLIENT_CNXN_SOCKET, ClientCnxnSocketNetty.class.getName());
        files("ssl.").forEach((name, value) -> System.setProperty(ZOOKEEPER + name, value));
    }

    /**
     * The settings of a ZooKeeper server that encrypts connections to clients and to its peers. To have it notice new certificates,
     * this also sets a property of the process.
     */
    public Map<String, String> ofZooKeeperServer() {
        System.setProperty(RELOAD, "true");
        Map<String, String> settings = new TreeMap<>(files("ssl."));
        settings.putAll(files("ssl.quorum."));
        settings.put("ssl.clientAuth", "need");
        settings.put("ssl.quorum.clientAuth", "need");
        settings.put("ssl.quorum.context.supplier.class", QuorumTls.class.getName());
        settings.put("sslQuorum", "true");
        settings.put("sslQuorumReloadCertFiles", "true");
        settings.put("serverCnxnFactory", NettyServerCnxnFactory.class.getName());
        return settings;
    }

    private Map<String, String> files(String prefix) {
        return Map.of(
                prefix + "keyStore.location",
                file.toString(),
                prefix + "keyStore.type",
                PEM,
                prefix + "trustStore.location",
                authority.toString(),
                prefix + "trustStore.type",
                PEM);
    }

    /**
     * Shows the certificate that is in the file now, so that new connections get another one without a restart.
     *
     * @throws UncheckedIOException if there is no certificate with its private key in the file
     */
    public X509ExtendedKeyManager keys() {
        try {
            return new FileKeyManager(file);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Has a bookie, or a client of bookies, encrypt its connections. */
    public void addTo(AbstractConfiguration<?> configuration) {
        configuration.setProperty(FILE, file.toString());
        configuration.setProperty(AUTHORITY, authority.toString());
        configuration.setTLSProviderFactoryClass(BookieTls.class.getName());
        configuration.setTLSClientAuthentication(true);
        if (configuration instanceof ServerConfiguration bookie) {
            bookie.setBookieAuthProviderFactoryClass(KnownPeers.class.getName());
        }
    }
}
