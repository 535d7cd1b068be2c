/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.tiering.Callback;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkInfo;
import io.headrace.tiering.ChunkLabel;
import io.headrace.tiering.ChunkPage;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.Done;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageTraits;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.io.ByteArrayOutputStream;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Simulated long-term storage that injects latency and failures according to {@link Faults}. An operation that fails
 * with UNAVAILABLE may take effect fully, partially, later or never. Unacknowledged bytes remain in the chunk, and a
 * stale owner can keep writing indefinitely.
 */
public final class SimulatedChunkStorage implements ChunkStorage {
    private static final int MERGE_LIMIT = 1 << 30;

    private static final class StoredChunk {
        final ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        boolean sealed;
        /** The merge sources; empty if the chunk was written directly. */
        List<ChunkSlice> sources = List.of();
    }

    private final Simulation simulation;
    private final StorageTraits traits;
    private final TreeMap<String, StoredChunk> chunks = new TreeMap<>();

    private Faults faults = Faults.NONE;
    private String identity = "simulated";
    private boolean unavailable;
    private int writes;
    private @Nullable SimulatedLogStore logs;

    /** Chunks whose merge is rejected. */
    private List<String> snapshot = List.of();

    /** Number of completed operations, by type. */
    public final Map<String, Integer> operationCounts = new TreeMap<>();

    public SimulatedChunkStorage(Simulation simulation, StorageTraits traits) {
        this.simulation = simulation;
        this.traits = traits;
    }

    /** Makes it a violation if the {@link LogRanges} of a write do not denote exactly its bytes in these logs. */
    public void checkOriginsAgainst(SimulatedLogStore logStore) {
        logs = logStore;
    }

    /** Sets the faults to inject into subsequent operations. */
    public void faults(Faults faults) {
        this.faults = faults;
    }

    /**
     * Starts or ends an outage. During an outage all operations fail, and only writes to open chunks may still take
     * effect.
     */
    public void setUnavailable(boolean isUnavailable) {
        unavailable = isUnavailable;
    }

    /** Simulates a storage snapshot, which prevents all existing chunks from being merged. */
    public void takeSnapshot() {
        snapshot = names();
    }

    /** Simulates replacement by empty storage with a different identity. */
    public void replace(String newIdentity) {
        identity = newIdentity;
        chunks.clear();
    }

    /** Returns the number of in-flight writes. */
    public int writesInFlight() {
        return writes;
    }

    /** Returns the names of all visible chunks. */
    public List<String> names() {
        return chunks.entrySet().stream()
                .filter(entry -> isVisible(entry.getValue()))
                .map(Map.Entry::getKey)
                .toList();
    }

    private boolean isVisible(StoredChunk stored) {
        return stored.sealed || traits.readableBeforeSeal();
    }

    @Override
    public StorageTraits traits() {
        return traits;
    }

    @Override
    public void identity(CallbackExecutor executor, Callback<String> callback) {
        simulate("identity", faults.read(), executor, callback, () -> identity);
    }

    @Override
    public void put(
            String chunk, ByteBuf bytes, List<ChunkLabel> labels, CallbackExecutor executor, Callback<Done> put) {
        byte[] content = copyAndRelease(bytes);
        simulate("put", faults.metadata(), executor, put, () -> {
            StoredChunk stored = create(chunk);
            stored.bytes.writeBytes(content);
            stored.sealed = true;
            return Done.DONE;
        });
    }

    @Override
    public void create(String chunk, CallbackExecutor executor, Callback<ChunkWriter> created) {
        simulate("create", faults.metadata(), executor, created, () -> new Writer(chunk, create(chunk), executor));
    }

    private StoredChunk create(String chunk) {
        if (chunks.containsKey(chunk)) {
            throw new StorageException(Kind.ALREADY_EXISTS, "chunk " + chunk + " already exists");
        }
        StoredChunk stored = new StoredChunk();
        chunks.put(chunk, stored);
        return stored;
    }

    @Override
    public void read(String chunk, long offset, ByteBuf into, CallbackExecutor executor, Callback<ByteBuf> read) {
        int length = into.writableBytes();
        Callback<byte[]> filling = Callback.of(bytes -> read.done(into.writeBytes(bytes)), failure -> {
            into.release();
            read.failed(failure);
        });
        simulate("read", faults.read(), executor, filling, () -> {
            StoredChunk stored = requireChunk(chunk);
            if (offset + length > stored.bytes.size()) {
                throw new StorageException(Kind.INVALID_OFFSET, chunk + " has only " + stored.bytes.size() + " bytes");
            }
            return Arrays.copyOfRange(stored.bytes.toByteArray(), (int) offset, (int) offset + length);
        });
    }

    @Override
    public void readLabels(String chunk, CallbackExecutor executor, Callback<List<ChunkLabel>> labels) {
        throw new UnsupportedOperationException("only a rebuild reads labels");
    }

    @Override
    public void length(String chunk, CallbackExecutor executor, Callback<Long> length) {
        simulate("length", faults.read(), executor, length, () ->
                (long) requireChunk(chunk).bytes.size());
    }

    @Override
    public void seal(String chunk, CallbackExecutor executor, Callback<Long> sealed) {
        simulate("seal", faults.metadata(), executor, sealed, () -> {
            StoredChunk stored = requireChunk(chunk);
            stored.sealed = true;
            return (long) stored.bytes.size();
        });
    }

    @Override
    public void delete(String chunk, CallbackExecutor executor, Callback<Done> deleted) {
        simulate("delete", faults.metadata(), executor, deleted, () -> {
            chunks.remove(chunk);
            return Done.DONE;
        });
    }

    @Override
    public void list(
            String prefix, @Nullable String from, int limit, CallbackExecutor executor, Callback<ChunkPage> listed) {
        simulate("list", faults.read(), executor, listed, () -> {
            int pageSize = 1 + simulation.random().nextInt(limit);
            List<ChunkInfo> page = new ArrayList<>();
            for (var entry :
                    chunks.tailMap(from == null ? prefix : from, from == null).entrySet()) {
                if (entry.getKey().startsWith(prefix) && isVisible(entry.getValue())) {
                    page.add(
                            new ChunkInfo(entry.getKey(), entry.getValue().bytes.size()));
                    if (page.size() == pageSize) {
                        return new ChunkPage(page, entry.getKey());
                    }
                }
            }
            return new ChunkPage(page, null);
        });
    }

    @Override
    public void merge(
            String target,
            List<ChunkSlice> sources,
            List<ChunkLabel> labels,
            CallbackExecutor executor,
            Callback<Long> merged) {
        if (sources.stream().distinct().count() < sources.size()) {
            throw simulation.violation("merge into " + target + " has duplicate sources: " + sources);
        }
        simulate("merge", faults.metadata(), executor, merged, () -> {
            StoredChunk before = chunks.get(target);
            if (before != null) {
                if (!before.sources.equals(sources)) {
                    throw new StorageException(
                            Kind.ALREADY_EXISTS, "chunk " + target + " already exists with different sources");
                }
                return (long) before.bytes.size();
            }
            if (sources.stream().anyMatch(source -> snapshot.contains(source.chunk()))) {
                throw new StorageException(
                        Kind.REFUSED, "cannot merge into " + target + ": a source is part of a snapshot");
            }
            StoredChunk stored = new StoredChunk();
            for (ChunkSlice source : sources) {
                StoredChunk part = requireChunk(source.chunk());
                if (!part.sealed || part.bytes.size() < source.offset() + source.length()) {
                    throw simulation.violation("merge source " + source + " is unsealed or too short");
                }
                stored.bytes.write(part.bytes.toByteArray(), (int) source.offset(), (int) source.length());
            }
            stored.sealed = true;
            stored.sources = List.copyOf(sources);
            if (stored.bytes.size() > MERGE_LIMIT) {
                throw simulation.violation(target + " is too large");
            }
            chunks.put(target, stored);
            return (long) stored.bytes.size();
        });
    }

    @Override
    public void close() {}

    private StoredChunk requireChunk(String chunk) {
        StoredChunk stored = chunks.get(chunk);
        if (stored == null || !isVisible(stored)) {
            throw new StorageException(Kind.NOT_FOUND, "chunk " + chunk + " does not exist");
        }
        return stored;
    }

    private void checkOrigin(SimulatedLogStore logStore, LogRanges origin, ByteBuf bytes) {
        ByteArrayOutputStream denoted = new ByteArrayOutputStream();
        for (int i = 0; i < origin.count(); i++) {
            byte[] frame = logStore.stored(origin.log(), origin.frame(i));
            if (frame == null
                    || origin.frame(i) > logStore.durableFrame(origin.log())
                    || origin.position(i) + origin.length(i) > frame.length) {
                throw simulation.violation(
                        "a write refers to bytes of frame " + origin.frame(i) + " that are not durable");
            }
            denoted.write(frame, origin.position(i), origin.length(i));
        }
        if (!Arrays.equals(denoted.toByteArray(), ByteBufUtil.getBytes(bytes))) {
            throw simulation.violation("a write of " + bytes.readableBytes() + " bytes differs from its log ranges");
        }
    }

    private static byte[] copyAndRelease(ByteBuf bytes) {
        byte[] content = ByteBufUtil.getBytes(bytes);
        bytes.release();
        return content;
    }

    /**
     * Runs an operation after a random delay and reports the result. If a failure is injected, the operation takes
     * effect immediately, later or never.
     */
    private <T> void simulate(
            String operation,
            double failureProbability,
            CallbackExecutor executor,
            Callback<T> callback,
            Supplier<T> effect) {
        schedule(() -> {
            if (unavailable || simulation.chance(failureProbability)) {
                if (!unavailable && simulation.random().nextBoolean()) {
                    // Discard the result, since the caller receives a failure.
                    Callback<T> ignored = Callback.of(value -> {}, failure -> {});
                    Runnable attempt = () -> attempt(operation, effect, ignored);
                    if (simulation.random().nextBoolean()) {
                        attempt.run();
                    } else {
                        schedule(() -> schedule(attempt));
                    }
                }
                fail(executor, callback, new StorageException(Kind.UNAVAILABLE, operation + " timed out"));
                return;
            }
            attempt(
                    operation,
                    effect,
                    Callback.of(
                            value -> schedule(() -> executor.execute(() -> callback.done(value))),
                            failure -> fail(executor, callback, failure)));
        });
    }

    private <T> void attempt(String operation, Supplier<T> effect, Callback<T> callback) {
        T value;
        try {
            value = effect.get();
        } catch (StorageException e) {
            callback.failed(e);
            return;
        }
        operationCounts.merge(operation, 1, Integer::sum);
        callback.done(value);
    }

    private <T> void fail(CallbackExecutor executor, Callback<T> callback, StorageException failure) {
        schedule(() -> executor.execute(() -> callback.failed(failure)));
    }

    private void schedule(Runnable step) {
        simulation.after(faults.delay(simulation.random()), step);
    }

    private final class Writer implements ChunkWriter {
        private final String chunk;
        private final StoredChunk stored;
        private final CallbackExecutor executor;
        private long length;
        private boolean ended;
        private boolean busy;

        Writer(String chunk, StoredChunk stored, CallbackExecutor executor) {
            this.chunk = chunk;
            this.stored = stored;
            this.executor = executor;
        }

        @Override
        public String chunk() {
            return chunk;
        }

        @Override
        public long length() {
            return length;
        }

        @Override
        public void write(
                long offset, ByteBuf bytes, LogRanges origin, List<ChunkLabel> labels, Callback<Long> written) {
            if (logs != null) {
                checkOrigin(logs, origin, bytes);
            }
            write(offset, bytes, written);
        }

        @Override
        public void write(long offset, ByteBuf bytes, Callback<Long> written) {
            byte[] content = copyAndRelease(bytes);
            if (busy || ended || offset != length || content.length == 0) {
                throw simulation.violation("illegal write of " + content.length + " bytes at offset " + offset
                        + " to chunk " + chunk + " of length " + length);
            }
            busy = true;
            writes++;
            schedule(() -> {
                writes--;
                if (unavailable || chunks.get(chunk) != stored || stored.sealed || simulation.chance(faults.append())) {
                    int part = simulation.random().nextInt(content.length + 1);
                    stored.bytes.write(content, 0, part);
                    if (simulation.random().nextBoolean()) {
                        schedule(() -> stored.bytes.write(content, part, content.length - part));
                    }
                    ended = true;
                    fail(executor, written, new StorageException(Kind.UNAVAILABLE, "write timed out"));
                    return;
                }
                stored.bytes.write(content, 0, content.length);
                operationCounts.merge("write", 1, Integer::sum);
                schedule(() -> executor.execute(() -> {
                    busy = false;
                    length = offset + content.length;
                    written.done(length);
                }));
            });
        }

        @Override
        public void seal(Callback<Long> sealed) {
            if (busy || ended) {
                throw simulation.violation("chunk " + chunk + " was sealed by a busy or closed writer");
            }
            ended = true;
            simulate("seal", faults.metadata(), executor, sealed, () -> {
                stored.sealed = true;
                return length;
            });
        }

        @Override
        public void close() {
            ended = true;
        }
    }
}
