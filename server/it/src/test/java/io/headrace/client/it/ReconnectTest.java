/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Administration;
import io.headrace.client.ByteStreamWriter;
import io.headrace.client.ClientOptions;
import io.headrace.client.ConflictException;
import io.headrace.client.Event;
import io.headrace.client.EventStore;
import io.headrace.client.EventWriter;
import io.headrace.client.GroupReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.KeyValueTable;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.Revision;
import io.headrace.client.RevisionedStream;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StateModel;
import io.headrace.client.StateSynchronizer;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableVersion;
import io.headrace.client.Transaction;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.codecs.name.SegmentName;
import io.headrace.server.SubscriberAwaiter;
import io.headrace.server.TestServer;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.observers.TestObserver;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URI;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests recovery from connections that are reset mid-transfer while the server keeps running and retains its state. */
@Tag("long")
final class ReconnectTest {
    private static final String SCOPE = "scope";
    private static final int DISCONNECTS = 12;

    /** Larger than an append block, so that every connection makes progress. */
    private static final int BYTES_BETWEEN_DISCONNECTS = 300_000;

    /** The wire type of the append response. */
    private static final int DATA_APPENDED = 7;

    /** The wire type of a conditional append of several events. */
    private static final int CONDITIONAL_BLOCK_END = 89;

    /** The wire type of the merge response. */
    private static final int SEGMENTS_MERGED = 59;

    // The wire types of the responses to other updates.
    private static final int SEGMENT_ATTRIBUTE_UPDATED = 37;
    private static final int TABLE_ENTRIES_UPDATED = 75;
    private static final int TABLE_KEYS_REMOVED = 77;
    private static final int TABLE_KEY_BAD_VERSION = 82;

    @TempDir
    static Path data;

    private static TestServer server;
    private static DisconnectingProxy proxy;
    private static HeadraceClient client;

    @BeforeAll
    static void start() {
        server = TestServer.advertising(data, DisconnectingProxy.HOST);
        proxy = DisconnectingProxy.start(server.storePort());
        client = HeadraceClient.connect(controller());
        client.administration().createScope(SCOPE).ignoreElement().blockingAwait();
    }

    @AfterAll
    static void stop() throws IOException {
        client.close();
        proxy.close();
        server.close();
    }

    private static URI controller() {
        return URI.create("tcp://127.0.0.1:" + server.controller().getPort());
    }

    @BeforeEach
    void resetProxy() {
        proxy.scheduleDisconnects(0, 1);
        proxy.dropNext();
        proxy.unblock();
    }

    private static StreamName stream(String name, int segments) {
        StreamName stream = new StreamName(SCOPE, name);
        Administration admin = client.administration();
        admin.createStream(stream, StreamConfiguration.fixed(segments).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    @Test
    void storesBytesExactlyOnceInOrder() {
        StreamName stream = stream("bytes", 1);
        byte[] bytes = new byte[12_000_000];
        new Random(1).nextBytes(bytes);
        ByteStreamWriter writer = client.byteWriter(stream);
        proxy.scheduleDisconnects(DISCONNECTS, BYTES_BETWEEN_DISCONNECTS);
        // Mix small buffers that are batched into blocks with buffers larger than a block.
        Flowable<ByteBuffer> pieces = Flowable.generate(() -> 0, (offset, out) -> {
            int length = Math.min(bytes.length - offset, offset % 7 == 0 ? 400_000 : 1 + offset % 20_011);
            if (length == 0) {
                out.onComplete();
            } else {
                out.onNext(ByteBuffer.wrap(bytes, offset, length).slice());
            }
            return offset + length;
        });
        writer.writeAll(pieces).blockingAwait();
        assertThat(proxy.remainingDisconnects()).isZero();
        assertThat(writer.tailOffset().blockingGet()).isEqualTo(bytes.length);
        writer.seal().blockingAwait();

        proxy.scheduleDisconnects(DISCONNECTS, BYTES_BETWEEN_DISCONNECTS);
        byte[] read = client.byteReader(stream)
                .bytes(0)
                .collect(ByteArrayOutputStream::new, (all, buffer) -> {
                    byte[] piece = new byte[buffer.remaining()];
                    buffer.get(piece);
                    all.writeBytes(piece);
                })
                .blockingGet()
                .toByteArray();
        assertThat(proxy.remainingDisconnects()).isZero();
        assertThat(read).isEqualTo(bytes);
    }

    @Test
    void storesAndReadsEventsExactlyOnce() {
        StreamName stream = stream("events", 3);
        int events = 60_000;
        String padding = "x".repeat(150);
        proxy.scheduleDisconnects(DISCONNECTS, BYTES_BETWEEN_DISCONNECTS);
        client.writer(stream, Serializers.utf8())
                .writeAll(
                        Flowable.range(0, events).map(i -> i % 10 + "/" + i + "/" + padding),
                        event -> event.substring(0, 1))
                .blockingAwait();
        assertThat(proxy.remainingDisconnects()).isZero();

        proxy.scheduleDisconnects(DISCONNECTS, BYTES_BETWEEN_DISCONNECTS);
        List<String> read = new ArrayList<>();
        client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .timeout(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingForEach(event -> read.add(event.substring(0, event.lastIndexOf('/'))));
        assertThat(proxy.remainingDisconnects()).isZero();
        ClientTest.assertOrder(read, 10, events);
    }

    /** Without the response, the client has no confirmation that the merge succeeded. */
    @Test
    void storesLargeEventOnceAfterLostResponse() {
        StreamName stream = stream("large", 1);
        proxy.dropNext(SEGMENTS_MERGED);
        client.writer(stream, Serializers.bytes())
                .write("k", new byte[9_000_000])
                .ignoreElement()
                .blockingAwait();
        assertThat(proxy.hasDropped()).isTrue();
        assertThat(client.administration().tail(stream).blockingGet().offsets().values())
                .containsExactly(9_000_008L);
    }

    /** Resending the event to the successors would duplicate it for readers that read it before the deletion. */
    @ParameterizedTest
    @CsvSource({"100, false", "9000000, false", "100, true", "9000000, true"})
    void neverResendsWhenResponseIsLostAndSegmentIsTruncated(int bytes, boolean isExpired) {
        StreamName stream = stream("truncated-" + bytes + "-" + isExpired, 1);
        Administration admin = client.administration();
        proxy.dropNextAndBlock(bytes < 1_000_000 ? DATA_APPENDED : SEGMENTS_MERGED);
        var written = client.writer(stream, Serializers.bytes())
                .write("k", new byte[bytes])
                .test();
        eventually(proxy::hasDropped);
        for (int day = 0; day < (isExpired ? 20 : 1); day++) {
            admin.scale(stream, Set.of(SegmentName.id(day, day)), List.of(new KeyRange(0, 1)))
                    .blockingAwait();
            server.advanceClock(Duration.ofDays(1));
        }
        StreamCut successorStart = new StreamCut(
                stream,
                Map.of(admin.currentSegments(stream).blockingGet().get(0).id(), 0L));
        admin.truncate(successorStart).blockingAwait();
        // A repeated truncation waits for the deletion of expired segments.
        admin.truncate(successorStart).blockingAwait();
        proxy.unblock();

        written.awaitDone(HANG_SECONDS, TimeUnit.SECONDS);
        if (isExpired) {
            written.assertError(failure -> String.valueOf(failure.getMessage()).contains("cannot determine whether"));
        } else {
            written.assertComplete();
        }
        assertThat(admin.tail(stream).blockingGet()).isEqualTo(successorStart);
    }

    /**
     * The disconnects are further apart than the deadline, so the reader would fail if the deadline were not reset
     * after the first.
     */
    @Test
    void reconnectsIdleReaderRepeatedly() {
        StreamName stream = stream("quiet", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        ClientOptions options = ClientOptions.of(controller()).withDeadline(Duration.ofSeconds(10));
        try (HeadraceClient other = HeadraceClient.connect(options)) {
            var reading = other.reader(stream, Serializers.utf8()).events().test();
            writer.write("1").ignoreElement().blockingAwait();
            SubscriberAwaiter.await(reading, 1);
            disconnectOnce();
            Completable.timer(15, TimeUnit.SECONDS).blockingAwait();
            disconnectOnce();
            writer.write("2").ignoreElement().blockingAwait();
            SubscriberAwaiter.await(reading, 2).assertNoErrors().assertValueCount(2);
            reading.cancel();
        }
    }

    /**
     * The join succeeded on the server, so the reader would otherwise hold its name and its share of segments
     * indefinitely.
     */
    @Test
    void leavesGroupAfterJoinTimeout() {
        StreamName stream = stream("joined", 1);
        client.writer(stream, Serializers.utf8()).write("1").ignoreElement().blockingAwait();
        client.readerGroups(SCOPE)
                .create("g", ReaderGroupConfiguration.of(stream))
                .ignoreElement()
                .blockingAwait();
        ClientOptions options = ClientOptions.of(controller()).withDeadline(Duration.ofSeconds(10));
        try (HeadraceClient other = HeadraceClient.connect(options)) {
            GroupReader<String> reader = other.readerGroups(SCOPE).group("g").reader("r", Serializers.utf8());
            proxy.dropNextAndBlock(DATA_APPENDED);
            reader.deliveries()
                    .test()
                    .awaitDone(HANG_SECONDS, TimeUnit.SECONDS)
                    .assertError(UnavailableException.class);
            assertThat(proxy.hasDropped()).isTrue();
            proxy.unblock();
            SubscriberAwaiter.await(reader.deliveries().test(), 1)
                    .assertNoErrors()
                    .cancel();
        }
    }

    /** The operating system would take many minutes to detect the dead connection. */
    @Test
    void replacesDeadControllerConnection() throws IOException {
        int port = server.controller().getPort();
        try (DisconnectingProxy controllerProxy = DisconnectingProxy.start(port);
                HeadraceClient other =
                        HeadraceClient.connect(URI.create("tcp://" + DisconnectingProxy.HOST + ":" + port))) {
            Administration admin = other.administration();
            assertThat(admin.scopeExists(SCOPE).blockingGet()).isTrue();
            controllerProxy.blackhole();
            assertThat(admin.scopeExists(SCOPE).blockingGet()).isTrue();
        }
    }

    /** A smaller window would limit throughput on slow disks and high-latency links. */
    @Test
    void fillsSegmentWindowAndResendsAfterDisconnect() {
        StreamName stream = stream("window", 1);
        int events = 24 << 10;
        EventWriter<byte[]> writer = client.writer(
                stream, Serializers.bytes(), WriterOptions.defaults().withMaxBytesInFlight(32 << 20));
        writer.write(numbered(0)).ignoreElement().blockingAwait();
        long before = proxy.discardedBytes();
        proxy.blackhole();

        AtomicBoolean isInputConsumed = new AtomicBoolean();
        TestObserver<Void> written = writer.writeAll(Flowable.range(1, events)
                        .map(ReconnectTest::numbered)
                        .doOnComplete(() -> isInputConsumed.set(true))
                        .map(StreamRecord::of))
                .test();
        eventually(() -> isInputConsumed.get() && proxy.discardedBytes() - before >= 12 << 20);
        proxy.disconnectAll();
        written.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();

        assertThat(proxy.discardedBytes() - before).isLessThan(16 << 20);
        client.administration().sealStream(stream).blockingAwait();
        assertThat(client.reader(stream, Serializers.bytes())
                        .events()
                        .map(event -> ByteBuffer.wrap(event.value()).getInt())
                        .toList()
                        .blockingGet())
                .isEqualTo(IntStream.rangeClosed(0, events).boxed().toList());
    }

    private static byte[] numbered(int number) {
        return ByteBuffer.allocate(1 << 10).putInt(number).array();
    }

    /** Disconnects once. Keep-alive probes generate enough traffic to trigger this. */
    private static void disconnectOnce() {
        proxy.scheduleDisconnects(1, 1);
        eventually(() -> proxy.remainingDisconnects() == 0);
    }

    @Test
    void storesConditionalWriteOnceIfRequestAndResponseAreLost() {
        StreamName stream = stream("conditional", 1);
        proxy.dropNext(CONDITIONAL_BLOCK_END, DATA_APPENDED);

        StreamCut end = client.writer(stream, Serializers.utf8())
                .writeFirst(List.of(StreamRecord.of("a"), StreamRecord.of("b")))
                .blockingGet();

        assertThat(proxy.hasDropped()).isTrue();
        assertThat(client.administration().tail(stream).blockingGet()).isEqualTo(end);
    }

    @Test
    void storesEventsOnceAfterLostResponse() {
        StreamName stream = stream("lost-events", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventStore<String> store = client.eventStore(Serializers.utf8());

        loseResponse(DATA_APPENDED, writer.write("a")).assertComplete();
        loseResponse(DATA_APPENDED, writer.writeBatch(records("b", "c"))).assertComplete();
        loseResponse(DATA_APPENDED, store.append(stream, records("d", "e"))).assertComplete();
        loseResponse(DATA_APPENDED, writer.writeAt(tail(stream), records("f"))).assertResult(tail(stream));
        loseResponse(DATA_APPENDED, store.appendAt(tail(stream), records("g"))).assertResult(tail(stream));

        assertThat(stored(stream)).containsExactly("a", "b", "c", "d", "e", "f", "g");
    }

    @Test
    void storesTransactionOnceAfterLostResponses() {
        StreamName stream = stream("lost-transaction", 1);
        try (FaultyControllerProxy lossy = FaultyControllerProxy.droppingResponses(controller(), "commitTransaction");
                HeadraceClient other = HeadraceClient.connect(lossy.address())) {
            Transaction<String> transaction =
                    other.writer(stream, Serializers.utf8()).begin().blockingGet();
            loseResponse(DATA_APPENDED, transaction.write("a")).assertComplete();

            TestObserver<Void> committed = transaction.commit().test();
            eventually(() -> lossy.droppedResponses() > 0);
            lossy.heal();

            committed.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertComplete();
            eventually(() -> transaction.status().blockingGet() == Transaction.Status.COMMITTED);
        }
        assertThat(stored(stream)).containsExactly("a");
    }

    @Test
    void storesBytesOnceAfterLostResponse() {
        ByteStreamWriter writer = client.byteWriter(stream("lost-bytes", 1));

        loseResponse(DATA_APPENDED, writer.write(ByteBuffer.allocate(3)).andThen(writer.flush()))
                .assertComplete();

        assertThat(writer.tailOffset().blockingGet()).isEqualTo(3);
    }

    @Test
    void storesRevisionsOnceAfterLostResponse() {
        StreamName stream = stream("lost-revisions", 1);
        RevisionedStream<String> log = client.revisionedStream(stream, Serializers.utf8());

        loseResponse(DATA_APPENDED, log.write("a")).assertComplete();
        loseResponse(DATA_APPENDED, log.writeIf(log.latest().blockingGet(), "b").toSingle())
                .assertResult(log.latest().blockingGet());

        assertThat(stored(stream)).containsExactly("a", "b");
    }

    @Test
    void changesSharedStateOnceAfterLostResponse() {
        StateSynchronizer<String, String> state = client.synchronizer(stream("lost-state", 1), new TextModel());

        loseResponse(DATA_APPENDED, state.initialize("a")).assertResult(true);
        loseResponse(DATA_APPENDED, state.update(text -> List.of("b"))).assertResult("ab");
        loseResponse(DATA_APPENDED, state.append(List.of("c"))).assertComplete();
        loseResponse(SEGMENT_ATTRIBUTE_UPDATED, state.compact()).assertComplete();

        assertThat(state.fetch().blockingGet()).isEqualTo("abc");
    }

    @Test
    void reportsUnknownOutcomeOfMarkAfterLostResponse() {
        RevisionedStream<String> log = client.revisionedStream(stream("lost-mark", 1), Serializers.utf8());
        Revision mark = log.latest().blockingGet();

        loseResponse(SEGMENT_ATTRIBUTE_UPDATED, log.compareAndSetMark(Optional.empty(), Optional.of(mark)))
                .assertFailure(UnavailableException.class);

        assertThat(log.mark().blockingGet()).isEqualTo(mark);
    }

    @Test
    void returnsResultOfConditionalTableUpdateAfterLostResponse() {
        KeyValueTable<String, String> table = table("conditional");

        loseResponse(TABLE_ENTRIES_UPDATED, table.putIfAbsent("k", "a"))
                .assertResult(table.get("k").blockingGet().version());
        TableEntry<String, String> inserted = table.get("k").blockingGet();
        assertThat(inserted.value()).isEqualTo("a");

        loseResponse(TABLE_ENTRIES_UPDATED, table.putIfVersion("k", "b", inserted.version()))
                .assertResult(table.get("k").blockingGet().version());
        TableEntry<String, String> updated = table.get("k").blockingGet();
        assertThat(updated.value()).isEqualTo("b");

        loseResponse(TABLE_KEY_BAD_VERSION, table.putIfAbsent("k", "c")).assertFailure(ConflictException.class);

        loseResponse(TABLE_KEYS_REMOVED, table.removeIfVersion("k", updated.version()))
                .assertComplete();
        assertThat(table.exists("k").blockingGet()).isFalse();
    }

    @Test
    void distrustsFailedConditionOfRetriedTableUpdateUntilUpgrade() {
        table("upgrading").put("k", "a").ignoreElement().blockingAwait();
        try (FaultyControllerProxy older =
                        FaultyControllerProxy.withoutLastFlag(controller(), "getKeyValueTableConfiguration");
                HeadraceClient other = HeadraceClient.connect(older.address())) {
            KeyValueTable<String, String> table =
                    other.table(new TableName(SCOPE, "upgrading"), TableKeySerializer.text(), Serializers.utf8());

            loseResponse(TABLE_KEY_BAD_VERSION, table.putIfAbsent("k", "b")).assertFailure(UnavailableException.class);
            older.heal();
            loseResponse(TABLE_KEY_BAD_VERSION, table.putIfAbsent("k", "b")).assertFailure(ConflictException.class);
        }
    }

    @Test
    void appliesUnconditionalTableUpdateOnceAfterLostResponse() {
        KeyValueTable<String, String> table = table("unconditional");
        long first = table.put("k", "a").blockingGet().offset();
        long second = table.put("k", "b").blockingGet().offset();

        // Versions are offsets, so they count the updates.
        loseResponse(TABLE_ENTRIES_UPDATED, table.put("k", "c").map(TableVersion::offset))
                .assertResult(second + (second - first));
        assertThat(table.get("k").blockingGet().value()).isEqualTo("c");

        loseResponse(TABLE_KEYS_REMOVED, table.remove("k")).assertComplete();
        assertThat(table.exists("k").blockingGet()).isFalse();
    }

    @Test
    void appliesConcurrentTableUpdatesOnceAcrossDisconnects() {
        KeyValueTable<String, String> table = table("concurrent");
        int puts = 5_000;
        long first = table.put("k", "a").blockingGet().offset();
        long second = table.put("k", "a").blockingGet().offset();
        proxy.scheduleDisconnects(DISCONNECTS, 20_000);

        List<Long> versions = Flowable.range(0, puts)
                .flatMapSingle(i -> table.put("k", "a").map(TableVersion::offset), false, 100)
                .toSortedList()
                .blockingGet();

        assertThat(proxy.remainingDisconnects()).isZero();
        assertThat(versions).doesNotHaveDuplicates().endsWith(second + puts * (second - first));
    }

    /** The server rejects a position before the last one of the same name, which shows what the writer reports. */
    @ParameterizedTest
    @ValueSource(ints = {100, 9_000_000})
    void notesTimeAfterEventWhoseResponseWasLost(int bytes) {
        StreamName stream = stream("lost-time-" + bytes, 1);
        WriterOptions named = WriterOptions.defaults().withName("clock");
        EventWriter<byte[]> earlier = client.writer(stream, Serializers.bytes(), named);
        earlier.write(new byte[1])
                .ignoreElement()
                .andThen(earlier.noteTime(Instant.ofEpochSecond(1)))
                .blockingAwait();
        EventWriter<byte[]> writer = client.writer(stream, Serializers.bytes(), named);

        // Unlike write, writeAll does not look for the event's offset.
        loseResponse(
                        bytes < 1_000_000 ? DATA_APPENDED : SEGMENTS_MERGED,
                        writer.writeAll(Flowable.just(new byte[bytes]), event -> "k"))
                .assertComplete();

        writer.noteTime(Instant.ofEpochSecond(2)).blockingAwait();
    }

    /** Runs a call to its end, and resets the connection instead of delivering the first response of the given type. */
    private static <T> TestObserver<T> loseResponse(int type, Single<T> call) {
        proxy.dropNext(type);
        TestObserver<T> outcome = call.test().awaitDone(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(proxy.hasDropped()).isTrue();
        return outcome;
    }

    private static TestObserver<Boolean> loseResponse(int type, Completable call) {
        return loseResponse(type, call.toSingleDefault(true));
    }

    private static List<StreamRecord<String>> records(String... values) {
        return Arrays.stream(values).map(StreamRecord::of).toList();
    }

    private static StreamCut tail(StreamName stream) {
        return client.administration().tail(stream).blockingGet();
    }

    private static List<String> stored(StreamName stream) {
        return client.reader(stream, Serializers.utf8())
                .until(tail(stream))
                .events()
                .map(Event::value)
                .toList()
                .blockingGet();
    }

    private static KeyValueTable<String, String> table(String name) {
        TableName table = new TableName(SCOPE, name);
        client.administration()
                .createTable(table, TableConfiguration.of(1, 1))
                .ignoreElement()
                .blockingAwait();
        return client.table(table, TableKeySerializer.text(), Serializers.utf8());
    }

    private static final class TextModel implements StateModel<String, String> {
        @Override
        public String apply(String state, String change) {
            return state + change;
        }

        @Override
        public Serializer<String> states() {
            return Serializers.utf8();
        }

        @Override
        public Serializer<String> changes() {
            return Serializers.utf8();
        }
    }
}
