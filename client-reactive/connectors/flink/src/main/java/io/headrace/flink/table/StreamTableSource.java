/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import io.headrace.flink.HeadraceSource;
import io.headrace.flink.HeadraceSourceBuilder;
import io.headrace.flink.StartingPosition;
import io.headrace.flink.StoppingPosition;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.DeserializationSchema;
import org.apache.flink.configuration.ConfigOption;
import org.apache.flink.configuration.ReadableConfig;
import org.apache.flink.table.api.ValidationException;
import org.apache.flink.table.connector.ChangelogMode;
import org.apache.flink.table.connector.format.DecodingFormat;
import org.apache.flink.table.connector.source.DynamicTableSource;
import org.apache.flink.table.connector.source.ScanTableSource;
import org.apache.flink.table.connector.source.SourceProvider;
import org.apache.flink.table.connector.source.abilities.SupportsReadingMetadata;
import org.apache.flink.table.connector.source.abilities.SupportsSourceWatermark;
import org.apache.flink.table.connector.source.abilities.SupportsWatermarkPushDown;
import org.apache.flink.table.data.RowData;
import org.apache.flink.table.factories.FactoryUtil;
import org.apache.flink.table.types.DataType;
import org.jspecify.annotations.Nullable;

/** A table source. Rows contain the physical columns, the format's metadata and the event metadata, in that order. */
sealed class StreamTableSource implements ScanTableSource, SupportsReadingMetadata, SupportsSourceWatermark {
    /**
     * Generates the table's watermark per segment. Flink otherwise generates it from a subtask's interleaved rows, so the
     * segment that is furthest ahead makes the rows of the others late. The planner decides by the source's type.
     */
    private static final class PerSegmentWatermarks extends StreamTableSource implements SupportsWatermarkPushDown {
        PerSegmentWatermarks(
                ReadableConfig options, DecodingFormat<DeserializationSchema<RowData>> format, DataType columns) {
            super(options, format, columns);
        }

        @Override
        public void applyWatermark(WatermarkStrategy<RowData> strategy) {
            super.watermarks = strategy;
        }
    }

    /** The prefix for format metadata, as in the Kafka connector. */
    private static final String FORMAT_METADATA_PREFIX = "value.";

    private final ReadableConfig options;
    private final DecodingFormat<DeserializationSchema<RowData>> format;
    private final DataType columns;
    private List<EventMetadata> metadata = List.of();
    private DataType producedType;
    private boolean hasSourceWatermark;
    private @Nullable WatermarkStrategy<RowData> watermarks;

    static StreamTableSource of(
            ReadableConfig options, DecodingFormat<DeserializationSchema<RowData>> format, DataType columns) {
        return options.get(TableOptions.PER_SEGMENT_WATERMARKS)
                ? new PerSegmentWatermarks(options, format, columns)
                : new StreamTableSource(options, format, columns);
    }

    private StreamTableSource(
            ReadableConfig options, DecodingFormat<DeserializationSchema<RowData>> format, DataType columns) {
        this.options = options;
        this.format = format;
        this.columns = columns;
        this.producedType = columns;
    }

    @Override
    public ChangelogMode getChangelogMode() {
        return format.getChangelogMode();
    }

    /** Returns the metadata in column order. */
    @Override
    public Map<String, DataType> listReadableMetadata() {
        Map<String, DataType> all = new LinkedHashMap<>();
        format.listReadableMetadata().forEach((key, type) -> all.put(FORMAT_METADATA_PREFIX + key, type));
        for (EventMetadata column : EventMetadata.values()) {
            all.put(column.key(), column.type());
        }
        return all;
    }

    @Override
    public void applyReadableMetadata(List<String> keys, DataType type) {
        List<String> formatKeys = keys.stream()
                .filter(key -> key.startsWith(FORMAT_METADATA_PREFIX))
                .map(key -> key.substring(FORMAT_METADATA_PREFIX.length()))
                .toList();
        if (!formatKeys.isEmpty()) {
            format.applyReadableMetadata(formatKeys);
        }
        metadata = keys.stream()
                .filter(key -> !key.startsWith(FORMAT_METADATA_PREFIX))
                .map(EventMetadata::of)
                .toList();
        producedType = type;
    }

    @Override
    public void applySourceWatermark() {
        hasSourceWatermark = true;
    }

    @Override
    public ScanRuntimeProvider getScanRuntimeProvider(ScanContext context) {
        HeadraceSourceBuilder<RowData> source = HeadraceSource.<RowData>builder()
                .controller(options.get(TableOptions.CONTROLLER))
                .user(options.get(TableOptions.USER), options.get(TableOptions.PASSWORD_FILE))
                .tokenFile(options.get(TableOptions.TOKEN_FILE))
                .trust(options.get(TableOptions.TRUST))
                .streams(options.get(TableOptions.STREAM).toArray(new String[0]))
                .streamPattern(options.get(TableOptions.STREAM_PATTERN))
                .startingAt(start())
                .failOnDataLoss(options.get(TableOptions.TRUNCATED) == TableOptions.TruncationPolicy.FAIL)
                .keyOrder(options.get(TableOptions.KEY_ORDER))
                .watermarksFromWriters(hasSourceWatermark)
                .retentionGroup(options.get(TableOptions.RETENTION_GROUP))
                .deserializer(new RowDeserializer(
                        format.createRuntimeDecoder(context, columns),
                        metadata,
                        context.createTypeInformation(producedType)));
        options.getOptional(TableOptions.DISCOVERY_INTERVAL).ifPresent(source::discoveryInterval);
        if (options.get(TableOptions.BOUNDED_MODE) != TableOptions.BoundedMode.UNBOUNDED) {
            source.boundedBy(end());
        }
        if (options.get(TableOptions.STREAM).isEmpty()
                == options.get(TableOptions.STREAM_PATTERN).isEmpty()) {
            throw new ValidationException("set either 'stream' = 'scope/stream' or 'stream-pattern', but not both");
        }
        Optional<Integer> parallelism = options.getOptional(FactoryUtil.SOURCE_PARALLELISM);
        return watermarks == null
                ? SourceProvider.of(source.build(), parallelism.orElse(null))
                : new WatermarkedScanProvider(source.build(), watermarks, parallelism);
    }

    private StartingPosition start() {
        return switch (options.get(TableOptions.STARTUP_MODE)) {
            case EARLIEST_OFFSET -> StartingPosition.earliest();
            case LATEST_OFFSET -> StartingPosition.latest();
            case TIMESTAMP -> StartingPosition.time(time(TableOptions.STARTUP_MODE, TableOptions.STARTUP_MILLIS));
            case SPECIFIC_OFFSETS -> StartingPosition.cuts(cuts(TableOptions.STARTUP_MODE, TableOptions.STARTUP_CUTS));
            case GROUP_OFFSETS ->
                StartingPosition.group(requireOption(TableOptions.STARTUP_MODE, TableOptions.STARTUP_GROUP));
        };
    }

    private StoppingPosition end() {
        return switch (options.get(TableOptions.BOUNDED_MODE)) {
            case TIMESTAMP -> StoppingPosition.time(time(TableOptions.BOUNDED_MODE, TableOptions.BOUNDED_MILLIS));
            case SPECIFIC_OFFSETS -> StoppingPosition.cuts(cuts(TableOptions.BOUNDED_MODE, TableOptions.BOUNDED_CUTS));
            case LATEST_OFFSET, UNBOUNDED -> StoppingPosition.latest();
        };
    }

    private Instant time(ConfigOption<?> mode, ConfigOption<Long> option) {
        return Instant.ofEpochMilli(requireOption(mode, option));
    }

    private String[] cuts(ConfigOption<?> mode, ConfigOption<List<String>> option) {
        List<String> cuts = requireOption(mode, option);
        return cuts.toArray(new String[0]);
    }

    private <T> T requireOption(ConfigOption<?> mode, ConfigOption<T> option) {
        return options.getOptional(option)
                .orElseThrow(() -> new ValidationException(
                        "'" + mode.key() + "' = '" + options.get(mode) + "' requires option '" + option.key() + "'"));
    }

    @Override
    public DynamicTableSource copy() {
        StreamTableSource copy = of(options, format, columns);
        copy.watermarks = watermarks;
        copy.metadata = metadata;
        copy.producedType = producedType;
        copy.hasSourceWatermark = hasSourceWatermark;
        return copy;
    }

    @Override
    public String asSummaryString() {
        return "Headrace";
    }
}
