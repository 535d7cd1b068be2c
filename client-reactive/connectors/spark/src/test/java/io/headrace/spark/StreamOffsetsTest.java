/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamOffsetsTest {

    @Test
    void serializesToCanonicalJson() {
        String canonical = "{\"a/b\":{\"9\":1,\"10\":0,\"4294967306\":634},\"a/c\":{\"0\":5000000000}}";
        String shuffled = "{ \"a/c\": {\"0\": 5000000000}, \"a/b\": {\"4294967306\": 634, \"10\": 0, \"9\": 1} }";
        assertThat(StreamOffsets.parse(shuffled).json()).isEqualTo(canonical);
        assertThat(StreamOffsets.parse(shuffled)).isEqualTo(StreamOffsets.parse(canonical));
    }

    @Test
    void omitsOnlyOriginalHistory() {
        String recovered = "{\"a/b\":{\"0\":1,\"history\":5000000000}}";
        assertThat(StreamOffsets.parse(recovered).json()).isEqualTo(recovered);
        assertThat(StreamOffsets.parse("{\"a/b\":{\"0\":1,\"history\":0}}").json())
                .isEqualTo("{\"a/b\":{\"0\":1}}");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "[]",
                "{\"a/b\":1}",
                "{\"a/b\":{}}",
                "{\"a\":{\"0\":1}}",
                "{\"a/b\":{\"0\":1.5}}",
                "{\"a/b\":{\"0\":-2}}",
                "{\"a/b\":{\"x\":1}}"
            })
    void rejectsMalformedOffsets(String text) {
        assertThatThrownBy(() -> StreamOffsets.parse(text))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining(StreamOffsets.EXAMPLE);
    }
}
