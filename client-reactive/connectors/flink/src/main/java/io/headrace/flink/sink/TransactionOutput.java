/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.RejectedException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.client.Transaction;
import io.headrace.client.admin.StreamTransactions;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the events between two checkpoints in one transaction, which is started by the first event.
 *
 * <p>The transaction is prepared at the checkpoint and then stays open until it is committed. On servers that do not
 * support prepared transactions, it stays open only until its lease expires.
 */
final class TransactionOutput implements StreamOutput {
    private static final Logger LOG = LoggerFactory.getLogger(TransactionOutput.class);
    private static final int MAX_EVENT_BYTES = 8 << 20;

    /** The lease used until a transaction is prepared. Short, so that the transaction expires soon after a crash. */
    private static final Duration SHORT_LEASE = Duration.ofMinutes(1);

    /** Synthetic routing keys that spread keyless events across segments. Not used if the stream would store them. */
    private static final String[] SYNTHETIC_KEYS =
            IntStream.range(0, 64).mapToObj(String::valueOf).toArray(String[]::new);

    private final StreamName stream;
    private final WriterName name;
    private final SinkOptions options;
    private final HeadraceClient client;
    private final InFlightEventTracker inFlight;
    private final MailboxWaiter task;
    private final StreamTransactions transactions;
    private final LeasedTransactionTracker leased = new LeasedTransactionTracker();

    /** Created on the first event, after checking whether the server supports prepared transactions. */
    private @Nullable EventWriter<byte[]> writer;

    private boolean canPrepare;
    private StreamFormat format = StreamFormat.VALUES;
    private @Nullable Transaction<byte[]> open;
    private long lastNumber;
    private int nextKeyIndex;

    TransactionOutput(
            StreamName stream,
            WriterName name,
            SinkOptions options,
            HeadraceClient client,
            InFlightEventTracker inFlight,
            MailboxWaiter task) {
        this.stream = stream;
        this.name = name;
        this.options = options;
        this.client = client;
        this.inFlight = inFlight;
        this.task = task;
        this.transactions = client.transactions(stream);
    }

    @Override
    public void write(StreamRecord<byte[]> record) throws IOException, InterruptedException {
        if (record.value().length > MAX_EVENT_BYTES) {
            throw new IOException("event of " + record.value().length + " bytes for stream " + stream
                    + " exceeds the transactional limit of " + MAX_EVENT_BYTES
                    + " bytes; reduce the event size or use at-least-once delivery");
        }
        Transaction<byte[]> transaction = open;
        if (transaction == null) {
            transaction = task.await(writer().begin(), "begin a transaction in stream " + stream);
            open = transaction;
        }
        StreamRecord<byte[]> keyed = record.keyBytes().isPresent() || format == StreamFormat.RECORDS
                ? record
                : record.withKey(SYNTHETIC_KEYS[nextKeyIndex++ & (SYNTHETIC_KEYS.length - 1)]);
        inFlight.send(transaction.write(keyed), stream.toString(), keyed);
    }

    private EventWriter<byte[]> writer() throws IOException, InterruptedException {
        EventWriter<byte[]> current = writer;
        if (current == null) {
            canPrepare = task.await(canPrepare(), "list transactions in stream " + stream);
            if (!canPrepare) {
                LOG.warn(
                        "Server does not support prepared transactions; events for stream {} will be"
                                + " lost if the job is down for longer than {}",
                        stream,
                        options.lease());
            }
            format = task.await(
                            client.administration().configuration(stream), "get the configuration of stream " + stream)
                    .format();
            current = client.writer(
                    stream,
                    Serializers.bytes(),
                    options.forWriter(name.toString(), canPrepare ? SHORT_LEASE : options.lease()));
            writer = current;
        }
        return current;
    }

    private Single<Boolean> canPrepare() {
        return transactions
                .open()
                .isEmpty()
                .map(isEmpty -> true)
                .onErrorResumeNext(cause -> isUnsupported(cause) ? Single.just(false) : Single.error(cause));
    }

    /** Returns whether the error indicates that the server cannot prepare or list transactions. */
    static boolean isUnsupported(Throwable cause) {
        return cause instanceof RejectedException && cause.getCause() instanceof UnsupportedOperationException;
    }

    @Override
    public Optional<PreparedTransaction> prepare(@Nullable Instant time) throws IOException, InterruptedException {
        Transaction<byte[]> transaction = open;
        if (transaction == null) {
            return Optional.empty();
        }
        long number = 0;
        if (canPrepare) {
            number = ++lastNumber;
            task.await(
                    prepare(transaction, number, time).toSingleDefault(true),
                    "prepare transaction " + transaction.id() + " in stream " + stream);
        } else {
            leased.add(transaction);
        }
        open = null;
        return Optional.of(new PreparedTransaction(stream.toString(), transaction.id(), name.toString(), number, time));
    }

    private Completable prepare(Transaction<byte[]> transaction, long number, @Nullable Instant time) {
        return time == null
                ? transaction.prepare(name.toString(), number)
                : transaction.prepare(name.toString(), number, time);
    }

    @Override
    public void close() {
        Transaction<byte[]> unfinished = open;
        open = null;
        if (unfinished != null) {
            var unused = unfinished.abort().subscribe(() -> {}, cause -> LeasedTransactionTracker.release(unfinished));
        }
        leased.close();
    }
}
