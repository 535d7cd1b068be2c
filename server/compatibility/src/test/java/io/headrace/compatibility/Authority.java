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

/** Makes certificates for servers, with the {@code keytool} of the JVM, and signs them. */
final class Authority {
    private static final String PASSWORD = "secret";
    private static final String SELF = "authority";

    /**
     * A certificate and its private key, both also in PEM.
     *
     * @param certificate as a server presents it
     */
    record Identity(Certificate certificate, String certificatePem, String keyPem) {}

    private final Path store;

    /** @param folder where it keeps its own key */
    Authority(Path folder) {
        store = folder.resolve("authority.p12");
        keytool(
                SELF,
                List.of("-keyalg", "EC", "-groupname", "secp256r1", "-dname", "CN=Test authority", "-ext", "bc:c"));
    }

    /** Its own certificate, which clients have to trust. */
    String pem() {
        return pem("CERTIFICATE", encoded(certificate(SELF)));
    }

    /**
     * Makes a certificate.
     *
     * @param name also how its key is called
     * @param key options of {@code keytool} that say which kind it is
     * @param alternatives names and addresses, each behind {@code dns:} or {@code ip:}
     */
    Identity sign(String name, List<String> key, String alternatives) {
        List<String> options = new ArrayList<>(key);
        options.addAll(List.of("-dname", "CN=" + name, "-ext", "san=" + alternatives, "-signer", SELF));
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
                throw new IllegalStateException("keytool has failed: " + output);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }
}
