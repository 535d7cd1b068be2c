/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import io.headrace.client.Administration;
import io.headrace.client.Event;
import io.headrace.client.HeadraceClient;
import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.admin.OpenTransaction;
import io.headrace.connector.HeadraceServer;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.spark.sql.DataFrameReader;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.DataStreamReader;

/** Base class that shares one Spark session, server and client among all tests until the JVM exits. */
abstract class SparkTest {
    static final HeadraceServer SERVER = HeadraceServer.start(createTempDirectory());

    static final HeadraceClient CLIENT = HeadraceClient.connect(URI.create(SERVER.controller()));

    /** Allows three attempts per task. */
    static final SparkSession SPARK = SparkSession.builder()
            .master("local[2,3]")
            .config("spark.driver.bindAddress", "127.0.0.1")
            .config("spark.driver.host", "127.0.0.1")
            .config("spark.ui.enabled", false)
            .config("spark.sql.shuffle.partitions", 2)
            .config("spark.sql.streaming.realTimeMode.allowlistCheck", false)
            .config("spark.sql.streaming.realTimeMode.minBatchDuration", 1000)
            .config("spark.sql.warehouse.dir", createTempDirectory().toString())
            .getOrCreate();

    static final Administration ADMIN = CLIENT.administration();

    static Path createTempDirectory() {
        try {
            return Files.createTempDirectory(Path.of("target").toAbsolutePath(), "spark");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Creates a stream in scope {@code shop}. */
    static StreamName createStream(String name, int segments) {
        StreamName stream = new StreamName("shop", name);
        ADMIN.createScope(stream.scope())
                .ignoreElement()
                .andThen(ADMIN.createStream(
                        stream, StreamConfiguration.fixed(segments).withFormat(StreamFormat.VALUES)))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    /** Writes {@code key:number} events for ten keys and each number in the range, in order. */
    static void write(StreamName stream, int from, int to) {
        Flowable<String> events = Flowable.range(from, to - from)
                .concatMapIterable(number -> IntStream.range(0, 10)
                        .mapToObj(key -> key + ":" + number)
                        .toList());
        CLIENT.writer(stream, Serializers.utf8())
                .writeAll(events, SparkTest::key)
                .blockingAwait();
    }

    static String key(String event) {
        return event.substring(0, event.indexOf(':'));
    }

    /** Scales a stream to the given number of equal segments. */
    static void scale(StreamName stream, int segments) {
        Set<Long> current = ADMIN.currentSegments(stream).blockingGet().stream()
                .map(segment -> segment.id())
                .collect(Collectors.toSet());
        List<KeyRange> ranges = IntStream.range(0, segments)
                .mapToObj(i -> new KeyRange((double) i / segments, (i + 1.0) / segments))
                .toList();
        ADMIN.scale(stream, current, ranges).blockingAwait();
    }

    /** Returns whether any prepared transactions are awaiting a batch commit. */
    static boolean hasPrepared(StreamName stream) {
        return CLIENT.transactions(stream)
                .open()
                .any(OpenTransaction::isPrepared)
                .blockingGet();
    }

    /** Returns the total bytes written to a stream's current segments. */
    static long bytes(StreamName stream) {
        return ADMIN.tail(stream).blockingGet().offsets().values().stream()
                .mapToLong(offset -> offset)
                .sum();
    }

    /** Returns the numbers stored in a stream, by key and in order. */
    static Map<String, List<Integer>> readByKey(StreamName stream) {
        return numbersByKey(CLIENT.reader(stream, Serializers.utf8())
                .until(ADMIN.tail(stream).blockingGet())
                .events()
                .map(Event::value)
                .toList()
                .blockingGet());
    }

    /** Groups event numbers by key, preserving order. */
    static Map<String, List<Integer>> numbersByKey(List<String> events) {
        return events.stream()
                .collect(Collectors.groupingBy(
                        SparkTest::key,
                        Collectors.mapping(
                                event -> Integer.parseInt(event.substring(event.indexOf(':') + 1)),
                                Collectors.toList())));
    }

    /** Returns the expected result of calling {@link #write} from 0 to {@code end}. */
    static Map<String, List<Integer>> expectedUpTo(int end) {
        List<Integer> numbers = IntStream.range(0, end).boxed().toList();
        return IntStream.range(0, 10).boxed().collect(Collectors.toMap(key -> Integer.toString(key), key -> numbers));
    }

    static DataFrameReader batchReader(StreamName stream) {
        return SPARK.read()
                .format("headrace")
                .option("controller", SERVER.controller())
                .option("subscribe", stream.toString());
    }

    static DataStreamReader streamingReader(StreamName stream) {
        return SPARK.readStream()
                .format("headrace")
                .option("controller", SERVER.controller())
                .option("subscribe", stream.toString())
                .option("startingOffsets", "earliest");
    }
}
