/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.CallerRow;
import io.headrace.engine.streams.Row.CompletedRow;
import io.headrace.engine.streams.Row.ConfigurationRow;
import io.headrace.engine.streams.Row.CounterRow;
import io.headrace.engine.streams.Row.OwnerRow;
import io.headrace.engine.streams.Row.RetiredRow;
import io.headrace.engine.streams.Row.RetiredTableRow;
import io.headrace.engine.streams.Row.ScopeRow;
import org.jspecify.annotations.Nullable;

/** Estimates the heap usage of a set of rows. Row types with a bounded count are excluded, or covered by a reservation. */
final class StateSizeEstimator {
    /** Heap bytes per serialized byte. Measured at 4 to 8, or 2 with very long tags. */
    private static final int PER_BYTE = 8;

    /** Overhead in bytes for a tag's index entry. */
    private static final int PER_TAG = 150;

    /** Overhead in bytes for a scope's maps. */
    private static final int PER_SCOPE = 250;

    private long bytes;

    long bytes() {
        return bytes;
    }

    void add(Row row) {
        bytes += estimate(row);
    }

    /** @param row a previously added row, or null to do nothing */
    void subtract(@Nullable Row row) {
        if (row != null) {
            bytes -= estimate(row);
        }
    }

    /** Returns the estimated heap usage of a row in bytes. */
    static long estimate(Row row) {
        if (hasBoundedCount(row)) {
            return 0;
        }
        long size = (long) PER_BYTE * RowCodec.record(RowCodec.PUT, row).size();
        if (row instanceof ScopeRow) {
            size += PER_SCOPE;
        } else if (row instanceof ConfigurationRow r) {
            size += (long) PER_TAG * r.configuration().tags().size();
        }
        return size;
    }

    private static boolean hasBoundedCount(Row row) {
        return row instanceof CompletedRow
                || row instanceof Row.SampleRow
                || row instanceof Row.HistoryStartRow
                || row instanceof Row.DueRow
                || row instanceof Row.DeferredMarkRow
                || row instanceof Row.EmptySinceRow
                || row instanceof Row.StreamCountRow
                || row instanceof Row.PagingRow
                || row instanceof Row.RestoredScopeRow
                || row instanceof Row.RebuiltRow
                || row instanceof RetiredRow
                || row instanceof RetiredTableRow
                || row instanceof CallerRow
                || row instanceof CounterRow
                || row instanceof OwnerRow;
    }
}
