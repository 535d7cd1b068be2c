/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.session.ContextStore;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerContext;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import java.nio.file.Path;
import java.util.Optional;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace context} commands. */
@Command(
        name = "context",
        description = "Manages contexts (named server connections) and selects the current one.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class ContextCommands {
    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_-]+");

    private ContextCommands() {}

    @Command(name = "add", description = "Adds a context, or updates an existing one.")
    static void add(
            @Mixin CommonOptions common,
            @Parameters(paramLabel = "NAME") String name,
            @Option(
                            names = "--controller",
                            required = true,
                            paramLabel = "HOST:PORT,...",
                            description = "One or more controller addresses.")
                    String controllers,
            @Option(names = "--http", paramLabel = "HOST:PORT", description = "HTTP address, if the port is not 10081.")
                    @Nullable
                    String http,
            @Option(
                            names = "--user",
                            defaultValue = "",
                            paramLabel = "NAME",
                            description = "Username for authentication.")
                    String user,
            @Option(
                            names = "--password-file",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "File whose first line is the password. Default: prompt each time.")
                    String passwordFile,
            @Option(
                            names = "--certificate",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "PEM file with a client certificate and private key, used instead of a"
                                    + " password.")
                    String certificate,
            @Option(
                            names = "--trust",
                            defaultValue = "",
                            paramLabel = "FILE",
                            description = "PEM file with the certificate of a tls:// server or its CA.")
                    String trust) {
        if (!NAME.matcher(name).matches()) {
            throw CommandException.badUsage("invalid context name \"" + name + "\"; use only letters, digits, - and _");
        }
        ContextStore contexts = ContextStore.of(common.console());
        contexts.put(new ServerContext(
                name,
                controllers,
                http == null ? "" : http,
                new Identity(user, absolutePath(passwordFile), absolutePath(certificate), absolutePath(trust))));
        String current = contexts.current().orElse("");
        common.printer()
                .printResult(
                        row(contexts.get(name), current),
                        current.equals(name)
                                ? "saved " + name + " (" + controllers + ") as the current context"
                                : "saved context " + name + " (" + controllers
                                        + "); select it with: headrace context use " + name);
    }

    /** Makes a path absolute, because later commands may run in another directory. */
    private static String absolutePath(String file) {
        return file.isEmpty() ? "" : Path.of(file).toAbsolutePath().toString();
    }

    @Command(name = "use", description = "Sets the current context.")
    static void use(@Mixin CommonOptions common, @Parameters(paramLabel = "NAME") String name) {
        ContextStore contexts = ContextStore.of(common.console());
        contexts.use(name);
        ServerContext context = contexts.get(name);
        common.printer()
                .printResult(row(context, name), "switched to context " + name + " (" + context.controllers() + ")");
    }

    @Command(name = "list", description = "Lists all contexts.")
    static void list(@Mixin CommonOptions common) {
        ContextStore contexts = ContextStore.of(common.console());
        Optional<String> current = contexts.current();
        common.printer()
                .list(
                        contexts.all().values().stream()
                                .map(context -> row(context, current.orElse("")))
                                .toList(),
                        "no contexts defined, so commands connect to " + ServerContext.LOCAL.controllers()
                                + "; add one with: headrace context add NAME --controller HOST:PORT");
    }

    @Command(name = "remove", description = "Removes a context.")
    static void remove(@Mixin CommonOptions common, @Parameters(paramLabel = "NAME") String name) {
        ContextStore.of(common.console()).remove(name);
        common.printer().printResult(new OutputRow().with("removed", name), "removed context " + name);
    }

    private static OutputRow row(ServerContext context, String current) {
        boolean isCurrent = context.name().equals(current);
        return new OutputRow()
                .with("name", context.name())
                .with("current", isCurrent, isCurrent ? "*" : "")
                .with("controller", context.controllers())
                .with("http", context.httpUri().getAuthority());
    }
}
