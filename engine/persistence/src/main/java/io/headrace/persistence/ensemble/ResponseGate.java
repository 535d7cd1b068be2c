/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import io.netty.channel.PendingWriteQueue;
import java.nio.channels.ClosedChannelException;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/**
 * Holds the responses on one bookie connection while the bookie's lease is not valid. Responses are checked instead of
 * requests, because the process can be suspended between the two. Reading pauses meanwhile, which bounds the queue.
 *
 * <p>The first response always waits for a renewal, because a lease still appears valid after a suspension that stopped
 * the clock. Confined to the connection's event loop.
 */
final class ResponseGate extends ChannelOutboundHandlerAdapter {
    /** The right to respond. Implementations are thread-safe and do not block. */
    interface Lease {
        boolean isValid();

        /** Completes after a renewal that started after this call. Fails if the lease has been revoked. */
        CompletionStage<Void> renew();
    }

    private final Lease lease;
    private @Nullable PendingWriteQueue held;
    private boolean isConfirmed;

    ResponseGate(Lease lease) {
        this.lease = lease;
    }

    @Override
    public void write(ChannelHandlerContext context, Object response, ChannelPromise promise) {
        if (held != null) {
            held.add(response, promise);
        } else if (isConfirmed && lease.isValid()) {
            var unused = context.write(response, promise);
        } else {
            held = new PendingWriteQueue(context);
            held.add(response, promise);
            context.channel().config().setAutoRead(false);
            awaitRenewal(context);
        }
    }

    @Override
    public void flush(ChannelHandlerContext context) {
        // The TLS handler starts encrypting after its first flush, which must include the StartTLS response.
        if (held == null) {
            context.flush();
        }
    }

    private void awaitRenewal(ChannelHandlerContext context) {
        var unused = lease.renew()
                .whenCompleteAsync((done, revoked) -> onRenewal(context, revoked == null), context.executor());
    }

    private void onRenewal(ChannelHandlerContext context, boolean succeeded) {
        PendingWriteQueue responses = held;
        if (responses == null || !succeeded) {
            var unused = context.close();
        } else if (lease.isValid()) {
            isConfirmed = true;
            var unused = responses.removeAndWriteAll();
            held = null;
            context.flush();
            context.channel().config().setAutoRead(true);
        } else {
            awaitRenewal(context);
        }
    }

    @Override
    public void handlerRemoved(ChannelHandlerContext context) {
        if (held != null) {
            held.removeAndFailAll(new ClosedChannelException());
            held = null;
        }
    }
}
