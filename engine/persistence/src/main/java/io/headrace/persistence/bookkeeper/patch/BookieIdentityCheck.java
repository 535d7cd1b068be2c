/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper.patch;

import io.netty.channel.Channel;
import io.netty.util.AttributeKey;
import java.nio.charset.StandardCharsets;
import java.util.Objects;
import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.ClientAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.net.BookieId;
import org.apache.bookkeeper.proto.Request;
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
 */
final class BookieIdentityCheck implements ClientAuthProvider {
    static final String PLUGIN = "headrace-bookie-id";

    private static final Logger LOG = LoggerFactory.getLogger(BookieIdentityCheck.class);
    private static final AttributeKey<Boolean> REJECTED = AttributeKey.valueOf(PLUGIN);

    private final AuthToken expected;
    private final boolean usesTls;
    private final GenericCallback<Void> completed;
    private @Nullable GenericCallback<AuthToken> sender;

    /** Creates the client's side of the check for one connection. */
    BookieIdentityCheck(BookieId bookie, boolean usesTls, GenericCallback<Void> completed) {
        this.expected = AuthToken.wrap(bookie.toString().getBytes(StandardCharsets.UTF_8));
        this.usesTls = usesTls;
        this.completed = completed;
    }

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

    /** The bookie reads requests in order, so there is no need to wait for the response. */
    private void sendId() {
        Objects.requireNonNull(sender).operationComplete(BKException.Code.OK, expected);
        completed.operationComplete(BKException.Code.OK, null);
    }

    /** Returns whether a bookie may process a request. Closes a connection that is meant for another bookie. */
    static boolean admits(BookieId id, Channel channel, Object message) {
        if (message instanceof Request request
                && request.hasAuthRequest()
                && request.getAuthRequest().getAuthPluginName().equals(PLUGIN)
                && !id.toString().equals(new String(request.getAuthRequest().getPayload(), StandardCharsets.UTF_8))) {
            LOG.info(
                    "Rejecting connection from {}: the requested bookie ID does not match {}",
                    channel.remoteAddress(),
                    id);
            channel.attr(REJECTED).set(true);
            var unused = channel.close();
        }
        return !channel.hasAttr(REJECTED);
    }
}
