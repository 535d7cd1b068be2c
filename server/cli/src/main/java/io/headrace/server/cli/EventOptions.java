/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.EventInput;
import io.headrace.server.cli.text.RoutingKeyOptions;
import java.nio.file.Path;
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

    /** Returns the events in the given files, or in standard input if no files are given. */
    EventInput read(@Nullable List<Path> files, Console console) {
        return new EventInput(files == null ? List.of() : files, console.in(), keys, wholeFiles);
    }
}
