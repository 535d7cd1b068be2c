/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.rebuild.ClusterRebuild;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import java.io.PrintStream;
import java.util.List;
import java.util.TreeSet;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** Implements {@code headrace cluster rebuild}. */
final class RebuildCommand {
    static final String NAME = "rebuild";
    static final String DESCRIPTION = "Rebuilds partitions, or a whole cluster, from long-term storage.";
    static final List<Setting<?>> SETTINGS = List.of(
            Settings.TIER2,
            Settings.ZOOKEEPER,
            Settings.BOOKIES,
            Settings.BOOKIE_RACKS,
            Settings.CLUSTER_CERTIFICATE,
            Settings.CLUSTER_TRUST,
            Settings.SEGMENTS_PARTITIONS,
            Settings.STREAMS_PARTITIONS);

    private static final String PARTITION = "--partition";
    private static final String APPLY = "--apply";

    private RebuildCommand() {}

    static CommandSpec addOptions(CommandSpec command) {
        command.usageMessage()
                .description(
                        DESCRIPTION,
                        "This is the last resort when a log or ZooKeeper's data is permanently lost: each rebuilt partition returns to its newest checkpoint."
                                + " No data is deleted from the storage. Stop all clients and nodes first. For a whole cluster, also start ZooKeeper and the bookies with empty directories. See docs/operations/disaster-recovery.md.");
        return command.addOption(OptionSpec.builder(PARTITION)
                        .type(List.class)
                        .auxiliaryTypes(String.class)
                        .splitRegex(",")
                        .paramLabel("NAME")
                        .description("A partition whose log is lost. Default: the whole cluster.")
                        .build())
                .addOption(OptionSpec.builder(APPLY)
                        .type(boolean.class)
                        .description("Performs the rebuild. Without this option, the command only previews the data"
                                + " loss.")
                        .build());
    }

    static void run(ParseResult command, Settings settings, PrintStream out) throws InterruptedException {
        Logging.silenceStorage();
        new ClusterRebuild(
                        settings,
                        new TreeSet<>(command.matchedOptionValue(PARTITION, List.<String>of())),
                        command.matchedOptionValue(APPLY, false),
                        out)
                .run();
    }
}
