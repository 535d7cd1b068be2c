/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.net.UnknownHostException;
import java.util.function.Consumer;
import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.ClientAuthProvider;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.processor.RequestProcessor;
import org.apache.bookkeeper.proto.BookieRequestHandler;
import org.apache.bookkeeper.proto.BookieServer;
import org.apache.bookkeeper.proto.ClientConnectionPeer;

/**
 * Adds the identity check and the codec to both ends of each connection to a bookie. BookKeeper's only hook for a new
 * client connection is the authentication provider, so it instantiates this class by name.
 */
public final class BookieConnectionHooks implements ClientAuthProvider.Factory {
    private static final AttributeKey<Boolean> INITIALIZED = AttributeKey.valueOf("headrace-initialized");

    private boolean usesTls;

    /** Installs the hooks in the clients that are created from a configuration. */
    public static void install(ClientConfiguration conf) {
        conf.setClientAuthProviderFactoryClass(BookieConnectionHooks.class.getName());
    }

    /**
     * Installs the hooks in a bookie that has not been started yet, and that has no add worker threads.
     *
     * @param initializer receives the context of the request handler before a connection's first request
     */
    public static void install(BookieServer server, Consumer<ChannelHandlerContext> initializer)
            throws UnknownHostException {
        BookKeeperInternals.setRequestProcessor(
                server, new Filter(server.getBookieId(), initializer, server.getBookieRequestProcessor()));
    }

    @Override
    public void init(ClientConfiguration configuration) {
        usesTls = configuration.getTLSProviderFactoryClass() != null;
    }

    @Override
    public String getPluginName() {
        return BookieIdentityCheck.PLUGIN;
    }

    @Override
    public ClientAuthProvider newProvider(ClientConnectionPeer connection, GenericCallback<Void> completed) {
        AddRequestEncoder.install(BookKeeperInternals.pipelineOf(completed));
        return new BookieIdentityCheck(BookKeeperInternals.bookieOf(connection), usesTls, completed);
    }

    private record Filter(BookieId id, Consumer<ChannelHandlerContext> initializer, RequestProcessor next)
            implements RequestProcessor {
        @Override
        public void processRequest(Object message, BookieRequestHandler handler) {
            var channel = handler.ctx().channel();
            if (channel.attr(INITIALIZED).getAndSet(true) == null) {
                AddRequestDecoder.install(channel.pipeline());
                initializer.accept(handler.ctx());
            }
            if (BookieIdentityCheck.admits(id, channel, message)) {
                next.processRequest(message, handler);
            }
        }

        @Override
        public void close() {
            next.close();
        }
    }
}
