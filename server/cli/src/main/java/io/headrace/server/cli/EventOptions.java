/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.RoutingKeyOptions;
import io.reactivex.rxjava3.functions.Function;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options that control how input is split into events and how routing keys are extracted. */
final class EventOptions {
    /** Shared help text about line handling. */
    static final String LINES_HELP =
            "Line terminators (\\n or \\r\\n) and a byte order mark at the start of a file are removed."
                    + " A blank line becomes an empty event, or is skipped if a routing key option is set.";

    @Mixin
    RoutingKeyOptions keys = new RoutingKeyOptions();

    @Option(
            names = "--whole-files",
            description =
                    "Writes each file unmodified as a single event (at most 8 MiB) instead of one event per" + " line.")
    boolean wholeFiles;

    @Option(
            names = "--header",
            paramLabel = "NAME=VALUE",
            description = "Adds a header to every event. Requires a stream with the format records. May be repeated.")
    String @Nullable [] headers;

    /**
     * Returns a function that adds the given headers to an event.
     *
     * @param isTransaction without a key option, the events of a transaction share the empty key and therefore stay in order
     */
    Function<StreamRecord<byte[]>, StreamRecord<byte[]>> decorator(boolean isTransaction) {
        List<Header> added = headers == null
                ? List.of()
                : Arrays.stream(headers).map(EventOptions::parseHeader).toList();
        return record -> {
            StreamRecord<byte[]> result = isTransaction && !keys.isConfigured() ? record.withKey("") : record;
            for (Header header : added) {
                result = result.withHeader(header);
            }
            return result;
        };
    }

    private static Header parseHeader(String text) {
        int equals = text.indexOf('=');
        if (equals < 1) {
            throw CommandException.badUsage("--header must have the form NAME=VALUE, got \"" + text + "\"");
        }
        return Header.of(text.substring(0, equals), text.substring(equals + 1));
    }

    /** Returns the events in the given files, or in standard input if no files are given. */
    EventInput read(@Nullable List<Path> files, Console console) {
        return new EventInput(files == null ? List.of() : files, console.in(), keys, wholeFiles);
    }
}
