/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import io.headrace.security.Certificates;
import io.headrace.security.Pem;
import io.headrace.security.WatchedFile;
import io.headrace.verticles.net.Tls;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;

/** The listeners' TLS files, which may change at run time. */
final class TlsFiles {
    private final WatchedFile<byte[]> certificate;
    private final WatchedFile<byte[]> key;
    private final WatchedFile<List<X509Certificate>> users;

    /**
     * Loads the files.
     *
     * @param users the PEM file with the CAs for client certificates; need not exist
     * @throws IOException if a file is unreadable or corrupt; the message includes its path
     */
    TlsFiles(Certificates own, Path users) throws IOException {
        this.certificate = new WatchedFile<>(own.certificate(), bytes -> bytes);
        this.key = new WatchedFile<>(own.key(), bytes -> bytes);
        this.users = WatchedFile.ofAny(users, Pem::certificates);
    }

    Path certificate() {
        return certificate.path();
    }

    /** @throws IOException if the key does not match the certificate */
    Tls.Material material() throws IOException {
        Pem.check(certificate.content(), key.content());
        return new Tls.Material(Buffer.buffer(certificate.content()), Buffer.buffer(key.content()), users.content());
    }

    /** Reloads modified files and returns whether any has changed since the last call. */
    boolean look() {
        boolean isNewCertificate = certificate.look();
        boolean isNewKey = key.look();
        return users.look() || isNewCertificate || isNewKey;
    }
}
