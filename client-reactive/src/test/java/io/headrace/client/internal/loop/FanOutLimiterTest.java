/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.loop;

import static io.headrace.client.internal.loop.FanOutLimiter.MAX_CALLS;
import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class FanOutLimiterTest {
    private final FanOutLimiter limiter = new FanOutLimiter();
    private final List<Promise<Integer>> started = new ArrayList<>();

    private List<Future<Integer>> submitPending(int count) {
        return IntStream.range(0, count)
                .mapToObj(i -> limiter.submit(() -> {
                    Promise<Integer> call = Promise.promise();
                    started.add(call);
                    return call.future();
                }))
                .toList();
    }

    @Test
    void startsNextCallWhenOneCompletes() {
        List<Future<Integer>> results = submitPending(MAX_CALLS + 2);
        assertThat(started).hasSize(MAX_CALLS);

        started.get(3).complete(3);
        assertThat(started).hasSize(MAX_CALLS + 1);

        started.get(MAX_CALLS).complete(7);
        assertThat(results.get(3).result()).isEqualTo(3);
        assertThat(results.get(MAX_CALLS).result()).isEqualTo(7);
    }

    @Test
    void failsOnlyWaitingCallsAfterFailure() {
        List<Future<Integer>> results = submitPending(MAX_CALLS + 2);
        RuntimeException cause = new IllegalStateException("unreachable");

        started.get(0).fail(cause);

        assertThat(started).hasSize(MAX_CALLS);
        assertThat(results.get(MAX_CALLS + 1).cause()).isSameAs(cause);
        started.forEach(call -> call.tryComplete(1));
        assertThat(results.get(1).result()).isOne();
        assertThat(limiter.isIdle()).isTrue();
    }

    @Test
    void completesLongQueueOfImmediateCallsWithoutRecursion() {
        submitPending(MAX_CALLS);
        List<Future<Integer>> results = IntStream.range(0, 20_000)
                .mapToObj(i -> limiter.submit(() -> Future.succeededFuture(i)))
                .toList();

        started.get(0).complete(0);

        assertThat(results).allMatch(Future::succeeded);
    }
}
