/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.StreamName;
import io.headrace.server.cli.session.CliHttpClient;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputRow;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** Implements the {@code headrace damage} commands. */
@Command(
        name = "damage",
        description = "Lists corrupt or missing data, and lets readers skip it.",
        mixinStandardHelpOptions = true,
        addMethodSubcommands = false)
final class DamageCommands {
    static final String ROUTES = "/v1/integrity";

    private DamageCommands() {}

    @Command(name = "list", description = "Lists the damaged ranges found by readers, the scrubber or headrace verify.")
    static void list(@Mixin ServerOptions connection) throws InterruptedException {
        List<String> failures = new ArrayList<>();
        connection
                .printer()
                .list(
                        rows(fetchAllRanges(connection.http(), failures)),
                        "no known damaged ranges; run headrace verify to check all data");
        failIfIncomplete(failures);
    }

    @Command(
            name = "skip",
            description = {
                "Lets readers skip known damaged ranges. They miss all events up to each resume offset. Nothing is deleted.",
                "Run headrace verify first, to find all damage. Groups of Pravega readers also need headrace reader-group skip-damage."
            })
    static void skip(
            @Mixin ServerOptions connection,
            @Parameters(arity = "0..1", paramLabel = "NAME", description = "SCOPE/STREAM, or a segment as listed.")
                    @Nullable
                    String name,
            @Option(
                            names = "--from",
                            paramLabel = "OFFSET",
                            description = "Skips only the range that starts at this offset.")
                    @Nullable
                    Long from,
            @Option(names = "--all", description = "Skips the damaged ranges of all streams.") boolean all,
            @Option(names = "--dry-run", description = "Lists the ranges without skipping them.") boolean dryRun)
            throws InterruptedException {
        if (all == (name != null) || (name != null && !name.contains("/"))) {
            throw CommandException.badUsage("specify either SCOPE/STREAM, a segment, or --all");
        }
        CliHttpClient http = connection.http();
        List<String> failures = new ArrayList<>();
        List<JsonObject> ranges = fetchAllRanges(http, failures).stream()
                .filter(range -> all || (range.getString("segment") + "/").startsWith(name + "/"))
                .filter(range -> from == null || from.equals(range.getLong("from")))
                .toList();
        if (ranges.isEmpty() && failures.isEmpty() && !all) {
            throw CommandException.failed("no known damaged range matches " + name + "; see headrace damage list");
        }
        for (JsonObject range : ranges) {
            if (!dryRun && !range.getBoolean("skipped")) {
                http.call(
                        ROUTES + "/skip",
                        new JsonObject()
                                .put("segment", range.getString("segment"))
                                .put("from", range.getLong("from"))
                                .put("to", range.getLong("to")));
                range.put("skipped", true);
            }
        }
        connection.printer().list(rows(ranges), "no known damaged ranges; run headrace verify to check all data");
        failIfIncomplete(failures);
    }

    @Command(
            name = "clear",
            description =
                    "Makes the ranges that headrace verify listed as invalid events readable again, as raw bytes.")
    static void clear(
            @Mixin ServerOptions connection,
            @Parameters(paramLabel = "SCOPE/STREAM", description = "The stream.") StreamName stream)
            throws InterruptedException {
        List<String> failures = new ArrayList<>();
        CliHttpClient http = connection.http();
        List<String> segments = fetchAllRanges(http, failures).stream()
                .map(range -> range.getString("segment"))
                .filter(name -> name.startsWith(stream + "/"))
                .distinct()
                .toList();
        for (String segment : segments) {
            http.call(ROUTES + "/clear", JsonObject.of("segment", segment));
        }
        failIfIncomplete(failures);
        connection
                .printer()
                .printResult(
                        new OutputRow().with("stream", stream.toString()).with("segments", segments.size()),
                        "Readers of " + stream
                                + " now receive its invalid events again, including any events of others inside them");
    }

    /**
     * Fetches the corrupt or missing ranges of all partitions. Adds a message to {@code failures} for each partition
     * that does not respond.
     */
    static List<JsonObject> fetchAllRanges(CliHttpClient http, List<String> failures) throws InterruptedException {
        List<JsonObject> ranges = new ArrayList<>();
        for (Object partition : http.call(ROUTES, null).getJsonArray("segments")) {
            try {
                ranges.addAll(fetchRanges(http, partition.toString()));
            } catch (CommandException e) {
                failures.add(partition + ": " + e.getMessage());
            }
        }
        return ranges;
    }

    static List<JsonObject> fetchRanges(CliHttpClient http, String partition) throws InterruptedException {
        return http.call(ROUTES + "/" + partition + "/damage", null).getJsonArray("ranges").stream()
                .map(JsonObject.class::cast)
                .toList();
    }

    static List<OutputRow> rows(List<JsonObject> ranges) {
        return ranges.stream()
                .map(range -> new OutputRow()
                        .with("segment", range.getString("segment"))
                        .with("from", range.getLong("from"))
                        .with("to", range.getLong("to"))
                        .with("resumeOffset", range.getLong("resumeOffset"))
                        .with("skipped", range.getBoolean("skipped"), range.getBoolean("skipped") ? "yes" : "no")
                        .with("cause", range.getString("cause")))
                .toList();
    }

    static void failIfIncomplete(List<String> failures) {
        if (!failures.isEmpty()) {
            throw CommandException.failed("not all partitions could be checked: " + String.join("; ", failures));
        }
    }
}
