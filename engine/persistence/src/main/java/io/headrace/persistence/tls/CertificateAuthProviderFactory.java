/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.tls;

import org.apache.bookkeeper.auth.AuthCallbacks.GenericCallback;
import org.apache.bookkeeper.auth.AuthToken;
import org.apache.bookkeeper.auth.BookieAuthProvider;
import org.apache.bookkeeper.client.BKException;
import org.apache.bookkeeper.conf.ServerConfiguration;
import org.apache.bookkeeper.proto.BookieConnectionPeer;

/**
 * Restricts a bookie to clients that have presented a certificate. Otherwise the bookie would also serve clients that
 * never request TLS. BookKeeper's built-in provider additionally requires a role in each certificate, which not every
 * CA includes.
 */
public final class CertificateAuthProviderFactory implements BookieAuthProvider.Factory {

    @Override
    public void init(ServerConfiguration configuration) {}

    @Override
    public String getPluginName() {
        return "certificate";
    }

    @Override
    public BookieAuthProvider newProvider(BookieConnectionPeer peer, GenericCallback<Void> onComplete) {
        return new BookieAuthProvider() {
            // Called after every handshake, including failed ones.
            @Override
            public void onProtocolUpgrade() {
                boolean isAuthenticated =
                        peer.isSecure() && !peer.getProtocolPrincipals().isEmpty();
                onComplete.operationComplete(
                        isAuthenticated ? BKException.Code.OK : BKException.Code.UnauthorizedAccessException, null);
            }

            @Override
            public void process(AuthToken message, GenericCallback<AuthToken> callback) {
                callback.operationComplete(BKException.Code.UnauthorizedAccessException, AuthToken.NULL);
            }
        };
    }
}
