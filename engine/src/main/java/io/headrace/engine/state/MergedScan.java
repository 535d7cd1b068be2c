/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.state;

import java.util.Arrays;
import java.util.List;

/** Merges the scans of several layers. The newest layer wins for duplicate keys, and removed keys are skipped. */
final class MergedScan implements ByteScan {
    /** Ordered newest first, so that the base, whose rows may not be in memory, comes last. */
    private final List<ByteScan> sources;

    private final boolean[] ended;
    private final boolean[] behind;
    private final int maxRemoved;
    private int removed;
    private int present = -1;

    /** @param maxRemoved the number of skipped tombstones at which the scan throws {@link LongWalk} */
    MergedScan(List<ByteScan> sources, int maxRemoved) {
        this.sources = sources;
        this.maxRemoved = maxRemoved;
        this.ended = new boolean[sources.size()];
        this.behind = new boolean[sources.size()];
        Arrays.fill(behind, true);
    }

    @Override
    public boolean next() {
        while (step()) {
            if (value() != Layer.REMOVED) {
                return true;
            }
            if (++removed == maxRemoved) {
                throw new LongWalk(key());
            }
        }
        return false;
    }

    /** Advances to the next row, including tombstones. Returns false if there is none. */
    private boolean step() {
        present = -1;
        catchUp();
        for (int i = 0; i < ended.length; i++) {
            if (!ended[i]) {
                int order = present < 0 ? -1 : Arrays.compareUnsigned(key(i), key(present));
                if (order < 0) {
                    present = i;
                }
            }
        }
        if (present < 0) {
            return false;
        }
        markBehind();
        return true;
    }

    private void catchUp() {
        for (int i = 0; i < ended.length; i++) {
            if (behind[i]) {
                ended[i] = !sources.get(i).next();
                behind[i] = false;
            }
        }
    }

    /** Marks all sources positioned on the current key, so that the next step advances them. */
    private void markBehind() {
        byte[] key = key(present);
        for (int i = present; i < ended.length; i++) {
            behind[i] = !ended[i] && (i == present || Arrays.equals(key(i), key));
        }
    }

    private byte[] key(int source) {
        return sources.get(source).key();
    }

    @Override
    public byte[] key() {
        return key(present);
    }

    @Override
    public byte[] value() {
        return sources.get(present).value();
    }

    @Override
    public void close() {
        sources.forEach(ByteScan::close);
    }
}
