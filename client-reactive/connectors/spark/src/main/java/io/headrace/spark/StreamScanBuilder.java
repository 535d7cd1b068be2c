/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.List;
import org.apache.spark.sql.connector.read.Scan;
import org.apache.spark.sql.connector.read.SupportsPushDownRequiredColumns;
import org.apache.spark.sql.types.StructType;

/** Builds a scan with column pruning. */
final class StreamScanBuilder implements SupportsPushDownRequiredColumns {
    private final SparkConnectorOptions options;
    private List<ReadColumn> columns;

    StreamScanBuilder(SparkConnectorOptions options) {
        this.options = options;
        this.columns = ReadColumn.all(options);
    }

    @Override
    public void pruneColumns(StructType required) {
        columns = ReadColumn.of(required);
    }

    @Override
    public Scan build() {
        return new StreamScan(options, columns);
    }
}
