/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import io.headrace.platform.InodeErrors;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.HardLinks;
import java.io.IOException;
import java.io.SyncFailedException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Objects;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/** A {@link JournalDirectory} backed by the local file system. */
final class FileSystemDirectory implements JournalDirectory {
    private final Path path;
    private final DiskPacer pacer;
    private final BooleanSupplier freeInode;

    /** Creates the directory if it does not exist. */
    FileSystemDirectory(Path path) throws IOException {
        this(path, DiskPacer.NONE, () -> false);
    }

    FileSystemDirectory(Path path, DiskPacer pacer, BooleanSupplier freeInode) throws IOException {
        this.pacer = pacer;
        this.freeInode = freeInode;
        this.path = Files.createDirectories(path);
    }

    @Override
    public List<String> list() throws IOException {
        return list(path);
    }

    static List<String> list(Path path) throws IOException {
        try (Stream<Path> files = Files.list(path)) {
            return files.map(file -> Objects.toString(file.getFileName())).toList();
        }
    }

    @Override
    public JournalChannel open(String name) throws IOException {
        while (true) {
            try {
                return new Channel(FileChannel.open(
                        path.resolve(name),
                        StandardOpenOption.CREATE,
                        StandardOpenOption.READ,
                        StandardOpenOption.WRITE));
            } catch (IOException e) {
                if (!InodeErrors.isExhaustion(e, path) || !freeInode.getAsBoolean()) {
                    throw e;
                }
            }
        }
    }

    @Override
    public void rename(String from, String to) throws IOException {
        Files.move(path.resolve(from), path.resolve(to), StandardCopyOption.ATOMIC_MOVE);
        try (FileChannel directory = FileChannel.open(path, StandardOpenOption.READ)) {
            force(directory, true);
        }
    }

    private static void force(FileChannel file, boolean withMetadata) throws SyncFailedException {
        try {
            file.force(withMetadata);
        } catch (IOException e) {
            SyncFailedException failed = new SyncFailedException(e.getMessage());
            failed.initCause(e);
            throw failed;
        }
    }

    @Override
    public void delete(String name) throws IOException {
        Path file = path.resolve(name);
        if (Files.exists(file)) {
            pacer.delete(file);
        }
    }

    @Override
    public boolean isShared(String name) throws IOException {
        return !HardLinks.isOnlyLink(path.resolve(name));
    }

    @Override
    public String toString() {
        return path.toString();
    }

    record Channel(FileChannel file) implements JournalChannel {

        @Override
        public long size() throws IOException {
            return file.size();
        }

        @Override
        public void read(ByteBuffer target, long position) throws IOException {
            int from = target.position();
            while (target.hasRemaining() && file.read(target, position + target.position() - from) >= 0) {
                // Keep reading until the target is full or EOF is reached.
            }
        }

        @Override
        public void write(ByteBuffer[] sources, long position) throws IOException {
            long remaining = 0;
            for (ByteBuffer source : sources) {
                remaining += source.remaining();
            }
            file.position(position);
            while (remaining > 0) {
                remaining -= file.write(sources);
            }
        }

        @Override
        public void sync() throws IOException {
            force(file, false);
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
