/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.rocksdb;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.partition.Loop;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.tiering.ChunkStorage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** A partition owner that uses the test thread as its event loop. Rows are strings, in maps numbered from 0. */
final class TestCheckpointOwner implements AutoCloseable {
    static final int MAPS = 3;

    private final BlockingQueue<Runnable> tasks = new LinkedBlockingQueue<>();
    private final Loop loop = new Loop() {
        @Override
        public void execute(Runnable task) {
            tasks.add(task);
        }

        @Override
        public boolean inLoop() {
            return true;
        }
    };
    final RocksCheckpointStore store;
    final PartitionCheckpoints checkpoints;
    final LayeredState state = new LayeredState();

    /** The number of reads retried after a cache miss. */
    int misses;

    TestCheckpointOwner(Path directory, ChunkStorage chunks, long epoch) {
        this(new RocksCheckpointStore(directory, chunks, RocksOptions.DEFAULT), epoch);
    }

    TestCheckpointOwner(RocksCheckpointStore store, long epoch) {
        this.store = store;
        checkpoints = store.open("p-0", epoch, loop);
    }

    /** Gives even small files their own chunks, as in a large checkpoint. */
    TestCheckpointOwner withSeparateFiles() {
        store.setEmbedding(false);
        return this;
    }

    /** Waits for the result of an asynchronous call, rethrowing any failure. */
    private <T> T await(Consumer<Callback<T>> call) {
        List<T> value = new ArrayList<>();
        List<Throwable> failure = new ArrayList<>();
        call.accept(Callback.of(value::add, failure::add));
        while (value.isEmpty() && failure.isEmpty()) {
            runOne();
        }
        if (!failure.isEmpty() && failure.get(0) instanceof RuntimeException e) {
            throw e;
        }
        return value.get(0);
    }

    private void runOne() {
        try {
            Runnable task = tasks.poll(HANG_SECONDS, TimeUnit.SECONDS);
            if (task == null) {
                throw new AssertionError("callback was not invoked");
            }
            task.run();
        } catch (InterruptedException e) {
            throw new AssertionError(e);
        }
    }

    /** Restores the first intact checkpoint, as recovery does, and returns its snapshot. */
    String recover(List<Checkpoint> newestFirst) {
        for (Checkpoint checkpoint : newestFirst) {
            try {
                return restore(checkpoint);
            } catch (LogException e) {
                if (e.kind() != LogException.Kind.CORRUPT) {
                    throw e;
                }
            }
        }
        return restore(null);
    }

    String restore(@Nullable Checkpoint checkpoint) {
        ByteBuf snapshot = await(callback -> checkpoints.restore(checkpoint, callback));
        String text = snapshot.toString(StandardCharsets.UTF_8);
        snapshot.release();
        state.attach(checkpoints.base());
        return text;
    }

    /** Starts restoring a checkpoint in {@code count} other partitions of the same store. */
    void restoreOthers(int count, Checkpoint checkpoint) {
        for (int i = 1; i <= count; i++) {
            store.open("p-" + i, 1, loop).restore(checkpoint, Callback.of(ByteBuf::release, failure -> {}));
        }
    }

    void put(int map, String key, String value) {
        state.put(map, bytes(key), bytes(value));
    }

    void remove(int map, String key) {
        state.put(map, bytes(key), null);
    }

    /** Retries a read until all rows that it needs are loaded. */
    private <T extends @Nullable Object> T read(Supplier<T> read) {
        LoadedRows loaded = state.newLoadedRows();
        for (int tries = 0; tries < 1_000; tries++) {
            state.setLoadedRows(loaded);
            try {
                return read.get();
            } catch (NotInMemory missing) {
                misses++;
                await((Callback<LoadedRows> callback) -> state.base().load(missing.reads(), loaded, callback));
            } finally {
                state.setLoadedRows(null);
            }
        }
        throw new AssertionError("rows are still not in memory after 1,000 attempts");
    }

    @Nullable
    String get(int map, String key) {
        byte[] value = read(() -> state.map(map).get(bytes(key)));
        return value == null ? null : new String(value, StandardCharsets.UTF_8);
    }

    /** Returns all rows, with each key prefixed by its map number. */
    Map<String, String> allRows() {
        Map<String, String> all = new TreeMap<>();
        for (int map = 0; map < MAPS; map++) {
            int number = map;
            all.putAll(read(() -> {
                Map<String, String> found = new TreeMap<>();
                try (ByteScan scan = state.map(number).scan(new byte[0])) {
                    while (scan.next()) {
                        found.put(number + "/" + text(scan.key()), text(scan.value()));
                    }
                }
                return found;
            }));
        }
        return all;
    }

    void write() {
        try {
            await((Callback<Done> callback) -> checkpoints.write(state.freeze(), callback));
        } catch (LogException e) {
            state.unfreeze();
            throw e;
        }
        state.markWritten();
    }

    Checkpoint save(long frame, String snapshot) {
        return await(
                callback -> checkpoints.save(frame, Unpooled.copiedBuffer(snapshot, StandardCharsets.UTF_8), callback));
    }

    void published(List<Checkpoint> kept, List<Checkpoint> dropped) {
        checkpoints.published(kept, dropped);
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static String text(byte[] bytes) {
        return new String(bytes, StandardCharsets.UTF_8);
    }

    /** Closes without flushing, which is equivalent to a crash for the stored state. Waits for running tasks first. */
    @Override
    public void close() {
        checkpoints.close();
        store.close();
    }
}
