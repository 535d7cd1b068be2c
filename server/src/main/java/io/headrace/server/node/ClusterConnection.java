/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.membership.ClusterMembership;
import io.headrace.server.security.ClusterSecurityStore;
import io.headrace.server.security.ServerSecurity;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.ClusterStorage;
import io.headrace.server.storage.DataDirectory;
import io.headrace.server.storage.LongTermStorage;
import io.headrace.server.storage.NodeFile;
import io.headrace.tiering.StorageException;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import io.headrace.verticles.zookeeper.SessionFile;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Optional;

/** What a node needs from its cluster before it can run: its membership, long-term storage, the accounts and the logs. */
record ClusterConnection(
        Path data,
        SessionFile session,
        ClusterMembership.Member self,
        LongTermStorage tier2,
        Optional<ClusterSecurityStore> accounts,
        Quorums quorums,
        BookKeeperLogStore logs) {
    private static final int CONNECT_MILLIS = (int) ServerAssembly.STARTUP_TIMEOUT.toMillis();

    /**
     * Joins the cluster. Blocks.
     *
     * @throws StartException if that fails; it is retriable unless the data directory is unusable
     */
    static ClusterConnection open(
            Settings settings,
            StartedComponents started,
            ClusterMembership membership,
            ClusterStorage storage,
            Optional<ProcessCertificate> certificate,
            int plannedBookies)
            throws IOException, InterruptedException {
        DataDirectory directory = started.add(
                "data directory", DataDirectory.open(settings.get(Settings.DATA), NodeFile.NAME), DataDirectory::close);
        Path data = directory.path();
        Server.loadCompression(data);
        SessionFile session = new SessionFile(data.resolve(ClusterMembership.SESSION_FILE), directory.lockIdentity());
        try {
            ClusterMembership.Member self = membership.join(data, session, storage::verifyLabel);
            boolean isResuming = storage.mayResumeDuringOutage(data, self.peers());
            LongTermStorage tier2 = storage.openLongTermStorage(data, self.facts(), isResuming);
            Optional<ClusterSecurityStore> accounts = certificate
                    .filter(present -> settings.get(Settings.SECURITY).hasAccounts())
                    .map(present -> joinAccounts(settings, started, storage, present, tier2, self, isResuming));
            try (ClusterAdmin admin = ClusterAdmin.connect(settings.requireZooKeeper(), CONNECT_MILLIS)) {
                Quorums quorums = storage.resolveQuorums(admin, plannedBookies);
                BookKeeperLogStore logs = started.add("logs", storage.connectLogs(quorums), BookKeeperLogStore::close);
                // Only now, so that a value that the bookies cannot satisfy does not spread to other nodes.
                if (settings.get(Settings.BOOKIES).isPresent()) {
                    admin.setQuorums(quorums.toString());
                }
                return new ClusterConnection(data, session, self, tier2, accounts, quorums, logs);
            }
        } catch (StartException | ClusterException | LogException | StorageException e) {
            throw StartException.retriable(e);
        }
    }

    private static ClusterSecurityStore joinAccounts(
            Settings settings,
            StartedComponents started,
            ClusterStorage storage,
            ProcessCertificate certificate,
            LongTermStorage tier2,
            ClusterMembership.Member self,
            boolean isResuming) {
        try {
            ClusterSecurityStore store = started.add(
                    "accounts", new ClusterSecurityStore(storage.session().share()), ClusterSecurityStore::close);
            // The running nodes have already compared the accounts with their copy in long-term storage.
            store.join(
                    ServerSecurity.seedFiles(settings, certificate), tier2.chunks(), self.storedLevel(), !isResuming);
            return store;
        } catch (IOException | IllegalArgumentException e) {
            throw new StartException("failed to load the cluster's accounts: " + e.getMessage(), e);
        }
    }
}
