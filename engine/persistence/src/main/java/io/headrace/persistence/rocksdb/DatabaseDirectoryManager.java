/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import io.headrace.engine.log.LogException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.IOException;
import java.nio.file.FileVisitResult;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.SimpleFileVisitor;
import java.nio.file.attribute.BasicFileAttributes;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.function.BiConsumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Manages a partition's local databases, one per directory. Only the newest is in use. A new database reuses table
 * files from previous ones if their length and checksum match the manifest.
 *
 * <p>Methods block. Not thread-safe.
 */
final class DatabaseDirectoryManager {
    private static final Logger LOG = LoggerFactory.getLogger(DatabaseDirectoryManager.class);
    private static final Pattern FILE = Pattern.compile("[A-Z0-9-]+(\\.sst)?");
    private static final Pattern NAME = Pattern.compile("[a-z]+-(\\d{1,18})-\\d+");

    private final Path root;
    private final long epoch;
    private int number;

    /** @param root the partition's directory */
    DatabaseDirectoryManager(Path root, long epoch) {
        this.root = root;
        this.epoch = epoch;
    }

    /** Returns an unused path for a new directory. */
    Path newPath(String kind) throws IOException {
        Files.createDirectories(root);
        Path path;
        do {
            path = root.resolve(kind + "-" + epoch + "-" + ++number);
        } while (Files.exists(path));
        return path;
    }

    /**
     * Creates a directory with a checkpoint's files, downloading only those that are not available locally. A disk
     * error may mean that previous databases have filled the disk, so in that case only this checkpoint's files are
     * kept for the next attempt.
     *
     * @param cached further directories that may contain the files
     * @param download writes a table file to a path
     */
    Path build(Manifest manifest, List<Path> cached, BiConsumer<StoredFile, Path> download) throws IOException {
        Path target = newPath("rows");
        List<Path> previous = directories();
        try {
            Files.createDirectory(target);
        } catch (IOException e) {
            // On most file systems, even creating a directory requires free space.
            deleteUnreferencedFiles(manifest, previous);
            throw e;
        }
        List<StoredFile> missing = new ArrayList<>();
        boolean isKept = false;
        try {
            for (StoredFile table : manifest.tables()) {
                Path file = target.resolve(requireValidName(table.name()));
                if (!link(table, cached, file) && !link(table, previous, file)) {
                    missing.add(table);
                }
            }
            missing.forEach(table -> download.accept(table, target.resolve(table.name())));
            manifest.inlineFiles().forEach((name, bytes) -> write(target.resolve(requireValidName(name)), bytes));
            isKept = true;
            return target;
        } catch (LogException e) {
            if (e.kind() == LogException.Kind.LOCAL) {
                for (StoredFile table : missing) {
                    Files.deleteIfExists(target.resolve(table.name()));
                }
                deleteAllExcept(target);
                isKept = true;
            }
            throw e;
        } finally {
            if (!isKept) {
                delete(target);
            }
        }
    }

    /** Deletes all files in previous databases whose names do not match a table file in the manifest. */
    private void deleteUnreferencedFiles(Manifest manifest, List<Path> directories) throws IOException {
        Set<String> names = manifest.tables().stream().map(StoredFile::name).collect(Collectors.toSet());
        for (Path directory : directories) {
            if (!belongsToNewerOwner(directory)) {
                try (Stream<Path> files = Files.list(directory)) {
                    files.filter(file -> !names.contains(CheckpointChunkStore.fileName(file)))
                            .forEach(DatabaseDirectoryManager::delete);
                }
            }
        }
    }

    static void write(Path file, ByteBuf bytes) {
        try {
            Files.write(file, ByteBufUtil.getBytes(bytes));
        } catch (IOException e) {
            throw new LogException(LogException.Kind.LOCAL, "failed to write " + file + ": " + e, e);
        }
    }

    private static String requireValidName(String name) {
        if (!FILE.matcher(name).matches()) {
            throw new LogException(LogException.Kind.CORRUPT, "checkpoint contains invalid file name \"" + name + "\"");
        }
        return name;
    }

    /** Hard-links a matching table file from one of the directories, and returns whether one was found. */
    private static boolean link(StoredFile table, List<Path> directories, Path link) {
        for (Path directory : directories) {
            Path file = directory.resolve(table.name());
            try {
                if (Files.isRegularFile(file)
                        && Files.size(file) == table.length()
                        && CheckpointChunkStore.crc(file) == table.crc()) {
                    Files.createLink(link, file);
                    return true;
                }
            } catch (NoSuchFileException e) {
                LOG.debug("{} was removed by a concurrent compaction", file);
            } catch (IOException e) {
                LOG.warn("Failed to read {}, downloading it again: {}", file, e.toString());
            }
        }
        return false;
    }

    private List<Path> directories() throws IOException {
        try (Stream<Path> all = Files.list(root)) {
            return all.filter(Files::isDirectory).sorted().toList();
        }
    }

    /**
     * Deletes all directories except {@code kept} and those of newer owners, since this owner may already have been
     * replaced.
     */
    void deleteAllExcept(Path kept) {
        try {
            for (Path directory : directories()) {
                if (!directory.equals(kept) && !belongsToNewerOwner(directory)) {
                    delete(directory);
                }
            }
        } catch (IOException e) {
            LOG.warn("Failed to delete old databases in {}: {}", root, e.toString());
        }
    }

    private boolean belongsToNewerOwner(Path directory) {
        Matcher name = NAME.matcher(CheckpointChunkStore.fileName(directory));
        return name.matches() && Long.parseLong(name.group(1)) > epoch;
    }

    /** Deletes a file or directory recursively. Failures are logged and ignored. */
    static void delete(Path directory) {
        try {
            Files.walkFileTree(directory, new SimpleFileVisitor<>() {
                @Override
                public FileVisitResult visitFile(Path file, BasicFileAttributes attributes) throws IOException {
                    Files.deleteIfExists(file);
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult visitFileFailed(Path file, IOException e) {
                    // The file was deleted concurrently.
                    return FileVisitResult.CONTINUE;
                }

                @Override
                public FileVisitResult postVisitDirectory(Path visited, @Nullable IOException e) throws IOException {
                    Files.deleteIfExists(visited);
                    return FileVisitResult.CONTINUE;
                }
            });
        } catch (IOException e) {
            LOG.warn("Failed to delete {}: {}", directory, e.toString());
        }
    }
}
