/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.PrivateKey;
import java.security.cert.Certificate;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import javax.naming.InvalidNameException;
import javax.naming.ldap.LdapName;
import javax.naming.ldap.Rdn;
import org.jspecify.annotations.Nullable;

/**
 * A generated certificate and its CA, for servers that have no certificate configured. Both are generated with
 * {@code keytool}, the only part of the JDK that can create certificates.
 *
 * @param ca the PEM file with the CA certificate that clients must trust
 * @param certificate the PEM file with the server certificate
 * @param key the PEM file with the server's private key; may be the same as {@code certificate}
 */
public record GeneratedCertificates(Path ca, Path certificate, Path key) {
    /** File name of the CA certificate in a certificate directory. */
    public static final String CA_FILE = "authority.pem";

    /** File name of the certificate of the CA that signs user certificates, in the same directory. */
    public static final String USER_CA_FILE = "users.pem";

    /** Not a secret: like the PEM files, the key store is protected by file permissions. */
    private static final String PASSWORD = "headrace";

    private static final String CA_ALIAS = "authority";
    private static final String LEAF_ALIAS = "own";
    private static final String COMMON_NAME = "CN";
    private static final int CA_VALIDITY_DAYS = 3650;
    private static final int LEAF_VALIDITY_DAYS = 730;

    /** A certificate that expires within this period is renewed at startup. */
    private static final Duration RENEWAL_WINDOW = Duration.ofDays(180);

    /** Limits certificate growth on a server whose address changes on every start. */
    private static final int MAX_NAMES = 16;

    private static final long KEYTOOL_TIMEOUT_SECONDS = 60;

    /**
     * Returns the certificate files in a directory, generating any that are missing. Reissues the server certificate if
     * it expires soon or lacks a name. Previous names are retained because clients may still use them.
     *
     * @param names the host names and IP addresses that clients use to reach this server
     * @throws IOException if the certificates cannot be generated
     */
    public static GeneratedCertificates loadOrGenerate(Path directory, Collection<String> names) throws IOException {
        return loadOrGenerate(directory, names, Instant.now());
    }

    static GeneratedCertificates loadOrGenerate(Path directory, Collection<String> names, Instant now)
            throws IOException {
        GeneratedCertificates files = new GeneratedCertificates(
                directory.resolve(CA_FILE), directory.resolve("certificate.pem"), directory.resolve("key.pem"));
        // If the CA key is kept elsewhere, skip early renewal so that the server can start until the certificate
        // expires.
        return files.ensureValidFor(
                files.withPreviousNames(names), Files.exists(files.caKeyStorePath()) ? now.plus(RENEWAL_WINDOW) : now);
    }

    private Collection<String> withPreviousNames(Collection<String> names) throws IOException {
        if (!exists()) {
            return names;
        }
        return Stream.concat(names.stream(), CertificateNames.of(readCertificate()).all().stream())
                .distinct()
                .limit(Math.max(names.size(), MAX_NAMES))
                .toList();
    }

    /**
     * Returns the certificate files for a cluster machine, generating them if necessary. The certificate and private
     * key share one file. All certificates in a directory have the same CA.
     *
     * @param file the file name within the directory
     * @param names the machine's host names and IP addresses
     * @throws IOException if the certificates cannot be generated
     */
    public static GeneratedCertificates forMachine(Path directory, String file, Collection<String> names)
            throws IOException {
        return new GeneratedCertificates(directory.resolve(CA_FILE), directory.resolve(file), directory.resolve(file))
                .ensureValidFor(names, Instant.now().plus(RENEWAL_WINDOW));
    }

    /**
     * Generates a client certificate for a user, with the private key in the same file. Users have a separate CA
     * because any certificate from the cluster CA authenticates a cluster process.
     *
     * @param directory the directory that contains the accounts file
     * @param file the file to create
     * @throws IOException if the certificate cannot be generated
     */
    public static void generateForUser(Path directory, String user, Path file) throws IOException {
        new GeneratedCertificates(directory.resolve(USER_CA_FILE), file, file)
                .generate(List.of("-dname", COMMON_NAME + "=" + Rdn.escapeValue(user)), true);
        if (!user.equals(userOf(Pem.certificates(Files.readAllBytes(file)).get(0)))) {
            Files.delete(file);
            throw new IOException("cannot encode username \"" + user
                    + "\" in a certificate; use a UTF-8 locale, such as LC_ALL=C.UTF-8");
        }
    }

    /** Returns the subject's common name, which is the username, or null if it is absent. */
    public static @Nullable String userOf(X509Certificate certificate) {
        try {
            return new LdapName(certificate.getSubjectX500Principal().getName())
                    .getRdns().stream()
                            .filter(part -> part.getType().equalsIgnoreCase(COMMON_NAME))
                            .map(part -> part.getValue().toString())
                            .findFirst()
                            .orElse(null);
        } catch (InvalidNameException e) {
            return null;
        }
    }

    private GeneratedCertificates ensureValidFor(Collection<String> names, Instant until) throws IOException {
        if (!isValidFor(names, until)) {
            List<String> alternatives = new ArrayList<>();
            names.forEach(name -> alternatives.add((CertificateNames.isAddress(name) ? "ip:" : "dns:") + name));
            generate(List.of("-dname", "CN=Headrace", "-ext", "san=" + String.join(",", alternatives)), false);
        }
        return this;
    }

    private boolean isValidFor(Collection<String> names, Instant until) throws IOException {
        if (!exists()) {
            return false;
        }
        X509Certificate current = readCertificate();
        Instant end = current.getNotAfter().toInstant();
        return names.stream().allMatch(CertificateNames.of(current)::matches) && until.isBefore(end);
    }

    private boolean exists() {
        return Files.exists(certificate) && Files.exists(key);
    }

    private X509Certificate readCertificate() throws IOException {
        return Pem.certificates(Files.readAllBytes(certificate)).get(0);
    }

    /** Returns the path of the key store that holds the CA's private key. */
    private Path caKeyStorePath() {
        String name = String.valueOf(ca.getFileName());
        return ca.resolveSibling(name.substring(0, name.lastIndexOf('.')) + ".p12");
    }

    /**
     * Generates the certificate and key, and the CA if it does not exist.
     *
     * @param isUserCertificate whether the file should be owned by the calling user rather than the service
     */
    private void generate(List<String> subjectOptions, boolean isUserCertificate) throws IOException {
        Path store = caKeyStorePath();
        try {
            if (!Files.exists(store)) {
                if (Files.exists(ca)) {
                    throw new IOException("CA key " + store + " is missing; restore it, or delete " + ca
                            + " to generate a new CA (peers that trust the current CA will reject the new" + " one)");
                }
                generateCa(store);
            }
            generateLeaf(store, subjectOptions, isUserCertificate);
        } catch (GeneralSecurityException e) {
            throw new IOException(store + " is corrupt: " + e.getMessage(), e);
        }
    }

    private void generateCa(Path store) throws IOException, GeneralSecurityException {
        Path generated = temporaryPath(store);
        Files.deleteIfExists(generated);
        runKeytool(
                generated,
                CA_ALIAS,
                CA_VALIDITY_DAYS,
                List.of("-dname", "CN=Headrace authority", "-ext", "bc:c", "-ext", "ku:c=keyCertSign"));
        SecretFiles.replace(store, Files.readAllBytes(generated));
        Files.delete(generated);
        SecretFiles.replace(ca, Pem.of(load(store).getCertificate(CA_ALIAS)));
    }

    private static Path temporaryPath(Path store) {
        return store.resolveSibling(store.getFileName() + ".new");
    }

    private void generateLeaf(Path store, List<String> subjectOptions, boolean isUserCertificate)
            throws IOException, GeneralSecurityException {
        Path copy = temporaryPath(store);
        SecretFiles.replace(copy, Files.readAllBytes(store));
        List<String> options = new ArrayList<>(List.of("-signer", CA_ALIAS));
        options.addAll(subjectOptions);
        runKeytool(copy, LEAF_ALIAS, LEAF_VALIDITY_DAYS, options);
        KeyStore generated = load(copy);
        Files.delete(copy);
        ByteArrayOutputStream chain = new ByteArrayOutputStream();
        for (Certificate element : generated.getCertificateChain(LEAF_ALIAS)) {
            chain.write(Pem.of(element));
        }
        byte[] secret = Pem.of((PrivateKey) generated.getKey(LEAF_ALIAS, PASSWORD.toCharArray()));
        if (key.equals(certificate)) {
            chain.write(secret);
        } else {
            SecretFiles.replace(key, secret);
        }
        if (isUserCertificate) {
            SecretFiles.replaceAsCurrentUser(certificate, chain.toByteArray());
        } else {
            SecretFiles.replace(certificate, chain.toByteArray());
        }
    }

    private static KeyStore load(Path store) throws IOException, GeneralSecurityException {
        KeyStore loaded = KeyStore.getInstance("PKCS12");
        try (InputStream in = Files.newInputStream(store)) {
            loaded.load(in, PASSWORD.toCharArray());
        }
        return loaded;
    }

    /**
     * Generates a key pair and certificate using P-256, which all clients support. Key stretching is minimized because
     * the key store is protected by file permissions, not by its password.
     */
    private static void runKeytool(Path store, String alias, int days, List<String> extraOptions) throws IOException {
        Path tool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        if (!Files.isExecutable(tool)) {
            throw new IOException("cannot generate certificates because " + tool
                    + " is missing; use a full Java runtime, or provide a certificate with"
                    + " --tls-certificate and --tls-key");
        }
        List<String> command = new ArrayList<>(List.of(
                tool.toString(),
                "-J-XX:TieredStopAtLevel=1",
                "-J-XX:+UseSerialGC",
                "-J-Dkeystore.pkcs12.keyPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.certPbeIterationCount=1",
                "-J-Dkeystore.pkcs12.macIterationCount=1",
                "-genkeypair",
                "-alias",
                alias,
                "-keyalg",
                "EC",
                "-groupname",
                "secp256r1",
                "-validity",
                Integer.toString(days),
                "-keystore",
                store.toString(),
                "-storetype",
                "PKCS12",
                "-storepass",
                PASSWORD));
        command.addAll(extraOptions);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!process.waitFor(KEYTOOL_TIMEOUT_SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException("keytool failed: " + output.strip());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while generating a certificate", e);
        } finally {
            process.destroyForcibly();
        }
    }
}
