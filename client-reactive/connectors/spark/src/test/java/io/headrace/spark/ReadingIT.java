/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static io.headrace.connector.SecondBoundary.awaitNextSecond;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.connector.HeadraceServer;
import io.headrace.connector.ScalingHistory;
import io.reactivex.rxjava3.core.Flowable;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.apache.spark.api.java.function.VoidFunction2;
import org.apache.spark.sql.Dataset;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.Row;
import org.apache.spark.sql.streaming.DataStreamReader;
import org.apache.spark.sql.streaming.StreamingQuery;
import org.apache.spark.sql.streaming.Trigger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ReadingIT extends SparkTest {

    private static List<String> values(Dataset<Row> rows) {
        return rows.selectExpr("CAST(value AS STRING)").as(Encoders.STRING()).collectAsList();
    }

    /** Reads all available events, resuming from a checkpoint. Returns one list per batch. */
    private static List<List<String>> readAvailable(DataStreamReader reader, Path checkpoint) throws Exception {
        List<List<String>> batches = Collections.synchronizedList(new ArrayList<>());
        VoidFunction2<Dataset<Row>, Long> collect = (rows, id) -> batches.add(values(rows));
        StreamingQuery query = reader.load()
                .writeStream()
                .foreachBatch(collect)
                .trigger(Trigger.AvailableNow())
                .option("checkpointLocation", checkpoint.toString())
                .start();
        assertThat(query.awaitTermination(TimeUnit.MINUTES.toMillis(1))).isTrue();
        return batches;
    }

    private static List<String> flatten(List<List<String>> batches) {
        return batches.stream().flatMap(List::stream).toList();
    }

    @Test
    void readsWholeStreamOrRangeInBatch() {
        StreamName stream = createStream("batch", 2);
        write(stream, 0, 10);
        StreamCut middle = ADMIN.tail(stream).blockingGet();
        scale(stream, 3);
        write(stream, 10, 30);

        assertThat(batchReader(stream).load().count()).isEqualTo(300);
        assertThat(numbersByKey(values(batchReader(stream)
                        .option("endingOffsets", middle.toText())
                        .load())))
                .isEqualTo(expectedUpTo(10));
        String json = "{\"shop/batch\":" + middle.offsets().toString().replaceAll("(\\d+)=", "\"$1\":") + "}";
        assertThat(values(batchReader(stream).option("startingOffsets", json).load()))
                .hasSize(200)
                .contains("7:10", "7:29");
        assertThat(values(batchReader(stream)
                        .option("startingTimestamp", System.currentTimeMillis() + 60_000)
                        .load()))
                .isEmpty();

        Row row = batchReader(stream)
                .load()
                .where("CAST(value AS STRING) = '3:12'")
                .first();
        EventPointer pointer = EventPointer.fromBytes(row.getAs("pointer"));
        assertThat(pointer.offset()).isEqualTo(row.<Long>getAs("offset"));
        assertThat(row.<String>getAs("stream")).isEqualTo("shop/batch");
        assertThat(CLIENT.reader(stream, Serializers.utf8()).fetch(pointer).blockingGet())
                .isEqualTo("3:12");
    }

    @Test
    void preservesOrderAcrossScalingWithAvailableNow(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("scaled", 1);
        write(stream, 0, 10);
        for (int segments = 2; segments <= 4; segments++) {
            scale(stream, segments);
            write(stream, (segments - 1) * 10, segments * 10);
        }
        List<List<String>> batches = readAvailable(streamingReader(stream), checkpoint);
        assertThat(batches).hasSize(1);
        assertThat(numbersByKey(flatten(batches))).isEqualTo(expectedUpTo(40));

        write(stream, 40, 50);
        assertThat(flatten(readAvailable(streamingReader(stream), checkpoint)))
                .hasSize(100)
                .contains("0:40", "9:49");
    }

    /** The server indexes event boundaries once per second. */
    @Test
    void splitsSegmentsByTimePartitionCountAndSize(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("limited", 1);
        List<Long> ends = new ArrayList<>();
        for (int part = 0; part < 4; part++) {
            write(stream, part * 10, (part + 1) * 10);
            ends.add(awaitNextSecond().toEpochMilli());
        }
        assertThat(values(batchReader(stream)
                        .option("startingTimestamp", ends.get(0))
                        .option("endingTimestamp", ends.get(2))
                        .load()))
                .hasSize(200)
                .contains("0:10", "9:29");

        Dataset<Row> divided = batchReader(stream).option("minPartitions", 3).load();
        assertThat(divided.rdd().getNumPartitions()).isBetween(3, 4);
        assertThat(numbersByKey(values(divided))).isEqualTo(expectedUpTo(40));

        List<List<String>> batches =
                readAvailable(streamingReader(stream).option("maxBytesPerTrigger", "1k"), checkpoint);
        assertThat(batches).hasSizeBetween(3, 4);
        assertThat(numbersByKey(flatten(batches))).isEqualTo(expectedUpTo(40));
    }

    @Test
    void resolvesLatestOnlyOnce(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("latest", 1);
        write(stream, 0, 1);
        DataStreamReader reader = streamingReader(stream).option("startingOffsets", "latest");
        assertThat(flatten(readAvailable(reader, checkpoint))).isEmpty();
        write(stream, 1, 2);
        assertThat(flatten(readAvailable(reader, checkpoint))).hasSize(10).contains("0:1");
    }

    @Test
    void failsOnDeletedDataUnlessLossIsAllowed(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("deleted", 1);
        write(stream, 0, 1);
        readAvailable(streamingReader(stream), checkpoint);
        write(stream, 1, 2);
        ADMIN.truncate(ADMIN.tail(stream).blockingGet()).blockingAwait();
        write(stream, 2, 3);
        assertThatThrownBy(() -> readAvailable(streamingReader(stream), checkpoint))
                .hasStackTraceContaining("110 bytes of shop/deleted were deleted before they were read")
                .hasStackTraceContaining("\"failOnDataLoss\"");
        scale(stream, 1);
        ADMIN.truncate(new StreamCut(stream, Map.of((1L << 32) + 1, 0L))).blockingAwait();
        write(stream, 3, 4);
        assertThatThrownBy(() -> readAvailable(streamingReader(stream), checkpoint))
                .hasStackTraceContaining("\"failOnDataLoss\"");
        assertThat(flatten(readAvailable(streamingReader(stream).option("failOnDataLoss", false), checkpoint)))
                .hasSize(10)
                .contains("0:3");
    }

    @Test
    void resumesAfterFullyReadSegmentsAreTruncated(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("kept", 1);
        write(stream, 0, 1);
        readAvailable(streamingReader(stream), checkpoint);
        String position = ADMIN.tail(stream).blockingGet().toText();
        scale(stream, 2);
        scale(stream, 3);
        ADMIN.truncate(ADMIN.tail(stream).blockingGet()).blockingAwait();
        write(stream, 1, 11);

        assertThat(flatten(readAvailable(streamingReader(stream), checkpoint))).hasSize(100);
        assertThat(values(
                        batchReader(stream).option("startingOffsets", position).load()))
                .hasSize(100);
    }

    @Tag("soak")
    @Test
    void failsOnExpiredPositionUnlessLossIsAllowed(@TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(directory);
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()))) {
            ScalingHistory history = new ScalingHistory(client, "expired", 1);
            StreamName stream = history.streams().get(0);
            Map<String, String> options = Map.of(
                    "controller",
                    server.controller(),
                    "startingOffsets",
                    client.administration().tail(stream).blockingGet().toText());
            Path checkpoint = directory.resolve("checkpoint");
            history.writeAndScale();
            readAvailable(streamingReader(stream).options(options), checkpoint);
            history.expire(server);
            history.closeWindows();

            assertThatThrownBy(() -> readAvailable(streamingReader(stream).options(options), checkpoint))
                    .hasStackTraceContaining("has expired from the history")
                    .hasStackTraceContaining("\"failOnDataLoss\"");
            assertThatThrownBy(() -> values(batchReader(stream).options(options).load()))
                    .hasStackTraceContaining("has expired from the history");
            assertThat(flatten(readAvailable(
                            streamingReader(stream).options(options).option("failOnDataLoss", false), checkpoint)))
                    .hasSize(1);
            assertThat(values(batchReader(stream)
                            .options(options)
                            .option("failOnDataLoss", false)
                            .load()))
                    .hasSize(1);
        }
    }

    @Test
    void failsBatchFromDeletedPositionUnlessLossIsAllowed() {
        StreamName stream = createStream("deleted-start", 1);
        String begin = ADMIN.tail(stream).blockingGet().toText();
        write(stream, 0, 1);
        scale(stream, 1);
        write(stream, 1, 2);
        ADMIN.truncate(ADMIN.tail(stream).blockingGet()).blockingAwait();
        write(stream, 2, 3);
        String message = "110 bytes of " + stream + " were deleted before they were read (segment ";
        assertThatThrownBy(() -> values(
                        batchReader(stream).option("startingOffsets", begin).load()))
                .hasStackTraceContaining(message)
                .hasStackTraceContaining("\"failOnDataLoss\"");
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            assertThat(values(batchReader(stream)
                            .option("startingOffsets", begin)
                            .option("failOnDataLoss", false)
                            .load()))
                    .hasSize(10)
                    .contains("0:2");
            assertThat(logged.text()).contains("WARN " + message + "0,", "WARN " + message + ((1L << 32) + 1));
        }
    }

    @Tag("soak")
    @Test
    void rejectsOnlyCheckpointBeyondRestoredData(@TempDir Path kept, @TempDir Path lost) throws Exception {
        StreamName stream = new StreamName("restored", "a");
        ADMIN.createScope(stream.scope())
                .ignoreElement()
                .andThen(ADMIN.createStream(stream, StreamConfiguration.fixed(1)))
                .ignoreElement()
                .blockingAwait();
        write(stream, 0, 1);
        readAvailable(streamingReader(stream), kept);
        Runnable restore = SERVER.backUp(stream.scope());
        write(stream, 1, 2);
        readAvailable(streamingReader(stream), lost);
        restore.run();
        write(stream, 2, 4);

        assertThatThrownBy(() -> readAvailable(streamingReader(stream), lost))
                .hasStackTraceContaining("was restored or rebuilt");
        assertThat(flatten(readAvailable(streamingReader(stream), kept))).hasSize(20);
        write(stream, 4, 5);
        assertThat(flatten(readAvailable(streamingReader(stream), kept))).hasSize(10);
    }

    @Test
    void failsOnRecreatedStream(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("again", 1);
        write(stream, 0, 1);
        readAvailable(streamingReader(stream), checkpoint);
        ADMIN.sealStream(stream)
                .andThen(ADMIN.deleteStream(stream))
                .ignoreElement()
                .blockingAwait();
        write(createStream("again", 1), 0, 2);
        DataStreamReader reader = streamingReader(stream).option("failOnDataLoss", false);
        assertThatThrownBy(() -> readAvailable(reader, checkpoint))
                .hasStackTraceContaining("shop/again was deleted and recreated");
    }

    @Test
    void failsWhenFullyReadStreamIsRecreated(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("ended", 1);
        write(stream, 0, 1);
        ADMIN.sealStream(stream).blockingAwait();
        assertThat(flatten(readAvailable(streamingReader(stream), checkpoint))).hasSize(10);
        assertThat(flatten(readAvailable(streamingReader(stream), checkpoint))).isEmpty();
        ADMIN.deleteStream(stream).ignoreElement().blockingAwait();
        write(createStream("ended", 1), 0, 2);
        assertThatThrownBy(() -> readAvailable(streamingReader(stream), checkpoint))
                .hasStackTraceContaining("shop/ended was deleted and recreated");
    }

    @Test
    void discoversNewStreams(@TempDir Path checkpoint) throws Exception {
        write(createStream("found-1", 1), 0, 1);
        DataStreamReader reader = SPARK.readStream()
                .format("headrace")
                .option("controller", SERVER.controller())
                .option("subscribePattern", "elsewhere/found|shop/found-.*")
                .option("startingOffsets", "earliest");
        assertThat(flatten(readAvailable(reader, checkpoint))).hasSize(10);
        write(createStream("found-2", 1), 1, 2);
        assertThat(flatten(readAvailable(reader, checkpoint))).hasSize(10).contains("0:1");
    }

    @Test
    void reportsLagOfRunningQuery(@TempDir Path checkpoint) throws Exception {
        StreamName stream = createStream("followed", 1);
        write(stream, 0, 10);
        List<String> seen = Collections.synchronizedList(new ArrayList<>());
        VoidFunction2<Dataset<Row>, Long> collect = (rows, id) -> seen.addAll(values(rows));
        StreamingQuery query = streamingReader(stream)
                .load()
                .writeStream()
                .foreachBatch(collect)
                .option("checkpointLocation", checkpoint.toString())
                .start();
        try {
            query.processAllAvailable();
            scale(stream, 2);
            write(stream, 10, 20);
            query.processAllAvailable();
            assertThat(numbersByKey(seen)).isEqualTo(expectedUpTo(20));
            assertThat(query.lastProgress().sources()[0].metrics()).containsEntry("bytesBehindLatest", "0");
        } finally {
            query.stop();
        }
        assertThat(query.exception().isEmpty()).isTrue();
    }

    @Test
    @SuppressWarnings("deprecation") // Trigger.Once
    void endsBatchEarlyForParallelismOnlyIfNothingCanRunAhead(@TempDir Path checkpoints) throws Exception {
        StreamName stream = createStream("wide", 1);
        write(stream, 0, 1);
        scale(stream, 4);
        CLIENT.writer(stream, Serializers.utf8())
                .writeAll(Flowable.range(0, 400).map(key -> key + ":" + "x".repeat(100_000)), SparkTest::key)
                .blockingAwait();
        Dataset<Row> source = streamingReader(stream).load();
        Dataset<Row> union =
                source.union(streamingReader(createStream("beside-wide", 1)).load());

        assertThat(taskCounts(source, Trigger.AvailableNow(), checkpoints.resolve("alone")))
                .hasSize(2)
                .last()
                .matches(tasks -> tasks > 1);
        assertThat(taskCounts(source, Trigger.Once(), checkpoints.resolve("once")))
                .containsExactly(1);
        assertThat(taskCounts(source, Trigger.Once(), checkpoints.resolve("once")))
                .isEmpty();
        assertThat(taskCounts(union, Trigger.AvailableNow(), checkpoints.resolve("union")))
                .hasSize(1);
    }

    /** Returns the number of tasks in each batch. */
    private static List<Integer> taskCounts(Dataset<Row> source, Trigger trigger, Path checkpoint) throws Exception {
        List<Integer> counts = Collections.synchronizedList(new ArrayList<>());
        VoidFunction2<Dataset<Row>, Long> count =
                (rows, id) -> counts.add(rows.rdd().getNumPartitions());
        source.writeStream()
                .foreachBatch(count)
                .trigger(trigger)
                .option("checkpointLocation", checkpoint.toString())
                .start()
                .awaitTermination();
        return counts;
    }
}
