/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamName;
import io.headrace.client.admin.DeadLetterStream;
import io.headrace.client.admin.DeadLetterStream.ReplayResult;
import io.headrace.client.admin.ReplayOptions;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace dead-letter} commands. */
@Command(
        name = "dead-letter",
        description = "Lists and replays events that consumers could not process.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class DeadLetterCommands {
    private static final int MAX_CELL_LENGTH = 100;

    private DeadLetterCommands() {}

    @Command(
            name = "list",
            description = {
                "Lists the dead letters in a stream that have not been replayed.",
                "Use --output json for complete errors, and headrace read for the values."
            })
    static void list(@Mixin ServerOptions connection, @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream)
            throws InterruptedException {
        connection.run(
                CommandSubject.stream(stream),
                session -> session.printer()
                        .list(
                                session.client()
                                        .deadLetters(stream)
                                        .pending()
                                        .map(DeadLetterCommands::row)
                                        .blockingIterable(),
                                "no pending dead letters in " + stream));
    }

    private static OutputRow row(Event<byte[]> event) {
        Optional<DeadLetter> letter = DeadLetter.of(event);
        OutputRow row = new OutputRow().with("pointer", event.pointer().toString());
        addText(row, "time", letter.map(found -> found.time().toString()));
        addText(row, "origin", letter.map(found -> found.origin().toString()));
        addText(row, "group", letter.map(DeadLetter::group));
        addText(row, "key", event.key());
        row.with("attempts", letter.map(DeadLetter::attempts).orElse(null));
        return row.with(
                "error",
                letter.map(DeadLetter::error).orElse(null),
                letter.map(found -> cell(found.error())).orElse("(not a dead letter)"));
    }

    private static void addText(OutputRow row, String name, Optional<String> text) {
        row.with(name, text.orElse(null), text.map(DeadLetterCommands::cell).orElse("-"));
    }

    /** Headers are untrusted, and must not control the terminal. */
    private static String cell(String text) {
        String line = text.replaceAll("\\p{Cc}", " ");
        return line.length() <= MAX_CELL_LENGTH ? line : line.substring(0, MAX_CELL_LENGTH) + "...";
    }

    @Command(
            name = "replay",
            description = {
                "Delivers the pending dead letters again to the reader groups that failed.",
                "The streams that they came from do not change. Progress is stored in the reader group"
                        + " STREAM-replay-0, so the next replay continues where this one stops."
            })
    static void replay(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Option(names = "--to", paramLabel = "SCOPE/STREAM", description = "Stream to write to instead.") @Nullable
                    StreamName target,
            @Option(names = "--limit", paramLabel = "N", description = "Stops after this many events.") @Nullable
                    Long limit,
            @Option(names = "--letter", paramLabel = "POINTER", description = "Replays only this letter.") @Nullable
                    String letter,
            @Option(names = "--skip-invalid", description = "Passes over events that are not dead letters.")
                    boolean skipInvalid)
            throws InterruptedException {
        ReplayOptions options = ReplayOptions.defaults()
                .withLimit(limit == null ? Long.MAX_VALUE : limit)
                .withSkipInvalid(skipInvalid);
        connection.run(target == null && letter == null ? CommandSubject.stream(stream) : null, session -> {
            DeadLetterStream letters = session.client().deadLetters(stream);
            ReplayOptions targeted = target == null ? options : options.withTarget(target);
            ReplayResult result = (letter == null
                            ? letters.replay(targeted)
                            : letters.replay(EventPointer.parse(letter), targeted))
                    .blockingGet();
            session.printer()
                    .printResult(
                            new OutputRow()
                                    .with("replayed", result.replayed())
                                    .with("skipped", result.skipped())
                                    .with("isComplete", result.isComplete()),
                            "replayed " + Units.events(result.replayed()) + " from " + stream
                                    + (result.skipped() == 0 ? "" : " and skipped " + Units.count(result.skipped()))
                                    + (result.isComplete() ? "" : "; stopped at the limit"));
        });
    }

    @Command(name = "discard", description = "Excludes a dead letter from listings and replays.")
    static void discard(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM") StreamName stream,
            @Parameters(paramLabel = "POINTER", description = "The letter's pointer, as shown by list.") String letter)
            throws InterruptedException {
        connection.run(null, session -> {
            session.client()
                    .deadLetters(stream)
                    .discard(EventPointer.parse(letter))
                    .blockingAwait();
            session.printer().printResult(new OutputRow().with("discarded", letter), "discarded " + letter);
        });
    }
}
