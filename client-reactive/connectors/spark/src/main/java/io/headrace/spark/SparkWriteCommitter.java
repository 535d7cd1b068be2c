/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.client.Transaction;
import io.headrace.client.admin.StreamTransactions;
import io.headrace.connector.ConnectionOptions;
import io.headrace.connector.SharedClient;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.apache.spark.sql.connector.write.BatchWrite;
import org.apache.spark.sql.connector.write.DataWriterFactory;
import org.apache.spark.sql.connector.write.PhysicalWriteInfo;
import org.apache.spark.sql.connector.write.WriterCommitMessage;
import org.apache.spark.sql.connector.write.streaming.StreamingDataWriterFactory;
import org.apache.spark.sql.connector.write.streaming.StreamingWrite;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Commits the output of a batch job or of one streaming batch. Runs on the driver.
 *
 * <p>Spark replays a batch if the driver exits before recording its completion. The stream tracks each query's
 * committed batches, so the transactions of a replayed batch are aborted.
 */
final class SparkWriteCommitter implements BatchWrite, StreamingWrite {
    private static final Logger LOG = LoggerFactory.getLogger(SparkWriteCommitter.class);
    private static final long POLL_MILLIS = 10;
    private static final long VISIBILITY_TIMEOUT_SECONDS = 60;

    private final ConnectionOptions connection;
    private final RowFields fields;
    private final boolean isExactlyOnce;

    /** The query ID, which is stable across restarts from a checkpoint, or the application ID of a batch write. */
    private final String queryId;
    /** The commit number of a batch write. A streaming query uses its batch IDs instead. */
    private final long batchNumber;

    SparkWriteCommitter(
            ConnectionOptions connection, RowFields fields, boolean isExactlyOnce, CommitIdentity identity) {
        this.connection = connection;
        this.fields = fields;
        this.isExactlyOnce = isExactlyOnce;
        this.queryId = identity.owner();
        this.batchNumber = identity.number();
    }

    @Override
    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
        return writerFactory();
    }

    @Override
    public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
        return writerFactory();
    }

    private RowWriterFactory writerFactory() {
        return new RowWriterFactory(connection, fields, isExactlyOnce, queryId, batchNumber);
    }

    /** Returns true so that only one attempt of a task prepares its transaction. */
    @Override
    public boolean useCommitCoordinator() {
        return true;
    }

    @Override
    public void commit(WriterCommitMessage[] messages) {
        commit(batchNumber, messages);
    }

    @Override
    public void abort(WriterCommitMessage[] messages) {
        abort(batchNumber, messages);
    }

    @Override
    public void commit(long batch, WriterCommitMessage[] messages) {
        Map<String, List<UUID>> written = byStream(messages);
        if (written.isEmpty()) {
            return;
        }
        try (SharedClient sharedClient = SparkClientProvider.acquire(connection)) {
            written.forEach((stream, transactions) -> {
                StreamTransactions prepared = transactionsOf(sharedClient.client(), stream);
                if (!InterruptibleCalls.await(prepared.commitAll(transactions, queryId, batch))) {
                    LOG.warn(
                            "Stream {} already contains batch {} of query {}; skipping the duplicate batch",
                            stream,
                            batch,
                            queryId);
                }
                // This also aborts transactions prepared by tasks that were subsequently lost.
                abortAll(prepared, stream);
                awaitVisible(prepared, Set.copyOf(transactions), stream);
            });
        }
    }

    /**
     * Waits until the committed events are readable. The server acknowledges a commit slightly earlier, but callers
     * expect to read the events as soon as the job finishes.
     */
    private void awaitVisible(StreamTransactions prepared, Set<UUID> transactions, String stream) {
        try {
            InterruptibleCalls.await(prepared.open()
                    .any(open -> open.status() == Transaction.Status.COMMITTING && transactions.contains(open.id()))
                    .repeatWhen(polls -> polls.delay(POLL_MILLIS, TimeUnit.MILLISECONDS))
                    .takeWhile(isCommitting -> isCommitting)
                    .ignoreElements()
                    .timeout(VISIBILITY_TIMEOUT_SECONDS, TimeUnit.SECONDS));
        } catch (RuntimeException e) {
            LOG.warn("Output of query {} to stream {} is committed but may not be readable yet", queryId, stream, e);
        }
    }

    /**
     * Aborts the query's transactions. Spark also calls this after a failed commit; commits that the server has
     * accepted are unaffected.
     */
    @Override
    public void abort(long batch, WriterCommitMessage[] messages) {
        Set<String> streams = new TreeSet<>(byStream(messages).keySet());
        if (!fields.fixedStream().isEmpty()) {
            // A task that was lost after preparing its transaction sent no commit message.
            streams.add(fields.fixedStream());
        }
        try (SharedClient sharedClient = SparkClientProvider.acquire(connection)) {
            streams.forEach(stream -> abortAll(transactionsOf(sharedClient.client(), stream), stream));
        }
    }

    private static StreamTransactions transactionsOf(HeadraceClient client, String stream) {
        return client.transactions(StreamName.of(stream));
    }

    private void abortAll(StreamTransactions prepared, String stream) {
        try {
            InterruptibleCalls.await(prepared.abortAll(queryId));
        } catch (RuntimeException e) {
            LOG.warn(
                    "Failed to abort transactions of query {} in stream {}; the next batch will retry",
                    queryId,
                    stream,
                    e);
        }
    }

    private static Map<String, List<UUID>> byStream(WriterCommitMessage[] messages) {
        Map<String, List<UUID>> all = new TreeMap<>();
        for (WriterCommitMessage message : messages) {
            if (message instanceof TaskCommitMessage task) { // null for incomplete tasks
                task.transactions()
                        .forEach((stream, id) -> all.computeIfAbsent(stream, absent -> new ArrayList<>())
                                .add(id));
            }
        }
        return all;
    }
}
