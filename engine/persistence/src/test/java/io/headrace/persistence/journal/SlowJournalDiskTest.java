/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.LogAppendStats;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.partition.Partition;
import io.headrace.engine.partition.PartitionListener;
import io.headrace.engine.partition.PartitionOptions;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.testkit.log.EchoMachine;
import io.headrace.testkit.log.InMemoryLogStore;
import io.netty.buffer.Unpooled;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.SplittableRandom;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.LongStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the journal on a disk that is slow, hangs or fails. */
class SlowJournalDiskTest {
    private static final int FILE_BYTES = 64 << 10;
    private static final List<String> PARTITIONS = List.of("a", "b", "c");
    private static final JournalOptions OPTIONS = new JournalOptions(Path.of("unused"), FILE_BYTES, 8 * FILE_BYTES);

    private final MemoryDirectory memory = new MemoryDirectory(1);
    private final List<String> failures = new CopyOnWriteArrayList<>();
    private final JournalOwner owner = new JournalOwner();

    @AfterEach
    void tearDown() {
        owner.close();
    }

    /** Simulates a power failure while a disk operation is hanging. */
    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3, 4, 5, 6, 7})
    void acknowledgesOnlyDurableFrames(int seed) throws Exception {
        Random random = new Random(seed);
        SlowJournalDirectory disk = new SlowJournalDirectory(memory, seed);
        Map<String, List<Long>> acknowledged = new HashMap<>();
        JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add);
        List<PartitionLog> logs = new ArrayList<>();
        for (String partition : PARTITIONS) {
            logs.add(owner.open(store, partition));
            acknowledged.put(partition, new ArrayList<>());
        }
        disk.blockAfter(random.nextInt(300));
        while (!disk.isBlocked()) {
            // Limit in-flight frames as a partition does, because the writer queue has no other bound.
            int capacity = 2 * Journal.MAX_FRAMES
                    - store.stats().stream()
                            .mapToInt(LogAppendStats::pendingFrames)
                            .sum();
            for (int frames = Math.min(capacity, 1 + random.nextInt(8)); frames > 0; frames--) {
                int index = random.nextInt(PARTITIONS.size());
                String partition = PARTITIONS.get(index);
                owner.execute(
                        () -> append(logs.get(index), partition, Objects.requireNonNull(acknowledged.get(partition))));
            }
            owner.awaitLoop();
        }
        // If the blocked operation is a descriptor write, the writer may be idle. Append once more to make it fail.
        owner.execute(() -> append(logs.get(0), "a", Objects.requireNonNull(acknowledged.get("a"))));
        owner.awaitLoop();
        disk.remove();
        store.close();
        owner.awaitLoop();
        assertThat(failures).isNotEmpty();

        memory.crash();
        try (JournalLogStore next = JournalLogStore.open(memory, OPTIONS, failures::add)) {
            for (String partition : PARTITIONS) {
                List<Long> frames = Objects.requireNonNull(acknowledged.get(partition));
                assertThat(frames)
                        .as("acknowledgement order")
                        .isEqualTo(
                                LongStream.rangeClosed(1, frames.size()).boxed().toList());
                PartitionLog log = owner.open(next, partition);
                assertThat(log.nextFrame()).isGreaterThan(frames.size());
                for (long frame : frames) {
                    assertThat(owner.read(log, frame)).isEqualTo(bytes(partition, frame));
                }
            }
        }
    }

    private static void append(PartitionLog log, String partition, List<Long> acknowledged) {
        long frame = log.nextFrame();
        log.append(
                frame,
                Unpooled.wrappedBuffer(bytes(partition, frame)),
                Callback.of(done -> acknowledged.add(frame), cause -> {}));
    }

    /**
     * A descriptor update takes four operations: delete the previous temp file, then write, sync and rename the new
     * one.
     */
    @ParameterizedTest
    @CsvSource({"1, false", "2, true"})
    void treatsDescriptorSyncFailureAsFatalButNotWriteFailure(int operations, boolean isFatal) throws Exception {
        try (JournalLogStore store = JournalLogStore.open(memory, OPTIONS, failures::add)) {
            memory.failAfter(operations);
            assertThatThrownBy(() -> owner.open(store, "a"))
                    .hasMessageContaining("failed to write the descriptor of a:");
            assertThat(failures).hasSize(isFatal ? 1 : 0);
        }
    }

    /** If the sync fails, the following frame must fail too, even though the next sync would succeed. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void writesNextFrameDuringLargeSync(boolean fails) throws Exception {
        SlowJournalDirectory disk = new SlowJournalDirectory(memory, 1);
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add)) {
            PartitionLog log = owner.open(store, "a");
            owner.append(log, new byte[1]);
            owner.append(log, new byte[1]); // ensures that the descriptor update for the new file is queued
            owner.truncate(log, 1); // no-op truncation to wait for that update
            BlockingQueue<Boolean> results = new LinkedBlockingQueue<>();
            Runnable append = () -> log.append(
                    log.nextFrame(),
                    Unpooled.wrappedBuffer(new byte[FILE_BYTES / 4]),
                    Callback.of(done -> results.add(true), cause -> results.add(false)));
            disk.blockSyncs();
            owner.execute(append);
            disk.awaitBlocked();
            owner.execute(append);
            disk.awaitWrites(2);
            owner.awaitLoop();
            assertThat(results).isEmpty();
            if (fails) {
                disk.failBlocked();
            } else {
                disk.unblock();
            }
            assertThat(List.of(results.take(), results.take())).containsOnly(!fails);
            assertThat(failures).hasSize(fails ? 1 : 0);
        } finally {
            disk.unblock();
        }
    }

    @Test
    void servesTruncationWhenRolloversOutpaceDescriptorUpdates() throws Exception {
        SlowJournalDirectory disk = new SlowJournalDirectory(memory, 1);
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add)) {
            PartitionLog log = owner.open(store, "a");
            CompletableFuture<Boolean> rolledOver = new CompletableFuture<>();
            AtomicInteger updates = new AtomicInteger();
            disk.onDescriptorUpdate(() -> {
                rolledOver.join();
                updates.incrementAndGet();
                owner.append(log, new byte[1]); // as under load, the descriptor is outdated at once
            });
            for (int file = 0; file < 7; file++) {
                owner.append(log, new byte[FILE_BYTES / 2]);
            }
            owner.append(log, new byte[1]); // ensures that the last rollover has been reported
            rolledOver.complete(true);
            owner.truncate(log, 2);
            assertThat(updates)
                    .as("the running update, one more, the checkpoint and the truncation")
                    .hasValueLessThanOrEqualTo(4);
        }
    }

    @Test
    void timesOutOnCloseWhenDiskHangs() throws Exception {
        SlowJournalDirectory disk = new SlowJournalDirectory(memory, 1);
        JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add);
        PartitionLog log = owner.open(store, "a");
        List<Long> acknowledged = new ArrayList<>();
        disk.blockAfter(0);
        owner.execute(() -> append(log, "a", acknowledged));
        disk.awaitBlocked();
        while (store.pendingIoMillis() < 2) {
            Thread.onSpinWait();
        }
        store.close(10);
        assertThat(failures).singleElement().asString().contains("is not responding");
        owner.awaitLoop();
        assertThat(acknowledged).isEmpty();
        disk.remove();
    }

    /** This bounds the memory used by pending writes: connections are paused while their appends are unacknowledged. */
    @Test
    void limitsFramesInFlightOnSlowDisk() throws Exception {
        SlowJournalDirectory disk = new SlowJournalDirectory(memory, 1);
        try (JournalLogStore store = JournalLogStore.open(disk, OPTIONS, failures::add)) {
            CompletableFuture<Boolean> ready = new CompletableFuture<>();
            PartitionListener listener = new PartitionListener() {
                @Override
                public void serving() {
                    ready.complete(true);
                }

                @Override
                public void onFailure(Throwable cause) {
                    failures.add(cause.toString());
                }
            };
            Partition<Long, Long> partition = new Partition<>(
                    "a",
                    new EchoMachine(),
                    store,
                    new InMemoryLogStore(),
                    owner.loop(),
                    System::currentTimeMillis,
                    new SplittableRandom(1),
                    PartitionOptions.DEFAULT,
                    listener);
            owner.execute(partition::start);
            ready.join();
            BlockingQueue<Long> sums = new LinkedBlockingQueue<>();
            ReplyTo<Long> results = new ReplyTo<>() {
                @Override
                public void reply(Long sum) {
                    sums.add(sum);
                }

                @Override
                public void lost(String reason) {
                    failures.add(reason);
                }
            };
            disk.blockAfter(0);
            int commands = 10_000;
            for (int i = 0; i < commands; i++) {
                owner.execute(() -> partition.submit(1L, results));
            }
            disk.awaitBlocked();
            owner.awaitLoop(); // waits for the commands
            owner.awaitLoop(); // waits for the frame sends queued by the commands
            LogAppendStats stats = store.stats().get(0);
            assertThat(stats.pendingFrames()).isBetween(1, PartitionOptions.DEFAULT.maxFramesInFlight());
            assertThat(sums).isEmpty();
            disk.unblock();
            for (long sum = 1; sum <= commands; sum++) {
                assertThat(sums.take()).isEqualTo(sum);
            }
            CompletableFuture<Boolean> closed = new CompletableFuture<>();
            owner.execute(() -> partition.close(() -> closed.complete(true)));
            closed.join();
        } finally {
            disk.unblock();
        }
        assertThat(failures).isEmpty();
    }

    private static byte[] bytes(String partition, long frame) {
        Random random = new Random(partition.hashCode() + frame);
        byte[] bytes = new byte[1 + random.nextInt(5_000)];
        random.nextBytes(bytes);
        return bytes;
    }
}
