/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.engine.log.Callback;
import java.io.IOException;
import org.jspecify.annotations.Nullable;

/**
 * Removes everything that the journal has stored so far, by starting a new file and asking the owners to truncate their
 * logs to it. Until this object is closed, the journal reuses no files, because they contain old data. Only one erasure
 * may be open at a time.
 */
public final class JournalErasure implements AutoCloseable {

    private final JournalDirectory directory;
    private final Journal journal;
    private final JournalCleaner cleaner;
    private final Runnable scheduleClean;

    /** The number of the new file, or 0 until it is durable. */
    private volatile long firstFile;

    private volatile @Nullable Throwable failure;

    JournalErasure(JournalDirectory directory, Journal journal, JournalCleaner cleaner, Runnable scheduleClean) {
        this.directory = directory;
        this.journal = journal;
        this.cleaner = cleaner;
        this.scheduleClean = scheduleClean;
        journal.setReusesFiles(false);
    }

    /** Starts the new file. Runs on the background thread, and thus after any copy of old frames. */
    void start(JournalWriter writer) {
        writer.roll(Callback.of(file -> firstFile = file, cause -> failure = cause));
    }

    /** Advances the erasure, and returns whether all older files and all spares are gone. Blocks briefly. */
    public boolean poll() throws IOException {
        Throwable cause = failure;
        if (cause != null) {
            throw new IOException(cause.getMessage(), cause);
        }
        long first = firstFile;
        cleaner.eraseBelow(first);
        scheduleClean.run();
        return first > 0 && remainingFiles() == 0;
    }

    /** Returns the number of files that must still be removed. Blocks briefly. */
    public long remainingFiles() throws IOException {
        long first = firstFile;
        return directory.list().stream()
                .filter(name -> JournalFile.isJournalName(name) || JournalFile.isSpareName(name))
                .filter(name -> first == 0 || JournalFile.number(name) < first)
                .count();
    }

    @Override
    public void close() {
        cleaner.eraseBelow(0);
        journal.setReusesFiles(true);
        scheduleClean.run();
    }
}
