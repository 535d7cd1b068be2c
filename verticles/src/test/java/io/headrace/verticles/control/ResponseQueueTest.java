/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.control;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.leak.LeavesBudgetsInUse;
import io.netty.channel.embedded.EmbeddedChannel;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

@LeavesBudgetsInUse("simulated writes never complete")
final class ResponseQueueTest {
    private static final int COUNT = 1_000;

    private final EmbeddedChannel peer = new EmbeddedChannel();
    private final ResponseQueue responses = ResponseQueue.of(peer);

    /** One promise per encoded response. Completing it simulates a finished write. */
    private final List<Promise<Void>> writes = new ArrayList<>();

    private void addAll() {
        for (int i = 0; i < COUNT; i++) {
            responses.add(() -> {
                Promise<Void> write = Promise.promise();
                writes.add(write);
                var unused = responses.trackWrite(600_000, write.future());
            });
        }
    }

    @Test
    void encodesResponsesOnlyBelowUnsentLimit() {
        addAll();
        assertThat(writes).hasSize(2);
        writes.get(0).complete();
        assertThat(writes).hasSize(3);
        for (int i = 1; i < COUNT; i++) {
            writes.get(i).complete();
        }
        assertThat(writes).hasSize(COUNT);
    }

    @Test
    void dropsCancelledResponse() {
        addAll();
        List<String> sent = new ArrayList<>();
        Runnable unwanted = () -> sent.add("unwanted");
        responses.add(unwanted);
        responses.add(() -> sent.add("wanted"));
        responses.cancel(unwanted);
        for (int i = 0; i < COUNT; i++) {
            writes.get(i).complete();
        }
        assertThat(sent).containsExactly("wanted");
    }

    @Test
    void skipsQueuedResponsesAfterDisconnect() {
        addAll();
        var unused = peer.close();
        writes.get(0).fail("closed");
        assertThat(writes).hasSize(2);
    }
}
