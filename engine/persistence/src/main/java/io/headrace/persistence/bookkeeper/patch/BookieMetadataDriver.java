/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.headrace.persistence.zookeeper.ZooKeeperClients;
import java.io.IOException;
import java.util.Optional;
import org.apache.bookkeeper.conf.AbstractConfiguration;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.discover.RegistrationManager;
import org.apache.bookkeeper.discover.ZKRegistrationManager;
import org.apache.bookkeeper.meta.MetadataBookieDriver;
import org.apache.bookkeeper.meta.MetadataDrivers;
import org.apache.bookkeeper.meta.exceptions.Code;
import org.apache.bookkeeper.meta.exceptions.MetadataException;
import org.apache.bookkeeper.meta.zk.ZKMetadataBookieDriver;
import org.apache.bookkeeper.stats.StatsLogger;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/** Makes a bookie obtain its ZooKeeper client from {@link ZooKeeperClients}. */
public final class BookieMetadataDriver extends ZKMetadataBookieDriver {
    /** Registers this driver for all bookies subsequently created in this process. */
    public static void register() {
        MetadataDrivers.registerBookieDriver(SCHEME, BookieMetadataDriver.class, true);
    }

    @Override
    public synchronized MetadataBookieDriver initialize(ServerConfiguration configuration, StatsLogger stats)
            throws MetadataException {
        // The retry policy applies only to a client that the superclass creates.
        initialize(configuration, stats, null, Optional.of(connect(configuration)));
        ownZKHandle = true;
        statsLogger = stats;
        return this;
    }

    @Override
    public synchronized RegistrationManager createRegistrationManager() {
        return new ZKRegistrationManager((ServerConfiguration) conf, zk);
    }

    /** Connects to the configured servers, and blocks until one responds. */
    static ZooKeeper connect(AbstractConfiguration<?> configuration) throws MetadataException {
        String servers = resolveZkServers(configuration);
        try {
            return ZooKeeperClients.connectWithRetries(servers, configuration.getZkTimeout());
        } catch (IOException | KeeperException | InterruptedException e) {
            if (e instanceof InterruptedException) {
                Thread.currentThread().interrupt();
            }
            throw new MetadataException(Code.METADATA_SERVICE_ERROR, "failed to connect to ZooKeeper at " + servers, e);
        }
    }
}
