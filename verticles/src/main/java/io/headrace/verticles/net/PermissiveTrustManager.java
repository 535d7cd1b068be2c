/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.net;

import java.net.Socket;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.util.List;
import javax.net.ssl.SSLEngine;
import javax.net.ssl.X509ExtendedTrustManager;

/**
 * A trust manager for servers with optional client certificates. The handshake accepts any certificate for which the
 * client holds the private key. This does not authenticate the client; {@link ClientCertificateUser} does that. Otherwise a
 * client with an invalid certificate would be disconnected repeatedly without an error message.
 */
final class PermissiveTrustManager extends X509ExtendedTrustManager {
    private final List<X509Certificate> acceptedIssuers;

    /** @param acceptedIssuers the accepted CAs, advertised so that clients can select a certificate */
    PermissiveTrustManager(List<X509Certificate> acceptedIssuers) {
        this.acceptedIssuers = List.copyOf(acceptedIssuers);
    }

    @Override
    public X509Certificate[] getAcceptedIssuers() {
        return acceptedIssuers.toArray(new X509Certificate[0]);
    }

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, Socket socket) {}

    @Override
    public void checkClientTrusted(X509Certificate[] chain, String type, SSLEngine engine) {}

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type) throws CertificateException {
        throw new CertificateException("this trust manager does not support server certificates");
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, Socket socket) throws CertificateException {
        checkServerTrusted(chain, type);
    }

    @Override
    public void checkServerTrusted(X509Certificate[] chain, String type, SSLEngine engine) throws CertificateException {
        checkServerTrusted(chain, type);
    }
}
