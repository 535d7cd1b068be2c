/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.Done;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.record.FileUsage;
import java.io.IOException;
import java.nio.file.Files;
import java.util.NavigableSet;
import java.util.TreeSet;
import org.jspecify.annotations.Nullable;

/** Rebuilds the {@link LivenessTable} after startup, in steps on the cleaner thread. */
final class LivenessScan {

    private static final int PAGE_SIZE = 256;

    private enum Phase {
        LISTING_FILES,
        READING_CHUNKS,
        CHECKING_MARKERS,
        COMPLETE
    }

    private final RetainedDirectory directory;
    private final StoredChunks chunks;
    private final LivenessTable table;
    private final ChunkLocks locks;
    private volatile Phase phase = Phase.LISTING_FILES;
    private boolean hasFiles;
    private @Nullable String nextPage;

    /** Chunks that had a marker when the scan started and have not been read yet. */
    private final NavigableSet<String> expected = new TreeSet<>();

    LivenessScan(RetainedDirectory directory, StoredChunks chunks, LivenessTable table, ChunkLocks locks) {
        this.directory = directory;
        this.chunks = chunks;
        this.table = table;
        this.locks = locks;
    }

    /** Thread-safe. */
    boolean isComplete() {
        return phase == Phase.COMPLETE;
    }

    /** Runs the next step. After an exception, the next call repeats it. */
    void step() throws IOException {
        phase = switch (phase) {
            case LISTING_FILES -> listFiles();
            case READING_CHUNKS -> readPage();
            case CHECKING_MARKERS -> readUnlisted();
            case COMPLETE -> Phase.COMPLETE;
        };
    }

    private Phase listFiles() throws IOException {
        for (long id : directory.listFiles()) {
            hasFiles |= table.addUnscanned(id, Files.size(directory.file(id)));
        }
        if (!hasFiles) {
            return Phase.COMPLETE;
        }
        expected.addAll(directory.listChunks());
        return Phase.READING_CHUNKS;
    }

    private Phase readPage() throws IOException {
        ChunkPage page = chunks.list(nextPage, PAGE_SIZE);
        for (ChunkInfo info : page.chunks()) {
            read(ChunkName.of(info.chunk()));
        }
        nextPage = page.next();
        return nextPage == null ? Phase.CHECKING_MARKERS : Phase.READING_CHUNKS;
    }

    private Phase readUnlisted() throws IOException {
        while (!expected.isEmpty()) {
            read(ChunkName.of(expected.first()));
        }
        table.onScanCompleted();
        return Phase.COMPLETE;
    }

    private void read(ChunkName chunk) throws IOException {
        if (RetainedDirectory.supports(chunk)) {
            locks.call(chunk, () -> {
                if (table.usage(chunk.name()).count() == 0) {
                    table.setUsage(chunk.name(), readUsage(chunk));
                }
                return Done.DONE;
            });
        }
        expected.remove(chunk.name());
    }

    private FileUsage readUsage(ChunkName chunk) throws IOException {
        try {
            FileUsage usage = chunks.records().readUsage(chunk);
            directory.requireComplete(chunk, usage);
            return usage;
        } catch (StorageException e) {
            directory.requireDeleted(chunk, e);
            return FileUsage.NONE;
        }
    }
}
