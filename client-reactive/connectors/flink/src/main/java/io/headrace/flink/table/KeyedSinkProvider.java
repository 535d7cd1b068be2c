/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import io.headrace.flink.HeadraceSink;
import java.util.Objects;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.java.functions.KeySelector;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.datastream.DataStreamSink;
import org.apache.flink.table.connector.ProviderContext;
import org.apache.flink.table.connector.sink.DataStreamSinkProvider;
import org.apache.flink.table.data.RowData;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/**
 * Adds a sink that has its own parallelism, and sends all rows with the same routing key to the same subtask.
 *
 * <p>The parallelism is hidden from the planner, which would apply it to the operator that copies row times and
 * distribute the rows round-robin before they get here.
 */
record KeyedSinkProvider(
        HeadraceSink<RowData> sink, SerializableFunction<RowData, @Nullable String> routingKey, int parallelism)
        implements DataStreamSinkProvider {
    /** The planner's name for a sink in operator UIDs, on which savepoints of compiled plans depend. */
    private static final String UID = "sink";

    private record RoutingKeySelector(SerializableFunction<RowData, @Nullable String> routingKey)
            implements KeySelector<RowData, String> {
        /** Flink requires a key that is deterministic and not null. */
        @Override
        public String getKey(RowData row) {
            return Objects.requireNonNullElse(routingKey.apply(row), "");
        }
    }

    @Override
    public DataStreamSink<?> consumeDataStream(ProviderContext context, DataStream<RowData> rows) {
        // With equal parallelism, the sink is chained to its input and rows keep their order without a shuffle.
        DataStream<RowData> input = rows.getParallelism() == parallelism
                ? rows
                : rows.keyBy(new RoutingKeySelector(routingKey), Types.STRING);
        DataStreamSink<RowData> added = input.sinkTo(sink).setParallelism(parallelism);
        context.generateUid(UID).ifPresent(added::uid);
        return added;
    }
}
