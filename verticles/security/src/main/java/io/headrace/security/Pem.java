/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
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
import java.util.Base64;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.net.ssl.TrustManagerFactory;
import javax.net.ssl.X509TrustManager;

/** Reads and writes PEM-encoded certificates and private keys (RFC 7468). A file may contain both. */
public final class Pem {
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String PRIVATE_KEY = "PRIVATE KEY";
    private static final String KEY_ALIAS = "own";

    /** Omits the cause, whose message could leak the key. */
    private static final String INVALID_KEY_PAIR =
            "certificate or private key is malformed, or they do not match; the key must be unencrypted"
                    + " PKCS #8 in PEM format";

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
            for (byte[] part : decodeBlocks(CERTIFICATE, file)) {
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
    static Optional<X509TrustManager> trustManager(byte[] file) throws IOException {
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
            store.setKeyEntry(
                    KEY_ALIAS, parsePrivateKey(file, chain.get(0)), new char[0], chain.toArray(new Certificate[0]));
            return store;
        } catch (GeneralSecurityException | IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException(INVALID_KEY_PAIR);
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
        X509Certificate first = certificates(certificate).get(0);
        try {
            PublicKey publicKey = first.getPublicKey();
            Signature signature = Signature.getInstance(
                    switch (publicKey.getAlgorithm()) {
                        case "RSA" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> publicKey.getAlgorithm();
                    });
            signature.initSign(parsePrivateKey(key, first));
            signature.update(certificate);
            byte[] signed = signature.sign();
            signature.initVerify(publicKey);
            signature.update(certificate);
            if (!signature.verify(signed)) {
                throw new IOException("private key does not match the certificate");
            }
        } catch (GeneralSecurityException | IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException(INVALID_KEY_PAIR);
        }
    }

    private static PrivateKey parsePrivateKey(byte[] file, X509Certificate certificate)
            throws GeneralSecurityException {
        return KeyFactory.getInstance(certificate.getPublicKey().getAlgorithm())
                .generatePrivate(
                        new PKCS8EncodedKeySpec(decodeBlocks(PRIVATE_KEY, file).get(0)));
    }

    /** Decodes all PEM blocks with the given label. */
    private static List<byte[]> decodeBlocks(String label, byte[] file) {
        Matcher matcher = Pattern.compile("-----BEGIN " + label + "-----([^-]*)-----END " + label + "-----")
                .matcher(new String(file, StandardCharsets.US_ASCII));
        List<byte[]> parts = new ArrayList<>();
        while (matcher.find()) {
            parts.add(Base64.getMimeDecoder().decode(matcher.group(1)));
        }
        return parts;
    }

    static byte[] of(Certificate certificate) throws GeneralSecurityException {
        return encode(CERTIFICATE, certificate.getEncoded());
    }

    /** Encodes a private key as PKCS #8. */
    static byte[] of(PrivateKey key) {
        return encode(PRIVATE_KEY, key.getEncoded());
    }

    private static byte[] encode(String label, byte[] bytes) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
        return ("-----BEGIN " + label + "-----\n" + body + "\n-----END " + label + "-----\n")
                .getBytes(StandardCharsets.US_ASCII);
    }
}
