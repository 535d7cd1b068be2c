/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.engine.log.LogException;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.cli.session.BaseCommand;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.zookeeper.ClusterException;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.IModelTransformer;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/** A command that runs server code. Subclasses declare their own options with annotations. */
@Command(modelTransformer = ServerCommand.SettingOptions.class)
abstract class ServerCommand extends BaseCommand {
    private static final String CONFIG = "--config";

    private final List<Setting<?>> accepted;

    ServerCommand() {
        this(List.of());
    }

    /** Creates a command that also has an option for each of the given settings. */
    ServerCommand(List<Setting<?>> accepted) {
        this.accepted = accepted;
    }

    /** Derives options from the setting definitions, so that each setting is declared only once. */
    static final class SettingOptions implements IModelTransformer {
        @Override
        public CommandSpec transform(CommandSpec command) {
            List<Setting<?>> settings = ((ServerCommand) command.userObject()).accepted;
            if (!settings.isEmpty()) {
                command.addOption(OptionSpec.builder(CONFIG)
                        .type(Path.class)
                        .paramLabel("FILE")
                        .description("Configuration file (env: " + EnvVariables.CONFIG + "). See headrace config.")
                        .build());
            }
            for (Setting<?> setting : settings) {
                command.addOption(OptionSpec.builder("--" + setting.name())
                        .type(String.class)
                        .paramLabel(setting.label())
                        .description(
                                setting.description(),
                                "Allowed: " + setting.allowed() + ".",
                                setting.defaultText().isEmpty()
                                        ? "Default: not set."
                                        : "Default: " + setting.defaultText())
                        .build());
            }
            return command;
        }
    }

    /** Runs the command and returns its exit code. */
    abstract int run() throws InterruptedException;

    @Override
    public final Integer call() throws InterruptedException {
        try {
            return run();
        } catch (StartException | ClusterException | LogException e) {
            log().debug("Startup failed", e);
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    /** Resolves the settings from the options of the same names, the environment and the configuration file. */
    final Settings settings() {
        ParseResult parsed = spec().commandLine().getParseResult();
        Map<String, String> options = new HashMap<>();
        for (Setting<?> setting : Settings.ALL) {
            OptionSpec option = parsed.matchedOption("--" + setting.name());
            if (option != null) {
                options.put(setting.name(), option.getValue());
            }
        }
        return Settings.resolve(options, console().environment(), parsed.matchedOptionValue(CONFIG, (Path) null));
    }

    /** Applies the logging settings, logs any warnings about the settings, and returns the settings. */
    static Settings configureLogging(Settings settings) {
        Logging.setLevel(settings.get(Settings.LOG_LEVEL));
        Logging.setFormat(settings.get(Settings.LOG_FORMAT));
        settings.warnings().forEach(log()::warn);
        return settings;
    }

    /** Prints the READY line, blocks until the server has stopped, and returns the exit code. */
    final <A> int serve(Server<A> server, Function<A, String> toJson) throws InterruptedException {
        if (ShutdownHooks.addHook(server::stopOrHalt)) {
            printReady(toJson.apply(server.addresses()));
        }
        server.awaitShutdown();
        return ExitCode.OK;
    }

    final void printReady(String addresses) {
        console().out().println("READY " + addresses);
        console().out().flush();
    }

    static int exitCode(boolean succeeded) {
        return succeeded ? ExitCode.OK : ExitCode.SOFTWARE;
    }

    /** Returns the logger. A static field would initialize Logback before a standalone server has bound its ports. */
    static Logger log() {
        return LoggerFactory.getLogger(Main.class);
    }
}
