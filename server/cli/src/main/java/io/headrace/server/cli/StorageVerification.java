/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.server.cli.session.CliHttpClient;
import io.headrace.server.cli.session.ServerOptions;
import io.headrace.server.cli.text.CommandException;
import io.headrace.server.cli.text.OutputFormat;
import io.headrace.server.cli.text.OutputPrinter;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.ProgressBar;
import io.headrace.server.settings.EnvVariables;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Verifies every partition over HTTP and collects the results for {@code headrace verify}. */
final class StorageVerification {
    private final CliHttpClient http;
    private final ProgressBar progress;
    private final List<JsonObject> ranges = new ArrayList<>();
    private final List<OutputRow> damagedFiles = new ArrayList<>();

    /** The first failure of each partition. */
    private final Map<String, String> failures = new TreeMap<>();

    private long totalBytes;
    private long intactBytes;
    private long damagedBytes;
    private long checkpointFiles;
    private long lostFiles;

    private StorageVerification(CliHttpClient http, ProgressBar progress) {
        this.http = http;
        this.progress = progress;
    }

    /** Verifies only checksums. */
    static StorageVerification run(ServerOptions connection) throws InterruptedException {
        return run(connection, null, false);
    }

    /**
     * @param namedStreams the streams whose events are checked besides those of records, or null to check no events
     * @param isStrict whether the named streams are searched for all nested events, instead of only records
     */
    static StorageVerification run(ServerOptions connection, @Nullable List<String> namedStreams, boolean isStrict)
            throws InterruptedException {
        OutputPrinter printer = connection.printer();
        boolean showProgress = printer.output() == OutputFormat.TABLE
                && connection.console().environment().containsKey(EnvVariables.PROGRESS);
        StorageVerification verification =
                new StorageVerification(connection.http(), new ProgressBar(connection.console(), 0, showProgress));
        JsonObject partitions = verification.http.call(DamageCommands.ROUTES, null);
        verification.forEach(partitions.getJsonArray("segments"), verification::measure);
        if (namedStreams != null && partitions.getBoolean("verifiesEvents", false)) {
            JsonObject selection = JsonObject.of("streams", new JsonArray(namedStreams), "strict", isStrict);
            // Transactions come first, so that none can escape by committing meanwhile.
            for (boolean isTransactions : List.of(true, false)) {
                selection.put("transactions", isTransactions);
                verification.forEach(
                        partitions.getJsonArray("segments"),
                        partition -> verification.verifyEvents(partition, selection));
            }
        } else if (namedStreams != null && !namedStreams.isEmpty()) {
            throw CommandException.failed("--events requires version 0.5 on all nodes; complete the upgrade");
        }
        verification.forEach(partitions.getJsonArray("segments"), verification::verifyChunks);
        verification.forEach(partitions.getJsonArray("segments"), verification::verifyCheckpoints);
        verification.forEach(partitions.getJsonArray("streams"), verification::verifyCheckpoints);
        verification.progress.clear();
        return verification;
    }

    private interface Check {
        void run(String partition) throws InterruptedException;
    }

    private void forEach(JsonArray partitions, Check check) throws InterruptedException {
        for (int i = 0; i < partitions.size(); i++) {
            String partition = partitions.getString(i);
            try {
                if (!failures.containsKey(partition)) {
                    check.run(partition);
                }
            } catch (CommandException e) {
                failures.put(partition, String.valueOf(e.getMessage()));
            }
        }
    }

    private JsonObject call(String partition, String subject, @Nullable JsonObject body) throws InterruptedException {
        progress.showBytes(intactBytes + damagedBytes, totalBytes, partition + ": " + subject);
        return http.call(DamageCommands.ROUTES + "/" + partition + "/" + subject, body);
    }

    private void measure(String partition) throws InterruptedException {
        totalBytes += call(partition, "damage", null).getLong("chunkBytes");
    }

    private void verifyEvents(String partition, JsonObject selection) throws InterruptedException {
        JsonObject position = JsonObject.of("segmentId", 0, "offset", 0);
        do {
            position = call(partition, "events", position.mergeIn(selection));
        } while (position.getLong("segmentId") != 0);
    }

    private void verifyChunks(String partition) throws InterruptedException {
        JsonObject step = new JsonObject();
        do {
            step = call(
                    partition,
                    "chunks",
                    new JsonObject()
                            .put("segmentId", step.getLong("segmentId", 0L))
                            .put("offset", step.getLong("offset", 0L)));
            intactBytes += step.getLong("intactBytes");
            damagedBytes += step.getLong("damagedBytes");
        } while (step.getLong("segmentId") != 0);
        ranges.addAll(DamageCommands.fetchRanges(http, partition));
    }

    private void verifyCheckpoints(String partition) throws InterruptedException {
        JsonObject run = new JsonObject().put("run", UUID.randomUUID().toString());
        JsonObject result;
        do {
            result = call(partition, "checkpoints", run);
        } while (!result.getBoolean("done"));
        checkpointFiles += result.getLong("files");
        lostFiles += result.getJsonArray("lost").size();
        for (String state : List.of("repaired", "lost")) {
            result.getJsonArray(state)
                    .forEach(file ->
                            damagedFiles.add(new OutputRow().with("file", file).with("state", state)));
        }
    }

    void print(OutputPrinter printer) {
        printer.show(new OutputRow()
                .withBytes("intactBytes", intactBytes)
                .withBytes("damagedBytes", Math.max(damagedBytes, listedBytes()))
                .with("checkpointFiles", checkpointFiles)
                .withJsonOnly("uncheckedPartitions", List.copyOf(failures.keySet()))
                .with("damagedRanges", DamageCommands.rows(ranges))
                .with("damagedCheckpointFiles", damagedFiles));
    }

    /** Includes invalid events, which have intact checksums. */
    private long listedBytes() {
        return ranges.stream()
                .mapToLong(range -> range.getLong("to") - range.getLong("from"))
                .sum();
    }

    /** @throws CommandException if a partition was not checked, or has damage that is neither repaired nor skipped */
    void requireIntact() {
        DamageCommands.failIfIncomplete(failures.entrySet().stream()
                .map(failure -> failure.getKey() + ": " + failure.getValue())
                .toList());
        // A partition lists a limited number of ranges.
        if (damagedBytes > listedBytes() || ranges.stream().anyMatch(range -> !range.getBoolean("skipped"))) {
            throw CommandException.failed(
                    "data is corrupt, missing or invalid; restore corrupt and missing files from a backup, or see headrace damage skip --help");
        }
        if (lostFiles > 0) {
            throw CommandException.failed(
                    "checkpoint files are lost; keep the server running until new checkpoints replace them");
        }
    }
}
