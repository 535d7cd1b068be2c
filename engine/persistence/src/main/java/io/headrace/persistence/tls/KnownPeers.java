/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.BookieAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.proto.BookieConnectionPeer;

/**
 * Has a bookie answer only those who have shown a certificate. Without this it would also serve clients that do not ask for
 * encryption. BookKeeper's own provider wants a role in each certificate, too, which not every authority writes there.
 */
public final class KnownPeers implements BookieAuthProvider.Factory {

    @Override
    public void init(ServerConfiguration configuration) {}

    @Override
    public String getPluginName() {
        return "certificate";
    }

    @Override
    public BookieAuthProvider newProvider(BookieConnectionPeer peer, GenericCallback<Void> decided) {
        return new BookieAuthProvider() {
            /** Called after each handshake, failed ones too. */
            @Override
            public void onProtocolUpgrade() {
                boolean isKnown =
                        peer.isSecure() && !peer.getProtocolPrincipals().isEmpty();
                decided.operationComplete(
                        isKnown ? BKException.Code.OK : BKException.Code.UnauthorizedAccessException, null);
            }

            @Override
            public void process(AuthToken message, GenericCallback<AuthToken> answer) {
                answer.operationComplete(BKException.Code.UnauthorizedAccessException, AuthToken.NULL);
            }
        };
    }
}
