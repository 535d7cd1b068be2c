/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.connector.RecordSizes;
import io.headrace.connector.SharedClient;
import java.io.IOException;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.apache.spark.sql.catalyst.InternalRow;
import org.apache.spark.sql.connector.write.DataWriter;
import org.apache.spark.sql.connector.write.WriterCommitMessage;

/** Writes the rows of one task attempt, preserving order per routing key. Confined to one executor thread. */
final class RowWriter implements DataWriter<InternalRow> {
    private final RowWriterFactory settings;
    private final long batch;
    private final SharedClient sharedClient;
    private final PendingWriteLimiter unacknowledged = new PendingWriteLimiter();

    /** Outputs by stream name. Most tasks have only one. */
    private final Map<String, TaskOutput> outputs = new TreeMap<>();

    RowWriter(RowWriterFactory settings, long batch) {
        this.settings = settings;
        this.batch = batch;
        this.sharedClient = SparkClientProvider.acquire(settings.connection());
    }

    @Override
    public void write(InternalRow row) throws IOException {
        RowFields fields = settings.fields();
        TaskOutput output = outputs.computeIfAbsent(fields.streamOf(row), this::open);
        StreamRecord<byte[]> record = fields.recordOf(row);
        unacknowledged.write(output.write(record), RecordSizes.heldBytes(record));
    }

    private TaskOutput open(String stream) {
        StreamName name = StreamName.of(stream);
        return settings.isExactlyOnce()
                ? new TransactionOutput(sharedClient.client(), name, settings.queryId(), batch)
                : new DirectTaskOutput(sharedClient.client(), name);
    }

    @Override
    public WriterCommitMessage commit() throws IOException {
        unacknowledged.awaitAll();
        Map<String, UUID> transactions = new TreeMap<>();
        outputs.forEach((stream, output) -> output.finish().ifPresent(id -> transactions.put(stream, id)));
        return new TaskCommitMessage(transactions);
    }

    @Override
    public void abort() {
        outputs.values().forEach(TaskOutput::abort);
    }

    @Override
    public void close() {
        sharedClient.close();
    }
}
