/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.journal.JournalRecovery.Recovered;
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
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests journal recovery after disk and power failures at arbitrary points. */
class JournalCrashTest {
    private static final int FILE_BYTES = 64 << 10;
    private static final int MAX_FRAME = 12 << 10;
    private static final List<String> PARTITIONS = List.of("segments-0", "segments-1", "streams-0");

    @ParameterizedTest
    @ValueSource(ints = {0, 1, 2, 3})
    void whatWasCommittedIsThereAfterEachCrash(int seed) throws IOException {
        for (int life = 0; life < 50; life++) {
            Server server = new Server(100L * seed + life);
            for (int start = 0; start < 8; start++) {
                server.runUntilItFails();
            }
            server.verifyWhatIsThere();
        }
    }

    @Test
    void aDamagedFrameThatHadBeenSyncedIsReportedWithItsPlace() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        JournaledPartition partition = begin(disk);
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
    void aMissingFileIsReported() throws IOException {
        for (long missing = 1; missing <= 3; missing++) {
            MemoryDirectory disk = new MemoryDirectory(1);
            JournaledPartition partition = begin(disk);
            Journal journal = JournalRecovery.open(disk, FILE_BYTES).journal();
            for (long frame = 1; journal.newestFile() < 4; frame++) {
                journal.add(
                        partition.name(), partition.frames(), 1, frame, Unpooled.wrappedBuffer(new byte[MAX_FRAME]));
                journal.commit();
            }
            disk.delete(JournalFile.name(missing));
            assertThatThrownBy(() -> JournalRecovery.open(disk, FILE_BYTES))
                    .isInstanceOf(DamagedException.class)
                    .hasMessageContaining("missing");
        }
    }

    @Test
    void aFileOfAnotherJournalIsRefused() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        MemoryDirectory other = new MemoryDirectory(2);
        for (MemoryDirectory each : List.of(disk, other)) {
            JournaledPartition partition = begin(each);
            Journal journal = JournalRecovery.open(each, FILE_BYTES).journal();
            journal.add(partition.name(), partition.frames(), 1, 1, Unpooled.wrappedBuffer(new byte[100]));
            journal.commit();
        }
        byte[] foreign = other.bytes(JournalFile.name(1));
        System.arraycopy(foreign, 0, disk.bytes(JournalFile.name(1)), 0, foreign.length);
        assertThatThrownBy(() -> JournalRecovery.open(disk, FILE_BYTES)).hasMessageContaining("another journal");
    }

    /** Stale event data in a reused file can look like a valid entry. */
    @Test
    void whatOnlyLooksLikeAnEntryIsNone() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        JournaledPartition partition = begin(disk);
        Journal journal = JournalRecovery.open(disk, FILE_BYTES).journal();
        journal.add(partition.name(), partition.frames(), 1, 1, Unpooled.wrappedBuffer(new byte[100]));
        journal.commit();
        ByteBuffer behind = ByteBuffer.wrap(disk.bytes(JournalFile.name(1))).position(2 * JournalFile.SECTOR_BYTES);
        EntryHeader.put(behind, 1, 0, 1, 2, partition.name(), ByteBuffer.allocate(10));

        assertThat(JournalRecovery.open(disk, FILE_BYTES).partitions().get(0).end())
                .isEqualTo(2);
    }

    @Test
    void aJournalOfVersion1GoesOn() throws IOException {
        MemoryDirectory disk = new MemoryDirectory(1);
        JournaledPartition partition = begin(disk);
        TextFile.write(disk, JournalFormat.FILE, "headrace journal 1\nidentity 2a\n");
        Journal journal = new Journal(disk, JournalFormat.read(disk), FILE_BYTES, List.of(), 0, 0, List.of());
        for (long frame = 1; frame <= 3; frame++) {
            journal.add(partition.name(), partition.frames(), 1, frame, Unpooled.wrappedBuffer(new byte[100]));
            journal.commit();
            Recovered recovered = JournalRecovery.open(disk, FILE_BYTES);
            journal = recovered.journal();
            partition = recovered.partitions().get(0);
            assertThat(partition.frames().firstMissing(1)).isEqualTo(frame + 1);
        }
        assertThat(JournalFormat.read(disk)).isEqualTo(new JournalFormat(42, 2));
        assertThat(LongStream.of(1, 2, 3).map(file -> ByteBuffer.wrap(disk.bytes(JournalFile.name(file)))
                        .getLong(JournalFile.SECTOR_BYTES + 8)))
                .as("file tags, with the second and third masked by 0x2a")
                .containsExactly(1L, 0x28L, 0x29L);
    }

    /** Creates a journal with one partition descriptor. */
    private static JournaledPartition begin(MemoryDirectory disk) throws IOException {
        JournalRecovery.open(disk, FILE_BYTES);
        PartitionDescriptor.NEW.ofNextOwner().write(disk, "segments-0");
        return new JournaledPartition("segments-0", new FrameIndex(), PartitionDescriptor.NEW.ofNextOwner());
    }

    /** Simulates a server on a faulty disk and tracks which frames must survive. */
    private static final class Server {
        private final Random random;
        private final MemoryDirectory disk;

        /** The committed frames, followed by uncommitted frames that may be lost. */
        private final Map<String, List<byte[]>> written = new HashMap<>();

        private final Map<String, Integer> committed = new HashMap<>();

        Server(long seed) throws IOException {
            random = new Random(seed);
            disk = new MemoryDirectory(seed);
            JournalRecovery.open(disk, FILE_BYTES);
            for (String partition : PARTITIONS) {
                PartitionDescriptor.NEW.ofNextOwner().write(disk, partition);
                written.put(partition, new ArrayList<>());
                committed.put(partition, 0);
            }
        }

        void runUntilItFails() throws IOException {
            if (random.nextBoolean()) {
                failWhileRecovering();
            }
            Recovered recovered = verifyWhatIsThere();
            disk.failAfter(random.nextInt(200));
            try {
                while (true) {
                    write(recovered);
                }
            } catch (IOException e) {
                end();
            }
        }

        private void failWhileRecovering() throws DamagedException {
            disk.failAfter(random.nextInt(6));
            try {
                JournalRecovery.open(disk, FILE_BYTES);
            } catch (DamagedException e) {
                throw e;
            } catch (IOException e) {
                assertThat(e).hasMessage("simulated disk failure");
            }
            end();
        }

        private void end() {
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
        private void write(Recovered recovered) throws IOException {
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
                journal.synced(sync);
            }
            committed.putAll(covered);
            for (JournaledPartition partition : recovered.partitions()) {
                assertThat(partition.end() - 1)
                        .as("readable frames")
                        .isEqualTo(covered.getOrDefault(partition.name(), 0).longValue());
            }
        }

        private void add(Recovered recovered) throws IOException {
            for (int count = 1 + random.nextInt(5); count > 0; count--) {
                JournaledPartition partition = recovered
                        .partitions()
                        .get(random.nextInt(recovered.partitions().size()));
                byte[] bytes = new byte[1 + random.nextInt(random.nextBoolean() ? 300 : MAX_FRAME)];
                random.nextBytes(bytes);
                if (!recovered.journal().hasRoom(bytes.length)) {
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

        Recovered verifyWhatIsThere() throws IOException {
            Recovered recovered = JournalRecovery.open(disk, FILE_BYTES);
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
