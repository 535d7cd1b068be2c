/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.codecs.node.Endpoint;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.doctor.StopSafetyCheck;
import io.headrace.server.rebuild.StorageInspector;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.util.List;
import java.util.Optional;

/** Connects to ZooKeeper or long-term storage for each query, so that it holds no session between them. */
final class LiveDeploymentProbe implements DeploymentProbe {

    private static final int CONNECT_MILLIS = 20_000;

    private final Settings settings;

    LiveDeploymentProbe(Settings settings) {
        this.settings = settings;
    }

    @Override
    public List<String> stopObstacles(List<String> hosts) throws InterruptedException {
        LogOptions logs = logOptions();
        try {
            return StopSafetyCheck.run(logs, hosts);
        } catch (CommandException e) {
            // The cluster knows no process on these hosts, so it cannot miss them.
            return List.of();
        }
    }

    @Override
    public Optional<DeploymentProbe.Lock> tryLockMaintenance() throws InterruptedException {
        ClusterAdmin admin = connect();
        boolean isLocked = false;
        try {
            isLocked = admin.tryLockMaintenance();
            return isLocked ? Optional.of(admin::close) : Optional.empty();
        } finally {
            if (!isLocked) {
                admin.close();
            }
        }
    }

    @Override
    public List<String> bookieHosts() throws InterruptedException {
        try (ClusterAdmin admin = connect()) {
            return admin.bookies().stream()
                    .flatMap(bookie -> bookie.address().stream())
                    .map(Endpoint::host)
                    .toList();
        }
    }

    @Override
    public boolean isInitialized() throws InterruptedException {
        if (settings.zooKeeper().isEmpty()) {
            return StorageInspector.holdsServerData(settings.get(Settings.DATA));
        }
        try (ClusterAdmin admin = connect()) {
            return admin.metadata().isPresent();
        }
    }

    @Override
    public StorageInspector.Contents storageContents() {
        return settings.get(Settings.TIER2).map(StorageInspector::contents).orElse(StorageInspector.Contents.EMPTY);
    }

    @Override
    public boolean isStorageInUse() throws InterruptedException {
        return StorageInspector.isInUse(settings.get(Settings.TIER2).orElseThrow());
    }

    private ClusterAdmin connect() throws InterruptedException {
        return ClusterAdmin.connect(logOptions().zooKeeper(), CONNECT_MILLIS);
    }

    private LogOptions logOptions() {
        return LogOptions.of(settings.zooKeeper().orElseThrow()).withCertificate(ClusterSecurity.of(settings));
    }
}
