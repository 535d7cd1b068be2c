/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ErrorAdvisor;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace scope} commands. */
@Command(
        name = "scope",
        description = "Creates, lists and deletes scopes (namespaces for streams).",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class ScopeCommands {
    private ScopeCommands() {}

    @Command(name = "create", description = "Creates a scope.")
    static void create(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE", description = "Scope name: letters, digits, dots and hyphens.")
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
