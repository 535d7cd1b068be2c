/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSinkBuilder;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.flink.api.common.serialization.SerializationSchema;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.catalog.TableDistribution;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.EncodingFormat;
import org.apache.flink.table.connector.sink.DynamicTableSink;
import org.apache.flink.table.connector.sink.SinkV2Provider;
import org.apache.flink.table.connector.sink.abilities.SupportsBucketing;
import org.apache.flink.table.connector.sink.abilities.SupportsWritingMetadata;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.types.DataType;
import org.apache.flink.util.function.SerializableFunction;
import org.jspecify.annotations.Nullable;

/** A table sink. Physical columns form the event payload; metadata columns select the stream and routing key. */
final class StreamTableSink implements DynamicTableSink, SupportsWritingMetadata, SupportsBucketing {
    private static final String STREAM = "stream";
    private static final String ROUTING_KEY = "routing-key";

    private final ReadableConfig options;
    private final EncodingFormat<SerializationSchema<RowData>> format;
    private final DataType columns;
    private final List<String> keyColumns;
    private List<String> metadata = List.of();

    StreamTableSink(
            ReadableConfig options,
            EncodingFormat<SerializationSchema<RowData>> format,
            DataType columns,
            List<String> keyColumns) {
        this.options = options;
        this.format = format;
        this.columns = columns;
        this.keyColumns = keyColumns;
    }

    @Override
    public ChangelogMode getChangelogMode(ChangelogMode requested) {
        return format.getChangelogMode();
    }

    @Override
    public Map<String, DataType> listWritableMetadata() {
        Map<String, DataType> all = new LinkedHashMap<>();
        all.put(STREAM, DataTypes.STRING().nullable());
        all.put(ROUTING_KEY, DataTypes.STRING().nullable());
        all.put(EventMetadata.TIMESTAMP.key(), EventMetadata.TIMESTAMP.type());
        all.put(EventMetadata.HEADERS.key(), EventMetadata.HEADERS.type());
        return all;
    }

    @Override
    public void applyWritableMetadata(List<String> keys, DataType type) {
        metadata = keys;
    }

    @Override
    public Set<TableDistribution.Kind> listAlgorithms() {
        return Set.of(TableDistribution.Kind.HASH, TableDistribution.Kind.UNKNOWN);
    }

    @Override
    public boolean requiresBucketCount() {
        return false;
    }

    @Override
    public SinkRuntimeProvider getSinkRuntimeProvider(Context context) {
        List<String> streams = options.get(TableOptions.STREAM);
        if (streams.size() != 1) {
            throw new ValidationException(
                    "a sink table requires exactly one stream ('stream' = 'scope/stream'), got " + streams);
        }
        int width = DataType.getFieldCount(columns);
        SerializationSchema<RowData> encoder = format.createRuntimeEncoder(context, columns);
        HeadraceSinkBuilder<RowData> sink = HeadraceSink.<RowData>builder()
                .controller(options.get(TableOptions.CONTROLLER))
                .user(options.get(TableOptions.USER), options.get(TableOptions.PASSWORD_FILE))
                .tokenFile(options.get(TableOptions.TOKEN_FILE))
                .trust(options.get(TableOptions.TRUST))
                .stream(streams.get(0))
                .serializer(metadata.isEmpty() ? encoder : new MetadataStrippingSchema(encoder, width))
                .deliveryGuarantee(options.get(TableOptions.GUARANTEE))
                .name(options.get(TableOptions.SINK_NAME))
                .failOnLostTransaction(
                        options.get(TableOptions.LOST_TRANSACTION) == TableOptions.LostTransactionPolicy.FAIL);
        options.getOptional(TableOptions.LEASE).ifPresent(sink::transactionLease);
        // As with the Kafka connector, a table stores only the timestamps of its metadata column.
        int timestamp = metadata.indexOf(EventMetadata.TIMESTAMP.key());
        sink.timestamp(new TimestampColumn(timestamp < 0 ? -1 : width + timestamp));
        if (metadata.contains(EventMetadata.HEADERS.key())) {
            sink.headers(new HeadersColumn(width + metadata.indexOf(EventMetadata.HEADERS.key())));
        }
        if (metadata.contains(STREAM)) {
            sink.streamOf(new TextColumn(width + metadata.indexOf(STREAM)));
        }
        SerializableFunction<RowData, @Nullable String> routingKey = routingKey(width);
        Integer parallelism = options.getOptional(FactoryUtil.SINK_PARALLELISM).orElse(null);
        if (routingKey != null) {
            sink.routingKey(routingKey);
        }
        return routingKey == null || parallelism == null
                ? SinkV2Provider.of(sink.build(), parallelism)
                : new KeyedSinkProvider(sink.build(), routingKey, parallelism);
    }

    /** @param width the number of physical columns, which precede the metadata columns */
    private @Nullable SerializableFunction<RowData, @Nullable String> routingKey(int width) {
        if (metadata.contains(ROUTING_KEY)) {
            return new TextColumn(width + metadata.indexOf(ROUTING_KEY));
        }
        return keyColumns.isEmpty() ? null : KeyColumns.of(columns, keyColumns);
    }

    @Override
    public DynamicTableSink copy() {
        StreamTableSink copy = new StreamTableSink(options, format, columns, keyColumns);
        copy.metadata = metadata;
        return copy;
    }

    @Override
    public String asSummaryString() {
        return "Headrace";
    }
}
