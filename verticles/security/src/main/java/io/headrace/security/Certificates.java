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
 * The certificate of a server that was given none, and the authority that has signed it. Both are made with the {@code keytool} of
 * the JVM, which is the only part of the JDK that makes certificates.
 *
 * @param authority PEM file for clients, by which they know this server
 * @param certificate PEM file with that of the server
 * @param key PEM file with its private key; may be the same file
 */
public record Certificates(Path authority, Path certificate, Path key) {
    /** The name of the file with the authority's certificate, in a folder with certificates. */
    public static final String AUTHORITY_FILE = "authority.pem";

    /** The file with the certificate of the authority that signs those of users, in the same folder. */
    public static final String USERS_FILE = "users.pem";

    /** No secret: the file can only be read by its owner, as the PEM files beside it. */
    private static final String PASSWORD = "headrace";

    private static final String AUTHORITY = "authority";
    private static final String OWN = "own";
    private static final String COMMON_NAME = "CN";
    private static final int AUTHORITY_DAYS = 3650;
    private static final int OWN_DAYS = 730;

    /** A certificate that ends sooner is replaced at the start. */
    private static final Duration RENEWED_BEFORE = Duration.ofDays(180);

    /** Bounds the certificate of a server that has another address at each start. */
    private static final int MOST_NAMES = 16;

    private static final long SECONDS = 60;

    /**
     * Those in a folder. Makes what is missing, and a new certificate of the server if the present one ends soon or lacks a name.
     * That keeps the former names, since clients may still use them.
     *
     * @param names host names and IP addresses under which clients reach this server
     * @throws IOException if they cannot be made; the message says why
     */
    public static Certificates in(Path folder, Collection<String> names) throws IOException {
        return in(folder, names, Instant.now());
    }

    static Certificates in(Path folder, Collection<String> names, Instant now) throws IOException {
        Certificates own = new Certificates(
                folder.resolve(AUTHORITY_FILE), folder.resolve("certificate.pem"), folder.resolve("key.pem"));
        // A server whose authority's key is kept elsewhere starts for as long as its certificate lasts.
        return own.madeFor(own.withFormer(names), Files.exists(own.store()) ? now.plus(RENEWED_BEFORE) : now);
    }

    private Collection<String> withFormer(Collection<String> names) throws IOException {
        if (!isThere()) {
            return names;
        }
        return Stream.concat(names.stream(), CertificateNames.of(present()).all().stream())
                .distinct()
                .limit(Math.max(names.size(), MOST_NAMES))
                .toList();
    }

    /**
     * Those of one machine of a cluster, with certificate and private key in one file. All of a folder have the same authority.
     *
     * @param file its name in the folder
     * @param names host names and IP addresses of the machine
     * @throws IOException if they cannot be made; the message says why
     */
    public static Certificates ofMachine(Path folder, String file, Collection<String> names) throws IOException {
        return new Certificates(folder.resolve(AUTHORITY_FILE), folder.resolve(file), folder.resolve(file))
                .madeFor(names, Instant.now().plus(RENEWED_BEFORE));
    }

    /**
     * Makes one by which a user logs in, with its private key in the same file. Users have an authority of their own: whoever has a
     * certificate of a cluster's authority counts as one of its processes.
     *
     * @param folder that of the accounts
     * @param file to be made
     * @throws IOException if it cannot be made; the message says why
     */
    public static void ofUser(Path folder, String user, Path file) throws IOException {
        new Certificates(folder.resolve(USERS_FILE), file, file)
                .make(List.of("-dname", COMMON_NAME + "=" + Rdn.escapeValue(user)), true);
        if (!user.equals(userOf(Pem.certificates(Files.readAllBytes(file)).get(0)))) {
            Files.delete(file);
            throw new IOException(
                    "the name \"" + user + "\" cannot be written into a certificate here: use a locale with UTF-8,"
                            + " such as LC_ALL=C.UTF-8");
        }
    }

    /** The user whom a certificate names: the common name of its subject. Null if it has none. */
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

    private Certificates madeFor(Collection<String> names, Instant until) throws IOException {
        if (!isGoodFor(names, until)) {
            List<String> alternatives = new ArrayList<>();
            names.forEach(name -> alternatives.add((CertificateNames.isAddress(name) ? "ip:" : "dns:") + name));
            make(List.of("-dname", "CN=Headrace", "-ext", "san=" + String.join(",", alternatives)), false);
        }
        return this;
    }

    private boolean isGoodFor(Collection<String> names, Instant until) throws IOException {
        if (!isThere()) {
            return false;
        }
        X509Certificate present = present();
        Instant end = present.getNotAfter().toInstant();
        return names.stream().allMatch(CertificateNames.of(present)::fit) && until.isBefore(end);
    }

    private boolean isThere() {
        return Files.exists(certificate) && Files.exists(key);
    }

    private X509Certificate present() throws IOException {
        return Pem.certificates(Files.readAllBytes(certificate)).get(0);
    }

    /** The file with the authority's private key. */
    private Path store() {
        String name = String.valueOf(authority.getFileName());
        return authority.resolveSibling(name.substring(0, name.lastIndexOf('.')) + ".p12");
    }

    /**
     * Makes certificate and key, and the authority if there is none yet.
     *
     * @param isOfUser whether they are for whoever calls this, and not for a service
     */
    private void make(List<String> about, boolean isOfUser) throws IOException {
        Path store = store();
        try {
            if (!Files.exists(store)) {
                if (Files.exists(authority)) {
                    throw new IOException(
                            "the key of the authority, " + store + ", is missing: bring it back. Or delete " + authority
                                    + " to make a new authority, which all who trust the present one refuse");
                }
                makeAuthority(store);
            }
            makeOwn(store, about, isOfUser);
        } catch (GeneralSecurityException e) {
            throw new IOException(store + " is damaged: " + e.getMessage(), e);
        }
    }

    private void makeAuthority(Path store) throws IOException, GeneralSecurityException {
        Path made = copyOf(store);
        Files.deleteIfExists(made);
        keytool(
                made,
                AUTHORITY,
                AUTHORITY_DAYS,
                List.of("-dname", "CN=Headrace authority", "-ext", "bc:c", "-ext", "ku:c=keyCertSign"));
        SecretFiles.replace(store, Files.readAllBytes(made));
        Files.delete(made);
        SecretFiles.replace(authority, Pem.of(load(store).getCertificate(AUTHORITY)));
    }

    private static Path copyOf(Path store) {
        return store.resolveSibling(store.getFileName() + ".new");
    }

    private void makeOwn(Path store, List<String> about, boolean isOfUser)
            throws IOException, GeneralSecurityException {
        Path copy = copyOf(store);
        SecretFiles.replace(copy, Files.readAllBytes(store));
        List<String> options = new ArrayList<>(List.of("-signer", AUTHORITY));
        options.addAll(about);
        keytool(copy, OWN, OWN_DAYS, options);
        KeyStore made = load(copy);
        Files.delete(copy);
        ByteArrayOutputStream chain = new ByteArrayOutputStream();
        for (Certificate one : made.getCertificateChain(OWN)) {
            chain.write(Pem.of(one));
        }
        byte[] secret = Pem.of((PrivateKey) made.getKey(OWN, PASSWORD.toCharArray()));
        if (key.equals(certificate)) {
            chain.write(secret);
        } else {
            SecretFiles.replace(key, secret);
        }
        if (isOfUser) {
            SecretFiles.replaceAsOwn(certificate, chain.toByteArray());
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
     * Makes a key pair with a certificate; P-256 is what all clients know. The file has the rights of a secret, and its password is
     * none: so no time is spent on making that hard to guess.
     */
    private static void keytool(Path store, String alias, int days, List<String> more) throws IOException {
        Path tool = Path.of(System.getProperty("java.home"), "bin", "keytool");
        if (!Files.isExecutable(tool)) {
            throw new IOException(
                    tool + " is missing, which makes certificates: use a whole Java runtime, or give the server"
                            + " a certificate with --tls-certificate and --tls-key");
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
        command.addAll(more);
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        try {
            String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
            if (!process.waitFor(SECONDS, TimeUnit.SECONDS) || process.exitValue() != 0) {
                throw new IOException("keytool has failed: " + output.strip());
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IOException("interrupted while a certificate was made", e);
        } finally {
            process.destroyForcibly();
        }
    }
}
