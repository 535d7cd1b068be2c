/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.connector.SecondBoundary.awaitNextSecond;
import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.connector.ConnectorLogCapture;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import javax.tools.ToolProvider;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.AbstractDeserializationSchema;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests starting and stopping positions, stream discovery and source metrics. */
final class SourceIT extends FlinkSourceTestBase {

    @Test
    void stopsAtStoppingPosition() throws Exception {
        StreamName stream = createStream("a", 3);
        write(stream, 5);
        scale(stream, 2);
        write(stream, 5);
        String cut = admin.tail(stream).blockingGet().toText();
        scale(stream, 1);
        write(stream, 5);
        client.readerGroups(scope)
                .create("group", ReaderGroupConfiguration.of(stream))
                .ignoreElement()
                .blockingAwait();
        StreamExecutionEnvironment env = environment("");
        env.setParallelism(4);
        List<HeadraceSource<String>> sources = List.of(
                source(stream).boundedBy(StoppingPosition.latest()).build(),
                source(stream).boundedBy(StoppingPosition.cuts(cut)).build(),
                source(stream)
                        .startingAt(StartingPosition.cuts(cut))
                        .boundedBy(StoppingPosition.time(Instant.now().plusSeconds(3600)))
                        .build(),
                source(stream)
                        .startingAt(StartingPosition.group(scope + "/group"))
                        .boundedBy(StoppingPosition.latest())
                        .build(),
                source(stream)
                        .startingAt(StartingPosition.latest())
                        .boundedBy(StoppingPosition.latest())
                        .build());
        DataStream<String> all = env.fromData("begun");
        for (int i = 0; i < sources.size(); i++) {
            String name = "source" + i;
            all = all.union(env.fromSource(sources.get(i), WatermarkStrategy.noWatermarks(), name)
                    .map(event -> name));
        }
        List<String> names = all.executeAndCollect(10_000);
        assertThat(IntStream.range(0, sources.size()).map(i -> Collections.frequency(names, "source" + i)))
                .containsExactly(15 * KEYS, 10 * KEYS, 5 * KEYS, 15 * KEYS, 0);
    }

    @Test
    void readsTimeRangeInBatchMode() throws Exception {
        StreamName stream = createStream("a", 2);
        write(stream, 1);
        Instant from = awaitNextSecond();
        write(stream, 2);
        Instant until = awaitNextSecond();
        write(stream, 4);
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment()
                .setRuntimeMode(RuntimeExecutionMode.BATCH)
                .setParallelism(3);
        HeadraceSource<String> source = source(stream)
                .startingAt(StartingPosition.time(from))
                .boundedBy(StoppingPosition.time(until))
                .build();
        assertThat(env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                        .keyBy(event -> event)
                        .map(event -> event)
                        .executeAndCollect(1000))
                .hasSize(2 * KEYS)
                .allMatch(event -> event.endsWith("/1") || event.endsWith("/2"));
    }

    /** Runs the example from the Flink guide and compares its output with the guide. */
    @Test
    void runsDocumentedExample(@TempDir Path classes) throws Exception {
        admin.createScope("demo").ignoreElement().blockingAwait();
        StreamName words = new StreamName("demo", "words");
        admin.createStream(words, StreamConfiguration.fixed(1).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        List.of("to", "be", "or", "not").forEach(word -> write(words, word));
        Path root = Path.of("../../..");
        Path job = root.resolve("client-reactive/examples/flink/ReadWords.java");
        int compiled = ToolProvider.getSystemJavaCompiler()
                .run(null, null, null, "-proc:none", "-d", classes.toString(), job.toString());
        assertThat(compiled).isZero();
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        PrintStream originalOut = System.out;
        System.setOut(new PrintStream(output, true, StandardCharsets.UTF_8));
        try (URLClassLoader loader =
                new URLClassLoader(new URL[] {classes.toUri().toURL()})) {
            loader.loadClass("ReadWords").getMethod("main", String[].class).invoke(null, (Object)
                    new String[] {server.controller()});
        } finally {
            System.setOut(originalOut);
        }
        String source = Files.readString(job);
        assertThat(Files.readString(root.resolve("docs/guides/flink.md")))
                .contains("```java\n" + source.substring(source.indexOf("public class")) + "```\n")
                .contains("words.jar\n" + output.toString(StandardCharsets.UTF_8) + "```\n");
    }

    /** Fails on the first event. */
    private static final class FailOnce implements MapFunction<String, String> {
        private static final long serialVersionUID = 1L;
        private static final Set<String> FAILED = ConcurrentHashMap.newKeySet();

        private final String name;

        FailOnce(String name) {
            this.name = name;
        }

        @Override
        public String map(String record) {
            if (FAILED.add(name)) {
                new JobOutputCollector(name + "-first").map(record);
                throw new IllegalStateException("injected failure");
            }
            return record;
        }
    }

    @Test
    void skipsNoEventsOnFailureBeforeFirstCheckpoint() throws Exception {
        StreamName stream = createStream("a", 1);
        write(stream, 1);
        Configuration settings = settings("");
        settings.set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofHours(1));
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        env.setParallelism(1);
        env.fromSource(
                        source(stream).startingAt(StartingPosition.latest()).build(),
                        WatermarkStrategy.noWatermarks(),
                        "source")
                .map(new FailOnce(scope))
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            start(env);
            eventually(() -> {
                write(stream, 1);
                return !JobOutputCollector.records(scope).isEmpty();
            });
            assertThat(log.text()).as("access to Flink's internals").doesNotContain("with this Flink version");
        }
        assertThat(JobOutputCollector.records(scope).get(0))
                .isEqualTo(JobOutputCollector.records(scope + "-first").get(0));
    }

    @Test
    void readsDiscoveredStreamsFromHeadExactlyOnce() throws Exception {
        StreamName first = createStream("found-1", 1);
        write(first, "before/0");
        HeadraceSourceBuilder<String> source = source(first)
                .streams()
                .streamPattern(scope + "/found-.*")
                .startingAt(StartingPosition.latest())
                .discoveryInterval(Duration.ofMillis(100));
        JobClient job;
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            job = start(source, 2, "");
            eventually(() -> logged.text().contains("Starting to read " + first));
        }
        write(createStream("other", 1), "other/0");
        write(first, 5);
        awaitAll();
        write(createStream("found-2", 3), 5);
        awaitAll();
        String savepoint = stopWhenRunning(job);
        // This stream is guaranteed to have events before it is discovered.
        write(createStream("found-3", 2), 5);
        job = start(source, 3, savepoint);
        awaitAll();
        write(first, 5);
        awaitAll();
        stopWhenRunning(job);
        awaitAll();
    }

    /** Blocks all events until the test opens it. */
    private static final class Gate implements MapFunction<String, String> {
        private static final long serialVersionUID = 1L;
        private static final CountDownLatch OPENED = new CountDownLatch(1);

        @Override
        public String map(String record) throws InterruptedException {
            OPENED.await();
            return record;
        }
    }

    @Test
    void reportsUnreadDataAsPending() throws Exception {
        StreamName stream = createStream("a", 1);
        // More than the buffers between the client and the task can hold.
        write(stream, "x".repeat(100_000), 160);
        StreamExecutionEnvironment env = environment("");
        env.setParallelism(1);
        env.fromSource(source(stream).build(), WatermarkStrategy.noWatermarks(), "source")
                .map(new Gate())
                .sinkTo(new DiscardingSink<>());
        JobClient job = start(env);
        eventually(() -> metrics.sum(job, "pendingBytes") > 0);
        assertThat(metrics.sum(job, "pendingBytes")).isBetween(length(stream) / 2, length(stream));
        assertThat(metrics.sum(job, "pendingRecords")).isPositive();
        Gate.OPENED.countDown();
        eventually(() -> metrics.sum(job, "pendingBytes") == 0);
        eventually(() -> metrics.sum(job, "numBytesIn") >= length(stream));
    }

    private static final class FailingSchema extends AbstractDeserializationSchema<String> {
        private static final long serialVersionUID = 1L;

        @Override
        public String deserialize(byte[] event) throws IOException {
            throw new IOException("injected failure");
        }
    }

    @Test
    void reportsAndCountsDeserializationErrors() throws Exception {
        StreamName stream = createStream("a", 1);
        write(stream, "event");
        JobClient job = start(source(stream).deserializer(new FailingSchema()), 1, "");
        assertThatThrownBy(() -> job.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS))
                .hasStackTraceContaining("the event at " + stream)
                .hasStackTraceContaining("could not be deserialized");
        // One error for each of the job's two attempts.
        assertThat(metrics.sum(job, "numRecordsInErrors")).isEqualTo(2);
    }
}
