/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.flink.FlinkJobUtils.awaitLong;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Kills Flink processes during stream scaling and verifies that events are copied exactly once, in order per key. */
@Tag("soak")
final class KilledReadersIT {

    @Test
    void survivesTaskManagerAndJobManagerCrashesDuringScaling(@TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()));
                FlinkProcessCluster flink =
                        FlinkProcessCluster.start(Files.createDirectory(directory.resolve("flink")))) {
            StreamName source = StreamName.of("shop/source");
            StreamName target = StreamName.of("shop/target");
            KeyedStreamFixture events = new KeyedStreamFixture(client, source, 1);
            KeyedStreamFixture.create(client, target);
            Path crashMarker = directory.resolve("deadly");
            String job = submit(flink, server, crashMarker, "3", "-");
            for (int segments : List.of(3, 2, 4, 1, 3, 1, 2)) {
                events.write();
                events.scale(segments);
                Files.createFile(crashMarker);
                events.write();
                events.awaitCopiedTo(target);
                if (segments == 4 || segments == 1) {
                    String checkpoint =
                            flink.latestCheckpoint(job).orElseThrow().toUri().toString();
                    flink.replaceJobManager();
                    job = submit(flink, server, crashMarker, segments == 4 ? "1" : "4", checkpoint);
                }
            }
            events.assertCopiedTo(target);
        }
    }

    @Test
    void keepsReadingWhenOneSubtaskCrashes(@TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(directory.resolve("server")));
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()));
                FlinkProcessCluster flink =
                        FlinkProcessCluster.startIsolated(Files.createDirectory(directory.resolve("flink")), 2)) {
            KeyedStreamFixture events = new KeyedStreamFixture(client, StreamName.of("shop/source"), 2);
            Path outputFile = Files.createFile(directory.resolve("noted"));
            String job = flink.submit(FileAppendJob.class, server.controller(), "shop/source", outputFile.toString());
            events.write();
            awaitLong(() -> Files.readAllLines(outputFile).size() == events.count());
            flink.awaitNextCheckpoint(job);

            flink.setRestartTaskManagers(false);
            String killed = flink.killTaskManager() + " ";
            List<String> survivorLines = Files.readAllLines(outputFile).stream()
                    .filter(line -> !line.startsWith(killed))
                    .toList();
            assertThat(survivorLines).hasSizeBetween(1, KeyedStreamFixture.EVENTS_PER_ROUND - 1);
            awaitLong(() -> flink.restarts(job).orElse(0) > 0);
            events.write();
            awaitLong(() -> Files.readAllLines(outputFile).size()
                    >= KeyedStreamFixture.EVENTS_PER_ROUND + survivorLines.size());

            // The successor must wait for the killed subtask's segment.
            events.scale(1);
            events.write();
            flink.setRestartTaskManagers(true);
            awaitLong(() -> Files.readAllLines(outputFile).size() >= events.count());
            List<String> all = Files.readAllLines(outputFile).stream()
                    .map(line -> line.substring(line.indexOf(' ') + 1))
                    .toList();
            assertThat(JobOutputCollector.findOrderViolation(all))
                    .as("no duplicates, because all events were checkpointed before the kill")
                    .isEmpty();
        }
    }

    private static String submit(
            FlinkProcessCluster flink, HeadraceServer server, Path crashMarker, String subtasks, String checkpoint)
            throws Exception {
        return flink.submit(
                CopyJob.class,
                server.controller(),
                "shop/source",
                "shop/target",
                subtasks,
                crashMarker.toString(),
                checkpoint,
                server.controller(),
                "-");
    }
}
