/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class QuotaConfigTest {
    @Test
    void replacesAndRemovesOneEntry() {
        String text = "# limits\nuser:ann: streams=1\ntoken:ann: streams=2\n";
        assertThat(QuotaConfig.withEntry(text, "ann", "in=1MB/s"))
                .isEqualTo("# limits\ntoken:ann: streams=2\nann: in=1MB/s\n");
        assertThat(QuotaConfig.withEntry(text, "token:ann", "")).isEqualTo("# limits\nuser:ann: streams=1\n");
        assertThatThrownBy(() -> QuotaConfig.withEntry(text, "bob", "")).hasMessage("bob has no quota");
        assertThatThrownBy(() -> QuotaConfig.withEntry(text, "ann", "in=fast")).hasMessageStartingWith("invalid rate");
        assertThatThrownBy(() -> QuotaConfig.withEntry(text, "ann", "streams=1\n*: streams=1"))
                .hasMessageStartingWith("invalid quota");
    }

    private static final long UNLIMITED = Long.MAX_VALUE;

    private static QuotaConfig parse(String text) throws IOException {
        return QuotaConfig.parse(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void resolvesPrincipalQuotaOrDefault() throws Exception {
        QuotaConfig quotas = parse("""
                # people
                anna: in=20MB/s out=1GiB/s connections=100 streams=5

                token:sensor:  in=500kB/s
                *: connections=10
                """);
        assertThat(quotas.quotaOf("user:anna")).isEqualTo(new Quota(20_000_000, 1 << 30, 100, 5));
        assertThat(quotas.quotaOf("token:sensor")).isEqualTo(new Quota(500_000, UNLIMITED, UNLIMITED, UNLIMITED));
        assertThat(quotas.quotaOf("user:bob")).isEqualTo(new Quota(UNLIMITED, UNLIMITED, 10, UNLIMITED));
        assertThat(quotas.quotaOf("node")).isEqualTo(Quota.UNLIMITED);
        assertThat(parse("").quotaOf("user:bob")).isEqualTo(Quota.UNLIMITED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"anna", "anna:", "anna: in=20", "anna: in=0B/s", "anna: speed=1", "anna: streams=-1", ": in=1B/s"
            })
    void reportsLineNumberOfMalformedEntry(String line) {
        assertThatThrownBy(() -> parse("# one\n" + line))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("line 2: ");
    }
}
