/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.journal;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * A random history of a standalone server's storage, across restarts. Power cuts are verified on copies of the disk,
 * so one history yields a cut after each of its file operations. The seed fixes the steps, but not the retained file
 * IDs or the timing of the journal's threads, so a failure lists the operations that preceded it.
 */
final class WriteOnceHistory implements AutoCloseable {

    /** Operations that show that a history exercises a mechanism. */
    enum Milestone {
        REFERENCE("link /tier2/@retained/files/.*"),
        COPY("write /tier2/@retained/chunks/.*data"),
        DELETION_OF_COPY("move /tier2/@retained/chunks/.*"),
        RECYCLING("move /tier2/@retained/trash/.* /journal/.*"),
        MERGE("link /tier2/segments-.*");

        private final String pattern;

        Milestone(String pattern) {
            this.pattern = pattern;
        }
    }

    /** A disk after a crash, the promises made until then, and the number of preceding operations. */
    private record Crash(PowerCutDisk disk, WriteOnceModel model, int operations) {}

    private static final int MAX_CHUNKS = 5;
    private static final int REPORTED_OPERATIONS = 60;

    private final long seed;
    private final Random random;
    private final Random cutRandom;
    private final int budgetFiles;
    private final int cutInterval;
    private final List<String> operations = Collections.synchronizedList(new ArrayList<>());
    private final Queue<Crash> cuts = new ConcurrentLinkedQueue<>();
    private final Set<Milestone> reached = ConcurrentHashMap.newKeySet();
    private final AtomicInteger operationsUntilKill = new AtomicInteger();
    private final AtomicReference<@Nullable Crash> kill = new AtomicReference<>();
    private final Map<Integer, ChunkWriter> writers = new HashMap<>();
    private final long[] unflushedFrames = new long[WriteOnceProcess.LOGS];

    /** All chunks that may exist. */
    private final List<String> chunks = new ArrayList<>();

    private PowerCutDisk disk = WriteOnceProcess.newDisk();
    private WriteOnceModel model = new WriteOnceModel();
    private WriteOnceProcess process;
    private int chunkNumber;

    /** Starts a history with a power cut after every {@code cutInterval} file operations. */
    WriteOnceHistory(long seed, int budgetFiles, int cutInterval) throws IOException {
        this.seed = seed;
        this.random = new Random(seed);
        this.cutRandom = new Random(~seed);
        this.budgetFiles = budgetFiles;
        this.cutInterval = cutInterval;
        Arrays.fill(unflushedFrames, 1);
        disk.afterEachOperation(this::onOperation);
        process = new WriteOnceProcess(disk, budgetFiles);
    }

    Set<Milestone> reached() {
        return reached;
    }

    private void onOperation(String operation) {
        operations.add(operation);
        Stream.of(Milestone.values())
                .filter(milestone -> !reached.contains(milestone) && operation.matches(milestone.pattern))
                .forEach(reached::add);
        if (operations.size() % cutInterval == 0) {
            cuts.add(new Crash(
                    disk.afterPowerCut(cutRandom, cutRandom.nextInt(3) * 0.4), model.copy(), operations.size()));
        }
        if (operationsUntilKill.decrementAndGet() == 0) {
            kill.set(new Crash(disk.afterKill(), model.copy(), operations.size()));
            operations.add("KILL: the operations until the restart are undone");
        }
    }

    /** Runs one step, which meets a crash or an I/O error with the given probability each. */
    void step(double faultRate) throws IOException {
        if (random.nextDouble() < faultRate) {
            operationsUntilKill.set(1 + random.nextInt(6));
        }
        disk.failAfter(random.nextDouble() < faultRate ? random.nextInt(6) : -1);
        try {
            act(random.nextInt(WriteOnceProcess.LOGS));
        } catch (CompletionException | StorageException e) {
            if (disk.errors() == 0) {
                throw failure("a step", operations.size(), e);
            }
            operations.add("FAILED: " + e);
            writers.clear();
        }
        disk.failAfter(-1);
        if (disk.errors() == 0) {
            assertThat(process.retained().problems()).isEmpty();
        }
        while (kill.get() != null || process.hasHalted()) {
            // Recovery itself is sometimes interrupted.
            restart(random.nextInt(4) == 0 ? 1 + random.nextInt(16) : 0);
        }
        model.verifyChunks(process);
        verifyCuts();
    }

    private void act(int log) {
        switch (random.nextInt(16)) {
            case 0, 1, 2 -> append(log);
            case 3, 4, 5, 6 -> flush(log);
            case 7 -> seal(log);
            case 8 -> merge(log);
            case 9, 10 -> truncate(log);
            case 11 -> deleteChunk();
            default -> clean();
        }
        if (chunks.size() > MAX_CHUNKS) {
            deleteChunk();
        }
    }

    private void append(int log) {
        long frame = process.nextFrame(log);
        process.append(log, WriteOnceModel.frame(log, frame));
        model.onAppended(log, frame);
    }

    private void flush(int log) {
        append(log);
        ChunkWriter writer = writers.computeIfAbsent(log, key -> process.create(newChunk(key)));
        LogRanges origin = new LogRanges(WriteOnceProcess.logName(log));
        List<byte[]> parts = new ArrayList<>();
        for (long frame = unflushedFrames[log]; frame < process.nextFrame(log); frame++) {
            byte[] bytes = WriteOnceModel.frame(log, frame);
            int start = random.nextInt(100);
            origin.add(frame, start, bytes.length - start);
            parts.add(Arrays.copyOfRange(bytes, start, bytes.length));
        }
        byte[] data = ByteBufUtil.getBytes(Unpooled.wrappedBuffer(parts.toArray(byte[][]::new)));
        // A write without ranges is copied.
        process.write(writer, data, random.nextInt(5) == 0 ? new LogRanges(origin.log()) : origin);
        model.onWritten(writer.chunk(), data);
        unflushedFrames[log] = process.nextFrame(log);
    }

    private String newChunk(int log) {
        String chunk = WriteOnceProcess.logName(log) + "/" + chunkNumber++ + ChunkName.CHECKSUM_SUFFIX;
        chunks.add(chunk);
        return chunk;
    }

    private void seal(int log) {
        ChunkWriter writer = writers.remove(log);
        if (writer != null) {
            process.seal(writer);
        }
    }

    private void merge(int log) {
        seal(log);
        List<ChunkSlice> sources = chunks.stream()
                .filter(chunk -> chunk.startsWith(WriteOnceProcess.logName(log)))
                .map(chunk -> new ChunkSlice(chunk, Math.min(model.content(chunk).length, WriteOnceProcess.FILE_BYTES)))
                .filter(slice -> slice.length() > 0)
                .limit(2)
                .toList();
        if (!sources.isEmpty()) {
            String target = newChunk(log);
            process.merge(target, sources);
            sources.forEach(source ->
                    model.onWritten(target, Arrays.copyOf(model.content(source.chunk()), (int) source.length())));
        }
    }

    private void truncate(int log) {
        model.beforeTruncation(log, unflushedFrames[log]);
        process.truncate(log, unflushedFrames[log]);
    }

    private void deleteChunk() {
        if (!chunks.isEmpty()) {
            String chunk = chunks.get(random.nextInt(chunks.size()));
            writers.values().removeIf(writer -> writer.chunk().equals(chunk));
            model.beforeDeletion(chunk);
            process.delete(chunk);
            model.onDeleted(chunk);
            if (kill.get() == null) {
                chunks.remove(chunk);
            }
        }
    }

    private void clean() {
        process.setShortOfSpace(random.nextBoolean());
        for (int steps = 1 + random.nextInt(3); steps > 0; steps--) {
            process.retained().cleanOnce();
        }
    }

    /** Continues from the pending kill, or else kills the process now. A third of the kills are power cuts. */
    private void restart(int nextKill) throws IOException {
        disk.afterEachOperation(operation -> {});
        Crash crash = Objects.requireNonNullElse(kill.getAndSet(null), new Crash(disk.afterKill(), model, 0));
        process.close();
        boolean losesPower = random.nextInt(3) == 0;
        operations.add(losesPower ? "RESTART after a power cut" : "RESTART");
        disk = losesPower ? crash.disk.afterPowerCut(cutRandom, 0.5) : crash.disk;
        model = crash.model;
        writers.clear();
        operationsUntilKill.set(nextKill);
        disk.afterEachOperation(this::onOperation);
        process = new WriteOnceProcess(disk, budgetFiles);
        Arrays.setAll(unflushedFrames, log -> Math.min(unflushedFrames[log], process.nextFrame(log)));
    }

    /** Restarts, compacts, writes more, and deletes everything. */
    void finish() throws IOException {
        restart(0);
        flushAndErase(true);
        flushAndErase(false);
        process.chunks().forEach(model::beforeDeletion);
        process.assertNothingLeaks();
        verifyCuts();
    }

    private void flushAndErase(boolean compacts) throws IOException {
        for (int log = 0; log < WriteOnceProcess.LOGS; log++) {
            flush(log);
            truncate(log);
        }
        process.erase(compacts);
        model.verifyChunks(process);
    }

    private void verifyCuts() {
        for (Crash cut = cuts.poll(); cut != null; cut = cuts.poll()) {
            try {
                cut.model.verify(cut.disk);
            } catch (IOException | RuntimeException | AssertionError e) {
                throw failure("recovery from a power cut", cut.operations, e);
            }
        }
    }

    private AssertionError failure(String subject, int end, Throwable cause) {
        List<String> recent = new ArrayList<>(operations).subList(Math.max(0, end - REPORTED_OPERATIONS), end);
        return new AssertionError(
                "seed " + seed + ": " + subject + " failed with " + cause + " after\n" + String.join("\n", recent),
                cause);
    }

    @Override
    public void close() {
        disk.afterEachOperation(operation -> {});
        process.close();
    }
}
