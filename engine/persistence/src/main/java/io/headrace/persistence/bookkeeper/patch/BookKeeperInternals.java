/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.netty.channel.ChannelHandlerContext;
import io.netty.channel.ChannelPipeline;
import java.io.IOException;
import java.lang.reflect.InvocationTargetException;
import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.client.BookKeeper;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.processor.RequestProcessor;
import org.apache.bookkeeper.proto.BookieClient;
import org.apache.bookkeeper.proto.BookieServer;
import org.apache.bookkeeper.proto.ClientConnectionPeer;
import org.apache.bookkeeper.replication.AutoRecoveryMain;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.apache.commons.lang3.reflect.MethodUtils;

/** All access to BookKeeper's private members. Each method throws {@link IllegalStateException} if its member is missing. */
public final class BookKeeperInternals {
    private BookKeeperInternals() {}

    /** Returns the client that AutoRecovery has created for itself. */
    public static BookKeeper clientOf(AutoRecoveryMain recovery) {
        return (BookKeeper) read(recovery, "bkc");
    }

    /**
     * Replays the journal of a bookie that has not started yet. The start continues from the position that this call has reached.
     *
     * @throws IOException if the journal is corrupt
     */
    public static void replayJournal(BookieServer server) throws IOException {
        try {
            MethodUtils.invokeMethod(server.getBookie(), true, "readJournal");
        } catch (InvocationTargetException e) {
            throw new IOException("cannot replay the journal: " + e.getCause(), e);
        } catch (NoSuchMethodException | IllegalAccessException e) {
            throw unsupported(server.getBookie(), "readJournal", e);
        }
    }

    /** Returns the pipeline of the connection whose authentication a callback completes. */
    static ChannelPipeline pipelineOf(GenericCallback<Void> authentication) {
        return ((ChannelHandlerContext) read(authentication, "ctx")).pipeline();
    }

    /** Returns the bookie that a connection is meant to reach. */
    static BookieId bookieOf(ClientConnectionPeer connection) {
        return (BookieId) read(read(connection, "this$0"), "bookieId");
    }

    static void setBookieClient(BookKeeper client, BookieClient connections) {
        write(client, "bookieClient", connections);
    }

    static void setRequestProcessor(BookieServer server, RequestProcessor processor) {
        write(read(server, "nettyServer"), "requestProcessor", processor);
    }

    private static Object read(Object target, String field) {
        try {
            return FieldUtils.readField(target, field, true);
        } catch (IllegalAccessException | IllegalArgumentException e) {
            throw unsupported(target, field, e);
        }
    }

    private static void write(Object target, String field, Object value) {
        try {
            FieldUtils.writeField(target, field, value, true);
        } catch (IllegalAccessException | IllegalArgumentException e) {
            throw unsupported(target, field, e);
        }
    }

    private static IllegalStateException unsupported(Object target, String member, Exception cause) {
        return new IllegalStateException(
                "cannot access " + member + " of " + target.getClass().getName()
                        + "; use the BookKeeper version that Headrace was built with",
                cause);
    }
}
