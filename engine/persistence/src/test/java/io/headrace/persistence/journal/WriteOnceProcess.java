/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.PartitionLog;
import io.headrace.tiering.Callback;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.DiskPacer;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.retained.RetainedFileManager;
import io.headrace.tiering.retained.RetainedFileOptions;
import io.headrace.tiering.retained.RetainedFileOptions.Space;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;

/** A journal and a storage that share files on a {@link PowerCutDisk}, as in one run of a server. Methods block. */
final class WriteOnceProcess implements AutoCloseable {
    static final int LOGS = 2;
    static final int FILE_BYTES = 64 << 10;
    static final String RETAINED = "/tier2/@retained/";

    private static final int MAX_CLEANER_STEPS = 10_000;

    private final PowerCutDisk disk;
    private final AtomicBoolean hasHalted = new AtomicBoolean();
    private final JournalOwner owner = new JournalOwner();
    private final JournalLogStore journal;
    private final List<PartitionLog> logs = new ArrayList<>();
    private final ChunkStorage storage;
    private final RetainedFileManager retained;
    private boolean isShortOfSpace;

    WriteOnceProcess(PowerCutDisk disk, int budgetFiles) throws IOException {
        this.disk = disk;
        Path root = new PowerCutFileSystem(disk).getPath("/");
        journal = JournalLogStore.open(
                new JournalOptions(root.resolve("journal"), FILE_BYTES, (long) budgetFiles * FILE_BYTES),
                reason -> hasHalted.set(true));
        ChunkStorages.Opened opened = ChunkStorages.openShared(
                root.resolve("tier2"),
                StorageOptions.DEFAULTS,
                DiskPacer.NONE,
                journal.sharing(),
                new RetainedFileOptions(
                        1_024, 256, 0, Long.MAX_VALUE, () -> new Space(isShortOfSpace, Long.MAX_VALUE)));
        storage = opened.storage();
        retained = opened.retained().orElseThrow();
        for (int log = 0; log < LOGS; log++) {
            logs.add(owner.open(journal, logName(log)));
        }
    }

    static PowerCutDisk newDisk() {
        return new PowerCutDisk(List.of("journal", "tier2"));
    }

    static String logName(int log) {
        return "segments-" + log;
    }

    /** Returns whether the journal has asked the process to exit. */
    boolean hasHalted() {
        return hasHalted.get();
    }

    RetainedFileManager retained() {
        return retained;
    }

    void setShortOfSpace(boolean value) {
        isShortOfSpace = value;
    }

    long nextFrame(int log) {
        return logs.get(log).nextFrame();
    }

    void append(int log, byte[] frame) {
        owner.append(logs.get(log), frame);
    }

    byte[] readFrame(int log, long frame) {
        return owner.read(logs.get(log), frame);
    }

    void truncate(int log, long frame) {
        owner.truncate(logs.get(log), frame);
    }

    ChunkWriter create(String chunk) {
        return await(callback -> storage.create(chunk, Runnable::run, callback));
    }

    void write(ChunkWriter writer, byte[] data, LogRanges origin) {
        await((Callback<Long> callback) ->
                writer.write(writer.length(), Unpooled.wrappedBuffer(data), origin, List.of(), callback));
    }

    void seal(ChunkWriter writer) {
        WriteOnceProcess.<Long>await(writer::seal);
    }

    void merge(String target, List<ChunkSlice> sources) {
        await((Callback<Long> callback) -> storage.merge(target, sources, List.of(), Runnable::run, callback));
    }

    byte[] readChunk(String chunk, int length) {
        byte[] bytes = new byte[length];
        await((Callback<ByteBuf> callback) ->
                        storage.read(chunk, 0, Unpooled.wrappedBuffer(bytes).clear(), Runnable::run, callback))
                .release();
        return bytes;
    }

    void delete(String chunk) {
        new SyncChunkClient(storage).delete(chunk);
    }

    Set<String> chunks() {
        return new SyncChunkClient(storage).list("");
    }

    List<String> list(String directory) throws IOException {
        return disk.list(Path.of(directory));
    }

    void cleanCompletely() {
        for (int steps = 0; retained.cleanOnce(); steps++) {
            assertThat(steps).as("cleaner steps").isLessThan(MAX_CLEANER_STEPS);
        }
    }

    /** Appends a file-sized frame for each spare. */
    void overwriteSpares() throws IOException {
        for (String name : list("/journal")) {
            if (JournalFile.isSpareName(name)) {
                append(0, new byte[FILE_BYTES - 1_024]);
            }
        }
    }

    /** Removes all journal files, and optionally all retained files. The logs must be truncated completely. */
    void erase(boolean compacts) throws IOException {
        try (JournalErasure erasure = journal.erase()) {
            long deadline = System.nanoTime() + HANG_NANOS;
            while (!erasure.poll()) {
                assertThat(deadline - System.nanoTime())
                        .as("time left for the erasure")
                        .isPositive();
                owner.awaitLoop();
            }
            if (compacts) {
                CompletableFuture<Done> compaction = retained.compact();
                cleanCompletely();
                assertThat(compaction).isCompleted();
                assertThat(list(RETAINED + "files")).isEmpty();
                assertThat(list(RETAINED + "trash")).isEmpty();
            }
        }
    }

    /** Deletes all chunks, and asserts that the cleaner then frees everything. */
    void assertNothingLeaks() throws IOException {
        chunks().forEach(this::delete);
        cleanCompletely();
        assertThat(retained.problems()).isEmpty();
        for (String directory : List.of("files", "chunks", "trash")) {
            assertThat(list(RETAINED + directory)).as("leaked in %s", directory).isEmpty();
        }
        assertThat(retained.bytes()).isZero();
    }

    private static <T> T await(Consumer<Callback<T>> request) {
        CompletableFuture<T> result = new CompletableFuture<>();
        request.accept(Callback.of(result::complete, result::completeExceptionally));
        return result.join();
    }

    @Override
    public void close() {
        storage.close();
        journal.close();
        owner.close();
    }
}
