/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.EventWriter;
import io.headrace.client.OpenTransaction;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.server.cli.session.Advice;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.session.Session;
import io.headrace.server.cli.session.Subject;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.RoutingKeys;
import io.headrace.server.cli.text.Units;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code headrace transaction ...}. */
@Command(
        name = "transaction",
        description = {
            "Begins, fills and ends transactions, with a command for each step.",
            "To write a whole transaction with one command, use headrace write --transaction."
        },
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class TransactionCommands {
    private TransactionCommands() {}

    @Command(name = "begin", description = "Begins a transaction and prints its id.")
    static void begin(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = "--lease",
                            paramLabel = "TIME",
                            defaultValue = "2min",
                            description =
                                    "How long it stays open, 10s to 10min. If a transaction write takes longer than"
                                            + " 11s, about 2min are left after it. Default: 2min.")
                    Duration lease)
            throws InterruptedException {
        WriterOptions options = WriterOptions.defaults().withLease(lease);
        connection.run(Subject.stream(stream), session -> {
            UUID id = session.client()
                    .writer(stream, WriteCommand.events(), options)
                    .begin()
                    .blockingGet()
                    .id();
            session.printer()
                    .done(
                            new OutputRow()
                                    .with("stream", stream)
                                    .with("transaction", id)
                                    .with("leaseSeconds", lease.toSeconds()),
                            id.toString());
        });
    }

    @Command(
            name = "write",
            description = {"Adds each line of standard input or of files to an open transaction.", EventOptions.LINES})
    static void write(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/STREAM") StreamName stream,
            @Parameters(index = "1", paramLabel = "ID") UUID id,
            @Parameters(index = "2..*", arity = "0..*", paramLabel = "FILE", description = "- is standard input.")
                    @Nullable
                    List<Path> files,
            @Mixin EventOptions options)
            throws InterruptedException {
        connection.run(Subject.stream(stream), session -> {
            EventInput input = options.read(files, session.console());
            try {
                resume(session, stream, id)
                        .writeAll(input.flow(), RoutingKeys.Keyed::key)
                        .blockingAwait();
            } catch (CommandException e) {
                throw CommandException.failed(e.getMessage() + "; before that, " + Units.events(input.count())
                        + " added to the transaction " + id);
            }
            session.printer()
                    .done(
                            new OutputRow()
                                    .with("stream", stream)
                                    .with("transaction", id)
                                    .with("events", input.count()),
                            Units.events(input.count()) + " added to the transaction " + id);
        });
    }

    @Command(name = "commit", description = "Commits a transaction.")
    static void commit(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/STREAM") StreamName stream,
            @Parameters(index = "1", paramLabel = "ID") UUID id)
            throws InterruptedException {
        connection.run(Subject.stream(stream), session -> {
            resume(session, stream, id).commit().blockingAwait();
            session.printer().done(row(stream, id, Transaction.Status.COMMITTED), "committed the transaction " + id);
        });
    }

    @Command(name = "abort", description = "Aborts a transaction, or all that an owner has prepared.")
    static void abort(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/STREAM") StreamName stream,
            @Parameters(index = "1", arity = "0..1", paramLabel = "ID") @Nullable UUID id,
            @Option(
                            names = "--owner",
                            paramLabel = "NAME",
                            description = "All that this owner has prepared and not committed. Their events are lost.")
                    @Nullable
                    String owner)
            throws InterruptedException {
        if ((id == null) == (owner == null)) {
            throw CommandException.badUsage("name either a transaction or an owner; headrace transaction list --open "
                    + stream + " shows both");
        }
        connection.run(Subject.stream(stream), session -> {
            if (id != null) {
                resume(session, stream, id).abort().blockingAwait();
                session.printer().done(row(stream, id, Transaction.Status.ABORTED), "aborted the transaction " + id);
            } else if (owner != null) {
                requireOwner(session, stream, owner);
                session.client().transactions(stream).abortAll(owner).blockingAwait();
                session.printer()
                        .done(
                                new OutputRow().with("stream", stream).with("owner", owner),
                                "aborted all transactions that " + owner + " had prepared");
            }
        });
    }

    /** Else a mistyped name, or that of a job whose tasks have names of their own, would seem to have ended its transactions. */
    private static void requireOwner(Session session, StreamName stream, String owner) {
        boolean hasAny = session.client()
                .transactions(stream)
                .open()
                .any(open -> open.owner().equals(Optional.of(owner)))
                .blockingGet();
        if (!hasAny) {
            requireStream(session, stream);
            throw CommandException.failed(owner + " has no prepared transactions in " + stream
                    + "; headrace transaction list --open " + stream + " shows the owners");
        }
    }

    /** For a stream that does not exist the server lists no transactions, and no error. */
    private static void requireStream(Session session, StreamName stream) {
        if (!session.administration().streamExists(stream).blockingGet()) {
            throw Advice.absent("stream", session.client(), Subject.stream(stream));
        }
    }

    @Command(name = "status", description = "Tells whether a transaction is open, and how it ended if not.")
    static void status(
            @Mixin ServerOptions connection,
            @Parameters(index = "0", paramLabel = "SCOPE/STREAM") StreamName stream,
            @Parameters(index = "1", paramLabel = "ID") UUID id)
            throws InterruptedException {
        connection.run(Subject.stream(stream), session -> {
            Transaction.Status status = resume(session, stream, id).status().blockingGet();
            session.printer().done(row(stream, id, status), status.name().toLowerCase(Locale.ROOT));
        });
    }

    @Command(name = "list", description = "Lists transactions that have ended, as far back as the server remembers.")
    static void list(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = "--open",
                            description =
                                    "Lists those that have not ended. Prepared ones have an owner, and wait for it as long"
                                            + " as it takes.")
                    boolean open)
            throws InterruptedException {
        connection.run(Subject.stream(stream), session -> {
            requireStream(session, stream);
            if (open) {
                session.printer()
                        .list(
                                session.client()
                                        .transactions(stream)
                                        .open()
                                        .map(TransactionCommands::row)
                                        .blockingIterable(),
                                "no transaction of " + stream + " is open");
                return;
            }
            List<OutputRow> rows =
                    session.administration().completedTransactions(stream).blockingGet().entrySet().stream()
                            .map(ended -> row(stream, ended.getKey(), ended.getValue()))
                            .toList();
            session.printer().list(rows, "no transaction of " + stream + " has ended that the server remembers");
        });
    }

    private static Transaction<RoutingKeys.Keyed> resume(Session session, StreamName stream, UUID id) {
        EventWriter<RoutingKeys.Keyed> writer = session.client().writer(stream, WriteCommand.events());
        return writer.resume(id).blockingGet();
    }

    private static OutputRow row(OpenTransaction open) {
        String status = open.isPrepared() ? "prepared" : open.status().name().toLowerCase(Locale.ROOT);
        return new OutputRow()
                .with("transaction", open.id())
                .with("status", status)
                .with("ageSeconds", open.age().toSeconds())
                .with("leaseSeconds", open.lease().map(Duration::toSeconds).orElse(null))
                .with("owner", open.owner().orElse(null))
                .with("number", open.isPrepared() ? open.number() : null);
    }

    private static OutputRow row(StreamName stream, UUID id, Transaction.Status status) {
        return new OutputRow()
                .with("stream", stream)
                .with("transaction", id)
                .with("status", status.name().toLowerCase(Locale.ROOT));
    }
}
