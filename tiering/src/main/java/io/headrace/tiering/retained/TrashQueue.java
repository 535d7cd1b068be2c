/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.DiskPacer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;

/**
 * Disposes of large files on the cleaner thread, so that paced deletions do not occupy the storage's workers. The
 * queue is the trash directory, so it survives a restart and takes bounded memory.
 */
final class TrashQueue {

    private static final int MAX_LISTED = 1_024;

    private final RetainedDirectory directory;
    private final SharedJournal journal;
    private final DiskPacer pacer;
    private final Deque<Path> listed = new ArrayDeque<>();
    private volatile boolean hasUnlisted = true;

    TrashQueue(RetainedDirectory directory, SharedJournal journal, DiskPacer pacer) {
        this.directory = directory;
        this.journal = journal;
        this.pacer = pacer;
    }

    /** Durably removes a file from its directory. Thread-safe. */
    void add(Path file) throws IOException {
        try {
            directory.moveToTrash(file);
        } finally {
            hasUnlisted = true;
        }
    }

    /** Recycles or deletes one file. Returns false if the trash is empty. */
    boolean disposeNext() throws IOException {
        try {
            if (listed.isEmpty() && hasUnlisted) {
                hasUnlisted = false;
                listed.addAll(directory.listTrash(MAX_LISTED));
            }
            Path file = listed.poll();
            if (file == null) {
                return false;
            }
            hasUnlisted = true;
            if (!journal.recycle(file)) {
                pacer.delete(file);
            }
            return true;
        } catch (IOException e) {
            hasUnlisted = true;
            throw e;
        }
    }
}
