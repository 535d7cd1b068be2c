/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.Map;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/**
 * The entry point of the {@code headrace} data source. Applications select it with {@code format("headrace")} and do
 * not use this package directly. Stateless; runs on the driver. Invalid options cause an
 * {@link IllegalArgumentException}.
 */
public final class HeadraceProvider implements TableProvider, DataSourceRegister {

    @Override
    public String shortName() {
        return "headrace";
    }

    @Override
    public StructType inferSchema(CaseInsensitiveStringMap options) {
        return ReadColumn.schema(ReadColumn.all(new SparkConnectorOptions(options)));
    }

    @Override
    public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> properties) {
        SparkConnectorOptions options = new SparkConnectorOptions(properties);
        options.connection(); // fail fast on invalid options
        return new StreamTable(options);
    }
}
