/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.Arrays;
import java.util.List;

/** Merges the scans of several layers. The newest layer wins for duplicate keys, and removed keys are skipped. */
final class MergedScan implements ByteScan {
    /** Ordered newest first, so that the base, whose rows may not be in memory, comes last. */
    private final List<ByteScan> sources;

    private final boolean[] exhausted;
    private final boolean[] consumed;
    private final int maxRemoved;
    private int removed;
    private int current = -1;

    /** @param maxRemoved the number of skipped tombstones at which the scan throws {@link ScanLimitReached} */
    MergedScan(List<ByteScan> sources, int maxRemoved) {
        this.sources = sources;
        this.maxRemoved = maxRemoved;
        this.exhausted = new boolean[sources.size()];
        this.consumed = new boolean[sources.size()];
        Arrays.fill(consumed, true);
    }

    @Override
    @SuppressWarnings("ReferenceEquality")
    public boolean next() {
        while (step()) {
            if (value() != Layer.REMOVED) {
                return true;
            }
            if (++removed == maxRemoved) {
                throw new ScanLimitReached(key());
            }
        }
        return false;
    }

    /** Advances to the next row, including tombstones. Returns false if there is none. */
    private boolean step() {
        current = -1;
        advanceConsumed();
        for (int i = 0; i < exhausted.length; i++) {
            if (!exhausted[i]) {
                int order = current < 0 ? -1 : Arrays.compareUnsigned(key(i), key(current));
                if (order < 0) {
                    current = i;
                }
            }
        }
        if (current < 0) {
            return false;
        }
        markConsumed();
        return true;
    }

    private void advanceConsumed() {
        for (int i = 0; i < exhausted.length; i++) {
            if (consumed[i]) {
                exhausted[i] = !sources.get(i).next();
                consumed[i] = false;
            }
        }
    }

    /** Marks all sources positioned on the current key, so that the next step advances them. */
    private void markConsumed() {
        byte[] key = key(current);
        for (int i = current; i < exhausted.length; i++) {
            consumed[i] = !exhausted[i] && (i == current || Arrays.equals(key(i), key));
        }
    }

    private byte[] key(int source) {
        return sources.get(source).key();
    }

    @Override
    public byte[] key() {
        return key(current);
    }

    @Override
    public byte[] value() {
        return sources.get(current).value();
    }

    @Override
    public void close() {
        sources.forEach(ByteScan::close);
    }
}
