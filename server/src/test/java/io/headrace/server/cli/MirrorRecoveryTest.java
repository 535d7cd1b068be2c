/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.mirror.Mirror;
import io.headrace.mirror.MirrorEndpoints;
import io.headrace.mirror.MirrorEndpoints.Location;
import io.headrace.mirror.MirrorListener;
import io.headrace.mirror.MirrorSelection;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.server.TestServer;
import io.headrace.testkit.net.FaultProxy;
import io.vertx.core.Future;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests {@code headrace mirror} after data loss and operator mistakes. */
@Tag("long")
final class MirrorRecoveryTest extends CommandTest {
    private final Path archive = data.resolve(scope);
    private final String backup = "mirror --from " + server.controller() + " --to " + archive.toUri() + " " + scope;
    private final String fromArchive = " --from " + archive.toUri() + " --to " + server.controller() + " " + scope;
    private final String restore = "mirror release --quiet 1ms" + fromArchive;

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void refusesBackupOfRecreatedScopeUntilItIsRestored(int segments) throws IOException {
        String stream = createStream("events", 1, "kept");
        ok("reader-group create " + scope + "/readers " + stream);
        createTable("kept");
        ok(backup);
        List<Path> before = files(archive);
        deleteScope();
        ok("scope create " + scope);
        if (segments > 0) {
            createStream("events", segments);
        }

        assertThat(fails(backup)).contains("scope " + scope, "was recreated", "restore the archive");
        assertThat(files(archive)).isEqualTo(before);

        deleteScope();
        ok(restore);
        ok("more\n", "write", stream);
        ok("kvt put " + scope + "/table aa changed");
        ok(backup);
    }

    @Test
    void refusesBackupOfRecreatedScopeWithOnlyTables() {
        createTable("kept");
        ok(backup);
        deleteScope();
        createTable("initial");
        assertThat(fails(backup)).contains(scope + "/table has other entries");

        deleteScope();
        ok(restore);
        ok(backup);
    }

    @Test
    void rejectsTableVersionsOfLostHistories() {
        createTable("0");
        ok(backup);
        List<String> lost = new ArrayList<>(List.of(tableVersion()));
        for (int history = 1; history <= 3; history++) {
            try (TestServer fresh = TestServer.in(data.resolve("history-" + history))) {
                environment.put("HEADRACE_CONTROLLER", fresh.controller().getAuthority());
                if (history < 3) {
                    ok("mirror release --quiet 1ms --from " + archive.toUri() + " --to " + fresh.controller() + " "
                            + scope);
                } else {
                    createTable("0");
                }
                for (int update = 0; update < 2; update++) {
                    for (String version : lost) {
                        fails("kvt put " + scope + "/table aa x --if-version " + version);
                    }
                    lost.add(tableVersion());
                    ok("kvt put " + scope + "/table aa " + history + " --if-version " + tableVersion());
                }
                lost.add(tableVersion());
            }
        }
    }

    private String tableVersion() {
        return ok("kvt get -o json " + scope + "/table aa").json().getString("version");
    }

    @Test
    void backsUpDeletionOfOnlyStream() throws IOException {
        String stream = createStream("events", 1, "deleted");
        ok(backup);
        ok("stream delete --force " + stream);
        ok(backup);
        assertThat(files(archive.resolve("data"))).isEmpty();
    }

    @Test
    void keepsStandbyWhenSourceReturnsWiped() throws Exception {
        try (TestServer source = TestServer.in(data.resolve("source"))) {
            String controller = source.controller().getAuthority();
            environment.put("HEADRACE_CONTROLLER", controller);
            String stream = createStream("events", 1, "kept");
            createTable("kept");
            try (MirrorEndpoints endpoints = connect(source, MirrorEndpoints.mirrorIdFor(controller))) {
                BlockingQueue<Mirror.Progress> passes = new LinkedBlockingQueue<>();
                Mirror mirror = new Mirror(
                        endpoints.loop(),
                        endpoints.source(),
                        endpoints.target(),
                        new MirrorSelection(List.of(scope), List.of()),
                        new MirrorListener() {},
                        passes::add);
                endpoints.awaitDone(mirror::start);
                Mirror.Progress pass = passes.take();
                source.pause();
                Files.move(data.resolve("source"), data.resolve("lost"));
                source.resume();
                createStream("events", 2);
                while (!pass.failures().toString().contains("does not continue")) {
                    pass = passes.take();
                }
            }
            assertThat(fails("mirror release --from " + controller + " --to " + server.controller() + " " + scope))
                    .contains("does not continue", "--source-lost");

            environment.remove("HEADRACE_CONTROLLER");
            assertThat(ok("read " + stream).out()).contains("kept");
            assertThat(ok("kvt get " + scope + "/table aa").out()).contains("kept");
        }
    }

    @Test
    void keepsDataOfArchiveThatLostItsRestorePoint() throws IOException {
        createStream("events", 1, "kept");
        ok(backup);
        Files.delete(files(archive.resolve("points")).get(0));
        List<Path> before = files(archive);

        assertThat(List.of(fails(restore), fails(backup)))
                .allMatch(error -> error.contains("restore point is missing"));
        assertThat(files(archive)).isEqualTo(before);
    }

    @Test
    void suggestsIdWhenSourceAddressChanges() {
        ok("scope create " + scope);
        String id = " --id " + UUID.randomUUID();
        ok(backup + id);
        assertThat(fails(backup)).contains(id).doesNotContain("delete");
    }

    @Test
    void restoresTableSegmentsOfDeletedScope() {
        List<String> archived = List.of(TableSegmentFixture.ofGroup(scope, "billing"), scope + "/index/0");
        ok("scope create " + scope);
        archived.forEach(segment -> TableSegmentFixture.create(server, segment));
        ok(backup);
        for (int i = 0; i < 8; i++) {
            TableSegmentFixture.create(server, scope + "/newer/" + i);
        }
        String error = fails(restore);

        deleteScope();
        ok("scope create " + scope);
        assertThat(TableSegmentFixture.list(server, scope)).isEmpty();
        assertThat(error).contains("not owned by this mirror", "headrace scope delete --recursive " + scope);

        deleteScope();
        ok(restore);
        assertThat(TableSegmentFixture.list(server, scope)).isEqualTo(archived);
        ok(backup); // Succeeds only if the entries equal the archived ones.
    }

    @ParameterizedTest
    @ValueSource(strings = {"write SCOPE/events", "transaction begin SCOPE/events", "kvt put SCOPE/table aa early"})
    void explainsRejectedEarlyWrite(String command) {
        createStream("events", 1);
        createTable("kept");
        ok(backup);
        deleteScope();
        ok("mirror" + fromArchive);

        assertThat(awaitRejection(command.replace("SCOPE", scope)))
                .containsPattern(scope + "/(events|table) is mirrored")
                .contains("mirror release")
                .doesNotContain("doctor", "WrongHost", "INTERNAL");
    }

    /** Returns the command's error. Repeats the command if the server is too slow to respond within the timeout. */
    private String awaitRejection(String command) {
        AtomicReference<String> error = new AtomicReference<>();
        eventually(error, () -> {
            error.set(errorMessage(run("early\n", (command + " --timeout 2s").split(" ")), 1));
            return Objects.requireNonNull(error.get()).contains("is mirrored");
        });
        return Objects.requireNonNull(error.get());
    }

    @Test
    void reportsWhatForcedReleaseLacksWithoutReadingArchive() throws IOException {
        ok("reader-group create " + scope + "/readers " + createStream("events", 1));
        createTable("lost");
        ok(backup);
        deleteScope();
        for (Path file : files(archive.resolve("data"))) {
            Files.delete(file);
        }
        fails(restore);
        Path point = Files.writeString(files(archive.resolve("points")).get(0), "damaged");

        assertThat(fails(restore)).contains("points/" + point.getFileName());
        assertThat(ok(restore + " --source-lost").err())
                .contains(scope + "/table is empty", scope + "/readers is missing", "may lack their last events");
    }

    @Test
    void ownsNewTablesEvenIfMirrorReceivesNoResponse() {
        ok("scope create " + scope);
        UUID id = UUID.randomUUID();
        TableName table = new TableName(scope, "table");
        String segment = scope + "/index/0";
        try (FaultProxy proxy = FaultProxy.to(server.controller().getPort());
                MirrorEndpoints interrupted = MirrorEndpoints.open(
                        null, new Location.Server(ClientOptions.of(URI.create("tcp://" + proxy.address()))), id);
                MirrorEndpoints restarted = connect(server, id)) {
            interrupted.await(() -> interrupted.target().contents().tables(scope));
            proxy.hold(FaultProxy.Direction.TO_CLIENT);
            interrupted.await(() -> Future.succeededFuture(List.of(
                    interrupted.target().createTable(table, TableConfiguration.of(3, 2, 0)),
                    interrupted.target().createTableSegment(segment, 0))));

            // A mirror can delete only what it owns.
            MirrorTarget target = restarted.target();
            eventually(
                    table,
                    () -> restarted.await(
                            () -> target.deleteTable(table).map(true).otherwise(false)));
            eventually(
                    segment,
                    () -> restarted.await(
                            () -> target.deleteTableSegment(segment).map(true).otherwise(false)));
        }
    }

    @Test
    void countsTableBytes() {
        createTable("value");
        assertThat(ok(backup + " -o json").json().getLong("copied")).isEqualTo(7);
    }

    @Test
    void reportsWhichSideIsMissing() {
        assertThat(fails(restore)).contains("archive not found");
        assertThat(archive).doesNotExist();
        assertThat(fails(restore + " --source-lost")).contains("does not exist on the target");
        assertThat(fails(backup)).contains("does not exist on the source");
    }

    private void deleteScope() {
        ok("scope delete --recursive " + scope);
    }

    private void createTable(String value) {
        ok("scope create --if-absent " + scope);
        ok("kvt create " + scope + "/table --key-bytes 2");
        ok("kvt put " + scope + "/table aa " + value);
    }

    private static MirrorEndpoints connect(TestServer source, UUID id) {
        return MirrorEndpoints.open(
                new Location.Server(ClientOptions.of(source.controller())),
                new Location.Server(ClientOptions.of(server.controller())),
                id);
    }

    private static List<Path> files(Path directory) throws IOException {
        if (Files.notExists(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.walk(directory)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        }
    }
}
