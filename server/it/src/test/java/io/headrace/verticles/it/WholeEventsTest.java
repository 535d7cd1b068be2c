/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.it;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_MILLIS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.Credentials;
import io.headrace.client.DeadLetter;
import io.headrace.client.Header;
import io.headrace.client.HeadraceClient;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.control.DelegationToken;
import io.headrace.codecs.control.MirrorBegin;
import io.headrace.codecs.control.MirrorEpoch;
import io.headrace.codecs.control.MirrorStep;
import io.headrace.codecs.control.SegmentRange;
import io.headrace.codecs.control.StreamConfig;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.AppendCommand;
import io.headrace.codecs.wire.AppendReply;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.SegmentReply;
import io.headrace.codecs.wire.SegmentRequest;
import io.headrace.codecs.wire.WireCommand;
import io.headrace.codecs.wire.WireDecoder;
import io.headrace.codecs.wire.WireEncoder;
import io.headrace.security.AccountEditor;
import io.headrace.security.Level;
import io.headrace.server.TestServer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Vertx;
import io.vertx.core.buffer.Buffer;
import io.vertx.core.http.HttpClientAgent;
import io.vertx.core.http.HttpClientOptions;
import io.vertx.core.http.HttpClientResponse;
import io.vertx.core.http.HttpMethod;
import io.vertx.core.http.HttpVersion;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests that a producer can add only whole events, and reserved headers only with update permission. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Tag("long")
final class WholeEventsTest {
    private static final String LAST = "last";

    private final HttpClient http =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Vertx vertx = Vertx.vertx();
    private final HttpClientAgent grpc = vertx.createHttpClient(
            new HttpClientOptions().setProtocolVersion(HttpVersion.HTTP_2).setHttp2ClearTextUpgrade(false));
    private TestServer server;
    private HeadraceClient admin;
    private int streams;

    @BeforeAll
    void start(@TempDir Path directory) throws Exception {
        Path file = directory.resolve("accounts");
        AccountEditor accounts = new AccountEditor(file, 1);
        accounts.add("admin", "admin");
        accounts.grant("admin", "prn::*", Level.READ_UPDATE);
        accounts.add("editor", "editor");
        accounts.grant("editor", "prn::/scope:s/*", Level.READ_UPDATE);
        accounts.add("sensor", "sensor");
        accounts.grant("sensor", "prn::*", Level.APPEND);
        server = TestServer.with(directory.resolve("data"), Map.of("security", "proxy", "accounts", file.toString()));
        admin = connect("admin");
        admin.administration().createScope("s").blockingGet();
    }

    @AfterAll
    void stop() {
        vertx.close().await();
        admin.close();
        server.close();
    }

    /** The other user shares the connection, and its events lie between the random ones. */
    @ParameterizedTest
    @CsvSource({"sensor,RECORDS", "sensor,VALUES", "admin,RECORDS"})
    void keepsEventsOfOthersIntactUnderRandomAppends(String user, StreamFormat format) throws Exception {
        long seed = Long.getLong("headrace.seed", 1);
        Random random = new Random(seed);
        StreamName stream = create(format);
        String token = token(user, stream);
        List<ByteBuffer> expected = new ArrayList<>();
        try (RawConnection connection = new RawConnection()) {
            UUID other = connection.setUp(segment(stream), token("admin", stream));
            for (int round = 1; round <= 80; round++) {
                byte[] bytes = randomAppend(random);
                List<ByteBuffer> values = parse(bytes, format, user.equals("admin"));
                WireCommand reply = connection.addInRandomWay(segment(stream), token, bytes, random);
                if (values == null) {
                    assertRejected(reply);
                } else {
                    assertThat(reply)
                            .as("seed %d, round %d", seed, round)
                            .isInstanceOfAny(AppendReply.DataAppended.class, SegmentReply.SegmentsMerged.class);
                    expected.addAll(values);
                }
                byte[] own = ("other-" + round).getBytes(UTF_8);
                assertThat(connection.call(append(other, round, event(own))))
                        .isInstanceOf(AppendReply.DataAppended.class);
                expected.add(ByteBuffer.wrap(own));
            }
        }
        assertThat(readAll(stream)).as("seed %d", seed).isEqualTo(expected);
    }

    @Test
    void acknowledgesEarlierAppendsAndDropsLaterOnes() throws Exception {
        StreamName stream = create(StreamFormat.RECORDS);
        for (String user : List.of("admin", "sensor")) {
            try (RawConnection connection = new RawConnection()) {
                UUID writer = connection.setUp(segment(stream), token(user, stream));
                assertThat(connection.call(
                                append(writer, 1, event(new byte[1])),
                                append(writer, 2, new byte[3]),
                                append(writer, 3, event(new byte[2]))))
                        .isInstanceOf(AppendReply.DataAppended.class);
                assertRejected(connection.call());
            }
        }
        assertThat(readAll(stream)).containsExactly(ByteBuffer.allocate(1), ByteBuffer.allocate(1));
    }

    @Test
    void rejectsPartialEventsInTransactionsAndIndirectMerges() throws Exception {
        StreamName stream = create(StreamFormat.RECORDS);
        String segment = segment(stream);
        String token = token("admin", stream);
        UUID transaction =
                admin.writer(stream, Serializers.utf8()).begin().blockingGet().id();
        String pending = SegmentName.transactionSegment(segment, transaction);
        try (RawConnection connection = new RawConnection()) {
            assertRejected(connection.call(append(connection.setUp(pending, token), 1, new byte[3])));
            String partial = connection.createTransient(segment, token);
            connection.call(append(connection.setUp(partial, token), 1, new byte[3]));
            for (String target : List.of(segment, pending, connection.createTransient(segment, token))) {
                assertRejected(connection.call(new SegmentRequest.MergeSegments(1, target, partial, token, List.of())));
            }
            assertRejected(connection.call(new SegmentRequest.TruncateSegment(1, segment, 1, token)));
        }
        assertThat(readAll(stream)).isEmpty();
    }

    @Test
    void storesRawBytesInOrderInStreamOfValues() throws Exception {
        StreamName stream = create(StreamFormat.VALUES);
        byte[] value = event(new byte[1]);
        try (RawConnection connection = new RawConnection()) {
            UUID writer = connection.setUp(segment(stream), token("admin", stream));
            WireCommand reply = connection.call(
                    append(writer, 1, Arrays.copyOf(event(value), EventFrames.HEADER_BYTES)), append(writer, 2, value));
            assertThat(List.of(reply, connection.call())).hasOnlyElementsOfType(AppendReply.DataAppended.class);
        }
        assertThat(readAll(stream)).containsExactly(ByteBuffer.wrap(value));
    }

    @ParameterizedTest
    @CsvSource({"10", "8388590"})
    void rejectsReservedHeaderFromJavaClientWithoutUpdatePermission(int size) {
        StreamName stream = create(StreamFormat.RECORDS);
        StreamRecord<byte[]> record = StreamRecord.of(new byte[size]).withKey("k");
        StreamRecord<byte[]> replayed = record.withHeader(Header.of(DeadLetter.REPLAY_HEADER, stream + " s/g"));
        try (HeadraceClient sensor = connect("sensor")) {
            assertThatThrownBy(() -> sensor.writer(stream, Serializers.bytes())
                            .write(replayed)
                            .blockingGet())
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("READ_UPDATE");
            sensor.writer(stream, Serializers.bytes()).write(record).blockingGet();
        }
        admin.writer(stream, Serializers.bytes()).write(replayed).blockingGet();
        assertThat(readAll(stream)).extracting(ByteBuffer::remaining).containsExactly(size, size);
    }

    @Test
    void rejectsReservedHeaderAtGatewayWithoutUpdatePermission() throws Exception {
        StreamName stream = create(StreamFormat.RECORDS);
        String grants = "{\"subject\":\"ann\",\"grants\":[{\"stream\":\"" + stream + "\",\"allow\":[\"write\"]}]}";
        String ticket = new JsonObject(
                        post(login("admin"), "/v1/tickets", "json", grants).body())
                .getString("ticket");
        JsonObject plain = JsonObject.of("text", "x");
        JsonObject reserved =
                plain.copy().put("headers", JsonArray.of(JsonObject.of("name", DeadLetter.HEADER_PREFIX + "origin")));
        String path = "/v1/scopes/s/streams/" + stream.name() + "/events?envelope=json";
        for (String caller : List.of("Bearer " + ticket, login("sensor"))) {
            HttpResponse<String> response = post(caller, path, "x-ndjson", plain + "\n" + reserved);
            assertThat(response.statusCode()).isEqualTo(403);
            assertThat(response.body()).contains("READ_UPDATE");
            assertThat(post(caller, path + "&producer=_p&sequence=1", "json", reserved.encode())
                            .statusCode())
                    .isEqualTo(403);
        }
        try (TestWebSocketPeer peer = new TestWebSocketPeer(
                true, TestWebSocketPeer.JSON, URI.create("ws://" + server.http().getAuthority() + "/v1/socket"))) {
            peer.send(TestWebSocketPeer.message("authenticate", "a").put("token", ticket))
                    .next();
            JsonObject publish = TestWebSocketPeer.message("publish", "p").put("stream", stream.toString());
            for (JsonObject fields : List.of(reserved, JsonObject.of("events", JsonArray.of(plain, reserved)))) {
                assertThat(peer.send(publish.copy().mergeIn(fields)).next()).contains("403", "READ_UPDATE");
            }
            assertThat(peer.send(publish.mergeIn(plain)).next()).contains("published");
        }
        assertThat(post(login("admin"), path, "json", reserved.encode()).statusCode())
                .isEqualTo(201);
        assertThat(readAll(stream)).hasSize(2);
    }

    @Test
    void limitsEventSizeWithoutUpdatePermission() throws Exception {
        int limit = 16 << 20;
        StreamName stream = create(StreamFormat.VALUES);
        try (HeadraceClient sensor = connect("sensor")) {
            assertThatThrownBy(() -> sensor.writer(stream, Serializers.bytes())
                            .write(new byte[limit + 1])
                            .blockingGet())
                    .isInstanceOf(RejectedException.class)
                    .hasMessageContaining("16 MiB");
            sensor.writer(stream, Serializers.bytes()).write(new byte[limit]).blockingGet();
        }
        String token = token("sensor", stream);
        try (RawConnection connection = new RawConnection()) {
            UUID writer = connection.setUp(segment(stream), token);
            ByteBuf data = Unpooled.wrappedBuffer(event(new byte[limit + 1]));
            ByteBuf block = RawConnection.encode(new WireCommand.PartialEvent(data.readSlice(limit / 2)));
            assertRejected(connection.call(
                    new AppendCommand.AppendBlock(writer, block),
                    new AppendCommand.AppendBlockEnd(writer, 0, data, 1, 1, 1)));

            String staging = connection.createTransient(segment(stream), token);
            assertRejected(connection.call(append(connection.setUp(staging, token), 1, new byte[1])));
        }
        admin.writer(stream, Serializers.bytes()).write(new byte[limit + 1]).blockingGet();
        assertThat(readAll(stream)).extracting(ByteBuffer::remaining).containsExactly(limit, limit + 1);
    }

    @Test
    void acceptsPartialEventsOnlyFromAdministratorWhileMirrored() throws Exception {
        UUID mirror = UUID.randomUUID();
        StreamName stream = new StreamName("s", "mirrored");
        String segment = segment(stream);
        StreamConfig records = StreamConfig.parseFrom(callController(
                "admin",
                "getStreamConfiguration",
                info(create(StreamFormat.RECORDS)).toByteArray()));
        MirrorStep.Builder step =
                MirrorStep.newBuilder().setStreamInfo(info(stream)).setMirror(mirror.toString());
        step.setBegin(MirrorBegin.newBuilder()
                .setConfiguration(records.toBuilder().setStreamInfo(info(stream)))
                .addHistory(MirrorEpoch.newBuilder()
                        .addSegments(SegmentRange.newBuilder().setMaxKey(1))));
        callController("admin", "mirrorStream", step.build().toByteArray());
        var claim = List.of(new SegmentRequest.AttributeUpdate(mirror, 1, 1, 0));
        try (RawConnection connection = new RawConnection()) {
            // The two halves of an empty event.
            byte[] half = new byte[EventFrames.HEADER_BYTES / 2];
            for (String user : List.of("sensor", "editor", "admin")) {
                String token = token(user, stream);
                String staging = connection.createTransient(segment, token);
                connection.call(new AppendCommand.ConditionalBlockEnd(
                        connection.setUp(staging, token), 1, 0, Unpooled.wrappedBuffer(half), 1));
                WireCommand merged =
                        connection.call(new SegmentRequest.MergeSegments(1, segment, staging, token, claim));
                connection.call(new AppendCommand.SetupAppend(1, mirror, segment, token));
                WireCommand appended = connection.call(append(mirror, 2, half));
                if (user.equals("admin")) {
                    assertThat(merged).isInstanceOf(SegmentReply.SegmentsMerged.class);
                    assertThat(appended).isInstanceOf(AppendReply.DataAppended.class);
                } else {
                    assertRejected(merged);
                    assertRejected(appended);
                }
            }
            callController(
                    "admin",
                    "mirrorStream",
                    step.setRelease(step.getRelease()).build().toByteArray());
            assertRejected(connection.call(append(mirror, 3, half)));
        }
        assertThat(readAll(stream)).containsExactly(ByteBuffer.allocate(0));
    }

    private static byte[] randomAppend(Random random) {
        ByteBuf out = Unpooled.buffer();
        int last = 0;
        for (int left = 1 + random.nextInt(3); left > 0; left--) {
            byte[] value = new byte[random.nextInt(40)];
            random.nextBytes(value);
            String header = random.nextInt(6) == 0 ? DeadLetter.REPLAY_HEADER : "source";
            last = out.writerIndex();
            EventFrames.write(
                    out,
                    value,
                    new RecordTrailer(false, 1, ByteBuffer.wrap(value), List.of(new RecordTrailer.Header(header, null)))
                            .encode());
        }
        switch (random.nextInt(8)) {
            case 0 -> out.writerIndex(random.nextInt(out.writerIndex()));
            case 1 -> out.readerIndex(random.nextInt(out.writerIndex()));
            case 2 -> out.setLong(last, out.getLong(last) + random.nextInt(-20, 40));
            case 3 -> out.setByte(last + random.nextInt(EventFrames.HEADER_BYTES), random.nextInt());
            case 4 -> out.writeZero(random.nextInt(10));
            default -> {}
        }
        return ByteBufUtil.getBytes(out);
    }

    /** Returns the values that a reader would find, or null if the bytes must be rejected. */
    private static List<ByteBuffer> parse(byte[] bytes, StreamFormat format, boolean mayUpdate) {
        List<ByteBuffer> values = new ArrayList<>();
        for (ByteBuf in = Unpooled.wrappedBuffer(bytes); in.isReadable(); ) {
            long length = in.isReadable(Long.BYTES) ? in.readLong() : -1;
            if (length < 0 || length > in.readableBytes()) {
                return null;
            }
            ByteBuffer payload = in.readSlice((int) length).nioBuffer();
            RecordTrailer.Decoded record = format == StreamFormat.RECORDS ? RecordTrailer.decode(payload) : null;
            if (record != null
                    && !mayUpdate
                    && record.trailer().headers().get(0).name().equals(DeadLetter.REPLAY_HEADER)) {
                return null;
            }
            values.add(record == null ? payload : record.value());
        }
        return values;
    }

    private static void assertRejected(WireCommand reply) {
        assertThat(reply)
                .isInstanceOfSatisfying(
                        AuthTokenCheckFailed.class,
                        failed -> assertThat(failed.serverStackTrace()).startsWith("write rejected: segment s/"));
    }

    private static byte[] event(byte[] value) {
        return ByteBuffer.allocate(EventFrames.HEADER_BYTES + value.length)
                .putLong(value.length)
                .put(value)
                .array();
    }

    private static WireCommand append(UUID writer, long number, byte[] bytes) {
        return new AppendCommand.AppendBlockEnd(writer, 0, Unpooled.wrappedBuffer(bytes), 1, number, 1);
    }

    private static String segment(StreamName stream) {
        return stream + "/0.#epoch.0";
    }

    private static String login(String user) {
        return Credentials.password(user, user).authorization();
    }

    private HeadraceClient connect(String user) {
        return HeadraceClient.connect(ClientOptions.of(server.controller())
                .withLoops(1)
                .withDeadline(HANG_LIMIT)
                .withCredentials(Credentials.password(user, user)));
    }

    private StreamName create(StreamFormat format) {
        StreamName stream = new StreamName("s", "t" + streams++);
        admin.administration()
                .createStream(stream, StreamConfiguration.fixed(1).withFormat(format))
                .blockingGet();
        return stream;
    }

    private List<ByteBuffer> readAll(StreamName stream) {
        admin.writer(stream, Serializers.utf8()).write(LAST).blockingGet();
        return admin.reader(stream, Serializers.bytes())
                .events()
                .map(event -> ByteBuffer.wrap(event.value()))
                .takeWhile(value -> !value.equals(UTF_8.encode(LAST)))
                .toList()
                .blockingGet();
    }

    private HttpResponse<String> post(String caller, String path, String type, String body) throws Exception {
        return http.send(
                HttpRequest.newBuilder(server.http().resolve(path))
                        .timeout(HANG_LIMIT)
                        .header("Authorization", caller)
                        .header("Content-Type", "application/" + type)
                        .POST(HttpRequest.BodyPublishers.ofString(body))
                        .build(),
                HttpResponse.BodyHandlers.ofString());
    }

    private String token(String user, StreamName stream) throws IOException {
        return DelegationToken.parseFrom(
                        callController(user, "getDelegationToken", info(stream).toByteArray()))
                .getDelegationToken();
    }

    private static StreamInfo info(StreamName stream) {
        return StreamInfo.newBuilder()
                .setScope(stream.scope())
                .setStream(stream.name())
                .setAccessOperation(StreamInfo.AccessOperation.READ_WRITE)
                .build();
    }

    private byte[] callController(String user, String method, byte[] message) {
        Buffer response = grpc.request(
                        HttpMethod.POST,
                        server.controller().getPort(),
                        server.controller().getHost(),
                        "/io.pravega.controller.stream.api.grpc.v1.ControllerService/" + method)
                .compose(request -> request.putHeader("content-type", "application/grpc")
                        .putHeader("authorization", login(user))
                        .send(Buffer.buffer(new byte[1])
                                .appendInt(message.length)
                                .appendBytes(message))
                        .compose(HttpClientResponse::body))
                .await();
        return response.getBytes(1 + Integer.BYTES, response.length());
    }

    /** A blocking connection to the segment store. */
    private final class RawConnection implements AutoCloseable {
        private final Socket socket = new Socket(InetAddress.getLoopbackAddress(), server.storePort());
        private final DataInputStream in = new DataInputStream(socket.getInputStream());

        RawConnection() throws IOException {
            socket.setSoTimeout(HANG_MILLIS);
            socket.setTcpNoDelay(true);
        }

        /** Sends the commands together, and returns the next reply. */
        WireCommand call(WireCommand... commands) throws IOException {
            socket.getOutputStream().write(ByteBufUtil.getBytes(encode(commands)));
            WireCommand reply = WireDecoder.decode(in.readInt(), Unpooled.wrappedBuffer(in.readNBytes(in.readInt())));
            return reply instanceof WireCommand.KeepAlive ? call() : reply;
        }

        private static ByteBuf encode(WireCommand... commands) {
            ByteBuf out = Unpooled.buffer();
            Arrays.stream(commands).forEach(command -> WireEncoder.encode(command, out));
            return out;
        }

        UUID setUp(String segment, String token) throws IOException {
            UUID writer = UUID.randomUUID();
            assertThat(call(new AppendCommand.SetupAppend(1, writer, segment, token)))
                    .isInstanceOf(AppendReply.AppendSetup.class);
            return writer;
        }

        String createTransient(String parent, String token) throws IOException {
            return ((SegmentReply.SegmentCreated)
                            call(new SegmentRequest.CreateTransientSegment(1, UUID.randomUUID(), parent, token)))
                    .segment();
        }

        WireCommand addInRandomWay(String segment, String token, byte[] bytes, Random random) throws IOException {
            UUID writer = setUp(segment, token);
            ByteBuf data = Unpooled.wrappedBuffer(bytes);
            return switch (random.nextInt(5)) {
                case 0 -> call(append(writer, 1, bytes));
                case 1 -> call(new AppendCommand.ConditionalBlockEnd(writer, 1, -1, data, 1));
                case 2 -> {
                    ByteBuf whole = data.readSlice(random.nextInt(bytes.length + 1));
                    ByteBuf partial = encode(
                            new WireCommand.PartialEvent(data.readSlice(random.nextInt(data.readableBytes() + 1))));
                    yield call(
                            new AppendCommand.AppendBlock(writer, Unpooled.copiedBuffer(whole, partial)),
                            new AppendCommand.AppendBlockEnd(writer, whole.readableBytes(), data, 1, 1, 1));
                }
                default -> stageAndMerge(segment, token, data, random);
            };
        }

        /** Each piece has its own writer, and follows an append that fails its condition. */
        private WireCommand stageAndMerge(String segment, String token, ByteBuf data, Random random)
                throws IOException {
            String staging = createTransient(segment, token);
            while (data.isReadable()) {
                UUID writer = setUp(staging, token);
                int offset = data.readerIndex();
                ByteBuf piece = data.readSlice(1 + random.nextInt(data.readableBytes()));
                call(new AppendCommand.ConditionalBlockEnd(writer, 1, offset + 1, piece, 1));
                assertThat(call(new AppendCommand.ConditionalBlockEnd(writer, 2, offset, piece, 1)))
                        .isInstanceOf(AppendReply.DataAppended.class);
            }
            return call(new SegmentRequest.MergeSegments(1, segment, staging, token, List.of()));
        }

        @Override
        public void close() throws IOException {
            socket.close();
        }
    }
}
