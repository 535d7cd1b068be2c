/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Done;
import io.headrace.engine.log.PartitionLog;
import io.headrace.persistence.ensemble.BookieProcess;
import io.headrace.persistence.ensemble.TestZooKeeper;
import io.headrace.testkit.disk.SmallDisk;
import io.headrace.testkit.runner.TestTier;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * Stops three bookies simultaneously during writes and verifies that no acknowledged frame is lost. Set the number of
 * iterations with, for example, {@code -Dbookies.kills=100}.
 */
@Tag("long")
@Tag("scaled")
final class KilledBookiesTest {
    private static final int KILLS = Integer.getInteger("bookies.kills", TestTier.size(1, 5));
    private static final List<String> BOOKIES = List.of("first", "second", "third");
    private static final int LOGS = 4;
    private static final int IN_FLIGHT = 16;

    private static final int FRAME_BYTES = 20_000;

    /**
     * Maximum frames across all logs between two kills. The bookies flush their entry logs about every 1,700 frames.
     */
    private static final int MAX_FRAMES = 4_000;

    private static final long ROLL_BYTES = 8L << 20;
    private static final int DISK_MIB = 4_096;

    @TempDir
    private Path directory;

    private final Random random = new Random(7);
    private final List<BookieProcess> bookies = new ArrayList<>();
    private final List<TrackedLog> logs = new ArrayList<>();
    private TestZooKeeper zooKeeper;

    @BeforeEach
    void startZooKeeper() throws InterruptedException {
        zooKeeper = TestZooKeeper.start(directory.resolve("zookeeper"));
        for (int i = 0; i < LOGS; i++) {
            logs.add(new TrackedLog("test-" + i));
        }
    }

    @AfterEach
    void tearDown() {
        killBookies();
        logs.forEach(log -> log.frames.close());
        zooKeeper.close();
    }

    private interface Fault {
        void inject() throws IOException;
    }

    @Test
    void preservesAcknowledgedFramesWhenAllBookiesAreKilled() throws Exception {
        assertSurvives(directory, this::killBookies);
    }

    /** Unlike a kill, this also discards the writes in the page cache. */
    @Test
    void preservesAcknowledgedFramesWhenAllBookiesLosePower() throws Exception {
        try (SmallDisk disk = SmallDisk.mountExt4(directory.resolve("disk"), DISK_MIB)) {
            assertSurvives(disk.path(), () -> {
                disk.cutPower();
                killBookies();
                disk.remount();
            });
        }
    }

    private void assertSurvives(Path disk, Fault fault) throws Exception {
        for (int kill = 0; kill < KILLS; kill++) {
            startBookies(disk);
            try (BookKeeperLogStore store = connect()) {
                for (TrackedLog log : logs) {
                    log.verify(store);
                }
                int count = random.nextInt(MAX_FRAMES);
                for (int i = 0; i < count; i++) {
                    logs.get(i % LOGS).append();
                }
                fault.inject();
                logs.forEach(TrackedLog::close);
            }
        }
        startBookies(disk);
        try (BookKeeperLogStore store = connect()) {
            for (TrackedLog log : logs) {
                log.verify(store);
            }
        }
        killBookies();
    }

    private BookKeeperLogStore connect() throws InterruptedException {
        return BookKeeperLogStore.connect(LogOptions.of(zooKeeper.connectString())
                .withQuorums(BOOKIES.size(), BOOKIES.size(), BOOKIES.size() - 1)
                .withRollBytes(ROLL_BYTES));
    }

    private void startBookies(Path disk) throws IOException {
        for (String name : BOOKIES) {
            bookies.add(BookieProcess.launch(disk.resolve(name), zooKeeper.connectString()));
        }
        for (BookieProcess bookie : bookies) {
            bookie.awaitReady();
        }
    }

    private void killBookies() {
        bookies.forEach(BookieProcess::kill);
        bookies.forEach(BookieProcess::close);
        bookies.clear();
    }

    /** A log and its expected state. */
    private static final class TrackedLog {
        private final TestLog frames;
        private final Deque<CompletableFuture<Done>> pendingAppends = new ArrayDeque<>();

        /** Null until the log is opened. */
        private @Nullable PartitionLog log;

        /** The last frame that must survive. */
        private long acknowledged;

        /** The first frame written after the second-to-last kill. Earlier frames are truncated. */
        private long oldest = 1;

        private long nextOldest = 1;

        TrackedLog(String partition) {
            frames = new TestLog(partition, FRAME_BYTES);
        }

        /** Opens the log and verifies all of its frames. */
        void verify(BookKeeperLogStore store) throws InterruptedException {
            PartitionLog opened = BookieCluster.openWithRetry(frames, store);
            long end = opened.nextFrame();
            assertThat(end).as(frames.partition()).isGreaterThan(acknowledged);
            frames.read(opened, oldest, end - 1);
            frames.truncate(opened, nextOldest);
            log = opened;
            acknowledged = end - 1;
            oldest = nextOldest;
            nextOldest = end;
        }

        void append() {
            if (pendingAppends.size() == IN_FLIGHT) {
                frames.await(pendingAppends.remove());
                acknowledged++;
            }
            pendingAppends.add(frames.appendAsync(Objects.requireNonNull(log)));
        }

        /** Closes the log and records which frames have been acknowledged. */
        void close() {
            while (!pendingAppends.isEmpty() && isAcknowledged(pendingAppends.remove())) {
                acknowledged++;
            }
            pendingAppends.clear();
            frames.loop().execute(Objects.requireNonNull(log)::close);
        }

        private static boolean isAcknowledged(CompletableFuture<Done> append) {
            return append.isDone() && !append.isCompletedExceptionally();
        }
    }
}
