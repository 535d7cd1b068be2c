/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import java.util.Map;
import org.apache.spark.sql.connector.catalog.Table;
import org.apache.spark.sql.connector.catalog.TableProvider;
import org.apache.spark.sql.connector.expressions.Transform;
import org.apache.spark.sql.sources.DataSourceRegister;
import org.apache.spark.sql.types.StructType;
import org.apache.spark.sql.util.CaseInsensitiveStringMap;

/** Where Spark begins with the format {@code headrace}. Programs name the format, and need nothing from this package. */
public final class HeadraceProvider implements TableProvider, DataSourceRegister {

    @Override
    public String shortName() {
        return "headrace";
    }

    @Override
    public StructType inferSchema(CaseInsensitiveStringMap options) {
        return ReadColumn.schema();
    }

    @Override
    public Table getTable(StructType schema, Transform[] partitioning, Map<String, String> properties) {
        Options options = new Options(properties);
        options.connection(); // so that errors come early
        return new StreamTable(options);
    }
}
