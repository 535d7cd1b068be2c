/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.connector.ScalingHistory;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;
import org.apache.flink.types.Row;
import org.apache.flink.util.CloseableIterator;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.CsvSource;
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

    /** Returns a row for each event that a source of {@link #QUERY} has read. */
    private static final String PROGRESS =
            "SELECT IF(n > 0, 'read', '') FROM (SELECT * FROM a UNION ALL SELECT * FROM b UNION ALL SELECT * FROM events)";

    private static final String BOUNDED = ", 'scan.bounded.mode' = 'latest-offset'";
    private static final String IDLE = ", 'scan.watermark.idle-timeout' = '300ms'";
    private static final String ALIGNED =
            ", 'scan.watermark.alignment.group' = 'GROUP', 'scan.watermark.alignment.max-drift' = '1min',"
                    + " 'scan.watermark.alignment.update-interval' = '20ms'";

    @ParameterizedTest
    @MethodSource("io.headrace.connector.ScalingHistory#seeds")
    @Seeded
    void matchesBatchMode(long seed) throws Exception {
        ScalingHistory history = new ScalingHistory(client, scope, seed);
        for (int phase = 0; phase < TestTier.size(10, 30); phase++) {
            history.writeAndScale();
        }
        List<String> expected = run(EnvironmentSettings.newInstance().inBatchMode(), 1, "");

        for (int parallelism = TestTier.size(3, 1); parallelism <= 3; parallelism++) {
            ScalingHistory.assertSameResults(run(streaming(false), parallelism, ""), expected);
        }
    }

    /** Flink aggregates a window within the source's task first, and flushes that only at a watermark or a checkpoint. */
    @Test
    void countsLastWindowOfStreamThatEndsEarly() throws Exception {
        Map<String, Integer> lengths = Map.of("a", 10, "b", 200_000);
        lengths.forEach((name, events) -> client.writer(createStream(name, 1), Serializers.utf8())
                .writeAll(
                        Flowable.range(0, events).map(i -> "{\"n\":" + (name.equals("a") ? 100_000 : i) + "}"),
                        event -> "")
                .blockingAwait());
        TableEnvironment sql = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
        createTables(sql, 2, BOUNDED);

        List<String> counts = collect(sql, """
                SELECT CAST(COUNT(*) AS STRING) FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(t), INTERVAL '1' DAY))
                  GROUP BY window_start, window_end""");

        assertThat(counts.stream().mapToInt(Integer::parseInt).sum()).isEqualTo(200_010);
    }

    /** Flink flushes that aggregate neither when a subtask becomes idle nor, without checkpoints, later. */
    @ParameterizedTest(name = "checkpoints {0}, sealed {1}")
    @CsvSource({"true, false", "false, false", "false, true"})
    void countsLastWindowOfSubtaskThatBecomesIdle(boolean hasCheckpoints, boolean isSealed) throws Exception {
        EventWriter<String> quiet = client.writer(createStream("a", 1), Serializers.utf8());
        EventWriter<String> busy = client.writer(createStream("b", 1), Serializers.utf8());
        quiet.writeAll(Flowable.just("{\"n\":0}").repeat(10), event -> "").blockingAwait();
        if (isSealed) {
            admin.sealStream(new StreamName(scope, "a")).blockingAwait();
        }
        Configuration settings = hasCheckpoints ? rareCheckpoints() : new Configuration();
        startCounting(settings, isSealed ? "" : IDLE, "SELECT t FROM events");

        awaitFirstWindow(busy);

        assertThat(JobOutputCollector.records(scope).get(0)).isEqualTo("10");
    }

    @Test
    void triggersCheckpointToLetWholeSourceBecomeIdle() throws Exception {
        client.writer(createStream("a", 1), Serializers.utf8())
                .writeAll(Flowable.just("{\"n\":0}").repeat(10), event -> "")
                .blockingAwait();
        EventWriter<String> busy = client.writer(createStream("b", 1), Serializers.utf8());
        startCounting(rareCheckpoints(), IDLE, "SELECT t FROM a UNION ALL SELECT t FROM b");

        awaitFirstWindow(busy);

        assertThat(JobOutputCollector.records(scope).get(0)).isEqualTo("10");
    }

    private static Configuration rareCheckpoints() {
        return settings("").set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofDays(10_000));
    }

    /** Starts a job that collects the number of rows per day. */
    private void startCounting(Configuration settings, String options, String rows) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        env.setParallelism(2);
        StreamTableEnvironment sql = StreamTableEnvironment.create(env);
        createTables(sql, 2, options);
        sql.createTemporaryView("counted", sql.sqlQuery(rows));
        sql.toDataStream(sql.sqlQuery("""
                        SELECT CAST(COUNT(*) AS STRING) FROM TABLE(TUMBLE(TABLE counted, DESCRIPTOR(t), INTERVAL '1' DAY))
                          GROUP BY window_start, window_end"""))
                .map(row -> row.<String>getFieldAs(0), Types.STRING)
                .setParallelism(1)
                .map(new JobOutputCollector(scope))
                .setParallelism(1)
                .sinkTo(new DiscardingSink<>());
        start(env);
    }

    /** Writes one event for each day after the first, until a window closes. */
    private void awaitFirstWindow(EventWriter<String> writer) {
        eventually(() -> {
            writer.write("", "{\"n\":" + ++written * 86_400 + "}")
                    .ignoreElement()
                    .blockingAwait();
            return !JobOutputCollector.records(scope).isEmpty();
        });
    }

    static Stream<Arguments> liveConfigurations() {
        return ScalingHistory.seeds()
                .boxed()
                .flatMap(seed -> IntStream.range(0, 8)
                        .mapToObj(bits -> Arguments.of(seed, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0)));
    }

    @Tag("soak")
    @ParameterizedTest(name = "seed {0}, idleness {1}, alignment {2}, unaligned {3}")
    @MethodSource("liveConfigurations")
    @Seeded
    void matchesBatchModeDuringScalingAndAfterRestore(
            long seed, boolean hasIdleness, boolean hasAlignment, boolean isUnaligned) throws Exception {
        ScalingHistory history =
                new ScalingHistory(client, scope, Objects.hash(seed, hasIdleness, hasAlignment, isUnaligned));
        String options = (hasIdleness ? IDLE : "") + (hasAlignment ? ALIGNED : "") + ", 'scan.key-order' = '"
                + !isUnaligned + "'";
        // Flink allows an idle segment's events to be late if the others are more than a step ahead.
        // Without idleness, the job need not keep up: alignment pauses it while a segment has no events.
        Runnable beforeStep = hasIdleness ? () -> awaitRead(history) : () -> {};
        String savepoint = "";
        for (int parallelism : List.of(4, 3)) {
            StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(
                    settings(savepoint).set(CheckpointingOptions.ENABLE_UNALIGNED, isUnaligned));
            env.setParallelism(parallelism);
            StreamTableEnvironment sql = StreamTableEnvironment.create(env);
            createTables(sql, parallelism, options);
            sql.toDataStream(sql.sqlQuery(QUERY + " UNION ALL " + PROGRESS))
                    .map(row -> row.<String>getFieldAs(0), Types.STRING)
                    .map(new JobOutputCollector(scope))
                    .sinkTo(new DiscardingSink<>());
            JobClient job = start(env);
            for (int phase = 0; phase < 5; phase++) {
                history.writeAndScale(beforeStep);
            }
            savepoint = savepoint.isEmpty() ? stopWhenRunning(job) : savepoint;
        }
        List<String> expected = run(EnvironmentSettings.newInstance().inBatchMode(), 1, "");
        beforeStep.run();
        // With one segment per stream, the last events move the watermark past all windows.
        history.streams().forEach(stream -> scale(stream, 1));
        history.closeWindows();
        awaitRead(history);

        eventually(() -> results().size() >= expected.size());
        ScalingHistory.assertSameResults(results(), expected);
        ScalingHistory.assertSameResults(
                run(streaming(isUnaligned), 3, options).stream()
                        .filter(StatefulSqlIT::isBeforeEnd)
                        .toList(),
                expected);
    }

    private static boolean isBeforeEnd(String row) {
        return !row.contains(" " + ScalingHistory.END_SECONDS) && !row.startsWith("count 1970-03");
    }

    private List<String> results() {
        return JobOutputCollector.records(scope).stream()
                .filter(row -> !row.equals("read") && isBeforeEnd(row))
                .toList();
    }

    private void awaitRead(ScalingHistory history) {
        long events = history.streams().stream()
                .mapToLong(stream -> client.reader(stream, Serializers.utf8())
                        .until(admin.tail(stream).blockingGet())
                        .events()
                        .count()
                        .blockingGet())
                .sum();
        eventually(() -> Collections.frequency(JobOutputCollector.records(scope), "read") == 2 * events);
    }

    private static EnvironmentSettings.Builder streaming(boolean isUnaligned) {
        return EnvironmentSettings.newInstance()
                .withConfiguration(settings("").set(CheckpointingOptions.ENABLE_UNALIGNED, isUnaligned))
                .inStreamingMode();
    }

    private List<String> run(EnvironmentSettings.Builder mode, int parallelism, String options) throws Exception {
        TableEnvironment sql = TableEnvironment.create(mode.build());
        createTables(sql, parallelism, BOUNDED + options);
        return collect(sql, QUERY);
    }

    private void createTables(TableEnvironment sql, int parallelism, String options) {
        sql.getConfig()
                .set("parallelism.default", Integer.toString(parallelism))
                .set("table.exec.resource.default-parallelism", Integer.toString(parallelism))
                .set("pipeline.auto-watermark-interval", "1ms");
        createTable(sql, "a", scope + "/a", options);
        createTable(sql, "b", scope + "/b", options);
        createTable(sql, "events", scope + "/a;" + scope + "/b", options);
    }

    private static List<String> collect(TableEnvironment sql, String query) throws Exception {
        List<String> results = new ArrayList<>();
        CloseableIterator<Row> rows = sql.executeSql(query).collect();
        try {
            rows.forEachRemaining(row -> results.add(row.getFieldAs(0)));
        } finally {
            rows.close();
        }
        return results;
    }

    private static void createTable(TableEnvironment sql, String name, String streams, String options) {
        sql.executeSql("""
                CREATE TABLE %s (k STRING, n INT, t AS CAST(TO_TIMESTAMP_LTZ(n, 0) AS TIMESTAMP(3)),
                  WATERMARK FOR t AS t - INTERVAL '%d' SECOND)
                WITH ('connector' = 'headrace', 'controller' = '%s', 'stream' = '%s', 'format' = 'json'%s)
                """.formatted(
                name, ScalingHistory.DELAY_SECONDS, server.controller(), streams, options.replace("GROUP", name)));
    }
}
