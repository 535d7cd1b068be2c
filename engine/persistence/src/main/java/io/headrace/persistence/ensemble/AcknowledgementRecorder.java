/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.ensemble;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelOutboundHandlerAdapter;
import io.netty.channel.ChannelPromise;
import java.util.Map;
import org.apache.bookkeeper.proto.AddResponse;
import org.apache.bookkeeper.proto.Response;
import org.apache.bookkeeper.proto.StatusCode;

/**
 * Notes the entries that a bookie acknowledges on one connection. They are synced in its journal, so its record can list them
 * without flushing the write cache. Confined to the connection's event loop.
 */
final class AcknowledgementRecorder extends ChannelOutboundHandlerAdapter {
    private final Map<Long, Long> lastEntries;

    /** @param lastEntries a concurrent map that receives the highest entry ID of each ledger */
    AcknowledgementRecorder(Map<Long, Long> lastEntries) {
        this.lastEntries = lastEntries;
    }

    @Override
    public void write(ChannelHandlerContext context, Object message, ChannelPromise promise) {
        if (message instanceof Response response
                && response.hasAddResponse()
                && response.getStatus() == StatusCode.EOK) {
            AddResponse added = response.getAddResponse();
            lastEntries.merge(added.getLedgerId(), added.getEntryId(), Math::max);
        }
        var unused = context.write(message, promise);
    }
}
