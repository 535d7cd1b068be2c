/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.embedded.EmbeddedChannel;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.junit.jupiter.api.Test;

final class ResponseGateTest {
    private final Queue<CompletableFuture<Void>> renewals = new ArrayDeque<>();
    private boolean isLeaseValid = true;
    private final EmbeddedChannel channel = new EmbeddedChannel(new ResponseGate(new ResponseGate.Lease() {
        @Override
        public boolean isValid() {
            return isLeaseValid;
        }

        @Override
        public CompletionStage<Void> renew() {
            CompletableFuture<Void> renewal = new CompletableFuture<>();
            renewals.add(renewal);
            return renewal;
        }
    }));

    @Test
    void holdsFirstResponsesUntilRenewalEvenIfLeaseAppearsValid() {
        channel.writeOutbound("first", "second");
        assertThat(channel.outboundMessages()).isEmpty();
        assertThat(channel.config().isAutoRead()).isFalse();

        completeRenewal();
        channel.writeOutbound("third");
        assertThat(channel.outboundMessages()).containsExactly("first", "second", "third");
        assertThat(channel.config().isAutoRead()).isTrue();
    }

    @Test
    void discardsResponseIfExpiredLeaseIsRevoked() {
        channel.writeOutbound("first");
        completeRenewal();
        isLeaseValid = false;
        ByteBuf late = Unpooled.buffer();
        channel.writeOutbound(late);
        // This renewal took longer than the lease lasts.
        completeRenewal();

        renewals.remove().cancel(false);
        channel.runPendingTasks();
        assertThat(channel.outboundMessages()).containsExactly("first");
        assertThat(channel.isOpen()).isFalse();
        assertThat(late.refCnt()).isZero();
    }

    private void completeRenewal() {
        renewals.remove().complete(null);
        channel.runPendingTasks();
    }
}
