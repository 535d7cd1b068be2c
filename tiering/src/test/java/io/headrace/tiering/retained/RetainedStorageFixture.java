/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.TestChunkClient;
import io.headrace.tiering.retained.RetainedFileOptions.Space;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Arrays;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.io.TempDir;

/** A file storage that shares files with a {@link StubSharedJournal}. A chunk's name determines its data. */
abstract class RetainedStorageFixture {
    static final String A = "s/a.rec";
    static final String B = "s/b.rec";

    @TempDir
    Path directory;

    Path root;
    StubSharedJournal journal;
    ChunkStorages.Opened opened;
    volatile Space space = Space.AMPLE;

    @BeforeEach
    void openStorage() throws IOException {
        root = directory.resolve("tier2");
        journal = new StubSharedJournal(directory.resolve("journal"));
        opened = open(1, 1, Long.MAX_VALUE);
    }

    @AfterEach
    void closeStorage() {
        opened.storage().close();
    }

    ChunkStorages.Opened open(int minWriteBytes, int minRangeBytes, long heapBytes) {
        return ChunkStorages.openShared(
                root,
                StorageOptions.DEFAULTS,
                DiskPacer.NONE,
                journal,
                new RetainedFileOptions(minWriteBytes, minRangeBytes, 0, heapBytes, () -> space));
    }

    void restart() {
        restart(1, 1, Long.MAX_VALUE);
    }

    void restart(int minWriteBytes, int minRangeBytes, long heapBytes) {
        opened.storage().close();
        opened = open(minWriteBytes, minRangeBytes, heapBytes);
    }

    RetainedFileManager manager() {
        return opened.retained().orElseThrow();
    }

    static byte[] data(String chunk, long offset, int length) {
        return SeededBytes.of(chunk.hashCode(), offset, length);
    }

    ChunkWriter create(String chunk) {
        return await(callback -> opened.storage().create(chunk, Runnable::run, callback));
    }

    /** Appends frames of the given lengths to the journal, and then their data to the chunk in one write. */
    ChunkWriter write(ChunkWriter writer, int... lengths) throws IOException {
        LogRanges origin = new LogRanges("log");
        for (int length : lengths) {
            log(writer, 0, length, origin);
        }
        flush(writer, (int) origin.bytes(), origin);
        return writer;
    }

    void log(ChunkWriter writer, int gap, int length, LogRanges origin) throws IOException {
        journal.append(gap, data(writer.chunk(), writer.length() + origin.bytes(), length), origin);
    }

    static void flush(ChunkWriter writer, int length, LogRanges origin) {
        ByteBuf bytes = Unpooled.wrappedBuffer(data(writer.chunk(), writer.length(), length));
        await((Callback<Long> callback) -> writer.write(writer.length(), bytes, origin, List.of(), callback));
    }

    static void copy(ChunkWriter writer, int length) {
        flush(writer, length, new LogRanges("log"));
    }

    static void seal(ChunkWriter writer) {
        RetainedStorageFixture.<Long>await(writer::seal);
    }

    void delete(String chunk) {
        new SyncChunkClient(opened.storage()).delete(chunk);
    }

    void assertReads(String chunk, int offset, int length) {
        assertReads(opened.storage(), chunk, offset, Unpooled.buffer(length, length));
    }

    static void assertReads(ChunkStorage storage, String chunk, int offset, ByteBuf into) {
        byte[] expected = data(chunk, offset, into.writableBytes());
        ByteBuf read = await(callback -> storage.read(chunk, offset, into, Runnable::run, callback));
        byte[] actual = ByteBufUtil.getBytes(read);
        read.release();
        assertThat(Arrays.mismatch(actual, expected))
                .as("first wrong byte of %d at offset %d", expected.length, offset)
                .isEqualTo(-1);
    }

    void clean() {
        for (int steps = 0; manager().cleanOnce(); steps++) {
            assertThat(steps).as("cleaner steps").isLessThan(1_000);
        }
    }

    /** Releases and compacts all files, which also retries failed work immediately. */
    void compact() throws IOException {
        journal.release();
        CompletableFuture<Done> result = manager().compact();
        clean();
        assertThat(result).isDone();
        TestChunkClient.await(result);
    }

    /** Lists a subdirectory of the retained directory. */
    List<Path> list(String name) throws IOException {
        try (Stream<Path> files =
                Files.list(root.resolve(RetainedDirectory.NAME).resolve(name))) {
            return files.toList();
        }
    }

    /** Replaces a file, even a read-only one. */
    static void replace(Path file, byte[] content) throws IOException {
        Files.deleteIfExists(file);
        Files.write(file, content, StandardOpenOption.CREATE_NEW);
    }

    static byte[] flip(byte[] bytes, int position) {
        byte[] flipped = bytes.clone();
        flipped[position] ^= (byte) (1 << (position % 8));
        return flipped;
    }

    static <T> T await(Consumer<Callback<T>> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        request.accept(Callback.of(result::complete, result::completeExceptionally));
        return TestChunkClient.await(result);
    }
}
