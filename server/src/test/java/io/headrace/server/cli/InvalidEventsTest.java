/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.server.TestServer;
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
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the commands that find, skip and prevent invalid events. */
@Tag("long")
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

    /** The header of an earlier append announced so many bytes that it ends exactly where a later event ends. */
    @ParameterizedTest
    @CsvSource({"10, true, true", "10, false, true", "3000000, true, true", "10, true, false", "10, false, false"})
    void reportsAndSkipsEventThatEnclosesAnother(int valueBytes, boolean hasOwnTrailer, boolean enclosesRecord) {
        String stream = createStream("t", 1, "before");
        ByteBuf enclosed = Unpooled.buffer().writeByte('x');
        EventFrames.write(enclosed, new byte[valueBytes], enclosesRecord ? trailer("bob") : new byte[0]);
        ByteBuf events = Unpooled.buffer();
        EventFrames.write(events, ByteBufUtil.getBytes(enclosed), hasOwnTrailer ? trailer("ann") : new byte[0]);
        int end = 14 + events.readableBytes();
        EventFrames.write(events, "after".getBytes(UTF_8));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.byteWriter(StreamName.of(stream)).write(events.nioBuffer()).blockingAwait();
        }

        if (!enclosesRecord) {
            ok("verify --events " + stream);
        }
        assertReportsAndSkips(stream, enclosesRecord ? "" : " --strict", end);
    }

    /** The next event's first zero completes an empty event, and the rest of its header starts another event. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void reportsAndSkipsEventThatStartsInsideAnother(boolean isRecord) {
        String stream = createStream("t", 1, "before");
        ByteBuf events = Unpooled.buffer().writeZero(7);
        EventFrames.write(events, "secret".getBytes(UTF_8), isRecord ? trailer("bob") : new byte[0]);
        int end = 2 * EventFrames.HEADER_BYTES + (int) events.getLong(EventFrames.HEADER_BYTES);
        byte[] trailer = trailer("ann");
        events.writeCharSequence("x".repeat(end - events.writerIndex() - trailer.length), UTF_8);
        EventFrames.write(events.writeBytes(trailer), "after".getBytes(UTF_8));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.byteWriter(StreamName.of(stream)).write(events.nioBuffer()).blockingAwait();
        }

        assertThat(run("verify --events " + stream + (isRecord ? "" : " --strict"))
                        .exitCode())
                .isOne();
        ok("damage skip " + stream);
        assertThat(ok("read " + stream).out().lines().filter(line -> !line.isEmpty()))
                .containsExactly("before", "after");
    }

    /** An earlier version accepted the transaction's bytes, which would enclose the events after its commit. */
    @Test
    void keepsInvalidEventOfOpenTransactionMarkedAfterCommit() throws IOException {
        String stream = createStream("t", 1, "before");
        String id = ok("transaction begin " + stream).out().strip();
        String segment = SegmentName.transactionSegment(stream + "/0.#epoch.0", UUID.fromString(id));
        UUID writer = UUID.randomUUID();
        send(
                new AppendCommand.SetupAppend(2, writer, segment, ""),
                new AppendCommand.ConditionalBlockEnd(writer, 1, 0, Unpooled.copyLong(13), 3));

        assertThat(run("verify --events " + stream).out()).contains(segment);
        ok("transaction commit " + stream + " " + id);
        eventually(() -> ok("damage list").out().contains(stream + "/0.#epoch.0 "));
        ok("after\n", "write", stream);
        assertThat(fails("read " + stream)).contains("offsets 14 to 22");
        ok("damage skip " + stream);
        assertThat(ok("read " + stream).out().lines()).containsExactly("before", "after");
    }

    /** A large event has no indexed boundary inside, like old data whose index has been reduced. */
    @Test
    void reportsAndSkipsLargeEventThatEnclosesRecord() {
        String stream = createStream("t", 1, "before");
        ByteBuf enclosed = Unpooled.buffer().writeZero(20 << 20);
        EventFrames.write(enclosed, new byte[10], trailer("bob"));
        byte[] value = ByteBufUtil.getBytes(enclosed.writeBytes(trailer("ann")));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.writer(StreamName.of(stream), Serializers.bytes())
                    .write(value)
                    .ignoreElement()
                    .blockingAwait();
        }
        ok("after\n", "write", stream);
        assertReportsAndSkips(stream, "", 14 + EventFrames.HEADER_BYTES + value.length);
    }

    private void assertReportsAndSkips(String stream, String options, int end) {
        assertThat(run("verify --events " + stream + options).out()).contains(stream + "/0.#epoch.0");
        assertThat(fails("read " + stream)).contains("/0.#epoch.0, offsets 14 to " + end);
        ok("damage skip " + stream);
        assertThat(ok("read " + stream).out().lines()).containsExactly("before", "after");
    }

    /** Otherwise any producer could make a routine verification stop the readers. */
    @Test
    void acceptsRecordInValueUnlessStreamIsNamed() {
        StreamName stream = new StreamName(scope, "t");
        ok("scope create " + scope);
        ok("stream create " + stream + " --format records");
        ByteBuf value = Unpooled.buffer();
        EventFrames.write(value, new byte[1], trailer("bob"));
        try (HeadraceClient client = HeadraceClient.connect(server.controller())) {
            client.writer(stream, Serializers.bytes())
                    .write("ann", ByteBufUtil.getBytes(value))
                    .ignoreElement()
                    .blockingAwait();
        }
        ok("verify");
    }

    @Test
    void rejectsUnknownStream() {
        createStream("t", 1, "before");
        assertThat(fails("verify --events " + scope + "/misspelled")).contains(scope + "/misspelled", "does not exist");
        assertThat(run("verify --strict").err()).contains("add --events");
    }

    private static byte[] trailer(String key) {
        return new RecordTrailer(false, 1_800_000_012_345L, UTF_8.encode(key), List.of()).encode();
    }

    @Test
    void checksStreamOfRecordsByDefault() throws IOException {
        String stream = createInvalidRecords();
        assertThat(run("verify").out()).contains(stream + "/0.#epoch.0", "invalid event frame");
        ok("damage skip " + stream);
        ok("after\n", "write", stream);
        assertThat(ok("read " + stream).out().lines()).containsExactly("after");
    }

    /** The valid stream is truncated between the passes, and is large enough to be staged in pieces that split events. */
    @Test
    void restoresInvalidEventsExactlyAndReportsThem() throws IOException {
        String invalid = createInvalidRecords();
        StreamName valid = new StreamName(scope, "valid");
        ok("stream create " + valid + " --format records");
        ok(("x".repeat(900_000) + "\n").repeat(10), "write", valid.toString());
        String backup = data.resolve("backup").toUri().toString();
        String takeBackup = "mirror --from " + server.controller() + " --to " + backup + " " + scope;
        try (TestServer target = TestServer.in(data.resolve("target"));
                HeadraceClient client = HeadraceClient.connect(server.controller())) {
            String restore = " --from " + backup + " --to " + target.controller() + " " + scope;
            try {
                ok(takeBackup);
                ok("mirror" + restore);
                truncate(
                        client,
                        valid,
                        client.administration()
                                        .tail(valid)
                                        .blockingGet()
                                        .offsets()
                                        .get(0L)
                                / 10);
                ok(takeBackup);
                ok("mirror release" + restore);
            } finally {
                // The other tests expect no unskipped damage on the shared server.
                run("verify");
                ok("damage skip " + invalid);
            }

            environment.put("HEADRACE_CONTROLLER", target.controller().getAuthority());
            environment.put("HEADRACE_HTTP", target.http().getAuthority());
            assertThat(run("verify").out())
                    .contains(invalid + "/0.#epoch.0", "invalid event frame")
                    .doesNotContain(valid.toString());
            ok("damage skip " + invalid);
            ok("after\n", "write", invalid);
            assertThat(ok("read " + invalid).out().lines()).containsExactly("after");
            assertThat(ok("read " + valid).out().lines().count()).isEqualTo(9);
        }
    }

    /** A segment that is filled before its stream exists stands in for one that an earlier version wrote. */
    private String createInvalidRecords() throws IOException {
        String stream = scope + "/t";
        String segment = stream + "/0.#epoch.0";
        UUID writer = UUID.randomUUID();
        send(
                new SegmentRequest.CreateSegment(1, segment, 0, 0, "", 0),
                new AppendCommand.SetupAppend(2, writer, segment, ""),
                new AppendCommand.ConditionalBlockEnd(writer, 1, 0, Unpooled.copyLong(100), 3));
        ok("scope create " + scope);
        ok("stream create " + stream + " --format records");

        return stream;
    }

    private void send(WireCommand... commands) throws IOException {
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.storePort())) {
            DataInputStream in = new DataInputStream(socket.getInputStream());
            for (WireCommand command : commands) {
                ByteBuf frame = Unpooled.buffer();
                WireEncoder.encode(command, frame);
                socket.getOutputStream().write(ByteBufUtil.getBytes(frame));
                in.skipNBytes(Integer.BYTES);
                in.skipNBytes(in.readInt());
            }
        }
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
