/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceException;
import io.headrace.mirror.Ends;
import io.headrace.mirror.Ends.Place;
import io.headrace.server.cli.session.CommonOptions;
import io.headrace.server.cli.session.Contexts;
import io.headrace.server.cli.session.Identity;
import io.headrace.server.cli.session.ServerContext;
import io.headrace.server.cli.text.CommandException;
import io.headrace.tiering.StorageException;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** From where to where a mirror copies, and what. */
final class MirrorPlaces extends CommonOptions {
    private static final Pattern ARCHIVE = Pattern.compile("(?!tcp:|tls:)[a-z][a-z0-9]*:/.*");

    /** What a command does with both ends. */
    interface Work {
        void run(Ends ends) throws InterruptedException;
    }

    @Option(
            names = "--from",
            defaultValue = "",
            paramLabel = "PLACE",
            description =
                    "The source: HOST:PORT,... of controllers, a context (see headrace context), which also says as"
                            + " whom, or the address of an archive, such as file:///backup or s3://bucket/backup.")
    String from = "";

    @Option(
            names = "--to",
            defaultValue = "",
            paramLabel = "PLACE",
            description = "The target, in the same way. It must be a server of Headrace, or an archive.")
    String to = "";

    @Option(
            names = "--id",
            paramLabel = "UUID",
            description = "Goes on as this mirror, if the source has another address than before.")
    @Nullable
    UUID id;

    @Option(
            names = "--timeout",
            paramLabel = "TIME",
            description = "How long a server may take to answer. Default: 30s.")
    Duration timeout = Duration.ofSeconds(30);

    @Parameters(paramLabel = "SCOPE", arity = "0..*", description = "What to copy, with everything in it.")
    List<String> scopes = List.of();

    /** Whether one end is an archive. */
    boolean isWithArchive() {
        return ARCHIVE.matcher(from).matches() || ARCHIVE.matcher(to).matches();
    }

    /** Opens both ends, works, and closes them. */
    void run(Work work) throws InterruptedException {
        if (from.isEmpty() || to.isEmpty() || scopes.isEmpty()) {
            throw CommandException.badUsage(
                    "say from where to where, and which scopes: --from old:9090 --to new:9090 SCOPE...");
        }
        if (scopes.stream().anyMatch(scope -> scope.startsWith("_"))) {
            throw CommandException.badUsage("scopes of the system are not copied: the target has its own");
        }
        try (Ends ends = Ends.open(place(from), place(to), id == null ? Ends.mirrorOf(named(from)) : id)) {
            work.run(ends);
        } catch (StorageException | HeadraceException e) {
            throw CommandException.failed(String.valueOf(e.getMessage()));
        }
    }

    private Place place(String text) {
        if (ARCHIVE.matcher(text).matches()) {
            return new Place.Archive(URI.create(text));
        }
        ServerContext server = server(text);
        return new Place.Server(server.identity()
                .addTo(ClientOptions.of(server.controllerUris().toArray(new URI[0]))
                        .withDeadline(timeout)));
    }

    private ServerContext server(String text) {
        Contexts contexts = Contexts.of(console());
        return text.indexOf(':') >= 0
                ? contexts.resolve(text, null, null, Identity.NONE)
                : contexts.resolveOneOfTwo(text);
    }

    /** The same for the same controllers, however they are written. */
    private String named(String text) {
        return ARCHIVE.matcher(text).matches()
                ? text
                : server(text).controllerUris().stream()
                        .map(URI::getAuthority)
                        .sorted()
                        .collect(Collectors.joining(","));
    }
}
