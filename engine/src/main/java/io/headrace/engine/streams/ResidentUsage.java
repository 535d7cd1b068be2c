/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Sums the estimated heap size of a partition's state that cannot be evicted, in total and by scope. */
final class ResidentUsage {
    private final Map<String, Long> byScope = new HashMap<>();
    private long total;

    long bytes() {
        return total;
    }

    long bytes(String scope) {
        return byScope.getOrDefault(scope, 0L);
    }

    /** @param bytes negative to subtract */
    void add(String scope, long bytes) {
        if (bytes != 0) {
            total += bytes;
            byScope.merge(scope, bytes, (before, change) -> before + change == 0 ? null : before + change);
        }
    }

    void add(Row row) {
        add(Row.scopeOf(row), StateSizeEstimator.estimate(row));
    }

    /** @param row a previously added row, or null to do nothing */
    void subtract(@Nullable Row row) {
        if (row != null) {
            add(Row.scopeOf(row), -StateSizeEstimator.estimate(row));
        }
    }
}
