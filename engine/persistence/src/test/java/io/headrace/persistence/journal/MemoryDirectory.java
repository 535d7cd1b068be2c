/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * An in-memory disk that simulates worst-case failures. In a crash, each unsynced sector is independently kept or lost,
 * regardless of write order. Writes may be partial, and all operations may start failing at a given point. As on Linux,
 * data from a failed sync may not be persisted by later syncs.
 */
final class MemoryDirectory implements JournalDirectory {
    private final Random random;
    private final Map<String, Content> files = new TreeMap<>();

    /** The number of mutating operations remaining before the disk fails. */
    private final AtomicLong remainingOperations = new AtomicLong(Long.MAX_VALUE);

    MemoryDirectory(long seed) {
        random = new Random(seed);
    }

    /** A file's current content, and the old sector contents that a crash may restore. */
    private static final class Content {
        private byte[] bytes = new byte[0];
        private final Map<Integer, byte[]> unsynced = new HashMap<>();

        /** The on-disk content of sectors that are marked clean but were never persisted. */
        private final Map<Integer, byte[]> lost = new HashMap<>();

        private int syncedSize;

        private void write(int position, byte[] written) {
            if (position + written.length > bytes.length) {
                bytes = Arrays.copyOf(bytes, position + written.length);
            }
            int first = position / JournalFile.SECTOR_BYTES;
            int last = (position + written.length - 1) / JournalFile.SECTOR_BYTES;
            for (int sector = first; sector <= last; sector++) {
                byte[] onDisk = lost.remove(sector);
                unsynced.putIfAbsent(sector, onDisk == null ? sector(sector) : onDisk);
            }
            System.arraycopy(written, 0, bytes, position, written.length);
        }

        private byte[] sector(int sector) {
            int from = sector * JournalFile.SECTOR_BYTES;
            return Arrays.copyOfRange(bytes, from, from + JournalFile.SECTOR_BYTES);
        }

        private void sync() {
            unsynced.clear();
            syncedSize = bytes.length;
        }

        private void loseRandomSectors(Random random) {
            unsynced.forEach((sector, before) -> {
                if (random.nextBoolean()) {
                    lost.put(sector, before);
                }
            });
            unsynced.clear();
        }

        private void crash(Random random) {
            loseRandomSectors(random);
            lost.forEach((sector, before) -> {
                int from = sector * JournalFile.SECTOR_BYTES;
                System.arraycopy(before, 0, bytes, from, Math.min(before.length, bytes.length - from));
            });
            lost.clear();
            if (random.nextBoolean()) {
                bytes = Arrays.copyOf(bytes, Math.max(syncedSize, random.nextInt(bytes.length + 1)));
            }
            sync();
        }
    }

    /** Fails the disk after the given number of mutating operations. A failing write is partially applied. */
    void failAfter(long operations) {
        remainingOperations.set(operations);
    }

    /** Simulates a process restart. Unsynced data remains in the page cache and may still be lost later. */
    void restartProcess() {
        remainingOperations.set(Long.MAX_VALUE);
    }

    /** Simulates a power failure and reboot. Directory entries are preserved. */
    synchronized void crash() {
        files.values().forEach(content -> content.crash(random));
        remainingOperations.set(Long.MAX_VALUE);
    }

    /** Returns a file's backing array, which tests may modify. */
    synchronized byte[] bytes(String name) {
        return Objects.requireNonNull(files.get(name)).bytes;
    }

    private void beforeMutation() throws IOException {
        if (remainingOperations.getAndDecrement() <= 0) {
            remainingOperations.set(0);
            throw new IOException("simulated disk failure");
        }
    }

    @Override
    public synchronized List<String> list() {
        return List.copyOf(files.keySet());
    }

    @Override
    public synchronized JournalChannel open(String name) {
        return new Channel(files.computeIfAbsent(name, key -> new Content()));
    }

    @Override
    public synchronized void rename(String from, String to) throws IOException {
        beforeMutation();
        files.put(to, files.remove(from));
    }

    @Override
    public synchronized void delete(String name) throws IOException {
        beforeMutation();
        files.remove(name);
    }

    @Override
    public String toString() {
        return "memory";
    }

    private final class Channel implements JournalChannel {
        private final Content content;

        Channel(Content content) {
            this.content = content;
        }

        @Override
        public long size() {
            synchronized (MemoryDirectory.this) {
                return content.bytes.length;
            }
        }

        @Override
        public void read(ByteBuffer target, long position) {
            synchronized (MemoryDirectory.this) {
                int length = (int) Math.max(0, Math.min(target.remaining(), content.bytes.length - position));
                target.put(content.bytes, (int) Math.min(position, content.bytes.length), length);
            }
        }

        @Override
        public void write(ByteBuffer[] sources, long position) throws IOException {
            synchronized (MemoryDirectory.this) {
                int offset = (int) position;
                for (ByteBuffer source : sources) {
                    byte[] bytes = new byte[source.remaining()];
                    source.get(bytes);
                    try {
                        beforeMutation();
                    } catch (IOException e) {
                        content.write(offset, Arrays.copyOf(bytes, random.nextInt(bytes.length + 1)));
                        throw e;
                    }
                    if (bytes.length > 0) {
                        content.write(offset, bytes);
                    }
                    offset += bytes.length;
                }
            }
        }

        @Override
        public void sync() throws IOException {
            synchronized (MemoryDirectory.this) {
                try {
                    beforeMutation();
                } catch (IOException e) {
                    content.loseRandomSectors(random);
                    throw new SyncFailedException(e.getMessage());
                }
                content.sync();
            }
        }

        @Override
        public void close() {}
    }
}
