/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.time.Instant;
import java.util.HexFormat;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class PreparedTransactionSerializerTest {
    private final PreparedTransactionSerializer serializer = new PreparedTransactionSerializer();

    /** Existing savepoints use this format. */
    @Test
    void preservesBinaryFormat() throws IOException {
        PreparedTransaction transaction =
                new PreparedTransaction("a/b", new UUID(1, 2), "o.0.1", 7, Instant.ofEpochMilli(3));
        byte[] bytes = HexFormat.of()
                .parseHex("0003612f62" + "0000000000000001" + "0000000000000002" + "00056f2e302e31" + "0000000000000007"
                        + "0000000000000003");
        assertThat(serializer.serialize(transaction)).isEqualTo(bytes);
        assertThat(serializer.deserialize(1, bytes)).isEqualTo(transaction);
    }

    @Test
    void roundTripsTransactionWithoutTime() throws IOException {
        PreparedTransaction transaction = new PreparedTransaction("a/b", new UUID(1, 2), "o", 0, null);
        assertThat(serializer.deserialize(1, serializer.serialize(transaction))).isEqualTo(transaction);
    }

    @Test
    void rejectsNewerVersion() {
        assertThatThrownBy(() -> serializer.deserialize(2, new byte[0])).hasMessageContaining("newer version");
    }
}
