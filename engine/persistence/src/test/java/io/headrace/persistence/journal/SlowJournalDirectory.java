/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Random;

/** Simulates a slow disk. Mutating operations are delayed randomly, or blocked until released or indefinitely. */
final class SlowJournalDirectory implements JournalDirectory {
    private static final int MAX_DELAY_MICROS = 500;

    private final JournalDirectory disk;
    private final Random random;
    private long operationsUntilBlock = Long.MAX_VALUE;
    private boolean delayWrites = true;
    private long writes;
    private boolean blocked;
    private boolean removed;
    private boolean failsOnce;
    private volatile Runnable descriptorHook = () -> {};

    SlowJournalDirectory(JournalDirectory disk, long seed) {
        this.disk = disk;
        this.random = new Random(seed);
    }

    /** Allows the given number of mutating operations, then blocks the next one until {@link #unblock} is called. */
    synchronized void blockAfter(long operations) {
        operationsUntilBlock = operations;
    }

    /** Blocks the next sync until {@link #unblock} is called. Writes still complete, and the write counter is reset. */
    synchronized void blockSyncs() {
        operationsUntilBlock = 0;
        delayWrites = false;
        writes = 0;
    }

    /** Runs an action at the end of each descriptor update, on the thread that writes the descriptor. */
    void onDescriptorUpdate(Runnable action) {
        descriptorHook = action;
    }

    synchronized void awaitWrites(long count) throws InterruptedException {
        while (writes < count) {
            wait();
        }
    }

    private synchronized void beforeWrite() throws IOException {
        if (delayWrites) {
            beforeMutation();
        }
    }

    private synchronized void afterWrite() {
        writes++;
        notifyAll();
    }

    synchronized void unblock() {
        operationsUntilBlock = Long.MAX_VALUE;
        notifyAll();
    }

    /**
     * Like {@link #unblock}, but fails the blocked operation. Linux reports a failed sync only once; the next sync
     * succeeds without persisting the data.
     */
    synchronized void failBlocked() {
        failsOnce = true;
        unblock();
    }

    /** Simulates removing the disk: all pending and future mutating operations fail. */
    synchronized void remove() {
        removed = true;
        notifyAll();
    }

    /** Returns whether an operation is blocked. */
    synchronized boolean isBlocked() {
        return blocked;
    }

    /** Waits until {@link #isBlocked} returns true. */
    synchronized void awaitBlocked() throws InterruptedException {
        while (!blocked) {
            wait();
        }
    }

    private synchronized void beforeMutation() throws IOException {
        try {
            long end = System.nanoTime() + 1_000L * random.nextInt(MAX_DELAY_MICROS);
            while (System.nanoTime() < end) {
                wait(0, 100_000);
            }
            if (operationsUntilBlock < Long.MAX_VALUE) {
                operationsUntilBlock--;
            }
            if (operationsUntilBlock < 0) {
                // Notify outside the loop. Otherwise two blocked threads would wake each other indefinitely and starve
                // a third.
                blocked = true;
                notifyAll();
            }
            while (operationsUntilBlock < 0 && !removed) {
                wait();
            }
            blocked = false;
        } catch (InterruptedException e) {
            removed = true;
        }
        if (removed) {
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
        beforeMutation();
        disk.rename(from, to);
        if (!JournalFile.isJournalName(to) && !JournalFile.isSpareName(to)) {
            descriptorHook.run();
        }
    }

    @Override
    public void delete(String name) throws IOException {
        beforeMutation();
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
            beforeMutation();
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
