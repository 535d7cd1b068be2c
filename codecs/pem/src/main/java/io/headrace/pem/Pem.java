/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.pem;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.security.KeyFactory;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.PublicKey;
import java.security.Signature;
import java.security.cert.Certificate;
import java.security.cert.CertificateException;
import java.security.cert.CertificateFactory;
import java.security.cert.X509Certificate;
import java.security.spec.PKCS8EncodedKeySpec;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/**
 * Reads and writes PEM-encoded certificates and private keys (RFC 7468). A file may contain both. Keys must be
 * unencrypted, in PKCS #8, PKCS #1 (RSA) or SEC 1 (EC) format.
 */
public final class Pem {
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String PRIVATE_KEY = "PRIVATE KEY";
    private static final String KEY_ALIAS = "own";

    private static final String KEY_MISMATCH = "private key does not match the certificate";

    private Pem() {}

    /**
     * Parses all certificates in a file, in order.
     *
     * @param file the file contents; may be empty
     * @throws IOException if a non-empty file has no certificate, or a certificate is malformed
     */
    public static List<X509Certificate> certificates(byte[] file) throws IOException {
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            List<X509Certificate> all = new ArrayList<>();
            for (byte[] part : PemBlocks.decode(CERTIFICATE, file)) {
                all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(part)));
            }
            if (all.isEmpty() && file.length > 0) {
                throw new IOException("no PEM certificate found");
            }
            return all;
        } catch (CertificateException | IllegalArgumentException e) {
            throw new IOException("malformed certificate: " + e.getMessage(), e);
        }
    }

    /**
     * Creates a trust store from the certificates in a file.
     *
     * @throws IOException if a certificate is malformed
     */
    public static KeyStore trustStore(byte[] file) throws IOException {
        try {
            KeyStore store = emptyKeyStore();
            for (X509Certificate certificate : certificates(file)) {
                store.setCertificateEntry(Integer.toString(store.size()), certificate);
            }
            return store;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a trust store from the certificates: " + e.getMessage(), e);
        }
    }

    /** Creates a trust manager for the CAs in a file, or returns empty if there are none. */
    public static Optional<X509TrustManager> trustManager(byte[] file) throws IOException {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(trustStore(file));
            return file.length == 0 ? Optional.empty() : Optional.of((X509TrustManager) factory.getTrustManagers()[0]);
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a trust manager from the certificates: " + e.getMessage(), e);
        }
    }

    /**
     * Creates a key store with an empty password from the certificate and private key in a file.
     *
     * @throws IOException if either is missing or malformed
     */
    public static KeyStore keyStore(byte[] file) throws IOException {
        List<X509Certificate> chain = certificates(file);
        try {
            KeyStore store = emptyKeyStore();
            store.setKeyEntry(KEY_ALIAS, privateKey(file, file), new char[0], chain.toArray(new Certificate[0]));
            return store;
        } catch (GeneralSecurityException e) {
            throw new IOException("cannot create a key store from the certificate chain: " + e.getMessage(), e);
        }
    }

    private static KeyStore emptyKeyStore() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    /**
     * Verifies that a private key matches a certificate.
     *
     * @throws IOException if they do not match, or either is malformed
     */
    public static void verifyKeyPair(byte[] certificate, byte[] key) throws IOException {
        var unused = privateKey(certificate, key);
    }

    /**
     * Parses the first private key in {@code key}, which must match the first certificate in {@code certificate}.
     *
     * @throws IOException if either is missing or malformed, the key is encrypted, or they do not match
     */
    public static PrivateKey privateKey(byte[] certificate, byte[] key) throws IOException {
        PublicKey publicKey = certificates(certificate).stream()
                .findFirst()
                .orElseThrow(() -> new IOException("no PEM certificate found"))
                .getPublicKey();
        try {
            PrivateKey privateKey = KeyFactory.getInstance(publicKey.getAlgorithm())
                    .generatePrivate(new PKCS8EncodedKeySpec(PemBlocks.decodePrivateKey(key)));
            Signature signature = Signature.getInstance(
                    switch (publicKey.getAlgorithm()) {
                        case "RSA" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> publicKey.getAlgorithm();
                    });
            signature.initSign(privateKey);
            signature.update(certificate);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(certificate);
            if (!signature.verify(signed)) {
                throw new IOException(KEY_MISMATCH);
            }
            return privateKey;
        } catch (GeneralSecurityException | IllegalArgumentException e) {
            // Omit the cause, whose message could leak the key.
            throw new IOException(
                    KEY_MISMATCH + ", or its " + publicKey.getAlgorithm() + " parameters are unsupported");
        }
    }

    /** Encodes a certificate. */
    public static byte[] of(Certificate certificate) throws IOException, GeneralSecurityException {
        return PemBlocks.encode(CERTIFICATE, certificate.getEncoded());
    }

    /** Encodes a private key as PKCS #8. */
    public static byte[] of(PrivateKey key) throws IOException {
        return PemBlocks.encode(PRIVATE_KEY, key.getEncoded());
    }
}
