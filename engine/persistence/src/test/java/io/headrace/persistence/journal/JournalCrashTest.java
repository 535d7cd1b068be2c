/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.journal.JournalRecovery.RecoveryResult;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import org.junit.jupiter.api.Test;

/** Tests journal recovery after disk and power failures at arbitrary points. */
class JournalCrashTest {
    private static final int FILE_BYTES = 64 << 10;
    private static final int MAX_FRAME_BYTES = 12 << 10;
    private static final List<String> PARTITIONS = List.of("segments-0", "segments-1", "streams-0");

    @Test
    @Seeded
    void preservesCommittedFramesAcrossCrashes() {
        Seeds.run(6, 200, seed -> {
            SimulatedServer server = new SimulatedServer(seed);
            for (int start = 0; start < 8; start++) {
                server.runUntilFailure();
            }
            server.recoverAndVerify();
        });
    }

    @Test
    void reportsPositionOfCorruptSyncedFrame() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        JournaledPartition partition = createJournal(disk);
        Journal journal = JournalRecovery.open(disk, FILE_BYTES).journal();
        for (long frame = 1; frame <= 3; frame++) {
            journal.add(partition.name(), partition.frames(), 1, frame, Unpooled.wrappedBuffer(new byte[100]));
            journal.commit();
        }
        disk.bytes(JournalFile.name(1))[2 * JournalFile.SECTOR_BYTES + 90]++;

        assertThatThrownBy(() -> JournalRecovery.open(disk, FILE_BYTES))
                .hasMessageContaining("byte 1024 of memory/0000000000000001.journal")
                .hasMessageContaining("had been synced");
    }

    @Test
    void reportsMissingFile() throws IOException {
        for (long missing = 1; missing <= 3; missing++) {
            MemoryDirectory disk = new MemoryDirectory(1);
            JournaledPartition partition = createJournal(disk);
            Journal journal = JournalRecovery.open(disk, FILE_BYTES).journal();
            for (long frame = 1; journal.newestFile() < 4; frame++) {
                journal.add(
                        partition.name(),
                        partition.frames(),
                        1,
                        frame,
                        Unpooled.wrappedBuffer(new byte[MAX_FRAME_BYTES]));
                journal.commit();
            }
            disk.delete(JournalFile.name(missing));
            assertThatThrownBy(() -> JournalRecovery.open(disk, FILE_BYTES))
                    .isInstanceOf(CorruptJournalException.class)
                    .hasMessageContaining("missing");
        }
    }

    @Test
    void rejectsFileFromAnotherJournal() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        MemoryDirectory other = new MemoryDirectory(2);
        for (MemoryDirectory directory : List.of(disk, other)) {
            JournaledPartition partition = createJournal(directory);
            Journal journal = JournalRecovery.open(directory, FILE_BYTES).journal();
            journal.add(partition.name(), partition.frames(), 1, 1, Unpooled.wrappedBuffer(new byte[100]));
            journal.commit();
        }
        byte[] foreign = other.bytes(JournalFile.name(1));
        System.arraycopy(foreign, 0, disk.bytes(JournalFile.name(1)), 0, foreign.length);
        assertThatThrownBy(() -> JournalRecovery.open(disk, FILE_BYTES)).hasMessageContaining("another journal");
    }

    /** Stale event data in a reused file can look like a valid entry. */
    @Test
    void ignoresForgedEntry() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        JournaledPartition partition = createJournal(disk);
        Journal journal = JournalRecovery.open(disk, FILE_BYTES).journal();
        journal.add(partition.name(), partition.frames(), 1, 1, Unpooled.wrappedBuffer(new byte[100]));
        journal.commit();
        ByteBuffer tail = ByteBuffer.wrap(disk.bytes(JournalFile.name(1))).position(2 * JournalFile.SECTOR_BYTES);
        EntryHeader.encode(tail, 1, 0, 1, 2, partition.name(), ByteBuffer.allocate(10));

        assertThat(JournalRecovery.open(disk, FILE_BYTES).partitions().get(0).end())
                .isEqualTo(2);
    }

    /** Creates a journal with one partition descriptor. */
    private static JournaledPartition createJournal(MemoryDirectory disk) throws IOException {
        JournalRecovery.open(disk, FILE_BYTES);
        PartitionDescriptor.NEW.withNextEpoch().write(disk, "segments-0");
        return new JournaledPartition("segments-0", new FrameIndex(), PartitionDescriptor.NEW.withNextEpoch());
    }

    /** Simulates a server on a faulty disk and tracks which frames must survive. */
    private static final class SimulatedServer {
        private final Random random;
        private final MemoryDirectory disk;

        /** The committed frames, followed by uncommitted frames that may be lost. */
        private final Map<String, List<byte[]>> written = new HashMap<>();

        private final Map<String, Integer> committed = new HashMap<>();

        SimulatedServer(long seed) throws IOException {
            random = new Random(seed);
            disk = new MemoryDirectory(seed);
            JournalRecovery.open(disk, FILE_BYTES);
            for (String partition : PARTITIONS) {
                PartitionDescriptor.NEW.withNextEpoch().write(disk, partition);
                written.put(partition, new ArrayList<>());
                committed.put(partition, 0);
            }
        }

        void runUntilFailure() throws IOException {
            if (random.nextBoolean()) {
                failWhileRecovering();
            }
            RecoveryResult recovered = recoverAndVerify();
            disk.failAfter(random.nextInt(200));
            try {
                while (true) {
                    write(recovered);
                }
            } catch (IOException e) {
                crashOrRestart();
            }
        }

        private void failWhileRecovering() throws CorruptJournalException {
            disk.failAfter(random.nextInt(6));
            try {
                JournalRecovery.open(disk, FILE_BYTES);
            } catch (CorruptJournalException e) {
                throw e;
            } catch (IOException e) {
                assertThat(e).hasMessage("simulated disk failure");
            }
            crashOrRestart();
        }

        private void crashOrRestart() {
            if (random.nextBoolean()) {
                disk.crash();
            } else {
                disk.restartProcess();
            }
        }

        /**
         * Writes and syncs frames. Half of the time, more frames are written during the sync; these are uncommitted
         * even if the sync happens to persist them.
         */
        private void write(RecoveryResult recovered) throws IOException {
            Journal journal = recovered.journal();
            add(recovered);
            Map<String, Integer> covered = new HashMap<>();
            written.forEach((partition, frames) -> covered.put(partition, frames.size()));
            if (random.nextBoolean()) {
                journal.commit();
            } else {
                journal.write();
                Journal.Sync sync = journal.nextSync();
                boolean isSyncFirst = random.nextBoolean();
                if (isSyncFirst) {
                    sync.run();
                }
                add(recovered);
                journal.write();
                if (!isSyncFirst) {
                    sync.run();
                }
                journal.onSynced(sync);
            }
            committed.putAll(covered);
            for (JournaledPartition partition : recovered.partitions()) {
                assertThat(partition.end() - 1)
                        .as("readable frames")
                        .isEqualTo(covered.getOrDefault(partition.name(), 0).longValue());
            }
        }

        private void add(RecoveryResult recovered) throws IOException {
            for (int count = 1 + random.nextInt(5); count > 0; count--) {
                JournaledPartition partition = recovered
                        .partitions()
                        .get(random.nextInt(recovered.partitions().size()));
                byte[] bytes = new byte[1 + random.nextInt(random.nextBoolean() ? 300 : MAX_FRAME_BYTES)];
                random.nextBytes(bytes);
                if (!recovered.journal().hasCapacity(bytes.length)) {
                    break;
                }
                List<byte[]> frames = written(partition.name());
                frames.add(bytes);
                recovered
                        .journal()
                        .add(partition.name(), partition.frames(), 1, frames.size(), Unpooled.wrappedBuffer(bytes));
            }
        }

        private List<byte[]> written(String partition) {
            return Objects.requireNonNull(written.get(partition));
        }

        RecoveryResult recoverAndVerify() throws IOException {
            RecoveryResult recovered = JournalRecovery.open(disk, FILE_BYTES);
            assertThat(recovered.partitions()).hasSize(PARTITIONS.size());
            for (JournaledPartition partition : recovered.partitions()) {
                List<byte[]> frames = written(partition.name());
                int found = (int) partition.end() - 1;
                assertThat(found).isBetween(committed.get(partition.name()), frames.size());
                for (int frame = 1; frame <= found; frame++) {
                    FrameRun run = Objects.requireNonNull(partition.frames().find(frame));
                    ByteBuf read = run.read(partition.name(), frame, UnpooledByteBufAllocator.DEFAULT);
                    assertThat(ByteBufUtil.getBytes(read)).isEqualTo(frames.get(frame - 1));
                    read.release();
                }
                // Uncommitted frames may or may not survive, but the outcome is final after recovery.
                frames.subList(found, frames.size()).clear();
                committed.put(partition.name(), found);
            }
            return recovered;
        }
    }
}
