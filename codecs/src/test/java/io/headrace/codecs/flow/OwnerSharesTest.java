/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class OwnerSharesTest {

    private final ByteBudget budget = new ByteBudget(800);
    private final ByteBudget ann = share("site", "ann");
    private final ByteBudget bob = share("site", "bob");
    private final ByteBudget other = share("other", "");
    private final List<String> granted = new ArrayList<>();

    private ByteBudget share(String account, String subject) {
        return budget.shareOf(new BudgetOwner(account, subject));
    }

    private void request(ByteBudget from, long bytes, String name) {
        from.reserve(bytes, () -> granted.add(name));
    }

    @Test
    void leavesCapacityForOthersBesideStalledSubject() {
        for (int i = 0; i < 100; i++) {
            ann.reserve(10, () -> {});
        }
        request(bob, 100, "bob");
        request(other, 100, "other");

        assertThat(ann.inFlight()).isEqualTo(400);
        assertThat(ann.isFull()).isTrue();
        assertThat(bob.isFull()).isFalse();
        assertThat(granted).containsExactly("bob", "other");
    }

    @Test
    void limitsAccountRegardlessOfItsNumberOfSubjects() {
        for (int i = 0; i < 100_000; i++) {
            share("site", "visitor" + i).reserve(10, () -> {});
        }
        assertThat(budget.inFlight()).isEqualTo(700);

        request(other, 100, "other");
        assertThat(granted).containsExactly("other");
    }

    @Test
    void alternatesBetweenAccountsAndThenSubjects() {
        budget.reserve(800);
        List.of("a1", "a2", "a3").forEach(name -> request(ann, 1, name));
        List.of("b1", "b2").forEach(name -> request(bob, 1, name));
        List.of("o1", "o2").forEach(name -> request(other, 1, name));
        budget.release(800);

        assertThat(granted).containsExactly("a1", "o1", "b1", "o2", "a2", "b2", "a3");
    }

    @Test
    void keepsTurnOfLargeRequest() {
        ann.reserve(300);
        request(other, 600, "large");
        request(bob, 1, "small");
        assertThat(granted).isEmpty();

        ann.release(300);
        assertThat(granted).containsExactly("large", "small");
    }

    @Test
    void largeOwnerCannotMakeSmallOneYield() {
        bob.reserve(10);
        ann.reserve(400);
        request(ann, 10, "ann");

        assertThat(ann.isContended()).isTrue();
        assertThat(bob.isContended()).isFalse();
    }

    @Test
    void chargesChildToOwner() {
        ByteBudget connection = ann.child(1_000);
        assertThat(connection.tryReserve(400)).isTrue();
        assertThat(connection.tryReserve(1)).isFalse();

        assertThat(budget.usageByOwner()).isEqualTo(Map.of(new BudgetOwner("site", "ann"), 400L));
    }

    @Test
    @Seeded
    void grantsEveryRequestInOwnerOrderWithinLimit() {
        Seeds.run(20, 200, seed -> {
            Random random = new Random(seed);
            List<ByteBudget> owners = List.of(ann, bob, other, budget);
            int[] lastGranted = new int[owners.size()];
            List<Runnable> releases = new ArrayList<>();
            int outstanding = 0;
            for (int step = 1; step <= 200; step++) {
                int index = random.nextInt(owners.size());
                int number = step;
                ByteBudget owner = owners.get(index);
                long bytes = random.nextInt(random.nextBoolean() ? 50 : 800);
                Runnable callback = () -> {
                    assertThat(number).isGreaterThan(lastGranted[index]);
                    assertThat(budget.inFlight()).isLessThanOrEqualTo(800);
                    lastGranted[index] = number;
                    releases.add(() -> owner.release(bytes));
                };
                owner.reserve(bytes, callback);
                outstanding += random.nextInt(8) == 0 && owner.cancel(bytes, callback) ? 0 : 1;
                while (!releases.isEmpty() && (step == 200 || random.nextBoolean())) {
                    releases.remove(random.nextInt(releases.size())).run();
                    outstanding--;
                }
            }
            assertThat(outstanding).as("requests left").isZero();
            assertThat(budget.inFlight()).isZero();
            assertThat(budget.usageByOwner()).isEmpty();
        });
    }
}
