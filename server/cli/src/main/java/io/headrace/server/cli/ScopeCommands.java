/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.admin.ScopeDescription;
import io.headrace.server.cli.CombinedStreamVerifier.Range;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ErrorAdvisor;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.OutputRow;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace scope} commands. */
@Command(
        name = "scope",
        description = "Creates, configures and deletes scopes (namespaces for streams).",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class ScopeCommands {
    private ScopeCommands() {}

    @Command(name = "create", description = "Creates a scope.")
    static void create(
            @Mixin ServerOptions connection,
            @Parameters(
                            paramLabel = "SCOPE",
                            description = "Scope name: letters, digits, dots, hyphens and inner underscores.")
                    String scope,
            @Option(names = "--if-absent", description = "Does nothing if the scope already exists.") boolean ifAbsent)
            throws InterruptedException {
        connection.run(session -> {
            boolean created = session.administration().createScope(scope).blockingGet();
            if (!created && !ifAbsent) {
                throw CommandException.failed("scope " + scope + " already exists; use --if-absent to ignore this");
            }
            session.printer()
                    .printResult(
                            new OutputRow().with("scope", scope).with("created", created),
                            created ? "created scope " + scope : "scope " + scope + " already exists");
        });
    }

    @Command(name = "list", description = "Lists the scopes.")
    static void list(
            @Mixin ServerOptions connection,
            @Option(
                            names = {"-a", "--all"},
                            description = "Includes system scopes.")
                    boolean all)
            throws InterruptedException {
        connection.run(session -> session.printer()
                .list(
                        session.administration()
                                .scopes()
                                .filter(scope -> all || !scope.startsWith("_"))
                                .map(scope -> new OutputRow().with("scope", scope))
                                .blockingIterable(),
                        "no scopes found; create one with: headrace scope create NAME"));
    }

    @Command(name = "describe", description = "Shows a scope's settings and its number of streams.")
    static void describe(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE") String scope)
            throws InterruptedException {
        connection.run(CommandSubject.scope(scope), session -> {
            ScopeDescription found =
                    session.administration().describeScope(scope).blockingGet();
            session.printer()
                    .show(ScopeConfigOptions.addTo(
                            new OutputRow().with("scope", scope).with("streams", found.streams()),
                            found.configuration()));
        });
    }

    @Command(
            name = "update",
            description = {
                "Updates scope settings. Omitted settings remain unchanged.",
                "Stream settings, such as --retention, apply to the streams that appends create from now on."
            })
    static void update(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE") String scope,
            @Mixin ScopeConfigOptions settings)
            throws InterruptedException {
        if (settings.isEmpty()) {
            throw CommandException.badUsage(
                    "specify at least one setting, such as --create-on-append; see headrace scope update --help");
        }
        connection.run(CommandSubject.scope(scope), session -> {
            ScopeConfiguration next = settings.applyTo(
                    session.administration().describeScope(scope).blockingGet().configuration());
            session.administration().configureScope(scope, next).blockingAwait();
            session.printer()
                    .printResult(
                            ScopeConfigOptions.addTo(new OutputRow().with("scope", scope), next),
                            "updated scope " + scope);
        });
    }

    @Command(
            name = "verify",
            description = {
                "Lists the events in which a scope's combined stream differs from its other streams, as after a rebuild.",
                "Reads the whole combined stream. Exits with status 1 if there are differences."
            })
    static void verify(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE") String scope,
            @Option(
                            names = {"-a", "--all"},
                            description = "Also lists copies whose stream was deleted or lost.")
                    boolean all)
            throws InterruptedException {
        connection.run(CommandSubject.scope(scope), session -> {
            CombinedStreamVerifier.Result result = CombinedStreamVerifier.verify(
                            session.client(), scope, findDamage(connection, session.console()))
                    .orElseThrow(() -> CommandException.failed("scope " + scope + " has no combined stream to verify"));
            session.printer()
                    .list(
                            Stream.concat(
                                            result.differences().stream(),
                                            all ? result.absent().stream() : Stream.empty())
                                    .map(difference -> new OutputRow()
                                            .with("segment", difference.segment())
                                            .with("from", difference.from())
                                            .with("to", difference.to())
                                            .with("difference", difference.kind().description))
                                    .toList(),
                            "the combined stream agrees with its sources (" + result.copies() + " events)");
            result.notes(scope).forEach(session.console()::note);
            if (!result.differences().isEmpty()) {
                throw CommandException.failed("the combined stream of scope " + scope + " differs from its sources");
            }
        });
    }

    /** Only warns about a failure, because listing damage needs more permissions than the comparison. */
    private static Map<String, List<Range>> findDamage(ServerOptions connection, Console console)
            throws InterruptedException {
        List<String> failures = new ArrayList<>();
        Map<String, List<Range>> damage = new HashMap<>();
        try {
            for (JsonObject range : DamageCommands.fetchAllRanges(connection.http(), failures)) {
                damage.computeIfAbsent(range.getString("segment"), segment -> new ArrayList<>())
                        .add(new Range(range.getLong("from"), range.getLong("resumeOffset")));
            }
        } catch (CommandException e) {
            failures.add(String.valueOf(e.getMessage()));
        }
        if (!failures.isEmpty()) {
            console.note(
                    "headrace: warning: the comparison may miss damaged events, because headrace damage list fails: "
                            + String.join("; ", failures));
        }
        damage.values().forEach(ranges -> ranges.sort(Comparator.comparingLong(Range::from)));
        return damage;
    }

    @Command(name = "delete", description = "Deletes a scope.")
    static void delete(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE") String scope,
            @Option(
                            names = {"-r", "--recursive"},
                            description = "Also deletes all streams, reader groups and tables in the scope.")
                    boolean recursive)
            throws InterruptedException {
        CommandSubject subject = CommandSubject.scope(scope);
        connection.run(subject, session -> {
            // A recursive delete does not report whether the scope existed.
            boolean exists =
                    !recursive || session.administration().scopeExists(scope).blockingGet();
            if (!exists || !deleteScope(session, scope, recursive)) {
                throw ErrorAdvisor.missingResource("scope", session.client(), subject);
            }
            session.printer()
                    .printResult(new OutputRow().with("scope", scope).with("deleted", true), "deleted scope " + scope);
        });
    }

    private static boolean deleteScope(CommandSession session, String scope, boolean recursive) {
        try {
            return recursive
                    ? session.administration().deleteScopeRecursively(scope).blockingGet()
                    : session.administration().deleteScope(scope).blockingGet();
        } catch (ConflictException e) {
            throw CommandException.failed(e.getMessage() + "; see headrace stream list " + scope
                    + ", or delete the scope and its contents with: headrace scope delete --recursive " + scope);
        }
    }
}
