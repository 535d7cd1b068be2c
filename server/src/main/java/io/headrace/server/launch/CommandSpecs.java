/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.cli.Version;
import io.headrace.server.cli.ClientCommands;
import io.headrace.server.cli.text.Console;
import io.headrace.server.demo.Demo;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.net.Endpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Defines the commands and their options. {@link Main} runs them. */
final class CommandSpecs {
    private CommandSpecs() {}

    /**
     * Builds only the parts of the command tree that the arguments require, because building a spec takes longer than
     * running most commands.
     *
     * @param console the console for client commands
     */
    static CommandSpec of(Console console, String... arguments) {
        CommandSpec root = command(
                CommandSpec.wrapWithoutInspection(console),
                "headrace",
                "A streaming store: durable, ordered, wire-compatible with Pravega clients.");
        if (ClientCommands.addOnly(root, arguments)) {
            return root;
        }
        String requested = arguments.length == 0 ? "" : arguments[0];
        BiConsumer<CommandSpec, UnaryOperator<CommandSpec>> add = (command, describe) -> root.addSubcommand(
                command.name(),
                ClientCommands.needsFullSpec(command.name(), requested) ? describe.apply(command) : command);
        add.accept(
                command(Main.STANDALONE, "Runs a standalone server in a single process."),
                command -> withSettings(command, Settings.STANDALONE));
        add.accept(command("server", "Runs a cluster node."), command -> withSettings(command, Settings.ALL));
        add.accept(command("bookie", "Runs a bookie, which stores part of a cluster's log."), CommandSpecs::bookie);
        add.accept(command("zookeeper", "Runs a ZooKeeper server for a cluster."), CommandSpecs::zooKeeper);
        add.accept(
                command(
                        "cluster",
                        "Starts a local trial cluster, shows cluster status, moves partitions, and"
                                + " recovers lost bookies."),
                CommandSpecs::cluster);
        add.accept(command("demo", Demo.DESCRIPTION), CommandSpecs::demo);
        add.accept(
                command("doctor", DoctorCommand.DESCRIPTION),
                command -> withSettings(DoctorCommand.addOptions(command), Settings.ALL));
        add.accept(command("debug", DebugCommand.DESCRIPTION), CommandSpecs::debug);
        add.accept(command("generate", GenerateCommand.DESCRIPTION), CommandSpecs::generate);
        add.accept(command("config", "Prints a configuration file that documents every setting."), config -> config);
        CommandSpec prepare = command(Main.PREPARE, "Loads the classes to include in the class data sharing archive.");
        prepare.usageMessage().hidden(true);
        add.accept(prepare, command -> command);
        ClientCommands.addTo(root, requested);
        return root;
    }

    private static CommandSpec demo(CommandSpec demo) {
        return demo.addOption(OptionSpec.builder("--controller")
                .type(Endpoint.class)
                .paramLabel("HOST:PORT")
                .description("Controller address of a running server. Default: start a temporary server.")
                .build());
    }

    private static CommandSpec generate(CommandSpec generate) {
        GenerateCommand.FILES.forEach((name, file) -> generate.addSubcommand(name, command(name, file.description())));
        return generate;
    }

    private static CommandSpec withSettings(CommandSpec command, List<Setting<?>> settings) {
        command.addOption(OptionSpec.builder("--config")
                .type(Path.class)
                .paramLabel("FILE")
                .description("Configuration file (env: " + EnvVariables.CONFIG + "). See headrace config.")
                .build());
        for (Setting<?> setting : settings) {
            command.addOption(OptionSpec.builder("--" + setting.name())
                    .type(String.class)
                    .paramLabel(setting.label())
                    .description(
                            setting.description(),
                            "Allowed: " + setting.allowed() + ".",
                            setting.defaultText().isEmpty() ? "Default: not set." : "Default: " + setting.defaultText())
                    .build());
        }
        return command;
    }

    private static CommandSpec debug(CommandSpec debug) {
        return debug.addSubcommand(
                "bundle",
                withSettings(
                        DebugCommand.addOptions(command("bundle", DebugCommand.BUNDLE_DESCRIPTION)), Settings.ALL));
    }

    private static CommandSpec bookie(CommandSpec bookie) {
        bookie.addOption(portOption("Port to listen on.", Main.BOOKIE_PORT));
        return withSettings(bookie, EnsembleCommands.settings(true));
    }

    private static CommandSpec zooKeeper(CommandSpec zooKeeper) {
        zooKeeper.addOption(portOption("Client port.", Main.ZOOKEEPER_PORT));
        zooKeeper.addOption(OptionSpec.builder("--servers")
                .type(String.class)
                .paramLabel("N=HOST:PORT:PORT,...")
                .description("All three or five servers of the ensemble. Default: a single server.")
                .build());
        zooKeeper.addOption(OptionSpec.builder("--id")
                .type(Integer.class)
                .paramLabel("N")
                .description("ID of this server in --servers.")
                .build());
        return withSettings(zooKeeper, EnsembleCommands.settings(false));
    }

    private static OptionSpec portOption(String description, int defaultPort) {
        return OptionSpec.builder("--port")
                .type(Integer.class)
                .paramLabel("PORT")
                .description(description, "Default: " + defaultPort)
                .build();
    }

    private static CommandSpec localCluster() {
        CommandSpec start = command("start", LocalCluster.DESCRIPTION);
        start.addOption(OptionSpec.builder("--data")
                .type(String.class)
                .paramLabel("DIR")
                .description("Directory for all data and logs.", "Default: " + LocalCluster.DEFAULT_DATA_DIRECTORY)
                .build());
        return withSettings(start, LocalCluster.SETTINGS);
    }

    private static CommandSpec cluster(CommandSpec cluster) {
        CommandSpec status = command("status", "Shows the live nodes and their partitions.");
        CommandSpec drain = command("drain", "Moves all partitions off a node until it restarts.");
        CommandSpec weigh =
                command("weigh", "Sets a node's weight, which determines its share of partitions, until it restarts.");
        for (CommandSpec command : List.of(drain, weigh)) {
            command.addPositional(
                    argument("0", String.class, "NODE", "Node name, as shown by headrace cluster status."));
        }
        weigh.addPositional(argument("1", Integer.class, "WEIGHT", "Weight from 0 to 100; 0 drains the node."));
        CommandSpec rebalance =
                command("rebalance", "Shows pending moves until every partition is on its assigned node.");
        CommandSpec recover = withSettings(
                command("recover", "Declares bookies lost and immediately re-replicates their ledgers."),
                List.of(Settings.BOOKIE_RACKS));
        recover.addPositional(argument(
                        "0",
                        String.class,
                        "BOOKIE",
                        "Bookie name, as shown by headrace doctor. Default: all bookies that are not" + " running.")
                .toBuilder()
                .arity("0..1")
                .required(false)
                .build());
        recover.addOption(OptionSpec.builder("--check")
                .type(boolean.class)
                .description("Only checks replication. Exits with 1 unless all replicas exist and are verified.")
                .build());
        CommandSpec prune = command("prune", "Deletes the ledgers abandoned by a partition rebuild.");
        for (CommandSpec command : List.of(status, drain, weigh, rebalance, recover, prune)) {
            command.addOption(clusterOption(Settings.ZOOKEEPER, "ZooKeeper connection string"))
                    .addOption(clusterOption(
                            Settings.CLUSTER_CERTIFICATE, "Cluster certificate, required if access control is enabled"))
                    .addOption(clusterOption(
                            Settings.CLUSTER_TRUST, "Cluster CA, if not authority.pem next to the certificate"));
        }
        return cluster.addSubcommand("start", localCluster())
                .addSubcommand(
                        CertificateCommand.NAME,
                        CertificateCommand.addOptions(command(CertificateCommand.NAME, CertificateCommand.DESCRIPTION)))
                .addSubcommand("status", status)
                .addSubcommand(
                        RebuildCommand.NAME,
                        withSettings(
                                RebuildCommand.addOptions(command(RebuildCommand.NAME, RebuildCommand.DESCRIPTION)),
                                RebuildCommand.SETTINGS))
                .addSubcommand("drain", drain)
                .addSubcommand("weigh", weigh)
                .addSubcommand("rebalance", rebalance)
                .addSubcommand("recover", recover)
                .addSubcommand("prune", prune);
    }

    private static OptionSpec clusterOption(Setting<?> setting, String description) {
        return OptionSpec.builder("--" + setting.name())
                .type(String.class)
                .paramLabel(setting.label())
                .description(description + " (env: " + setting.variable() + ").")
                .build();
    }

    private static PositionalParamSpec argument(String index, Class<?> type, String label, String description) {
        return PositionalParamSpec.builder()
                .type(type)
                .paramLabel(label)
                .description(description)
                .index(index)
                .required(true)
                .build();
    }

    private static CommandSpec command(String name, String description) {
        return command(CommandSpec.create(), name, description);
    }

    private static CommandSpec command(CommandSpec command, String name, String description) {
        command.name(name).version("headrace " + Version.current()).mixinStandardHelpOptions(true);
        command.usageMessage().description(description).sortOptions(false);
        return command;
    }
}
