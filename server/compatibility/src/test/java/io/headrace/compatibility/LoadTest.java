/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_LIMIT;
import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.runner.TestTier;
import io.pravega.client.stream.EventRead;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.ReaderConfig;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.TxnFailedException;
import io.pravega.client.stream.impl.ByteArraySerializer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;

@DisplayName("Load: high volume, large events and crashes")
class LoadTest {
    @Tag("scaled")
    @Case({"ORD-01", "WR-12", "HVY-01"})
    void preservesKeyOrderAtHighVolume(Client client) throws Exception {
        int keys = 1_000;
        int events = TestTier.size(5_000, 1_000_000);
        client.createStream("a", 8);
        client.createGroup("g", "a");
        KeyOrderVerifier order = new KeyOrderVerifier(keys);
        Future<?> first = client.runAsync(() -> order.read(client.reader("r1", "g"), events));
        Future<?> second = client.runAsync(() -> order.read(client.reader("r2", "g"), events));
        KeyWriter writer = new KeyWriter(client.writer("a"), keys);
        for (int i = 0; i < events; i++) {
            writer.write(i % keys);
        }
        writer.flush();
        first.get(HANG_SECONDS, TimeUnit.SECONDS);
        second.get(HANG_SECONDS, TimeUnit.SECONDS);
        order.assertComplete(writer);
    }

    @Case({"WR-05", "HVY-02"})
    void roundTripsEventsUpToMaxSize(Client client) {
        client.createStream("a", 1);
        int mebibyte = 1 << 20;
        int largest = 8 * mebibyte;
        List<byte[]> events = new ArrayList<>();
        Random random = new Random(42);
        for (int size : new int[] {
            1,
            2,
            7,
            8,
            9,
            100,
            1_023,
            65_535,
            65_536,
            523_256,
            523_264,
            523_265,
            mebibyte - 100,
            mebibyte - 36,
            mebibyte,
            mebibyte + 1,
            3 * mebibyte + 17,
            largest - 1,
            largest,
            1
        }) {
            byte[] event = new byte[size];
            random.nextBytes(event);
            events.add(event);
        }
        try (EventStreamWriter<byte[]> writer = client.writer(
                "a", new ByteArraySerializer(), EventWriterConfig.builder().build())) {
            events.forEach(event -> writer.writeEvent("k", event).join());
        }
        client.createGroup("g", "a");
        try (EventStreamReader<byte[]> reader = client.events()
                .createReader(
                        "r",
                        "g",
                        new ByteArraySerializer(),
                        ReaderConfig.builder().build())) {
            for (byte[] event : events) {
                assertThat(nextBytes(reader)).isEqualTo(event);
            }
        }
    }

    @Tag(Server.CLUSTER)
    @Tag("scaled")
    @Case({"WR-02", "RGP-11", "HVY-03"})
    void deliversEachEventOnceWithConcurrentClients(Client client) throws Exception {
        int keys = 40;
        int events = TestTier.size(4_000, 100_000);
        client.createStream("a", 4);
        client.createGroup("g", "a");
        KeyOrderVerifier order = new KeyOrderVerifier(keys);
        List<Future<?>> readers = new ArrayList<>();
        for (String id : List.of("r1", "r2", "r3")) {
            readers.add(client.runAsync(() -> order.read(client.reader(id, "g"), events)));
        }
        List<KeyWriter> writers = new ArrayList<>();
        List<Future<?>> writing = new ArrayList<>();
        for (int w = 0; w < 4; w++) {
            int first = w * keys / 4;
            KeyWriter writer = new KeyWriter(client.writer("a"), keys);
            writers.add(writer);
            writing.add(client.runAsync(() -> {
                for (int i = 0; i < events / 4; i++) {
                    writer.write(first + i % (keys / 4));
                }
                writer.flush();
            }));
        }
        for (Future<?> task : writing) {
            task.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
        // A failed reader keeps its segments and stalls the others, so its error must be reported first.
        eventually(() -> readers.stream().anyMatch(Future::isDone));
        for (Future<?> task : readers.stream().filter(Future::isDone).toList()) {
            task.get();
        }
        for (Future<?> task : readers) {
            task.get(HANG_SECONDS, TimeUnit.SECONDS);
        }
        writers.forEach(order::assertContains);
        assertThat(order.count()).isEqualTo(events);
    }

    @Tag("scaled")
    @Case(
            value = {"WR-07", "HVY-04"},
            durable = true)
    void preservesEventsAcrossRepeatedCrashes(Server server) throws Exception {
        int keys = 50;
        try (Client client = new Client(server)) {
            client.createStream("a", 4);
            KeyWriter writer = new KeyWriter(client.writer("a"), keys);
            AtomicBoolean stop = new AtomicBoolean();
            Future<?> writing = client.runAsync(() -> {
                for (int i = 0; !stop.get(); i++) {
                    writer.write(i % keys);
                }
                writer.flush();
            });
            for (int kill = 0; kill < TestTier.size(2, 5); kill++) {
                writer.awaitAcknowledged(writer.acknowledged() + TestTier.size(1_000, 20_000), writing);
                server.kill();
                server.restart();
            }
            writer.awaitAcknowledged(writer.acknowledged() + TestTier.size(1_000, 20_000), writing);
            stop.set(true);
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
            client.createGroup("g", "a");
            KeyOrderVerifier order = new KeyOrderVerifier(keys);
            order.read(client.reader("r", "g"), writer.acknowledged());
            Client.assertNothingToRead(client.reader("r2", "g"));
            order.assertComplete(writer);
        }
    }

    @Tag("scaled")
    @Case(value = "TXN-26", durable = true)
    void preservesTransactionsAcrossCrashes(Server server) throws Exception {
        try (Client client = new Client(server)) {
            client.createStream("a", 3);
            Set<String> committed = ConcurrentHashMap.newKeySet();
            AtomicBoolean stop = new AtomicBoolean();
            List<Future<?>> writing = new ArrayList<>();
            for (String name : List.of("w1", "w2", "w3")) {
                TransactionalEventStreamWriter<String> writer = client.transactions("a");
                writing.add(client.runAsync(() -> {
                    for (int i = 0; !stop.get(); i++) {
                        writeTransaction(writer.beginTxn(), name + "/" + i, i % 3 == 2, committed);
                    }
                }));
            }
            for (int kill = 0; kill < 2; kill++) {
                awaitSize(committed, committed.size() + TestTier.size(30, 100));
                server.kill();
                server.restart();
            }
            awaitSize(committed, committed.size() + TestTier.size(30, 100));
            stop.set(true);
            for (Future<?> task : writing) {
                task.get(HANG_SECONDS, TimeUnit.SECONDS);
            }
            assertThat(client.readAll(committed.size(), "a")).containsExactlyInAnyOrderElementsOf(committed);
        }
    }

    private static void writeTransaction(
            Transaction<String> transaction, String name, boolean aborted, Set<String> committed)
            throws TxnFailedException {
        List<String> events =
                IntStream.range(0, 5).mapToObj(n -> name + "/" + n).toList();
        for (String event : events) {
            transaction.writeEvent(event, event);
        }
        if (aborted) {
            transaction.abort();
        } else {
            transaction.commit();
            committed.addAll(events);
        }
    }

    private static void awaitSize(Set<String> set, int size) {
        eventually(size + " committed events", set::size, committed -> committed >= size);
    }

    private static byte[] nextBytes(EventStreamReader<byte[]> reader) {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (System.nanoTime() < deadline) {
            EventRead<byte[]> read = reader.readNextEvent(1000);
            if (read.getEvent() != null) {
                return read.getEvent();
            }
        }
        throw new AssertionError("no event received within " + HANG_LIMIT);
    }
}
