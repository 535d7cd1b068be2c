/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.Unpooled;
import io.pravega.client.segment.impl.Segment;
import io.pravega.shared.NameUtils;
import io.pravega.shared.protocol.netty.WireCommands;
import java.net.URI;
import java.nio.file.Path;
import java.nio.file.StandardWatchEventKinds;
import java.nio.file.WatchService;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Copies {@linkplain RandomHistory seeded histories} with an interrupted mirror and through an archive, and compares
 * both copies with the source. Each seed has its own scope. To repeat one, set {@code compat.seed}.
 */
@DisplayName("Mirror and backup")
class MirrorDifferentialTest {
    private static final long FIRST_SEED = Long.getLong("compat.seed", 1);

    private final List<RandomHistory> histories = new ArrayList<>();
    private final SoftAssertions softly = new SoftAssertions();

    @Test
    void copiesHistoriesFromHeadrace(@TempDir Path archive) throws Exception {
        copyAndCompare(startHeadrace("source"), archive, 1, 1);
    }

    @Test
    @Tag("soak")
    void copiesLongHistoriesFromHeadrace(@TempDir Path archive) throws Exception {
        copyAndCompare(startHeadrace("source"), archive, 12, 4);
    }

    @Test
    @Tag("soak")
    @EnabledIfSystemProperty(named = "compat.isolated", matches = "true", disabledReason = "run .ci/soak migration")
    void copiesHistoriesFromPravega(@TempDir Path archive) throws Exception {
        copyAndCompare(Server.startReference("differential-pravega"), archive, 4, 2);
    }

    private static Server startHeadrace(String role) {
        return Server.startHeadrace("differential-" + role, "--watermark-period", Server.PERIOD);
    }

    private void copyAndCompare(Server started, Path directory, int seeds, int rounds) throws Exception {
        try (Server source = started;
                Server mirrored = startHeadrace("mirrored");
                Server restored = startHeadrace("restored");
                Client clients = new Client(source)) {
            boolean isPravega = source instanceof ReferenceProcess;
            List<String> scopes = new ArrayList<>();
            List<String> selection = new ArrayList<>();
            for (long seed = FIRST_SEED; seed < FIRST_SEED + seeds; seed++) {
                String scope = "seed-" + seed;
                histories.add(new RandomHistory(clients.register(new Client(source, scope)), seed, !isPravega));
                scopes.add(scope);
                selection.add(scope);
                if (isPravega) {
                    RandomHistory.tableSegments(scope).forEach(segment -> selection.add("--table-segment=" + segment));
                }
            }
            URI archive = directory.toUri();
            forEachHistory(RandomHistory::advance);
            for (int round = 0; round < rounds; round++) {
                MirrorProcess.run("", source.controller(), archive, selection);
                MirrorProcess.run("", archive, restored.controller(), scopes);
                try (MirrorProcess mirror = new MirrorProcess(source.controller(), mirrored.controller(), selection)) {
                    mirror.awaitInitialCopy();
                    forEachHistory(RandomHistory::advance);
                }
                interruptBackup(source, directory, selection);
            }
            forEachHistory(RandomHistory::advance);
            assertRejectsEarlyTableWrite(mirrored, scopes.get(0));

            MirrorProcess.run("release --quiet 1ms", source.controller(), mirrored.controller(), selection);
            MirrorProcess.run("", source.controller(), archive, selection);
            MirrorProcess.run("release --quiet 1ms", archive, restored.controller(), scopes);

            forEachHistory(history -> compare(history, Map.of("mirror", mirrored, "restore", restored)));
            softly.assertAll();
        }
    }

    private interface HistoryTask {
        void run(RandomHistory history) throws Exception;
    }

    private void forEachHistory(HistoryTask task) throws Exception {
        List<Future<?>> running = new ArrayList<>();
        histories.forEach(history -> running.add(history.client().runAsync(() -> task.run(history))));
        for (Future<?> result : running) {
            result.get();
        }
    }

    /** Kills a backup as soon as it starts to write data. */
    private static void interruptBackup(Server source, Path archive, List<String> selection) throws Exception {
        try (WatchService watcher = archive.getFileSystem().newWatchService()) {
            archive.resolve("data").register(watcher, StandardWatchEventKinds.ENTRY_CREATE);
            MirrorProcess backup = new MirrorProcess(source.controller(), archive.toUri(), selection);
            try (backup) {
                assertThat(watcher.poll(HANG_SECONDS, TimeUnit.SECONDS)).isNotNull();
            }
        }
    }

    private void assertRejectsEarlyTableWrite(Server target, String scope) throws Exception {
        String segment = new Segment(scope, RandomHistory.TABLE, 0).getKVTScopedName();
        var entries = new WireCommands.TableEntries(List.of(Map.entry(
                new WireCommands.TableKey(Unpooled.copyInt(99), WireCommands.TableKey.NO_VERSION),
                new WireCommands.TableValue(Unpooled.copyInt(1)))));
        try (Client client = new Client(target, scope);
                StoreConnection store = new StoreConnection(client, segment)) {
            softly.assertThat(store.sendAndReceive(new WireCommands.UpdateTableEntries(1, segment, "", entries, -1)))
                    .as("reply to a table write before the release")
                    .isInstanceOf(WireCommands.WrongHost.class);
        }
    }

    private void compare(RandomHistory history, Map<String, Server> targets) throws Exception {
        String scope = history.client().scope();
        Set<String> expected = ScopeObserver.observe(history.client(), RandomHistory.tableSegments(scope));
        assertThat(expected).as("internal streams are observed").anyMatch(fact -> fact.startsWith("_MARK"));
        for (Map.Entry<String, Server> target : targets.entrySet()) {
            try (Client copy = new Client(target.getValue(), scope)) {
                Set<String> actual = ScopeObserver.observe(copy, RandomHistory.tableSegments(scope));
                List<String> differences = continueOn(copy);
                expected.stream()
                        .filter(fact -> !actual.contains(fact))
                        .forEach(fact -> differences.add("source: " + fact));
                actual.stream()
                        .filter(fact -> !expected.contains(fact))
                        .forEach(fact -> differences.add("target: " + fact));
                synchronized (softly) {
                    softly.assertThat(differences)
                            .as("%s of %s", target.getKey(), scope)
                            .isEmpty();
                }
            }
        }
    }

    /** Uses a released copy, and returns the ways in which it does not continue where the source stopped. */
    private List<String> continueOn(Client copy) {
        List<String> differences = new ArrayList<>();
        UUID id = copy.controller()
                .createTransaction(copy.scopedStream(RandomHistory.TIMED), 10_000)
                .join()
                .getTxnId();
        if (histories.stream().anyMatch(history -> history.transactions().contains(id))) {
            differences.add("transaction ID " + id + " is used again");
        }
        // The second watermark shows that the cleanup after the first one is complete.
        RandomHistory.emitWatermark(copy, 1_000);
        RandomHistory.emitWatermark(copy, 2_000);
        if (copy.segment(NameUtils.getMarkStreamForStream(RandomHistory.TIMED), 0)
                        .fetchCurrentSegmentHeadOffset()
                        .join()
                > 0) {
            differences.add("copied watermarks were deleted");
        }
        return differences;
    }
}
