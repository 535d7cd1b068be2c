/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorEndpoints.Location;
import io.headrace.mirror.MirrorSelection;
import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.session.ContextStore;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerContext;
import io.headrace.server.cli.text.CommandException;
import io.headrace.tiering.StorageException;
import java.net.URI;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Options that select the source, target and scopes of a mirror. */
final class MirrorCommandOptions extends CommonOptions {
    private static final Pattern ARCHIVE = Pattern.compile("(?!tcp:|tls:)[a-z][a-z0-9]*:/.*");

    /** An action that uses the open source and target. */
    interface Action {
        void run(MirrorEndpoints endpoints) throws InterruptedException;
    }

    @Option(
            names = "--from",
            defaultValue = "",
            paramLabel = "LOCATION",
            description = "Source: controller addresses (HOST:PORT,...), a context with its credentials (see"
                    + " headrace context), or an archive URI such as file:///backup or" + " s3://bucket/backup.")
    String from = "";

    @Option(
            names = "--to",
            defaultValue = "",
            paramLabel = "LOCATION",
            description = "Target, in the same format as --from. Must be a Headrace server or an archive.")
    String to = "";

    @Option(
            names = "--id",
            paramLabel = "UUID",
            description = "ID of the mirror to resume if the source address has changed.")
    @Nullable
    UUID id;

    @Option(names = "--timeout", paramLabel = "TIME", description = "Request timeout. Default: 30s.")
    Duration timeout = Duration.ofSeconds(30);

    @Option(
            names = "--table-segment",
            paramLabel = "NAME",
            description = "Table segment (SCOPE/NAME/NUMBER) that belongs to no key-value table, to copy from a"
                    + " source that cannot list it. Can be repeated.")
    List<String> tableSegments = new ArrayList<>();

    @Parameters(paramLabel = "SCOPE", arity = "0..*", description = "Scopes to copy, including all their contents.")
    List<String> scopes = List.of();

    /** Returns whether the source or target is an archive. */
    boolean usesArchive() {
        return ARCHIVE.matcher(from).matches() || ARCHIVE.matcher(to).matches();
    }

    MirrorSelection selection() {
        try {
            return new MirrorSelection(scopes, tableSegments);
        } catch (IllegalArgumentException e) {
            throw CommandException.badUsage(String.valueOf(e.getMessage()));
        }
    }

    /** Opens the source and target, runs the action, and closes both. */
    void run(Action action) throws InterruptedException {
        run(true, action);
    }

    /** @param opensSource false if the source only identifies the mirror */
    void run(boolean opensSource, Action action) throws InterruptedException {
        if (from.isEmpty() || to.isEmpty() || scopes.isEmpty()) {
            throw CommandException.badUsage(
                    "source, target and scopes are required, for example: --from old:9090 --to new:9090" + " SCOPE...");
        }
        var unused = selection(); // Rejects invalid names before connecting.
        try (MirrorEndpoints endpoints = MirrorEndpoints.open(
                opensSource ? resolveLocation(from) : null,
                resolveLocation(to),
                id == null ? MirrorEndpoints.mirrorIdFor(canonicalName(from)) : id)) {
            action.run(endpoints);
        } catch (StorageException | HeadraceException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    /** Returns the options for a client of the target, or empty if that is an archive. */
    Optional<ClientOptions> targetServer() {
        return resolveLocation(to) instanceof Location.Server server ? Optional.of(server.options()) : Optional.empty();
    }

    private Location resolveLocation(String text) {
        if (ARCHIVE.matcher(text).matches()) {
            return new Location.Archive(URI.create(text));
        }
        ServerContext server = resolveServer(text);
        return new Location.Server(server.identity()
                .addTo(ClientOptions.of(server.controllerUris().toArray(new URI[0]))
                        .withDeadline(timeout)));
    }

    private ServerContext resolveServer(String text) {
        ContextStore contexts = ContextStore.of(console());
        return text.indexOf(':') >= 0
                ? contexts.resolve(text, null, null, Identity.NONE)
                : contexts.resolveForMirror(text);
    }

    /** Returns a name that is independent of the order and notation of the controller addresses. */
    private String canonicalName(String text) {
        return ARCHIVE.matcher(text).matches()
                ? text
                : resolveServer(text).controllerUris().stream()
                        .map(URI::getAuthority)
                        .sorted()
                        .collect(Collectors.joining(","));
    }
}
