/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ByteBudgetTest {
    private final ByteBudget budget = new ByteBudget(100);
    private final List<String> granted = new ArrayList<>();

    private void request(ByteBudget from, long bytes, String name) {
        from.reserve(bytes, () -> granted.add(name));
    }

    @Test
    void reservesAboveLimitAndResumesAtLowWaterMark() {
        ByteBudget withLowWaterMark = new ByteBudget(100, 74);
        withLowWaterMark.reserve(120);
        assertThat(withLowWaterMark.isFull()).isTrue();
        request(withLowWaterMark, 0, "a");
        request(withLowWaterMark, 0, "b");
        withLowWaterMark.release(30);
        assertThat(withLowWaterMark.isFull()).isFalse();
        assertThat(withLowWaterMark.isBelowLowWaterMark()).isFalse();
        assertThat(granted).isEmpty();
        withLowWaterMark.release(20);
        assertThat(withLowWaterMark.isBelowLowWaterMark()).isTrue();
        assertThat(granted).containsExactly("a", "b");
        withLowWaterMark.release(70);
        assertThat(granted).containsExactly("a", "b");
        assertThat(withLowWaterMark.inFlight()).isZero();
    }

    @Test
    void grantsImmediatelyBelowLowWaterMark() {
        request(budget, 0, "a");
        assertThat(granted).containsExactly("a");
    }

    @Test
    void resumesWaitersWithMinimumLimit() {
        ByteBudget one = new ByteBudget(1, 0);
        one.reserve(5);
        request(one, 0, "a");
        one.release(5);
        assertThat(granted).containsExactly("a");
        assertThatThrownBy(() -> new ByteBudget(0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void grantsRequestsInFifoOrder() {
        request(budget, 60, "a");
        request(budget, 50, "b");
        request(budget, 10, "c");
        assertThat(granted).containsExactly("a");
        budget.release(60);
        assertThat(granted).containsExactly("a", "b", "c");
    }

    @Test
    void grantsOversizedRequestExclusively() {
        request(budget, 1, "a");
        request(budget, 1_000, "b");
        request(budget, 1, "c");
        budget.release(1);
        assertThat(granted).containsExactly("a", "b");
        budget.release(1_000);
        assertThat(granted).containsExactly("a", "b", "c");
    }

    @Test
    void unblocksLaterRequestsOnCancel() {
        Runnable cancelled = () -> granted.add("unwanted");
        request(budget, 60, "a");
        budget.reserve(50, cancelled);
        request(budget, 40, "b");
        assertThat(budget.cancel(50, cancelled)).isTrue();
        assertThat(granted).containsExactly("a", "b");
        assertThat(budget.cancel(50, cancelled)).isFalse();
    }

    @Test
    void handlesReentrantReleasesWithoutStackOverflow() {
        ByteBudget one = new ByteBudget(1);
        int[] count = {0};
        one.reserve(1);
        for (int i = 0; i < 100_000; i++) {
            one.reserve(1, () -> {
                count[0]++;
                one.release(1);
            });
        }
        one.release(1);
        assertThat(count[0]).isEqualTo(100_000);
    }

    @Test
    void doesNotCountRejectedReservation() {
        assertThat(budget.tryReserve(100)).isTrue();
        assertThat(budget.tryReserve(1)).isFalse();
        assertThat(budget.inFlight()).isEqualTo(100);
        budget.resize(100, 30);
        assertThat(budget.tryReserve(70)).isTrue();
        budget.resize(30, 40);
        assertThat(budget.available()).isEqualTo(-10);
    }

    @Test
    void chargesChildReservationsToParent() {
        for (ByteBudget child : List.of(budget.child(60), budget.confinedChild(60))) {
            child.reserve(30);
            budget.reserve(50);
            assertThat(List.of(child.inFlight(), budget.inFlight(), child.available()))
                    .containsExactly(30L, 80L, 20L);
            assertThat(child.tryReserve(25))
                    .as("reservation exceeding the parent limit")
                    .isFalse();
            assertThat(child.tryReserve(20)).isTrue();
            assertThat(child.isFull()).isFalse();
            child.release(50);
            budget.release(50);
            assertThat(List.of(child.inFlight(), budget.inFlight())).containsExactly(0L, 0L);
        }
    }

    @Test
    void doesNotBlockParentWhileChildHasWaiters() {
        ByteBudget child = budget.child(60);
        Runnable last = () -> granted.add("last");
        request(child, 60, "a");
        request(child, 10, "b");
        request(budget, 40, "c");
        child.reserve(20, last);
        assertThat(granted).containsExactly("a", "c");
        // Both requests now fit in the child and queue in the parent.
        child.release(60);
        assertThat(granted).containsExactly("a", "c", "b", "last");
        request(budget, 40, "d");
        budget.release(40);
        assertThat(granted).endsWith("last", "d");
        child.release(30);
        budget.reserve(60);
        child.reserve(20, last);
        assertThat(child.inFlight()).isEqualTo(20);
        assertThat(child.cancel(20, last)).isTrue();
        assertThat(child.inFlight()).isZero();
    }

    @Test
    @Seeded
    void grantsRandomRequestsInOrderWithinLimit() {
        Seeds.run(1, 1, seed -> {
            Random random = new Random(seed);
            Deque<Integer> held = new ArrayDeque<>();
            List<Integer> served = new ArrayList<>();
            int requested = 0;
            while (served.size() < 10_000) {
                if (requested < 10_000 && random.nextBoolean()) {
                    int number = requested++;
                    int bytes = random.nextInt(101);
                    budget.reserve(bytes, () -> {
                        served.add(number);
                        held.add(bytes);
                    });
                } else if (!held.isEmpty()) {
                    budget.release(held.remove());
                }
                assertThat(held.stream().mapToInt(Integer::intValue).sum()).isLessThanOrEqualTo(100);
            }
            assertThat(served).isEqualTo(IntStream.range(0, 10_000).boxed().toList());
            held.forEach(budget::release);
        });
    }

    @Test
    void grantsAllRequestsUnderContention() {
        int requests = 20_000;
        AtomicLong held = new AtomicLong();
        AtomicLong peak = new AtomicLong();
        AtomicInteger served = new AtomicInteger();
        List<CompletableFuture<Void>> threads = new ArrayList<>();
        for (int thread = 0; thread < 3; thread++) {
            Random random = new Random(thread);
            threads.add(CompletableFuture.runAsync(
                    () -> {
                        for (int i = 0; i < requests; i++) {
                            int bytes = 1 + random.nextInt(60);
                            budget.reserve(bytes, () -> {
                                peak.accumulateAndGet(held.addAndGet(bytes), Math::max);
                                served.incrementAndGet();
                                held.addAndGet(-bytes);
                                budget.release(bytes);
                            });
                        }
                    },
                    task -> new Thread(task).start()));
        }
        threads.forEach(CompletableFuture::join);
        assertThat(served).hasValue(3 * requests);
        assertThat(budget.inFlight()).isZero();
        assertThat(peak.get()).isLessThanOrEqualTo(100);
    }
}
