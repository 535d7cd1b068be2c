/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.persistence.bookkeeper.AbandonedLedgerCleaner;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.server.cli.session.BaseCommand;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.doctor.StopSafetyCheck;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Settings;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace cluster} commands. */
@Command(
        name = "cluster",
        description =
                "Starts a local trial cluster, shows cluster status, moves partitions, and recovers lost bookies.",
        subcommands = {
            ClusterCommands.Start.class,
            CertificateCommand.class,
            ClusterAccountCommands.class,
            ClusterCommands.Status.class,
            ClusterRebuildCommand.class,
            ClusterCommands.SafeToStop.class,
            ClusterCommands.Drain.class,
            ClusterCommands.Weigh.class,
            ClusterCommands.Rebalance.class,
            ClusterCommands.Recover.class,
            ClusterCommands.Prune.class
        })
final class ClusterCommands extends BaseCommand {
    @Command(name = "start", description = LocalCluster.DESCRIPTION)
    static final class Start extends ServerCommand {
        @Option(
                names = "--data",
                paramLabel = "DIR",
                description = {"Directory for all data and logs.", "Default: " + LocalCluster.DEFAULT_DATA_DIRECTORY})
        private String data = LocalCluster.DEFAULT_DATA_DIRECTORY;

        Start() {
            super(LocalCluster.SETTINGS);
        }

        @Override
        int run() throws InterruptedException {
            return serve(LocalCluster.start(configureLogging(settings()), Path.of(data)), ServerAddresses::toJson);
        }
    }

    /** The cluster that a command operates on, with its BookKeeper connection options. */
    record Target(ClusterOperations operations, LogOptions logs) {}

    /** A command that connects to a running cluster. Its options are read through {@link #settings}. */
    abstract static class AdminCommand extends ServerCommand {
        @Option(
                names = "--config",
                paramLabel = "FILE",
                description = "A server's configuration file, instead of the following options (env: HEADRACE_CONFIG).")
        @Nullable
        Path config;

        @Option(
                names = "--members",
                paramLabel = "HOSTS",
                description = "The cluster's members, as given to headrace server (env: HEADRACE_MEMBERS).")
        @Nullable
        String members;

        @Option(
                names = "--zookeeper",
                paramLabel = "HOSTS",
                description = "ZooKeeper connection string, instead of --members (env: HEADRACE_ZOOKEEPER).")
        @Nullable
        String zooKeeper;

        @Option(
                names = "--cluster-certificate",
                paramLabel = "FILE",
                description = "Cluster certificate, required if access control is enabled"
                        + " (env: HEADRACE_CLUSTER_CERTIFICATE).")
        @Nullable
        String certificate;

        @Option(
                names = "--cluster-trust",
                paramLabel = "FILE",
                description = "Cluster CA, if not authority.pem next to the certificate (env: HEADRACE_CLUSTER_TRUST).")
        @Nullable
        String trust;

        AdminCommand() {
            super(List.of());
        }

        abstract int run(Target cluster) throws InterruptedException;

        @Override
        final int run() throws InterruptedException {
            Logging.setLevel(Settings.LogLevel.ERROR);
            Settings settings = settings();
            String address = settings.requireZooKeeper();
            LogOptions logs = LogOptions.of(address).withCertificate(ClusterSecurity.of(settings));
            return run(new Target(new ClusterOperations(address, console().out()), logs));
        }
    }

    @Command(
            name = "status",
            description = "Shows the live nodes, their partitions, and the latest moves with their reasons.")
    static final class Status extends AdminCommand {
        @Option(names = "--all", description = "Lists every partition and every recorded move.")
        private boolean isVerbose;

        @Override
        int run(Target cluster) throws InterruptedException {
            cluster.operations().status(isVerbose);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "safe-to-stop",
            description =
                    "Checks that the cluster keeps a ZooKeeper quorum, enough bookies, all ledgers and a healthy node"
                            + " without a machine. Exits with 1 and lists the reasons if not.")
    static final class SafeToStop extends AdminCommand {
        @Parameters(
                arity = "0..*",
                paramLabel = "HOST",
                description =
                        "Host names or addresses that stop together. Default: checks that any one machine can stop.")
        private List<String> hosts = List.of();

        @Option(
                names = "--wait",
                paramLabel = "TIME",
                description = "Repeats the check for up to this long, such as 10min.")
        private Duration wait = Duration.ZERO;

        @Override
        int run(Target cluster) throws InterruptedException {
            Logging.silenceStorage();
            return exitCode(cluster.operations()
                    .awaitSafeToStop(hosts, wait, () -> StopSafetyCheck.run(cluster.logs(), hosts)));
        }
    }

    @Command(name = "drain", description = "Moves all partitions off a node until it restarts.")
    static final class Drain extends AdminCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Node name, as shown by headrace cluster status.")
        private String node;

        @Override
        int run(Target cluster) throws InterruptedException {
            cluster.operations().setWeight(node, 0);
            return ExitCode.OK;
        }
    }

    @Command(
            name = "weigh",
            description = "Sets a node's weight, which determines its share of partitions, until it restarts.")
    static final class Weigh extends AdminCommand {
        @Parameters(index = "0", paramLabel = "NODE", description = "Node name, as shown by headrace cluster status.")
        private String node;

        @Parameters(index = "1", paramLabel = "WEIGHT", description = "Weight from 0 to 100; 0 drains the node.")
        private int weight;

        @Override
        int run(Target cluster) throws InterruptedException {
            if (weight < 0 || weight > 100) {
                throw CommandException.badUsage("weight must be between 0 and 100, got " + weight);
            }
            cluster.operations().setWeight(node, weight);
            return ExitCode.OK;
        }
    }

    @Command(name = "rebalance", description = "Shows pending moves until every partition is on its assigned node.")
    static final class Rebalance extends AdminCommand {
        @Override
        int run(Target cluster) throws InterruptedException {
            return exitCode(cluster.operations().rebalance());
        }
    }

    @Command(name = "recover", description = "Declares bookies lost and immediately re-replicates their ledgers.")
    static final class Recover extends AdminCommand {
        @Parameters(
                arity = "0..1",
                paramLabel = "BOOKIE",
                description = "Bookie name, as shown by headrace doctor. Default: all bookies that are not running.")
        private String bookie = "";

        @Option(
                names = "--check",
                description = "Only checks replication. Exits with 1 unless all replicas exist and are verified.")
        private boolean check;

        @Override
        int run(Target cluster) throws InterruptedException {
            LogOptions logs = cluster.logs();
            ClusterOperations operations = cluster.operations();
            return exitCode(check ? operations.checkReplication(logs) : operations.recover(bookie, logs));
        }
    }

    @Command(name = "prune", description = "Deletes the ledgers abandoned by a partition rebuild.")
    static final class Prune extends AdminCommand {
        @Override
        int run(Target cluster) throws InterruptedException {
            console().out().println("abandoned ledgers deleted: " + AbandonedLedgerCleaner.delete(cluster.logs()));
            return ExitCode.OK;
        }
    }
}
