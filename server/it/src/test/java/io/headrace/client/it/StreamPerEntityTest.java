/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ClosedException;
import io.headrace.client.Event;
import io.headrace.client.EventStore;
import io.headrace.client.EventWriter;
import io.headrace.client.NotFoundException;
import io.headrace.client.PositionConflictException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroups;
import io.headrace.client.RecreatedException;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.SealedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamContents;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TruncatedException;
import io.headrace.client.WriterOptions;
import io.headrace.client.admin.ScopeDescription;
import io.headrace.server.TestServer;
import io.headrace.server.settings.ServerTiming;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests creation on append, listing by prefix and expected positions. */
final class StreamPerEntityTest extends ClientTest {
    private static final ScopeConfiguration CREATING =
            ScopeConfiguration.defaults().withCreateOnAppend(StreamConfiguration.fixed(1));

    private final StreamName order = new StreamName(scope, "order-1");

    /** Replaces the inherited server, because empty streams are deleted at the retention check. */
    @BeforeAll
    static void checkRetentionOften(@TempDir Path data) {
        server.close();
        server = TestServer.with(data, Map.of("retention-check-interval", "1s"), ServerTiming.DEFAULT);
    }

    private void configure(ScopeConfiguration settings) {
        admin.configureScope(scope, settings).blockingAwait();
    }

    private EventWriter<String> writer() {
        return client.writer(order, Serializers.utf8());
    }

    private static List<StreamRecord<String>> records(String... values) {
        return Arrays.stream(values).map(StreamRecord::of).toList();
    }

    private void delete() {
        admin.sealStream(order).andThen(admin.deleteStream(order)).blockingGet();
    }

    private static void assertConflict(Single<StreamCut> write, StreamCut actual) {
        assertThatThrownBy(write::blockingGet)
                .isInstanceOfSatisfying(
                        PositionConflictException.class,
                        conflict -> assertThat(conflict.actual()).isEqualTo(actual));
    }

    @Test
    void createsOneStreamForRacingWritersButNoneForReaders() {
        assertThatThrownBy(writer().write("a")::blockingGet).isInstanceOf(NotFoundException.class);
        StreamConfiguration settings =
                StreamConfiguration.fixed(2).withTags("t").withFormat(StreamFormat.RECORDS);
        configure(CREATING.withCreateOnAppend(settings));
        assertThatThrownBy(client.reader(order, Serializers.utf8()).events()::blockingFirst)
                .isInstanceOf(NotFoundException.class);

        Flowable.range(0, 20)
                .flatMapSingle(i -> writer().write("e" + i))
                .ignoreElements()
                .blockingAwait();

        assertThat(readAll(order)).hasSize(20).doesNotHaveDuplicates();
        assertThat(admin.configuration(order).blockingGet()).isEqualTo(settings.withTags("t", "headrace.whole-events"));
        assertThat(admin.describeScope(scope).blockingGet())
                .isEqualTo(new ScopeDescription(CREATING.withCreateOnAppend(settings), 1));
    }

    @Test
    void readsAndAppendsWithOneCallEach() {
        configure(CREATING);
        EventStore<String> store = client.eventStore(Serializers.utf8());
        StreamContents<String> missing = store.read(order).blockingGet();
        assertThat(missing).isEqualTo(new StreamContents<>(order, List.of(), Optional.empty()));
        StreamCut first = store.appendAfter(missing, records("0")).blockingGet();
        assertConflict(store.appendAfter(missing, records("late")), first);

        Flowable.range(0, 9)
                .flatMapSingle(i -> store.read(order)
                        .flatMap(read -> store.appendAfter(
                                read, records(Integer.toString(read.events().size()))))
                        .retry(PositionConflictException.class::isInstance))
                .blockingSubscribe();

        StreamContents<String> later = store.readAfter(first).blockingGet();
        assertThat(later.events()).map(Event::value).containsExactly("123456789".split(""));
        assertThat(later.end()).contains(admin.tail(order).blockingGet());
        assertThatThrownBy(store.readAfter(new StreamCut(order, Map.of(0L, 9_999L)))::blockingGet)
                .hasMessageContaining("beyond the end");
        admin.truncate(first).blockingAwait();
        assertThatThrownBy(store.read(order)::blockingGet).isInstanceOf(TruncatedException.class);
    }

    @Test
    void createsNoGroupOfMissingOrTooManyStreams() {
        StreamName[] many = IntStream.range(0, 10_000)
                .mapToObj(i -> new StreamName(scope, "o" + i))
                .toArray(StreamName[]::new);
        ReaderGroups groups = client.readerGroups(scope);

        assertThatThrownBy(groups.create("g", ReaderGroupConfiguration.of(order))::blockingGet)
                .isInstanceOf(NotFoundException.class);
        assertThatThrownBy(groups.create("g", ReaderGroupConfiguration.of(many))::blockingGet)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("combined stream");

        assertThat(groups.create("g", ReaderGroupConfiguration.of(stream("other", 1)))
                        .blockingGet())
                .isTrue();
    }

    @Test
    void usesRecreatedTableThroughEarlierHandles() {
        TableName name = new TableName(scope, "totals");
        admin.createTable(name, TableConfiguration.of(2, 8)).blockingGet();
        var writing = client.table(name, TableKeySerializer.text(), Serializers.utf8());
        var reading = client.table(name, TableKeySerializer.text(), Serializers.utf8());
        writing.put("k", "old").blockingGet();
        reading.get("k").blockingGet();

        admin.deleteTable(name)
                .flatMap(deleted -> admin.createTable(name, TableConfiguration.of(3, 8)))
                .blockingGet();

        writing.putIfAbsent("k", "new").blockingGet();
        assertThat(reading.get("k").blockingGet().value()).isEqualTo("new");
    }

    @Test
    void makesOneControllerCallForFirstAppend() {
        configure(CREATING);
        EventStore<String> store = client.eventStore(Serializers.utf8());
        int streams = 100;
        double before = metric("headrace_controller_calls_total");

        Flowable.range(0, streams)
                .flatMapSingle(i -> store.appendFirst(new StreamName(scope, "s" + i), records("e")))
                .blockingSubscribe();

        // The server's own client makes a few calls in the background.
        assertThat(metric("headrace_controller_calls_total") - before).isBetween(1.0 * streams, 1.5 * streams);
    }

    /** Each write evicts the other stream's writer, whose successor continues its writer ID. */
    @Test
    void storesEachEventOnceAcrossEvictionsAndRecreation() {
        configure(CREATING);
        EventStore<String> store = client.eventStore(Serializers.utf8(), WriterOptions.defaults(), 0);
        StreamName other = new StreamName(scope, "other");
        for (int round = 0; round < 2; round++) {
            for (int i = 0; i < 6; i += 2) {
                store.append(order, StreamRecord.of("0/" + i)).blockingGet();
                store.append(other, StreamRecord.of("e")).blockingGet();
                assertThat(store.hasWriter(order)).isFalse();
                store.appendAt(admin.tail(order).blockingGet(), records("0/" + (i + 1)))
                        .blockingGet();
                store.append(other, StreamRecord.of("e")).blockingGet();
            }
            assertOrder(readAll(order), 1, 6);
            delete();
        }
    }

    @Test
    void createsStreamsForProducersAndTransactionsUpToLimit() {
        configure(CREATING.withMaxStreams(2));
        client.numberedWriter(new StreamName(scope, "a"), "p", Serializers.utf8(), WriterOptions.defaults())
                .write(1, "e")
                .blockingGet();
        client.writer(new StreamName(scope, "b"), Serializers.utf8())
                .writeAtomically(Flowable.fromIterable(records("e")))
                .blockingAwait();

        assertThatThrownBy(writer().write("e")::blockingGet)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("limit of 2 streams")
                .hasMessageNotContaining("PERMISSION_DENIED");
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 3})
    void continuesInOrderAfterStreamIsDeleted(int segments) {
        configure(CREATING.withCreateOnAppend(StreamConfiguration.fixed(segments)));
        EventWriter<String> writer = writer();
        for (int round = 0; round < 3; round++) {
            writer.writeAll(Flowable.range(0, 500).map(i -> i % 7 + "/" + i), event -> event.substring(0, 1))
                    .blockingAwait();
            assertOrder(readAll(order), 7, 500);
            delete();
        }
    }

    @Test
    void recreatesStreamThatWasDeletedWhileEmpty() throws Exception {
        configure(CREATING.withDeleteEmptyAfter(Duration.ofDays(1)));
        EventWriter<String> writer = writer();
        writer.write("a").blockingGet();
        configure(CREATING.withDeleteEmptyAfter(Duration.ofMillis(1)));
        admin.tail(order).flatMapCompletable(admin::truncate).blockingAwait();
        eventually(
                "the empty stream is deleted", () -> !admin.streamExists(order).blockingGet());
        configure(CREATING);

        writer.writeBatch(records("b", "c")).blockingGet();

        assertThat(readAll(order)).containsExactly("b", "c");
    }

    @Test
    void doesNotReopenSealedStream() {
        configure(CREATING);
        EventWriter<String> writer = writer();
        writer.write("a").blockingGet();
        StreamCut end =
                writer.writeAt(admin.tail(order).blockingGet(), records("b")).blockingGet();
        admin.sealStream(order).blockingAwait();

        for (Single<?> write : List.of(writer.write("c"), writer.writeAt(end, records("c")), writer().write("c"))) {
            assertThatThrownBy(write::blockingGet).isInstanceOf(SealedException.class);
        }
    }

    @Test
    void failsIfStreamIsRecreatedInAnotherFormat() {
        stream(order.name(), 1);
        EventWriter<String> writer = writer();
        writer.write("a").blockingGet();
        configure(CREATING.withCreateOnAppend(StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS)));
        delete();

        assertThatThrownBy(writer.write("b")::blockingGet).isInstanceOf(RecreatedException.class);
    }

    @Test
    void listsStreamsByPrefix() {
        List.of("A", "order", "order-1", "orders", "user-1").forEach(name -> stream(name, 1));

        assertThat(list("order")).containsExactly("order", "order-1", "orders");
        assertThat(list("")).hasSize(5);
        assertThat(list("_MARKu")).containsExactly("_MARKuser-1");
        assertThat(list("p")).isEmpty();
    }

    private List<String> list(String prefix) {
        return admin.streamsWithPrefix(scope, prefix)
                .map(StreamName::name)
                .toList()
                .blockingGet();
    }

    @Test
    void storesOneOfSeveralRacingConditionalWrites() {
        configure(CREATING);

        StreamCut end = Flowable.range(0, 10)
                .flatMapMaybe(i -> writer().writeFirst(records("a", "b"))
                        .onErrorComplete(PositionConflictException.class::isInstance))
                .blockingSingle();

        EventWriter<String> writer = writer();
        assertConflict(writer.writeFirst(records("x")), end);
        StreamCut next = writer.writeAt(end, records("c")).blockingGet();
        assertConflict(writer.writeAt(end, records("x")), next);
        assertConflict(writer.writeAt(new StreamCut(order, Map.of(0L, StreamCut.END_OF_SEGMENT)), records("x")), next);
        assertThat(readAll(order)).containsExactly("a", "b", "c");
        writer.close().blockingAwait();
        assertThatThrownBy(writer.writeAt(next, records("x"))::blockingGet).isInstanceOf(ClosedException.class);
    }

    @Test
    void rejectsPositionOfDeletedStream() {
        configure(CREATING);
        EventWriter<String> writer = writer();
        StreamCut former = writer.writeFirst(records("a")).blockingGet();
        delete();
        assertThatThrownBy(writer().writeAt(former, records("x"))::blockingGet).isInstanceOf(NotFoundException.class);

        StreamCut sameLength = writer.writeFirst(records("b")).blockingGet();

        assertConflict(writer.writeAt(former, records("x")), sameLength);
    }

    @Test
    void rejectsInvalidConditionalWrites() {
        stream(order.name(), 1);
        List<StreamRecord<String>> unstorable = List.of(StreamRecord.of("a"), StreamRecord.tombstone());
        for (List<StreamRecord<String>> invalid : List.of(records(), records("a", "b".repeat(8 << 20)), unstorable)) {
            assertThatThrownBy(writer().writeFirst(invalid)::blockingGet).isInstanceOf(IllegalArgumentException.class);
        }
        assertThat(readAll(order)).isEmpty();
        assertThatThrownBy(client.writer(stream("wide", 2), Serializers.utf8()).writeFirst(records("a"))::blockingGet)
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("one segment");
    }
}
