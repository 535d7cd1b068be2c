/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.tiering.HardLinks;
import io.headrace.tiering.retained.SharedJournal;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.AtomicMoveNotSupportedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** Shares the journal's files with long-term storage, and takes them back as spares. Thread-safe. */
final class JournalFileSharing implements SharedJournal {

    private final Path directory;
    private final Journal journal;
    private final JournalCleaner cleaner;
    private final Map<String, JournaledPartition> partitions;

    JournalFileSharing(
            Path directory, Journal journal, JournalCleaner cleaner, Map<String, JournaledPartition> partitions) {
        this.directory = directory;
        this.journal = journal;
        this.cleaner = cleaner;
        this.partitions = partitions;
    }

    @Override
    public @Nullable Location locate(String log, long frame) {
        JournaledPartition partition = partitions.get(log);
        FrameRun run = partition == null ? null : partition.frames().find(frame);
        return run == null
                ? null
                : new Location(run.file().number(), Math.toIntExact(run.position(frame) + EntryHeader.bytes(log)));
    }

    @Override
    public boolean link(long number, Path link) throws IOException {
        JournalFile file = journal.files().get(number);
        return file != null && file.link(directory, link);
    }

    @Override
    public boolean contains(long file) {
        return journal.files().containsKey(file);
    }

    @Override
    public boolean recycle(Path file) throws IOException {
        if (!cleaner.wantsSpare()
                || !HardLinks.isOnlyLink(file)
                || !Files.isWritable(file)
                || !journal.fitsSpare(Files.size(file))) {
            return false;
        }
        ByteBuffer bytes = ByteBuffer.allocate(JournalFile.SECTOR_BYTES);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.READ)) {
            channel.read(bytes, 0);
        }
        FileHeader header = FileHeader.decode(bytes.flip());
        if (header == null || !journal.hasReleased(header)) {
            return false;
        }
        String spare = JournalFile.spareName(header.file());
        // Copying a data directory can separate the two links of a file, so the journal may have its own copy.
        if (Files.exists(directory.resolve(JournalFile.name(header.file())))
                || Files.exists(directory.resolve(spare))) {
            return false;
        }
        try {
            Files.move(file, directory.resolve(spare), StandardCopyOption.ATOMIC_MOVE);
        } catch (AtomicMoveNotSupportedException e) {
            // The storage has been moved to another file system.
            return false;
        }
        try {
            AtomicFileWriter.syncDirectory(Objects.requireNonNull(file.getParent()));
        } finally {
            journal.spares().add(spare);
        }
        return true;
    }
}
