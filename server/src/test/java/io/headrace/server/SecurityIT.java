/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.security.GeneratedCertificates;
import io.headrace.testkit.process.ReadyLine;
import io.headrace.testkit.process.ServerProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.security.cert.X509Certificate;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.zip.ZipEntry;
import java.util.zip.ZipFile;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocket;
import javax.net.ssl.TrustManager;
import javax.net.ssl.X509TrustManager;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the initial setup and operation of a secured server. */
@Tag("long")
final class SecurityIT {
    @TempDir
    Path directory;

    private record Outcome(int code, String output, String errors) {}

    private Outcome run(String... command) throws Exception {
        try (ServerProcess process = ServerProcess.start(directory, command)) {
            return new Outcome(process.awaitExit(), process.output(), String.join("\n", process.errorLines()));
        }
    }

    private Outcome runAs(ReadyLine ready, String user, Path password, String... command) throws Exception {
        List<String> all = new ArrayList<>(List.of(command));
        all.addAll(List.of(
                "--controller",
                ready.controller(),
                "--http",
                ready.http(),
                "--trust",
                ready.field("trust"),
                "--user",
                user,
                "--password-file",
                password.toString()));
        return run(all.toArray(new String[0]));
    }

    @Test
    void generatesCredentialsOnFirstStartAndEnforcesAccessControl() throws Exception {
        Path data = directory.resolve("data");
        try (ServerProcess server = ServerProcess.standalone(directory, data, "--security", "on")) {
            ReadyLine ready = server.awaitReady();
            Path password = Path.of(ready.field("passwordFile"));
            assertThat(runAs(ready, "admin", password, "scope", "create", "plant")
                            .output())
                    .isEqualTo("created scope plant\n");
            assertThat(runAs(ready, "admin", password, "stream", "create", "plant/raw")
                            .code())
                    .isZero();

            Path wrong = Files.writeString(directory.resolve("wrong"), "wrong\n");
            Outcome denied = runAs(ready, "admin", wrong, "scope", "list");
            assertThat(denied.code()).isEqualTo(1);
            assertThat(denied.errors()).contains("Authentication failed");

            String accounts = data.resolve("security/accounts").toString();
            Path sensorPassword = Files.writeString(directory.resolve("own"), "sensor's\n");
            assertThat(run(
                                    "user",
                                    "add",
                                    "sensor",
                                    "--accounts",
                                    accounts,
                                    "--password-file",
                                    sensorPassword.toString())
                            .code())
                    .isZero();
            assertThat(run("user", "grant", "sensor", "prn::/scope:plant/stream:raw", "READ", "--accounts", accounts)
                            .output())
                    .isEqualTo("granted READ on prn::/scope:plant/stream:raw to sensor\n");
            // The server reloads the accounts file periodically.
            eventually(
                    "the sensor may read",
                    () -> runAs(ready, "sensor", sensorPassword, "read", "plant/raw"),
                    read -> read.code() == 0);
            assertThat(runAs(ready, "sensor", sensorPassword, "stream", "delete", "plant/raw", "--force")
                            .code())
                    .isEqualTo(1);

            assertThat(run(
                                    "user",
                                    "renew-key",
                                    "--signing-keys",
                                    data.resolve("security/signing-keys").toString())
                            .code())
                    .isZero();
            assertThat(runAs(ready, "admin", password, "bench", "write", "--stream", "plant/raw", "--seconds", "1")
                            .code())
                    .isZero();
            Path bundle = directory.resolve("bundle.zip");
            Outcome written = runAs(
                    ready,
                    "admin",
                    password,
                    "debug",
                    "bundle",
                    "--file",
                    bundle.toString(),
                    "--data",
                    data.toString());
            assertThat(written.code()).as(written.errors()).isZero();
            assertThat(written.output().lines().filter(line -> line.startsWith("omitted")))
                    .singleElement()
                    .asString()
                    .startsWith("omitted server.log");
            try (ZipFile zip = new ZipFile(bundle.toFile())) {
                assertThat(text(zip, zip.getEntry("doctor.txt"))).contains("0 problems");
                for (ZipEntry entry : Collections.list(zip.entries())) {
                    assertThat(text(zip, entry))
                            .as(entry.getName())
                            .doesNotContain(Files.readString(password).strip(), "PRIVATE KEY")
                            .doesNotContain(Files.readAllLines(data.resolve("security/signing-keys")));
                }
            }
            String log = String.join("\n", server.errorLines());
            assertThat(log)
                    .doesNotContain(Files.readString(password).strip(), "sensor's")
                    .doesNotContain(Files.readAllLines(data.resolve("security/signing-keys")));
        }
    }

    private static String text(ZipFile zip, ZipEntry entry) throws IOException {
        return new String(zip.getInputStream(entry).readAllBytes(), StandardCharsets.UTF_8);
    }

    @Test
    void reportsCertificateProblemsAtStartup() throws Exception {
        GeneratedCertificates other = GeneratedCertificates.loadOrGenerate(directory, List.of("other.example.org"));
        Path data = directory.resolve("data");
        String[] options = {
            "--security",
            "on",
            "--tls-certificate",
            other.certificate().toString(),
            "--tls-key",
            other.key().toString()
        };
        try (ServerProcess server = ServerProcess.standalone(directory, data, options)) {
            var unused = server.awaitReady();
            eventually(() -> String.join("\n", server.errorLines())
                    .contains("is valid for other.example.org, but the server advertises 127.0.0.1"));
        }
        String key = Files.readString(other.key());
        Files.writeString(other.key(), key.substring(0, key.length() / 2));
        try (ServerProcess server = ServerProcess.standalone(directory, data, options)) {
            assertThat(server.awaitExit()).isEqualTo(1);
            assertThat(String.join("\n", server.errorLines()))
                    .contains(
                            "failed to initialize access control",
                            "private key is malformed",
                            other.key().toString())
                    .doesNotContain(key.lines().toList().get(1));
        }
    }

    /** A mismatched key and certificate are ignored. */
    @Test
    void reloadsCertificateWithoutRestart() throws Exception {
        Path data = directory.resolve("data");
        Path other = Files.createDirectory(directory.resolve("other"));
        GeneratedCertificates next = GeneratedCertificates.loadOrGenerate(other, List.of("127.0.0.1"));
        try (ServerProcess server = ServerProcess.standalone(directory, data, "--security", "on")) {
            int port = Integer.parseInt(server.awaitReady().http().replaceFirst(".*:", ""));
            Path certificate = data.resolve("security/certificate.pem");
            Path key = data.resolve("security/key.pem");
            String first = serverCertificate(port);
            byte[] previousKey = Files.readAllBytes(key);
            Files.copy(next.key(), key, StandardCopyOption.REPLACE_EXISTING);
            eventually(() -> String.join("\n", server.errorLines()).contains("keeping the previous certificate"));
            assertThat(serverCertificate(port)).isEqualTo(first);
            Files.write(key, previousKey);
            Files.copy(next.certificate(), certificate, StandardCopyOption.REPLACE_EXISTING);
            Files.copy(next.key(), key, StandardCopyOption.REPLACE_EXISTING);
            eventually(() -> !serverCertificate(port).equals(first));
        }
    }

    /** Returns the server's encoded certificate as a string. */
    private static String serverCertificate(int port) throws Exception {
        SSLContext trusting = SSLContext.getInstance("TLS");
        trusting.init(null, new TrustManager[] {new TrustAllManager()}, null);
        try (SSLSocket socket = (SSLSocket) trusting.getSocketFactory().createSocket("127.0.0.1", port)) {
            socket.startHandshake();
            return new String(socket.getSession().getPeerCertificates()[0].getEncoded(), StandardCharsets.ISO_8859_1);
        }
    }

    /** Trusts all certificates, because the test inspects them itself. */
    private static final class TrustAllManager implements X509TrustManager {
        @Override
        public void checkClientTrusted(X509Certificate[] chain, String type) {}

        @Override
        public void checkServerTrusted(X509Certificate[] chain, String type) {}

        @Override
        public X509Certificate[] getAcceptedIssuers() {
            return new X509Certificate[0];
        }
    }
}
