/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class QuotasTest {
    private static final long ANY = Long.MAX_VALUE;

    private static Quotas parse(String text) throws IOException {
        return Quotas.parse(text.getBytes(StandardCharsets.UTF_8));
    }

    @Test
    void eachHasHisOwnOrThatOfAllOthers() throws Exception {
        Quotas quotas = parse("""
                # people
                anna: in=20MB/s out=1GiB/s connections=100 streams=5

                token:sensor:  in=500kB/s
                *: connections=10
                """);
        assertThat(quotas.of("user:anna")).isEqualTo(new Quota(20_000_000, 1 << 30, 100, 5));
        assertThat(quotas.of("token:sensor")).isEqualTo(new Quota(500_000, ANY, ANY, ANY));
        assertThat(quotas.of("user:bob")).isEqualTo(new Quota(ANY, ANY, 10, ANY));
        assertThat(quotas.of("node")).isEqualTo(Quota.UNLIMITED);
        assertThat(parse("").of("user:bob")).isEqualTo(Quota.UNLIMITED);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {"anna", "anna:", "anna: in=20", "anna: in=0B/s", "anna: speed=1", "anna: streams=-1", ": in=1B/s"
            })
    void whatCannotBeUnderstoodIsNamed(String line) {
        assertThatThrownBy(() -> parse("# one\n" + line))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("line 2: ");
    }
}
