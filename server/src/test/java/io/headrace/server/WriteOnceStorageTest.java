/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests a standalone server whose chunks refer to retained journal files. Restarts empty the caches. */
@Tag("long")
@SuppressWarnings("NullAway.Init") // Each test calls start, with its own settings.
final class WriteOnceStorageTest {
    private static final HttpClient HTTP = HttpClient.newHttpClient();

    /** Enough for a flush by reference, while two streams still fit into one journal file. */
    private static final int EVENTS = 12;

    @TempDir
    Path temporary;

    private StandaloneFiles files;
    private TestServer server;
    private StoreClient client;
    private boolean isRunning;
    private int writers;

    @BeforeEach
    void chooseDirectory() {
        files = new StandaloneFiles(temporary.resolve("data"));
    }

    @AfterEach
    void stop() throws IOException {
        if (isRunning) {
            isRunning = false;
            client.close();
            server.close();
        }
    }

    @Test
    void storesPlainMergedAndTruncatedDataByReference() throws Exception {
        start();
        MarkedSegment plain = write("s/plain");
        MarkedSegment merged = write("s/merged");
        MarkedSegment truncated = write("s/truncated");
        merged.commit(client, EVENTS);
        merged.append(client, EVENTS);
        truncated.truncate(client, MarkedSegment.EVENT_BYTES + 12_345);

        displaceJournalAndStop();

        assertOnlyInRetainedFiles(plain, merged, truncated);
        start();
        assertStored(plain, merged, truncated);
        run(0, "verify");
    }

    @Test
    void storesReloadedDataByReference() throws Exception {
        start();
        MarkedSegment old = write("s/old");
        stop();
        assertThat(old.filesIn(files.data())).as("not flushed yet").isNotEmpty().isSubsetOf(files.journal());

        start();
        displaceJournalAndStop();

        assertOnlyInRetainedFiles(old);
        start();
        assertStored(old);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reportsDamagedRetainedFileUntilItIsRestored(boolean isMissing) throws Exception {
        start();
        MarkedSegment first = write("s/first");
        MarkedSegment second = write("s/second");
        ReconnectingWriter unaffected = displaceJournalAndStop();
        Path file = first.filesIn(files.data()).get(0);
        byte[] backup = Files.readAllBytes(file);
        if (isMissing) {
            Files.delete(file);
        } else {
            byte[] corrupt = backup.clone();
            corrupt[first.positionIn(file)] ^= 1;
            corrupt[second.positionIn(file)] ^= 1;
            Files.write(file, corrupt);
        }

        start();
        // Remove the events that share the damaged file.
        unaffected.truncate(client, unaffected.acknowledged() / 2);
        String name = "@retained/files/" + file.getFileName();
        String cause = isMissing ? "is missing" : "is corrupt or truncated";
        assertThat(run(1, "read", first.stream())).contains("damaged data", first.stream(), name, cause);
        assertThat(run(1, "verify")).contains(first.stream(), second.stream(), name, cause);
        unaffected.assertStored(client);
        if (isMissing) {
            // This also waits for the startup scan, which must not find the restored file.
            assertThat(run(1, "compact")).contains("verification failed", first.stream(), name);
        } else {
            assertThat(run(1, "compact")).contains("compaction failed", name, "is corrupt");
            eventually(() -> health().contains("cleaning_blocked"));
            assertThat(file).exists();
        }

        Files.write(file, backup);
        assertStored(first, second);
        run(0, "verify");
        if (isMissing) {
            assertThat(run(1, "compact")).contains(name, "restart the server");
            stop();
            start();
        }
        run(0, "compact");
        assertThat(file).doesNotExist();
        eventually(() -> !health().contains("cleaning_blocked"));
        run(0, "verify");
    }

    @Test
    void freesNoRetainedFileWhileChunkIsMissing() throws Exception {
        start();
        MarkedSegment kept = write("s/kept");
        ReconnectingWriter deleted = displaceJournalAndStop();
        List<Path> released = files.released();
        Map<Path, Path> backups = new HashMap<>();
        for (Path marker : files.markers()) {
            String name = marker.getFileName().toString();
            Path chunk =
                    files.data().resolve("tier2").resolve(name.replace('+', '/').replace(".refs", ""));
            backups.put(chunk, Files.move(chunk, temporary.resolve(name)));
        }

        start();
        eventually(() -> health().contains("cleaning_blocked"));
        assertThat(health()).contains("is missing; restore it");
        assertThat(files.retained()).containsAll(released);

        for (Map.Entry<Path, Path> backup : backups.entrySet()) {
            Files.move(backup.getValue(), backup.getKey());
        }
        deleted.delete(client);
        eventually(
                () -> !health().contains("cleaning_blocked") && files.released().size() <= 1);
        assertStored(kept);
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 2})
    void compactionErasesDeletedStream(int concurrentWriters) throws Exception {
        start();
        MarkedSegment kept = write("s/kept");
        MarkedSegment erased = write("s/erased");
        // Spread the stream over a data file, a chunk, a retained file and the journal.
        run(0, "compact");
        erased.append(client, 1);
        run(0, "compact");
        erased.append(client, EVENTS);
        kept.append(client, EVENTS);
        displaceJournalAndStop();
        assertThat(erased.filesIn(files.data())).hasSizeGreaterThanOrEqualTo(3);
        start();
        erased.append(client, EVENTS);
        kept.append(client, EVENTS);

        List<ReconnectingWriter> busy =
                Stream.generate(() -> startWriter(5)).limit(concurrentWriters).toList();
        try {
            eventually(() -> busy.stream().allMatch(writer -> writer.acknowledged() > 0));
            run(0, "stream", "seal", erased.stream());
            run(0, "stream", "delete", erased.stream());
            assertThat(run(0, "compact")).contains("compacted");
        } finally {
            busy.forEach(ReconnectingWriter::stop);
        }
        stop();

        assertThat(erased.filesIn(files.data())).isEmpty();
        start();
        assertStored(kept);
        for (ReconnectingWriter writer : busy) {
            writer.assertStored(client);
        }
    }

    @Test
    void servesCopyWithoutHardLinksAndMovedStorage() throws Exception {
        start();
        MarkedSegment segment = write("s/copied");
        ReconnectingWriter linked = displaceJournalAndStop();
        Path original = files.data();
        files = new StandaloneFiles(DirectoryTrees.copy(original, temporary.resolve("copy")));
        DirectoryTrees.delete(original);

        start();
        segment.append(client, EVENTS);
        // The journal now reuses its copies of the files that had two links.
        displaceJournalAndStop();
        Path moved = DirectoryTrees.copy(files.data().resolve("tier2"), temporary.resolve("moved"));
        DirectoryTrees.delete(files.data().resolve("tier2"));

        start(Map.of("tier2", moved.toUri().toString()));
        assertStored(segment);
        linked.assertStored(client);
        run(0, "compact");
        assertThat(moved.resolve("@retained/files")).isEmptyDirectory();
        run(0, "verify");
    }

    @Test
    void restoresReferencedDataFromArchive() throws Exception {
        start();
        MarkedSegment segment = write("s/archived");
        displaceJournalAndStop();
        assertOnlyInRetainedFiles(segment);
        String archive = temporary.resolve("archive").toUri().toString();
        start();
        run(0, "mirror", "--from", server.controller().getAuthority(), "--to", archive, "s");
        stop();
        DirectoryTrees.delete(files.data());

        start();
        run(0, "mirror", "--from", archive, "--to", server.controller().getAuthority(), "s");
        assertStored(segment);
    }

    private void start() throws IOException {
        start(Map.of());
    }

    private void start(Map<String, String> overrides) throws IOException {
        // With a long delay, the size of a flush does not depend on the speed of the test.
        Map<String, String> settings = new HashMap<>(Map.of(
                "journal-mib", "64", "tier2-delay", "1h", "segments-partitions", "2", "streams-partitions", "1"));
        settings.putAll(overrides);
        server = TestServer.with(files.data(), settings);
        client = new StoreClient(storeAddress());
        isRunning = true;
    }

    private String storeAddress() {
        return "127.0.0.1:" + server.storePort();
    }

    private MarkedSegment write(String stream) throws IOException {
        run(0, "scope", "create", "--if-absent", "s");
        run(0, "stream", "create", stream, "--format", "values", "--segments", "1");
        MarkedSegment segment = new MarkedSegment(stream);
        segment.append(client, EVENTS);
        return segment;
    }

    private ReconnectingWriter startWriter(int pauseMillis) {
        String address = storeAddress();
        return new ReconnectingWriter(() -> address, writers++, 0, MarkedSegment.EVENT_BYTES, pauseMillis);
    }

    /** Writes to another segment until the journal has dropped all its current files, and returns the writer. */
    private ReconnectingWriter displaceJournalAndStop() throws Exception {
        List<Path> current = files.journal().stream()
                .filter(file -> file.toString().endsWith(".journal"))
                .toList();
        ReconnectingWriter writer = startWriter(1);
        try (writer) {
            eventually(() -> current.stream().noneMatch(Files::exists)
                    && files.released().size() > 2);
        }
        writer.join();
        stop();
        return writer;
    }

    private void assertOnlyInRetainedFiles(MarkedSegment... segments) throws IOException {
        for (MarkedSegment segment : segments) {
            assertThat(segment.filesIn(files.data()))
                    .as(segment.stream())
                    .isNotEmpty()
                    .isSubsetOf(files.released());
        }
    }

    private void assertStored(MarkedSegment... segments) throws IOException {
        for (MarkedSegment segment : segments) {
            segment.assertStored(client);
        }
    }

    private String health() throws Exception {
        HttpRequest request =
                HttpRequest.newBuilder(server.http().resolve("/health")).build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString()).body();
    }

    private String run(int exitCode, String... arguments) {
        return InProcessCli.run(server, temporary, exitCode, arguments);
    }
}
