/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.internal.loop.ClientLoopGroup;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class PageTest {
    private final ClientLoopGroup loops = ClientLoopGroup.start(1);

    @AfterEach
    void tearDown() {
        loops.close().toCompletionStage().toCompletableFuture().join();
    }

    /** Uses enough pages to overflow the stack if pagination were recursive. */
    @Test
    void listsManyPagesWithoutStackOverflow() {
        int pages = 20_000;
        List<Integer> items = Page.<Integer, Integer>all(
                        loops.all().get(0),
                        0,
                        index -> Future.succeededFuture(
                                new Page<>(index < pages ? List.of(index, index) : List.of(), index + 1)))
                .toList()
                .blockingGet();
        assertThat(items).hasSize(2 * pages).isSorted();
    }
}
