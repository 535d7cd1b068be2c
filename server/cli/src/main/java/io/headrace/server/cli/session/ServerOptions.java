/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli.session;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.settings.EnvVariables;
import java.net.URI;
import java.time.Duration;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for commands that connect to a server. */
public final class ServerOptions extends CommonOptions {

    /** An action that runs in an open session. */
    public interface Action {
        void run(CommandSession session) throws InterruptedException;
    }

    @Option(
            names = "--controller",
            paramLabel = "HOST:PORT,...",
            description = "Controller addresses (env: " + EnvVariables.CONTROLLER + "). Default: 127.0.0.1:9090.")
    @Nullable
    String controller;

    @Option(
            names = "--http",
            paramLabel = "HOST:PORT",
            description = "HTTP address (env: " + EnvVariables.HTTP
                    + ", ignored with --controller or --context). Default: port 10081 on the controller host.")
    @Nullable
    String http;

    @Option(
            names = "--context",
            paramLabel = "NAME",
            description = "Context to use (env: " + EnvVariables.CONTEXT + "). See headrace context.")
    @Nullable
    String context;

    @Option(
            names = "--user",
            defaultValue = "",
            paramLabel = "NAME",
            description = "Username for authentication (env: " + EnvVariables.USER + ").")
    String user = "";

    @Option(
            names = "--password-file",
            defaultValue = "",
            paramLabel = "FILE",
            description =
                    "File whose first line is the password (env: " + EnvVariables.PASSWORD_FILE + "). Default: prompt.")
    String passwordFile = "";

    @Option(
            names = "--certificate",
            defaultValue = "",
            paramLabel = "FILE",
            description = "PEM file with a client certificate and private key, used instead of a password (env: "
                    + EnvVariables.CERTIFICATE + ").")
    String certificate = "";

    @Option(
            names = "--trust",
            defaultValue = "",
            paramLabel = "FILE",
            description = "PEM file with the certificate of a tls:// server or its CA (env: " + EnvVariables.TRUST
                    + "). Default: the JVM's trust store.")
    String trust = "";

    @Option(names = "--timeout", paramLabel = "TIME", description = "Request timeout. Default: 30s.")
    Duration timeout = Duration.ofSeconds(30);

    /** Connects, runs the action, and closes the connection. */
    public void run(Action action) throws InterruptedException {
        run(null, action);
    }

    /** Same as {@link #run(Action)}, but suggests a similar name if the subject does not exist. */
    public void run(@Nullable CommandSubject subject, Action action) throws InterruptedException {
        Console console = console();
        ServerContext server = server();
        server.checkReachable();
        ClientOptions options = ClientOptions.of(server.controllerUris().toArray(new URI[0]))
                .withLoops(1)
                .withDeadline(timeout);
        try (HeadraceClient client = HeadraceClient.connect(server.identity().addTo(options))) {
            CommandSession session = new CommandSession(client, console, printer());
            try {
                action.run(session);
            } catch (HeadraceException e) {
                throw ErrorAdvisor.translate(e, client, subject);
            }
        }
    }

    /** Returns a client for operations that are available only over HTTP. */
    public CliHttpClient http() {
        ServerContext server = server();
        return new CliHttpClient(server.httpUri(), server.identity(), timeout);
    }

    private ServerContext server() {
        return ContextStore.of(console())
                .resolve(controller, http, context, new Identity(user, passwordFile, certificate, trust));
    }
}
