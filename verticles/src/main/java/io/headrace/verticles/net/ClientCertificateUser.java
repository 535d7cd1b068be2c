/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.security.AccessService;
import io.headrace.verticles.vertx.Channels;
import io.netty.util.Attribute;
import io.netty.util.AttributeKey;
import io.vertx.core.http.HttpConnection;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.List;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Resolves the user identified by a connection's client certificate. Confined to the connection's event loop. */
public final class ClientCertificateUser {
    private static final AttributeKey<ClientCertificateUser> KEY =
            AttributeKey.valueOf(ClientCertificateUser.class, "user");
    private static final ClientCertificateUser ANONYMOUS = new ClientCertificateUser(null, Long.MAX_VALUE);

    private final @Nullable String name;
    private final long expiresAtMillis;

    private ClientCertificateUser(@Nullable String name, long expiresAtMillis) {
        this.name = name;
        this.expiresAtMillis = expiresAtMillis;
    }

    /**
     * Returns the username, or null if the client presented no valid certificate or the certificate has since expired.
     *
     * @param access validates the certificate
     */
    public static @Nullable String resolve(HttpConnection connection, AccessService access) {
        Attribute<ClientCertificateUser> cached = Channels.of(connection).attr(KEY);
        ClientCertificateUser user = cached.get();
        if (user == null) {
            user = read(connection.sslSession(), access);
            cached.set(user);
        }
        return System.currentTimeMillis() < user.expiresAtMillis ? user.name : null;
    }

    private static ClientCertificateUser read(@Nullable SSLSession session, AccessService access) {
        if (session == null) {
            return ANONYMOUS;
        }
        try {
            List<X509Certificate> chain = new ArrayList<>();
            for (Certificate certificate : session.getPeerCertificates()) {
                chain.add((X509Certificate) certificate);
            }
            return new ClientCertificateUser(
                    access.userOf(chain), chain.get(0).getNotAfter().toInstant().toEpochMilli());
        } catch (SSLPeerUnverifiedException e) {
            return ANONYMOUS;
        }
    }
}
