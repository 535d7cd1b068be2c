/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class NodeBudgetTest {
    private final NodeBudget budget = new NodeBudget(10_000);
    private final NodeBudget.Share first = budget.newShare();
    private final NodeBudget.Share second = budget.newShare();

    @Test
    void reservesNothingForIdlePartitions() {
        assertThat(first.limit()).isEqualTo(10_000);
        assertThat(budget.newShare(7).limit()).isEqualTo(7);
    }

    @Test
    void convergesOnEqualPartsForBusyPartitionsAmongQuietOnes() {
        for (int i = 0; i < 100; i++) {
            budget.newShare().setUsed(1);
        }
        assertThat(first.limit()).isGreaterThan(8_000);
        for (int tick = 0; tick < 20; tick++) {
            first.setUsed(first.limit());
            second.setUsed(second.limit());
            assertThat(budget.used()).isLessThanOrEqualTo(budget.capacity());
        }
        assertThat(first.limit()).isBetween(4_500L, 4_700L);
        assertThat(second.limit()).isBetween(4_500L, 4_700L);
    }

    @Test
    void limitsOnlyLargeUsersWhenExceeded() {
        first.setUsed(12_000);
        second.setUsed(1_000);
        assertThat(first.limit()).isLessThan(9_000);
        assertThat(second.limit()).isEqualTo(5_000);
        assertThat(second.remaining()).isZero();
    }

    @Test
    void ignoresUsageReportedAfterClose() {
        first.setUsed(4_000);
        assertThat(second.remaining()).isEqualTo(6_000);
        first.close();
        first.setUsed(1);
        assertThat(second.remaining()).isEqualTo(10_000);
        assertThat(second.limit()).isEqualTo(10_000);
    }
}
