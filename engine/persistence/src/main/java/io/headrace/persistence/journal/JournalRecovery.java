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

/** Opens what a journal has, when a process starts. Nothing is deleted, and nothing is written before all is read. */
final class JournalRecovery {
    private static final int COPY_BYTES = 1 << 20;

    private final JournalDirectory directory;
    private final List<String> names;
    private final Map<String, FrameIndex> frames = new HashMap<>();
    private final Map<String, PartitionDescriptor> descriptors = new HashMap<>();
    private final List<JournalFile> files = new ArrayList<>();
    private final List<String> spares = new ArrayList<>();

    /** A file that had been begun, and has nothing that was acknowledged. */
    private @Nullable JournalFile unwritten;

    // Where the newest file ends, up to where it is known to have been synced, and what is in it.
    private long end;
    private long synced;
    private List<NamedRun> newestRuns = List.of();

    private JournalRecovery(JournalDirectory directory) throws IOException {
        this.directory = directory;
        this.names = directory.list().stream().sorted().toList();
    }

    /**
     * A journal that can be written.
     *
     * @param partitions all that have a log
     */
    record Recovered(Journal journal, List<JournaledPartition> partitions) {}

    /**
     * Opens a journal, or makes a new one in an empty directory.
     *
     * @throws DamagedException if something is missing or not as it was written
     */
    static Recovered open(JournalDirectory directory, long fileBytes) throws IOException {
        JournalRecovery recovery = new JournalRecovery(directory);
        JournalFormat format = recovery.format();
        recovery.readFiles(format);
        recovery.readDescriptors();
        long newest = recovery.names.stream()
                .filter(name -> JournalFile.isName(name) || JournalFile.isSpareName(name))
                .mapToLong(JournalFile::number)
                .max()
                .orElse(0);
        recovery.cut();
        if (format.isVersion1()) {
            long lastFile =
                    recovery.files.stream().mapToLong(JournalFile::number).max().orElse(0);
            format = new JournalFormat(format.identity(), lastFile + 1);
            format.write(directory);
        }
        Journal journal =
                new Journal(directory, format, fileBytes, recovery.files, recovery.end, newest, recovery.spares);
        return new Recovered(
                journal,
                recovery.descriptors.entrySet().stream()
                        .map(each ->
                                new JournaledPartition(each.getKey(), recovery.frames(each.getKey()), each.getValue()))
                        .toList());
    }

    /** Whether a file of this name belongs to a journal that has been used. */
    static boolean isOfJournal(String name) {
        return JournalFile.isName(name) || PartitionDescriptor.isName(name) || name.equals(JournalFormat.FILE);
    }

    private JournalFormat format() throws IOException {
        if (names.contains(JournalFormat.FILE)) {
            return JournalFormat.read(directory);
        }
        if (names.stream().anyMatch(JournalRecovery::isOfJournal)) {
            throw new DamagedException(directory + " has a journal, but no file named " + JournalFormat.FILE
                    + ": restore it from a backup");
        }
        JournalFormat format = JournalFormat.random();
        format.write(directory);
        return format;
    }

    private void readFiles(JournalFormat format) throws IOException {
        List<FileHeader> headers = new ArrayList<>();
        for (String name : names) {
            if (JournalFile.isSpareName(name)) {
                spares.add(name);
            } else if (JournalFile.isName(name)) {
                JournalFile file =
                        new JournalFile(directory.toString(), format, JournalFile.number(name), directory.open(name));
                FileHeader header = header(file, format.identity());
                if (header != null) {
                    files.add(file);
                    headers.add(header);
                } else {
                    JournalScan.checkNew(file);
                    unwritten = file;
                }
            }
        }
        for (int i = 0; i < files.size(); i++) {
            boolean isNewest = i == files.size() - 1;
            List<NamedRun> runs = isNewest ? readNewest(files.get(i)) : readComplete(files.get(i), headers.get(i + 1));
            runs.forEach(named -> frames(named.partition()).add(named.run()));
            files.get(i).completed();
        }
    }

    /** The header of a file; null if it has none, as after a crash right after it was begun. */
    private static @Nullable FileHeader header(JournalFile file, long identity) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(JournalFile.SECTOR_BYTES);
        file.channel().read(bytes, 0);
        FileHeader header = FileHeader.of(bytes.flip());
        if (header != null && header.journal() != identity) {
            throw new DamagedException(file + " belongs to another journal: put back the file that was here");
        }
        // A file that is written over has the header of its former use until its first frames are synced.
        return header == null || header.file() != file.number() ? null : header;
    }

    private List<NamedRun> readComplete(JournalFile file, FileHeader next) throws IOException {
        if (next.before() != file.number()) {
            throw new DamagedException(directory + "/" + JournalFile.name(next.before())
                    + " is missing or damaged: restore it from a backup");
        }
        List<NamedRun> runs = FileIndex.read(file, next.end());
        if (runs != null) {
            return runs;
        }
        JournalScan scan = JournalScan.of(file);
        if (scan.end() != next.end()) {
            throw new DamagedException("the journal is damaged at " + file.at(scan.end())
                    + ": it had been written up to byte " + next.end());
        }
        return scan.runs();
    }

    private List<NamedRun> readNewest(JournalFile file) throws IOException {
        JournalScan scan = JournalScan.of(file);
        end = scan.end();
        synced = scan.synced();
        newestRuns = scan.runs();
        return newestRuns;
    }

    /**
     * Drops what is behind the end of the journal, and makes durable what is before it. Called when all is known to be there. A
     * process that was killed may have written frames without a sync: they are found, and count from now on, but so far only
     * the system's memory has them.
     */
    private void cut() throws IOException {
        if (!files.isEmpty()) {
            JournalFile newest = files.get(files.size() - 1);
            // Before the index, which says that all of it has been synced.
            writeAgain(newest.channel());
            FileIndex.write(newest, end, newestRuns);
            newest.channel().sync();
        }
        JournalFile begun = unwritten;
        if (begun != null) {
            begun.channel().close();
            String spare = JournalFile.spareName(begun.number());
            directory.rename(JournalFile.name(begun.number()), spare);
            spares.add(spare);
        }
    }

    /**
     * A sync alone would not do. If the last process ended because one had failed, Linux has kept those pages in its cache and takes them
     * for written (Rebello et al., "Can Applications Recover from fsync Failures?", USENIX ATC 2020).
     */
    private void writeAgain(JournalChannel newest) throws IOException {
        if (synced < end) {
            ByteBuffer bytes = ByteBuffer.allocate((int) Math.min(end - synced, COPY_BYTES));
            for (long at = synced; at < end; at += bytes.capacity()) {
                newest.read(bytes.clear().limit((int) Math.min(bytes.capacity(), end - at)), at);
                newest.write(new ByteBuffer[] {bytes.flip()}, at);
            }
            newest.sync();
        }
    }

    private FrameIndex frames(String partition) {
        return frames.computeIfAbsent(partition, name -> new FrameIndex());
    }

    private void readDescriptors() throws IOException {
        for (String name : names) {
            if (PartitionDescriptor.isName(name)) {
                String partition = PartitionDescriptor.partition(name);
                descriptors.put(partition, PartitionDescriptor.read(directory, partition));
            }
        }
        for (String partition : frames.keySet()) {
            if (!descriptors.containsKey(partition)) {
                throw new DamagedException(directory + " has frames of " + partition
                        + ", but not its descriptor: restore it from a backup");
            }
        }
        for (Map.Entry<String, PartitionDescriptor> each : descriptors.entrySet()) {
            checkFrames(each.getKey(), each.getValue());
        }
    }

    /** Fails if a partition lacks frames that it must have, and forgets those that it does not need. */
    private void checkFrames(String partition, PartitionDescriptor descriptor) throws DamagedException {
        FrameIndex index = frames(partition);
        long missing = index.firstMissing(descriptor.firstFrame());
        if (missing < Math.max(descriptor.end(), index.end())) {
            throw new DamagedException("frame " + missing + " of " + partition + " is missing in " + directory
                    + ", though it had been acknowledged: restore the directory from a backup");
        }
        index.removeBelow(descriptor.firstFrame());
    }
}
