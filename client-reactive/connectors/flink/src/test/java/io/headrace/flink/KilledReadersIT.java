/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.flink.Jobs.awaitLong;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/** Kills Flink processes during stream scaling and verifies that events are copied exactly once, in order per key. */
@EnabledIfSystemProperty(named = "headrace.faults", matches = "on")
final class KilledReadersIT {

    @Test
    void taskManagersAndJobManagersDieWhileAStreamIsScaled(@TempDir Path folder) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(folder.resolve("server")));
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()));
                FlinkProcesses flink = FlinkProcesses.start(Files.createDirectory(folder.resolve("flink")))) {
            StreamName source = StreamName.of("shop/source");
            StreamName target = StreamName.of("shop/target");
            KeyedEvents events = new KeyedEvents(client, source, 1);
            KeyedEvents.create(client, target);
            Path deadly = folder.resolve("deadly");
            String job = submit(flink, server, deadly, "3", "-");
            for (int segments : List.of(3, 2, 4, 1, 3, 1, 2)) {
                events.write();
                events.scale(segments);
                Files.createFile(deadly);
                events.write();
                events.awaitIn(target);
                if (segments == 4 || segments == 1) {
                    String checkpoint =
                            flink.latestCheckpoint(job).orElseThrow().toUri().toString();
                    flink.replaceJobManager();
                    job = submit(flink, server, deadly, segments == 4 ? "1" : "4", checkpoint);
                }
            }
            events.assertCopiedTo(target);
        }
    }

    @Test
    void oneSubtaskDiesWithItsProcessAndTheOtherGoesOn(@TempDir Path folder) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(Files.createDirectory(folder.resolve("server")));
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()));
                FlinkProcesses flink = FlinkProcesses.startApart(Files.createDirectory(folder.resolve("flink")), 2)) {
            KeyedEvents events = new KeyedEvents(client, StreamName.of("shop/source"), 2);
            Path noted = Files.createFile(folder.resolve("noted"));
            String job = flink.submit(NotingJob.class, server.controller(), "shop/source", noted.toString());
            events.write();
            awaitLong(() -> Files.readAllLines(noted).size() == events.count());
            flink.awaitNextCheckpoint(job);

            flink.replaceTaskManagers(false);
            String killed = flink.killTaskManager() + " ";
            List<String> ofOther = Files.readAllLines(noted).stream()
                    .filter(line -> !line.startsWith(killed))
                    .toList();
            assertThat(ofOther).hasSizeBetween(1, KeyedEvents.ROUND - 1);
            awaitLong(() -> flink.restarts(job).orElse(0) > 0);
            events.write();
            awaitLong(() -> Files.readAllLines(noted).size() >= KeyedEvents.ROUND + ofOther.size());

            // The successor must wait for the killed subtask's segment.
            events.scale(1);
            events.write();
            flink.replaceTaskManagers(true);
            awaitLong(() -> Files.readAllLines(noted).size() >= events.count());
            List<String> all = Files.readAllLines(noted).stream()
                    .map(line -> line.substring(line.indexOf(' ') + 1))
                    .toList();
            assertThat(Kept.disorder(all))
                    .as("no duplicates, because all events were checkpointed before the kill")
                    .isEmpty();
        }
    }

    private static String submit(
            FlinkProcesses flink, HeadraceServer server, Path deadly, String subtasks, String checkpoint)
            throws Exception {
        return flink.submit(
                CopyJob.class,
                server.controller(),
                "shop/source",
                "shop/target",
                subtasks,
                deadly.toString(),
                checkpoint,
                server.controller(),
                "-");
    }
}
