/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import io.headrace.pem.Pem;
import io.headrace.security.GeneratedCertificates;
import io.headrace.security.WatchedFile;
import io.headrace.verticles.net.ListenerTls;
import io.vertx.core.buffer.Buffer;
import java.io.IOException;
import java.nio.file.Path;
import java.security.cert.X509Certificate;
import java.util.List;

/** The listeners' TLS files, which may change at run time. */
final class TlsFiles {
    private final WatchedFile<byte[]> certificate;
    private final WatchedFile<byte[]> key;
    private final WatchedFile<List<X509Certificate>> clientCas;

    /**
     * Loads the files.
     *
     * @param clientCas the PEM file with the CAs for client certificates; need not exist
     * @throws IOException if a file is unreadable or corrupt; the message includes its path
     */
    TlsFiles(GeneratedCertificates certificates, Path clientCas) throws IOException {
        this.certificate = new WatchedFile<>(certificates.certificate(), bytes -> bytes);
        this.key = new WatchedFile<>(certificates.key(), bytes -> bytes);
        this.clientCas = WatchedFile.optional(clientCas, Pem::certificates);
    }

    Path certificate() {
        return certificate.path();
    }

    /** @throws IOException if the key does not match the certificate */
    ListenerTls.KeyMaterial material() throws IOException {
        try {
            Pem.verifyKeyPair(certificate.content(), key.content());
        } catch (IOException e) {
            throw new IOException(
                    e.getMessage() + " (certificate " + certificate.path() + ", key " + key.path() + ")", e);
        }
        return new ListenerTls.KeyMaterial(
                Buffer.buffer(certificate.content()), Buffer.buffer(key.content()), clientCas.content());
    }

    /** Reloads modified files and returns whether any has changed since the last call. */
    boolean reloadIfChanged() {
        boolean certificateChanged = certificate.poll();
        boolean keyChanged = key.poll();
        return clientCas.poll() || certificateChanged || keyChanged;
    }
}
