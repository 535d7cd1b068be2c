/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import io.headrace.connector.ScalingHistory;
import io.headrace.testkit.runner.TestTier;
import java.util.ArrayList;
import java.util.List;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.types.Row;
import org.apache.flink.util.CloseableIterator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares streaming SQL queries that have a watermark with the same queries in batch mode. */
@Tag("scaled")
final class StatefulSqlIT extends FlinkSourceTestBase {
    /** A windowed count, a deduplication and an interval join. In streaming mode, each drops late events. */
    private static final String QUERY = """
            SELECT CONCAT_WS(' ', 'count', CAST(window_start AS STRING), CAST(COUNT(*) AS STRING))
              FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(t), INTERVAL '1' MINUTE))
              GROUP BY window_start, window_end
            UNION ALL
            SELECT CONCAT_WS(' ', 'distinct', k, CAST(n AS STRING)) FROM (
              SELECT *, ROW_NUMBER() OVER (PARTITION BY window_start, window_end, k, n ORDER BY t) AS occurrence
                FROM TABLE(TUMBLE(TABLE a, DESCRIPTOR(t), INTERVAL '1' MINUTE)))
              WHERE occurrence = 1
            UNION ALL
            SELECT CONCAT_WS(' ', 'pair', a.k, CAST(a.n AS STRING), CAST(b.n AS STRING))
              FROM a JOIN b ON a.k = b.k AND b.t BETWEEN a.t AND a.t + INTERVAL '20' SECOND
            """;

    @ParameterizedTest
    @MethodSource("io.headrace.connector.ScalingHistory#seeds")
    void matchesBatchMode(long seed) throws Exception {
        ScalingHistory history = new ScalingHistory(client, scope, seed);
        for (int phase = 0; phase < TestTier.size(10, 30); phase++) {
            history.writeAndScale();
        }
        List<String> expected = run(EnvironmentSettings.newInstance().inBatchMode(), 1);

        for (int parallelism = TestTier.size(3, 1); parallelism <= 3; parallelism++) {
            ScalingHistory.assertSameResults(
                    run(
                            EnvironmentSettings.newInstance()
                                    .withConfiguration(settings(""))
                                    .inStreamingMode(),
                            parallelism),
                    expected);
        }
    }

    private List<String> run(EnvironmentSettings.Builder mode, int parallelism) throws Exception {
        TableEnvironment sql = TableEnvironment.create(mode.build());
        sql.getConfig()
                .set("parallelism.default", Integer.toString(parallelism))
                .set("table.exec.resource.default-parallelism", Integer.toString(parallelism))
                .set("pipeline.auto-watermark-interval", "1ms");
        createTable(sql, "a", scope + "/a");
        createTable(sql, "b", scope + "/b");
        createTable(sql, "events", scope + "/a;" + scope + "/b");
        List<String> results = new ArrayList<>();
        CloseableIterator<Row> rows = sql.executeSql(QUERY).collect();
        try {
            rows.forEachRemaining(row -> results.add(row.getFieldAs(0)));
        } finally {
            rows.close();
        }
        return results;
    }

    private static void createTable(TableEnvironment sql, String name, String streams) {
        sql.executeSql("""
                CREATE TABLE %s (k STRING, n INT, t AS CAST(TO_TIMESTAMP_LTZ(n, 0) AS TIMESTAMP(3)),
                  WATERMARK FOR t AS t - INTERVAL '%d' SECOND)
                WITH ('connector' = 'headrace', 'controller' = '%s', 'stream' = '%s', 'format' = 'json',
                  'scan.bounded.mode' = 'latest-offset')
                """.formatted(name, ScalingHistory.DELAY_SECONDS, server.controller(), streams));
    }
}
