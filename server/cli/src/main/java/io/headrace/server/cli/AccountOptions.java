/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.security.AccountEditor;
import io.headrace.server.cli.session.CliHttpClient;
import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.session.ContextStore;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerContext;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.settings.EnvVariables;
import io.headrace.server.settings.IoErrorMessages;
import io.headrace.server.settings.Settings;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/**
 * Selects what the {@code headrace user} commands change: a running server or cluster, or the files of a standalone
 * server. The credentials come from the context or the environment, because {@code --password-file} belongs to the user.
 */
final class AccountOptions extends CommonOptions {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    @Option(
            names = "--accounts",
            paramLabel = "FILE",
            description = "Edits this accounts file instead of contacting a server (env: HEADRACE_ACCOUNTS). Default:"
                    + " ./data/security/accounts, unless a context or HEADRACE_CONTROLLER names a server.")
    @Nullable
    String accounts;

    @Option(names = "--context", paramLabel = "NAME", description = "Context of the server. See headrace context.")
    @Nullable
    String context;

    @Option(
            names = "--http",
            paramLabel = "HOST:PORT",
            description = "HTTP address of the server (env: " + EnvVariables.HTTP
                    + "). Default: port 10081 on the controller host.")
    @Nullable
    String http;

    /** An operation on the files. */
    interface FileAction<T> {
        T run(AccountEditor files) throws IOException;
    }

    /** Returns a client for the selected server, or empty if the command applies to files. */
    Optional<CliHttpClient> server() {
        boolean isExplicit = context != null || http != null;
        if (accounts != null && isExplicit) {
            throw CommandException.badUsage("--accounts selects a file, so omit --context and --http");
        }
        if (accounts != null || (!isExplicit && console().environment().containsKey(Settings.ACCOUNTS.variable()))) {
            return Optional.empty();
        }
        ServerContext server = ContextStore.of(console()).resolve(null, http, context, Identity.NONE);
        return server.equals(ServerContext.LOCAL) && !console().environment().containsKey(EnvVariables.CONTROLLER)
                ? Optional.empty()
                : Optional.of(new CliHttpClient(server.httpUri(), server.identity(), TIMEOUT));
    }

    Path path() {
        String configured = accounts == null
                ? console().environment().getOrDefault(Settings.ACCOUNTS.variable(), "data/security/accounts")
                : accounts;
        return Path.of(configured).toAbsolutePath();
    }

    /** Sends a request to the server, or else makes the same change in the files. */
    void change(String method, String resource, @Nullable JsonObject body, AccountEditor.Change change) {
        server().ifPresentOrElse(
                        client -> client.send(method, resource, body),
                        () -> withFiles(files -> {
                            change.applyTo(files);
                            return true;
                        }));
    }

    <T> T withFiles(FileAction<T> action) {
        try {
            return action.run(new AccountEditor(path()));
        } catch (IOException e) {
            throw CommandException.failed("cannot update " + path() + ": " + IoErrorMessages.describe(e));
        } catch (IllegalArgumentException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }
}
