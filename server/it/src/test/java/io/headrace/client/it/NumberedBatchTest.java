/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.it;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.Administration;
import io.headrace.client.ConflictException;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.HeadraceException;
import io.headrace.client.KeyRange;
import io.headrace.client.NumberedWriter;
import io.headrace.client.OutOfSequenceException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.StreamSegment;
import io.headrace.client.WriterOptions;
import io.headrace.server.TestServer;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.net.URI;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Verifies numbered batches across lost connections, writer crashes, takeovers and scaling. */
final class NumberedBatchTest {
    private static final StreamName STREAM = new StreamName("scope", "a");
    private static final int KEYS = 23;

    /** The wire type of an acknowledgement. */
    private static final int DATA_APPENDED = 7;

    private final Random random = new Random(Long.getLong("headrace.seed", 1));
    private final AtomicInteger acknowledged = new AtomicInteger();
    private TestServer server;
    private DisconnectingProxy proxy;
    private HeadraceClient client;
    private Administration admin;

    @BeforeEach
    void start(@TempDir Path data) {
        server = TestServer.advertising(data, DisconnectingProxy.HOST);
        proxy = DisconnectingProxy.start(server.storePort());
        client = connect();
        admin = client.administration();
        admin.createScope("scope")
                .flatMap(created -> admin.createStream(STREAM, StreamConfiguration.fixed(2)))
                .ignoreElement()
                .blockingAwait();
    }

    @AfterEach
    void stop() {
        client.close();
        proxy.close();
        server.close();
    }

    private HeadraceClient connect() {
        return HeadraceClient.connect(
                URI.create("tcp://127.0.0.1:" + server.controller().getPort()));
    }

    private static NumberedWriter<String> writer(HeadraceClient owner) {
        return owner.numberedWriter(STREAM, "p", Serializers.utf8(), WriterOptions.defaults());
    }

    private Single<List<Boolean>> write(NumberedWriter<String> writer, int after, int count) {
        return writer.writeBatch(
                        after + 1L,
                        IntStream.range(after, after + count)
                                .mapToObj(
                                        i -> StreamRecord.of(i % KEYS + "/" + i).withKey("key-" + i % KEYS))
                                .toList())
                .doOnSuccess(areNew -> acknowledged.accumulateAndGet(after + count, Math::max))
                .map(results ->
                        results.stream().map(result -> !result.isDuplicate()).toList());
    }

    /** Replaces up to three adjacent segments, and leaves the others open. */
    private void scale() {
        List<StreamSegment> all = admin.currentSegments(STREAM).blockingGet().stream()
                .sorted(Comparator.comparingDouble(StreamSegment::low))
                .toList();
        int from = random.nextInt(all.size());
        List<StreamSegment> old = all.subList(from, Math.min(all.size(), from + 1 + random.nextInt(3)));
        double low = old.get(0).low();
        double high = old.get(old.size() - 1).high();
        double middle = low + (high - low) * random.nextDouble(0.2, 0.8);
        admin.scale(
                        STREAM,
                        old.stream().map(StreamSegment::id).collect(Collectors.toSet()),
                        List.of(new KeyRange(low, middle), new KeyRange(middle, high)))
                .blockingAwait();
    }

    private void assertStored(int count) {
        ClientTest.assertOrder(
                client.reader(STREAM, Serializers.utf8())
                        .until(admin.tail(STREAM).blockingGet())
                        .events()
                        .map(Event::value)
                        .toList()
                        .blockingGet(),
                KEYS,
                count);
    }

    /** Crashes a writer after its next batch has been sent, but before it learns the outcome. */
    private void crashDuringBatch(int count) {
        try (HeadraceClient doomed = connect()) {
            NumberedWriter<String> writer = writer(doomed);
            write(writer, acknowledged.get(), 100).ignoreElement().blockingAwait();
            // The sealed segments reject their part of the batch, which leaves gaps.
            admin.scale(STREAM, Set.of(1L), List.of(new KeyRange(0.5, 0.75), new KeyRange(0.75, 1)))
                    .blockingAwait();
            proxy.dropNextAndBlock(DATA_APPENDED);
            var unused = write(writer, acknowledged.get(), count).test();
            eventually(proxy::hasDropped);
        }
        proxy.unblock();
    }

    @Test
    void requiresInterruptedBatchToBeResent() {
        crashDuringBatch(200);
        scale();
        NumberedWriter<String> second = writer(client);
        assertThatThrownBy(() -> second.last().blockingGet())
                .isInstanceOfSatisfying(
                        OutOfSequenceException.class,
                        gap -> assertThat(gap.last()).isEqualTo(100));
        assertThatThrownBy(() -> write(second, 200, 1).blockingGet()).isInstanceOf(OutOfSequenceException.class);
        assertThat(write(second, 100, 50).blockingGet()).contains(true, false);
        second.close().blockingAwait();
        scale();

        NumberedWriter<String> third = writer(client);
        assertThat(write(third, 150, 150).blockingGet()).contains(true, false);
        assertThat(third.last().blockingGet()).isEqualTo(300);
        assertStored(300);
        // Version 0.2 makes this request when it finds an open parallel session.
        assertThatThrownBy(() -> admin.segments(STREAM, 1 << 30).blockingGet()).isInstanceOf(HeadraceException.class);
    }

    @Test
    void storesEachEventOnceDespiteRandomFaults() {
        int offered = 0;
        for (int round = 0; round < Integer.getInteger("headrace.rounds", 10); round++) {
            proxy.scheduleDisconnects(random.nextInt(3), 5_000);
            try (HeadraceClient doomed = connect()) {
                NumberedWriter<String> writer = writer(doomed);
                int after = Math.max(0, acknowledged.get() - random.nextInt(50));
                int size = 20 + random.nextInt(100);
                offered = Math.max(offered, after + 40 * size);
                var results = Flowable.range(0, 40)
                        .concatMapEager(
                                i -> write(writer, after + i * size, size)
                                        .materialize()
                                        .toFlowable(),
                                4,
                                1)
                        .dematerialize(result -> result)
                        .cache();
                results.take(1 + random.nextInt(5)).ignoreElements().blockingAwait();
                if (random.nextBoolean()) {
                    scale();
                }
                if (random.nextBoolean()) {
                    write(writer(client), acknowledged.get(), 1).ignoreElement().blockingAwait();
                    results.ignoreElements()
                            .onErrorComplete(ConflictException.class::isInstance)
                            .blockingAwait();
                }
            }
            if (random.nextBoolean()) {
                scale();
            }
        }
        proxy.scheduleDisconnects(0, 1);
        write(writer(client), acknowledged.get(), offered + 1 - acknowledged.get())
                .ignoreElement()
                .blockingAwait();
        assertStored(offered + 1);
    }
}
