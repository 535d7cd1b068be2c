/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.persistence.disk.InodeReserve;
import io.headrace.persistence.journal.JournalLogStore;
import io.headrace.persistence.journal.JournalOptions;
import io.headrace.server.cluster.HdfsProcess;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.hdfs.protocol.HdfsConstants;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies that a server survives, explains and recovers from a storage that has free bytes, but accepts no more files. */
@Tag("long")
final class FileLimitIT {
    private static final int EVENT_BYTES = 64 << 10;
    private static final int EVENTS = 2_000;

    @TempDir
    Path temporary;

    private final HttpClient http = HttpClient.newHttpClient();
    private ServerProcess server;
    private volatile ReadyLine addresses;

    @AfterEach
    void stop() {
        if (server != null) {
            server.close();
        }
    }

    private void start(Path data, String... options) throws Exception {
        server = ServerProcess.standalone(temporary, data, options);
        addresses = server.awaitReady();
    }

    private ReconnectingWriter writer(int number) {
        return new ReconnectingWriter(() -> addresses.store(), number, 0, EVENT_BYTES, 5);
    }

    /** Writes to nearly all segments of a new stream, each of which needs a chunk. */
    private void writeWideStream(int segments) {
        run(0, "scope create shop");
        run(0, "stream create shop/wide --segments " + segments);
        try (HeadraceClient client = HeadraceClient.connect(URI.create("tcp://" + addresses.controller()))) {
            client.writer(new StreamName("shop", "wide"), Serializers.utf8())
                    .writeAll(Flowable.range(0, EVENTS).map(String::valueOf), event -> event)
                    .blockingAwait();
        }
    }

    private void verifyAndDeleteWideStream() {
        assertThat(run(0, "read shop/wide").lines()).hasSize(EVENTS);
        run(0, "stream seal shop/wide");
        run(0, "stream delete shop/wide");
    }

    @Test
    void pausesRestartsAndDeletesWithoutInodes() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(temporary.resolve("disk"), 1_500)) {
            disk.limitInodes(650);
            Path data = disk.path().resolve("data");
            Path other = Files.createDirectory(disk.path().resolve("other"));
            String[] options = {"--tier2-delay", "100ms", "--tier2-inline-mib", "0"};
            // An early flush would pause the writer.
            start(data, "--tier2-delay", "1h");
            writeWideStream(500);
            server.kill();
            start(data, options);

            eventually(server, () -> health().encode().contains("the disk has no free inodes; writers are paused"));
            assertThat(run(1, "stream create shop/new")).contains("no free inodes");
            run(0, "read shop/_MARKwide");
            run(0, "reader-group create shop/late shop/wide");
            run(0, "reader-group delete shop/late");
            server.kill();
            disk.fillInodes(other);
            assertThat(InProcessCli.run(Map.of(), 1, "doctor", "--data", data.toString()))
                    .contains("no free inodes");

            start(data, options);
            try (ReconnectingWriter paused = writer(0)) {
                eventually(server, () -> paused.connections() > 0);
                run(0, "read shop/wide");
                assertThat(paused.acknowledged()).isZero();
            }
            verifyAndDeleteWideStream();

            eventually(server, () -> !health().getJsonObject("disk").getBoolean("writersWait"));
            run(0, "stream create shop/new");
            assertAcceptsWrites();
        }
    }

    @Test
    void createsJournalFilesFromTheReserve() throws Exception {
        try (SmallDisk disk = SmallDisk.mount(temporary.resolve("disk"), 100)) {
            disk.limitInodes(30);
            JournalOptions options =
                    JournalOptions.of(Files.createDirectory(disk.path().resolve("journal")), 32 << 20);
            InodeReserve reserve = InodeReserve.start(disk.path().resolve("spare"), 5);
            // The journal must not depend on the next poll.
            reserve.close();
            disk.fillInodes(disk.path());

            JournalLogStore.open(options, reason -> {}, reserve::releaseOne).close();

            assertThat(reserve.isExhausted()).isTrue();
        }
    }

    @Test
    void pausesRestartsAndDeletesWithoutHdfsNameQuota() throws Exception {
        try (HdfsProcess hdfs = new HdfsProcess(temporary.resolve("hdfs"));
                FileSystem files = FileSystem.newInstance(hdfs.address(), new Configuration())) {
            hdfs.run(HdfsProcess.Command.AWAIT_READY);
            var root = new org.apache.hadoop.fs.Path(hdfs.address().resolve("headrace"));
            files.mkdirs(root);
            // The copies of the checkpoints need up to 24 names.
            files.setQuota(root, 50, HdfsConstants.QUOTA_DONT_SET);
            Path data = temporary.resolve("data");
            String[] options = {
                "--tier2", root.toString(), "--tier2-delay", "100ms", "--tier2-lag-mib", "16", "--tier2-inline-mib", "0"
            };
            start(data, options);
            writeWideStream(70);
            eventually(server, () -> health().encode().contains("the name quota of"));
            try (ReconnectingWriter writer = writer(0)) {
                eventually(
                        server, () -> health().getJsonObject("longTermStorage").getBoolean("writersWait"));
                writer.stop();
                server.kill();

                start(data, options);
                verifyAndDelete(writer);
            }
            verifyAndDeleteWideStream();
            eventually(server, () -> files.getQuotaUsage(root).getFileAndDirectoryCount() < 40);
            assertAcceptsWrites();
            server.kill();
        }
    }

    private void verifyAndDelete(ReconnectingWriter writer) throws IOException {
        try (StoreClient client = new StoreClient(addresses.store())) {
            writer.assertStored(client);
            writer.delete(client);
        }
    }

    private void assertAcceptsWrites() throws Exception {
        try (ReconnectingWriter writer = writer(1)) {
            eventually(server, () -> writer.acknowledged() > 0);
        }
    }

    private String run(int exitCode, String command) {
        return InProcessCli.run(
                Map.of("HEADRACE_CONTROLLER", addresses.controller()), exitCode, command.split(" ", -1));
    }

    private JsonObject health() throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create("http://" + addresses.http() + "/health"))
                .build();
        return new JsonObject(
                http.send(request, HttpResponse.BodyHandlers.ofString()).body());
    }
}
