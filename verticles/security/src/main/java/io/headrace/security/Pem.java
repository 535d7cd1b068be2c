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

/** Reads and writes files with certificates and private keys as text (RFC 7468). Both may be in one file. */
public final class Pem {
    private static final String CERTIFICATE = "CERTIFICATE";
    private static final String PRIVATE_KEY = "PRIVATE KEY";
    private static final String OWN = "own";

    /** Messages do not repeat causes, which could quote the key. */
    private static final String DAMAGED =
            "the certificate or the private key is damaged, or they do not belong together;"
                    + " the key has to be in PEM as PKCS #8, not encrypted";

    private Pem() {}

    /**
     * All certificates in a file, in their order.
     *
     * @param file has at least one, unless it is empty
     * @throws IOException if there is none, or one is damaged
     */
    public static List<X509Certificate> certificates(byte[] file) throws IOException {
        try {
            CertificateFactory factory = CertificateFactory.getInstance("X.509");
            List<X509Certificate> all = new ArrayList<>();
            for (byte[] part : parts(CERTIFICATE, file)) {
                all.add((X509Certificate) factory.generateCertificate(new ByteArrayInputStream(part)));
            }
            if (all.isEmpty() && file.length > 0) {
                throw new IOException("there is no certificate in PEM in it");
            }
            return all;
        } catch (CertificateException | IllegalArgumentException e) {
            throw new IOException("a certificate in it is damaged: " + e.getMessage(), e);
        }
    }

    /**
     * Certificates that are trusted, as the TLS of the JVM takes them.
     *
     * @throws IOException if one is damaged
     */
    public static KeyStore trusted(byte[] file) throws IOException {
        try {
            KeyStore store = empty();
            for (X509Certificate one : certificates(file)) {
                store.setCertificateEntry(Integer.toString(store.size()), one);
            }
            return store;
        } catch (GeneralSecurityException e) {
            throw new IOException("its certificates cannot be used: " + e.getMessage(), e);
        }
    }

    /** What tells whether one of the authorities in a file has signed a certificate; empty if there are none. */
    static Optional<X509TrustManager> authorities(byte[] file) throws IOException {
        try {
            TrustManagerFactory factory = TrustManagerFactory.getInstance("PKIX");
            factory.init(trusted(file));
            return file.length == 0 ? Optional.empty() : Optional.of((X509TrustManager) factory.getTrustManagers()[0]);
        } catch (GeneralSecurityException e) {
            throw new IOException("its certificates cannot be used: " + e.getMessage(), e);
        }
    }

    /**
     * The certificate and the private key of a file, as the TLS of the JVM takes them, without a password.
     *
     * @throws IOException if one of them is missing or damaged
     */
    public static KeyStore own(byte[] file) throws IOException {
        List<X509Certificate> chain = certificates(file);
        try {
            KeyStore store = empty();
            store.setKeyEntry(OWN, key(file, chain.get(0)), new char[0], chain.toArray(new Certificate[0]));
            return store;
        } catch (GeneralSecurityException | IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException(DAMAGED);
        }
    }

    private static KeyStore empty() throws IOException, GeneralSecurityException {
        KeyStore store = KeyStore.getInstance("PKCS12");
        store.load(null, null);
        return store;
    }

    /**
     * Checks that a certificate and a private key belong together.
     *
     * @throws IOException if not, or if one of them is damaged
     */
    public static void check(byte[] certificate, byte[] key) throws IOException {
        X509Certificate first = certificates(certificate).get(0);
        try {
            PublicKey known = first.getPublicKey();
            Signature signature = Signature.getInstance(
                    switch (known.getAlgorithm()) {
                        case "RSA" -> "SHA256withRSA";
                        case "EC" -> "SHA256withECDSA";
                        default -> known.getAlgorithm();
                    });
            signature.initSign(key(key, first));
            signature.update(certificate);
            byte[] signed = signature.sign();
            signature.initVerify(known);
            signature.update(certificate);
            if (!signature.verify(signed)) {
                throw new IOException("the certificate and the private key do not belong together");
            }
        } catch (GeneralSecurityException | IllegalArgumentException | IndexOutOfBoundsException e) {
            throw new IOException(DAMAGED);
        }
    }

    private static PrivateKey key(byte[] file, X509Certificate of) throws GeneralSecurityException {
        return KeyFactory.getInstance(of.getPublicKey().getAlgorithm())
                .generatePrivate(
                        new PKCS8EncodedKeySpec(parts(PRIVATE_KEY, file).get(0)));
    }

    /** All parts of a kind, decoded. */
    private static List<byte[]> parts(String kind, byte[] file) {
        Matcher matcher = Pattern.compile("-----BEGIN " + kind + "-----([^-]*)-----END " + kind + "-----")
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

    /** In PKCS #8. */
    static byte[] of(PrivateKey key) {
        return encode(PRIVATE_KEY, key.getEncoded());
    }

    private static byte[] encode(String kind, byte[] bytes) {
        String body = Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes);
        return ("-----BEGIN " + kind + "-----\n" + body + "\n-----END " + kind + "-----\n")
                .getBytes(StandardCharsets.US_ASCII);
    }
}
