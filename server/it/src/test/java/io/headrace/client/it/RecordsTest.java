/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.DeserializationException;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.EventWriter;
import io.headrace.client.Header;
import io.headrace.client.JsonSerializer;
import io.headrace.client.NumberedWriter;
import io.headrace.client.ReaderOptions;
import io.headrace.client.RejectedException;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializer;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.WriterOptions;
import io.headrace.client.spi.SegmentEvent;
import io.headrace.client.spi.SegmentReader;
import io.headrace.codecs.record.RecordTrailer;
import io.reactivex.rxjava3.core.Flowable;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests streams that store keys, timestamps and headers, and that other streams are unaffected by them. */
final class RecordsTest extends ClientTest {
    private static final Instant TIME = Instant.parse("2026-01-02T03:04:05.678Z");
    private static final Header HEADER = Header.of("source", "web");

    private static final List<StreamRecord<String>> SAMPLES = List.of(
            at(StreamRecord.of("no key")),
            at(StreamRecord.of("")).withKey(""),
            at(StreamRecord.<String>tombstone()).withKey("deleted"),
            at(StreamRecord.of("binary key")).withKey(new byte[] {(byte) 0xff, 0}),
            at(StreamRecord.of("headers"))
                    .withHeaders(List.of(Header.of("a", "1"), Header.ofNull("b"), Header.of("a", new byte[0]))));

    private static <T> StreamRecord<T> at(StreamRecord<T> record) {
        return record.withTimestamp(TIME);
    }

    private StreamName recordStream(int segments) {
        StreamName stream = new StreamName(scope, "records");
        admin.createStream(stream, StreamConfiguration.fixed(segments).withFormat(StreamFormat.RECORDS))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    private <T> List<Event<T>> read(StreamName stream, Serializer<T> serializer, int count) {
        return client.reader(stream, serializer)
                .events()
                .take(count)
                .timeout(HANG_SECONDS, SECONDS)
                .toList()
                .blockingGet();
    }

    private List<StreamRecord<String>> readRecords(StreamName stream, int count) {
        return read(stream, Serializers.utf8(), count).stream()
                .map(StreamRecord::from)
                .toList();
    }

    @Test
    void readsWhatEveryKindOfWriterWrote() {
        StreamName stream = recordStream(1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        NumberedWriter<String> numbered =
                client.numberedWriter(stream, "p", Serializers.utf8(), WriterOptions.defaults());
        Transaction<String> transaction = writer.begin().blockingGet();
        for (int i = 0; i < SAMPLES.size(); i++) {
            writer.write(SAMPLES.get(i)).ignoreElement().blockingAwait();
            transaction.write(SAMPLES.get(i)).ignoreElement().blockingAwait();
        }
        for (int i = 0; i < SAMPLES.size(); i++) {
            numbered.write(i + 1, SAMPLES.get(i)).ignoreElement().blockingAwait();
        }
        writer.writeAll(Flowable.fromIterable(SAMPLES)).blockingAwait();
        Transaction<String> resumed = writer.resume(transaction.id()).blockingGet();
        resumed.writeAll(Flowable.fromIterable(SAMPLES))
                .andThen(resumed.commit())
                .blockingAwait();

        assertThat(readRecords(stream, 5 * SAMPLES.size()))
                .isEqualTo(Flowable.fromIterable(SAMPLES).repeat(5).toList().blockingGet());
    }

    @Test
    void keepsMetadataWhenMappingAndFetching() {
        StreamName stream = recordStream(1);
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.fromIterable(SAMPLES))
                .blockingAwait();
        List<Event<String>> events = read(stream, Serializers.utf8(), SAMPLES.size());

        assertThat(events).extracting(Event::isTombstone).containsExactly(false, false, true, false, false);
        assertThat(events.get(3).keyBytes()).contains(ByteBuffer.wrap(new byte[] {(byte) 0xff, 0}));
        assertThat(events.get(4).header("a")).contains(Header.of("a", ""));
        assertThatThrownBy(events.get(2)::value).hasMessageContaining("tombstone");
        for (int i = 0; i < SAMPLES.size(); i++) {
            Event<String> event = events.get(i);
            assertThat(StreamRecord.from(event.map(StringBuilder::new).map(StringBuilder::toString)))
                    .isEqualTo(SAMPLES.get(i));
            assertThat(client.reader(stream, Serializers.utf8())
                            .fetchRecord(event.pointer())
                            .blockingGet())
                    .isEqualTo(SAMPLES.get(i));
        }
    }

    @Test
    void storesRoutingKeyAndTimeOfPlainWrites() {
        StreamName stream = recordStream(1);
        Instant before = Instant.ofEpochMilli(System.currentTimeMillis());
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.write("k", "1").ignoreElement().blockingAwait();
        writer.write("2").ignoreElement().blockingAwait();
        writer.writeAll(Flowable.just("3"), value -> "all").blockingAwait();
        client.numberedWriter(stream, "p", Serializers.utf8(), WriterOptions.defaults())
                .write(1, "4")
                .ignoreElement()
                .blockingAwait();
        Transaction<String> transaction = writer.begin().blockingGet();
        transaction.write("5").ignoreElement().andThen(transaction.commit()).blockingAwait();

        List<Event<String>> events = read(stream, Serializers.utf8(), 5);
        assertThat(events)
                .extracting(event -> event.key().orElse("none"))
                .containsExactly("k", "none", "all", "none", "none");
        assertThat(events)
                .allSatisfy(event -> assertThat(event.timestamp().orElseThrow()).isBetween(before, Instant.now()));
    }

    @Test
    void routesTextAndItsBytesToTheSameSegment() {
        StreamName stream = recordStream(8);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        Flowable.range(0, 20)
                .map(i -> "schl\u00fcssel-" + i)
                .flatMapCompletable(key -> writer.write(key, "text")
                        .ignoreElement()
                        .mergeWith(writer.write(StreamRecord.of("bytes").withKey(key.getBytes(UTF_8)))
                                .ignoreElement()))
                .blockingAwait();

        assertThat(read(stream, Serializers.utf8(), 40).stream()
                        .map(event -> event.key() + event.pointer().segment())
                        .distinct())
                .hasSize(20);
    }

    @Test
    void readsBareAndMalformedEventsAsValues() {
        StreamName stream = recordStream(1);
        byte[] badChecksum = valueEndingInTrailer();
        badChecksum[badChecksum.length - 5]++;
        byte[] badLength = valueEndingInTrailer();
        badLength[badLength.length - 12] = 0x7f;
        List<byte[]> payloads = List.of("bare".getBytes(UTF_8), badChecksum, badLength, new byte[0]);
        for (byte[] payload : payloads) {
            // A byte stream writer ignores the format, as a Pravega writer does.
            client.byteWriter(stream)
                    .write(ByteBuffer.allocate(8 + payload.length)
                            .putInt(0)
                            .putInt(payload.length)
                            .put(payload)
                            .flip())
                    .blockingAwait();
        }

        assertThat(read(stream, Serializers.bytes(), 4).stream().map(StreamRecord::from))
                .containsExactlyElementsOf(
                        payloads.stream().map(StreamRecord::of).toList());
    }

    @Test
    void preservesValueThatEndsInTrailer() {
        for (StreamName stream : List.of(recordStream(1), stream("values", 1))) {
            client.writer(stream, Serializers.bytes())
                    .write(valueEndingInTrailer())
                    .ignoreElement()
                    .blockingAwait();
            Event<byte[]> event = read(stream, Serializers.bytes(), 1).get(0);

            assertThat(event.value()).isEqualTo(valueEndingInTrailer());
            assertThat(event.key()).isEmpty();
            assertThat(client.reader(stream, Serializers.bytes())
                            .fetch(event.pointer())
                            .blockingGet())
                    .isEqualTo(valueEndingInTrailer());
        }
    }

    private static byte[] valueEndingInTrailer() {
        byte[] trailer = new RecordTrailer(false, 1, ByteBuffer.wrap(new byte[1]), List.of()).encode();
        return ByteBuffer.allocate(1 + trailer.length)
                .put((byte) 'v')
                .put(trailer)
                .array();
    }

    @Test
    void readsSealedStreamToItsEnd() {
        StreamName stream = recordStream(2);
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.just("only"), value -> "k")
                .blockingAwait();
        admin.sealStream(stream).blockingAwait();

        assertThat(client.reader(stream, Serializers.utf8())
                        .events()
                        .map(Event::key)
                        .toList()
                        .blockingGet())
                .containsExactly(Optional.of("k"));
    }

    @Test
    void storesRecordThatItsMetadataMakesLarge() {
        StreamName stream = recordStream(1);
        StreamRecord<byte[]> large =
                at(StreamRecord.of(new byte[8 << 20])).withKey("k").withHeader(HEADER);
        EventWriter<byte[]> writer = client.writer(stream, Serializers.bytes());
        writer.write(large).ignoreElement().blockingAwait();

        assertThat(StreamRecord.from(read(stream, Serializers.bytes(), 1).get(0)))
                .isEqualTo(large);
        assertThatThrownBy(
                        () -> writer.begin().flatMap(open -> open.write(large)).blockingGet())
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("at most 8388608 bytes");
    }

    @Test
    void rejectsMetadataThatValuesStreamWouldDrop() {
        StreamName stream = stream("values", 1);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        for (StreamRecord<String> record : List.of(
                StreamRecord.of("x").withHeader(HEADER), at(StreamRecord.of("x")), StreamRecord.<String>tombstone())) {
            assertThatThrownBy(() -> writer.write(record).blockingGet())
                    .isInstanceOf(IllegalArgumentException.class)
                    .hasMessageContaining("its format is values");
        }
        assertThatThrownBy(() -> writer.writeAll(Flowable.just(
                                StreamRecord.of("1").withKey("k"),
                                StreamRecord.of("2").withHeader(HEADER),
                                StreamRecord.of("3")))
                        .blockingAwait())
                .isInstanceOf(IllegalArgumentException.class);
        writer.close().blockingAwait();

        assertThat(readAll(stream)).containsExactly("1");
        assertThat(admin.tail(stream).blockingGet().offsets().values()).containsExactly(8L + 1);
    }

    @Test
    void closesWriterWhoseOnlyEventWasRejected() {
        EventWriter<String> writer = client.writer(stream("values", 1), Serializers.utf8());
        var rejected = writer.write(StreamRecord.tombstone()).test();

        writer.close().test().awaitDone(HANG_SECONDS, SECONDS).assertComplete();
        rejected.assertError(IllegalArgumentException.class);
    }

    @Test
    void createsRecordsByDefaultButKeepsFormatInUpdates() {
        StreamName values = stream("values", 1);
        StreamName created = new StreamName(values.scope(), "default");

        admin.createStream(created, StreamConfiguration.fixed(1)).blockingGet();
        admin.updateStream(values, StreamConfiguration.fixed(2)).blockingAwait();

        assertThat(admin.configuration(created).blockingGet().format()).isEqualTo(StreamFormat.RECORDS);
        assertThat(admin.configuration(values).blockingGet())
                .isEqualTo(StreamConfiguration.fixed(2).withFormat(StreamFormat.VALUES));
    }

    @Test
    void neverChangesFormatOrRemovesWholeEventsTag() {
        StreamName records = recordStream(1);
        admin.updateStream(records, StreamConfiguration.fixed(1).withTags("tag"))
                .blockingAwait();
        admin.updateStream(records, StreamConfiguration.fixed(2)).blockingAwait();
        assertThat(admin.configuration(records).blockingGet())
                .isEqualTo(StreamConfiguration.fixed(2)
                        .withFormat(StreamFormat.RECORDS)
                        .withTags("headrace.whole-events"));

        assertThatThrownBy(() -> admin.updateStream(
                                stream("values", 1),
                                StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS))
                        .blockingAwait())
                .isInstanceOf(RejectedException.class)
                .hasMessageContaining("cannot be changed");
    }

    @Test
    void identifiesEventThatCannotBeDeserialized() {
        for (StreamName stream : List.of(recordStream(1), stream("values", 1))) {
            client.writer(stream, Serializers.utf8())
                    .writeAll(Flowable.just("1", "secret", "null").map(StreamRecord::of))
                    .blockingAwait();
            List<EventPointer> pointers = read(stream, Serializers.utf8(), 3).stream()
                    .map(Event::pointer)
                    .toList();
            EventReader<Integer> reader = client.reader(stream, JsonSerializer.of(Integer.class));
            SegmentReader<Integer> segments =
                    client.segmentReader(JsonSerializer.of(Integer.class), ReaderOptions.defaults());
            segments.add(new SegmentRange(stream, 0, 0, Long.MAX_VALUE));

            for (Flowable<Event<Integer>> events : List.of(
                    reader.events(),
                    segments.events().concatMapIterable(item -> ((SegmentEvent.Read<Integer>) item).events()))) {
                List<Integer> values = new ArrayList<>();
                assertThatThrownBy(() -> events.doOnNext(event -> values.add(event.value()))
                                .ignoreElements()
                                .blockingAwait())
                        .hasMessageContaining(pointers.get(1).toString())
                        .hasMessageNotContaining("secret")
                        .isInstanceOfSatisfying(DeserializationException.class, error -> {
                            assertThat(error.pointer()).isEqualTo(pointers.get(1));
                            assertThat(error.bytes()).isEqualTo(UTF_8.encode("secret"));
                        });
                assertThat(values).containsExactly(1);
            }
            assertThatThrownBy(() -> reader.fetch(pointers.get(2)).blockingGet())
                    .isInstanceOf(DeserializationException.class);
        }
    }
}
