/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.record.FileUsage;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** The names and durable file operations of the {@value #NAME} directory. Thread-safe; methods block. */
public final class RetainedDirectory {

    /** The directory name. It is not a valid escaped chunk name, so listings skip it. */
    public static final String NAME = "@retained";

    private static final String FILE_SUFFIX = ".journal";
    private static final String DATA_SUFFIX = ".data";
    private static final String MARKER_SUFFIX = ".refs";
    private static final int MARKER_BYTES = 2 * Long.BYTES;
    private static final Pattern FILE_NAME = Pattern.compile("[0-9a-f]{16}" + Pattern.quote(FILE_SUFFIX));
    private static final int MAX_NAME_LENGTH = 255;

    private final Path root;
    private final Path files;
    private final Path chunks;
    private final Path trash;

    /** @param root the storage's root directory */
    public RetainedDirectory(Path root) {
        this.root = root;
        this.files = root.resolve(NAME).resolve("files");
        this.chunks = root.resolve(NAME).resolve("chunks");
        this.trash = root.resolve(NAME).resolve("trash");
    }

    boolean exists() {
        return Files.isDirectory(root.resolve(NAME));
    }

    /** Creates the directories, and syncs the changes that a killed process may have left in them. */
    void prepare() throws IOException {
        for (Path directory : List.of(files, chunks, trash, root.resolve(NAME), root)) {
            if (!Files.isDirectory(directory)) {
                Files.createDirectories(directory);
            }
            sync(directory);
        }
    }

    Path lockFile() {
        return root.resolve(NAME).resolve("lock");
    }

    Path file(long id) {
        return files.resolve(HexFormat.of().toHexDigits(id) + FILE_SUFFIX);
    }

    /** Returns whether a chunk can have references. */
    static boolean supports(ChunkName chunk) {
        return chunk.hasChecksums() && chunk.path().length() + DATA_SUFFIX.length() <= MAX_NAME_LENGTH;
    }

    Path dataFile(ChunkName chunk) {
        return chunks.resolve(String.join("+", chunk.segments()) + DATA_SUFFIX);
    }

    Path marker(ChunkName chunk) {
        return chunks.resolve(String.join("+", chunk.segments()) + MARKER_SUFFIX);
    }

    Path chunkFile(ChunkName chunk) {
        return root.resolve(chunk.path());
    }

    /** Returns a path relative to the storage, for messages that clients may see. */
    String describe(Path file) {
        return root.relativize(file).toString();
    }

    /** Returns the IDs of all retained files. */
    List<Long> listFiles() throws IOException {
        return list(files, Long.MAX_VALUE).stream()
                .filter(FILE_NAME.asMatchPredicate())
                .map(name -> HexFormat.fromHexDigitsToLong(name, 0, 2 * Long.BYTES))
                .toList();
    }

    /** Returns the names of all chunks that have a marker. */
    List<String> listChunks() throws IOException {
        return list(chunks, Long.MAX_VALUE).stream()
                .filter(name -> name.endsWith(ChunkName.CHECKSUM_SUFFIX + MARKER_SUFFIX))
                .map(name -> name.substring(0, name.length() - MARKER_SUFFIX.length())
                        .split("\\+", -1))
                .map(segments -> Stream.of(segments).map(ChunkName::unescape).toList())
                .filter(segments -> !segments.contains(""))
                .map(segments -> String.join("/", segments))
                .toList();
    }

    /** Returns whether any retained file exists. */
    public boolean hasFiles() throws IOException {
        return exists() && !listFiles().isEmpty();
    }

    /** Deletes the trash without pacing. For use before the storage is opened. */
    public void emptyTrash() throws IOException {
        if (Files.isDirectory(trash)) {
            for (Path file : listTrash(Integer.MAX_VALUE)) {
                Files.deleteIfExists(file);
            }
        }
    }

    List<Path> listTrash(int limit) throws IOException {
        return list(trash, limit).stream().map(trash::resolve).toList();
    }

    private static List<String> list(Path directory, long limit) throws IOException {
        try (Stream<Path> entries = Files.list(directory)) {
            return entries.limit(limit)
                    .map(entry -> String.valueOf(entry.getFileName()))
                    .toList();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    /** Makes a new link durable, including the link count, which prevents the journal from reusing the file. */
    void syncLink(long id) throws IOException {
        sync(file(id));
        sync(files);
    }

    /** Durably creates a chunk's marker or data file unless it exists. */
    void create(Path file) throws IOException {
        FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)
                .close();
        sync(chunks);
    }

    /** Records how many bytes a chunk's durable references cover. Needs no sync, because it is only a lower bound. */
    void updateMarker(ChunkName chunk, long referencedBytes) throws IOException {
        try (FileChannel channel = FileChannel.open(marker(chunk), StandardOpenOption.WRITE)) {
            channel.write(
                    ByteBuffer.allocate(MARKER_BYTES)
                            .putLong(referencedBytes)
                            .putLong(~referencedBytes)
                            .flip(),
                    0);
        }
    }

    /** Returns the value of a chunk's marker, or 0 if it is missing or incomplete. */
    private long readMarker(ChunkName chunk) throws IOException {
        ByteBuffer bytes = ByteBuffer.allocate(MARKER_BYTES);
        try (FileChannel channel = FileChannel.open(marker(chunk), StandardOpenOption.READ)) {
            channel.read(bytes, 0);
        } catch (NoSuchFileException e) {
            return 0;
        }
        return bytes.getLong(0) == ~bytes.getLong(Long.BYTES) ? bytes.getLong(0) : 0;
    }

    /** Durably deletes a chunk's data file and marker, if it has them. */
    public void deleteFilesOf(ChunkName chunk) throws IOException {
        if (supports(chunk) && !Files.notExists(chunks)) {
            Files.deleteIfExists(dataFile(chunk));
            Files.deleteIfExists(marker(chunk));
            // Even if both were absent: an earlier attempt may have deleted them and failed to sync.
            sync(chunks);
        }
    }

    /**
     * Checks that a scan has found all references of a chunk.
     *
     * @throws StorageException if the chunk needs more retained files once it is restored
     */
    void requireComplete(ChunkName chunk, FileUsage found) throws IOException {
        if (found.totalBytes() < readMarker(chunk)) {
            throw lostReferences(chunk, "truncated or corrupt");
        }
    }

    /**
     * Checks that a chunk could not be read because it was deleted, which removes its marker first.
     *
     * @throws StorageException if the chunk may still need its retained files
     */
    void requireDeleted(ChunkName chunk, StorageException failure) {
        if (failure.kind() != StorageException.Kind.NOT_FOUND) {
            throw failure;
        }
        if (!Files.notExists(marker(chunk))) {
            throw lostReferences(chunk, "missing");
        }
    }

    private StorageException lostReferences(ChunkName chunk, String state) {
        return new StorageException(
                StorageException.Kind.REFUSED,
                "chunk " + chunk.name() + " is " + state + "; restore it, or delete " + describe(marker(chunk))
                        + " to give up its unreadable data");
    }

    /** Durably moves a file to the trash. */
    void moveToTrash(Path file) throws IOException {
        Files.move(file, trash.resolve(UUID.randomUUID().toString()), StandardCopyOption.ATOMIC_MOVE);
        sync(Objects.requireNonNull(file.getParent()));
    }

    private static void sync(Path path) throws IOException {
        try (FileChannel channel = FileChannel.open(path, StandardOpenOption.READ)) {
            channel.force(true);
        }
    }
}
