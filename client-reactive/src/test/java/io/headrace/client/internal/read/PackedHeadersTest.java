/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Header;
import io.headrace.client.StreamRecord;
import java.util.List;
import org.junit.jupiter.api.Test;

final class PackedHeadersTest {

    @Test
    void equalsOriginalHeadersAndStaysPackedInRecord() {
        List<Header> headers = List.of(
                Header.of("größe", "7"), Header.ofNull("absent"), Header.of("empty", ""), Header.of("raw", new byte[] {
                    -1, 0
                }));

        assertThat(StreamRecord.of("value")
                        .withHeaders(new PackedHeaders(headers))
                        .withKey("key")
                        .headers())
                .isEqualTo(headers)
                .isInstanceOf(PackedHeaders.class);
    }
}
