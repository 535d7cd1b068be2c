/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.KeyRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.RoutingKeyHash;
import io.headrace.codecs.name.SegmentName;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.connector.ScalingHistory;
import io.headrace.testkit.runner.Seeded;
import io.headrace.testkit.runner.TestTier;
import io.reactivex.rxjava3.core.Flowable;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.function.IntToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.flink.api.common.JobStatus;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.execution.SavepointFormatType;
import org.apache.flink.runtime.execution.ExecutionState;
import org.apache.flink.runtime.minicluster.MiniCluster;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.ProcessFunction;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.streaming.api.operators.StreamMap;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;
import org.apache.flink.streaming.runtime.watermarkstatus.WatermarkStatus;
import org.apache.flink.test.junit5.InjectMiniCluster;
import org.apache.flink.util.Collector;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests that the handover of segments between subtasks preserves key order and event time. An event is {@code key/time}. */
final class HandoverIT extends FlinkSourceTestBase {

    private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(2);
    private static final String FINISHED = "Finished reading split(s) [";

    /** Records each event, and separately the late ones. */
    private static final class Probe extends ProcessFunction<String, String> {
        private static final long serialVersionUID = 1L;

        private final String name;

        Probe(String name) {
            this.name = name;
        }

        @Override
        public void processElement(String event, Context context, Collector<String> out) {
            long watermark = context.timerService().currentWatermark();
            if (context.timestamp() <= watermark) {
                new JobOutputCollector(name + " late").map(event + " at " + watermark);
            }
            new JobOutputCollector(name).map(event);
        }
    }

    /** Records {@code subtask/time} for each event. */
    private static final class SubtaskRecorder extends RichMapFunction<String, String> {
        private static final long serialVersionUID = 1L;

        private final String name;

        SubtaskRecorder(String name) {
            this.name = name;
        }

        @Override
        public String map(String event) {
            new JobOutputCollector(name + " subtasks")
                    .map(getRuntimeContext().getTaskInfo().getIndexOfThisSubtask() + "/" + timeOf(event));
            return event;
        }
    }

    /** Records the latest watermark, and each time that all inputs become idle. */
    private static final class WatermarkRecorder extends StreamMap<String, String> {
        private static final long serialVersionUID = 1L;
        private static final Map<String, Long> WATERMARKS = new ConcurrentHashMap<>();

        private final String name;

        WatermarkRecorder(String name) {
            super(event -> event);
            this.name = name;
        }

        @Override
        public void processWatermark(Watermark watermark) throws Exception {
            super.processWatermark(watermark);
            WATERMARKS.put(name, watermark.getTimestamp());
        }

        @Override
        public void processWatermarkStatus(WatermarkStatus status) throws Exception {
            super.processWatermarkStatus(status);
            if (status.isIdle()) {
                new JobOutputCollector(name + " idle").map("");
            }
        }
    }

    private static long timeOf(String event) {
        return Long.parseLong(event.substring(event.indexOf('/') + 1).strip());
    }

    private static WatermarkStrategy<String> inOrder() {
        return WatermarkStrategy.<String>forMonotonousTimestamps()
                .withTimestampAssigner((event, none) -> timeOf(event));
    }

    private JobClient start(
            HeadraceSourceBuilder<String> source,
            WatermarkStrategy<String> strategy,
            int subtasks,
            Configuration settings)
            throws Exception {
        return start(source, strategy, subtasks, settings, UnaryOperator.identity());
    }

    private JobClient start(
            HeadraceSourceBuilder<String> source,
            WatermarkStrategy<String> strategy,
            int subtasks,
            Configuration settings,
            UnaryOperator<DataStream<String>> otherInputs)
            throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        env.getConfig().setAutoWatermarkInterval(5);
        env.setBufferTimeout(1).setParallelism(subtasks);
        otherInputs
                .apply(env.fromSource(source.build(), strategy, "source").uid("source"))
                .map(new SubtaskRecorder(scope))
                .global()
                .transform("watermarks", Types.STRING, new WatermarkRecorder(scope))
                .setParallelism(1)
                .process(new Probe(scope))
                .setParallelism(1)
                .sinkTo(new DiscardingSink<>())
                .setParallelism(1);
        return start(env);
    }

    /** Adds an input that finishes without events. */
    private static DataStream<String> withFinishedInput(DataStream<String> events) {
        return events.union(events.getExecutionEnvironment()
                .fromData("")
                .uid("finished")
                .filter(event -> false)
                .uid("dropped")
                .setParallelism(1));
    }

    /** Adds an input without events whose watermark is far ahead in every subtask. */
    private DataStream<String> withInputAhead(DataStream<String> events) {
        StreamName ahead = createWithoutHistory("ahead", events.getParallelism());
        client.writer(ahead, Serializers.utf8())
                .writeAll(Flowable.range(0, KEYS).map(key -> key + "/1000000"), event -> event.split("/", -1)[0])
                .blockingAwait();
        return events.union(events.getExecutionEnvironment()
                .fromSource(source(ahead).build(), inOrder(), "ahead")
                .filter(event -> false));
    }

    private void assertNoneLate() {
        assertThat(JobOutputCollector.records(scope + " late")).isEmpty();
    }

    private Set<Character> subtasksSince(long time) {
        return JobOutputCollector.records(scope + " subtasks").stream()
                .filter(read -> timeOf(read) >= time)
                .map(read -> read.charAt(0))
                .collect(Collectors.toSet());
    }

    private long watermark() {
        return WatermarkRecorder.WATERMARKS.getOrDefault(scope, Long.MIN_VALUE);
    }

    /** Returns the keys whose position is in a range. */
    private static List<Integer> keysIn(double low, double high) {
        return IntStream.range(0, KEYS)
                .filter(key -> RoutingKeyHash.position(Integer.toString(key)) >= low
                        && RoutingKeyHash.position(Integer.toString(key)) < high)
                .boxed()
                .toList();
    }

    /** Writes an event with the next time to each key, and waits for those of the awaited keys. */
    private void step(StreamName stream, List<Integer> keys, List<Integer> awaited) {
        int time = written++;
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.fromIterable(keys).map(key -> key + "/" + time), event -> event.split("/", -1)[0])
                .blockingAwait();
        awaitTime(time, awaited);
    }

    private void awaitTime(int time, List<Integer> keys) {
        eventually(() -> Set.copyOf(JobOutputCollector.records(scope))
                .containsAll(keys.stream().map(key -> key + "/" + time).toList()));
    }

    /** Replaces segments with others of equal width. */
    private static void replace(StreamName stream, List<StreamSegment> segments, int parts) {
        double low = segments.get(0).low();
        double high = segments.get(segments.size() - 1).high();
        IntToDoubleFunction bound = i -> i == parts ? high : low + (high - low) * i / parts;
        admin.scale(
                        stream,
                        segments.stream().map(StreamSegment::id).collect(Collectors.toSet()),
                        IntStream.range(0, parts)
                                .mapToObj(i -> new KeyRange(bound.applyAsDouble(i), bound.applyAsDouble(i + 1)))
                                .toList())
                .blockingAwait();
    }

    private static void awaitFinished(ConnectorLogCapture log, StreamName stream, List<StreamSegment> segments) {
        segments.forEach(segment -> eventually(() -> log.text().contains(FINISHED + segmentName(stream, segment))));
    }

    private static String segmentName(StreamName stream, StreamSegment segment) {
        return SegmentName.of(stream.scope(), stream.name(), segment.id()).qualified();
    }

    @ParameterizedTest
    @ValueSource(ints = {0, 1})
    void emitsNoLateEventsAfterMergeWithIdleSegment(int idle, @InjectMiniCluster MiniCluster cluster) throws Exception {
        StreamName stream = createWithoutHistory("a", 3);
        List<StreamSegment> merged = admin.currentSegments(stream).blockingGet().subList(0, 2);
        List<Integer> others = keysIn(merged.get(1).high(), 1);
        List<Integer> active = new ArrayList<>(keysIn(0, 1));
        active.removeAll(keysIn(merged.get(idle).low(), merged.get(idle).high()));
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            JobClient job = start(source(stream), inOrder().withIdleness(IDLE_TIMEOUT), 3, onRequestOnly());
            step(stream, keysIn(0, 1), keysIn(0, 1));
            checkpoint(cluster, job);
            eventually(() -> {
                step(stream, active, active);
                return watermark() > 0;
            });

            replace(stream, merged, 1);
            awaitFinished(log, stream, merged);
            eventually(() -> metrics.sum(job, "unassignedSplits") == 1);
            for (int i = 0; i < 10; i++) {
                step(stream, active, others);
            }
            eventually(() -> {
                checkpoint(cluster, job);
                return metrics.sum(job, "unassignedSplits") == 0;
            });
        }
        awaitTime(written - 1, active);
        assertNoneLate();
    }

    @Test
    void emitsNoLateEventsAfterMergeOfIdleSegments(@InjectMiniCluster MiniCluster cluster) throws Exception {
        StreamName stream = createWithoutHistory("a", 3);
        List<StreamSegment> merged = admin.currentSegments(stream).blockingGet().subList(0, 2);
        List<Integer> all = keysIn(0, 1);
        List<Integer> others = keysIn(merged.get(1).high(), 1);
        JobClient job = start(source(stream), inOrder().withIdleness(IDLE_TIMEOUT), 3, onRequestOnly());
        step(stream, all, all);
        checkpoint(cluster, job);
        eventually(() -> {
            step(stream, others, others);
            return watermark() > 0;
        });

        replace(stream, merged, 1);
        eventually(() -> metrics.sum(job, "unassignedSplits") == 1);
        // Events from the enumerator and from the server take different paths, so the subtasks may not know of the
        // merge yet.
        savepoint(job);
        for (int i = 0; i < 10; i++) {
            step(stream, all, others);
        }
        int last = written - 1;
        eventually(() -> {
            checkpoint(cluster, job);
            step(stream, others, others);
            return watermark() > last + 1;
        });

        awaitTime(last, all);
        assertNoneLate();
    }

    @Test
    void advancesWatermarkPastSegmentWhoseBacklogWasSkipped() throws Exception {
        StreamName skipped = createStream("skipped", 1);
        StreamName active = createStream("active", 1);
        StreamCut start = admin.tail(skipped).blockingGet();
        write(skipped, "0/0");
        admin.tail(skipped).flatMapCompletable(admin::truncate).blockingAwait();

        start(
                source(active)
                        .streams(skipped.toString(), active.toString())
                        .startingAt(StartingPosition.cuts(start.toText()))
                        .failOnDataLoss(false),
                inOrder().withIdleness(IDLE_TIMEOUT),
                2,
                settings(""));

        eventually(() -> {
            step(active, List.of(0), List.of(0));
            return watermark() > 0;
        });
    }

    /** Returns settings under which only the test triggers checkpoints, once it has triggered the first. */
    private static Configuration onRequestOnly() {
        return settings("")
                .set(CheckpointingOptions.CHECKPOINTING_INTERVAL, Duration.ofDays(10_000))
                .set(CheckpointingOptions.MIN_PAUSE_BETWEEN_CHECKPOINTS, Duration.ofDays(1));
    }

    private static void checkpoint(MiniCluster cluster, JobClient job) {
        // Fails while a task is finishing.
        eventually(() -> cluster.triggerCheckpoint(job.getJobID())
                .handle((path, failure) -> failure == null)
                .join());
    }

    /** Waits until the subtasks have handled all earlier events from the enumerator. A savepoint ends no handover. */
    private static void savepoint(JobClient job) throws Exception {
        FlinkJobUtils.savepoint(job, directory.resolve("savepoints"));
    }

    @Test
    void usesAllSubtasksAfterSplit() throws Exception {
        StreamName stream = createStream("a", 1);
        start(source(stream), inOrder(), 4, settings(""));
        // The second round starts with subtasks that are idle at an old watermark.
        for (int round = 0; round < 2; round++) {
            write(stream, 5);
            awaitAll();
            scale(stream, 8);
            int start = written;
            write(stream, 20);
            awaitAll();

            assertThat(subtasksSince(start)).hasSize(4);
            scale(stream, 1);
        }
        assertNoneLate();
    }

    @ParameterizedTest
    @ValueSource(strings = {"takes unaligned checkpoints", "assigns watermarks after a source"})
    void keepsSuccessorsWithSubtaskIfJob(String reason) throws Exception {
        StreamName stream = createStream("a", 1);
        boolean isUnaligned = reason.contains("checkpoints");
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(
                settings("").set(CheckpointingOptions.ENABLE_UNALIGNED, isUnaligned));
        env.setParallelism(2);
        DataStream<String> events = env.fromSource(source(stream).build(), WatermarkStrategy.noWatermarks(), "source")
                .map(new SubtaskRecorder(scope));
        (isUnaligned ? events : events.assignTimestampsAndWatermarks(inOrder()).name("renamed"))
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            start(env);
            write(stream, 1);
            awaitAll();
            scale(stream, 4);
            write(stream, 5);
            awaitAll();
            assertThat(log.text()).contains("stay with its subtask, because the job " + reason);
        }
        assertThat(subtasksSince(0)).hasSize(1);
    }

    @Test
    void finishesBoundedJobWithAlignmentAfterMerge() throws Exception {
        StreamName stream = createWithoutHistory("a", 2);
        write(stream, 2);
        scale(stream, 1);
        int events = 30;
        // Each event is a batch of its own, so that alignment can pause the segment.
        client.writer(stream, Serializers.utf8())
                .writeAll(Flowable.range(2, events).map(time -> "0/" + time + " ".repeat(300_000)), event -> "0")
                .blockingAwait();
        WatermarkStrategy<String> slowly = inOrder().withTimestampAssigner((event, none) -> {
            // Lets Flink report and align the watermarks between events.
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(20));
            return timeOf(event);
        });

        start(
                        source(stream).boundedBy(StoppingPosition.latest()),
                        slowly.withWatermarkAlignment("group", Duration.ofMillis(3), Duration.ofMillis(5)),
                        2,
                        settings(""))
                .getJobExecutionResult()
                .get(HANG_SECONDS, TimeUnit.SECONDS);

        assertThat(JobOutputCollector.records(scope)).hasSize(2 * KEYS + events);
        assertNoneLate();
    }

    /** Flink does not poll a subtask that is too far ahead, which therefore cannot see the end of its idle segment. */
    @Test
    void continuesAfterMergeWithIdleSegmentOfPausedSubtask() throws Exception {
        StreamName stream = createWithoutHistory("a", 3);
        List<StreamSegment> segments = admin.currentSegments(stream).blockingGet();
        // The first subtask reads the fast and the idle segment.
        List<Integer> fast = keysIn(0, segments.get(0).high());
        String slowKey = keysIn(segments.get(2).low(), 1).get(0).toString();
        JobClient job = start(
                source(stream),
                inOrder()
                        .withIdleness(IDLE_TIMEOUT)
                        .withWatermarkAlignment("group", Duration.ofMillis(3), Duration.ofMillis(10)),
                2,
                settings(""));
        written = 100;
        step(stream, fast, fast);
        eventually(() -> {
            client.writer(stream, Serializers.utf8())
                    .write(slowKey, slowKey + "/0")
                    .ignoreElement()
                    .blockingAwait();
            // Each subtask reports its distance from the limit, which is 3 above the slow one.
            return metrics.sum(job, "watermarkAlignmentDrift") == (100 - 3) - 3;
        });

        replace(stream, segments.subList(1, 3), 1);

        step(stream, keysIn(0, 1), keysIn(0, 1));
        assertThat(JobOutputCollector.records(scope + " late")).allMatch(event -> event.startsWith(slowKey + "/0 "));
    }

    @Test
    void alignsWithoutWatermarkOfFailedAttempt(@InjectMiniCluster MiniCluster cluster) throws Exception {
        StreamName busy = createStream("busy", 1);
        StreamName quiet = createStream("quiet", 1);
        write(busy, "0/101");
        write(quiet, "1/101");
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            JobClient job = start(
                    source(busy).streams(busy.toString(), quiet.toString()),
                    failingOnceAt(102)
                            .withIdleness(IDLE_TIMEOUT)
                            .withWatermarkAlignment("group", Duration.ofMillis(3), Duration.ofMillis(10)),
                    2,
                    settings(""));
            eventually(() -> JobOutputCollector.records(scope).size() == 2);
            savepoint(job);
            checkpoint(cluster, job);
            write(busy, "0/102");
            eventually(() -> JobOutputCollector.records(scope).contains("0/102"));

            // Each event would exceed the drift from the quiet segment's earlier watermark.
            for (int time = 1000; time < 11_000; time += 1000) {
                int logged = log.text().length();
                eventually(() -> log.text().indexOf("Distributing maxAllowedWatermark", logged) >= 0);
                String event = "0/" + time;
                write(busy, event);
                eventually(() -> JobOutputCollector.records(scope).contains(event));
            }
        }
    }

    /** Flink's coordinator would send the limit to a task that is restored as finished, which fails. */
    @Test
    void restartsAfterAlignedSourceHasFinished(@InjectMiniCluster MiniCluster cluster) throws Exception {
        StreamName bounded = createStream("bounded", 1);
        StreamName live = createStream("live", 1);
        write(bounded, "1/1");
        WatermarkStrategy<String> aligned =
                inOrder().withWatermarkAlignment("group", Duration.ofDays(1), Duration.ofMillis(1));
        JobClient job = start(
                source(live),
                failingOnceAt(3),
                1,
                settings(""),
                events -> events.union(events.getExecutionEnvironment()
                        .fromSource(
                                source(bounded)
                                        .boundedBy(StoppingPosition.latest())
                                        .build(),
                                aligned,
                                "bounded")));
        write(live, "0/2");
        eventually(() -> watermark() == 1);
        eventually(() -> cluster.getArchivedExecutionGraph(job.getJobID()).join().getAllVertices().values().stream()
                .anyMatch(vertex -> vertex.getAggregateState() == ExecutionState.FINISHED));
        checkpoint(cluster, job);

        write(live, "0/3");

        eventually(() -> JobOutputCollector.records(scope).contains("0/3"));
        savepoint(job);
        assertThat(job.getJobStatus().join()).isEqualTo(JobStatus.RUNNING);
    }

    private WatermarkStrategy<String> failingOnceAt(long time) {
        String failures = scope + " failures";
        return inOrder().withTimestampAssigner((event, none) -> {
            if (timeOf(event) == time && JobOutputCollector.records(failures).isEmpty()) {
                new JobOutputCollector(failures).map(event);
                throw new IllegalStateException("injected failure");
            }
            return timeOf(event);
        });
    }

    /** Flink would follow the final watermark of the finished input. */
    @Test
    void keepsEventTimeBesideFinishedInputUntilStreamsAreSealed() throws Exception {
        StreamName early = createStream("early", 1);
        StreamName late = createStream("late", 1);
        write(late, "0/10");
        start(
                source(early).streams(early.toString(), late.toString()),
                inOrder().withIdleness(Duration.ofMillis(100)),
                2,
                settings(""),
                HandoverIT::withFinishedInput);
        // Needs the other segment to be idle.
        eventually(() -> watermark() >= 9);

        write(early, "1/20");

        eventually(() -> JobOutputCollector.records(scope).size() == 2);
        assertNoneLate();
        admin.sealStream(early).andThen(admin.sealStream(late)).blockingAwait();
        eventually(() -> watermark() == Long.MAX_VALUE);
    }

    private HeadraceSourceBuilder<String> pattern() {
        return HeadraceSource.<String>builder()
                .controller(server.controller())
                .streamPattern(scope + "/matched.*")
                .discoveryInterval(Duration.ofMillis(100))
                .deserializer(new SimpleStringSchema());
    }

    @ParameterizedTest(name = "finished input and idle timeout {0}")
    @ValueSource(booleans = {false, true})
    void holdsBackEventTimeUntilPatternMatches(boolean isFinished) throws Exception {
        JobClient job = start(
                pattern(),
                isFinished ? inOrder().withIdleness(Duration.ofMillis(100)) : inOrder(),
                1,
                settings(""),
                isFinished ? HandoverIT::withFinishedInput : this::withInputAhead);
        savepoint(job);

        write(createStream("matched", 1), "0/10");

        eventually(() -> watermark() >= 9 && JobOutputCollector.records(scope).size() == 1);
        assertNoneLate();
    }

    @Test
    void becomesIdleWithIdleTimeoutIfPatternMatchesNothing() throws Exception {
        start(pattern(), inOrder().withIdleness(IDLE_TIMEOUT), 2, settings(""), this::withInputAhead);

        eventually(() -> watermark() > 0);
    }

    /** While a subtask is idle, its next operator follows the other input, and cannot return to the source's time. */
    @ParameterizedTest(name = "finished {0}")
    @ValueSource(booleans = {false, true})
    void emitsNoLateEventsAfterSplitIfSubtasksMeetOtherInput(boolean isFinished) throws Exception {
        StreamName stream = createStream("a", 1);
        JobClient job = start(
                source(stream),
                inOrder(),
                2,
                settings(""),
                isFinished ? HandoverIT::withFinishedInput : this::withInputAhead);
        written = 1;
        step(stream, keysIn(0, 1), keysIn(0, 1));
        eventually(() -> watermark() == 0);
        scale(stream, 2);

        // Each successor falls behind the other once.
        List<Integer> low = keysIn(0, 0.5);
        List<Integer> high = keysIn(0.5, 1);
        for (Map.Entry<Integer, List<Integer>> events :
                List.of(Map.entry(20, low), Map.entry(10, high), Map.entry(40, high), Map.entry(30, low))) {
            written = events.getKey();
            step(stream, events.getValue(), events.getValue());
            savepoint(job);
        }

        eventually(() -> watermark() >= 29);
        assertNoneLate();
        assertThat(subtasksSince(10)).hasSize(2);
    }

    /** Flink discards the final watermark of an idle subtask. */
    @ParameterizedTest(name = "sealed {0}")
    @ValueSource(booleans = {false, true})
    void closesWindowsOfIdleSourceWhenDrained(boolean isSealed) throws Exception {
        StreamName stream = createStream("a", 1);
        write(stream, "0/1");
        if (isSealed) {
            admin.sealStream(stream).blockingAwait();
        }
        StreamExecutionEnvironment env = environment("").setParallelism(2);
        env.fromSource(
                        source(stream).build(),
                        isSealed ? inOrder() : inOrder().withIdleness(Duration.ofMillis(100)),
                        "source")
                .global()
                .transform("watermarks", Types.STRING, new WatermarkRecorder(scope))
                .setParallelism(1)
                .windowAll(TumblingEventTimeWindows.of(Duration.ofDays(1)))
                .reduce((first, second) -> first)
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        JobClient job = start(env);
        eventually(() -> !JobOutputCollector.records(scope + " idle").isEmpty());
        savepoint(job);

        job.stopWithSavepoint(true, directory.resolve("savepoints").toUri().toString(), SavepointFormatType.DEFAULT)
                .get(HANG_SECONDS, TimeUnit.SECONDS);

        assertThat(JobOutputCollector.records(scope)).containsExactly("0/1");
    }

    @Test
    void keepsSegmentWithBacklogActiveDuringOutage() throws Exception {
        StreamName ahead = createStream("ahead", 1);
        StreamName behind = createStream("behind", 1);
        write(ahead, "ahead/1000000");
        int events = 100;
        // More than the subtask reads ahead.
        client.writer(behind, Serializers.utf8())
                .writeAll(Flowable.range(0, events).map(time -> "0/" + time + " ".repeat(500_000)), event -> "0")
                .blockingAwait();
        String name = scope;
        WatermarkStrategy<String> blocking = inOrder().withTimestampAssigner((event, none) -> {
            if (timeOf(event) == 1) {
                eventually(() -> !JobOutputCollector.records(name + " killed").isEmpty());
            }
            return timeOf(event);
        });
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            start(
                    source(ahead).streams(ahead.toString(), behind.toString()),
                    blocking.withIdleness(IDLE_TIMEOUT),
                    2,
                    settings(""));
            eventually(() -> JobOutputCollector.records(scope + " subtasks").size() == 2);
            server.kill();
            try {
                new JobOutputCollector(scope + " killed").map("");
                eventually(() -> log.text().contains(behind + "/0.#epoch.0] Marking split idle"));
                assertThat(JobOutputCollector.records(scope)).hasSizeLessThan(events);
            } finally {
                server.restart();
            }
        }
        eventually(() -> JobOutputCollector.records(scope).size() == 1 + events);
        assertNoneLate();
    }

    /** Each pair of the four options occurs in all combinations. The soak tier runs every combination. */
    static Stream<Arguments> configurations() {
        IntStream options = TestTier.current() == TestTier.SOAK
                ? IntStream.range(0, 16)
                : IntStream.of(0b0000, 0b0111, 0b1011, 0b1101, 0b1110);
        return options.boxed()
                .flatMap(bits -> ScalingHistory.seeds()
                        .mapToObj(seed -> Arguments.of(
                                seed, (bits & 1) != 0, (bits & 2) != 0, (bits & 4) != 0, (bits & 8) != 0)));
    }

    @ParameterizedTest(name = "seed {0}, idleness {1}, alignment {2}, bounded {3}, unaligned {4}")
    @MethodSource("configurations")
    @Seeded
    void emitsNoLateEventsOverRandomScaling(
            long seed, boolean hasIdleness, boolean hasAlignment, boolean isBounded, boolean isUnaligned)
            throws Exception {
        Random random = new Random(Objects.hash(seed, hasIdleness, hasAlignment, isBounded, isUnaligned));
        StreamName stream = createWithoutHistory("a", 1 + random.nextInt(3));
        WatermarkStrategy<String> strategy = hasIdleness ? inOrder().withIdleness(IDLE_TIMEOUT) : inOrder();
        if (hasAlignment) {
            strategy = strategy.withWatermarkAlignment("group", Duration.ofMillis(3), Duration.ofMillis(10));
        }
        // Without idleness, every segment needs events.
        double coldBelow = hasIdleness ? 0.3 : 0;
        List<Integer> keys = keysIn(coldBelow, 1);
        UnaryOperator<DataStream<String>> inputs =
                random.nextBoolean() ? HandoverIT::withFinishedInput : UnaryOperator.identity();
        String savepoint = "";
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            for (int run = 0; run < (isBounded ? 1 : 2); run++) {
                Configuration settings = settings(savepoint).set(CheckpointingOptions.ENABLE_UNALIGNED, isUnaligned);
                JobClient job = isBounded
                        ? null
                        : start(source(stream).keyOrder(!isUnaligned), strategy, 4 - run, settings, inputs);
                for (int round = 0; round < TestTier.size(4, 12) * (isBounded ? 2 : 1); round++) {
                    step(stream, keys, isBounded ? List.of() : keys);
                    List<StreamSegment> sealed = scaleRandomly(stream, random);
                    List<Integer> unaffected = new ArrayList<>(keys);
                    unaffected.removeAll(keysIn(
                            sealed.get(0).low(), sealed.get(sealed.size() - 1).high()));
                    if (!isBounded && hasIdleness) {
                        // If a segment were idle before its subtask has seen the seal, Flink would allow late events.
                        awaitFinished(log, stream, sealed);
                    }
                    for (int i = 0; i < 3; i++) {
                        step(stream, keys, isBounded || hasAlignment ? List.of() : unaffected);
                    }
                }
                if (job == null) {
                    start(
                                    source(stream).keyOrder(!isUnaligned).boundedBy(StoppingPosition.latest()),
                                    strategy,
                                    4,
                                    settings,
                                    inputs)
                            .getJobExecutionResult()
                            .get(HANG_SECONDS, TimeUnit.SECONDS);
                } else {
                    int last = written;
                    eventually(() -> {
                        step(stream, keys, keys);
                        return watermark() >= last;
                    });
                    savepoint = stop(job);
                    WatermarkRecorder.WATERMARKS.remove(scope);
                }
            }
        }

        assertNoneLate();
        assertThat(JobOutputCollector.records(scope))
                .hasSize(written * keys.size())
                .doesNotHaveDuplicates();
        if (!isUnaligned) {
            assertThat(JobOutputCollector.findOrderViolation(JobOutputCollector.records(scope)))
                    .isEmpty();
        }
    }

    /** Replaces up to three adjacent segments with up to four, each of which contains a key, and returns the former. */
    private static List<StreamSegment> scaleRandomly(StreamName stream, Random random) {
        List<StreamSegment> current = admin.currentSegments(stream).blockingGet();
        int count = 1 + random.nextInt(Math.min(3, current.size()));
        int first = random.nextInt(current.size() - count + 1);
        List<StreamSegment> sealed = current.subList(first, first + count);
        double low = sealed.get(0).low();
        double width = sealed.get(count - 1).high() - low;
        replace(
                stream,
                sealed,
                IntStream.iterate(1 + random.nextInt(4), parts -> parts - 1)
                        .filter(parts -> parts == 1
                                || IntStream.range(0, parts)
                                        .noneMatch(i -> keysIn(low + width * i / parts, low + width * (i + 1) / parts)
                                                .isEmpty()))
                        .findFirst()
                        .orElseThrow());
        return sealed;
    }
}
