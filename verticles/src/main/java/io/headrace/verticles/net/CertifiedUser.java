/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import io.headrace.security.Access;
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
public final class CertifiedUser {
    private static final AttributeKey<CertifiedUser> KEY = AttributeKey.valueOf(CertifiedUser.class, "user");
    private static final CertifiedUser NOBODY = new CertifiedUser(null, Long.MAX_VALUE);

    private final @Nullable String name;
    private final long untilMillis;

    private CertifiedUser(@Nullable String name, long untilMillis) {
        this.name = name;
        this.untilMillis = untilMillis;
    }

    /**
     * Returns the username, or null if the client presented no valid certificate or the certificate has since expired.
     *
     * @param access validates the certificate
     */
    public static @Nullable String of(HttpConnection connection, Access access) {
        Attribute<CertifiedUser> known = Channels.of(connection).attr(KEY);
        CertifiedUser user = known.get();
        if (user == null) {
            user = read(connection.sslSession(), access);
            known.set(user);
        }
        return System.currentTimeMillis() < user.untilMillis ? user.name : null;
    }

    private static CertifiedUser read(@Nullable SSLSession session, Access access) {
        if (session == null) {
            return NOBODY;
        }
        try {
            List<X509Certificate> shown = new ArrayList<>();
            for (Certificate certificate : session.getPeerCertificates()) {
                shown.add((X509Certificate) certificate);
            }
            return new CertifiedUser(
                    access.userOf(shown), shown.get(0).getNotAfter().toInstant().toEpochMilli());
        } catch (SSLPeerUnverifiedException e) {
            return NOBODY;
        }
    }
}
