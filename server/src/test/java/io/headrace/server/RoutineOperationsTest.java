/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.client.Transaction;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.testkit.runner.Prerequisites;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the documented commands for backing up and compacting a standalone server, each of them twice. */
@Tag("long")
final class RoutineOperationsTest {
    private static final Pattern BACKUP_COMMANDS = Pattern.compile("\\$ (rsync .*)\n\\$ headrace (\\S+) backup\n");

    /** Enough for a flush by reference. */
    private static final int EVENTS = 12;

    private static final int MARKER_LENGTH = 24;

    /** RocksDB omits a key's common prefix, and compression may cut into either end of a marker. */
    private static final int MARKER_MARGIN = 6;

    @TempDir
    Path temporary;

    private final Random random = new Random(1);
    private Path data;
    private Path backup;

    @BeforeEach
    void chooseDirectories() {
        data = temporary.resolve("data");
        backup = temporary.resolve("backup");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void restoresRepeatedBackup(boolean keepsSurplusFiles) throws Exception {
        Prerequisites.requireProgram(
                new ProcessBuilder("sh", "-c", "command -v rsync").start().waitFor() == 0, "rsync is not installed");
        Matcher documented = BACKUP_COMMANDS.matcher(Files.readString(Path.of("../docs/operations/administration.md")));
        assertThat(documented.find()).isTrue();
        String copy = keepsSurplusFiles ? documented.group(1).replace(" --delete", "") : documented.group(1);
        MarkedSegment kept = new MarkedSegment("s/kept");
        MarkedSegment deleted = new MarkedSegment("s/deleted");
        try (TestServer server = TestServer.in(data)) {
            create(server, deleted);
            create(server, kept);
            run(server, "stream", "create", "s/small", "--format", "values");
            run(
                    server,
                    "write",
                    "s/small",
                    Files.writeString(temporary.resolve("event"), "inline").toString());
            run(server, "compact");
            append(server, kept);
            append(server, deleted);
            eventually(() -> !new StandaloneFiles(data).retained().isEmpty());
        }
        shell(copy);
        run(0, documented.group(2), backup.toString());

        try (TestServer server = TestServer.in(data)) {
            run(server, "stream", "seal", deleted.stream());
            run(server, "stream", "delete", deleted.stream());
            // This replaces files in every directory.
            run(server, "compact");
            append(server, kept);
        }
        moveOutdatedCopiesToSameSecond();
        shell(copy);
        for (String directory : List.of(
                "journal",
                "journal/claim",
                "chunks",
                "rows",
                "tier2",
                "tier2/@retained/files",
                "tier2/@retained/chunks")) {
            assertThat(DirectoryTrees.files(backup.resolve(directory)).size()
                            > DirectoryTrees.files(data.resolve(directory)).size())
                    .as("surplus files in %s", directory)
                    .isEqualTo(keepsSurplusFiles);
        }
        Map<Path, String> before = fingerprints(temporary);
        assertThat(run(0, documented.group(2), backup.toString())).contains("can be restored");
        assertThat(fingerprints(temporary)).isEqualTo(before);

        try (TestServer restored = TestServer.in(backup);
                StoreClient client = connect(restored)) {
            append(restored, kept);
            run(restored, "compact");
            kept.assertStored(client);
            assertThat(InProcessCli.run(restored, temporary, 0, "read", "s/small"))
                    .contains("inline");
        }
        assertThat(deleted.filesIn(backup)).isEmpty();
    }

    @Test
    void reportsEveryDamagedPartOfBackup() throws Exception {
        Path storage = temporary.resolve("storage");
        Map<String, String> external = Map.of("tier2", storage.toUri().toString());
        String[] verify = {
            "verify-backup", data.toString(), "--tier2", storage.toUri().toString()
        };
        MarkedSegment tiered = new MarkedSegment("s/tiered");
        MarkedSegment recent = new MarkedSegment("s/recent");
        try (TestServer server = TestServer.with(data, external)) {
            create(server, tiered);
            run(server, "compact");
            create(server, recent);
            assertThat(run(1, verify)).contains("in use");
        }
        run(0, verify);
        assertThat(run(1, "verify-backup", data.toString())).contains("--tier2");
        assertThat(run(1, "verify-backup", backup.toString())).contains("not the data directory");

        Path chunk = tiered.filesIn(storage).get(0);
        assertDamageIsReported(chunk, tiered.positionIn(chunk), tiered.stream(), verify);
        Path journal = recent.filesIn(data.resolve("journal")).get(0);
        assertDamageIsReported(journal, recent.positionIn(journal), "journal", verify);
        Path manifest = DirectoryTrees.files(data.resolve("chunks")).stream()
                .filter(file -> file.toString().endsWith(".manifest"))
                .findFirst()
                .orElseThrow();
        assertDamageIsReported(manifest, 0, manifest.getFileName().toString(), verify);

        // The original moves on, so its storage no longer matches the copy.
        DirectoryTrees.copy(data, backup);
        TestServer.with(data, external).close();
        verify[1] = backup.toString();
        Map<Path, String> before = fingerprints(temporary);
        assertThat(run(1, verify)).contains("more recently");
        assertThat(fingerprints(temporary)).isEqualTo(before);
    }

    private void assertDamageIsReported(Path file, int position, String subject, String... verify) throws IOException {
        Path intact = Files.move(file, temporary.resolve("intact"));
        assertThat(run(1, verify)).contains(subject);
        byte[] corrupt = Files.readAllBytes(intact);
        corrupt[position] ^= 1;
        Files.write(file, corrupt);
        assertThat(run(1, verify)).contains(subject);
        Files.move(intact, file, StandardCopyOption.REPLACE_EXISTING);
    }

    @Test
    void compactionErasesEverythingThatClientsDeleted() throws Exception {
        try (TestServer server = TestServer.in(data);
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            await(client.administration().createScope("s"));
            Deletions stored = new Deletions(client, "stored");
            run(server, "compact");
            stored.markers.forEach(
                    (kind, marker) -> assertThat(filesWith(marker)).as(kind).isNotEmpty());
            // The first compaction has moved one set to chunks and rows. The other is still in the journal.
            List<Deletions> all = List.of(stored, new Deletions(client, "recent"));
            all.forEach(deletions -> deletions.steps.forEach(Completable::blockingAwait));
            String abandoned = stored.marker("checkpoint file of a killed server");
            Files.setLastModifiedTime(
                    Files.writeString(data.resolve("chunks/.temporary/abandoned"), abandoned), FileTime.fromMillis(0));

            stored.updateTableDuring(CompletableFuture.runAsync(() -> run(server, "compact")));

            SoftAssertions.assertSoftly(softly -> all.forEach(deletions -> deletions.markers.forEach((kind, marker) ->
                    softly.assertThat(filesWith(marker)).as(kind).isEmpty())));
            all.forEach(Deletions::assertRemainder);
            server.pause();
            server.resume();
            all.forEach(Deletions::assertRemainder);
        }
    }

    /** Creates one of everything that a client can delete, each with its own marker. */
    private final class Deletions {
        final Map<String, String> markers = new TreeMap<>();
        final List<Completable> steps = new ArrayList<>();
        private final HeadraceClient client;
        private final Administration admin;
        private final StreamName stream;
        private final StreamName small;
        private final KeyValueTable<String, String> table;
        private final String keptKey = "k".repeat(MARKER_LENGTH);
        private int addedKeys;

        Deletions(HeadraceClient client, String name) {
            this.client = client;
            this.admin = client.administration();
            this.stream = new StreamName("s", name);
            this.small = new StreamName("s", name + "-small");
            this.table = createTable(new TableName("s", name));
            addContents();
            addNames();
        }

        private void addContents() {
            EventWriter<String> writer = createStream(stream);
            await(writer.write(marker("truncated event")));
            await(writer.write(compressible(marker("truncated compressed event"))));
            steps.add(admin.truncate(admin.tail(stream).blockingGet()));
            await(writer.write("kept"));
            EventWriter<String> inline = createStream(small);
            await(inline.write(marker("truncated inline event")));
            steps.add(admin.truncate(admin.tail(small).blockingGet()));
            await(inline.write("kept"));

            Transaction<String> aborted = writer.begin().blockingGet();
            await(aborted.write(marker("aborted event")));
            steps.add(aborted.abort());
            steps.add(Completable.fromAction(
                    () -> eventually(() -> aborted.status().blockingGet() == Transaction.Status.ABORTED)));

            String removed = marker("removed key");
            await(table.put(removed, marker("removed value")));
            steps.add(table.remove(removed));
            await(table.put(keptKey, marker("overwritten value")));
            steps.add(table.put(keptKey, "kept").ignoreElement());
        }

        private void addNames() {
            StreamName deleted = new StreamName("s", marker("stream name"));
            createStream(deleted)
                    .writeAtomically(Flowable.just(StreamRecord.of(marker("event of deleted stream"))))
                    .blockingAwait();
            steps.add(admin.sealStream(deleted)
                    .andThen(admin.deleteStream(deleted))
                    .ignoreElement());

            TableName dropped = new TableName("s", marker("table name"));
            await(createTable(dropped).put(marker("key of deleted table"), "value"));
            steps.add(admin.deleteTable(dropped).ignoreElement());

            String group = marker("group name");
            await(client.readerGroups("s").create(group, ReaderGroupConfiguration.of(stream)));
            steps.add(client.readerGroups("s").delete(group).ignoreElement());

            String scope = marker("scope name");
            await(admin.createScope(scope));
            await(createStream(new StreamName(scope, "a")).write("event"));
            steps.add(admin.deleteScopeRecursively(scope).ignoreElement());
        }

        private EventWriter<String> createStream(StreamName name) {
            await(admin.createStream(name, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES)));
            return client.writer(name, Serializers.utf8());
        }

        private KeyValueTable<String, String> createTable(TableName name) {
            await(admin.createTable(name, TableConfiguration.of(1, MARKER_LENGTH)));
            return client.table(name, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8());
        }

        String marker(String kind) {
            String marker = new String(random.ints(MARKER_LENGTH, 'a', 'z' + 1).toArray(), 0, MARKER_LENGTH);
            markers.put(stream + " " + kind, marker);
            return marker;
        }

        /** The marker's halves come first, so that compression replaces the whole marker with references to them. */
        private static String compressible(String marker) {
            int half = MARKER_LENGTH / 2;
            return (marker.substring(0, half) + " " + marker.substring(half) + " ").repeat(1_000) + marker;
        }

        /** Uses the database while the compaction replaces it. */
        void updateTableDuring(CompletableFuture<Void> compaction) {
            while (!compaction.isDone()) {
                await(table.put(addedKey(addedKeys++), "added"));
                assertThat(table.exists(addedKey(addedKeys / 2)).blockingGet()).isTrue();
            }
            compaction.join();
        }

        private static String addedKey(int number) {
            return String.format(Locale.ROOT, "%0" + MARKER_LENGTH + "d", number);
        }

        void assertRemainder() {
            assertThat(table.keys(TableRange.all()).count().blockingGet()).isEqualTo(1 + addedKeys);
            for (StreamName name : List.of(stream, small)) {
                assertThat(client.reader(name, Serializers.utf8())
                                .events()
                                .blockingFirst()
                                .value())
                        .isEqualTo("kept");
            }
            assertThat(table.get(keptKey).toSingle().blockingGet().value()).isEqualTo("kept");
        }
    }

    /** Searches names and contents while the server is running, so that a shutdown cannot finish the erasure. */
    private List<Path> filesWith(String marker) {
        String core = marker.substring(MARKER_MARGIN, MARKER_LENGTH - MARKER_MARGIN);
        List<Path> found = new ArrayList<>();
        Deque<File> remaining = new ArrayDeque<>(List.of(data.toFile()));
        for (File file = remaining.poll(); file != null; file = remaining.poll()) {
            File[] children = file.listFiles();
            if (children != null) {
                remaining.addAll(List.of(children));
            } else if (!file.getName().startsWith("librocksdb") && contains(file.toPath(), core)) {
                found.add(data.relativize(file.toPath()));
            }
        }
        return found;
    }

    private static boolean contains(Path file, String text) {
        try {
            return file.toString().contains(text) || StoredText.isIn(file, text);
        } catch (NoSuchFileException e) {
            return false;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Simulates a fast machine, which changes files within the second in which their copied versions were written. */
    private void moveOutdatedCopiesToSameSecond() throws IOException {
        for (Path original : DirectoryTrees.files(data)) {
            Path copy = backup.resolve(data.relativize(original));
            if (Files.exists(copy) && Files.mismatch(original, copy) >= 0) {
                Instant changed = Files.getLastModifiedTime(original).toInstant();
                Instant second = changed.truncatedTo(ChronoUnit.SECONDS);
                Files.setLastModifiedTime(copy, FileTime.from(second.equals(changed) ? second.plusMillis(1) : second));
            }
        }
    }

    /** Includes directories, whose times reveal temporary files. */
    private static Map<Path, String> fingerprints(Path root) throws IOException {
        Map<Path, String> fingerprints = new TreeMap<>();
        try (Stream<Path> paths = Files.walk(root)) {
            for (Path path : paths.toList()) {
                fingerprints.put(path, Files.size(path) + " " + Files.getAttribute(path, "unix:ctime"));
            }
        }
        return fingerprints;
    }

    private static void await(Single<?> result) {
        result.ignoreElement().blockingAwait();
    }

    private void create(TestServer server, MarkedSegment segment) throws IOException {
        run(server, "scope", "create", "--if-absent", "s");
        run(server, "stream", "create", segment.stream(), "--format", "values", "--segments", "1");
        append(server, segment);
    }

    private static void append(TestServer server, MarkedSegment segment) throws IOException {
        try (StoreClient client = connect(server)) {
            segment.append(client, EVENTS);
        }
    }

    private static StoreClient connect(TestServer server) throws IOException {
        return new StoreClient("127.0.0.1:" + server.storePort());
    }

    private void shell(String command) throws Exception {
        try (ServerProcess process = ServerProcess.start(
                new ProcessBuilder("sh", "-c", command).directory(temporary.toFile()), temporary, "shell")) {
            assertThat(process.awaitExit()).as("%s", process).isZero();
        }
    }

    private void run(TestServer server, String... arguments) {
        InProcessCli.run(server, temporary, 0, arguments);
    }

    private static String run(int exitCode, String... arguments) {
        return InProcessCli.run(Map.of(), exitCode, arguments);
    }
}
