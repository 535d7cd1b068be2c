/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

class FairWorkerPoolTest {
    private static final int FLOOD = 3_000;

    @Test
    void doesNotStarveOtherAddressesDuringFloodOfNames() throws Exception {
        CountDownLatch begin = new CountDownLatch(1);
        List<String> done = Collections.synchronizedList(new ArrayList<>());
        try (FairWorkerPool workers = new FairWorkerPool("test", 1)) {
            var unused = workers.run(() -> begin.await(HANG_SECONDS, TimeUnit.SECONDS));
            List<CompletableFuture<Boolean>> flood = new ArrayList<>();
            for (int i = 0; i < FLOOD; i++) {
                flood.add(workers.run("2001:db8::" + i, "user" + i, 0, () -> done.add("flood"))
                        .toCompletableFuture());
            }
            assertThat(workers.join("2001:db8::1", 8 << 10, flood.get(0))).isCompletedExceptionally();
            CompletableFuture<Boolean> other = workers.run("192.0.2.1", "user0", 0, () -> done.add("other"))
                    .toCompletableFuture();
            begin.countDown();
            assertThat(other.get(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(List.copyOf(done)).startsWith("flood", "other");
            assertThat(flood.get(FLOOD - 1)).isCompletedExceptionally();
        }
    }

    @Test
    void doesNotStarveOtherNamesDuringFlood() throws Exception {
        CountDownLatch begin = new CountDownLatch(1);
        List<String> done = Collections.synchronizedList(new ArrayList<>());
        try (FairWorkerPool workers = new FairWorkerPool("test", 1)) {
            var unused = workers.run(() -> begin.await(HANG_SECONDS, TimeUnit.SECONDS));
            List<CompletableFuture<Boolean>> flood = new ArrayList<>();
            for (int i = 0; i < FLOOD; i++) {
                flood.add(workers.run("192.0.2.1", "anna", 0, () -> done.add("anna"))
                        .toCompletableFuture());
            }
            CompletableFuture<Boolean> bob =
                    workers.run("192.0.2.1", "bob", 0, () -> done.add("bob")).toCompletableFuture();
            begin.countDown();
            assertThat(bob.get(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(List.copyOf(done)).startsWith("anna", "bob");
            assertThat(flood.get(0).get(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
            assertThat(flood.get(FLOOD - 1)).isCompletedExceptionally();
        }
    }
}
