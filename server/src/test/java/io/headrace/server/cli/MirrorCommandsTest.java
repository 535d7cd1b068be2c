/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorEndpoints.Location;
import io.headrace.mirror.MirrorListener;
import io.headrace.mirror.MirrorSelection;
import io.headrace.server.TestServer;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code headrace mirror} between two servers and an archive. */
@Tag("long")
final class MirrorCommandsTest extends CommandTest {
    private static TestServer other;

    @BeforeAll
    static void startOther() {
        other = TestServer.in(data.resolve("other"));
    }

    @AfterAll
    static void stopOther() {
        other.close();
    }

    private String mirrorArgs(String from, String to) {
        return " --from " + from + " --to " + to + " " + scope;
    }

    private static String primary() {
        return server.controller().toString();
    }

    private static String secondary() {
        return other.controller().toString();
    }

    private static String backup(String name) {
        return data.resolve(name).toUri().toString();
    }

    private static String[] numbers(int from, int to) {
        return IntStream.range(from, to).mapToObj(Integer::toString).toArray(String[]::new);
    }

    private List<String> read(String stream, String controller) {
        return ok("read " + stream + " --controller " + controller)
                .out()
                .lines()
                .sorted()
                .toList();
    }

    @Test
    void migratesScopeThroughArchive() {
        String stream = createStream("numbers", 2, numbers(0, 100));
        ok("stream scale " + stream + " --segments 3");
        ok(String.join("\n", numbers(100, 200)) + "\n", "write", stream);
        ok("stream create " + scope + "/sealed");
        ok("reader-group create " + scope + "/readers " + stream);
        ok("kvt create " + scope + "/table --key-bytes 2");
        ok("kvt put " + scope + "/table aa first");
        ok("kvt put " + scope + "/table bb second");

        assertThat(ok("mirror" + mirrorArgs(primary(), backup("one"))).out()).contains("is in sync for " + scope);
        ok("kvt remove " + scope + "/table aa");
        ok(String.join("\n", numbers(200, 210)) + "\n", "write", stream);
        JsonObject second =
                ok("mirror -o json" + mirrorArgs(primary(), backup("one"))).json();
        assertThat(second.getLong("copied")).isBetween(1L, 1000L);
        ok("mirror" + mirrorArgs(backup("one"), secondary()));
        assertThat(ok("mirror release" + mirrorArgs(backup("one"), secondary())).out())
                .contains("now accepts writes");

        assertThat(read(stream, secondary())).hasSize(210).isEqualTo(read(stream, primary()));
        assertThat(ok("kvt scan " + scope + "/table --controller " + secondary())
                        .out())
                .contains("second")
                .doesNotContain("first");
        assertThat(ok("reader-group list " + scope + " --controller " + secondary())
                        .out())
                .contains("readers");
        ok("more\n", "write", stream, "--controller", secondary());
        assertThat(fails("mirror" + mirrorArgs(backup("one"), secondary()))).contains("exists but is not mirrored");
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void copiesRecordsWithTheirFormat(boolean isThroughArchive) {
        String stream = scope + "/records";
        ok("scope create " + scope);
        ok("stream create --format records " + stream);
        ok(RecordCommandsTest.RECORDS, "write", stream, "--envelope");
        if (isThroughArchive) {
            ok("mirror" + mirrorArgs(primary(), backup("records")));
        }
        ok("mirror release" + mirrorArgs(isThroughArchive ? backup("records") : primary(), secondary()));

        RecordCommandsTest.assertRecords(ok("read --format json " + stream + " --controller " + secondary()));
    }

    @Test
    void reportsMissingBytes() {
        String stream = createStream("numbers", 1, numbers(0, 10));
        ok("context add old --controller " + server.controller().getAuthority());
        ok("context add new --controller " + other.controller().getAuthority());
        assertThat(ok("mirror status -o json --measure 1ms" + mirrorArgs("old", "new"))
                        .json()
                        .getLong("missingBytes"))
                .isEqualTo(90);
        assertThat(ok("mirror release" + mirrorArgs(primary(), secondary())).out())
                .contains("now accepts writes");
        assertThat(read(stream, secondary())).containsExactly(numbers(0, 10));
    }

    /**
     * The credentials in the environment may belong to the other server. Using them here would fail on the missing
     * password file.
     */
    @Test
    void ignoresEnvironmentCredentialsForAnonymousContext() {
        createStream("numbers", 1, numbers(0, 10));
        ok("context add open --controller " + server.controller().getAuthority());
        environment.put("HEADRACE_USER", "admin");
        environment.put("HEADRACE_PASSWORD_FILE", data.resolve("missing").toString());
        assertThat(ok("mirror" + mirrorArgs("open", backup("open"))).out()).contains("is in sync for " + scope);
        assertThat(fails("mirror" + mirrorArgs(primary(), backup("open")))).contains("password file");
    }

    @Test
    void mirrorsRecreatedStreamsAndGroups() {
        String stream = createStream("numbers", 1, numbers(0, 10));
        ok("stream create " + scope + "/gone");
        ok("reader-group create " + scope + "/readers " + stream);
        ok("mirror" + mirrorArgs(primary(), backup("recreated")));
        ok("stream delete --force " + scope + "/gone");
        ok("reader-group delete " + scope + "/readers");
        ok("stream delete --force " + stream);
        createStream("numbers", 2, numbers(10, 15));
        ok("reader-group create " + scope + "/readers " + stream);
        ok("mirror" + mirrorArgs(primary(), backup("recreated")));
        ok("mirror release" + mirrorArgs(backup("recreated"), secondary()));
        assertThat(read(stream, secondary())).containsExactly(numbers(10, 15));
        assertThat(ok("stream list " + scope + " --controller " + secondary()).out())
                .contains("numbers")
                .doesNotContain("gone");
        assertThat(ok("reader-group describe " + scope + "/readers --controller " + secondary())
                        .out())
                .contains(stream);
    }

    /** A table recreated on either side has different segment IDs than its predecessor. */
    @Test
    void copiesRecreatedTable() {
        createStream("numbers", 1);
        createTable(2, "old");
        ok("mirror" + mirrorArgs(primary(), backup("tables")));
        ok("mirror" + mirrorArgs(backup("tables"), secondary()));
        ok("kvt delete " + scope + "/table");
        createTable(3, "new");
        ok("mirror" + mirrorArgs(primary(), backup("tables")));
        String entries = entries(primary());

        ok("mirror release" + mirrorArgs(backup("tables"), secondary()));
        assertThat(entries(secondary())).contains("new").isEqualTo(entries);
        ok("scope delete --recursive " + scope);
        ok("mirror release" + mirrorArgs(backup("tables"), primary()));
        assertThat(entries(primary())).isEqualTo(entries);
        ok("kvt get " + scope + "/table k3"); // Verifies that the key is in the segment that clients route it to.
    }

    private void createTable(int partitions, String value) {
        ok("kvt create " + scope + "/table --key-bytes 2 --partitions " + partitions);
        IntStream.range(0, 8).forEach(key -> ok("kvt put " + scope + "/table k" + key + " " + value));
    }

    private String entries(String controller) {
        return ok("kvt scan -o json " + scope + "/table --controller " + controller).jsonLines().stream()
                .map(entry -> entry.getString("key") + "=" + entry.getString("value"))
                .sorted()
                .collect(Collectors.joining(" "));
    }

    @Test
    void mirrorsTruncationAtEpochStart() {
        String stream = createStream("numbers", 1, numbers(0, 10));
        ok("mirror" + mirrorArgs(primary(), backup("truncated")));
        ok("mirror" + mirrorArgs(backup("truncated"), secondary()));
        ok("stream scale " + stream + " --segments 2");
        ok("stream truncate " + stream + " --before "
                + ok("stream cut " + stream).out().strip());
        ok("kept\n", "write", stream);
        ok("mirror" + mirrorArgs(primary(), backup("truncated")));

        ok("mirror release" + mirrorArgs(backup("truncated"), secondary()));
        assertThat(read(stream, secondary())).containsExactly("kept");
        ok("scope delete --recursive " + scope);
        ok("mirror release" + mirrorArgs(backup("truncated"), primary()));
        assertThat(read(stream, primary())).containsExactly("kept");
    }

    @Test
    void rejectsBackupWithDivergedHistory() {
        String stream = createStream("numbers", 1, "both");
        ok("mirror" + mirrorArgs(primary(), backup("monday")));
        ok("lost\n", "write", stream);
        createTable(1, "lost");
        String lost = createStream("recent", 1, "lost");
        ok("mirror" + mirrorArgs(primary(), backup("tuesday")));
        ok("scope delete --recursive " + scope);
        ok("mirror release" + mirrorArgs(backup("monday"), primary()));
        ok("written after the restore\n", "write", stream);

        assertThat(fails("mirror" + mirrorArgs(primary(), backup("tuesday"))))
                .contains(stream, "differ between source and target");
        ok("mirror" + mirrorArgs(backup("tuesday"), secondary()));
        assertThat(entries(secondary()))
                .as("the archive keeps what the source has lost")
                .contains("lost");
        assertThat(read(lost, secondary())).containsExactly("lost");
        ok("mirror" + mirrorArgs(primary(), backup("monday")));
    }

    @Test
    void failsBackupWhenSourceLacksArchivedEpoch() {
        String stream = createStream("numbers", 1, "both");
        ok("mirror" + mirrorArgs(primary(), backup("before")));
        ok("stream scale " + stream + " --segments 2");
        ok("mirror" + mirrorArgs(primary(), backup("scaled")));
        ok("scope delete --recursive " + scope);
        ok("mirror release" + mirrorArgs(backup("before"), primary()));
        assertThat(fails("mirror" + mirrorArgs(primary(), backup("scaled"))))
                .contains(stream, "copied from a different source");
    }

    @Test
    void failsRestoreWhenFileIsMissing() throws IOException {
        createStream("numbers", 1);
        createTable(1, "value");
        ok("mirror" + mirrorArgs(primary(), backup("damaged")));
        try (Stream<Path> files = Files.walk(data.resolve("damaged"))) {
            for (Path file : files.filter(path -> path.endsWith("1")).toList()) {
                Files.delete(file);
            }
        }
        assertThat(fails("mirror release" + mirrorArgs(backup("damaged"), secondary())))
                .contains("the archive is corrupt or");
    }

    @Test
    void explainsHowToCompleteInterruptedRelease() {
        String stream = createStream("numbers", 1, numbers(0, 10));
        ok("reader-group create " + scope + "/readers " + stream);
        ok("mirror" + mirrorArgs(primary(), backup("interrupted")));
        ok("mirror" + mirrorArgs(backup("interrupted"), secondary()));
        try (MirrorEndpoints endpoints = MirrorEndpoints.open(
                new Location.Archive(URI.create(backup("interrupted"))),
                new Location.Server(ClientOptions.of(other.controller())),
                MirrorEndpoints.mirrorIdFor(backup("interrupted")))) {
            endpoints.awaitDone(
                    () -> endpoints.target().release(new StreamName(scope, Names.readerGroupStream("readers")), false));
        }

        assertThat(fails("mirror release" + mirrorArgs(backup("interrupted"), secondary())))
                .contains("--source-lost");
        ok("mirror release --source-lost" + mirrorArgs(backup("interrupted"), secondary()));
        ok("more\n", "write", stream, "--controller", secondary());
    }

    /** The data exceeds the size of a single append. */
    @Test
    void copiesLargeBacklog() {
        String[] lines = IntStream.range(0, 20)
                .mapToObj(number -> Integer.toString(number).repeat(500_000))
                .toArray(String[]::new);
        String stream = createStream("large", 1, lines);
        ok("mirror release" + mirrorArgs(primary(), secondary()));
        assertThat(ok("read " + stream + " --controller " + secondary()).out().lines())
                .containsExactly(lines);
    }

    @Test
    void sealsSourceAndReleasesTarget() {
        String stream = createStream("numbers", 1, numbers(0, 10));
        ok("mirror release --seal" + mirrorArgs(primary(), secondary()));
        assertThat(errorMessage(run("more\n", "write", stream), 1)).contains("sealed");
        ok("more\n", "write", stream, "--controller", secondary());
        assertThat(read(stream, secondary())).hasSize(11);
    }

    @Test
    void keepsPreviouslySealedStreamSealed() {
        String stream = createStream("finished", 1, "last");
        ok("stream seal " + stream);

        ok("mirror release --seal" + mirrorArgs(primary(), secondary()));

        assertThat(errorMessage(run("more\n", "write", stream, "--controller", secondary()), 1))
                .contains("sealed");
    }

    private static MirrorEndpoints connectServers() {
        return MirrorEndpoints.open(
                new Location.Server(ClientOptions.of(server.controller())),
                new Location.Server(ClientOptions.of(other.controller())),
                MirrorEndpoints.mirrorIdFor(server.controller().getAuthority()));
    }

    /** Starts a mirror between the servers and returns its first progress report, optionally sealing the source. */
    private Mirror.Progress runOnePass(boolean sealsSource) {
        try (MirrorEndpoints endpoints = connectServers()) {
            CompletableFuture<Mirror.Progress> first = new CompletableFuture<>();
            Mirror mirror = new Mirror(
                    endpoints.loop(),
                    endpoints.source(),
                    endpoints.target(),
                    new MirrorSelection(List.of(scope), List.of()),
                    new MirrorListener() {},
                    first::complete);
            endpoints.awaitDone(mirror::start);
            Mirror.Progress progress =
                    first.orTimeout(HANG_SECONDS, TimeUnit.SECONDS).join();
            if (sealsSource) {
                endpoints.awaitDone(mirror::sealSource);
            }
            return progress;
        }
    }

    @Test
    void keepsTargetOpenWhenReleaseIsInterruptedAfterSealing() {
        String stream = createStream("numbers", 2, "first");
        runOnePass(true);

        ok("mirror release --seal" + mirrorArgs(primary(), secondary()));

        ok("more\n", "write", stream, "--controller", secondary());
    }

    @Test
    void doesNotReportInitialCopyAsWrites() {
        createStream("numbers", 1, "first");
        createTable(1, "value");

        assertThat(runOnePass(false).changed()).isEmpty();
    }

    @Test
    void neverOverwritesReleasedTable() {
        ok("scope create " + scope);
        createTable(2, "old");
        ok("mirror release --quiet 1ms" + mirrorArgs(primary(), secondary()));
        ok("kvt put " + scope + "/table k1 new --controller " + secondary());

        assertThat(fails("mirror release" + mirrorArgs(primary(), secondary())))
                .contains(scope + "/table", "not owned by this mirror");

        assertThat(entries(secondary())).contains("k1=new");
    }

    @Test
    void restoresEverythingElseWhenOneStreamIsCorrupt() throws IOException {
        String damaged = createStream("damaged", 1, "fragile");
        String intact = createStream("intact", 1, "kept");
        ok("reader-group create " + scope + "/readers " + damaged);
        createTable(1, "value");
        ok("mirror" + mirrorArgs(primary(), backup("flipped")));
        Path file = fileContaining("flipped", "fragile");
        Files.writeString(file, Files.readString(file).replace("fragile", "fragilE"));

        assertThat(fails("mirror release" + mirrorArgs(backup("flipped"), secondary())))
                .contains(damaged + ": archive is corrupt", "_RGreaders: not copied")
                .doesNotContain(intact);

        ok("mirror release --source-lost" + mirrorArgs(backup("flipped"), secondary()));
        assertThat(read(damaged, secondary())).isEmpty();
        assertThat(read(intact, secondary())).containsExactly("kept");
        assertThat(entries(secondary())).isEqualTo(entries(primary()));
    }

    @Test
    void marksArchiveIncompleteUntilAllStreamsAreCopied() throws IOException {
        String damaged = createStream("damaged", 1, "fragile");
        ok("mirror" + mirrorArgs(primary(), backup("partial")));
        Path file = fileContaining("partial", "fragile");
        Path moved = Files.move(file, data.resolve("moved"));
        String added = createStream("added", 1, "kept");

        assertThat(fails("mirror" + mirrorArgs(primary(), backup("partial")))).contains(damaged, "is missing");
        Files.move(moved, file);
        assertThat(fails("mirror release" + mirrorArgs(backup("partial"), secondary())))
                .contains(damaged + ": archive is incomplete");
        assertThat(read(added, secondary())).containsExactly("kept");

        ok("mirror" + mirrorArgs(primary(), backup("partial")));
        ok("mirror release --quiet 1ms" + mirrorArgs(backup("partial"), secondary()));
    }

    private static Path fileContaining(String archive, String text) throws IOException {
        try (Stream<Path> files = Files.walk(data.resolve(archive))) {
            for (Path file : files.filter(Files::isRegularFile).toList()) {
                if (Files.readString(file, StandardCharsets.ISO_8859_1).contains(text)) {
                    return file;
                }
            }
        }
        throw new AssertionError("no file contains " + text);
    }

    @Test
    void restoresReaderGroupOfRustClient() {
        String group = TableSegmentFixture.ofGroup(scope, "billing");
        ok("scope create " + scope);
        createTable(2, "value");
        TableSegmentFixture.create(server, group);
        ok("mirror" + mirrorArgs(primary(), backup("rust")));

        ok("mirror release --quiet 1ms" + mirrorArgs(backup("rust"), secondary()));

        assertThat(TableSegmentFixture.list(other, scope)).containsExactly(group);
        assertThat(TableSegmentFixture.entries(other, group)).isOne();
        assertThat(entries(secondary())).isEqualTo(entries(primary()));
        assertThat(fails("mirror release --source-lost" + mirrorArgs(backup("rust"), secondary())))
                .contains("may already have been released");
    }

    @Test
    void acceptsNamedSegmentUnlessItsTableExists() {
        String segment = TableSegmentFixture.ofGroup(scope, "table");
        String command = "mirror" + mirrorArgs(primary(), backup("namesake")) + " --table-segment " + segment;
        ok("scope create " + scope);
        createTable(1, "value");
        ok("mirror" + mirrorArgs(primary(), backup("namesake")));
        assertThat(fails(command)).contains("belongs to the key-value table " + scope + "/table");

        ok("kvt delete " + scope + "/table");
        TableSegmentFixture.create(server, segment);
        ok(command);

        ok("mirror release --quiet 1ms" + mirrorArgs(backup("namesake"), secondary()));
        assertThat(TableSegmentFixture.entries(other, segment)).isOne();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void replacesCopyOfSegmentWithTableOfSameName(boolean isOnServer) {
        String segment = TableSegmentFixture.ofGroup(scope, "table");
        String archive = backup("replaced-" + isOnServer);
        ok("scope create " + scope);
        TableSegmentFixture.createDeletable(server, segment);
        ok("mirror" + mirrorArgs(primary(), archive));
        if (isOnServer) {
            ok("mirror" + mirrorArgs(archive, secondary()));
        }
        TableSegmentFixture.delete(server, segment);
        createTable(1, "value");

        ok("mirror" + mirrorArgs(primary(), archive));

        ok("mirror release --quiet 1ms" + mirrorArgs(archive, secondary()));
        assertThat(entries(secondary())).isEqualTo(entries(primary()));
    }

    @Test
    void rejectsInvalidTableSegments() {
        ok("scope create " + scope);
        String command = "mirror" + mirrorArgs(primary(), backup("named")) + " --table-segment ";

        assertThat(fails(command + scope + "/absent/0")).contains(scope + "/absent/0 does not exist");
        assertThat(failsWithUsageError(command + "elsewhere/table/0")).contains("SCOPE/NAME/NUMBER");
    }

    @Test
    void rejectsExistingTargetStreamAndInvalidArguments() {
        createStream("numbers", 1, numbers(0, 10));
        ok("scope create " + scope + " --controller " + secondary());
        ok("stream create " + scope + "/numbers --controller " + secondary());
        assertThat(fails("mirror" + mirrorArgs(primary(), secondary())))
                .contains(scope + "/numbers")
                .contains("exists but is not mirrored");
        assertThat(fails("mirror --from " + primary() + " --to " + secondary() + " nowhere"))
                .contains("nowhere");
        assertThat(fails("mirror" + mirrorArgs(backup("none"), secondary()))).contains("archive not found");
        assertThat(failsWithUsageError("mirror " + scope)).contains("--from");
        assertThat(failsWithUsageError("mirror --from " + primary() + " --to " + secondary() + " _system"))
                .contains("cannot be mirrored");
    }
}
