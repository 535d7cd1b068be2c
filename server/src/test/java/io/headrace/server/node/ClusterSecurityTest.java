/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.node;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.security.Certificates;
import io.headrace.security.Pem;
import io.headrace.server.StartException;
import io.headrace.server.settings.Settings;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClusterSecurityTest {
    @TempDir
    Path folder;

    private static void refused(Map<String, String> options, String... words) {
        assertThatThrownBy(() -> ClusterSecurity.ofServer(Settings.resolve(options, Map.of(), null)))
                .isInstanceOf(StartException.class)
                .hasMessageContainingAll(words);
    }

    @Test
    void aProcessIsSecuredAsAWholeOrNotAtAll() throws Exception {
        Path damaged = Files.writeString(folder.resolve("damaged.pem"), "-----BEGIN CERTIFICATE-----\n");
        refused(Map.of("security", "on"), "--cluster-certificate", "headrace cluster certificate");
        refused(Map.of("cluster-certificate", damaged.toString()), "requires --security on");
        refused(
                Map.of("security", "on", "cluster-certificate", damaged.toString()),
                "authority.pem",
                "--cluster-trust");
        refused(
                Map.of(
                        "security", "on",
                        "cluster-certificate", damaged.toString(),
                        "cluster-trust", damaged.toString()),
                "damaged.pem cannot be used");
        assertThat(ClusterSecurity.ofServer(Settings.resolve(Map.of("security", "open"), Map.of(), null)))
                .isEmpty();
    }

    /** The other machines would reject certificates from a new CA. */
    @Test
    void anAuthorityWhoseKeyIsAwayIsNotReplaced() throws Exception {
        ClusterSecurity.prepare(folder, List.of("one.test"));
        byte[] authority = Files.readAllBytes(folder.resolve(Certificates.AUTHORITY_FILE));
        Files.delete(folder.resolve("authority.p12"));
        assertThatThrownBy(() -> ClusterSecurity.prepare(folder, List.of("two.test")))
                .hasMessageContaining("authority.p12, is missing");
        assertThat(folder.resolve(Certificates.AUTHORITY_FILE)).hasBinaryContent(authority);
    }

    @Test
    void allMachinesHaveOneAuthorityAndNodesMakeNoAccounts() throws Exception {
        Path one = ClusterSecurity.prepare(folder, List.of("10.0.0.1", "one.test"));
        byte[] authority = Files.readAllBytes(folder.resolve(Certificates.AUTHORITY_FILE));
        byte[] keys = Files.readAllBytes(folder.resolve("signing-keys"));
        byte[] before = Files.readAllBytes(one);
        Path two = ClusterSecurity.prepare(folder, List.of("two.test"));
        assertThat(ClusterSecurity.prepare(folder, List.of("10.0.0.1", "one.test")))
                .isEqualTo(one);
        assertThat(one).hasBinaryContent(before);
        assertThat(folder.resolve(Certificates.AUTHORITY_FILE)).hasBinaryContent(authority);
        assertThat(folder.resolve("signing-keys")).hasBinaryContent(keys);
        Pem.check(Files.readAllBytes(two), Files.readAllBytes(two));

        Files.delete(folder.resolve("accounts"));
        Optional<ProcessCertificate> certificate =
                Optional.of(new ProcessCertificate(two, folder.resolve(Certificates.AUTHORITY_FILE)));
        assertThatThrownBy(() -> ServerSecurity.ofNode(Settings.resolve(Map.of(), Map.of(), null), certificate))
                .isInstanceOf(StartException.class)
                .hasMessageContaining(folder.resolve("accounts") + " does not exist");
    }
}
