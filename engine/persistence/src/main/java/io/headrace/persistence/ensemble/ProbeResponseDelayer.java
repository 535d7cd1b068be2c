/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.headrace.persistence.disk.DiskProbe;
import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import org.apache.bookkeeper.proto.Response;

/**
 * Delays the response to a node's probe by a real sync while the disk is slow. The journal of a quarantined bookie has
 * nothing to sync, so the bookie would otherwise appear to have recovered. Confined to the connection's event loop.
 */
final class ProbeResponseDelayer extends ChannelOutboundHandlerAdapter {
    private final DiskProbe disk;

    ProbeResponseDelayer(DiskProbe disk) {
        this.disk = disk;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof Response response && response.hasForceLedgerResponse()) {
            disk.afterSync(() -> {
                var unused = context.writeAndFlush(message, promise);
            });
        } else {
            var unused = context.write(message, promise);
        }
    }
}
