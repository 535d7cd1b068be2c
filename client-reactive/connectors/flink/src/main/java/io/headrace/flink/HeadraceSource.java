/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.flink.source.HeadraceSourceReader;
import io.headrace.flink.source.SegmentSplit;
import io.headrace.flink.source.SegmentSplitSerializer;
import io.headrace.flink.source.SourceEnumerator;
import io.headrace.flink.source.SourceLineage;
import io.headrace.flink.source.SourceSettings;
import io.headrace.flink.source.SourceState;
import io.headrace.flink.source.SourceStateSerializer;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.api.common.typeinfo.TypeInformation;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.connector.source.SupportsSplitReassignmentOnRecovery;
import org.apache.flink.api.java.typeutils.ResultTypeQueryable;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.metrics.MetricGroup;
import org.apache.flink.streaming.api.lineage.LineageVertex;
import org.apache.flink.streaming.api.lineage.LineageVertexProvider;
import org.apache.flink.util.UserCodeClassLoader;

/**
 * A Flink source that reads one or more streams. Events are read exactly once with respect to checkpoints, and in write
 * order for each routing key, even across scaling.
 *
 * <pre>{@code
 * HeadraceSource<String> orders = HeadraceSource.<String>builder()
 *         .controller("tcp://127.0.0.1:9090")
 *         .streams("shop/orders")
 *         .deserializer(new SimpleStringSchema())
 *         .build();
 * env.fromSource(orders, WatermarkStrategy.noWatermarks(), "orders").uid("orders");
 * }</pre>
 *
 * <p>Each segment is read by one subtask, so parallelism above the segment count has no benefit. The server stores no
 * job state. The deserializer runs on the task thread. The source cannot be part of a {@code HybridSource}.
 *
 * @param <T> the record type
 */
public final class HeadraceSource<T>
        implements Source<T, SegmentSplit, SourceState>,
                ResultTypeQueryable<T>,
                SupportsSplitReassignmentOnRecovery,
                LineageVertexProvider {
    private static final long serialVersionUID = 1L;

    private final SourceSettings settings;
    private final EventDeserializer<T> deserializer;

    HeadraceSource(SourceSettings settings, EventDeserializer<T> deserializer) {
        this.settings = settings;
        this.deserializer = deserializer;
    }

    /** Returns a new builder for a source of {@code T} records. */
    public static <T> HeadraceSourceBuilder<T> builder() {
        return new HeadraceSourceBuilder<>();
    }

    @Override
    public Boundedness getBoundedness() {
        return SourceLineage.of(settings).boundedness();
    }

    @Override
    public LineageVertex getLineageVertex() {
        return SourceLineage.of(settings);
    }

    @Override
    public TypeInformation<T> getProducedType() {
        return deserializer.getProducedType();
    }

    @Override
    public SourceReader<T, SegmentSplit> createReader(SourceReaderContext context) throws Exception {
        deserializer.open(new DeserializationSchema.InitializationContext() {
            @Override
            public MetricGroup getMetricGroup() {
                return context.metricGroup().addGroup("deserializer");
            }

            @Override
            public UserCodeClassLoader getUserCodeClassLoader() {
                return context.getUserCodeClassLoader();
            }
        });
        return HeadraceSourceReader.start(settings, deserializer, context);
    }

    @Override
    public SplitEnumerator<SegmentSplit, SourceState> createEnumerator(SplitEnumeratorContext<SegmentSplit> context) {
        return new SourceEnumerator(context, settings, null);
    }

    @Override
    public SplitEnumerator<SegmentSplit, SourceState> restoreEnumerator(
            SplitEnumeratorContext<SegmentSplit> context, SourceState state) {
        return new SourceEnumerator(context, settings, state);
    }

    @Override
    public SimpleVersionedSerializer<SegmentSplit> getSplitSerializer() {
        return new SegmentSplitSerializer();
    }

    @Override
    public SimpleVersionedSerializer<SourceState> getEnumeratorCheckpointSerializer() {
        return new SourceStateSerializer();
    }
}
