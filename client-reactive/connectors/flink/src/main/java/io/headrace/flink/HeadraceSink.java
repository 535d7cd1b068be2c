/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.flink.sink.EventEncoder;
import io.headrace.flink.sink.HeadraceSinkWriter;
import io.headrace.flink.sink.PreparedTransaction;
import io.headrace.flink.sink.PreparedTransactionSerializer;
import io.headrace.flink.sink.SinkOptions;
import io.headrace.flink.sink.TransactionCommitter;
import io.headrace.flink.sink.WrittenStream;
import io.headrace.flink.sink.WrittenStreamSerializer;
import java.io.IOException;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.SupportsWriterState;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.lineage.DefaultLineageDataset;
import org.apache.flink.streaming.api.lineage.LineageVertex;
import org.apache.flink.streaming.api.lineage.LineageVertexProvider;

/**
 * A Flink sink that writes elements to a stream as events.
 *
 * <pre>{@code
 * orders.sinkTo(HeadraceSink.<String>builder()
 *         .controller("tcp://127.0.0.1:9090")
 *         .stream("shop/orders")
 *         .serializer(new SimpleStringSchema())
 *         .routingKey(order -> order.substring(0, 8))
 *         .deliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
 *         .build())
 *     .uid("orders");
 * }</pre>
 *
 * <p>Events from one subtask with the same routing key are stored in order. With
 * {@link DeliveryGuarantee#EXACTLY_ONCE}, they become visible when a checkpoint completes; otherwise they are visible
 * immediately.
 *
 * <p>The serializer and routing functions run on the task thread. A failed write fails the job.
 *
 * @param <T> the element type
 */
public final class HeadraceSink<T>
        implements Sink<T>,
                SupportsWriterState<T, WrittenStream>,
                SupportsCommitter<PreparedTransaction>,
                LineageVertexProvider {
    private static final long serialVersionUID = 1L;

    private final SinkOptions options;
    private final EventEncoder<T> encoder;

    HeadraceSink(SinkOptions options, EventEncoder<T> encoder) {
        this.options = options;
        this.encoder = encoder;
    }

    /** Returns a new builder for a sink of {@code T} elements. */
    public static <T> HeadraceSinkBuilder<T> builder() {
        return new HeadraceSinkBuilder<>();
    }

    /** Creates a subtask's writer. Called by Flink. */
    @Override
    public HeadraceSinkWriter<T> createWriter(WriterInitContext context) throws IOException {
        return restoreWriter(context, List.of());
    }

    /** Restores a subtask's writer from checkpointed state. Called by Flink. */
    @Override
    public HeadraceSinkWriter<T> restoreWriter(WriterInitContext context, Collection<WrittenStream> state)
            throws IOException {
        return new HeadraceSinkWriter<>(options, encoder, context, state);
    }

    /** Returns the serializer for writer state. Called by Flink. */
    @Override
    public SimpleVersionedSerializer<WrittenStream> getWriterStateSerializer() {
        return new WrittenStreamSerializer();
    }

    /** Creates the transaction committer. Called by Flink. */
    @Override
    public Committer<PreparedTransaction> createCommitter(CommitterInitContext context) {
        return new TransactionCommitter(options);
    }

    /** Returns the serializer for prepared transactions. Called by Flink. */
    @Override
    public SimpleVersionedSerializer<PreparedTransaction> getCommittableSerializer() {
        return new PreparedTransactionSerializer();
    }

    /** Returns lineage information for the default stream. */
    @Override
    public LineageVertex getLineageVertex() {
        String cluster = options.connection().controller().replaceAll("t(cp|ls)://", "");
        return () -> List.of(new DefaultLineageDataset(encoder.stream(), "headrace://" + cluster, Map.of()));
    }
}
