/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/** A disk that takes its time for what changes something: a random one, or until it is let go, or for ever. */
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

    /** After some more changes the next one does not return, until {@link #letGo}. */
    synchronized void holdAfter(long changes) {
        untilHeld = changes;
    }

    /** The next sync does not return, until {@link #letGo}. Writes do, and are counted from here on. */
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

    /** As {@link #letGo}, but what was held fails. Linux reports a failed sync once, and the next one succeeds without that data. */
    synchronized void failHeld() {
        failsOnce = true;
        letGo();
    }

    /** What it has not done by now is never done. */
    synchronized void remove() {
        gone = true;
        notifyAll();
    }

    /** Whether somebody waits for the disk. */
    synchronized boolean isHeld() {
        return held;
    }

    /** Returns when {@link #isHeld}. */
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
                // Not in the loop: two held threads would wake each other for ever, and keep the monitor from a third.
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
            throw new IOException("the disk is gone");
        }
        if (failsOnce) {
            failsOnce = false;
            throw new IOException("the disk has failed for a moment");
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
        return "late " + disk;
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
