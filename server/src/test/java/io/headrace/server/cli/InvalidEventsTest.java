/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireEncoder;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests the commands that find, skip and prevent invalid events. */
final class InvalidEventsTest extends CommandTest {
    @ParameterizedTest
    @CsvSource({"7b2274223a32317d0a, true", "ff, true", "000000000000000d, false"})
    void reportsAndSkipsInvalidEvent(String hex, boolean failsReaders) {
        String stream = createStream("t", 1, "before");
        String segment = stream + "/0.#epoch.0";
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.byteWriter(StreamName.of(stream))
                    .write(ByteBuffer.wrap(HexFormat.of().parseHex(hex)))
                    .blockingAwait();
        }
        server.advanceClock(Duration.ofSeconds(2));
        ok("after\n", "write", stream);
        if (failsReaders) {
            assertThat(fails("read " + stream)).contains(segment + ", offset 14:");
        }
        ok("verify");

        Outcome verified = run("verify --events " + stream);
        assertThat(verified.exitCode()).isOne();
        assertThat(verified.out()).contains(segment, "invalid event frame");
        assertThat(fails("read " + stream)).contains(segment + ", offsets 14 to " + (14 + hex.length() / 2));

        ok("damage skip " + stream);
        ok("verify --events " + stream);
        assertThat(ok("read " + stream).out().lines()).containsExactly("before", "after");
        assertThat(ok("damage clear " + stream).out()).doesNotContain(segment);
    }

    /** A segment that is filled before its stream exists stands in for one that an earlier version wrote. */
    @Test
    void checksStreamOfRecordsByDefault() throws IOException {
        String stream = scope + "/t";
        String segment = stream + "/0.#epoch.0";
        UUID writer = UUID.randomUUID();
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.storePort())) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (WireCommand command : List.of(
                    new SegmentRequest.CreateSegment(1, segment, 0, 0, "", 0),
                    new AppendCommand.SetupAppend(2, writer, segment, ""),
                    new AppendCommand.ConditionalBlockEnd(writer, 1, 0, Unpooled.copyLong(100), 3))) {
                ByteBuf frame = Unpooled.buffer();
                WireEncoder.encode(command, frame);
                socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
                in.skipNBytes(Integer.BYTES);
                in.skipNBytes(in.readInt());
            }
        }
        ok("scope create " + scope);
        ok("stream create " + stream + " --format records");

        assertThat(run("verify").out()).contains(segment, "invalid event frame");
        ok("damage skip " + stream);
        ok("after\n", "write", stream);
        assertThat(ok("read " + stream).out().lines()).containsExactly("after");
    }

    @Test
    void truncatesRecordsOnlyBetweenEvents() {
        StreamName stream = new StreamName(scope, "t");
        ok("scope create " + scope);
        ok("stream create " + stream + " --format records");
        ok("a\nb\nc\n", "write", stream.toString());
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            long size =
                    client.administration().tail(stream).blockingGet().offsets().get(0L) / 3;
            assertThatThrownBy(() -> truncate(client, stream, size + 1))
                    .hasMessageContaining("inside the event at offset " + size);
            truncate(client, stream, size);
        }
        ok("verify");
        assertThat(ok("read " + stream).out().lines()).containsExactly("b", "c");
    }

    private static void truncate(HeadraceClient client, StreamName stream, long offset) {
        client.administration()
                .truncate(new StreamCut(stream, Map.of(0L, offset)))
                .blockingAwait();
    }
}
