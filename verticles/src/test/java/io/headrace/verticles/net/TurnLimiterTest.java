/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.codecs.flow.BudgetOwner;
import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import io.vertx.core.Future;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import io.vertx.junit5.VertxTestContext;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

@ExtendWith(VertxExtension.class)
final class TurnLimiterTest {

    private static Channel connectionOf(String subject) {
        Channel connection = new EmbeddedChannel();
        ConnectionOwner.set(connection, new BudgetOwner("site", subject));
        return connection;
    }

    @Test
    void startsOtherOwnersRequestBeforeQueuedOnes(Vertx vertx) {
        TurnLimiter turns = new TurnLimiter(vertx, 8, TimeUnit.DAYS.toMillis(1));
        List<Future<Runnable>> flood = Stream.generate(() -> turns.acquire(connectionOf("ann")))
                .limit(10)
                .toList();

        Future<Runnable> other = turns.acquire(connectionOf("bob"));
        assertThat(other.isComplete()).isTrue();
        other.result().run();
        flood.get(0).result().run();
        flood.get(0).result().run();
        assertThat(flood).filteredOn(Future::isComplete).hasSize(5);
    }

    @Test
    void startsQueuedRequestWhenAllRunningOnesStall(Vertx vertx, VertxTestContext test) {
        vertx.runOnContext(nothing -> {
            TurnLimiter turns = new TurnLimiter(vertx, 2, 1);
            var unused = turns.acquire(connectionOf("ann"));
            turns.acquire(connectionOf("ann")).onSuccess(end -> {
                end.run();
                test.completeNow();
            });
        });
    }
}
