/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.BoundedFanOut;
import io.headrace.mirror.Mirror.Progress;
import io.headrace.mirror.MirrorBacklog;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.TargetRecovery;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Implements the {@code headrace mirror} commands. */
@Command(
        name = "mirror",
        description = "Continuously copies scopes from a Headrace or Pravega server until they are released on the"
                + " target.",
        addMethodSubcommands = false)
final class MirrorCommands implements Callable<Integer> {
    private static final long REPORT_INTERVAL_SECONDS = 5;

    @Mixin
    private final MirrorCommandOptions options = new MirrorCommandOptions();

    private MirrorCommands() {}

    /** Mirrors continuously until stopped. If the source or target is an archive, returns after one complete copy. */
    @Override
    public Integer call() throws InterruptedException {
        options.run(endpoints -> {
            try (MirrorRunner run =
                    new MirrorRunner(options.console(), endpoints, options.selection(), options.usesArchive())) {
                run.start();
                follow(run);
            }
        });
        return 0;
    }

    private void follow(MirrorRunner run) throws InterruptedException {
        long startNanos = System.nanoTime();
        var unused = run.awaitPass();
        double seconds = (System.nanoTime() - startNanos) / 1e9;
        String summary = String.join(", ", options.scopes) + " (" + Units.bytes(run.copied()) + " copied)";
        OutputRow result = new OutputRow()
                .with("scopes", String.join(",", options.scopes))
                .with("follows", !options.usesArchive())
                .withBytes("copied", run.copied())
                .with("seconds", seconds);
        String message = "target is in sync for " + summary;
        options.printer().printResult(result, options.usesArchive() ? message : message + "; following the source");
        while (!options.usesArchive()) {
            unused = run.awaitPass();
        }
    }

    @Command(name = "status", description = "Shows how far the target lags behind the source for each stream.")
    static void status(
            @Mixin MirrorCommandOptions options,
            @Option(
                            names = "--measure",
                            paramLabel = "TIME",
                            defaultValue = "1s",
                            description = "Sampling period for the copy rate. Default: 1s.")
                    Duration measure)
            throws InterruptedException {
        options.run(endpoints -> {
            List<MirrorBacklog> missing = endpoints.await(() -> backlogs(endpoints, options.scopes));
            if (missing.stream().anyMatch(backlog -> backlog.missingBytes() > 0)) {
                TimeUnit.MILLISECONDS.sleep(measure.toMillis());
            }
            List<OutputRow> rows = new ArrayList<>();
            for (MirrorBacklog backlog : missing) {
                long arrived = endpoints.await(() -> backlog.copiedBytes(endpoints.target()));
                rows.add(row(backlog, arrived * 1000.0 / Math.max(1, measure.toMillis())));
            }
            options.printer().list(rows, "the source has no streams in " + String.join(", ", options.scopes));
        });
    }

    /** Returns the backlogs of all user streams, sorted by stream name. */
    private static Future<List<MirrorBacklog>> backlogs(MirrorEndpoints endpoints, List<String> scopes) {
        List<MirrorBacklog> found = new ArrayList<>();
        return BoundedFanOut.forEach(
                        scopes,
                        scope -> endpoints
                                .source()
                                .scopeId(scope)
                                .compose(exists -> BoundedFanOut.forEachStream(
                                        endpoints.source(),
                                        scope,
                                        stream -> Names.isUserName(stream.name())
                                                ? MirrorBacklog.of(endpoints.source(), endpoints.target(), stream)
                                                        .map(found::add)
                                                        .mapEmpty()
                                                : Future.succeededFuture())))
                .map(done -> {
                    found.sort(
                            (a, b) -> a.stream().toString().compareTo(b.stream().toString()));
                    return found;
                });
    }

    private static OutputRow row(MirrorBacklog backlog, double bytesPerSecond) {
        long missing = backlog.missingBytes();
        Double seconds = missing == 0 ? Double.valueOf(0) : bytesPerSecond > 0 ? missing / bytesPerSecond : null;
        return new OutputRow()
                .with("stream", backlog.stream())
                .withBytes("missingBytes", missing)
                .with("behind", seconds, seconds == null ? "no progress" : Units.seconds(seconds));
    }

    @Command(
            name = "release",
            description = {
                "Opens the target for writes once the source's writers have stopped and all data is" + " copied.",
                "Stop the running mirror first; this command copies the remaining data. It can be"
                        + " cancelled until it reports that the target is released."
            })
    static void release(
            @Mixin MirrorCommandOptions options,
            @Option(
                            names = "--quiet",
                            paramLabel = "TIME",
                            defaultValue = "2s",
                            description = "Required period without writes to the source. Default: 2s.")
                    Duration quiet,
            @Option(
                            names = "--seal",
                            description = "Seals the source streams instead of waiting. This cannot be" + " undone.")
                    boolean seal,
            @Option(
                            names = "--source-lost",
                            description = "Releases the copied data without contacting the source. Use this"
                                    + " if the source is permanently lost or a release was interrupted.")
                    boolean sourceLost)
            throws InterruptedException {
        options.run(!sourceLost, endpoints -> {
            if (sourceLost) {
                endpoints
                        .await(() -> TargetRecovery.releaseAsIs(endpoints.target(), options.scopes))
                        .forEach(warning -> options.console().note("headrace: warning: " + warning));
            } else {
                try (MirrorRunner run = new MirrorRunner(options.console(), endpoints, options.selection(), true)) {
                    run.start();
                    if (seal) {
                        awaitSealed(run);
                    } else {
                        awaitQuiet(options.console(), run, quiet);
                    }
                    run.release();
                }
            }
            options.printer()
                    .printResult(
                            new OutputRow()
                                    .with("scopes", String.join(",", options.scopes))
                                    .with("released", true),
                            options.to + " now accepts writes to " + String.join(", ", options.scopes));
            // A regular release from a server has verified that the target has all events.
            if (sourceLost || options.usesArchive()) {
                options.targetServer().ifPresent(target -> reportCombinedStreams(target, options));
            }
        });
    }

    private static void reportCombinedStreams(ClientOptions target, MirrorCommandOptions options) {
        Consumer<Object> warn = warning -> options.console().note("headrace: warning: " + warning);
        try (HeadraceClient client = HeadraceClient.connect(target.withLoops(1))) {
            for (String scope : options.scopes) {
                try {
                    CombinedStreamVerifier.verify(client, scope, Map.of()).ifPresent(result -> {
                        result.differences().forEach(warn);
                        result.notes(scope).forEach(warn);
                    });
                } catch (HeadraceException e) {
                    warn.accept("cannot compare a combined stream with its sources: " + e.getMessage()
                            + "; run: headrace scope verify " + scope);
                }
            }
        }
    }

    /** Seals the source and waits for the final copy. Completes one pass before sealing to minimize writer downtime. */
    private static void awaitSealed(MirrorRunner run) throws InterruptedException {
        Progress progress = run.awaitPass();
        run.sealSource();
        while (!progress.isFinal()) {
            progress = run.awaitPass();
        }
    }

    private static void awaitQuiet(Console console, MirrorRunner run, Duration quiet) throws InterruptedException {
        long lastReportNanos = System.nanoTime();
        Progress progress = run.awaitPass();
        while (progress.idleTime().compareTo(quiet) < 0) {
            if (!progress.changed().isEmpty()
                    && System.nanoTime() - lastReportNanos > TimeUnit.SECONDS.toNanos(REPORT_INTERVAL_SECONDS)) {
                lastReportNanos = System.nanoTime();
                console.note("waiting for writes to the source to stop: " + String.join(", ", progress.changed())
                        + " (_RG streams are written by reader groups)");
            }
            progress = run.awaitPass();
        }
    }
}
