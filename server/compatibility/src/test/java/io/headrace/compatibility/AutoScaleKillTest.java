/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.pravega.client.segment.impl.ServerTimeoutException;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.ScalingPolicy;
import io.pravega.client.stream.StreamConfiguration;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.TxnFailedException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;

/** Runs against a server whose auto-scaling clock is accelerated 120 times. */
@DisplayName("Auto-scaling across server crashes")
class AutoScaleKillTest {
    private static final int PLAIN_KEYS = 14;
    private static final int TRANSACTION_KEYS = 2;
    private static final int EVENTS = 5;

    @Case(value = "AUT-08", durable = true)
    void preservesEventsWhenKilledDuringAutoScaling() throws Exception {
        try (HeadraceProcess server = Server.startHeadrace("auto-scale-kill", "--scaling-speedup", "120");
                Client client = new Client(server)) {
            client.createScope();
            StreamConfiguration growing = StreamConfiguration.builder()
                    .scalingPolicy(ScalingPolicy.byEventRate(1, 3, 1))
                    .build();
            assertThat(client.streams().createStream(client.scope(), "a", growing))
                    .isTrue();
            client.createCheckpointedGroup("g", "a");
            KeyOrderVerifier order = new KeyOrderVerifier(PLAIN_KEYS + TRANSACTION_KEYS);
            AtomicBoolean allRead = new AtomicBoolean();
            List<Future<?>> reading = new ArrayList<>();
            for (String id : List.of("r1", "r2")) {
                EventStreamReader<String> reader = client.reader(id, "g");
                reading.add(client.runAsync(() -> read(reader, order, allRead)));
            }
            AtomicBoolean stop = new AtomicBoolean();
            List<Future<?>> writing = new ArrayList<>();
            KeyWriter plain = new KeyWriter(client.writer("a"), PLAIN_KEYS + TRANSACTION_KEYS);
            writing.add(client.runAsync(() -> writePlain(plain, stop)));
            List<AtomicLong> committed = new ArrayList<>();
            for (int i = 0; i < TRANSACTION_KEYS; i++) {
                int key = PLAIN_KEYS + i;
                AtomicLong count = new AtomicLong();
                committed.add(count);
                TransactionalEventStreamWriter<String> writer = client.transactions("a");
                writing.add(client.runAsync(() -> writeTransactions(writer, key, count, stop)));
            }

            awaitSplit(server, client, 0);
            for (int kill = 0; kill < 2; kill++) {
                server.kill();
                int splits = kill + 1;
                server.restart();
                awaitSplit(server, client, splits);
            }
            stop.set(true);
            for (Future<?> writer : writing) {
                writer.get(HANG_SECONDS, TimeUnit.SECONDS);
            }
            long total = plain.acknowledged()
                    + committed.stream().mapToLong(AtomicLong::get).sum();
            awaitRead(order, total, reading);
            allRead.set(true);
            for (Future<?> reader : reading) {
                reader.get(HANG_SECONDS, TimeUnit.SECONDS);
            }
            order.assertContains(plain);
            for (int i = 0; i < TRANSACTION_KEYS; i++) {
                assertThat(order.count(PLAIN_KEYS + i))
                        .isEqualTo(committed.get(i).intValue());
            }
            assertThat(order.count()).isEqualTo(total);
        }
    }

    private static void read(EventStreamReader<String> reader, KeyOrderVerifier order, AtomicBoolean stop) {
        while (!stop.get()) {
            try {
                order.readOnce(reader);
            } catch (ServerTimeoutException e) {
                // The restart exceeded the client's 30-second timeout. The next read retries.
            }
        }
    }

    private static void writePlain(KeyWriter writer, AtomicBoolean stop) throws InterruptedException {
        while (!stop.get()) {
            for (int key = 0; key < PLAIN_KEYS; key++) {
                writer.write(key);
            }
            writer.flush();
        }
    }

    /** Commits transactions sequentially so that their events are ordered. Aborts every third transaction. */
    private static void writeTransactions(
            TransactionalEventStreamWriter<String> writer, int key, AtomicLong committed, AtomicBoolean stop)
            throws TxnFailedException {
        for (int i = 0; !stop.get(); i++) {
            Transaction<String> transaction = writer.beginTxn();
            for (int n = 0; n < EVENTS; n++) {
                transaction.writeEvent("key-" + key, key + "#" + (committed.get() + n) + "#");
            }
            if (i % 3 == 2) {
                transaction.abort();
            } else {
                transaction.commit();
                committed.addAndGet(EVENTS);
            }
        }
    }

    /** Waits for more than {@code previousSplits} split decisions, and returns while the last split is in progress. */
    private static void awaitSplit(HeadraceProcess server, Client client, int previousSplits) {
        eventually(
                "another split",
                () -> server.scalingStatus(client.scope(), "a"),
                scaling -> countSplits(scaling) > previousSplits);
    }

    /** Returns the number of split decisions. */
    private static int countSplits(String scaling) {
        int decisions = scaling.indexOf("\"decisions\"");
        return decisions < 0 ? 0 : scaling.substring(decisions).split("\"split\"", -1).length - 1;
    }

    private static void awaitRead(KeyOrderVerifier order, long total, List<Future<?>> reading) throws Exception {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (order.count() < total) {
            assertThat(System.nanoTime())
                    .as("%s of %s events", order.count(), total)
                    .isLessThan(deadline);
            for (Future<?> reader : reading) {
                if (reader.isDone()) {
                    reader.get();
                }
            }
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }
}
