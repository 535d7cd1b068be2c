/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.storage;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class LagBoundTest {
    private static final long GIB = 1L << 30;

    private final LagBound bound = new LagBound(4 * GIB);

    @Test
    void writersGoOnUntilTheBoundIsReached() {
        assertThat(holds(0)).isFalse();
        assertThat(holds(4 * GIB - 1)).isFalse();
        assertThat(holds(4 * GIB)).isTrue();
    }

    @Test
    void theyWaitForALittleOfItOnlySoThatNoWaitIsLong() {
        holds(4 * GIB);
        assertThat(holds(4 * GIB - (1 << 20))).as("just below the limit").isTrue();
        assertThat(holds(4 * GIB - (5 << 20))).isFalse();
        assertThat(holds(4 * GIB - (1 << 20)))
                .as("before the limit is reached again")
                .isFalse();
        assertThat(holds(5 * GIB)).isTrue();
    }

    @Test
    void whoWatchesSeesOneLongWaitNotManyShortOnes() {
        holds(4 * GIB);
        assertThat(holds(4 * GIB - (100 << 20))).isFalse();
        assertThat(bound.isReached()).isTrue();
        holds(3 * GIB);
        assertThat(bound.isReached()).isFalse();
    }

    @Test
    void withoutAStorageTheyNeverWait() {
        LagBound none = new LagBound(Long.MAX_VALUE);
        assertThat(none.holds(1L << 50, () -> "")).isFalse();
    }

    private boolean holds(long waitingBytes) {
        return bound.holds(waitingBytes, () -> "");
    }
}
