/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClientOptions;
import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.EventStore;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.LostPositionException;
import io.headrace.client.Position;
import io.headrace.client.PositionConflictException;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoopGroup;
import io.headrace.client.internal.read.KeySegmentFilter;
import io.headrace.client.internal.read.StreamSubscription;
import io.headrace.codecs.record.RecordTrailer;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.formats.StreamCursor;
import io.headrace.server.DirectoryTrees;
import io.headrace.server.TestServer;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import io.vertx.core.json.JsonObject;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.net.http.WebSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the positions that applications keep across a restore or rebuild. All events have the same size, so offsets recur. */
@Tag("long")
final class RecoveredPositionTest extends CommandTest {
    private static final HttpClient HTTP =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();

    private final StreamName account = new StreamName(scope, "account");
    private final Path archive = data.resolve(scope);
    private final List<WebSocket> sockets = new ArrayList<>();
    private TestServer target = server;
    private HeadraceClient client = connect(server);

    /** The end of a stream, in each form that an application can save. */
    private record Saved(String cursor, byte[] cut, String cutText, byte[] position) {
        List<ReadFrom> starts() {
            return List.of(
                    ReadFrom.cut(StreamCut.fromBytes(cut)),
                    ReadFrom.cut(StreamCut.parse(cutText)),
                    ReadFrom.position(Position.fromBytes(position)));
        }
    }

    @AfterEach
    void disconnect() {
        sockets.forEach(WebSocket::abort);
        client.close();
    }

    @Test
    @Tag("smoke")
    void rejectsOnlyPositionsBeyondRestoredData() throws Exception {
        createStream("account", 1, "+100");
        Saved kept = save(account);
        backUp();
        EventWriter<String> writer = client.writer(account, Serializers.utf8());
        StreamCut written = writeAt(writer, StreamCut.fromBytes(kept.cut), "+500");
        Saved lost = save(account);
        assertThat(append(account, lost.cursor, "+700").statusCode()).isEqualTo(201);

        restore();
        assertThat(append(account, kept.cursor, "-100").statusCode()).isEqualTo(201);

        assertThatThrownBy(() -> writeAt(writer, written, "-600")).isInstanceOf(PositionConflictException.class);
        assertRejected(account, lost);
        assertContinues(account, kept, "-100");
        assertContinues(account, save(account));

        // Neither a cut without a history nor the positions that derive from it are rejected.
        StreamCut handmade = new StreamCut(account, written.offsets());
        String next =
                json(get(account, "from=" + encode("cut:" + handmade.toText()))).getString("next");
        assertThat(subscribe(account, "cut:" + handmade.toText()).take().getString("position"))
                .isEqualTo(next);
        assertThat(append(account, next, "-200").statusCode()).isEqualTo(201);
        assertThat(read(account, ReadFrom.cut(handmade))).containsExactly("-200");
    }

    @Test
    void returnsUsablePositionsToWriterThatOutlivesRestore() throws Exception {
        createStream("account", 1);
        EventWriter<String> writer = client.writer(account, Serializers.utf8());
        StreamCut kept = writer.writeFirst(List.of(StreamRecord.of("+100"))).blockingGet();
        backUp();
        StreamCut lost = writeAt(writer, kept, "+500");
        restore();

        StreamCut next = writeAt(writer, kept, "-100");
        assertThat(read(account, ReadFrom.cut(next))).isEmpty();
        assertThatThrownBy(() -> writeAt(writer, lost, "-600"))
                .isInstanceOfSatisfying(
                        PositionConflictException.class, conflict -> writeAt(writer, conflict.actual(), "-200"));
        assertThat(read(account, ReadFrom.cut(next))).containsExactly("-200");
    }

    /** After the restore, a value that looks like a record is at the offset of a boundary that the gateway has verified. */
    @Test
    void forgetsEventBoundariesOfLostData() throws Exception {
        ok("scope create " + scope);
        ok("stream create " + account);
        backUp();
        EventStore<byte[]> store = client.eventStore(Serializers.bytes());
        StreamRecord<byte[]> ann = StreamRecord.of(new byte[1]).withKey("ann");
        long boundary = store.append(account, List.of(ann, ann))
                .blockingGet()
                .get(1)
                .pointer()
                .orElseThrow()
                .offset();
        assertThat(readKeyAt(boundary)).isEqualTo(200);
        restore();

        long start =
                client.administration().tail(account).blockingGet().offsets().get(0L);
        byte[] trailer = new RecordTrailer(false, 0, ann.keyBytes().orElseThrow(), List.of()).encode();
        ByteBuf value = Unpooled.buffer().writeZero((int) (boundary - start - EventFrames.HEADER_BYTES));
        EventFrames.write(value, new byte[1], trailer);
        // The remaining bytes of the outer record also form an event.
        value.writeLong(trailer.length);
        store.append(account, StreamRecord.of(ByteBufUtil.getBytes(value)).withKey("bob"))
                .blockingGet();

        assertThat(readKeyAt(boundary)).isEqualTo(400);
    }

    private int readKeyAt(long offset) throws Exception {
        StreamCut cut = new StreamCut(account, Map.of(0L, offset))
                .withHistory(client.administration().tail(account).blockingGet().history());
        return get(account, "key=ann&from=" + StreamCursor.of(cut)).statusCode();
    }

    @Test
    void checksTruncationsAndGroups() throws Exception {
        createStream("account", 1, "+100");
        String group = scope + "/readers";
        ok("reader-group create " + group + " " + account);
        Saved kept = save(account);
        backUp();
        write(account, "+500");
        Saved lost = save(account);
        restore();
        write(account, "-100");

        assertThat(fails("reader-group reset " + group + " --to " + lost.cursor))
                .contains("was restored");
        StreamCut cut = StreamCut.fromBytes(lost.cut);
        var groups = client.readerGroups(scope);
        var atLost = groups.group("readers").configuration().blockingGet().from(Map.of(account, cut));
        assertThat(List.of(
                        client.administration().truncate(cut),
                        groups.group("readers").reset(atLost),
                        groups.group("readers").release(List.of(cut)),
                        groups.create("other", atLost).ignoreElement()))
                .allSatisfy(call -> assertThatThrownBy(call::blockingAwait).isInstanceOf(LostPositionException.class));
        // An existing group ignores the start cuts.
        groups.create("readers", atLost).blockingGet();

        ok("reader-group reset " + group + " --to latest");
        String reported = json(send(request("/v1/scopes/" + scope + "/readergroups/readers/lag")))
                .getJsonObject("committedPositions")
                .getString(account.toString());
        assertThat(groups.group("readers")
                        .streamCuts()
                        .blockingGet()
                        .get(account.toString())
                        .history())
                .isEqualTo(client.administration().tail(account).blockingGet().history());
        assertThat(append(account, reported, "-200").statusCode()).isEqualTo(201);
        client.administration().truncate(StreamCut.fromBytes(kept.cut)).blockingAwait();
        assertThat(read(account, ReadFrom.earliest())).containsExactly("-100", "-200");
    }

    @Test
    void followsPositionsThroughScalingAndFurtherRestores() throws Exception {
        createStream("account", 1, "+100");
        Saved beforeScaling = save(account);
        scale(0);
        write(account, "+200");
        backUp();
        scale((1L << 32) + 1);
        write(account, "+500");
        Saved inLostSegment = save(account);

        restore();
        scale((1L << 32) + 1);
        write(account, "-100");
        Saved inSibling = save(account);
        assertRejected(account, inLostSegment);
        assertContinues(account, beforeScaling, "+200", "-100");

        restore();
        scale((1L << 32) + 1);
        write(account, "-200");
        Saved inParent = save(account);
        backUp();
        restore();
        write(account, "-300");
        assertRejected(account, inLostSegment);
        assertRejected(account, inSibling);
        assertContinues(account, inParent, "-300");
        assertContinues(account, beforeScaling, "+200", "-200", "-300");
    }

    @Test
    void keepsHistoriesInMigration() throws Exception {
        createStream("account", 1, "+100");
        StreamName newer = StreamName.of(scope + "/newer");
        Saved kept = save(account);
        backUp();
        write(account, "+500");
        Saved lost = save(account);
        createStream("newer", 1, "+500");
        Saved inLostStream = save(newer);
        restore();
        write(account, "-100");
        Saved restored = save(account);

        try (TestServer other = TestServer.in(data.resolve("other"))) {
            ok("mirror release --quiet 1ms --from " + server.controller() + " --to " + other.controller() + " "
                    + scope);
            use(other);
            assertThat(save(account).cursor).isEqualTo(restored.cursor);
            assertRejected(account, lost);
            assertContinues(account, kept, "-100");
            assertContinues(account, restored);

            createStream("newer", 1, "-100");
            assertRejected(newer, inLostStream);
            assertContinues(newer, save(newer));
        }
    }

    @Test
    void movesRunningReadersToNewHistoryWhenSourceIsLost() throws Exception {
        createStream("account", 1, "+100");
        Saved kept = save(account);
        backUp();
        write(account, "+500");
        Saved lost = save(account);
        ok("scope delete --recursive " + scope);
        ok("mirror" + fromArchive());
        TestSubscriber<Event<String>> valid = reader(account).events().test();
        AtomicInteger segments = new AtomicInteger();
        TestSubscriber<Event<String>> ahead = reader(account)
                .with(ReaderOptions.defaults().withSegmentListener(segments::set))
                .from(lost.starts().get(0))
                .events()
                .take(1)
                .test();
        BlockingQueue<JsonObject> subscriber = subscribe(account, kept.cursor);
        await(subscriber, "caughtUp");
        eventually(() -> valid.values().size() == 1 && segments.get() == 1);

        ok("mirror release --source-lost" + fromArchive());
        write(account, "-100");
        write(account, "-200");

        awaitLoss(ahead).assertNoValues();
        eventually(() -> valid.values().size() == 3);
        assertThat(read(account, ReadFrom.position(valid.values().get(1).position())))
                .containsExactly("-200");
        // A subscriber advances the offsets of the last position that it has received, and keeps its check.
        assertThat(await(subscriber, "position").getString("position")).endsWith(checkOf(save(account).cursor));
        assertThat(await(subscriber, "events")
                        .getJsonArray("events")
                        .getJsonObject(0)
                        .getString("text"))
                .isEqualTo("-100");
    }

    @Test
    void checksReaderThatResumesAfterPause() throws Exception {
        createStream("account", 1, "+100");
        backUp();
        write(account, "+500");
        AtomicReference<Instant> now = new AtomicReference<>(Instant.now());
        ClientLoopGroup loops = ClientLoopGroup.start(1, now::get);
        try {
            AtomicInteger segments = new AtomicInteger();
            TestSubscriber<Event<String>> paused = new TestSubscriber<>(0);
            StreamSubscription.subscribe(
                    LoopResources.createAll(loops, ClientOptions.of(server.controller()))
                            .get(0),
                    account,
                    Serializers.utf8(),
                    ReaderOptions.defaults().withSegmentListener(segments::set),
                    ReadFrom.latest(),
                    null,
                    KeySegmentFilter.NONE,
                    paused);
            eventually(() -> segments.get() == 1);
            restore();
            write(account, "-100");
            write(account, "-200");
            ok("stream seal " + account);

            now.set(Instant.now().plus(Duration.ofMinutes(1)));
            paused.request(1);
            awaitLoss(paused).assertNoValues();
        } finally {
            loops.close().await();
        }
    }

    @Test
    void rejectsOnlyPositionsBeyondRebuiltData() throws Exception {
        Path storage = data.resolve("storage");
        Path directory = data.resolve("rebuilt");
        try (TestServer rebuilt =
                TestServer.with(directory, Map.of("tier2", storage.toUri().toString()))) {
            use(rebuilt);
            createStream("account", 1, "+100");
            StreamName intact = StreamName.of(createStream("intact", 1, "+100"));
            Saved kept = save(account);
            rebuilt.pause();
            Path flushed = DirectoryTrees.copy(storage, data.resolve("flushed"));
            rebuilt.resume();

            EventWriter<String> writer = client.writer(account, Serializers.utf8());
            StreamCut written = writeAt(writer, StreamCut.fromBytes(kept.cut), "+500");
            Saved lost = save(account);
            StreamName newer = StreamName.of(createStream("newer", 1, "+500"));
            Saved inLostStream = save(newer);
            TestSubscriber<Event<String>> ahead = reader(account).events().test();
            TestSubscriber<Event<String>> valid = reader(intact).events().test();
            eventually(() -> ahead.values().size() == 2 && valid.values().size() == 1);

            rebuilt.pause();
            DirectoryTrees.delete(directory);
            DirectoryTrees.restore(flushed, storage);
            ok("rebuild --apply --tier2 " + storage.toUri() + " --data " + directory);
            rebuilt.resume();
            assertThat(append(account, kept.cursor, "-100").statusCode()).isEqualTo(201);
            createStream("newer", 1, "-100");
            write(intact, "+200");

            assertThatThrownBy(() -> writeAt(writer, written, "-600")).isInstanceOf(PositionConflictException.class);
            assertRejected(account, lost);
            assertRejected(newer, inLostStream);
            assertContinues(account, kept, "-100");
            awaitLoss(ahead).assertValueCount(2);
            eventually(() -> valid.values().size() == 2);
            assertThat(read(intact, ReadFrom.position(valid.values().get(1).position())))
                    .isEmpty();
        }
    }

    /** Asserts that every protocol rejects a position, which must have the offsets of the stream's tail. */
    private void assertRejected(StreamName stream, Saved lost) throws Exception {
        HttpResponse<String> conflict = append(stream, lost.cursor, "-600");
        assertThat(conflict.statusCode()).as(conflict.body()).isEqualTo(409);
        for (String from : List.of(lost.cursor, "cut:" + lost.cutText)) {
            HttpResponse<String> page = get(stream, "from=" + encode(from));
            assertThat(page.statusCode()).as(page.body()).isEqualTo(410);
            assertThat(page.body()).contains(stream + " was restored or rebuilt", "earliest");
        }
        assertThat(subscribe(stream, lost.cursor).take().getInteger("status")).isEqualTo(410);
        assertThat(send(request(eventsOf(stream))
                                .header("Accept", "text/event-stream")
                                .header("Last-Event-ID", lost.cursor))
                        .statusCode())
                .isEqualTo(410);
        for (ReadFrom from : lost.starts()) {
            assertThatThrownBy(() -> read(stream, from)).isInstanceOf(LostPositionException.class);
        }
        EventReader<String> bounded = reader(stream).until(StreamCut.fromBytes(lost.cut));
        assertThatThrownBy(bounded.ranges().toList()::blockingGet).isInstanceOf(LostPositionException.class);
    }

    /** Asserts that every protocol continues after a position, and returns positions of the current history. */
    private void assertContinues(StreamName stream, Saved saved, String... events) throws Exception {
        for (ReadFrom from : saved.starts()) {
            assertThat(read(stream, from)).containsExactly(events);
        }
        JsonObject page = json(get(stream, "from=" + saved.cursor));
        assertThat(page.getJsonArray("events"))
                .extracting(event -> ((JsonObject) event).getString("text"))
                .containsExactly(events);
        String tail = json(get(stream, "from=latest")).getString("next");
        assertThat(page.getString("next")).isEqualTo(tail);
        assertThat(json(get(stream, "from=last:1")).getString("next")).isEqualTo(tail);
        assertThat(await(subscribe(stream, saved.cursor), "caughtUp").getString("position"))
                .isEqualTo(tail);
    }

    private static TestSubscriber<Event<String>> awaitLoss(TestSubscriber<Event<String>> reader) {
        return reader.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(LostPositionException.class);
    }

    private Saved save(StreamName stream) throws Exception {
        StreamCut tail = client.administration().tail(stream).blockingGet();
        return new Saved(
                json(get(stream, "from=latest")).getString("next"),
                tail.toBytes(),
                tail.toText(),
                reader(stream).until(tail).events().blockingLast().position().toBytes());
    }

    private static String checkOf(String cursor) {
        return cursor.substring(cursor.lastIndexOf('.'));
    }

    private void backUp() {
        ok("mirror --from " + server.controller() + " --to " + archive.toUri() + " " + scope);
    }

    private void restore() {
        ok("scope delete --recursive " + scope);
        ok("mirror release --quiet 1ms" + fromArchive());
    }

    private String fromArchive() {
        return " --from " + archive.toUri() + " --to " + server.controller() + " " + scope;
    }

    private void use(TestServer other) {
        client.close();
        client = connect(other);
        target = other;
        environment.put("HEADRACE_CONTROLLER", other.controller().getAuthority());
    }

    private static HeadraceClient connect(TestServer to) {
        return HeadraceClient.connect(
                ClientOptions.of(to.controller()).withLoops(1).withDeadline(Duration.ofSeconds(HANG_SECONDS)));
    }

    private void scale(long segment) {
        client.administration()
                .scale(account, Set.of(segment), List.of(new KeyRange(0, 1)))
                .blockingAwait();
    }

    private void write(StreamName stream, String event) {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.write(event).ignoreElement().andThen(writer.close()).blockingAwait();
    }

    private static StreamCut writeAt(EventWriter<String> writer, StreamCut expected, String event) {
        return writer.writeAt(expected, List.of(StreamRecord.of(event))).blockingGet();
    }

    private EventReader<String> reader(StreamName stream) {
        return client.reader(stream, Serializers.utf8());
    }

    private List<String> read(StreamName stream, ReadFrom from) {
        return reader(stream)
                .from(from)
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    private HttpResponse<String> append(StreamName stream, String expected, String event) throws Exception {
        return send(
                request(eventsOf(stream) + "?expected=" + expected).POST(HttpRequest.BodyPublishers.ofString(event)));
    }

    private HttpResponse<String> get(StreamName stream, String query) throws Exception {
        return send(request(eventsOf(stream) + "?" + query));
    }

    private static String eventsOf(StreamName stream) {
        return "/v1/scopes/" + stream.scope() + "/streams/" + stream.name() + "/events";
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(target.http().resolve(path));
    }

    private static HttpResponse<String> send(HttpRequest.Builder request) throws IOException, InterruptedException {
        return HTTP.send(request.build(), HttpResponse.BodyHandlers.ofString());
    }

    private static JsonObject json(HttpResponse<String> response) {
        assertThat(response.statusCode()).as(response.body()).isEqualTo(200);
        return new JsonObject(response.body());
    }

    private static String encode(String parameter) {
        return URLEncoder.encode(parameter, StandardCharsets.UTF_8);
    }

    private BlockingQueue<JsonObject> subscribe(StreamName stream, String from) {
        BlockingQueue<JsonObject> messages = new LinkedBlockingQueue<>();
        StringBuilder text = new StringBuilder();
        WebSocket socket = HTTP.newWebSocketBuilder()
                .buildAsync(
                        URI.create("ws://" + target.http().getAuthority() + "/v1/socket"), new WebSocket.Listener() {
                            @Override
                            public @Nullable CompletionStage<?> onText(
                                    WebSocket peer, CharSequence part, boolean isLast) {
                                text.append(part);
                                if (isLast) {
                                    messages.add(new JsonObject(text.toString()));
                                    text.setLength(0);
                                }
                                peer.request(1);
                                return null;
                            }
                        })
                .join();
        sockets.add(socket);
        JsonObject request = JsonObject.of(
                "op",
                "subscribe",
                "id",
                "s",
                "stream",
                stream.toString(),
                "from",
                from,
                "permits",
                100,
                "caughtUp",
                true);
        socket.sendText(request.encode(), true).join();
        return messages;
    }

    private static JsonObject await(BlockingQueue<JsonObject> messages, String op) throws InterruptedException {
        JsonObject message;
        do {
            message = messages.take();
            assertThat(message.getString("op")).as(message.encode()).isNotEqualTo("error");
        } while (!message.getString("op").equals(op));
        return message;
    }
}
