/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.quota;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.security.AccessService;
import io.headrace.security.AuditEvent;
import io.headrace.security.Principal;
import io.headrace.security.Quota;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

final class OwnerMonitorTest {
    private static final BudgetOwner ANN = new BudgetOwner("user:site", "ann");
    private static final BudgetOwner BOB = new BudgetOwner("user:site", "bob");

    private final List<AuditEvent> events = new ArrayList<>();
    private final OwnerMonitor monitor = new OwnerMonitor(events::add);
    private final QuotaManager quotas = new QuotaManager(AccessService.OPEN, () -> 0);
    private final ByteBudget budget = new ByteBudget(1_000);

    @BeforeEach
    void register() {
        monitor.register(quotas);
        monitor.register("requests", budget);
    }

    @AfterEach
    void release() {
        budget.usageByOwner().forEach((owner, bytes) -> budget.shareOf(owner).release(bytes));
    }

    private void sample(int times) {
        for (int i = 0; i < times; i++) {
            monitor.sample();
        }
    }

    @Test
    void listsLargestOwnersByEachMeasure() {
        for (int i = 0; i < 100; i++) {
            quotas.connect("user:" + i).usage().recordInbound(1_000 + i);
            quotas.connect(ANN, Quota.UNLIMITED);
        }
        quotas.connect(Principal.NODE).usage().recordInbound(5_000);
        budget.shareOf(BOB).reserve(7);
        assertThat(monitor.largestOwners())
                .hasSizeLessThanOrEqualTo(21)
                .startsWith(new OwnerMonitor.Usage(BudgetOwner.ofAccount("user:99"), 1, 1_099, 0, 0, 0))
                .contains(new OwnerMonitor.Usage(ANN, 100, 0, 0, 0, 0), new OwnerMonitor.Usage(BOB, 0, 0, 0, 0, 7));
    }

    @Test
    void auditsOwnerThatStaysAtItsShareOnce() {
        budget.shareOf(ANN).reserve(480);
        budget.shareOf(BOB).reserve(10);
        sample(OwnerMonitor.SUSTAINED_SAMPLES - 1);
        assertThat(events).isEmpty();
        sample(100);
        assertThat(events)
                .containsExactly(AuditEvent.load(
                        AuditEvent.Kind.THROTTLED,
                        ANN,
                        "user:site/ann holds its share of the memory for requests (480 of 1000 bytes)"));
    }

    @Test
    void limitsEventsWhenManyOwnersAreThrottled() {
        for (int i = 0; i < 100; i++) {
            OwnerUsage usage = quotas.connect(new BudgetOwner("user:site", "line\n" + i), new Quota(1, 1, 1, 1))
                    .usage();
            usage.recordOutbound(10);
            assertThat(usage.acquireOutbound().isGranted()).isFalse();
        }
        sample(100);
        assertThat(events)
                .hasSize(20)
                .allMatch(event -> event.reason().startsWith("outbound quota exceeded for user:site/line?"));
    }

    @Test
    void auditsHeavyUseWithoutQuota() {
        quotas.connect(ANN, Quota.UNLIMITED).usage().recordScanned(1L << 30);
        quotas.connect(BOB, Quota.UNLIMITED).usage().recordScanned(1_000);
        sample(3 * OwnerMonitor.SAMPLES_PER_WINDOW);
        assertThat(events)
                .singleElement()
                .returns(AuditEvent.Kind.HEAVY_USE, AuditEvent::kind)
                .returns("ann", AuditEvent::subject);
    }
}
