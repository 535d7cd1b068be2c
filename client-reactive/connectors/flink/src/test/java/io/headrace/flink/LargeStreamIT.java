/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.connector.HeadraceServer;
import io.netty.util.internal.PlatformDependent;
import io.reactivex.rxjava3.core.Flowable;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.lang.management.MemoryMXBean;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.test.junit5.MiniClusterExtension;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.io.TempDir;

/** Reads thousands of segments and prints the elapsed time; see client-reactive/connectors/REPORT.md. */
@Tag("soak")
final class LargeStreamIT {
    private static final int SEGMENTS = 5000;
    private static final int EVENTS = 50_000;

    /** 500 MB in total. */
    private static final int LARGE_EVENT_BYTES = 10_000;

    /** Allows for two subtasks with 4 MiB of read-ahead each, plus Flink, splits and buffer pools. */
    private static final long MAX_JOB_BYTES = 64 << 20;

    @RegisterExtension
    static final MiniClusterExtension FLINK = new MiniClusterExtension(new MiniClusterResourceConfiguration.Builder()
            .setNumberTaskManagers(1)
            .setNumberSlotsPerTaskManager(2)
            .build());

    @Test
    void readsThousandsOfSegmentsConcurrently(@TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(directory);
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()))) {
            StreamName stream = create(client);
            client.writer(stream, Serializers.utf8())
                    .writeAll(Flowable.range(0, EVENTS).map(String::valueOf), event -> event)
                    .blockingAwait();
            StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
            env.setParallelism(2);
            long startNanos = System.nanoTime();
            List<String> read = env.fromSource(source(server, stream), WatermarkStrategy.noWatermarks(), "source")
                    .executeAndCollect(EVENTS + 1);
            long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
            assertThat(read).hasSize(EVENTS).doesNotHaveDuplicates();
            System.out.println("Read " + SEGMENTS + " segments in " + millis + " ms");
        }
    }

    /** Blocks all events until the test opens it. */
    private static final class Gate implements MapFunction<String, String> {
        private static final long serialVersionUID = 1L;
        private static final CountDownLatch REACHED = new CountDownLatch(2);
        private static final CountDownLatch OPENED = new CountDownLatch(1);

        private boolean isReached;

        @Override
        public String map(String event) throws InterruptedException {
            if (!isReached) {
                isReached = true;
                REACHED.countDown();
            }
            OPENED.await();
            return event.strip();
        }
    }

    @Test
    void boundsReadAheadUnderBackpressure(@TempDir Path directory) throws Exception {
        try (HeadraceServer server = HeadraceServer.start(directory);
                HeadraceClient client = HeadraceClient.connect(URI.create(server.controller()))) {
            StreamName stream = create(client);
            String padding = " ".repeat(LARGE_EVENT_BYTES);
            client.writer(stream, Serializers.utf8())
                    .writeAll(Flowable.range(0, EVENTS).map(number -> number + padding), String::strip)
                    .blockingAwait();
            StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment();
            env.setParallelism(2);
            env.fromSource(source(server, stream), WatermarkStrategy.noWatermarks(), "source")
                    .map(new Gate())
                    .map(new JobOutputCollector("large"))
                    .sinkTo(new DiscardingSink<>());
            long before = usedBytes();
            long startNanos = System.nanoTime();
            JobClient job = env.executeAsync();
            try {
                assertThat(Gate.REACHED.await(HANG_SECONDS, TimeUnit.SECONDS)).isTrue();
                long millis = TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - startNanos);
                // Reading the whole stream gives the job time to buffer everything if its read-ahead is unbounded.
                assertThat(client.reader(stream, Serializers.bytes())
                                .until(client.administration().tail(stream).blockingGet())
                                .events()
                                .count()
                                .blockingGet())
                        .isEqualTo(EVENTS);
                long held = usedBytes() - before;
                System.out.println("Both subtasks received an event after " + millis + " ms; job memory: "
                        + (held >> 20) + " MiB");
                assertThat(held).isLessThan(MAX_JOB_BYTES);
            } finally {
                Gate.OPENED.countDown();
            }
            job.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS);
            assertThat(JobOutputCollector.records("large")).hasSize(EVENTS).doesNotHaveDuplicates();
        }
    }

    /**
     * Returns heap plus off-heap usage. Netty separately tracks direct memory allocated outside the JVM's buffer pools.
     */
    private static long usedBytes() {
        MemoryMXBean memory = ManagementFactory.getMemoryMXBean();
        memory.gc();
        long buffers = ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
        return memory.getHeapMemoryUsage().getUsed() + buffers + Math.max(0, PlatformDependent.usedDirectMemory());
    }

    private static StreamName create(HeadraceClient client) {
        StreamName stream = StreamName.of("shop/large");
        client.administration().createScope("shop").ignoreElement().blockingAwait();
        client.administration()
                .createStream(stream, StreamConfiguration.fixed(SEGMENTS).withFormat(StreamFormat.VALUES))
                .ignoreElement()
                .blockingAwait();
        return stream;
    }

    private static HeadraceSource<String> source(HeadraceServer server, StreamName stream) {
        return HeadraceSource.<String>builder()
                .controller(server.controller())
                .streams(stream.toString())
                .boundedBy(StoppingPosition.latest())
                .deserializer(new SimpleStringSchema())
                .build();
    }
}
