/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.ClientConfig;
import io.pravega.shared.security.auth.Credentials;
import io.pravega.shared.security.auth.DefaultCredentials;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.GeneralSecurityException;
import java.security.KeyStore;
import java.security.cert.CertificateFactory;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Supplier;
import javax.crypto.SecretKeyFactory;
import javax.crypto.spec.PBEKeySpec;
import javax.net.ssl.SSLContext;
import javax.net.ssl.TrustManagerFactory;
import org.jspecify.annotations.Nullable;

/** A standalone server with authentication enabled and a Pravega-format accounts file. */
final class SecuredServer implements AutoCloseable {
    /** The user with all permissions. */
    static final String ADMIN = "root";

    private final Path directory = ServerDirectories.createTemporary("security");
    private final Path accounts = directory.resolve("accounts");
    private final Map<String, String> lines = new LinkedHashMap<>();
    private final Set<String> secrets = new HashSet<>();
    private final HeadraceProcess process;
    private final HttpClient http;
    private int changes;

    /**
     * Starts the server with debug logging, so that {@link #assertNoSecretsLeaked} covers as much output as possible.
     *
     * @param name the base name of the log file
     * @param options additional command-line options
     */
    SecuredServer(String name, String... options) {
        lines.put(ADMIN, accountLine(ADMIN, ADMIN, "prn::*,READ_UPDATE"));
        writeAccounts();
        List<String> all =
                new ArrayList<>(List.of("--security", "on", "--accounts", accounts.toString(), "--log-level", "debug"));
        all.addAll(List.of(options));
        process = Server.startHeadrace(name, all.toArray(new String[0]));
        http = HttpClient.newBuilder()
                .sslContext(sslContext(Path.of(process.trustedCertificate())))
                .build();
    }

    /**
     * Creates or replaces a user whose password equals the username. Each permission has the form
     * {@code resource,LEVEL}.
     */
    void putUser(String user, String... permissions) {
        putUserWithPassword(user, user, permissions);
    }

    /** Creates or replaces a user and waits until the server has loaded the change. */
    synchronized void putUserWithPassword(String user, String password, String... permissions) {
        lines.put(user, accountLine(user, password, String.join(";", permissions)));
        // The file is loaded atomically, so a marker account shows when the change has taken effect.
        String marker = "change-" + ++changes;
        lines.put("change", accountLine(marker, marker, ""));
        writeAccounts();
        // Poll the account list instead of logging in, because each failed login costs a full-strength hash.
        eventually(
                "account " + user + " is loaded",
                () -> sendGet("/v1/accounts", ADMIN).body().contains('"' + marker + '"'));
    }

    /** Adds a raw line to the accounts file. */
    synchronized void putRawLine(String text) {
        lines.put("text-" + ++changes, text);
    }

    /** Replaces all quotas and waits until they take effect. */
    void setQuotas(String quotas) {
        try {
            Files.writeString(directory.resolve("quotas"), quotas);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        // The server reloads all files in one pass, so two successive account changes guarantee that it has read the
        // quota file.
        putUser("first");
        putUser("second");
    }

    private void writeAccounts() {
        try {
            Path next = Files.write(directory.resolve("next"), lines.values());
            Files.move(next, accounts, StandardCopyOption.ATOMIC_MOVE, StandardCopyOption.REPLACE_EXISTING);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private String accountLine(String user, String password, String permissions) {
        secrets.add(basicToken(user, password));
        byte[] salt = new byte[32];
        try {
            byte[] hash = SecretKeyFactory.getInstance("PBKDF2WithHmacSHA256")
                    .generateSecret(new PBEKeySpec(password.toCharArray(), salt, 1, 512))
                    .getEncoded();
            HexFormat hex = HexFormat.of();
            String text = "1:" + hex.formatHex(salt) + ":" + hex.formatHex(hash);
            secrets.add(hex.formatHex(hash));
            return user + ":" + hex.formatHex(text.getBytes(StandardCharsets.US_ASCII)) + ":" + permissions;
        } catch (GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Encodes credentials for Basic authentication. */
    private static String basicToken(String user, String password) {
        return Base64.getEncoder().encodeToString((user + ":" + password).getBytes(StandardCharsets.UTF_8));
    }

    /**
     * Sends a GET request and returns the status code. Uses the username as the password, or no credentials if
     * {@code user} is null.
     */
    int getStatus(String path, @Nullable String user) {
        return sendGet(path, user).statusCode();
    }

    private HttpResponse<String> sendGet(String path, @Nullable String user) {
        HttpRequest.Builder request = HttpRequest.newBuilder(process.http().resolve(path));
        if (user != null) {
            request.header("Authorization", "Basic " + basicToken(user, user));
        }
        try {
            return http.send(request.build(), HttpResponse.BodyHandlers.ofString());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException(e);
        }
    }

    /** Asserts that no credentials or keys appear in the log or in the diagnostic endpoints. */
    synchronized void assertNoSecretsLeaked() {
        Set<String> all = new HashSet<>(secrets);
        // Markers that appear at the start of every JWT and private key.
        all.addAll(List.of("eyJ", "PRIVATE KEY"));
        for (String file : List.of("signing-keys", "key.pem")) {
            all.addAll(longLines(process.data().resolve("security").resolve(file)));
        }
        assertNoneIn(process.readLog(), all);
        for (String path : List.of("/health", "/metrics", "/debug/process", "/debug/threads", "/debug/heap")) {
            String body = sendGet(path, ADMIN).body();
            assertThat(body).as(path).isNotEmpty();
            assertNoneIn(body, all);
        }
    }

    private static List<String> longLines(Path file) {
        try {
            return Files.exists(file)
                    ? Files.readAllLines(file).stream()
                            .filter(line -> line.length() >= 40)
                            .toList()
                    : List.of();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void assertNoneIn(String text, Set<String> secrets) {
        assertThat(text.lines().filter(line -> secrets.stream().anyMatch(line::contains)))
                .as("lines with secrets")
                .isEmpty();
    }

    /** Returns an SSL context that trusts the given CA certificate. */
    static SSLContext sslContext(Path certificate) {
        try (InputStream in = Files.newInputStream(certificate)) {
            KeyStore store = KeyStore.getInstance(KeyStore.getDefaultType());
            store.load(null, null);
            store.setCertificateEntry(
                    "a", CertificateFactory.getInstance("X.509").generateCertificate(in));
            TrustManagerFactory factory = TrustManagerFactory.getInstance(TrustManagerFactory.getDefaultAlgorithm());
            factory.init(store);
            SSLContext context = SSLContext.getInstance("TLS");
            context.init(null, factory.getTrustManagers(), null);
            return context;
        } catch (IOException | GeneralSecurityException e) {
            throw new IllegalStateException(e);
        }
    }

    /** Returns credentials of the given type that fetch the token from the supplier on each call. */
    static Credentials credentials(String type, Supplier<String> token) {
        return new Credentials() {
            private static final long serialVersionUID = 1;

            @Override
            public String getAuthenticationType() {
                return type;
            }

            @Override
            public String getAuthenticationToken() {
                return token.get();
            }
        };
    }

    /** Returns a client configuration builder without credentials. */
    ClientConfig.ClientConfigBuilder anonymousConfig() {
        return ClientConfig.builder().controllerURI(process.controller()).trustStore(process.trustedCertificate());
    }

    /** Returns the client configuration for a user whose password equals the username. */
    ClientConfig configFor(String user) {
        return anonymousConfig().credentials(new DefaultCredentials(user, user)).build();
    }

    HeadraceProcess process() {
        return process;
    }

    @Override
    public void close() {
        process.close();
        ServerDirectories.remove(directory);
    }
}
