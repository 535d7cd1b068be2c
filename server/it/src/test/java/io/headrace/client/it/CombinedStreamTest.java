/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.CombinedStream;
import io.headrace.client.ConflictException;
import io.headrace.client.Event;
import io.headrace.client.EventConsumer;
import io.headrace.client.EventWriter;
import io.headrace.client.Header;
import io.headrace.client.KeyRange;
import io.headrace.client.NumberedWriter;
import io.headrace.client.PositionConflictException;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriterOptions;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Instant;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.IntStream;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the stream that receives a copy of each event in its scope. */
@Tag("long")
final class CombinedStreamTest extends ClientTest {
    private static final ScopeConfiguration COMBINED =
            ScopeConfiguration.defaults().withCombinedStream("all", 4);

    private final StreamName all = new StreamName(scope, "all");
    private final StreamName order = new StreamName(scope, "order-1");

    @BeforeEach
    void combine() {
        admin.configureScope(scope, COMBINED).blockingAwait();
    }

    private void append(StreamName stream, StreamRecord<String> record) {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.write(record).ignoreElement().andThen(writer.close()).blockingAwait();
    }

    private List<Event<String>> stored(StreamName stream) {
        return client.reader(stream, Serializers.utf8())
                .until(admin.tail(stream).blockingGet())
                .events()
                .toList()
                .blockingGet();
    }

    @Test
    void projectsRacingAppendsOfAllStreamsOnceAndInOrder() {
        client.readerGroups(scope).create("g", ReaderGroupConfiguration.of(all)).blockingGet();
        Map<String, String> projection = new ConcurrentHashMap<>();
        EventConsumer consumer = client.readerGroups(scope)
                .group("g")
                .reader("r", Serializers.utf8())
                .handle(copy -> Completable.fromAction(() -> projection.merge(
                        copy.key().orElseThrow(),
                        CombinedStream.originOf(copy).orElseThrow() + "=" + copy.value(),
                        String::concat)));
        List<StreamName> orders = IntStream.range(0, 50)
                .mapToObj(i -> new StreamName(scope, "order-" + i))
                .toList();

        Flowable.fromIterable(orders)
                .flatMapCompletable(stream -> Flowable.range(0, 3).flatMapCompletable(racer -> race(stream, racer)))
                .blockingAwait();

        Map<String, String> replayed = new HashMap<>();
        orders.forEach(stream ->
                stored(stream).forEach(event -> replayed.merge(stream.name(), event.toString(), String::concat)));
        eventually(() -> projection.equals(replayed));
        consumer.close().blockingAwait();
        assertThat(stored(all)).hasSize(orders.size() * 5);
        assertThat(stored(all).stream().map(copy -> copy.pointer().segment()).distinct())
                .hasSize(4);
    }

    @Test
    void changesNoGroupStateForNewStream() {
        client.readerGroups(scope).create("g", ReaderGroupConfiguration.of(all)).blockingGet();
        ReaderGroup group = client.readerGroups(scope).group("g");
        long revision = group.describe().blockingGet().revision();

        append(order, StreamRecord.of("placed"));

        assertThat(group.describe().blockingGet().revision()).isEqualTo(revision);
    }

    private Completable race(StreamName stream, int racer) {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        return writer.writeFirst(List.of(StreamRecord.of("placed by " + racer), StreamRecord.of("paid")))
                .ignoreElement()
                .onErrorComplete(PositionConflictException.class::isInstance)
                .andThen(writer.write("note " + racer))
                .ignoreElement()
                .andThen(writer.close());
    }

    @Test
    void copiesMetadataAndNoDuplicateOfProducer() {
        StreamRecord<String> record = StreamRecord.<String>tombstone()
                .withKey("line-1")
                .withTimestamp(Instant.ofEpochMilli(5))
                .withHeader(Header.of("by", "ann"));
        for (int attempt = 0; attempt < 2; attempt++) {
            NumberedWriter<String> producer =
                    client.numberedWriter(order, "till", Serializers.utf8(), WriterOptions.defaults());
            producer.write(1, record).ignoreElement().andThen(producer.close()).blockingAwait();
        }

        assertThat(stored(all).stream().map(StreamRecord::from))
                .containsExactly(record.withKey("order-1")
                        .withHeader(Header.of(
                                "headrace.origin",
                                stored(order).get(0).pointer().toString()))
                        .withHeader(Header.of(CombinedStream.ORIGINAL_KEY_HEADER, "line-1")));
    }

    @Test
    void keepsCopiesOfDeletedStreamAndCopiesItsSuccessor() {
        append(order, StreamRecord.of("old"));
        admin.sealStream(order).andThen(admin.deleteStream(order)).blockingGet();
        append(order, StreamRecord.of("new"));

        assertThat(stored(all)).extracting(Event::value).containsExactly("old", "new");
        assertThat(admin.deleteScopeRecursively(scope).blockingGet()).isTrue();
    }

    @Test
    void rejectsWhatWouldMakeItIncomplete() {
        append(order, StreamRecord.of("placed"));
        long segment = admin.currentSegments(order).blockingGet().get(0).id();

        assertRejected(() -> append(all, StreamRecord.of("x")), "receives only copies");
        assertRejected(() -> append(order, StreamRecord.of("x".repeat(9 << 20))), "at most 8 MiB");
        assertRejected(
                () -> client.writer(order, Serializers.utf8()).begin().blockingGet(), "cannot have transactions");
        assertRejected(
                () -> admin.scale(order, Set.of(segment), List.of(new KeyRange(0, 1)))
                        .blockingAwait(),
                "cannot scale");
        assertRejected(
                () -> admin.updateStream(all, StreamConfiguration.fixed(8)).blockingAwait(), "cannot scale");
        assertRejected(() -> admin.sealStream(all).blockingAwait(), "delete them first");
        assertRejected(
                () -> admin.createStream(new StreamName(scope, "other"), StreamConfiguration.fixed(1))
                        .blockingGet(),
                "only by an append");
        assertRejected(
                () -> admin.configureScope(scope, COMBINED.withCreateOnAppend(StreamConfiguration.fixed(2)))
                        .blockingAwait(),
                "one fixed segment");
        for (ScopeConfiguration other : List.of(ScopeConfiguration.defaults(), COMBINED.withCombinedStream("all", 1))) {
            assertThatThrownBy(admin.configureScope(scope, other)::blockingAwait)
                    .isInstanceOf(ConflictException.class)
                    .hasMessageContaining("cannot change");
        }
        assertThat(stored(all)).hasSize(1);
        assertThat(admin.describeScope(scope).blockingGet().configuration()).isEqualTo(COMBINED);
    }

    private static void assertRejected(ThrowingCallable call, String remedy) {
        assertThatThrownBy(call).isInstanceOf(RejectedException.class).hasMessageContaining(remedy);
    }

    @Test
    void storesNothingAfterEventWhoseCopyIsTooLarge() {
        append(order, StreamRecord.of("placed"));
        EventWriter<String> writer = client.writer(order, Serializers.utf8());
        StreamRecord<String> full =
                StreamRecord.of("x".repeat(600_000)).withHeaders(Collections.nCopies(1_024, Header.of("a", "")));

        assertRejected(
                Completable.mergeArrayDelayError(
                        writer.write(full).ignoreElement(),
                        writer.write("later").ignoreElement().onErrorComplete())::blockingAwait,
                "number of headers");

        assertThat(stored(order)).hasSize(1);
        assertThat(stored(all)).hasSize(1);
    }

    @Test
    void canBeAddedOnlyToScopeWithoutStreams() {
        admin.sealStream(all).blockingAwait();
        append(order, StreamRecord.of("not copied"));
        admin.deleteStream(all).blockingGet();

        assertThatThrownBy(admin.configureScope(scope, COMBINED)::blockingAwait)
                .isInstanceOf(ConflictException.class)
                .hasMessageContaining("use a new scope");

        admin.sealStream(order).andThen(admin.deleteStream(order)).blockingGet();
        combine();
        append(order, StreamRecord.of("copied"));
        assertThat(stored(all)).extracting(Event::value).containsExactly("copied");
    }
}
