/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.Certificate;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;

/** A test CA that issues server certificates with the JDK's {@code keytool}. */
final class KeytoolCertificateAuthority {
    private static final String PASSWORD = "secret";
    private static final String CA_ALIAS = "authority";

    /**
     * A certificate with its PEM encoding and its PEM-encoded private key.
     *
     * @param certificate the certificate as presented by a server
     */
    record Identity(Certificate certificate, String certificatePem, String keyPem) {}

    private final Path store;

    /**
     * Creates a CA.
     *
     * @param directory the directory for the CA's key store
     */
    KeytoolCertificateAuthority(Path directory) {
        store = directory.resolve("authority.p12");
        keytool(
                CA_ALIAS,
                List.of("-keyalg", "EC", "-groupname", "secp256r1", "-dname", "CN=Test authority", "-ext", "bc:c"));
    }

    /** Returns the PEM-encoded CA certificate that clients must trust. */
    String pem() {
        return pem("CERTIFICATE", encoded(certificate(CA_ALIAS)));
    }

    /**
     * Issues a certificate.
     *
     * @param name the common name and key alias
     * @param keyOptions the {@code keytool} options that select the key type
     * @param subjectAltNames the subject alternative names, each prefixed with {@code dns:} or {@code ip:}
     */
    Identity sign(String name, List<String> keyOptions, String subjectAltNames) {
        List<String> options = new ArrayList<>(keyOptions);
        options.addAll(List.of("-dname", "CN=" + name, "-ext", "san=" + subjectAltNames, "-signer", CA_ALIAS));
        keytool(name, options);
        try {
            byte[] secret = load().getKey(name, PASSWORD.toCharArray()).getEncoded();
            Certificate certificate = certificate(name);
            return new Identity(certificate, pem("CERTIFICATE", encoded(certificate)), pem("PRIVATE KEY", secret));
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private Certificate certificate(String name) {
        try {
            return load().getCertificate(name);
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private static byte[] encoded(Certificate certificate) {
        try {
            return certificate.getEncoded();
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    private KeyStore load() throws GeneralSecurityException {
        try (InputStream in = Files.newInputStream(store)) {
            KeyStore loaded = KeyStore.getInstance("PKCS12");
            loaded.load(in, PASSWORD.toCharArray());
            return loaded;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String pem(String kind, byte[] bytes) {
        return "-----BEGIN " + kind + "-----\n"
                + Base64.getMimeEncoder(64, new byte[] {'\n'}).encodeToString(bytes) + "\n-----END " + kind + "-----\n";
    }

    private void keytool(String name, List<String> options) {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-genkeypair",
                "-alias",
                name,
                "-validity",
                "2",
                "-keystore",
                store.toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD));
        command.addAll(options);
        try {
            Process process =
                    new ProcessBuilder(command).redirectErrorStream(true).start();
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (process.waitFor() != 0) {
                throw new IllegalStateException("keytool failed: " + output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
