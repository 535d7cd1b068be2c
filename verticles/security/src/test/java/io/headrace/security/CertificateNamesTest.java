/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

final class CertificateNamesTest {
    private final CertificateNames names = new CertificateNames(
            List.of("node1.example.org", "*.plant.example.org", "10.0.0.2"), List.of("10.0.0.1", "0:0:0:0:0:0:0:1"));

    @Test
    void matchesWildcardAgainstSingleLabel() {
        assertThat(List.of("NODE1.example.org", "a.plant.example.org")).allMatch(names::matches);
        assertThat(List.of("node1", "node2.example.org", "plant.example.org", "a.b.plant.example.org"))
                .noneMatch(names::matches);
    }

    @Test
    void matchesIpAddressOnlyAgainstIpEntries() {
        assertThat(List.of("10.0.0.1", "::1")).allMatch(names::matches);
        assertThat(List.of("10.0.0.2", "::2")).noneMatch(names::matches);
    }
}
