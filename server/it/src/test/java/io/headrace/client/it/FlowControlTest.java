/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.ClosedException;
import io.headrace.client.Event;
import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyValueTable;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderOptions;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableKeySerializer;
import io.headrace.client.TableName;
import io.headrace.client.TableRange;
import io.headrace.client.WriterOptions;
import io.headrace.server.SubscriberAwaiter;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.disposables.CompositeDisposable;
import io.reactivex.rxjava3.subscribers.TestSubscriber;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.BiFunction;
import java.util.function.Function;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the client's limits on network traffic, memory, threads and connections. */
@Tag("long")
final class FlowControlTest extends ClientTest {
    private static final int EVENT_BYTES = 1000;
    private static final int STORED_BYTES = EVENT_BYTES + 8;

    @Test
    void throttlesReadsButNotWritesForSlowSubscriber() {
        StreamName stream = stream("a", 2);
        int bytesAhead = 128 << 10;
        long before = storeStats().getLong("bytesSent");
        TestSubscriber<Event<byte[]>> slow = client.reader(stream, Serializers.bytes())
                .with(ReaderOptions.defaults().withMaxBytesAhead(bytesAhead))
                .events()
                .test(10);
        // Write 50 MB while the subscriber requests only ten events.
        client.writer(stream, Serializers.bytes())
                .writeAll(Flowable.range(0, 50_000)
                        .map(i -> new byte[EVENT_BYTES])
                        .map(StreamRecord::of))
                .blockingAwait();
        SubscriberAwaiter.await(slow, 10).assertValueCount(10);
        long acknowledgements = 8L << 20;
        assertThat(storeStats().getLong("bytesSent") - before).isLessThan(acknowledgements + 2L * bytesAhead);

        long sentBeforeRequest = storeStats().getLong("bytesSent");
        slow.request(1000);
        SubscriberAwaiter.await(slow, 1010).assertValueCount(1010);
        assertThat(storeStats().getLong("bytesSent") - sentBeforeRequest)
                .isLessThan(1000L * STORED_BYTES + 3L * bytesAhead);
        slow.cancel();
    }

    @Test
    void readsAheadWhenDemandIsLow() {
        StreamName stream = stream("a", 1);
        client.writer(stream, Serializers.bytes())
                .writeAll(
                        Flowable.range(0, 3000).map(i -> new byte[EVENT_BYTES]).map(StreamRecord::of))
                .blockingAwait();
        double before = readCount();
        TestSubscriber<Event<byte[]>> subscriber =
                client.reader(stream, Serializers.bytes()).events().test(1);
        SubscriberAwaiter.await(subscriber, 1);
        eventually(() -> readCount() - before >= 2);
        subscriber.cancel();
    }

    @Test
    void fetchesNextBytesWhileSubscriberHandlesFirstEvent() {
        StreamName stream = stream("a", 1);
        client.writer(stream, Serializers.bytes())
                .writeAll(
                        Flowable.range(0, 3000).map(i -> new byte[EVENT_BYTES]).map(StreamRecord::of))
                .blockingAwait();
        double before = readCount();
        Semaphore handled = new Semaphore(0);
        TestSubscriber<Event<byte[]>> subscriber = client.reader(stream, Serializers.bytes())
                .events()
                .doOnNext(event -> handled.acquire())
                .test(1);
        try {
            eventually(() -> readCount() - before >= 2);
        } finally {
            handled.release();
            subscriber.cancel();
        }
    }

    @Test
    void sharesLargeEventBudgetAcrossSegments() {
        int segments = 50;
        int eventBytes = 100_000;
        int bytesAhead = 256 << 10;
        StreamName stream = stream("a", segments);
        client.writer(stream, Serializers.bytes())
                .writeAll(Flowable.range(0, 4 * segments)
                        .map(i -> new byte[eventBytes])
                        .map(StreamRecord::of))
                .blockingAwait();
        long before = storeStats().getLong("bytesSent");
        TestSubscriber<Event<byte[]>> slow = client.reader(stream, Serializers.bytes())
                .with(ReaderOptions.defaults().withMaxBytesAhead(bytesAhead))
                .events()
                .test(3);
        SubscriberAwaiter.await(slow, 3);
        assertThat(storeStats().getLong("bytesSent") - before).isLessThan(3L * eventBytes + 3L * bytesAhead);
        slow.request(Long.MAX_VALUE);
        SubscriberAwaiter.await(slow, 4 * segments);
        slow.cancel();
    }

    @Test
    void boundsMemoryWithSlowSubscriber() {
        StreamName stream = stream("a", 2);
        int events = 200_000;
        int writesPerRead = 1000;
        TestSubscriber<Event<byte[]>> slow = client.reader(stream, Serializers.bytes())
                .with(ReaderOptions.defaults().withMaxBytesAhead(1 << 20))
                .events()
                .test(1);
        EventWriter<byte[]> writer = client.writer(
                stream, Serializers.bytes(), WriterOptions.defaults().withMaxBytesInFlight(1 << 20));
        writeFullSpeed(writer, slow, events / 10, writesPerRead);
        long before = liveHeapBytes();
        writeFullSpeed(writer, slow, events, writesPerRead);
        int read = events / writesPerRead;
        SubscriberAwaiter.await(slow, read);
        assertThat(slow.values().size()).isGreaterThanOrEqualTo(read);
        // The heap includes the in-process server; both sides have handled 200 MB.
        assertThat(liveHeapBytes() - before).isLessThan(20L << 20);
        slow.cancel();
    }

    /** Writes events at full speed, requesting one event for every {@code writesPerRead} written. */
    private static void writeFullSpeed(
            EventWriter<byte[]> writer, TestSubscriber<Event<byte[]>> slow, int events, int writesPerRead) {
        writer.writeAll(Flowable.range(1, events)
                        .map(i -> {
                            if (i % writesPerRead == 0) {
                                slow.request(1);
                            }
                            return new byte[EVENT_BYTES];
                        })
                        .map(StreamRecord::of))
                .blockingAwait();
    }

    private static long liveHeapBytes() {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        return memory.getHeapMemoryUsage().getUsed();
    }

    @Test
    void sharesThreadsAndConnectionsAmongIdleReaders() {
        StreamName stream = stream("a", 1);
        int readers = 1000;
        AtomicInteger received = new AtomicInteger();
        // The first reader initializes all shared resources.
        var first = client.reader(stream, Serializers.utf8())
                .from(ReadFrom.latest())
                .events()
                .test();
        client.writer(stream, Serializers.utf8()).write("x").ignoreElement().blockingAwait();
        int threads = clientThreads();
        CompositeDisposable reading = new CompositeDisposable();
        for (int i = 0; i < readers; i++) {
            reading.add(client.reader(stream, Serializers.utf8())
                    .events()
                    .filter(event -> event.value().equals("wake up"))
                    .subscribe(event -> received.incrementAndGet(), Throwable::printStackTrace));
        }
        client.writer(stream, Serializers.utf8())
                .write("wake up")
                .ignoreElement()
                .blockingAwait();
        eventually(() -> received.get() == readers);
        assertThat(clientThreads()).isEqualTo(threads);
        // Two per client event loop: one for appends and one for other requests.
        assertThat(storeStats().getInteger("connections")).isLessThanOrEqualTo(2 * 2);
        reading.dispose();
        first.cancel();
    }

    /** A server throttles a writer by pausing its connection, which would also stall reads on that connection. */
    @Test
    void usesSeparateConnectionsForTableReadsAndUpdates() {
        TableName name = new TableName(scope, "t");
        admin.createTable(name, TableConfiguration.of(1, 1)).ignoreElement().blockingAwait();
        eventually(() -> storeStats().getInteger("connections") == 0);
        try (HeadraceClient other =
                HeadraceClient.connect(ClientOptions.of(server.controller()).withLoops(1))) {
            KeyValueTable<String, String> table =
                    other.table(name, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8());
            assertThat(table.exists("k").blockingGet()).isFalse();
            assertThat(storeStats().getInteger("connections")).isEqualTo(1);
            table.put("k", "v").ignoreElement().blockingAwait();
            table.remove("k").blockingAwait();
            assertThat(table.exists("k").blockingGet()).isFalse();
            assertThat(storeStats().getInteger("connections")).isEqualTo(2);
        }
    }

    @Test
    void releasesConnectionOfIdleRevisionedStream() {
        assertReleasesConnection((other, stream) -> other.revisionedStream(stream, Serializers.utf8())::write);
    }

    @Test
    void releasesConnectionOfIdleEventWriter() {
        WriterOptions options = WriterOptions.defaults().withDeadline(Duration.ofSeconds(20));
        assertReleasesConnection((other, stream) -> {
            EventWriter<String> writer = other.writer(stream, Serializers.utf8(), options);
            return event -> writer.write(event).ignoreElement();
        });
    }

    /** The append connection is replaced after 2,000 writers and closed once none of them uses it. */
    private void assertReleasesConnection(
            BiFunction<HeadraceClient, StreamName, Function<String, Completable>> newWriter) {
        StreamName stream = stream("a", 1);
        eventually(() -> storeStats().getInteger("connections") == 0);
        try (HeadraceClient other =
                HeadraceClient.connect(ClientOptions.of(server.controller()).withLoops(1))) {
            Function<String, Completable> first = newWriter.apply(other, stream);
            first.apply("0").blockingAwait();
            Flowable.range(1, 2000)
                    .flatMapCompletable(i -> newWriter.apply(other, stream).apply("" + i), false, 100)
                    .blockingAwait();
            eventually(() -> storeStats().getInteger("connections") == 1);
            first.apply("last").blockingAwait();
        }
        assertThat(readAll(stream)).hasSize(2002).endsWith("last");
    }

    @Test
    void releasesAllResourcesOnClose() {
        StreamName stream = stream("a", 2);
        StreamName bytes = stream("bytes", 1);
        TableName table = new TableName(scope, "t");
        admin.createTable(table, TableConfiguration.of(2, 4)).ignoreElement().blockingAwait();
        eventually(() -> storeStats().getInteger("connections") == 0);
        int threads = clientThreads();
        List<TestSubscriber<?>> abandoned = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            try (HeadraceClient other = HeadraceClient.connect(server.controller())) {
                other.writer(stream, Serializers.utf8())
                        .writeAll(Flowable.just("a", "b", "c").map(StreamRecord::of))
                        .blockingAwait();
                var unused = other.reader(stream, Serializers.utf8())
                        .events()
                        .take(3)
                        .toList()
                        .blockingGet();
                var reading = other.reader(stream, Serializers.utf8()).events().test();
                SubscriberAwaiter.await(reading, 3);
                other.byteWriter(bytes).write(ByteBuffer.allocate(10)).blockingAwait();
                var buffers = other.byteReader(bytes).bytes(0).test();
                SubscriberAwaiter.await(buffers, 1);
                KeyValueTable<String, String> entries =
                        other.table(table, TableKeySerializer.of(Serializers.utf8()), Serializers.utf8());
                entries.put("key" + i, "x").ignoreElement().blockingAwait();
                var scan = entries.entries(TableRange.all()).test(1);
                SubscriberAwaiter.await(scan, 1);
                abandoned.addAll(List.of(reading, buffers, scan));
            }
        }
        assertThat(abandoned)
                .allSatisfy(reading ->
                        reading.awaitDone(HANG_SECONDS, TimeUnit.SECONDS).assertError(ClosedException.class));
        eventually(() -> storeStats().getInteger("connections") == 0);
        eventually(() -> clientThreads() <= threads);
    }

    /** Counts the event loop threads of all clients and servers in this process. */
    private static int clientThreads() {
        return (int) Thread.getAllStackTraces().keySet().stream()
                .filter(thread -> thread.getName().startsWith("vert.x-eventloop"))
                .count();
    }
}
