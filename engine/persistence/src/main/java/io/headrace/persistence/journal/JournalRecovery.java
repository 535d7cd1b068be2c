/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.persistence.journal.JournalDirectory.JournalChannel;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Recovers the journal at startup. Writes only after everything has been read. */
final class JournalRecovery {
    private static final Logger LOG = LoggerFactory.getLogger(JournalRecovery.class);
    private static final int COPY_BYTES = 1 << 20;

    private final JournalDirectory directory;
    private final List<String> names;
    private final Map<String, FrameIndex> frames = new HashMap<>();
    private final Map<String, PartitionDescriptor> descriptors = new HashMap<>();
    private final List<JournalFile> files = new ArrayList<>();
    private final List<String> spares = new ArrayList<>();

    /** Files without acknowledged data that a partition needs: a newly started file, and those before a gap. */
    private final List<JournalFile> surplus = new ArrayList<>();

    private final List<JournalChannel> channels = new ArrayList<>();

    // The newest file's end offset, known synced offset and runs.
    private long end;
    private long synced;
    private List<PartitionFrameRun> newestRuns = List.of();

    private JournalRecovery(JournalDirectory directory) throws IOException {
        this.directory = directory;
        this.names = directory.list().stream().sorted().toList();
    }

    /**
     * The result of recovery, with the journal ready for writing.
     *
     * @param partitions all partitions that have a log
     */
    record RecoveryResult(Journal journal, List<JournaledPartition> partitions) {}

    /**
     * Opens a journal, or creates one if the directory is empty.
     *
     * @throws CorruptJournalException if data is missing or corrupt
     */
    static RecoveryResult open(JournalDirectory directory, long fileBytes) throws IOException {
        JournalRecovery recovery = new JournalRecovery(directory);
        JournalFormat format = recovery.readOrCreateFormat();
        recovery.read(format);
        long newest = recovery.names.stream()
                .filter(name -> JournalFile.isJournalName(name) || JournalFile.isSpareName(name))
                .mapToLong(JournalFile::number)
                .max()
                .orElse(0);
        recovery.sealTail();
        recovery.retireSurplusFiles();
        if (!format.isCurrent()) {
            format.write(directory);
            LOG.info("Upgraded the format of {}; version 0.3.0 can no longer open it", directory);
        }
        Journal journal =
                new Journal(directory, format, fileBytes, recovery.files, recovery.end, newest, recovery.spares);
        return new RecoveryResult(journal, recovery.partitions());
    }

    /** Reads and checks a journal like {@link #open}, but writes nothing. */
    static ReadOnlyJournal inspect(JournalDirectory directory) throws IOException {
        JournalRecovery recovery = new JournalRecovery(directory);
        recovery.read(recovery.readOrCreateFormat());
        return new ReadOnlyJournal(recovery.partitions(), recovery.channels);
    }

    private List<JournaledPartition> partitions() {
        return descriptors.entrySet().stream()
                .map(entry -> new JournaledPartition(entry.getKey(), frames(entry.getKey()), entry.getValue()))
                .toList();
    }

    /** Returns whether a file with this name indicates an existing journal. */
    static boolean belongsToJournal(String name) {
        return JournalFile.isJournalName(name)
                || PartitionDescriptor.isDescriptorName(name)
                || name.equals(JournalFormat.FILE);
    }

    private JournalFormat readOrCreateFormat() throws IOException {
        if (names.contains(JournalFormat.FILE)) {
            return JournalFormat.read(directory);
        }
        if (names.stream().anyMatch(JournalRecovery::belongsToJournal)) {
            throw new CorruptJournalException(directory + " contains a journal but no file named " + JournalFormat.FILE
                    + "; restore it from a backup");
        }
        JournalFormat format = JournalFormat.random();
        format.write(directory);
        return format;
    }

    private void read(JournalFormat format) throws IOException {
        List<FileHeader> headers = openFiles(format);
        readDescriptors();
        for (int i = files.size() - 1; i >= 0; i--) {
            JournalFile file = files.get(i);
            boolean isNewest = i == files.size() - 1;
            try {
                List<PartitionFrameRun> runs = isNewest ? readNewest(file) : readComplete(file, headers.get(i + 1));
                runs.forEach(entry -> frames(entry.partition()).add(entry.run()));
                file.markComplete();
            } catch (CorruptJournalException gap) {
                List<JournalFile> older = files.subList(0, i + 1);
                if (isNewest || !isCompleteWithout(older)) {
                    throw gap;
                }
                LOG.info(
                        "Ignoring {} obsolete journal files up to {}, as left by an earlier backup",
                        older.size(),
                        file);
                surplus.addAll(older);
                older.clear();
                break;
            }
        }
        checkFrames();
    }

    /** Returns whether the files read so far have every frame that a descriptor or an older file shows to be needed. */
    private boolean isCompleteWithout(List<JournalFile> older) throws IOException {
        if (descriptors.entrySet().stream()
                .anyMatch(entry -> lacksFrames(entry.getKey(), entry.getValue().end()))) {
            return false;
        }
        for (JournalFile file : older) {
            if (JournalScan.of(file).runs().stream()
                    .anyMatch(
                            entry -> lacksFrames(entry.partition(), entry.run().end()))) {
                return false;
            }
        }
        return true;
    }

    /** Returns whether an untruncated frame is missing below {@code knownEnd} or below an existing frame. */
    private boolean lacksFrames(String partition, long knownEnd) {
        return firstMissing(partition) < Math.max(knownEnd, frames(partition).end());
    }

    private long firstMissing(String partition) {
        return frames(partition)
                .firstMissing(descriptors
                        .getOrDefault(partition, PartitionDescriptor.NEW)
                        .firstFrame());
    }

    /** Opens the journal files, and returns the headers of those that it has added to {@link #files}. */
    private List<FileHeader> openFiles(JournalFormat format) throws IOException {
        List<FileHeader> headers = new ArrayList<>();
        for (String name : names) {
            if (JournalFile.isSpareName(name)) {
                spares.add(name);
            } else if (JournalFile.isJournalName(name)) {
                JournalFile file =
                        new JournalFile(directory.toString(), format, JournalFile.number(name), directory.open(name));
                channels.add(file.channel());
                FileHeader header = readHeader(file, format.identity());
                if (header != null) {
                    files.add(file);
                    headers.add(header);
                } else {
                    JournalScan.checkNew(file);
                    surplus.add(file);
                }
            }
        }
        return headers;
    }

    /** Reads a file's header. Returns null if it has none, for example after a crash right after a rollover. */
    private static @Nullable FileHeader readHeader(JournalFile file, long identity) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(JournalFile.SECTOR_BYTES);
        file.channel().read(bytes, 0);
        FileHeader header = FileHeader.decode(bytes.flip());
        if (header != null && header.journal() != identity) {
            throw new CorruptJournalException(file + " belongs to another journal; restore the original file");
        }
        // A reused file keeps its previous header until its first frames are synced.
        return header == null || header.file() != file.number() ? null : header;
    }

    private List<PartitionFrameRun> readComplete(JournalFile file, FileHeader next) throws IOException {
        if (next.previousFile() != file.number()) {
            throw new CorruptJournalException(directory + "/" + JournalFile.name(next.previousFile())
                    + " is missing or corrupt; restore it from a backup");
        }
        List<PartitionFrameRun> runs = FileIndex.read(file, next.previousEnd());
        if (runs != null) {
            return runs;
        }
        JournalScan scan = JournalScan.of(file);
        if (scan.end() != next.previousEnd()) {
            throw new CorruptJournalException("journal is corrupt at " + file.describePosition(scan.end())
                    + ": expected valid entries up to byte " + next.previousEnd());
        }
        return scan.runs();
    }

    private List<PartitionFrameRun> readNewest(JournalFile file) throws IOException {
        JournalScan scan = JournalScan.of(file);
        end = scan.end();
        synced = scan.synced();
        newestRuns = scan.runs();
        return newestRuns;
    }

    /**
     * Discards data after the end of the journal and makes everything before it durable. Called once validation has
     * succeeded. A killed process may have written frames without syncing them; these become part of the log, but may
     * so far exist only in the page cache.
     */
    private void sealTail() throws IOException {
        if (!files.isEmpty()) {
            JournalFile newest = files.get(files.size() - 1);
            // Must precede the index, which marks all earlier data as synced.
            rewriteUnsynced(newest.channel());
            FileIndex.write(newest, end, newestRuns);
            newest.channel().sync();
        }
    }

    /** Turns the surplus files into spares, and deletes any spare whose name a file will need when it is freed. */
    private void retireSurplusFiles() throws IOException {
        for (JournalFile file : files) {
            deleteSpareOf(file);
        }
        for (JournalFile file : surplus) {
            deleteSpareOf(file);
            file.channel().close();
            String spare = JournalFile.spareName(file.number());
            directory.rename(JournalFile.name(file.number()), spare);
            spares.add(spare);
        }
    }

    private void deleteSpareOf(JournalFile file) throws IOException {
        String spare = JournalFile.spareName(file.number());
        if (spares.remove(spare)) {
            directory.delete(spare);
        }
    }

    /**
     * Rewrites and syncs the unsynced tail. A sync alone is not enough: if the previous process exited after a failed
     * sync, Linux keeps the affected pages cached and marks them clean (Rebello et al., "Can Applications Recover from
     * fsync Failures?", USENIX ATC 2020).
     */
    private void rewriteUnsynced(JournalChannel newest) throws IOException {
        if (synced < end) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(end - synced, COPY_BYTES));
            for (long offset = synced; offset < end; offset += bytes.capacity()) {
                newest.read(bytes.clear().limit((int) Math.min(bytes.capacity(), end - offset)), offset);
                newest.write(new ByteBuffer[] {bytes.flip()}, offset);
            }
            newest.sync();
        }
    }

    private FrameIndex frames(String partition) {
        return frames.computeIfAbsent(partition, name -> new FrameIndex());
    }

    private void readDescriptors() throws IOException {
        for (String name : names) {
            if (PartitionDescriptor.isDescriptorName(name)) {
                String partition = PartitionDescriptor.partition(name);
                descriptors.put(partition, PartitionDescriptor.read(directory, partition));
            }
        }
    }

    /** Verifies that each partition has all required frames, and removes truncated frames from its index. */
    private void checkFrames() throws CorruptJournalException {
        for (String partition : frames.keySet()) {
            if (!descriptors.containsKey(partition)) {
                throw new CorruptJournalException(directory + " contains frames of " + partition
                        + " but its descriptor is missing; restore it from a backup");
            }
        }
        for (Map.Entry<String, PartitionDescriptor> entry : descriptors.entrySet()) {
            String partition = entry.getKey();
            if (lacksFrames(partition, entry.getValue().end())) {
                throw new CorruptJournalException("acknowledged frame " + firstMissing(partition) + " of " + partition
                        + " is missing from " + directory + "; restore the directory from a backup");
            }
            frames(partition).removeBelow(entry.getValue().firstFrame());
        }
    }
}
