/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.bridge.protocol.SocketOp;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class RequestSequencerTest {
    private final RequestSequencer sequencer = new RequestSequencer(() -> {});
    private final Promise<Void> response = Promise.promise();
    private final List<String> handled = new ArrayList<>();

    private void submit(SocketOp op, String id) {
        Runnable handler = () -> handled.add(op.text() + ' ' + id);
        if (sequencer.admits(op, id)) {
            handler.run();
        } else {
            sequencer.defer(op, id, 40_000, handler);
        }
    }

    @Test
    void keepsExistingSubscriptionsAliveBehindStalledWrite() {
        sequencer.trackWrite(response.future());
        submit(SocketOp.SUBSCRIBE, "new");
        submit(SocketOp.PERMIT, "new");
        submit(SocketOp.PERMIT, "old");
        submit(SocketOp.ACK, "old");
        assertThat(sequencer.runDeferred()).isFalse();
        assertThat(sequencer.isFull()).isTrue();

        response.complete();
        sequencer.runDeferred();
        sequencer.runDeferred();

        assertThat(handled).containsExactly("permit old", "ack old", "subscribe new", "permit new");
        assertThat(sequencer.isFull()).isFalse();
    }
}
