/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.client.Administration;
import io.headrace.client.NotFoundException;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.WriterOptions;
import io.headrace.connector.SharedClient;
import io.reactivex.rxjava3.core.Single;
import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.StatefulSinkWriter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.jspecify.annotations.Nullable;

/** Writes one subtask's events. Confined to the task thread. */
public final class HeadraceSinkWriter<T>
        implements CommittingSinkWriter<T, PreparedTransaction>, StatefulSinkWriter<T, WrittenStream> {
    private final SinkOptions options;
    private final EventEncoder<T> encoder;
    private final WriterName name;
    private final SharedClient client;
    private final MailboxWaiter task;
    private final InFlightEventTracker inFlight;
    private final Map<String, StreamOutput> outputs = new HashMap<>();
    private final Map<String, StreamFormat> formats = new HashMap<>();

    /** One cleaner per stream written transactionally, either in this attempt or before the restored checkpoint. */
    private final Map<String, OrphanTransactionCleaner> cleaners = new HashMap<>();

    private @Nullable Instant time;

    /**
     * Creates a writer.
     *
     * @param state the restored checkpoint state, or empty for a fresh start
     * @throws IOException if the serializer cannot be opened
     */
    public HeadraceSinkWriter(
            SinkOptions options, EventEncoder<T> encoder, WriterInitContext context, Collection<WrittenStream> state)
            throws IOException {
        this.options = options;
        this.encoder = encoder;
        this.name = WriterName.of(options.name(), context);
        this.task = new MailboxWaiter(context.getMailboxExecutor());
        this.inFlight = new InFlightEventTracker(task, options.maxBytesInFlight(), context.metricGroup());
        try {
            encoder.serializer().open(context.asSerializationSchemaInitializationContext());
        } catch (Exception e) {
            throw new IOException("failed to open the serializer for stream " + encoder.stream(), e);
        }
        this.client = SinkClientProvider.acquire(options.connection(), context.getUserCodeClassLoader());
        restore(state);
        // Open eagerly: a previous attempt may have left transactions to abort.
        outputs.put(encoder.stream(), open(encoder.stream()));
    }

    private void restore(Collection<WrittenStream> state) {
        Map<String, Set<String>> writers = new HashMap<>();
        for (WrittenStream written : state) {
            Set<String> streamWriters = writers.computeIfAbsent(written.stream(), absent -> new HashSet<>());
            // Ignore other sink names: the job that took the savepoint may still be running.
            if (name.isSameSink(written.writer())) {
                streamWriters.add(written.writer());
            }
        }
        writers.forEach((stream, restored) -> cleaners.put(stream, createCleaner(stream, restored)));
    }

    private OrphanTransactionCleaner createCleaner(String scopedName, Set<String> restored) {
        return new OrphanTransactionCleaner(StreamName.of(scopedName), name, restored, client.client());
    }

    @Override
    public void write(T element, Context context) throws IOException, InterruptedException {
        byte[] event = encoder.serializer().serialize(element);
        if (event == null) {
            throw new IOException("serializer returned null for stream " + encoder.stream()
                    + "; filter out elements that should not be written");
        }
        String stream = encoder.streamFor(element);
        // Like the Kafka connector, ignore a negative timestamp, which Flink uses if a source has none.
        Long millis = encoder.timestamp() == null ? context.timestamp() : null;
        boolean keepsTimestamp = millis != null && millis >= 0 && formatOf(stream) == StreamFormat.RECORDS;
        outputs.computeIfAbsent(stream, this::open)
                .write(encoder.recordFor(element, event, keepsTimestamp ? millis : null));
    }

    private StreamFormat formatOf(String scopedName) throws IOException, InterruptedException {
        StreamFormat format = formats.get(scopedName);
        if (format == null) {
            StreamName stream = StreamName.of(scopedName);
            Administration admin = client.client().administration();
            Single<StreamFormat> lookup = admin.configuration(stream).map(StreamConfiguration::format);
            long deadline = System.nanoTime() + options.deadline().toNanos();
            format = task.await(
                    lookup.onErrorResumeNext(cause -> cause instanceof NotFoundException
                                    ? admin.createStreamOnAppend(stream).andThen(lookup)
                                    : Single.error(cause))
                            .retry(cause -> cause instanceof UnavailableException && System.nanoTime() - deadline < 0),
                    "get the configuration of stream " + stream);
            formats.put(scopedName, format);
        }
        return format;
    }

    private StreamOutput open(String scopedName) {
        StreamName stream = StreamName.of(scopedName);
        if (options.guarantee() == DeliveryGuarantee.EXACTLY_ONCE) {
            cleaners.computeIfAbsent(scopedName, absent -> createCleaner(scopedName, Set.of()))
                    .onWrite();
            return new TransactionOutput(stream, name, options, client.client(), inFlight, task);
        }
        WriterOptions settings = options.forWriter(name.toString(), options.lease());
        return new DirectOutput(stream, client.client().writer(stream, Serializers.bytes(), settings), inFlight);
    }

    @Override
    public void writeWatermark(Watermark watermark) {
        boolean isFinite = watermark.getTimestamp() != Long.MIN_VALUE && watermark.getTimestamp() != Long.MAX_VALUE;
        // A time may be reported only after all earlier events are durable, which NONE does not ensure.
        if (isFinite && options.guarantee() != DeliveryGuarantee.NONE) {
            time = Instant.ofEpochMilli(watermark.getTimestamp());
        }
    }

    @Override
    public void flush(boolean endOfInput) throws InterruptedException {
        if (endOfInput || options.guarantee() != DeliveryGuarantee.NONE) {
            inFlight.awaitDurable();
        }
    }

    @Override
    public Collection<PreparedTransaction> prepareCommit() throws IOException, InterruptedException {
        List<PreparedTransaction> prepared = new ArrayList<>();
        for (StreamOutput output : outputs.values()) {
            output.prepare(time).ifPresent(prepared::add);
        }
        return prepared;
    }

    /**
     * Snapshots the written streams and triggers orphan cleanup. No events are stored, since all are already prepared.
     * Cleanup runs here because no other method is called for the checkpoint after the last event.
     */
    @Override
    public List<WrittenStream> snapshotState(long checkpoint) {
        List<WrittenStream> state = new ArrayList<>();
        cleaners.forEach((stream, cleaner) -> {
            cleaner.abortOrphans();
            // The default stream is part of every subtask's configuration.
            if (!stream.equals(encoder.stream())) {
                state.addAll(cleaner.snapshotState());
            }
        });
        return state;
    }

    @Override
    public void close() {
        outputs.values().forEach(StreamOutput::close);
        client.close();
    }
}
