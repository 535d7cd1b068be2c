/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.pem.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.security.cert.X509Certificate;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

final class GeneratedCertificatesTest {
    private static final List<String> NAMES = List.of("one.test");

    @TempDir
    Path directory;

    private List<String> namesAfterStart(List<String> advertised) throws IOException {
        byte[] pem = Files.readAllBytes(
                GeneratedCertificates.loadOrGenerate(directory, advertised).certificate());
        return CertificateNames.of(Pem.certificates(pem).get(0)).hosts();
    }

    @Test
    void retainsPreviousNamesWhenReissuing() throws IOException {
        assertThat(namesAfterStart(NAMES)).containsExactly("one.test");
        assertThat(namesAfterStart(List.of("two.test"))).containsExactly("two.test", "one.test");
        List<String> many =
                IntStream.range(0, 15).mapToObj(i -> "n" + i + ".test").toList();
        assertThat(namesAfterStart(many)).containsAll(many).contains("two.test").doesNotContain("one.test");
        Files.delete(directory.resolve("certificate.pem"));
        assertThat(namesAfterStart(NAMES)).containsExactly("one.test");
    }

    @Test
    void keepsCertificateUntilExpiryWithoutCaKey() throws IOException {
        Path certificate =
                GeneratedCertificates.loadOrGenerate(directory, NAMES).certificate();
        byte[] before = Files.readAllBytes(certificate);
        Files.delete(directory.resolve("authority.p12"));
        GeneratedCertificates.loadOrGenerate(directory, NAMES, Instant.now().plus(Duration.ofDays(700)));
        assertThat(certificate).hasBinaryContent(before);
        assertThatThrownBy(() -> GeneratedCertificates.loadOrGenerate(
                        directory, NAMES, Instant.now().plus(Duration.ofDays(800))))
                .hasMessageContaining("authority.p12 is missing");
    }

    @Test
    @EnabledIfSystemProperty(named = "user.name", matches = "root")
    void doesNotTransferUserKeyToDirectoryOwner() throws IOException {
        UserPrincipal root = Files.getOwner(directory);
        Files.setAttribute(directory, "unix:uid", 10_001);
        GeneratedCertificates.generateForUser(directory, "anna", directory.resolve("anna.pem"));
        assertThat(Files.getOwner(directory.resolve("anna.pem"))).isEqualTo(root);
        assertThat(Files.getAttribute(directory.resolve(GeneratedCertificates.USER_CA_FILE), "unix:uid"))
                .isEqualTo(10_001);
    }

    /** Versions up to 0.2.0 created the CA with these options. */
    @Test
    void issuesCertificatesFromKeytoolCa() throws Exception {
        List<String> command = new ArrayList<>(List.of(
                Path.of(System.getProperty("java.home"), "bin", "keytool").toString(),
                "-dname",
                "CN=Headrace authority"));
        String options = "-genkeypair -alias authority -keyalg EC -groupname secp256r1 -keystore authority.p12"
                + " -storetype PKCS12 -storepass headrace -ext bc:c -ext ku:c=keyCertSign";
        command.addAll(List.of(options.split(" ", -1)));
        assertThat(new ProcessBuilder(command)
                        .directory(directory.toFile())
                        .start()
                        .waitFor())
                .isZero();
        byte[] ca = Pem.of(
                CertificateAuthority.load(directory.resolve("authority.p12")).certificate());
        Path file = GeneratedCertificates.forMachine(directory, "one.pem", List.of("*.one.test", "::1"))
                .certificate();
        X509Certificate leaf = Pem.certificates(Files.readAllBytes(file)).get(0);
        Pem.trustManager(ca).orElseThrow().checkClientTrusted(new X509Certificate[] {leaf}, "EC");
        assertThat(CertificateNames.of(leaf).all()).containsExactly("*.one.test", "0:0:0:0:0:0:0:1");
    }

    @Test
    void rejectsInvalidHosts() {
        for (String host : List.of("a b", "a,b", "1.2.3.400", "")) {
            assertThatThrownBy(() -> GeneratedCertificates.loadOrGenerate(directory, List.of(host)))
                    .hasMessageContaining("is not a valid host name or IP address");
        }
    }
}
