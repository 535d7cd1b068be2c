/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.client.spi.admin.ManualScaler;
import io.headrace.codecs.name.NameRange;
import io.headrace.codecs.name.Names;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ErrorAdvisor;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Duration;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace stream} commands. */
@Command(
        name = "stream",
        description = "Creates, describes, updates and deletes streams.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class StreamCommands {
    private StreamCommands() {}

    @Command(name = "create", description = "Creates a stream, by default with one segment.")
    static void create(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Mixin StreamConfigOptions settings,
            @Option(names = "--if-absent", description = "Does nothing if the stream already exists.") boolean ifAbsent)
            throws InterruptedException {
        if (!Names.isUserName(stream.name())) {
            throw CommandException.badUsage(
                    "invalid stream name \"" + stream.name() + "\": " + Names.describeRule(Names.MAX_USER_NAME));
        }
        StreamConfiguration configuration = settings.applyTo(StreamConfiguration.fixed(1));
        connection.run(CommandSubject.stream(stream), session -> {
            boolean created =
                    session.administration().createStream(stream, configuration).blockingGet();
            if (!created && !ifAbsent) {
                throw CommandException.failed("stream " + stream
                        + " already exists; use --if-absent to ignore this, or headrace stream update to"
                        + " change it");
            }
            session.printer()
                    .printResult(
                            new OutputRow().with("stream", stream).with("created", created),
                            created ? "created stream " + stream : "stream " + stream + " already exists");
        });
    }

    @Command(name = "list", description = "Lists the streams in a scope.")
    static void list(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE") String scope,
            @Option(names = "--tag", paramLabel = "TAG", description = "Lists only streams with this tag.") @Nullable
                    String tag,
            @Option(
                            names = "--prefix",
                            paramLabel = "TEXT",
                            defaultValue = "",
                            description = "Lists only streams whose names start with this text.")
                    String prefix,
            @Option(
                            names = {"-a", "--all"},
                            description = "Includes system streams.")
                    boolean all)
            throws InterruptedException {
        connection.run(CommandSubject.scope(scope), session -> {
            NameRange range = all ? new NameRange(prefix, true) : NameRange.of(prefix);
            Flowable<StreamName> streams;
            if (tag != null) {
                streams = session.administration().streamsWithTag(scope, tag);
            } else if (range.equals(NameRange.ALL)) {
                streams = session.administration().streams(scope);
            } else {
                streams = session.administration().streamsWithPrefix(scope, prefix);
            }
            session.printer()
                    .list(
                            streams.filter(stream -> range.contains(stream.name()))
                                    .map(stream -> new OutputRow().with("stream", stream))
                                    .blockingIterable(),
                            "no matching streams; create one with: headrace stream create " + scope + "/NAME");
        });
    }

    @Command(name = "describe", description = "Shows a stream's settings, segments, size and write rate.")
    static void describe(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = "--measure",
                            paramLabel = "TIME",
                            defaultValue = "1s",
                            description = "Sampling period for the write rate; 0s skips the measurement. Default: 1s.")
                    Duration measure)
            throws InterruptedException {
        connection.run(
                CommandSubject.stream(stream),
                session -> session.printer().show(StreamDescription.of(session.client(), stream, measure)));
    }

    @Command(name = "update", description = "Updates stream settings. Omitted settings remain unchanged.")
    static void update(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Mixin StreamConfigOptions settings)
            throws InterruptedException {
        if (settings.isEmpty()) {
            throw CommandException.badUsage(
                    "specify at least one setting, such as --retention 7d; see headrace stream update" + " --help");
        }
        connection.run(CommandSubject.stream(stream), session -> {
            StreamConfiguration before =
                    session.administration().configuration(stream).blockingGet();
            StreamConfiguration next = settings.applyTo(before);
            if (next.format() != before.format()) {
                throw CommandException.failed("the format of stream " + stream
                        + " cannot be changed; create a new stream with --format instead");
            }
            session.administration().updateStream(stream, next).blockingAwait();
            session.printer()
                    .printResult(
                            new OutputRow()
                                    .with("stream", stream)
                                    .with("scaling", StreamConfigOptions.format(next.scaling()))
                                    .with("retention", StreamConfigOptions.format(next.retention())),
                            "updated stream " + stream);
        });
    }

    @Command(
            name = "scale",
            description = "Replaces the current segments with new ones that cover equal key ranges, without"
                    + " interrupting writers or readers.")
    static void scale(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(names = "--segments", required = true, paramLabel = "N", description = "New number of segments.")
                    int segments)
            throws InterruptedException {
        connection.run(CommandSubject.stream(stream), session -> {
            try {
                ManualScaler.scale(session.administration(), stream, segments).blockingAwait();
            } catch (IllegalArgumentException e) {
                throw CommandException.badUsage(
                        e.getMessage() + "; run: headrace stream update " + stream + " --min-segments " + segments);
            } catch (ConflictException e) {
                throw CommandException.failed(e.getMessage() + "; auto-scaling may be in progress, retry shortly");
            }
            session.printer()
                    .printResult(
                            new OutputRow().with("stream", stream).with("segments", segments),
                            "scaled stream " + stream + " to " + segments + " segments");
        });
    }

    @Command(
            name = "scaling",
            description = "Shows the load of an auto-scaling stream and the reasons for its scaling decisions.")
    static void scaling(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream) {
        connection
                .printer()
                .show(ScalingDescription.of(connection
                        .http()
                        .get("/v1/scopes/" + stream.scope() + "/streams/" + stream.name() + "/scaling")));
    }

    @Command(name = "truncate", description = "Deletes all data before a position.")
    static void truncate(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = "--before",
                            required = true,
                            paramLabel = "POSITION",
                            description = "Truncation point: latest, time:INSTANT (server receive time), cut:CUT or"
                                    + " position:POSITION.")
                    String before)
            throws InterruptedException {
        connection.run(CommandSubject.stream(stream), session -> {
            StreamCut cut = cut(session, stream, before);
            session.administration().truncate(cut).blockingAwait();
            // Time lookups are approximate for old data, so some earlier events may remain.
            Instant oldest = session.client()
                    .reader(stream, Serializers.bytes())
                    .from(ReadFrom.cut(cut))
                    .oldest()
                    .blockingGet();
            session.printer()
                    .printResult(
                            new OutputRow()
                                    .with("stream", stream)
                                    .with("begins", ReadPositionFormat.format(cut))
                                    .with("oldest", oldest),
                            "truncated stream " + stream + " at " + before + "; "
                                    + (oldest == null
                                            ? "the stream is now empty"
                                            : "the oldest remaining event was received at " + oldest));
        });
    }

    @Command(name = "cut", description = "Resolves a position to a fixed stream cut and prints it.")
    static void cut(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = "--at",
                            defaultValue = "latest",
                            paramLabel = "POSITION",
                            description =
                                    "earliest, latest, time:INSTANT, cut:CUT or position:POSITION. Default: latest.")
                    String at)
            throws InterruptedException {
        connection.run(CommandSubject.stream(stream), session -> {
            String cut = ReadPositionFormat.format(cut(session, stream, at));
            session.printer().printResult(new OutputRow().with("stream", stream).with("cut", cut), cut);
        });
    }

    private static StreamCut cut(CommandSession session, StreamName stream, String position) {
        return session.client()
                .reader(stream, Serializers.bytes())
                .from(ReadPositionFormat.parse(stream, position))
                .start()
                .blockingGet();
    }

    @Command(name = "seal", description = "Seals a stream, making it permanently read-only.")
    static void seal(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = {"-f", "--force"},
                            description = "Aborts prepared transactions and discards their events.")
                    boolean force)
            throws InterruptedException {
        connection.run(CommandSubject.stream(stream), session -> {
            if (force) {
                StreamTransactions transactions = session.client().transactions(stream);
                transactions
                        .open()
                        .filter(OpenTransaction::isPrepared)
                        .concatMapCompletable(prepared -> transactions.abort(prepared.id()))
                        .blockingAwait();
            }
            session.administration().sealStream(stream).blockingAwait();
            session.printer()
                    .printResult(
                            new OutputRow().with("stream", stream).with("sealed", true), "sealed stream " + stream);
        });
    }

    @Command(name = "delete", description = "Deletes a sealed stream.")
    static void delete(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(
                            names = {"-f", "--force"},
                            description = "Seals the stream first.")
                    boolean force)
            throws InterruptedException {
        CommandSubject subject = CommandSubject.stream(stream);
        connection.run(subject, session -> {
            if (force) {
                session.administration().sealStream(stream).blockingAwait();
            }
            try {
                if (!session.administration().deleteStream(stream).blockingGet()) {
                    throw ErrorAdvisor.missingResource("stream", session.client(), subject);
                }
            } catch (ConflictException e) {
                throw CommandException.failed(e.getMessage() + "; run headrace stream seal " + stream
                        + " first, or use: headrace stream delete --force " + stream);
            }
            session.printer()
                    .printResult(
                            new OutputRow().with("stream", stream).with("deleted", true), "deleted stream " + stream);
        });
    }
}
