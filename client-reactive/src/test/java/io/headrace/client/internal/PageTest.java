/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.internal.loop.Loops;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PageTest {
    private final Loops loops = Loops.start(1);

    @AfterEach
    void end() {
        loops.end().toCompletionStage().toCompletableFuture().join();
    }

    /** Uses enough pages to overflow the stack if pagination were recursive. */
    @Test
    void aListingMayHaveAnyNumberOfPages() {
        int pages = 20_000;
        List<Integer> items = Page.<Integer, Integer>all(
                        loops.all().get(0),
                        0,
                        at -> Future.succeededFuture(new Page<>(at < pages ? List.of(at, at) : List.of(), at + 1)))
                .toList()
                .blockingGet();
        assertThat(items).hasSize(2 * pages).isSorted();
    }
}
