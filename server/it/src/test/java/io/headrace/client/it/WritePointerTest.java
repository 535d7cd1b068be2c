/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.NumberedWriter;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.WriteResult;
import io.headrace.client.WriterOptions;
import io.headrace.server.TestServer;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Compares the pointers that writes return with those that a reader sees. */
@Tag("long")
final class WritePointerTest {
    // Wire types of responses.
    private static final int APPEND_SETUP = 2;
    private static final int DATA_APPENDED = 7;
    private static final int SEGMENT_INFO = 12;
    private static final int SEGMENTS_MERGED = 59;

    @TempDir
    static Path data;

    private static TestServer server;
    private static DisconnectingProxy proxy;
    private static HeadraceClient client;

    @BeforeAll
    static void start() {
        server = TestServer.advertising(data, DisconnectingProxy.HOST);
        proxy = DisconnectingProxy.start(server.storePort());
        client = HeadraceClient.connect(
                URI.create("tcp://127.0.0.1:" + server.controller().getPort()));
        client.administration().createScope("scope").ignoreElement().blockingAwait();
    }

    @AfterAll
    static void stop() throws IOException {
        client.close();
        proxy.close();
        server.close();
    }

    private static StreamName stream(String name, StreamFormat format) {
        StreamName stream = new StreamName("scope", name + format);
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(1).withFormat(format))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    /** Writes distinct events through three writers at once. */
    private static Single<Map<String, EventPointer>> writeInterleaved(StreamName stream) {
        List<EventWriter<String>> writers = Flowable.range(0, 3)
                .map(i -> client.writer(stream, Serializers.utf8()))
                .toList()
                .blockingGet();
        return Flowable.range(0, 6_000)
                .flatMapSingle(
                        i -> {
                            String event = i + " ".repeat(i % 500);
                            return writers.get(i % 3)
                                    .write("key" + i % 11, event)
                                    .map(result ->
                                            Map.entry(event, result.pointer().orElseThrow()));
                        },
                        false,
                        1_000)
                .toMap(Map.Entry::getKey, Map.Entry::getValue)
                .timeout(HANG_SECONDS, SECONDS);
    }

    private static List<Event<String>> readAll(StreamName stream) {
        return client.reader(stream, Serializers.utf8())
                .until(client.administration().tail(stream).blockingGet())
                .events()
                .toList()
                .blockingGet();
    }

    private static void assertPointers(StreamName stream, Map<String, EventPointer> written) {
        List<Event<String>> events = readAll(stream);
        assertThat(events).hasSize(written.size());
        events.forEach(event -> assertThat(written.get(event.value())).isEqualTo(event.pointer()));
    }

    @Test
    void locatesEventsOfInterleavedWriters() {
        StreamName stream = stream("interleaved", StreamFormat.VALUES);
        assertPointers(stream, writeInterleaved(stream).blockingGet());
    }

    @ParameterizedTest
    @EnumSource
    void locatesEventsAcrossReconnects(StreamFormat format) {
        StreamName stream = stream("reconnects", format);
        proxy.scheduleDisconnects(4, 150_000);
        Map<String, EventPointer> written = writeInterleaved(stream).blockingGet();

        assertThat(proxy.remainingDisconnects()).isZero();
        assertPointers(stream, written);
    }

    @Test
    void locatesEventThatIsResentToSuccessor() {
        StreamName stream = stream("scaled", StreamFormat.RECORDS);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventPointer before =
                writer.write("k", "before").blockingGet().pointer().orElseThrow();
        client.administration()
                .scale(stream, Set.of(0L), List.of(new KeyRange(0, 0.5), new KeyRange(0.5, 1)))
                .blockingAwait();
        EventPointer after = writer.write("k", "after").blockingGet().pointer().orElseThrow();

        assertThat(after.segment()).isNotEqualTo(before.segment());
        assertPointers(stream, Map.of("before", before, "after", after));
    }

    @Test
    void tellsUnacknowledgedEventFromEarlierIdenticalOne() {
        StreamName stream = stream("identical", StreamFormat.VALUES);
        EventPointer first = client.writer(stream, Serializers.utf8())
                .write("same")
                .blockingGet()
                .pointer()
                .orElseThrow();
        proxy.dropNext(DATA_APPENDED);
        EventPointer second = client.writer(stream, Serializers.utf8())
                .write("same")
                .blockingGet()
                .pointer()
                .orElseThrow();

        assertThat(proxy.hasDropped()).isTrue();
        assertThat(readAll(stream)).extracting(Event::pointer).containsExactly(first, second);
    }

    @Test
    void locatesUnacknowledgedEventAfterAnotherWritersData() {
        StreamName stream = stream("searched", StreamFormat.VALUES);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventPointer first = writer.write("first").blockingGet().pointer().orElseThrow();
        EventPointer other = client.writer(stream, Serializers.utf8())
                .write("other")
                .blockingGet()
                .pointer()
                .orElseThrow();
        proxy.dropNext(DATA_APPENDED);

        assertPointers(
                stream,
                Map.of(
                        "first",
                        first,
                        "other",
                        other,
                        "lost",
                        writer.write("lost").blockingGet().pointer().orElseThrow()));
    }

    @Test
    void locatesUnacknowledgedEventIfConnectionFailsDuringLookup() {
        StreamName stream = stream("interrupted", StreamFormat.VALUES);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventPointer first = writer.write("first").blockingGet().pointer().orElseThrow();
        // The failed setups let the interrupted lookup complete before the writer starts the next one.
        proxy.dropNext(DATA_APPENDED, SEGMENT_INFO, APPEND_SETUP, APPEND_SETUP, APPEND_SETUP, APPEND_SETUP);
        EventPointer lost = writer.write("lost").blockingGet().pointer().orElseThrow();

        assertThat(proxy.hasDropped()).isTrue();
        assertPointers(stream, Map.of("first", first, "lost", lost));
    }

    @Test
    void omitsPointerOfUnacknowledgedEventThatWasTruncated() {
        StreamName stream = stream("truncated", StreamFormat.VALUES);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        writer.write("first").ignoreElement().blockingAwait();
        client.writer(stream, Serializers.utf8()).write("other").ignoreElement().blockingAwait();
        proxy.dropNextAndBlock(DATA_APPENDED);
        Single<WriteResult> lost = writer.write("lost").cache();
        var unused = lost.test();
        eventually(proxy::hasDropped);
        client.administration()
                .truncate(new StreamCut(stream, Map.of(0L, 13L + 13 + 12)))
                .blockingAwait();
        proxy.unblock();

        assertThat(lost.blockingGet().pointer()).isEmpty();
    }

    @Test
    void locatesLargeEvents() {
        StreamName stream = stream("large", StreamFormat.VALUES);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        EventPointer acknowledged =
                writer.write("a".repeat(9_000_000)).blockingGet().pointer().orElseThrow();
        EventPointer other = client.writer(stream, Serializers.utf8())
                .write("other")
                .blockingGet()
                .pointer()
                .orElseThrow();
        proxy.dropNext(SEGMENTS_MERGED);
        EventPointer lost =
                writer.write("b".repeat(9_000_000)).blockingGet().pointer().orElseThrow();

        assertThat(proxy.hasDropped()).isTrue();
        assertThat(readAll(stream).stream().map(Event::pointer)).containsExactly(acknowledged, other, lost);
    }

    @Test
    void locatesNumberedEventsExceptDuplicates() {
        StreamName stream = stream("numbered", StreamFormat.VALUES);
        NumberedWriter<String> writer =
                client.numberedWriter(stream, "p", Serializers.utf8(), WriterOptions.defaults());
        WriteResult first = writer.write(1, "a").blockingGet();
        proxy.dropNext(DATA_APPENDED);

        List<WriteResult> batch = writer.writeBatch(1, List.of(StreamRecord.of("a"), StreamRecord.of("b")))
                .blockingGet();

        assertThat(proxy.hasDropped()).isTrue();
        assertThat(batch.get(0).pointer()).isEmpty();
        assertPointers(
                stream,
                Map.of(
                        "a",
                        first.pointer().orElseThrow(),
                        "b",
                        batch.get(1).pointer().orElseThrow()));
    }
}
