/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamName;
import io.headrace.client.StreamTransactions;
import io.headrace.client.Transaction;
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
 * Commits what the tasks of a job have written, or those of one batch of a streaming query. On the driver.
 *
 * <p>A batch is repeated if the driver ends before Spark has noted that it was done. The stream remembers which batches of a query were
 * committed, so the second time their transactions are aborted.
 */
final class JobWrite implements BatchWrite, StreamingWrite {
    private static final Logger LOG = LoggerFactory.getLogger(JobWrite.class);
    private static final long POLL_MILLIS = 10;
    private static final long VISIBLE_SECONDS = 60;

    private final ConnectionOptions connection;
    private final RowFields fields;
    private final boolean isExactlyOnce;

    /** Of a streaming query: the same after each restart from its checkpoint. */
    private final String query;

    JobWrite(ConnectionOptions connection, RowFields fields, boolean isExactlyOnce, String query) {
        this.connection = connection;
        this.fields = fields;
        this.isExactlyOnce = isExactlyOnce;
        this.query = query;
    }

    @Override
    public DataWriterFactory createBatchWriterFactory(PhysicalWriteInfo info) {
        return writers();
    }

    @Override
    public StreamingDataWriterFactory createStreamingWriterFactory(PhysicalWriteInfo info) {
        return writers();
    }

    private RowWriterFactory writers() {
        return new RowWriterFactory(connection, fields, isExactlyOnce, query);
    }

    /** Of several attempts of a task, one may prepare its transaction. */
    @Override
    public boolean useCommitCoordinator() {
        return true;
    }

    @Override
    public void commit(WriterCommitMessage[] messages) {
        commit(0, messages);
    }

    @Override
    public void abort(WriterCommitMessage[] messages) {
        abort(0, messages);
    }

    @Override
    public void commit(long batch, WriterCommitMessage[] messages) {
        Map<String, List<UUID>> written = byStream(messages);
        if (written.isEmpty()) {
            return;
        }
        try (SharedClient use = Clients.use(connection)) {
            written.forEach((stream, transactions) -> {
                StreamTransactions prepared = prepared(use.client(), stream);
                if (!Answers.await(prepared.commitAll(transactions, query, batch))) {
                    LOG.warn("{} has batch {} of the query {} already: it is not written again", stream, batch, query);
                }
                // Also those of tasks that were lost when they had prepared them.
                abortAll(prepared, stream);
                awaitVisible(prepared, Set.copyOf(transactions), stream);
            });
        }
    }

    /** A commit is answered when it is decided. Who reads right after the job expects its events, which come a moment later. */
    private void awaitVisible(StreamTransactions prepared, Set<UUID> transactions, String stream) {
        try {
            Answers.await(prepared.open()
                    .any(open -> open.status() == Transaction.Status.COMMITTING && transactions.contains(open.id()))
                    .repeatWhen(asked -> asked.delay(POLL_MILLIS, TimeUnit.MILLISECONDS))
                    .takeWhile(isCommitting -> isCommitting)
                    .ignoreElements()
                    .timeout(VISIBLE_SECONDS, TimeUnit.SECONDS));
        } catch (RuntimeException e) {
            LOG.warn("what the query {} has written to {} is committed, but may not be readable yet", query, stream, e);
        }
    }

    /** Spark calls this after a failed commit, too. What the stream has decided to commit stays. */
    @Override
    public void abort(long batch, WriterCommitMessage[] messages) {
        Set<String> streams = new TreeSet<>(byStream(messages).keySet());
        if (!fields.only().isEmpty()) {
            // A task that was lost when it had prepared its transaction has told nobody.
            streams.add(fields.only());
        }
        try (SharedClient use = Clients.use(connection)) {
            streams.forEach(stream -> abortAll(prepared(use.client(), stream), stream));
        }
    }

    private static StreamTransactions prepared(HeadraceClient client, String stream) {
        return client.transactions(StreamName.of(stream));
    }

    private void abortAll(StreamTransactions prepared, String stream) {
        try {
            Answers.await(prepared.abortAll(query));
        } catch (RuntimeException e) {
            LOG.warn("transactions of the query {} are left in {}; the next batch aborts them", query, stream, e);
        }
    }

    private static Map<String, List<UUID>> byStream(WriterCommitMessage[] messages) {
        Map<String, List<UUID>> all = new TreeMap<>();
        for (WriterCommitMessage message : messages) {
            if (message instanceof Written task) { // null for tasks that did not end
                task.transactions().forEach((stream, id) -> all.computeIfAbsent(stream, absent -> new ArrayList<>())
                        .add(id));
            }
        }
        return all;
    }
}
