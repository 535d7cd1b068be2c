/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.pem.Pem;
import io.headrace.security.GeneratedCertificates;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterSecurityTest {
    @TempDir
    Path directory;

    private static void assertRejected(Map<String, String> options, String... fragments) {
        assertThatThrownBy(() -> ClusterSecurity.ofServer(Settings.resolve(options, Map.of(), null)))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(fragments);
    }

    @Test
    void rejectsIncompleteSecuritySettings() throws Exception {
        Path corrupt = Files.writeString(directory.resolve("damaged.pem"), "-----BEGIN CERTIFICATE-----\n");
        assertRejected(Map.of("security", "on"), "--cluster-certificate", "headrace cluster certificate");
        assertRejected(Map.of("cluster-certificate", corrupt.toString()), "requires --security on");
        assertRejected(
                Map.of("security", "on", "cluster-certificate", corrupt.toString()),
                "authority.pem",
                "--cluster-trust");
        assertRejected(
                Map.of(
                        "security", "on",
                        "cluster-certificate", corrupt.toString(),
                        "cluster-trust", corrupt.toString()),
                "damaged.pem cannot be used");
        assertThat(ClusterSecurity.ofServer(Settings.resolve(Map.of("security", "open"), Map.of(), null)))
                .isEmpty();
    }

    /** The other machines would reject certificates from a new CA. */
    @Test
    void doesNotReplaceCaWhenItsKeyIsMissing() throws Exception {
        ClusterSecurity.prepare(directory, List.of("one.test"));
        byte[] ca = Files.readAllBytes(directory.resolve(GeneratedCertificates.CA_FILE));
        Files.delete(directory.resolve("authority.p12"));
        assertThatThrownBy(() -> ClusterSecurity.prepare(directory, List.of("two.test")))
                .hasMessageContaining("authority.p12 is missing");
        assertThat(directory.resolve(GeneratedCertificates.CA_FILE)).hasBinaryContent(ca);
    }

    @Test
    void sharesCaAcrossMachines() throws Exception {
        Path one = ClusterSecurity.prepare(directory, List.of("10.0.0.1", "one.test"));
        byte[] ca = Files.readAllBytes(directory.resolve(GeneratedCertificates.CA_FILE));
        byte[] keys = Files.readAllBytes(directory.resolve("signing-keys"));
        byte[] before = Files.readAllBytes(one);
        Path two = ClusterSecurity.prepare(directory, List.of("two.test"));
        assertThat(ClusterSecurity.prepare(directory, List.of("10.0.0.1", "one.test")))
                .isEqualTo(one);
        assertThat(one).hasBinaryContent(before);
        assertThat(directory.resolve(GeneratedCertificates.CA_FILE)).hasBinaryContent(ca);
        assertThat(directory.resolve("signing-keys")).hasBinaryContent(keys);
        Pem.verifyKeyPair(Files.readAllBytes(two), Files.readAllBytes(two));
    }
}
