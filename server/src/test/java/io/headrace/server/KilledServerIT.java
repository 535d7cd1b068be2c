/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.TestTier;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Repeatedly kills a server under load. The journal is small, so its files are soon retained by long-term storage,
 * cleaned and reused. One segment keeps all its events, and shares files with segments that are truncated. Some segments
 * have compressible events, so that chunks contain references, compressed records or both. The soak tier runs 200 kills;
 * the report is written to {@code target/kills.md}.
 */
@Tag("long")
@Tag("scaled")
final class KilledServerIT {
    private static final int KILLS = Integer.getInteger("headrace.kills", TestTier.size(4, 200));
    private static final int WRITERS = 4;
    private static final int MORE_EVENTS = 100;
    private static final int KEPT_EVENTS = 500;
    private static final int EVENT_BYTES = 64 << 10;

    /** Small enough for truncation to delete chunks, but too large for chunks to be joined. */
    private static final long ROLLOVER_BYTES = 6 << 20;

    /** Interrupted compactions leave obsolete data behind, so one runs to completion at this interval. */
    private static final int KILLS_PER_COMPACTION = 8;

    /** The activity that a kill waits for. Kills cycle through these. */
    private enum Target {
        REFERENCES(500),
        CLEANING(100),
        RECYCLING(100),
        /** Kills at any time, and again during the startup scan that follows. */
        SCAN(1_000);

        final int maxDelayMillis;

        Target(int maxDelayMillis) {
            this.maxDelayMillis = maxDelayMillis;
        }
    }

    @TempDir
    Path temporary;

    private final HttpClient http = HttpClient.newHttpClient();
    private final Random random = new Random();
    private final List<ReconnectingWriter> writers = new ArrayList<>();
    private StandaloneFiles files;
    private ServerProcess server;
    private volatile ReadyLine addresses;
    private int startupKills;
    private long maxRetainedBytes;

    @BeforeEach
    void start() {
        files = new StandaloneFiles(temporary.resolve("data"));
        launch();
        addresses = server.awaitReady();
    }

    private void launch() {
        server = ServerProcess.standalone(temporary, files.data(), "--journal-mib", "64");
    }

    @AfterEach
    void tearDown() {
        writers.forEach(ReconnectingWriter::stop);
        server.close();
    }

    /** On each reconnect, the writers check the stored data against their acknowledgements. */
    @Test
    void keepsAcknowledgedEventsAcrossRepeatedKills() throws Exception {
        for (int i = 0; i < WRITERS; i++) {
            // The pauses bound the disk usage on a fast machine.
            writers.add(new ReconnectingWriter(
                    () -> addresses.store(), i, ROLLOVER_BYTES, EVENT_BYTES, i == 0 ? 5 : 1, compressibleEvents(i)));
        }
        awaitProgress(writers);
        long[] millis = new long[KILLS];
        for (int kill = 0; kill < KILLS; kill++) {
            prepareKill(kill);
            server.kill();
            maxRetainedBytes = Math.max(maxRetainedBytes, StandaloneFiles.bytes(files.retained()));
            if (target(kill) == Target.SCAN) {
                killDuringScan();
            }
            // Files are recycled only if they become entirely obsolete, which the untruncated segment prevents.
            boolean isMixed = target(kill + 1) != Target.RECYCLING;
            writers.get(0).setSuspended(!isMixed);
            long killed = System.nanoTime();
            launch();
            ReadyLine restarted = server.awaitReady();
            long checkNanos = checkRecentEvents(restarted, truncatedWriters().get(kill % (WRITERS - 1)));
            addresses = restarted;
            awaitProgress(isMixed ? writers : truncatedWriters());
            millis[kill] = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - killed - checkNanos);
        }
        for (ReconnectingWriter writer : writers) {
            writer.stop();
            writer.join();
        }
        try (StoreClient client = new StoreClient(addresses.store())) {
            for (ReconnectingWriter writer : writers) {
                writer.assertStored(client);
                writer.delete(client);
            }
        }
        // The kills must not have leaked any file.
        await(() -> files.released().isEmpty()
                && files.markers().isEmpty()
                && files.dataFiles().isEmpty()
                && StandaloneFiles.list(files.trash()).isEmpty());
        report(millis);
    }

    /** The untruncated segment alternates, starting with references. Two segments always keep retained files in use. */
    private static LongPredicate compressibleEvents(int writer) {
        return event -> writer == 1 || (writer == 0 && event / KEPT_EVENTS % 2 == 1);
    }

    /** Reads events that will be truncated before the final check, and returns the time taken in nanoseconds. */
    private static long checkRecentEvents(ReadyLine restarted, ReconnectingWriter writer) throws IOException {
        long start = System.nanoTime();
        try (StoreClient client = new StoreClient(restarted.store())) {
            writer.truncate(client, KEPT_EVENTS);
            writer.assertStored(client);
        }
        return System.nanoTime() - start;
    }

    private static Target target(int kill) {
        return Target.values()[kill % Target.values().length];
    }

    private List<ReconnectingWriter> truncatedWriters() {
        return writers.subList(1, WRITERS);
    }

    private void prepareKill(int kill) throws Exception {
        try (StoreClient client = new StoreClient(addresses.store())) {
            truncate(client);
            if ((kill + 1) % KILLS_PER_COMPACTION == 0) {
                await(() -> isCompacted(requestCompaction("complete")));
            }
            switch (target(kill)) {
                case REFERENCES -> {
                    List<Path> before = files.markers();
                    await(() -> !before.containsAll(files.markers()));
                }
                case CLEANING -> awaitCleaning();
                case RECYCLING -> awaitRecycling(client);
                case SCAN -> await(() -> !files.released().isEmpty());
            }
        }
        TimeUnit.MILLISECONDS.sleep(random.nextInt(target(kill).maxDelayMillis));
    }

    private void truncate(StoreClient client) throws IOException {
        for (ReconnectingWriter writer : truncatedWriters()) {
            writer.truncate(client, KEPT_EVENTS);
        }
    }

    private void awaitCleaning() throws IOException {
        List<Path> filled = files.dataFiles().stream()
                .filter(file -> file.toFile().length() > 0)
                .toList();
        var unused = requestCompaction("interrupted");
        await(() -> files.dataFiles().stream().anyMatch(file -> file.toFile().length() > 0 && !filled.contains(file)));
    }

    private void awaitRecycling(StoreClient client) throws IOException {
        try (RecyclingDetector detector = new RecyclingDetector(files)) {
            await(() -> {
                truncate(client);
                return detector.poll();
            });
        }
    }

    /** The cleaner empties the trash between the steps of its scan, so a file in it reveals when the scan has begun. */
    private void killDuringScan() throws Exception {
        Files.createFile(files.trash().resolve(UUID.randomUUID().toString()));
        List<Path> trash = StandaloneFiles.list(files.trash());
        launch();
        // The scan is too short for the usual polling interval.
        while (trash.stream().allMatch(Files::exists)) {
            assertAlive();
            TimeUnit.MILLISECONDS.sleep(1);
        }
        server.kill();
        startupKills++;
    }

    private CompletableFuture<HttpResponse<String>> requestCompaction(String run) {
        HttpRequest request = HttpRequest.newBuilder(
                        URI.create("http://" + addresses.http() + "/v1/integrity/compaction"))
                .version(HttpClient.Version.HTTP_1_1)
                .header("Content-Type", "application/json")
                .POST(HttpRequest.BodyPublishers.ofString(
                        new JsonObject().put("run", run).encode()))
                .build();
        return http.sendAsync(request, HttpResponse.BodyHandlers.ofString());
    }

    private static boolean isCompacted(CompletableFuture<HttpResponse<String>> response) {
        JsonObject status = new JsonObject(response.join().body());
        assertThat(status.getString("error")).isNull();
        return status.getBoolean("done");
    }

    private void awaitProgress(List<ReconnectingWriter> active) {
        long[] before =
                active.stream().mapToLong(ReconnectingWriter::acknowledged).toArray();
        await(() -> IntStream.range(0, before.length)
                .allMatch(i -> active.get(i).acknowledged() >= before[i] + MORE_EVENTS));
    }

    private void await(Callable<Boolean> condition) {
        eventually(server, () -> {
            assertAlive();
            return condition.call();
        });
    }

    private void assertAlive() {
        assertThat(server.isAlive()).as(server::toString).isTrue();
    }

    private void report(long[] millis) throws Exception {
        Arrays.sort(millis);
        long events = 0;
        for (ReconnectingWriter writer : writers) {
            events += writer.acknowledged();
        }
        Files.writeString(Path.of("target/kills.md"), """
                # Crash recovery under load

                %d kills under load and %d during the startup scan; %,d events of 64 KiB were acknowledged, and none were lost.
                Time from a kill until each active writer had %d more events acknowledged: %d ms (median), %d ms (maximum).
                Retained files took at most %,d MiB at a kill, and were freed after the segments had been deleted.
                """.formatted(
                        KILLS,
                        startupKills,
                        events,
                        MORE_EVENTS,
                        millis[KILLS / 2],
                        millis[KILLS - 1],
                        maxRetainedBytes >> 20));
    }
}
