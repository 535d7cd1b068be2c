/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.ScalingHistory;
import io.headrace.connector.SecondBoundary;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.TestTier;
import java.net.URI;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.functions;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/** Compares streaming queries that have a watermark with the same queries in batch mode. */
@Tag("scaled")
final class StatefulQueryIT extends SparkTest {
    private static final String SEEDS = "io.headrace.connector.ScalingHistory#seeds";

    @ParameterizedTest
    @MethodSource(SEEDS)
    @Seeded
    void matchesBatchModeWithSeparateSources(long seed, @TempDir Path checkpoint) throws Exception {
        ScalingHistory history = new ScalingHistory(CLIENT, "sources" + seed, seed);
        for (int phase = 0; phase < TestTier.size(10, 30); phase++) {
            history.writeAndScale();
        }
        history.closeWindows();

        List<String> results = runAvailable(
                streamingReader(history.streams().get(0))
                        .load()
                        .union(streamingReader(history.streams().get(1)).load()),
                checkpoint);

        assertSameResults(
                results,
                SPARK.read()
                        .format("headrace")
                        .options(options(SERVER, history))
                        .load());
    }

    @ParameterizedTest
    @MethodSource(SEEDS)
    @Seeded
    void matchesBatchModeWithLimitAndRestart(long seed, @TempDir Path checkpoint) throws Exception {
        ScalingHistory history = new ScalingHistory(CLIENT, "limited" + seed, seed);
        Map<String, String> options = options(SERVER, history);
        Dataset<Row> source = SPARK.readStream()
                .format("headrace")
                .options(options)
                .option("maxBytesPerTrigger", "24k")
                .load();
        history.writeAndScale();
        List<String> results = runAvailable(source, checkpoint);
        for (int second = 0; second < TestTier.size(2, 8); second++) {
            history.writeAndScale();
            history.writeAndScale();
            SecondBoundary.awaitNextSecond();
        }
        history.closeWindows();

        results.addAll(runAvailable(source, checkpoint));

        assertSameResults(
                results, SPARK.read().format("headrace").options(options).load());
    }

    /** Hours pass on the server, so it downsamples the time indexes of long-lived segments, but not those of others. */
    @Tag("soak")
    @ParameterizedTest
    @MethodSource(SEEDS)
    @Seeded
    void matchesBatchModeOnOldData(long seed, @TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(directory);
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()))) {
            server.restartWithAdjustableClock();
            ScalingHistory history = new ScalingHistory(client, "old", seed);
            for (int phase = 0; phase < 40; phase++) {
                history.writeAndScale(() -> server.advanceClock(Duration.ofSeconds(50)));
            }
            history.closeWindows();
            Map<String, String> options = options(server, history);

            List<String> results = runAvailable(
                    SPARK.readStream()
                            .format("headrace")
                            .options(options)
                            .option("maxBytesPerTrigger", "32k")
                            .load(),
                    directory.resolve("checkpoint"));

            assertThat(directory.resolve("checkpoint/commits/4")).exists();
            assertSameResults(
                    results, SPARK.read().format("headrace").options(options).load());
        }
    }

    private static Map<String, String> options(HeadraceServer server, ScalingHistory history) {
        String streams = history.streams().get(0) + "," + history.streams().get(1);
        return Map.of("controller", server.controller(), "subscribe", streams, "startingOffsets", "earliest");
    }

    /** Combines a windowed count, a deduplication and an interval join, to pay for each micro-batch only once. */
    private static Dataset<String> query(Dataset<Row> source) {
        Dataset<Row> events = source.selectExpr(
                        "stream", "from_json(CAST(value AS STRING), 'k STRING, n INT') AS event")
                .selectExpr("right(stream, 1) AS side", "event.k", "event.n", "timestamp_seconds(event.n) AS time")
                .withWatermark("time", ScalingHistory.DELAY_SECONDS + " seconds");
        Dataset<Row> counts = events.groupBy(functions.expr("window(time, '1 minute')"))
                .count()
                .selectExpr("concat_ws(' ', 'count', unix_seconds(window.start), count)");
        Dataset<Row> distinct =
                events.dropDuplicates("side", "k", "time").selectExpr("concat_ws(' ', 'distinct', side, k, n)");
        Dataset<Row> pairs = events.where("side = 'a'")
                .as("a")
                .join(
                        events.where("side = 'b'").as("b"),
                        functions.expr("a.k = b.k AND b.time >= a.time AND b.time <= a.time + INTERVAL 20 SECONDS"))
                .selectExpr("concat_ws(' ', 'pair', a.k, a.n, b.n)");
        return counts.union(distinct).union(pairs).as(Encoders.STRING());
    }

    private static List<String> runAvailable(Dataset<Row> source, Path checkpoint) throws Exception {
        List<String> results = Collections.synchronizedList(new ArrayList<>());
        VoidFunction2<Dataset<String>, Long> collect = (rows, id) -> results.addAll(rows.collectAsList());
        StreamingQuery query = query(source)
                .writeStream()
                .foreachBatch(collect)
                .trigger(Trigger.AvailableNow())
                .option("checkpointLocation", checkpoint.toString())
                .start();
        assertThat(query.awaitTermination(TimeUnit.SECONDS.toMillis(HANG_SECONDS)))
                .isTrue();
        return results;
    }

    private static void assertSameResults(List<String> results, Dataset<Row> batchSource) {
        List<String> expected = query(batchSource).collectAsList().stream()
                .filter(result -> !result.startsWith("count " + ScalingHistory.END_SECONDS)) // this window stays open
                .toList();
        ScalingHistory.assertSameResults(results, expected);
    }
}
