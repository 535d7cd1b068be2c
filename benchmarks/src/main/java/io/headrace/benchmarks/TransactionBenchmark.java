/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.benchmarks;

import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.stream.Transaction;
import io.pravega.client.stream.TransactionalEventStreamWriter;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import org.HdrHistogram.Histogram;

/**
 * Measures transactions of ten 1 KB events on a single-segment stream. Each transaction is polled until committed,
 * because the client has no commit notification.
 */
final class TransactionBenchmark {
    private static final int EVENTS = 10;
    private static final int WARM_UP_SECONDS = 20;
    private static final int MEASURED_SECONDS = 10;

    /**
     * The client closes a pooled connection after 2,000 transactions, even while it is in use. Each thread therefore
     * uses its own connections and replaces them before that limit.
     */
    private static final int MAX_TRANSACTIONS_PER_CONNECTION = 1_000;

    /** Interval between status polls. */
    private static final long POLL_MILLIS = 1;

    private static final long COMMIT_TIMEOUT_SECONDS = 30;

    private TransactionBenchmark() {}

    static void measure(BenchmarkClient client, ResultRecorder results) throws Exception {
        Histogram one = run(client, 1);
        results.add(Metric.TRANSACTIONS_1, (double) one.getTotalCount() / MEASURED_SECONDS);
        results.addMillis(Metric.TRANSACTION_1_P50, one, 50);
        results.addMillis(Metric.TRANSACTION_1_P99, one, 99);
        Histogram eight = run(client, 8);
        results.add(Metric.TRANSACTIONS_8, (double) eight.getTotalCount() / MEASURED_SECONDS);
        results.addMillis(Metric.TRANSACTION_8_P50, eight, 50);
        results.addMillis(Metric.TRANSACTION_8_P99, eight, 99);
    }

    /** Returns the latencies, in nanoseconds, of the transactions that completed in the measurement window. */
    private static Histogram run(BenchmarkClient client, int threads) throws Exception {
        String stream = "transactions-" + threads;
        client.createStream(stream, 1);
        Histogram all = new Histogram(3);
        ExecutorService executor = Executors.newFixedThreadPool(threads);
        try {
            long start = System.nanoTime();
            List<Future<Histogram>> running = new ArrayList<>();
            for (int i = 0; i < threads; i++) {
                running.add(executor.submit(() -> runWriterLoop(client, stream, start)));
            }
            for (Future<Histogram> future : running) {
                all.add(future.get(2 * BenchmarkClient.TIMEOUT_SECONDS, TimeUnit.SECONDS));
            }
        } finally {
            executor.shutdownNow();
        }
        return all;
    }

    private static Histogram runWriterLoop(BenchmarkClient client, String stream, long start) throws Exception {
        long from = start + TimeUnit.SECONDS.toNanos(WARM_UP_SECONDS);
        long to = from + TimeUnit.SECONDS.toNanos(MEASURED_SECONDS);
        Histogram nanos = new Histogram(3);

        while (System.nanoTime() < to) {
            try (EventStreamClientFactory connections = client.connect();
                    TransactionalEventStreamWriter<byte[]> writer =
                            BenchmarkClient.transactionalWriter(connections, stream)) {
                long begin = System.nanoTime();
                for (int i = 0; i < MAX_TRANSACTIONS_PER_CONNECTION && begin < to; i++) {
                    commit(writer);
                    long end = System.nanoTime();
                    if (end >= from && end < to) {
                        nanos.recordValue(end - begin);
                    }
                    begin = end;
                }
            }
        }
        return nanos;
    }

    private static void commit(TransactionalEventStreamWriter<byte[]> writer) throws Exception {
        Transaction<byte[]> transaction = writer.beginTxn();
        for (int i = 0; i < EVENTS; i++) {
            transaction.writeEvent("key", Payload.randomBytes(1_024));
        }
        transaction.commit();
        awaitCommitted(transaction);
    }

    private static void awaitCommitted(Transaction<byte[]> transaction) throws InterruptedException {
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(COMMIT_TIMEOUT_SECONDS);
        for (Transaction.Status status = transaction.checkStatus();
                status != Transaction.Status.COMMITTED;
                status = transaction.checkStatus()) {
            if (status != Transaction.Status.COMMITTING || System.nanoTime() > deadline) {
                throw new IllegalStateException("transaction did not commit, status is " + status);
            }
            TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
        }
    }
}
