/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.tiering.DiskPacer;
import java.util.concurrent.TimeUnit;

/** Derives the pace of background I/O from the journal's activity and space. Thread-safe. */
final class JournalPressure {

    private static final long IDLE_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final DiskPacer pacer = new DiskPacer(this::mode);
    private volatile long lastAppendNanos = System.nanoTime() - IDLE_NANOS;
    private volatile boolean needsSpace;

    DiskPacer pacer() {
        return pacer;
    }

    void onAppend() {
        lastAppendNanos = System.nanoTime();
    }

    /** Sets whether the journal exceeds its budget or its disk is short of space. */
    void setNeedsSpace(boolean value) {
        needsSpace = value;
    }

    private DiskPacer.Mode mode() {
        if (needsSpace) {
            return DiskPacer.Mode.UNLIMITED;
        }
        return System.nanoTime() - lastAppendNanos < IDLE_NANOS ? DiskPacer.Mode.YIELDING : DiskPacer.Mode.CONTINUOUS;
    }
}
