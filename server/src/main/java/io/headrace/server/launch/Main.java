/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.AbandonedLedgerCleaner;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.FatalErrorHandler;
import io.headrace.server.Preloader;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.cli.ClientCommands;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.demo.Demo;
import io.headrace.server.doctor.Doctor;
import io.headrace.server.doctor.Finding;
import io.headrace.server.node.ClusterNode;
import io.headrace.server.node.ClusterSecurity;
import io.headrace.server.node.Listeners;
import io.headrace.server.node.StandaloneServer;
import io.headrace.server.ports.PreboundPorts;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.SampleConfigFile;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.SettingsException;
import io.headrace.verticles.net.Endpoint;
import io.headrace.verticles.zookeeper.ClusterException;
import io.vertx.core.json.JsonObject;
import java.io.BufferedOutputStream;
import java.io.File;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;
import org.slf4j.LoggerFactory;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionStrategy;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The command-line entry point. */
public final class Main {
    static final String STANDALONE = "standalone";
    static final String PREPARE = "prepare";
    private static final int FAILED = 1;
    private static final int BAD_USAGE = 2;
    static final int BOOKIE_PORT = 3181;
    static final int ZOOKEEPER_PORT = 2181;

    private final Console console;
    private final PrintStream out;
    private final PrintStream err;
    private final Map<String, String> environment;

    /** Creates a CLI that uses the given standard streams and environment variables. */
    public Main(InputStream in, PrintStream out, PrintStream err, Map<String, String> environment) {
        this.console = new Console(in, out, err, environment);
        this.out = out;
        this.err = err;
        this.environment = environment;
    }

    public static void main(String[] arguments) {
        PrintStream out = utf8(FileDescriptor.out);
        // Discard library writes to System.out so that standard output contains only command output.
        System.setOut(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8));
        Preloader preload = CommandPreloader.start(arguments);
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, cause) -> FatalErrorHandler.handle("thread " + thread.getName(), cause));
        Long parent = Long.getLong(LocalCluster.PARENT_PROPERTY);
        if (parent != null) {
            LocalCluster.exitWithParent(parent);
        }
        System.exit(new Main(System.in, out, utf8(FileDescriptor.err), System.getenv()).run(preload, arguments));
    }

    /**
     * Opens a UTF-8 stream regardless of the locale, because events are raw bytes and charts use non-ASCII characters.
     */
    private static PrintStream utf8(FileDescriptor descriptor) {
        return new PrintStream(
                new BufferedOutputStream(new FileOutputStream(descriptor)), true, StandardCharsets.UTF_8);
    }

    /** Runs a command to completion and returns the exit code. */
    public int run(String... arguments) {
        return run(Preloader.NONE, arguments);
    }

    private int run(Preloader preload, String... arguments) {
        PlainArguments plain = arguments.length == 0 || !arguments[0].equals(STANDALONE)
                ? null
                : PlainArguments.of(List.of(arguments).subList(1, arguments.length), Settings.STANDALONE);
        if (plain != null) {
            return runReportingErrors(() -> standalone(Settings.resolve(plain.values(), environment, plain.file())));
        }
        return ClientCommands.prepare(new CommandLine(CommandSpecs.of(console, arguments)))
                .setOut(new PrintWriter(out, true, StandardCharsets.UTF_8))
                .setErr(new PrintWriter(err, true, StandardCharsets.UTF_8))
                // With lambdas, the class data sharing archive would omit these picocli interfaces and their
                // implementations.
                .setExecutionStrategy(new IExecutionStrategy() {
                    @Override
                    public int execute(ParseResult parsed) {
                        return Main.this.execute(parsed, preload);
                    }
                })
                .setParameterExceptionHandler(new IParameterExceptionHandler() {
                    @Override
                    public int handleParseException(ParameterException e, String[] given) {
                        return badUsage(e);
                    }
                })
                .execute(arguments);
    }

    private int execute(ParseResult parsed, Preloader preload) {
        Integer help = CommandLine.executeHelpRequest(parsed);
        if (help != null) {
            return help;
        }
        if (!parsed.hasSubcommand()) {
            return printUsage(parsed);
        }
        return runReportingErrors(() -> {
            preload.await();
            return execute(parsed, parsed.subcommand());
        });
    }

    private int printUsage(ParseResult group) {
        group.commandSpec().commandLine().usage(err);
        return BAD_USAGE;
    }

    /** A command that returns an exit code. */
    @FunctionalInterface
    private interface Command {
        int run() throws InterruptedException;
    }

    private int execute(ParseResult parsed, ParseResult command) throws InterruptedException {
        if (ClientCommands.has(command.commandSpec().name())) {
            Logging.silence();
            EnvVariables.warnings(environment).forEach(warning -> err.println("headrace: " + warning));
            return ClientCommands.execute(parsed);
        }
        switch (command.commandSpec().name()) {
            case STANDALONE -> {
                return standalone(resolve(command));
            }
            case "server" -> {
                Settings settings = settings(command);
                serve(ClusterNode.start(settings), settings);
            }
            case "bookie" ->
                serve(
                        EnsembleCommands.startBookie(
                                settings(command), command.matchedOptionValue("--port", BOOKIE_PORT)),
                        JsonObject::encode);
            case "zookeeper" ->
                serve(
                        EnsembleCommands.startZooKeeper(
                                settings(command),
                                command.matchedOptionValue("--port", ZOOKEEPER_PORT),
                                command.matchedOptionValue("--id", 1),
                                command.matchedOptionValue("--servers", "")),
                        JsonObject::encode);
            case "cluster" -> {
                return cluster(command);
            }
            case "demo" -> {
                return demo(command) ? 0 : FAILED;
            }
            case PREPARE -> prepare();
            case "generate" -> {
                return generate(command);
            }
            case "debug" -> {
                return debug(command);
            }
            case "doctor" -> {
                Settings settings = settings(command);
                Logging.setLevel(Settings.LogLevel.ERROR); // Failures are reported as findings.
                return DoctorCommand.run(command, settings, environment, out) ? 0 : FAILED;
            }
            default -> out.print(SampleConfigFile.text());
        }
        return 0;
    }

    private int standalone(Settings settings) throws InterruptedException {
        // Open the ports first because clients may be waiting. Logging setup alone takes longer than all preceding
        // steps.
        PreboundPorts ports = PreboundPorts.of(settings, Listeners.PORTS);
        configureLogging(settings);
        serve(StandaloneServer.start(settings, ports), settings);
        return 0;
    }

    private int runReportingErrors(Command command) {
        try {
            return command.run();
        } catch (CommandException e) {
            err.println("headrace: " + e.getMessage());
            return e.exitCode();
        } catch (SettingsException e) {
            err.println("headrace: " + e.getMessage());
            return BAD_USAGE;
        } catch (StartException | ClusterException | LogException e) {
            err.println("headrace: " + e.getMessage());
            LoggerFactory.getLogger(Main.class).debug("Startup failed", e);
            return FAILED;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return FAILED;
        }
    }

    private int badUsage(ParameterException e) {
        List<String> similar =
                e instanceof UnmatchedArgumentException unmatched ? unmatched.getSuggestions() : List.of();
        err.println("headrace: " + e.getMessage()
                + (similar.isEmpty() ? "" : "; did you mean " + String.join(" or ", similar) + "?")
                + "; see " + e.getCommandLine().getCommandSpec().qualifiedName() + " --help");
        return BAD_USAGE;
    }

    private Settings settings(ParseResult command) {
        Settings settings = resolve(command);
        configureLogging(settings);
        return settings;
    }

    private static void configureLogging(Settings settings) {
        Logging.setLevel(settings.get(Settings.LOG_LEVEL));
        Logging.setFormat(settings.get(Settings.LOG_FORMAT));
        settings.warnings().forEach(LoggerFactory.getLogger(Main.class)::warn);
    }

    private Settings resolve(ParseResult command) {
        Map<String, String> commandLine = new HashMap<>();
        for (Setting<?> setting : Settings.ALL) {
            if (command.hasMatchedOption("--" + setting.name())) {
                commandLine.put(setting.name(), command.matchedOptionValue("--" + setting.name(), ""));
            }
        }
        Path file = command.matchedOptionValue("--config", (Path) null);
        return Settings.resolve(commandLine, environment, file);
    }

    private void serve(Server<ServerAddresses> server, Settings settings) throws InterruptedException {
        // Log resource warnings to help diagnose a later kill by the operating system.
        for (Finding finding : Doctor.examineProcess(settings).all()) {
            if (finding.level() != Finding.Level.OK) {
                LoggerFactory.getLogger(Main.class).warn("{}; {}", finding.found(), finding.advice());
            }
        }
        serve(server, ServerAddresses::toJson);
    }

    private <A> void serve(Server<A> server, Function<A, String> toJson) throws InterruptedException {
        if (ShutdownHooks.addHook(server::stopOrHalt)) {
            out.println("READY " + toJson.apply(server.addresses()));
            out.flush();
        }
        server.awaitShutdown();
    }

    private int cluster(ParseResult group) throws InterruptedException {
        if (!group.hasSubcommand()) {
            return printUsage(group);
        }
        ParseResult command = group.subcommand();
        if (command.commandSpec().name().equals("start")) {
            serve(
                    LocalCluster.start(
                            settings(command),
                            Path.of(command.matchedOptionValue("--data", LocalCluster.DEFAULT_DATA_DIRECTORY))),
                    ServerAddresses::toJson);
            return 0;
        }
        Logging.setLevel(Settings.LogLevel.ERROR);
        if (command.commandSpec().name().equals(CertificateCommand.NAME)) {
            CertificateCommand.run(command, out);
            return 0;
        }
        Settings settings = resolve(command);
        if (command.commandSpec().name().equals(RebuildCommand.NAME)) {
            RebuildCommand.run(command, settings, out);
            return 0;
        }
        String zooKeeper = settings.get(Settings.ZOOKEEPER)
                .orElseThrow(() -> new SettingsException(
                        "the ZooKeeper address is required; specify it with --" + Settings.ZOOKEEPER.name()));
        Optional<ProcessCertificate> certificate = ClusterSecurity.of(settings);
        ClusterCommands commands = new ClusterCommands(zooKeeper, out);
        switch (command.commandSpec().name()) {
            case "status" -> commands.status();
            case "rebalance" -> {
                return commands.rebalance() ? 0 : FAILED;
            }
            case "recover" -> {
                String bookie = command.matchedPositionalValue(0, "");
                LogOptions logs = LogOptions.of(zooKeeper)
                        .withRacks(settings.get(Settings.BOOKIE_RACKS))
                        .withCertificate(certificate);
                boolean isReplicated = command.hasMatchedOption("--check")
                        ? commands.checkReplication(logs)
                        : commands.recover(bookie, logs);
                return isReplicated ? 0 : FAILED;
            }
            case "prune" ->
                out.println("abandoned ledgers deleted: "
                        + AbandonedLedgerCleaner.delete(LogOptions.of(zooKeeper).withCertificate(certificate)));
            case "drain" -> commands.setWeight(command.matchedPositionalValue(0, ""), 0);
            default -> {
                int weight = command.matchedPositionalValue(1, -1);
                if (weight < 0 || weight > 100) {
                    throw CommandException.badUsage("weight must be between 0 and 100, got " + weight);
                }
                commands.setWeight(command.matchedPositionalValue(0, ""), weight);
            }
        }
        return 0;
    }

    private int generate(ParseResult group) {
        if (!group.hasSubcommand()) {
            return printUsage(group);
        }
        out.print(GenerateCommand.text(group.subcommand().commandSpec().name()));
        return 0;
    }

    private int debug(ParseResult group) throws InterruptedException {
        if (!group.hasSubcommand()) {
            return printUsage(group);
        }
        Settings settings = settings(group.subcommand());
        Logging.setLevel(Settings.LogLevel.ERROR); // Failures are recorded in the bundle.
        DebugCommand.run(group.subcommand(), settings, environment, out);
        return 0;
    }

    /** Silently exercises common server and CLI code paths so that their classes are archived. */
    private void prepare() {
        Logging.setLevel(Settings.LogLevel.ERROR);
        PrintStream discard = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        try {
            String libraries = System.getProperty("java.library.path");
            // The launcher puts the target directory first in the library path.
            RocksCheckpointStore.unpackLibrary(
                    Path.of(libraries.substring(0, libraries.indexOf(File.pathSeparatorChar))));
        } catch (IOException e) {
            LoggerFactory.getLogger(Main.class)
                    .error("Failed to unpack the RocksDB library; it will be unpacked on every start", e);
        }
        Main commands = new Main(InputStream.nullInputStream(), discard, discard, environment);
        try (TemporaryServer server = TemporaryServer.start()) {
            String controller = server.addresses().controller();
            Demo.run(Endpoint.parse(controller), discard);
            // Use a preload as main does, so that its classes are also archived.
            commands.run(CommandPreloader.start("scope"), "scope", "list", "--controller", controller);
            commands.run("stream", "list", Demo.SCOPE, "--controller", controller);
            var unused = Doctor.examineProcess(Settings.resolve(Map.of(), Map.of(), null));
        }
        try (TemporaryServer server = TemporaryServer.startSecured()) {
            ServerAddresses addresses = server.addresses();
            JsonObject login = addresses.securityFields();
            commands.run(
                    "scope",
                    "list",
                    "--controller=" + addresses.controller(),
                    "--trust=" + login.getString("trust"),
                    "--user=" + login.getString("user"),
                    "--password-file=" + login.getString("passwordFile"));
        } catch (StartException e) {
            // Fails if keytool is missing, for example. The archive still speeds up unsecured starts.
            LoggerFactory.getLogger(Main.class)
                    .error("Failed to archive the security classes; startup with access control will be slower", e);
        }
    }

    private boolean demo(ParseResult command) {
        Logging.setLevel(Settings.LogLevel.WARN); // Keep the demo output readable.
        Endpoint controller = command.matchedOptionValue("--controller", (Endpoint) null);
        if (controller != null) {
            return Demo.run(controller, out);
        }
        try (TemporaryServer server = TemporaryServer.start()) {
            return Demo.run(Endpoint.parse(server.addresses().controller()), out);
        }
    }
}
