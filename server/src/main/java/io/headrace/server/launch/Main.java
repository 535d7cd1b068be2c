/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.AbandonedLedgers;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.rocksdb.RocksCheckpointStore;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.FatalErrors;
import io.headrace.server.Preload;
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
import io.headrace.server.node.Faces;
import io.headrace.server.node.Standalone;
import io.headrace.server.ports.Addresses;
import io.headrace.server.ports.OpenPorts;
import io.headrace.server.settings.SampleFile;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.settings.SettingsException;
import io.headrace.server.settings.Variables;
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
        Preload preload = Preloads.begin(arguments);
        Thread.setDefaultUncaughtExceptionHandler(
                (thread, cause) -> FatalErrors.handle("thread " + thread.getName(), cause));
        Long parent = Long.getLong(LocalCluster.PARENT);
        if (parent != null) {
            LocalCluster.follow(parent);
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
        return run(Preload.NONE, arguments);
    }

    private int run(Preload preload, String... arguments) {
        PlainArguments plain = arguments.length == 0 || !arguments[0].equals(STANDALONE)
                ? null
                : PlainArguments.of(List.of(arguments).subList(1, arguments.length), Settings.OF_STANDALONE);
        if (plain != null) {
            return explained(() -> standalone(Settings.resolve(plain.values(), environment, plain.file())));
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

    private int execute(ParseResult parsed, Preload preload) {
        Integer help = CommandLine.executeHelpRequest(parsed);
        if (help != null) {
            return help;
        }
        if (!parsed.hasSubcommand()) {
            return incomplete(parsed);
        }
        return explained(() -> {
            preload.await();
            return execute(parsed, parsed.subcommand());
        });
    }

    private int incomplete(ParseResult group) {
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
            Variables.complaints(environment).forEach(complaint -> err.println("headrace: " + complaint));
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
                        EnsembleCommands.bookie(settings(command), command.matchedOptionValue("--port", BOOKIE_PORT)),
                        JsonObject::encode);
            case "zookeeper" ->
                serve(
                        EnsembleCommands.zooKeeper(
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
                Logging.level(Settings.LogLevel.ERROR); // Failures are reported as findings.
                return DoctorCommand.run(command, settings, environment, out) ? 0 : FAILED;
            }
            default -> out.print(SampleFile.text());
        }
        return 0;
    }

    private int standalone(Settings settings) throws InterruptedException {
        // Open the ports first because clients may be waiting. Logging setup alone takes longer than all preceding
        // steps.
        OpenPorts ports = OpenPorts.of(settings, Faces.PORTS);
        log(settings);
        serve(Standalone.start(settings, ports), settings);
        return 0;
    }

    private int explained(Command command) {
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
        log(settings);
        return settings;
    }

    private static void log(Settings settings) {
        Logging.level(settings.get(Settings.LOG_LEVEL));
        Logging.format(settings.get(Settings.LOG_FORMAT));
        settings.complaints().forEach(LoggerFactory.getLogger(Main.class)::warn);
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

    private void serve(Server<Addresses> server, Settings settings) throws InterruptedException {
        // Log resource warnings to help diagnose a later kill by the operating system.
        for (Finding finding : Doctor.examineProcess(settings).all()) {
            if (finding.level() != Finding.Level.OK) {
                LoggerFactory.getLogger(Main.class).warn("{}; {}", finding.found(), finding.advice());
            }
        }
        serve(server, Addresses::toJson);
    }

    private <A> void serve(Server<A> server, Function<A, String> toJson) throws InterruptedException {
        if (Shutdown.addHook(server::endOrHalt)) {
            out.println("READY " + toJson.apply(server.addresses()));
            out.flush();
        }
        server.awaitEnd();
    }

    private int cluster(ParseResult group) throws InterruptedException {
        if (!group.hasSubcommand()) {
            return incomplete(group);
        }
        ParseResult command = group.subcommand();
        if (command.commandSpec().name().equals("start")) {
            serve(
                    LocalCluster.start(
                            settings(command), Path.of(command.matchedOptionValue("--data", LocalCluster.DATA))),
                    Addresses::toJson);
            return 0;
        }
        Logging.level(Settings.LogLevel.ERROR);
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
                        + AbandonedLedgers.delete(LogOptions.of(zooKeeper).withCertificate(certificate)));
            case "drain" -> commands.weigh(command.matchedPositionalValue(0, ""), 0);
            default -> {
                int weight = command.matchedPositionalValue(1, -1);
                if (weight < 0 || weight > 100) {
                    throw CommandException.badUsage("weight must be between 0 and 100, got " + weight);
                }
                commands.weigh(command.matchedPositionalValue(0, ""), weight);
            }
        }
        return 0;
    }

    private int generate(ParseResult group) {
        if (!group.hasSubcommand()) {
            return incomplete(group);
        }
        out.print(GenerateCommand.text(group.subcommand().commandSpec().name()));
        return 0;
    }

    private int debug(ParseResult group) throws InterruptedException {
        if (!group.hasSubcommand()) {
            return incomplete(group);
        }
        Settings settings = settings(group.subcommand());
        Logging.level(Settings.LogLevel.ERROR); // Failures are recorded in the bundle.
        DebugCommand.run(group.subcommand(), settings, environment, out);
        return 0;
    }

    /** Silently exercises common server and CLI code paths so that their classes are archived. */
    private void prepare() {
        Logging.level(Settings.LogLevel.ERROR);
        PrintStream nowhere = new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8);
        try {
            String libraries = System.getProperty("java.library.path");
            // The launcher puts the target directory first in the library path.
            RocksCheckpointStore.unpackLibrary(
                    Path.of(libraries.substring(0, libraries.indexOf(File.pathSeparatorChar))));
        } catch (IOException e) {
            LoggerFactory.getLogger(Main.class)
                    .error("Failed to unpack the RocksDB library; it will be unpacked on every start", e);
        }
        Main commands = new Main(InputStream.nullInputStream(), nowhere, nowhere, environment);
        try (ThrowawayServer server = ThrowawayServer.start()) {
            String controller = server.addresses().controller();
            Demo.run(Endpoint.parse(controller), nowhere);
            // Use a preload as main does, so that its classes are also archived.
            commands.run(Preloads.begin("scope"), "scope", "list", "--controller", controller);
            commands.run("stream", "list", Demo.SCOPE, "--controller", controller);
            var unused = Doctor.examineProcess(Settings.resolve(Map.of(), Map.of(), null));
        }
        try (ThrowawayServer server = ThrowawayServer.startSecured()) {
            Addresses addresses = server.addresses();
            JsonObject login = addresses.more();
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
        Logging.level(Settings.LogLevel.WARN); // Keep the demo output readable.
        Endpoint controller = command.matchedOptionValue("--controller", (Endpoint) null);
        if (controller != null) {
            return Demo.run(controller, out);
        }
        try (ThrowawayServer server = ThrowawayServer.start()) {
            return Demo.run(Endpoint.parse(server.addresses().controller()), out);
        }
    }
}
