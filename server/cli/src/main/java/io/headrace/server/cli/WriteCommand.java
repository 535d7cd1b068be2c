/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.CommandSubject;
import io.headrace.server.cli.session.ErrorAdvisor;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import io.reactivex.rxjava3.core.Flowable;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.ExitCode;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements {@code headrace write}. */
@Command(
        name = "write",
        description = {
            "Writes each line of the given files or standard input as an event.",
            "Input is read as fast as events are acknowledged. Events with the same routing key"
                    + " stay in order; events without a key may go to any segment.",
            EventOptions.LINES_HELP
        })
final class WriteCommand implements Callable<Integer> {
    @Mixin
    private final ServerOptions connection = new ServerOptions();

    @Parameters(index = "0", paramLabel = "SCOPE/STREAM")
    private StreamName stream;

    @Parameters(
            index = "1..*",
            arity = "0..*",
            paramLabel = "FILE",
            description = "Input files; use - for standard input.")
    private @Nullable List<Path> files;

    @Mixin
    private final EventOptions options = new EventOptions();

    @Option(names = "--transaction", description = "Writes all events atomically in one transaction.")
    private boolean transaction;

    @Override
    public Integer call() throws InterruptedException {
        CommandSubject subject = CommandSubject.stream(stream);
        connection.run(subject, session -> {
            EventInput input = options.read(files, session.console());
            EventWriter<byte[]> writer = session.client().writer(stream, Serializers.bytes());
            Flowable<StreamRecord<byte[]>> records = input.flow().map(options.decorator(transaction));
            if (transaction) {
                writeAtomically(writer, records);
            } else {
                write(session, subject, writer, input, records);
            }
            if (input.count() == 0) {
                // No event was sent, so check explicitly that the stream exists.
                var unused =
                        session.client().administration().configuration(stream).blockingGet();
            }
            session.printer()
                    .printResult(
                            new OutputRow()
                                    .with("stream", stream)
                                    .with("events", input.count())
                                    .with("transaction", transaction),
                            Units.events(input.count()) + " written to " + stream);
        });
        return ExitCode.OK;
    }

    private static void writeAtomically(EventWriter<byte[]> writer, Flowable<StreamRecord<byte[]>> records) {
        try {
            writer.writeAtomically(records).blockingAwait();
        } catch (CommandException e) {
            throw CommandException.failed(e.getMessage() + "; nothing was written");
        }
    }

    private static void write(
            CommandSession session,
            CommandSubject subject,
            EventWriter<byte[]> writer,
            EventInput input,
            Flowable<StreamRecord<byte[]>> records) {

        try {
            writer.writeAll(records).blockingAwait();
        } catch (CommandException e) {
            throw CommandException.failed(e.getMessage() + "; " + Units.events(writer.durableCount())
                    + " already written to " + subject.name());
        } catch (IllegalArgumentException e) {
            // The stream's format rejected an event. The preceding ones may still be in flight.
            writer.close().blockingAwait();
            throw CommandException.failed(e.getMessage() + "; " + Units.events(writer.durableCount())
                    + " already written to " + subject.name());
        } catch (HeadraceException e) {
            if (writer.durableCount() == 0) {
                throw e;
            }
            throw CommandException.failed(ErrorAdvisor.translate(e, session.client(), subject)
                            .getMessage() + "; " + Units.events(writer.durableCount()) + " stored, "
                    + Units.count(input.count() - writer.durableCount()) + " in flight with unknown outcome");
        }
    }
}
