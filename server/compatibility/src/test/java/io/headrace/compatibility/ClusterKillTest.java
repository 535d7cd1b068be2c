/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.testkit.runner.HangLimit.HANG_NANOS;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.pravega.client.segment.impl.ServerTimeoutException;
import io.pravega.client.stream.EventStreamReader;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import io.pravega.client.stream.TxnFailedException;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.DisplayName;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Kills each cluster node once under load from the Pravega client. */
@DisplayName("Cluster failover")
@Tag("soak")
class ClusterKillTest {
    private static final int KEYS = 16;
    private static final int EVENTS = 2_000;
    private static final int PARTS = 3;

    @Test
    void failsOverWhenNodesAreKilled() throws Exception {
        assumeThat(Server.isHeadrace()).isTrue();
        try (ClusterProcesses cluster = Server.startCluster("cluster", 2);
                Client client = new Client(cluster)) {
            client.createScope();
            client.createStream("a", 4);
            client.createStream("t", 2);
            client.createCheckpointedGroup("g", "a");
            AtomicBoolean stop = new AtomicBoolean();
            AtomicBoolean allRead = new AtomicBoolean();
            KeyOrderVerifier order = new KeyOrderVerifier(KEYS);
            List<Future<?>> reading = new ArrayList<>();
            for (String id : List.of("r1", "r2")) {
                EventStreamReader<String> reader = client.reader(id, "g");
                reading.add(client.runAsync(() -> read(reader, order, allRead)));
            }
            KeyWriter writer = new KeyWriter(client.writer("a"), KEYS);
            Future<?> writing = client.runAsync(() -> write(writer, stop));
            TransactionalEventStreamWriter<String> transactions = client.transactions("t");
            Set<Integer> committed = new TreeSet<>();
            AtomicLong commits = new AtomicLong();
            Future<?> committing = client.runAsync(() -> commit(transactions, committed, commits, stop));

            awaitProgress(writer, writing, commits, committing);
            for (int node = 0; node < 2; node++) {
                cluster.kill(node);
                awaitProgress(writer, writing, commits, committing);
                cluster.restart(node);
                awaitProgress(writer, writing, commits, committing);
            }
            stop.set(true);
            writing.get(HANG_SECONDS, TimeUnit.SECONDS);
            committing.get(HANG_SECONDS, TimeUnit.SECONDS);
            awaitRead(order, writer, reading);
            allRead.set(true);
            for (Future<?> reader : reading) {
                reader.get(HANG_SECONDS, TimeUnit.SECONDS);
            }
            order.assertComplete(writer);
            assertTransactions(client, committed);
        }
    }

    /** Waits for writes and commits to progress. Each round is flushed, so the acknowledgements cover all segments. */
    private static void awaitProgress(KeyWriter writer, Future<?> writing, AtomicLong commits, Future<?> committing)
            throws Exception {
        long targetCommits = commits.get() + 3;
        writer.awaitAcknowledged(writer.acknowledged() + EVENTS, writing);
        while (commits.get() < targetCommits) {
            assertThat(committing.isDone()).as("transaction task has stopped").isFalse();
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    private static void write(KeyWriter writer, AtomicBoolean stop) throws InterruptedException {
        while (!stop.get()) {
            writer.writeRounds(10);
            writer.flush();
        }
    }

    private static void commit(
            TransactionalEventStreamWriter<String> writer,
            Set<Integer> committed,
            AtomicLong commits,
            AtomicBoolean stop)
            throws TxnFailedException {
        for (int number = 0; !stop.get(); number++) {
            Transaction<String> transaction = writer.beginTxn();
            for (int part = 0; part < PARTS; part++) {
                transaction.writeEvent("key-" + part, number + "#" + part);
            }
            transaction.commit();
            committed.add(number);
            commits.incrementAndGet();
        }
    }

    private static void read(EventStreamReader<String> reader, KeyOrderVerifier order, AtomicBoolean stop) {
        while (!stop.get()) {
            try {
                order.readOnce(reader);
            } catch (ServerTimeoutException e) {
                // The segment had no owner for longer than the client's timeout. The next read retries.
            }
        }
    }

    private static void awaitRead(KeyOrderVerifier order, KeyWriter writer, List<Future<?>> reading) throws Exception {
        long deadline = System.nanoTime() + HANG_NANOS;
        while (order.count() < writer.acknowledged()) {
            assertThat(System.nanoTime()).as("%s events read", order.count()).isLessThan(deadline);
            for (Future<?> reader : reading) {
                if (reader.isDone()) {
                    reader.get();
                }
            }
            TimeUnit.MILLISECONDS.sleep(10);
        }
    }

    /** Asserts that every committed transaction is fully readable. The last commit may still be in progress. */
    private static void assertTransactions(Client client, Set<Integer> committed) {
        client.createGroup("h", "t");
        EventStreamReader<String> reader = client.reader("r3", "h");
        Set<String> parts = new TreeSet<>();
        Set<Integer> numbers = new TreeSet<>();
        long deadline = System.nanoTime() + HANG_NANOS;
        String event = Client.next(reader);
        while (event != null || !(numbers.containsAll(committed) && parts.size() == PARTS * numbers.size())) {
            assertThat(System.nanoTime()).as("parts %s of %s", parts, committed).isLessThan(deadline);
            if (event != null) {
                assertThat(parts.add(event)).as(event).isTrue();
                numbers.add(Integer.parseInt(event.substring(0, event.indexOf('#'))));
            }
            event = reader.readNextEvent(500).getEvent();
        }
    }
}
