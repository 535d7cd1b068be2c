/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ConflictException;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.Backlog;
import io.headrace.mirror.Ends;
import io.headrace.mirror.InParts;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.Mirror.Progress;
import io.headrace.server.cli.text.Console;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.TimeUnit;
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
    private static final long SAYS_SECONDS = 5;

    @Mixin
    private final MirrorPlaces places = new MirrorPlaces();

    private MirrorCommands() {}

    /** Mirrors continuously until stopped. If the source or target is an archive, returns after one complete copy. */
    @Override
    public Integer call() throws InterruptedException {
        places.run(ends -> {
            try (MirrorRun run = new MirrorRun(places.console(), ends, places.scopes, false, places.isWithArchive())) {
                run.start();
                follow(run);
            }
        });
        return 0;
    }

    private void follow(MirrorRun run) throws InterruptedException {
        long began = System.nanoTime();
        var unused = run.next();
        double seconds = (System.nanoTime() - began) / 1e9;
        String what = String.join(", ", places.scopes) + " (" + Units.bytes(run.copied()) + " copied)";
        OutputRow facts = new OutputRow()
                .with("scopes", String.join(",", places.scopes))
                .with("follows", !places.isWithArchive())
                .withBytes("copied", run.copied())
                .with("seconds", seconds);
        String sentence = "target is in sync for " + what;
        places.printer().done(facts, places.isWithArchive() ? sentence : sentence + "; following the source");
        while (!places.isWithArchive()) {
            unused = run.next();
        }
    }

    @Command(name = "status", description = "Shows how far the target lags behind the source for each stream.")
    static void status(
            @Mixin MirrorPlaces places,
            @Option(
                            names = "--measure",
                            paramLabel = "TIME",
                            defaultValue = "1s",
                            description = "Sampling period for the copy rate. Default: 1s.")
                    Duration measure)
            throws InterruptedException {
        places.run(ends -> {
            List<Backlog> missing = ends.await(() -> backlogs(ends, places.scopes));
            if (missing.stream().anyMatch(backlog -> backlog.missing() > 0)) {
                TimeUnit.MILLISECONDS.sleep(measure.toMillis());
            }
            List<OutputRow> rows = new ArrayList<>();
            for (Backlog backlog : missing) {
                long arrived = ends.await(() -> backlog.arrived(ends.target()));
                rows.add(row(backlog, arrived * 1000.0 / Math.max(1, measure.toMillis())));
            }
            places.printer().list(rows, "the source has no streams in " + String.join(", ", places.scopes));
        });
    }

    /** Returns the backlogs of all user streams, sorted by stream name. */
    private static Future<List<Backlog>> backlogs(Ends ends, List<String> scopes) {
        List<Backlog> found = new ArrayList<>();
        return InParts.each(scopes, scope -> ends.source()
                        .streams(scope)
                        .compose(names -> InParts.each(
                                names.stream().filter(Names::isUserName).toList(),
                                name -> Backlog.of(ends.source(), ends.target(), new StreamName(scope, name))
                                        .map(backlog -> {
                                            found.add(backlog);
                                            return null;
                                        }))))
                .map(done -> {
                    found.sort(
                            (a, b) -> a.stream().toString().compareTo(b.stream().toString()));
                    return found;
                });
    }

    private static OutputRow row(Backlog backlog, double bytesPerSecond) {
        long missing = backlog.missing();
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
            @Mixin MirrorPlaces places,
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
        places.run(ends -> {
            if (sourceLost) {
                int streams = ends.await(() -> Mirror.releaseAsIs(ends.target(), places.scopes))
                        .size();
                if (streams == 0) {
                    throw new ConflictException("the target has no streams from this mirror in "
                            + String.join(", ", places.scopes) + "; they may already have been released");
                }
            } else {
                try (MirrorRun run = new MirrorRun(places.console(), ends, places.scopes, seal, true)) {
                    run.start();
                    if (seal) {
                        awaitSealed(run);
                    } else {
                        awaitQuiet(places.console(), run, quiet);
                    }
                    run.release();
                }
            }
            places.printer()
                    .done(
                            new OutputRow()
                                    .with("scopes", String.join(",", places.scopes))
                                    .with("released", true),
                            places.to + " now accepts writes to " + String.join(", ", places.scopes));
        });
    }

    /** Seals the source and waits for the final copy. Completes one pass before sealing to minimize writer downtime. */
    private static void awaitSealed(MirrorRun run) throws InterruptedException {
        Progress progress = run.next();
        run.sealSource();
        while (!progress.isFinal()) {
            progress = run.next();
        }
    }

    private static void awaitQuiet(Console console, MirrorRun run, Duration quiet) throws InterruptedException {
        long said = System.nanoTime();
        Progress progress = run.next();
        while (progress.quietFor().compareTo(quiet) < 0) {
            if (!progress.changed().isEmpty() && System.nanoTime() - said > TimeUnit.SECONDS.toNanos(SAYS_SECONDS)) {
                said = System.nanoTime();
                console.note("waiting for writes to the source to stop: " + String.join(", ", progress.changed())
                        + " (_RG streams are written by reader groups)");
            }
            progress = run.next();
        }
    }
}
