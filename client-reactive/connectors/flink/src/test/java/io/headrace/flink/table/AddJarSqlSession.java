/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.table;

import org.apache.flink.configuration.Configuration;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.TableResult;

/**
 * A SQL session that loads the Headrace and Kafka connectors with {@code ADD JAR} and writes to Headrace.
 *
 * <p>Arguments: JobManager host and port, table options, Headrace connector jar, Kafka connector jar.
 */
final class AddJarSqlSession {
    private AddJarSqlSession() {}

    public static void main(String[] arguments) throws Exception {
        Configuration settings = new Configuration();
        settings.setString("execution.target", "remote");
        settings.setString("rest.address", arguments[0]);
        settings.setString("rest.port", arguments[1]);
        TableEnvironment sql = TableEnvironment.create(
                EnvironmentSettings.newInstance().withConfiguration(settings).build());
        sql.executeSql("ADD JAR '" + arguments[3] + "'");
        sql.executeSql("ADD JAR '" + arguments[4] + "'");
        sql.executeSql("CREATE TABLE visits (page STRING) WITH ('connector' = 'headrace', 'format' = 'json',"
                + arguments[2] + ")");
        sql.executeSql(
                "CREATE TABLE old_visits (page STRING) WITH ('connector' = 'kafka', 'format' = 'json',"
                        + " 'topic' = 'visits', 'scan.startup.mode' = 'earliest-offset', 'properties.bootstrap.servers' = '127.0.0.1:9')");
        System.out.println(sql.explainSql("INSERT INTO visits SELECT * FROM old_visits"));
        TableResult result = sql.executeSql("INSERT INTO visits VALUES ('home'), ('prices')");
        result.await();
        System.out.println("JOB " + result.getJobClient().orElseThrow().getJobID());
    }
}
