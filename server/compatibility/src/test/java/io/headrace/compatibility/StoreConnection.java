/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.pravega.client.connection.impl.TcpClientConnection;
import io.pravega.shared.protocol.netty.FailingReplyProcessor;
import io.pravega.shared.protocol.netty.Reply;
import io.pravega.shared.protocol.netty.WireCommand;
import io.pravega.shared.protocol.netty.WireCommands;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;

/** A Pravega client connection for sending arbitrary wire commands to the segment store that owns a segment. */
final class StoreConnection implements AutoCloseable {
    /** Sentinel reply indicating that the segment store closed the connection. */
    static final Reply CLOSED = new WireCommands.KeepAlive();

    private final BlockingQueue<Reply> replies = new LinkedBlockingQueue<>();
    private final TcpClientConnection connection;

    StoreConnection(Client client, String segment) {
        connection = client.controller()
                .getEndpointForSegment(segment)
                .thenCompose(store -> TcpClientConnection.connect(
                        store, client.config(), new ReplyCollector(), client.executor(), () -> {}))
                .join();
    }

    private final class ReplyCollector extends FailingReplyProcessor {
        @Override
        public void process(Reply reply) {
            replies.add(reply);
        }

        @Override
        public void connectionDropped() {
            replies.add(CLOSED);
        }

        @Override
        public void processingFailure(Exception error) {
            replies.add(CLOSED);
        }
    }

    /** Sends a request and returns the next reply. */
    Reply sendAndReceive(WireCommand request) throws Exception {
        connection.send(request);
        Reply reply = replies.poll(HANG_SECONDS, TimeUnit.SECONDS);
        if (reply == null) {
            throw new AssertionError("timed out waiting for a reply to " + request);
        }
        return reply;
    }

    @Override
    public void close() {
        connection.close();
    }
}
