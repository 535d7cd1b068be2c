/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.revision;

import static org.assertj.core.api.Assertions.assertThat;

import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class SerialExecutorTest {
    private static final int CALLS = 1000;

    private final SerialExecutor executor = new SerialExecutor();

    /** State updates that produce no changes complete synchronously like this. */
    @Test
    void doesNotGrowStackForSynchronousActions() {
        Promise<Integer> first = Promise.promise();
        List<Future<Integer>> results = new ArrayList<>(List.of(executor.run(first::future)));
        List<Long> depths = new ArrayList<>();
        for (int i = 1; i <= CALLS; i++) {
            int number = i;
            results.add(executor.run(() -> {
                depths.add(StackWalker.getInstance().walk(Stream::count));
                return Future.succeededFuture(number);
            }));
        }
        assertThat(depths).isEmpty();
        first.complete(0);
        assertThat(results).allMatch(Future::succeeded);
        assertThat(depths).hasSize(CALLS).containsOnly(depths.get(0));
    }
}
