/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.EventWriter;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.connector.ConnectorLogCapture;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.ProcessFunction;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.test.junit5.InjectMiniCluster;
import org.apache.flink.util.Collector;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests source watermarks. */
final class EventTimeIT extends FlinkSourceTestBase {

    /** Emits the current watermark for each event. */
    private static final class WatermarkProbe extends ProcessFunction<String, String> {
        private static final long serialVersionUID = 1L;

        @Override
        public void processElement(String event, Context context, Collector<String> out) {
            out.collect(Long.toString(context.timerService().currentWatermark()));
        }
    }

    @Test
    void advancesWatermarkDespiteSubtasksWithoutSegments() throws Exception {
        StreamName stream = createStream("a", 1);
        StreamExecutionEnvironment env = environment("");
        env.fromSource(source(stream).build(), watermarkStrategy(), "source")
                .setParallelism(3)
                .process(new WatermarkProbe())
                .setParallelism(1)
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
        eventually(() -> {
            write(stream, 1);
            return JobOutputCollector.records(scope).stream().anyMatch(time -> Long.parseLong(time) > 0);
        });
    }

    private static final class DroppingSchema extends SimpleStringSchema {
        private static final long serialVersionUID = 1L;

        @Override
        public String deserialize(byte[] event) {
            return event.length == 1 ? null : super.deserialize(event);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void marksSegmentWithoutRecordsIdle(boolean hasDroppedEvents) throws Exception {
        StreamName busy = createStream("busy", 1);
        StreamName empty = createStream("empty", 1);
        StreamExecutionEnvironment env = environment("");
        env.setParallelism(1);
        env.fromSource(
                        source(busy)
                                .streams(busy.toString(), empty.toString())
                                .deserializer(new DroppingSchema())
                                .build(),
                        watermarkStrategy().withIdleness(Duration.ofMillis(200)),
                        "source")
                .process(new WatermarkProbe())
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
        eventually(() -> {
            write(busy, 1);
            if (hasDroppedEvents) {
                write(empty, "-");
            }
            return JobOutputCollector.records(scope).stream().anyMatch(time -> Long.parseLong(time) > 0);
        });
    }

    @ParameterizedTest
    @EnumSource(names = {"AT_LEAST_ONCE", "EXACTLY_ONCE"})
    void copiesTimestampsOfRecords(DeliveryGuarantee guarantee) throws Exception {
        StreamName from = new StreamName(scope, "from");
        StreamName records = new StreamName(scope, "records");
        StreamName values = createStream("values", 1);
        StreamConfiguration configuration = StreamConfiguration.fixed(1).withFormat(StreamFormat.RECORDS);
        admin.configureScope(scope, ScopeConfiguration.defaults().withCreateOnAppend(configuration))
                .blockingAwait();
        if (guarantee == DeliveryGuarantee.EXACTLY_ONCE) {
            admin.createStream(records, configuration).ignoreElement().blockingAwait();
        }
        Instant time = Instant.ofEpochMilli(1_234);
        client.writer(from, Serializers.utf8())
                .write(StreamRecord.of("event").withTimestamp(time))
                .blockingGet();
        StreamExecutionEnvironment env = environment("");
        env.setParallelism(1);
        DataStream<String> events = env.fromSource(
                source(from).boundedBy(StoppingPosition.latest()).build(),
                WatermarkStrategy.forMonotonousTimestamps(),
                "source");
        for (StreamName target : List.of(records, values)) {
            events.sinkTo(HeadraceSink.<String>builder().controller(server.controller()).stream(target.toString())
                    .serializer(new SimpleStringSchema())
                    .deliveryGuarantee(guarantee)
                    .build());
        }

        start(env).getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS);

        assertThat(client.reader(records, Serializers.utf8())
                        .events()
                        .blockingFirst()
                        .timestamp())
                .contains(time);
        assertThat(client.reader(values, Serializers.utf8())
                        .events()
                        .blockingFirst()
                        .value())
                .isEqualTo("event");
    }

    /** Marks events at or before the current watermark as late. */
    private static final class LateEventMarker extends ProcessFunction<String, String> {
        private static final long serialVersionUID = 1L;

        @Override
        public void processElement(String event, Context context, Collector<String> out) {
            boolean isLate = context.timestamp() <= context.timerService().currentWatermark();
            out.collect(isLate ? "late " + event : event);
        }
    }

    private void startMarkingLate(StreamName one, StreamName other, int sourceSubtasks) throws Exception {
        StreamExecutionEnvironment env = environment("");
        env.getConfig().setAutoWatermarkInterval(1);
        env.setParallelism(1);
        env.fromSource(source(one).streams(one.toString(), other.toString()).build(), watermarkStrategy(), "source")
                .setParallelism(sourceSubtasks)
                .process(new LateEventMarker())
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
    }

    @Test
    void emitsNoLateEventsAfterScaling() throws Exception {
        StreamName ahead = createStream("ahead", 1);
        write(ahead, "ahead/1000000");
        StreamName stream = createStream("a", 1);
        for (int segments : List.of(3, 1, 2, 1)) {
            write(stream, 5);
            scale(stream, segments);
        }
        write(stream, 5);
        startMarkingLate(ahead, stream, 1);
        eventually(() -> JobOutputCollector.records(scope).size() == 1 + written * KEYS);
        assertThat(JobOutputCollector.records(scope)).noneMatch(event -> event.startsWith("late"));
    }

    @Test
    void holdsWatermarkUntilSubtaskReceivesFirstEvent() throws Exception {
        StreamName ahead = createStream("ahead", 1);
        StreamName behind = createStream("behind", 1);
        startMarkingLate(ahead, behind, 2);
        for (int time = 1000; time < 1005; time++) {
            String event = "ahead/" + time;
            write(ahead, event);
            eventually(() -> JobOutputCollector.records(scope).contains(event));
        }
        write(behind, "behind/1");
        eventually(() -> JobOutputCollector.records(scope).size() == 6);
        assertThat(JobOutputCollector.records(scope)).contains("behind/1");
    }

    @Test
    void emitsWriterWatermarks() throws Exception {
        StreamName stream = createStream("a", 2);
        StreamExecutionEnvironment env = environment("");
        env.fromSource(source(stream).watermarksFromWriters(true).build(), WatermarkStrategy.noWatermarks(), "source")
                .setParallelism(3)
                .process(new WatermarkProbe())
                .setParallelism(1)
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        int[] time = {0};
        eventually(() -> {
            time[0]++;
            writer.writeAll(Flowable.range(0, KEYS).map(i -> i + "/0"), event -> event)
                    .andThen(writer.noteTime(Instant.ofEpochMilli(time[0])))
                    .blockingAwait();
            return JobOutputCollector.records(scope).stream().anyMatch(reached -> Long.parseLong(reached) > 0);
        });
        assertThat(JobOutputCollector.records(scope)).allMatch(reached -> Long.parseLong(reached) < time[0]);
    }

    @Test
    void advancesWatermarkAfterStreamIsRecreated() throws Exception {
        StreamName stream = createStream("a", 1);
        StreamExecutionEnvironment env = environment("");
        env.setParallelism(1);
        HeadraceSource<String> source = source(stream)
                .streams()
                .streamPattern(stream.toString())
                .discoveryInterval(Duration.ofMillis(100))
                .watermarksFromWriters(true)
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .process(new WatermarkProbe())
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        JobClient job = start(env);
        advanceWatermarkTo(stream, 1000);
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            admin.sealStream(stream).blockingAwait();
            eventually(() -> logged.text().contains(stream + " is sealed"));
        }
        // The savepoint ensures that the subtask has also been notified.
        FlinkJobUtils.savepoint(job, directory.resolve("savepoints"));
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        advanceWatermarkTo(createStream("a", 1), 1_000_000);
    }

    private void advanceWatermarkTo(StreamName stream, long fromMillis) {
        EventWriter<String> writer = client.writer(stream, Serializers.utf8());
        long[] time = {fromMillis};
        eventually(() -> {
            writer.write("k/0")
                    .ignoreElement()
                    .andThen(writer.noteTime(Instant.ofEpochMilli(++time[0])))
                    .blockingAwait();
            return JobOutputCollector.records(scope).stream()
                    .anyMatch(reached -> Long.parseLong(reached) >= fromMillis);
        });
    }

    @Test
    void pausesFastSegmentForWatermarkAlignment() throws Exception {
        StreamName fast = createStream("fast", 1);
        StreamName slow = createStream("slow", 1);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(server.controller())
                .streams(fast.toString(), slow.toString())
                .deserializer(new SimpleStringSchema())
                .build();
        StreamExecutionEnvironment env = environment("");
        env.fromSource(
                        source,
                        watermarkStrategy()
                                .withWatermarkAlignment("group", Duration.ofMillis(10), Duration.ofMillis(20)),
                        "source")
                .setParallelism(1)
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
        int[] time = {0};
        int[] heldBack = {0};
        // Before alignment takes effect, the newer event may be delayed by chance, but not ten times in a row.
        eventually(() -> {
            heldBack[0] = isHeldBack(fast, slow, time) ? heldBack[0] + 1 : 0;
            return heldBack[0] == 10;
        });
        write(slow, "slow/1000000");
        eventually(() -> JobOutputCollector.records(scope).contains("fast/" + (100_000 + time[0])));
    }

    private boolean isHeldBack(StreamName fast, StreamName slow, int[] time) {
        time[0]++;
        write(fast, "fast/" + (100_000 + time[0]));
        write(slow, "slow/" + time[0]);
        eventually(() -> JobOutputCollector.records(scope).contains("slow/" + time[0]));
        return !JobOutputCollector.records(scope).contains("fast/" + (100_000 + time[0]));
    }

    /** Uses each event's number as its timestamp. */
    private static WatermarkStrategy<String> watermarkStrategy() {
        return WatermarkStrategy.<String>forMonotonousTimestamps()
                .withTimestampAssigner((event, ignored) -> Long.parseLong(event.substring(event.indexOf('/') + 1)));
    }

    /** The merged segment waits for the minimum pause between checkpoints, which exceeds the idle timeout. */
    @Tag("soak")
    @Test
    void holdsWatermarkForMergedSegmentDespiteIdleTimeout(@InjectMiniCluster MiniCluster cluster) throws Exception {
        StreamName stream = createWithoutHistory("a", 2);
        write(stream, 5);
        StreamName ahead = createStream("ahead", 1);
        write(ahead, "ahead/1000000");
        StreamExecutionEnvironment env = environment("");
        env.getCheckpointConfig().setMinPauseBetweenCheckpoints(12_000);
        env.getConfig().setAutoWatermarkInterval(1);
        env.setParallelism(1);
        env.fromSource(source(stream).build(), watermarkStrategy().withIdleness(Duration.ofSeconds(8)), "source")
                .setParallelism(2)
                .union(env.fromSource(source(ahead).build(), watermarkStrategy(), "ahead"))
                .process(new LateEventMarker())
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        JobClient job = start(env);
        eventually(() -> JobOutputCollector.records(scope).size() == 1 + written * KEYS);
        cluster.triggerCheckpoint(job.getJobID()).join();

        scale(stream, 1);
        write(stream, 5);

        eventually(() -> JobOutputCollector.records(scope).size() == 1 + written * KEYS);
        assertThat(JobOutputCollector.records(scope)).noneMatch(event -> event.startsWith("late"));
    }

    /** Alignment pauses the long segment indefinitely if the finished one holds back the watermark until the merge. */
    @Test
    void readsMergeOfUnequalSegmentsWithWatermarkAlignment() throws Exception {
        StreamName stream = createWithoutHistory("a", 2);
        int events = 200;
        String key = "k".repeat(50_000);
        write(stream, 1);
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.range(1, events).map(time -> key + "/" + time), event -> "k")
                .blockingAwait();
        scale(stream, 1);
        write(stream, "merged/1000");
        StreamExecutionEnvironment env = environment("");
        env.getConfig().setAutoWatermarkInterval(1);
        env.setParallelism(1);
        env.fromSource(
                        source(stream).build(),
                        watermarkStrategy().withWatermarkAlignment("group", Duration.ofMillis(5), Duration.ofMillis(5)),
                        "source")
                .setParallelism(2)
                .map(event -> event.substring(event.indexOf('/')))
                .process(new LateEventMarker())
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);

        eventually(() -> JobOutputCollector.records(scope).size() == KEYS + events + 1);
        assertThat(JobOutputCollector.records(scope)).noneMatch(event -> event.startsWith("late"));
    }

    @Test
    void advancesWatermarkAfterMergeLeavesSubtaskWithoutSegments() throws Exception {
        StreamName stream = createWithoutHistory("a", 2);
        StreamExecutionEnvironment env = environment("");
        env.fromSource(source(stream).build(), watermarkStrategy(), "source")
                .setParallelism(2)
                .process(new WatermarkProbe())
                .setParallelism(1)
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        start(env);
        writeUntilWatermarkPasses(stream, 0);

        scale(stream, 1);

        writeUntilWatermarkPasses(stream, written);
    }

    private void writeUntilWatermarkPasses(StreamName stream, long millis) {
        eventually(() -> {
            write(stream, 1);
            return JobOutputCollector.records(scope).stream().anyMatch(time -> Long.parseLong(time) > millis);
        });
    }
}
