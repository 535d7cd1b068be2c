/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.netty.channel.ChannelHandlerContext;
import io.netty.util.AttributeKey;
import java.net.UnknownHostException;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import java.util.function.Consumer;
import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.ClientAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.conf.ClientConfiguration;
import org.apache.bookkeeper.processor.RequestProcessor;
import org.apache.bookkeeper.proto.BookieRequestHandler;
import org.apache.bookkeeper.proto.BookieServer;
import org.apache.bookkeeper.proto.ClientConnectionPeer;
import org.apache.bookkeeper.proto.Request;
import org.apache.commons.lang3.reflect.FieldUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Verifies that each client connection has reached the intended bookie. The BookKeeper protocol does not carry the
 * bookie ID, so with a stale address one bookie could acknowledge entries on behalf of another.
 *
 * <p>The client's first request is an authentication message that contains the expected ID. A bookie with a different
 * ID closes the connection without processing any requests. Bookies without the check ignore the message, and clients
 * that do not send it are still served, so versions can be mixed during an upgrade.
 *
 * <p>BookKeeper exposes neither the bookie ID of a client connection nor a request filter. Both are accessed by
 * reflection, which throws an exception if a different BookKeeper version renames the fields.
 */
public final class BookieIdentityCheck implements ClientAuthProvider.Factory {
    private static final Logger LOG = LoggerFactory.getLogger(BookieIdentityCheck.class);
    private static final String PLUGIN = "headrace-bookie-id";
    private static final AttributeKey<Boolean> REJECTED = AttributeKey.valueOf(PLUGIN);
    private static final AttributeKey<Boolean> INITIALIZED = AttributeKey.valueOf(PLUGIN + "-initialized");

    private boolean usesTls;

    /**
     * Installs the check in a bookie that has not been started yet.
     *
     * @param initializer receives the context of the request handler before a connection's first request
     */
    public static void install(BookieServer server, Consumer<ChannelHandlerContext> initializer)
            throws IllegalAccessException, UnknownHostException {
        RequestProcessor filter =
                new Filter(server.getBookieId().toString(), initializer, server.getBookieRequestProcessor());
        FieldUtils.writeField(FieldUtils.readField(server, "nettyServer", true), "requestProcessor", filter, true);
    }

    @Override
    public void init(ClientConfiguration configuration) {
        usesTls = configuration.getTLSProviderFactoryClass() != null;
    }

    @Override
    public String getPluginName() {
        return PLUGIN;
    }

    @Override
    public ClientAuthProvider newProvider(ClientConnectionPeer connection, GenericCallback<Void> completed) {
        // This is BookKeeper's only hook for a new client connection.
        AddRequestEncoder.install(contextOf(completed).pipeline());
        AuthToken expected = AuthToken.wrap(bookieOf(connection).getBytes(StandardCharsets.UTF_8));
        return new ClientAuthProvider() {
            private @Nullable GenericCallback<AuthToken> sender;

            @Override
            public void init(GenericCallback<AuthToken> send) {
                sender = send;
                if (!usesTls) {
                    sendId();
                }
            }

            @Override
            public void onProtocolUpgrade() {
                sendId();
            }

            @Override
            public void process(AuthToken response, GenericCallback<AuthToken> send) {}

            /**
             * Sends the expected ID. The bookie reads requests in order, so there is no need to wait for the response.
             */
            private void sendId() {
                Objects.requireNonNull(sender).operationComplete(BKException.Code.OK, expected);
                completed.operationComplete(BKException.Code.OK, null);
            }
        };
    }

    private static ChannelHandlerContext contextOf(GenericCallback<Void> completed) {
        try {
            return (ChannelHandlerContext) FieldUtils.readField(completed, "ctx", true);
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot access the channel of the connection", e);
        }
    }

    private static String bookieOf(ClientConnectionPeer connection) {
        try {
            return FieldUtils.readField(FieldUtils.readField(connection, "this$0", true), "bookieId", true)
                    .toString();
        } catch (IllegalAccessException e) {
            throw new IllegalStateException("cannot determine the bookie ID of the connection", e);
        }
    }

    private record Filter(String id, Consumer<ChannelHandlerContext> initializer, RequestProcessor next)
            implements RequestProcessor {
        @Override
        public void processRequest(Object message, BookieRequestHandler handler) {
            var channel = handler.ctx().channel();
            if (channel.attr(INITIALIZED).getAndSet(true) == null) {
                initializer.accept(handler.ctx());
            }
            if (message instanceof Request request
                    && request.hasAuthRequest()
                    && request.getAuthRequest().getAuthPluginName().equals(PLUGIN)
                    && !id.equals(new String(request.getAuthRequest().getPayload(), StandardCharsets.UTF_8))) {
                LOG.info(
                        "Rejecting connection from {}: the requested bookie ID does not match {}",
                        channel.remoteAddress(),
                        id);
                channel.attr(REJECTED).set(true);
                var unused = channel.close();
            }
            if (!channel.hasAttr(REJECTED)) {
                next.processRequest(message, handler);
            }
        }

        @Override
        public void close() {
            next.close();
        }
    }
}
