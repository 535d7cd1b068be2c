/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/** Simulates a slow disk. Mutating operations are delayed randomly, or blocked until released or indefinitely. */
final class LateDirectory implements JournalDirectory {
    private static final int MAX_MICROS = 500;

    private final JournalDirectory disk;
    private final Random random;
    private long untilHeld = Long.MAX_VALUE;
    private boolean areWritesLate = true;
    private long writes;
    private boolean held;
    private boolean gone;
    private boolean failsOnce;

    LateDirectory(JournalDirectory disk, long seed) {
        this.disk = disk;
        this.random = new Random(seed);
    }

    /** Allows the given number of mutating operations, then blocks the next one until {@link #letGo} is called. */
    synchronized void holdAfter(long changes) {
        untilHeld = changes;
    }

    /** Blocks the next sync until {@link #letGo} is called. Writes still complete, and the write counter is reset. */
    synchronized void holdSyncs() {
        untilHeld = 0;
        areWritesLate = false;
        writes = 0;
    }

    synchronized void awaitWrites(long count) throws InterruptedException {
        while (writes < count) {
            wait();
        }
    }

    private synchronized void beforeWrite() throws IOException {
        if (areWritesLate) {
            change();
        }
    }

    private synchronized void afterWrite() {
        writes++;
        notifyAll();
    }

    synchronized void letGo() {
        untilHeld = Long.MAX_VALUE;
        notifyAll();
    }

    /**
     * Like {@link #letGo}, but fails the blocked operation. Linux reports a failed sync only once; the next sync
     * succeeds without persisting the data.
     */
    synchronized void failHeld() {
        failsOnce = true;
        letGo();
    }

    /** Simulates removing the disk: all pending and future mutating operations fail. */
    synchronized void remove() {
        gone = true;
        notifyAll();
    }

    /** Returns whether an operation is blocked. */
    synchronized boolean isHeld() {
        return held;
    }

    /** Waits until {@link #isHeld} returns true. */
    synchronized void awaitHeld() throws InterruptedException {
        while (!held) {
            wait();
        }
    }

    private synchronized void change() throws IOException {
        try {
            long end = System.nanoTime() + 1_000L * random.nextInt(MAX_MICROS);
            while (System.nanoTime() < end) {
                wait(0, 100_000);
            }
            if (untilHeld < Long.MAX_VALUE) {
                untilHeld--;
            }
            if (untilHeld < 0) {
                // Notify outside the loop. Otherwise two blocked threads would wake each other indefinitely and starve
                // a third.
                held = true;
                notifyAll();
            }
            while (untilHeld < 0 && !gone) {
                wait();
            }
            held = false;
        } catch (InterruptedException e) {
            gone = true;
        }
        if (gone) {
            throw new IOException("simulated disk removal");
        }
        if (failsOnce) {
            failsOnce = false;
            throw new IOException("simulated transient disk failure");
        }
    }

    @Override
    public List<String> list() throws IOException {
        return disk.list();
    }

    @Override
    public JournalChannel open(String name) throws IOException {
        return new Channel(disk.open(name));
    }

    @Override
    public void rename(String from, String to) throws IOException {
        change();
        disk.rename(from, to);
    }

    @Override
    public void delete(String name) throws IOException {
        change();
        disk.delete(name);
    }

    @Override
    public String toString() {
        return "slow " + disk;
    }

    private final class Channel implements JournalChannel {
        private final JournalChannel file;

        Channel(JournalChannel file) {
            this.file = file;
        }

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void read(ByteBuffer target, long position) throws IOException {
            file.read(target, position);
        }

        @Override
        public void write(ByteBuffer[] sources, long position) throws IOException {
            beforeWrite();
            file.write(sources, position);
            afterWrite();
        }

        @Override
        public void sync() throws IOException {
            change();
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
