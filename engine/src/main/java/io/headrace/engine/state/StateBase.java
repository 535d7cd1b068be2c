/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Done;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The rows beneath the {@link Layer}s of a {@link LayeredState}, which need not be in memory. Reads are served from
 * memory or throw {@link NotInMemory}; {@link #load} fetches the missing rows. All methods are called on the
 * partition's event loop and never block. Returned arrays are owned by the base and must not be modified.
 *
 * <p>A base changes only when a layer is written to it. Concurrent reads may see old or new rows, which is safe because
 * the layer shadows them.
 */
public interface StateBase {

    /**
     * Returns a prefix of a value.
     *
     * @param length the maximum number of bytes needed
     * @return the prefix, or null if the key is absent
     * @throws NotInMemory if the row must be loaded first
     */
    byte @Nullable [] head(long map, byte[] key, int length);

    /**
     * Scans a map in ascending key order, starting at {@code from} (inclusive). Any step may throw {@link NotInMemory}.
     * The exception requests the range starting at {@code from} rather than at the current key, because the scan
     * restarts there and looks up loaded rows by that key.
     */
    ByteScan scan(long map, byte[] from);

    /**
     * The reads for one command.
     *
     * @param into receives the loaded rows
     */
    record Request(List<RowRead> reads, LoadedRows into) {}

    /**
     * Performs the reads in order until more than {@link LoadedRows#MAX_LOAD_BYTES} have been loaded. At least one read
     * is performed.
     */
    void load(List<Request> requests, Callback<Done> loaded);

    /** Loads the rows for a single command. */
    default void load(List<RowRead> reads, LoadedRows into, Callback<LoadedRows> loaded) {
        load(List.of(new Request(reads, into)), Callback.of(done -> loaded.done(into), loaded::failed));
    }

    /** An empty base. */
    StateBase EMPTY = new StateBase() {
        @Override
        public byte @Nullable [] head(long map, byte[] key, int length) {
            return null;
        }

        @Override
        public ByteScan scan(long map, byte[] from) {
            return ByteScan.EMPTY;
        }

        @Override
        public void load(List<Request> requests, Callback<Done> loaded) {
            throw new IllegalStateException("an empty base has no rows to load");
        }
    };
}
