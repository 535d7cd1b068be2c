/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

final class WrittenStreamSerializerTest {
    private final WrittenStreamSerializer serializer = new WrittenStreamSerializer();

    /** Existing savepoints use this format. */
    @Test
    void preservesBinaryFormat() throws IOException {
        WrittenStream written = new WrittenStream("a/b", "o.0.1");
        byte[] bytes = HexFormat.of().parseHex("0003612f62" + "00056f2e302e31");
        assertThat(serializer.serialize(written)).isEqualTo(bytes);
        assertThat(serializer.deserialize(2, bytes)).isEqualTo(written);
    }

    @Test
    void rejectsNewerVersion() {
        assertThatThrownBy(() -> serializer.deserialize(3, new byte[0])).hasMessageContaining("newer version");
    }
}
