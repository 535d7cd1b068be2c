/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import static io.headrace.testkit.waiting.Eventually.eventually;

import io.headrace.codecs.wire.WireCommand.Hello;
import io.headrace.codecs.wire.WireCommand.KeepAlive;
import io.vertx.core.Vertx;
import io.vertx.junit5.VertxExtension;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Verifies that closing a connection does not affect the rest of the process. */
@ExtendWith(VertxExtension.class)
final class WireCloseTest {
    private TestStore store;

    @BeforeEach
    void setUp(Vertx vertx) {
        store = new TestStore(vertx);
    }

    @AfterEach
    void close() {
        store.close();
    }

    @Test
    void doesNotCancelUnrelatedTimers() {
        try (WireClient client = store.connect()) {
            client.assertReply(Hello.CURRENT, Hello.CURRENT);
        }
        eventually(
                "the connection is closed", () -> store.node.counters().closed.sum() == 1);
        assertTicking();
        try (WireClient client = store.connect()) {
            client.assertReply(KeepAlive.INSTANCE, KeepAlive.INSTANCE);
            client.sendBytes(new byte[] {1, 2, 3, 4, 5, 6, 7, 8}).assertClosed();
        }
        eventually(
                "the second connection is closed",
                () -> store.node.counters().closed.sum() == 2);
        assertTicking();
    }

    private void assertTicking() {
        long before = store.ticks.sum();
        eventually("the timer fires", () -> store.ticks.sum() > before + 1);
    }
}
