/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class SessionLeaseTableTest {
    private static final int TIMEOUT = 10_000;

    private final SessionLeaseTable leases = new SessionLeaseTable();
    private long now = 1_800_000_000_000L;

    private void run(long millis) {
        leases.tick(now);
        for (long end = now + millis; now < end; ) {
            now += 100;
            leases.tick(now);
        }
    }

    @Test
    void givesUnknownSessionFullTimeoutFromOwnersStart() {
        run(4_000);
        assertThat(leases.remainingMillis(1, 7, TIMEOUT)).isEqualTo(6_000);
        run(6_000);
        assertThat(leases.remainingMillis(1, 7, TIMEOUT)).isZero();
    }

    @Test
    void keepsLeaseThroughPausesAndClockJumps() {
        run(60_000);
        leases.renew(1, 7, TIMEOUT);
        now += 3_600_000;
        run(1_000);
        now -= 7_200_000;
        run(1_000);

        assertThat(leases.remainingMillis(1, 7, TIMEOUT)).isBetween(7_500L, 8_000L);
        assertThat(leases.remainingMillis(2, 7, TIMEOUT)).as("in another group").isZero();
    }

    @Test
    void rejectsOnlyNewSessionsWhileFull() {
        for (int session = 0; session < SessionLeaseTable.MAX_LEASES; session++) {
            leases.renew(1, session, TIMEOUT);
        }
        assertThat(leases.renew(1, -1, TIMEOUT)).isFalse();
        assertThat(leases.renew(1, 0, TIMEOUT)).isTrue();
        run(2 * TIMEOUT);
        assertThat(leases.renew(1, -1, TIMEOUT)).isTrue();
    }
}
