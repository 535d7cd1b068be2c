/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.DirectoryNotEmptyException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.NoSuchFileException;
import java.nio.file.OpenOption;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * An in-memory disk with hard links that guarantees only what was synced. A power cut keeps any subset of a file's
 * unsynced sectors and of a directory's unsynced changes, so a move between directories may leave both names or none.
 * Link counts always match the names, as they do after a file system check. Thread-safe.
 */
final class PowerCutDisk {
    private static final int SECTOR_BYTES = 512;

    /** A file or directory. Its arrays are never modified, so that copies of the disk can share them. */
    static final class Inode {
        final boolean isDirectory;
        private byte[] cached = new byte[0];
        private byte[] synced = new byte[0];
        private final BitSet dirtySectors = new BitSet();
        private final Map<String, Inode> entries = new TreeMap<>();
        private final Map<String, Inode> syncedEntries = new TreeMap<>();
        private final List<Change> changes = new ArrayList<>();

        private Inode(boolean isDirectory) {
            this.isDirectory = isDirectory;
        }

        private void change(String removed, String added, Inode inode) {
            Change change = new Change(removed, added, inode);
            change.applyTo(entries);
            changes.add(change);
        }

        private byte[] persist(IntStream sectors, int size) {
            byte[] bytes = Arrays.copyOf(synced, size);
            sectors.map(sector -> sector * SECTOR_BYTES)
                    .filter(start -> start < size)
                    .forEach(start ->
                            System.arraycopy(cached, start, bytes, start, Math.min(SECTOR_BYTES, size - start)));
            return bytes;
        }

        private int linksTo(Inode target) {
            return entries.values().stream()
                    .mapToInt(child -> child.equals(target) ? 1 : child.linksTo(target))
                    .sum();
        }
    }

    /** An atomic change of one directory. Either name may be empty. */
    private record Change(String removed, String added, Inode inode) {
        void applyTo(Map<String, Inode> entries) {
            entries.remove(removed);
            if (!added.isEmpty()) {
                entries.put(added, inode);
            }
        }
    }

    private final Inode root;
    private Consumer<String> listener = operation -> {};
    private int operationsUntilError = -1;
    private int errors;

    /** Creates a disk with the given durable top-level directories. */
    PowerCutDisk(List<String> directories) {
        this(new Inode(true));
        directories.forEach(name -> root.entries.put(name, new Inode(true)));
        root.syncedEntries.putAll(root.entries);
    }

    private PowerCutDisk(Inode root) {
        this.root = root;
    }

    /** Sets the listener that runs after each modification or sync, before any other operation can start. */
    synchronized void afterEachOperation(Consumer<String> value) {
        listener = value;
    }

    /** Lets one modification or sync fail after the given number have succeeded. A negative number cancels this. */
    synchronized void failAfter(int operations) {
        operationsUntilError = operations;
    }

    /** Returns the number of errors injected so far. */
    synchronized int errors() {
        return errors;
    }

    private boolean failsNow() {
        boolean fails = operationsUntilError-- == 0;
        errors += fails ? 1 : 0;
        return fails;
    }

    private void injectError() throws IOException {
        if (failsNow()) {
            throw new IOException("Input/output error");
        }
    }

    /** Returns the disk as the next process would find it after a kill: unsynced changes remain unsynced. */
    synchronized PowerCutDisk afterKill() {
        return new PowerCutDisk(copy(root, new HashMap<>()));
    }

    private static Inode copy(Inode inode, Map<Inode, Inode> copies) {
        Inode copy = new Inode(inode.isDirectory);
        Inode existing = copies.putIfAbsent(inode, copy);
        if (existing != null) {
            return existing;
        }
        copy.cached = inode.cached;
        copy.synced = inode.synced;
        copy.dirtySectors.or(inode.dirtySectors);
        inode.entries.forEach((name, child) -> copy.entries.put(name, copy(child, copies)));
        inode.syncedEntries.forEach((name, child) -> copy.syncedEntries.put(name, copy(child, copies)));
        inode.changes.forEach(
                change -> copy.changes.add(new Change(change.removed, change.added, copy(change.inode, copies))));
        return copy;
    }

    /** Returns the disk as it would be after a power cut that each unsynced change survives with a probability. */
    synchronized PowerCutDisk afterPowerCut(Random random, double survival) {
        PowerCutDisk disk = afterKill();
        cut(disk.root, random, survival);
        return disk;
    }

    private static void cut(Inode inode, Random random, double survival) {
        if (!inode.dirtySectors.isEmpty()) {
            int grown = inode.cached.length - inode.synced.length;
            int kept = random.nextDouble() >= survival ? 0 : random.nextBoolean() ? grown : random.nextInt(grown + 1);
            inode.synced = inode.persist(
                    inode.dirtySectors.stream().filter(sector -> random.nextDouble() < survival),
                    inode.synced.length + kept);
            inode.dirtySectors.clear();
        }
        inode.cached = inode.synced;
        inode.changes.stream()
                .filter(change -> random.nextDouble() < survival)
                .forEach(change -> change.applyTo(inode.syncedEntries));
        inode.changes.clear();
        inode.entries.clear();
        inode.entries.putAll(inode.syncedEntries);
        inode.entries.values().forEach(child -> cut(child, random, survival));
    }

    synchronized Inode find(Path path) throws NoSuchFileException {
        Inode inode = path.getParent() == null ? root : parent(path).entries.get(name(path));
        if (inode == null) {
            throw new NoSuchFileException(path.toString());
        }
        return inode;
    }

    private Inode parent(Path path) throws NoSuchFileException {
        return find(Objects.requireNonNull(path.getParent()));
    }

    private static String name(Path path) {
        return String.valueOf(path.getFileName());
    }

    synchronized List<String> list(Path directory) throws IOException {
        return List.copyOf(find(directory).entries.keySet());
    }

    synchronized int links(Path file) throws IOException {
        return root.linksTo(find(file));
    }

    synchronized Inode open(Path path, Set<? extends OpenOption> options) throws IOException {
        if (options.contains(StandardOpenOption.CREATE_NEW)
                || (options.contains(StandardOpenOption.CREATE)
                        && !parent(path).entries.containsKey(name(path)))) {
            add("create ", path, new Inode(false));
        }
        return find(path);
    }

    synchronized void createDirectory(Path path) throws IOException {
        add("mkdir ", path, new Inode(true));
    }

    synchronized void link(Path link, Path existing) throws IOException {
        add("link ", link, find(existing));
    }

    private void add(String operation, Path path, Inode inode) throws IOException {
        if (parent(path).entries.containsKey(name(path))) {
            throw new FileAlreadyExistsException(path.toString());
        }
        injectError();
        parent(path).change("", name(path), inode);
        listener.accept(operation + path);
    }

    synchronized void delete(Path path) throws IOException {
        Inode inode = find(path);
        if (!inode.entries.isEmpty()) {
            throw new DirectoryNotEmptyException(path.toString());
        }
        injectError();
        parent(path).change(name(path), "", inode);
        listener.accept("delete " + path);
    }

    synchronized void move(Path from, Path to) throws IOException {
        Inode inode = find(from);
        injectError();
        if (parent(from).equals(parent(to))) {
            parent(from).change(name(from), name(to), inode);
        } else {
            parent(from).change(name(from), "", inode);
            parent(to).change("", name(to), inode);
        }
        listener.accept("move " + from + " " + to);
    }

    /** Returns a file's content, which must not be modified. */
    synchronized byte[] content(Inode file) {
        return file.cached;
    }

    /** Writes all bytes, or half of them if it fails. */
    synchronized void write(Path path, Inode file, int position, ByteBuffer bytes) throws IOException {
        boolean fails = failsNow();
        int end = position + bytes.remaining() / (fails ? 2 : 1);
        file.cached = Arrays.copyOf(file.cached, Math.max(file.cached.length, end));
        bytes.get(file.cached, position, end - position);
        file.dirtySectors.set(position / SECTOR_BYTES, (end + SECTOR_BYTES - 1) / SECTOR_BYTES);
        listener.accept("write " + path);
        if (fails) {
            throw new IOException("No space left on device");
        }
    }

    /** As on Linux, a failed sync leaves a file's data in the cache, and no later sync writes it. */
    synchronized void sync(Path path, Inode inode) throws IOException {
        byte[] content = inode.persist(inode.dirtySectors.stream(), inode.cached.length);
        inode.dirtySectors.clear();
        injectError();
        inode.synced = content;
        inode.changes.forEach(change -> change.applyTo(inode.syncedEntries));
        inode.changes.clear();
        listener.accept("sync " + path);
    }
}
