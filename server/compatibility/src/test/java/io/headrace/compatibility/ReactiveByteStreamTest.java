/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.byteStream.ByteStreamReader;
import io.pravega.client.byteStream.ByteStreamWriter;
import java.io.IOException;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Test;

/** Verifies that both clients agree on byte stream offsets. */
@DisplayName("Reactive client interoperability: byte streams")
class ReactiveByteStreamTest {

    @Test
    void readsBytesWrittenByOtherClient(Client client) throws IOException {
        client.createStream("a", 1);
        int large = 3 << 20;
        PeerProcess.run(client, "bytes-write", "a", 0, 1000);
        ByteStreamWriter writer = client.register(client.bytes().createByteStreamWriter("a"));
        writer.write(bytes(1000, 3000));
        writer.flush();
        PeerProcess.run(client, "bytes-write", "a", 3000, large);
        assertThat(writer.fetchTailOffset()).isEqualTo(large);
        ByteStreamReader reader = client.register(client.bytes().createByteStreamReader("a"));
        assertThat(read(reader, large)).isEqualTo(bytes(0, large));
        writer.truncateDataBefore(500);
        assertThat(PeerProcess.run(client, "bytes-read", "a", 500).get(0))
                .containsExactly("500", "" + large, "0", "" + large);
    }

    /** Avoids {@code readNBytes}, whose final zero-length read blocks in the client. */
    private static byte[] read(ByteStreamReader reader, int length) throws IOException {
        byte[] bytes = new byte[length];
        for (int read = 0; read < length; ) {
            read += reader.read(bytes, read, length - read);
        }
        return bytes;
    }

    /** Returns a byte range in which each byte is the low byte of its offset. */
    private static byte[] bytes(int from, int to) {
        byte[] bytes = new byte[to - from];
        for (int i = 0; i < bytes.length; i++) {
            bytes[i] = (byte) (from + i);
        }
        return bytes;
    }
}
