/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.state;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.HeapBase;
import io.headrace.engine.state.LoadedRows;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.RowRead;
import io.headrace.engine.state.StateBase;
import io.headrace.engine.state.StoredRow;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A base that simulates random cache misses and loads as few rows as its contract allows. */
public final class RandomMissStateBase implements StateBase {
    /** Kept small so that scans require several loads. */
    private static final int MAX_PART_ROWS = 3;

    private final HeapBase rows;
    private final BooleanSupplier isCacheMiss;
    private final Consumer<Runnable> scheduler;

    /**
     * Creates a base backed by the given rows.
     *
     * @param rows the backing rows
     * @param scheduler schedules a load on the caller's event loop
     */
    public RandomMissStateBase(HeapBase rows, BooleanSupplier isCacheMiss, Consumer<Runnable> scheduler) {
        this.rows = rows;
        this.isCacheMiss = isCacheMiss;
        this.scheduler = scheduler;
    }

    /** Returns the backing rows, bypassing the simulated cache. */
    public HeapBase rows() {
        return rows;
    }

    @Override
    public byte @Nullable [] head(long map, byte[] key, int length) {
        if (isCacheMiss.getAsBoolean()) {
            throw new NotInMemory(List.of(new RowRead.Key(map, key, length)));
        }
        return prefix(rows.head(map, key, length), length);
    }

    private static byte @Nullable [] prefix(byte @Nullable [] value, int length) {
        return value == null || value.length <= length ? value : Arrays.copyOf(value, length);
    }

    @Override
    public ByteScan scan(long map, byte[] from) {
        ByteScan scan = rows.scan(map, from);
        return new ByteScan() {
            @Override
            public boolean next() {
                if (isCacheMiss.getAsBoolean()) {
                    throw new NotInMemory(List.of(new RowRead.Range(map, from)));
                }
                return scan.next();
            }

            @Override
            public byte[] key() {
                return scan.key();
            }

            @Override
            public byte[] value() {
                return scan.value();
            }

            @Override
            public void close() {
                scan.close();
            }
        };
    }

    @Override
    public void load(List<Request> requests, Callback<Done> loaded) {
        scheduler.accept(() -> {
            boolean first = true;
            for (Request request : requests) {
                for (RowRead read : request.reads()) {
                    if (first || !isCacheMiss.getAsBoolean()) {
                        load(read, request.into());
                    }
                    first = false;
                }
            }
            loaded.done(Done.DONE);
        });
    }

    private void load(RowRead read, LoadedRows into) {
        if (read instanceof RowRead.Key key) {
            into.add(key, prefix(rows.head(key.map(), key.key(), key.length()), key.length()));
        } else if (read instanceof RowRead.Range range) {
            List<StoredRow> found = new ArrayList<>();
            boolean more = true;
            try (ByteScan scan = rows.scan(range.map(), range.key())) {
                while (found.size() < MAX_PART_ROWS && more) {
                    more = scan.next();
                    if (more) {
                        found.add(new StoredRow(scan.key(), scan.value()));
                    }
                }
            }
            into.add(range, found, !more);
        }
    }
}
