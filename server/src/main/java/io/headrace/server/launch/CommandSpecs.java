/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.Version;
import io.headrace.server.cli.ClientCommands;
import io.headrace.server.cli.text.Console;
import io.headrace.server.demo.Demo;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.Variables;
import io.headrace.verticles.net.Endpoint;
import java.nio.file.Path;
import java.util.List;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Model.PositionalParamSpec;

/** Describes the commands of the program and their options; {@link Main} runs them. */
final class CommandSpecs {
    private CommandSpecs() {}

    /**
     * All commands, as far as these arguments need them: describing a command takes longer than running most.
     *
     * @param console what the commands of clients use
     */
    static CommandSpec of(Console console, String... arguments) {
        CommandSpec root = command(
                CommandSpec.wrapWithoutInspection(console),
                "headrace",
                "A streaming store: durable, ordered, wire-compatible with Pravega clients.");
        if (ClientCommands.addOnly(root, arguments)) {
            return root;
        }
        String asked = arguments.length == 0 ? "" : arguments[0];
        BiConsumer<CommandSpec, UnaryOperator<CommandSpec>> add = (command, describe) -> root.addSubcommand(
                command.name(), ClientCommands.isWhole(command.name(), asked) ? describe.apply(command) : command);
        add.accept(
                command(Main.STANDALONE, "Runs a whole server in one process, until it is stopped."),
                command -> configured(command, Settings.OF_STANDALONE));
        add.accept(
                command("server", "Runs a node of a cluster, until it is stopped."),
                command -> configured(command, Settings.ALL));
        add.accept(
                command("bookie", "Runs a bookie, which keeps part of the log of a cluster, until it is stopped."),
                CommandSpecs::bookie);
        add.accept(
                command("zookeeper", "Runs a server of a cluster's ZooKeeper, until it is stopped."),
                CommandSpecs::zooKeeper);
        add.accept(
                command(
                        "cluster",
                        "Runs a cluster to try it; shows one, moves its partitions, and recovers lost bookies."),
                CommandSpecs::cluster);
        add.accept(command("demo", Demo.ABOUT), CommandSpecs::demo);
        add.accept(
                command("doctor", DoctorCommand.ABOUT),
                command -> configured(DoctorCommand.with(command), Settings.ALL));
        add.accept(command("debug", DebugCommand.ABOUT), CommandSpecs::debug);
        add.accept(command("generate", GenerateCommand.ABOUT), CommandSpecs::generate);
        add.accept(command("config", "Prints a configuration file that documents every setting."), config -> config);
        CommandSpec prepare = command(Main.PREPARE, "Loads what the program needs, for the archive of its classes.");
        prepare.usageMessage().hidden(true);
        add.accept(prepare, command -> command);
        ClientCommands.addTo(root, asked);
        return root;
    }

    private static CommandSpec demo(CommandSpec demo) {
        return demo.addOption(OptionSpec.builder("--controller")
                .type(Endpoint.class)
                .paramLabel("HOST:PORT")
                .description("Controller of a running server. Without it, one is started for the demo and thrown away.")
                .build());
    }

    private static CommandSpec generate(CommandSpec generate) {
        GenerateCommand.FILES.forEach((name, file) -> generate.addSubcommand(name, command(name, file.about())));
        return generate;
    }

    private static CommandSpec configured(CommandSpec command, List<Setting<?>> settings) {
        command.addOption(OptionSpec.builder("--config")
                .type(Path.class)
                .paramLabel("FILE")
                .description("Configuration file (also: " + Variables.CONFIG + "). See: headrace config.")
                .build());
        for (Setting<?> setting : settings) {
            command.addOption(OptionSpec.builder("--" + setting.name())
                    .type(String.class)
                    .paramLabel(setting.label())
                    .description(
                            setting.about(),
                            "Allowed: " + setting.allowed() + ".",
                            setting.defaultText().isEmpty() ? "Default: nothing." : "Default: " + setting.defaultText())
                    .build());
        }
        return command;
    }

    private static CommandSpec debug(CommandSpec debug) {
        return debug.addSubcommand(
                "bundle", configured(DebugCommand.with(command("bundle", DebugCommand.ABOUT_BUNDLE)), Settings.ALL));
    }

    private static CommandSpec bookie(CommandSpec bookie) {
        bookie.addOption(port("Port to listen on.", Main.BOOKIE_PORT));
        return configured(bookie, EnsembleCommands.settings(true));
    }

    private static CommandSpec zooKeeper(CommandSpec zooKeeper) {
        zooKeeper.addOption(port("Port for its clients.", Main.ZOOKEEPER_PORT));
        zooKeeper.addOption(OptionSpec.builder("--servers")
                .type(String.class)
                .paramLabel("N=HOST:PORT:PORT,...")
                .description("All servers of the ensemble, three or five. Without it there is only this one.")
                .build());
        zooKeeper.addOption(OptionSpec.builder("--id")
                .type(Integer.class)
                .paramLabel("N")
                .description("Number of this server among those of --servers.")
                .build());
        return configured(zooKeeper, EnsembleCommands.settings(false));
    }

    private static OptionSpec port(String about, int byDefault) {
        return OptionSpec.builder("--port")
                .type(Integer.class)
                .paramLabel("PORT")
                .description(about, "Default: " + byDefault)
                .build();
    }

    private static CommandSpec localCluster() {
        CommandSpec start = command("start", LocalCluster.ABOUT);
        start.addOption(OptionSpec.builder("--data")
                .type(String.class)
                .paramLabel("DIR")
                .description("Directory for all data and logs.", "Default: " + LocalCluster.DATA)
                .build());
        return configured(start, LocalCluster.SETTINGS);
    }

    private static CommandSpec cluster(CommandSpec cluster) {
        CommandSpec status = command("status", "Shows the live nodes and the partitions of each.");
        CommandSpec drain = command("drain", "Moves all partitions of a node to other nodes, until it is restarted.");
        CommandSpec weigh =
                command("weigh", "Changes the weight of a node, its share of the partitions, until it is restarted.");
        for (CommandSpec command : List.of(drain, weigh)) {
            command.addPositional(
                    argument("0", String.class, "NODE", "Its name, as headrace cluster status shows it."));
        }
        weigh.addPositional(argument("1", Integer.class, "WEIGHT", "0 to 100; 0 moves everything away."));
        CommandSpec rebalance =
                command("rebalance", "Shows the moves of partitions until each is on the node that it belongs to.");
        CommandSpec recover = configured(
                command("recover", "Declares bookies lost, and restores their replicas at once."),
                List.of(Settings.BOOKIE_RACKS));
        recover.addPositional(argument(
                        "0",
                        String.class,
                        "BOOKIE",
                        "Its name, as headrace doctor shows it. Default: all that are not running.")
                .toBuilder()
                .arity("0..1")
                .required(false)
                .build());
        recover.addOption(OptionSpec.builder("--check")
                .type(boolean.class)
                .description("Changes nothing; exits with 1 unless all replicas exist and are verified.")
                .build());
        CommandSpec prune = command("prune", "Deletes the ledgers that a rebuild of partitions has abandoned.");
        for (CommandSpec command : List.of(status, drain, weigh, rebalance, recover, prune)) {
            command.addOption(ofCluster(Settings.ZOOKEEPER, "The cluster's ZooKeeper"))
                    .addOption(ofCluster(
                            Settings.CLUSTER_CERTIFICATE,
                            "If the cluster has access control: a certificate that its processes know"))
                    .addOption(ofCluster(
                            Settings.CLUSTER_TRUST, "Their authority, if it is not authority.pem beside that"));
        }
        return cluster.addSubcommand("start", localCluster())
                .addSubcommand(
                        CertificateCommand.NAME,
                        CertificateCommand.with(command(CertificateCommand.NAME, CertificateCommand.ABOUT)))
                .addSubcommand("status", status)
                .addSubcommand(
                        RebuildCommand.NAME,
                        configured(
                                RebuildCommand.with(command(RebuildCommand.NAME, RebuildCommand.ABOUT)),
                                RebuildCommand.SETTINGS))
                .addSubcommand("drain", drain)
                .addSubcommand("weigh", weigh)
                .addSubcommand("rebalance", rebalance)
                .addSubcommand("recover", recover)
                .addSubcommand("prune", prune);
    }

    private static OptionSpec ofCluster(Setting<?> setting, String about) {
        return OptionSpec.builder("--" + setting.name())
                .type(String.class)
                .paramLabel(setting.label())
                .description(about + " (also: " + setting.variable() + ").")
                .build();
    }

    private static PositionalParamSpec argument(String index, Class<?> type, String label, String about) {
        return PositionalParamSpec.builder()
                .type(type)
                .paramLabel(label)
                .description(about)
                .index(index)
                .required(true)
                .build();
    }

    private static CommandSpec command(String name, String about) {
        return command(CommandSpec.create(), name, about);
    }

    private static CommandSpec command(CommandSpec command, String name, String about) {
        command.name(name).version("headrace " + Version.current()).mixinStandardHelpOptions(true);
        command.usageMessage().description(about).sortOptions(false);
        return command;
    }
}
