/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.rebuild.ClusterRebuild;
import io.headrace.server.settings.Settings;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;

/** Implements {@code headrace cluster rebuild}. */
@Command(
        name = "rebuild",
        description = {
            "Rebuilds partitions, or a whole cluster, from long-term storage.",
            "This is the last resort when a log or ZooKeeper's data is permanently lost: each rebuilt partition"
                    + " returns to its newest checkpoint. No data is deleted from the storage. Stop all clients, and"
                    + " restart the servers with --roles zookeeper,bookie; for a whole cluster, with empty"
                    + " directories. See docs/operations/disaster-recovery.md."
        })
final class ClusterRebuildCommand extends ServerCommand {
    @Option(
            names = "--partition",
            paramLabel = "NAME",
            split = ",",
            description = "A partition whose log is lost. Default: the whole cluster.")
    private List<String> partitions = new ArrayList<>();

    @Option(
            names = "--apply",
            description = "Performs the rebuild. Without this option, the command only previews the data loss.")
    private boolean apply;

    ClusterRebuildCommand() {
        super(List.of(
                Settings.TIER2,
                Settings.MEMBERS,
                Settings.ZOOKEEPER,
                Settings.BOOKIES,
                Settings.CLUSTER_CERTIFICATE,
                Settings.CLUSTER_TRUST,
                Settings.SEGMENTS_PARTITIONS,
                Settings.STREAMS_PARTITIONS));
    }

    @Override
    int run() throws InterruptedException {
        Logging.setLevel(Settings.LogLevel.ERROR);
        Logging.silenceStorage();
        new ClusterRebuild(
                        settings(), new TreeSet<>(partitions), apply, console().out())
                .run();
        return ExitCode.OK;
    }
}
