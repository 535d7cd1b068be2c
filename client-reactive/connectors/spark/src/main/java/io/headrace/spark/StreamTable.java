/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.EnumSet;
import java.util.Set;
import org.apache.spark.sql.connector.catalog.Column;
import org.apache.spark.sql.connector.catalog.SupportsRead;
import org.apache.spark.sql.connector.catalog.SupportsWrite;
import org.apache.spark.sql.connector.catalog.TableCapability;
import org.apache.spark.sql.connector.read.ScanBuilder;
import org.apache.spark.sql.connector.write.LogicalWriteInfo;
import org.apache.spark.sql.connector.write.WriteBuilder;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** Exposes streams as a readable and writable Spark table. */
final class StreamTable implements SupportsRead, SupportsWrite {
    private final SparkConnectorOptions options;

    StreamTable(SparkConnectorOptions options) {
        this.options = options;
    }

    @Override
    public String name() {
        return "headrace";
    }

    @Override
    public Column[] columns() {
        return ReadColumn.columns(options);
    }

    @Override
    public Set<TableCapability> capabilities() {
        return EnumSet.of(
                TableCapability.BATCH_READ,
                TableCapability.MICRO_BATCH_READ,
                TableCapability.BATCH_WRITE,
                TableCapability.STREAMING_WRITE,
                TableCapability.ACCEPT_ANY_SCHEMA);
    }

    @Override
    public ScanBuilder newScanBuilder(CaseInsensitiveStringMap overrides) {
        return new StreamScanBuilder(options.with(overrides));
    }

    @Override
    public WriteBuilder newWriteBuilder(LogicalWriteInfo info) {
        return new StreamWriteBuilder(options.with(info.options()), info);
    }
}
