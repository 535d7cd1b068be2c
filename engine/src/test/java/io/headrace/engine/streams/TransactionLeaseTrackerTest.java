/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.UUID;
import org.junit.jupiter.api.Test;

class TransactionLeaseTrackerTest {
    private static final UUID ONE = new UUID(0, 1);
    private static final UUID TWO = new UUID(0, 2);
    private static final UUID THREE = new UUID(0, 3);

    private final TransactionLeaseTracker leases = new TransactionLeaseTracker();

    @Test
    void returnsExpiredLeasesInExpiryOrder() {
        leases.set(S, ONE, 30);
        leases.set(S, TWO, 10);
        leases.set(S, THREE, 10);
        assertThat(leases.takeExpired(9, 10)).isEmpty();
        assertThat(leases.takeExpired(30, 2))
                .extracting(TransactionLeaseTracker.Lease::transaction)
                .containsExactly(TWO, THREE);
        assertThat(leases.takeExpired(30, 2))
                .extracting(TransactionLeaseTracker.Lease::transaction)
                .containsExactly(ONE);
        assertThat(leases.takeExpired(30, 2)).isEmpty();
    }

    /** Renewing or removing a lease must leave no stale entry, regardless of the lease duration. */
    @Test
    void discardsSupersededLeases() {
        for (int i = 0; i < 10; i++) {
            leases.set(S, ONE, 600_000);
            leases.set(S, ONE, 10_000);
        }
        leases.set(S, TWO, 600_000);
        assertThat(leases.size()).isEqualTo(2);
        leases.remove(TWO);
        leases.remove(THREE);
        assertThat(leases.size()).isEqualTo(1);
        assertThat(leases.takeExpired(10_000, 10)).hasSize(1);
        assertThat(leases.size()).isZero();
    }
}
