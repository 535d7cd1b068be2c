/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.StreamName;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.flink.source.SegmentSplit;
import io.headrace.flink.source.SourceState;
import java.util.List;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import org.apache.flink.api.common.RuntimeExecutionMode;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.RichMapFunction;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.configuration.CheckpointingOptions;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.ExecutionOptions;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.connector.base.source.hybrid.HybridSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.datastream.AsyncDataStream;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.async.AsyncFunction;
import org.apache.flink.streaming.api.functions.async.ResultFuture;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests jobs in which no checkpoint can keep a merged segment's events from overtaking those of its predecessors. */
final class KeyOrderIT extends FlinkSourceTestBase {

    private static final int SUBTASKS = 2;

    private static final class Echo implements AsyncFunction<String, String> {
        private static final long serialVersionUID = 1L;

        @Override
        public void asyncInvoke(String event, ResultFuture<String> result) {
            result.complete(List.of(event));
        }
    }

    /** Records {@code subtask/event}, and waits for a number of subtasks so that the first cannot read everything. */
    private static final class SubtaskRecorder extends RichMapFunction<String, String> {
        private static final long serialVersionUID = 1L;

        private final String scope;
        private final int awaited;

        SubtaskRecorder(String scope, int awaited) {
            this.scope = scope;
            this.awaited = awaited;
        }

        @Override
        public String map(String event) {
            if (event.endsWith("/0")) {
                new JobOutputCollector(scope + " subtasks")
                        .map(Integer.toString(getRuntimeContext().getTaskInfo().getIndexOfThisSubtask()));
                eventually(() -> subtasks(scope).size() >= awaited);
            }
            return event;
        }
    }

    private record Wrapper(HeadraceSource<String> source) implements Source<String, SegmentSplit, SourceState> {
        @Override
        public Boundedness getBoundedness() {
            return source.getBoundedness();
        }

        @Override
        public SourceReader<String, SegmentSplit> createReader(SourceReaderContext context) throws Exception {
            return source.createReader(context);
        }

        @Override
        public SplitEnumerator<SegmentSplit, SourceState> createEnumerator(
                SplitEnumeratorContext<SegmentSplit> context) {
            return source.createEnumerator(context);
        }

        @Override
        public SplitEnumerator<SegmentSplit, SourceState> restoreEnumerator(
                SplitEnumeratorContext<SegmentSplit> context, SourceState state) {
            return source.restoreEnumerator(context, state);
        }

        @Override
        public SimpleVersionedSerializer<SegmentSplit> getSplitSerializer() {
            return source.getSplitSerializer();
        }

        @Override
        public SimpleVersionedSerializer<SourceState> getEnumeratorCheckpointSerializer() {
            return source.getEnumeratorCheckpointSerializer();
        }
    }

    enum Job {
        NO_CHECKPOINTS(KeyOrderIT::byKey),
        NO_CHECKPOINTS_WITH_WATERMARK_OPERATOR(events -> byKey(assignWatermarks(events))),
        WATERMARK_OPERATOR(events -> byKey(assignWatermarks(events))),
        REBALANCE(DataStream::rebalance),
        BATCH(KeyOrderIT::byKey),
        UNALIGNED(KeyOrderIT::byKey),
        ASYNC(events -> byKey(ordered(events))),
        ASYNC_IN_NEXT_TASK(events -> byKey(ordered(events.map(event -> event).disableChaining()))),
        UNALIGNED_WITHOUT_EXCHANGE(events -> events.map(event -> event).disableChaining()),
        ASYNC_AFTER_EXCHANGE(events -> ordered(byKey(events))),
        UNORDERED_ASYNC(events -> AsyncDataStream.unorderedWait(events, new Echo(), HANG_SECONDS, TimeUnit.SECONDS));

        private final UnaryOperator<DataStream<String>> operators;

        Job(UnaryOperator<DataStream<String>> operators) {
            this.operators = operators;
        }

        Configuration settings() {
            Configuration settings = FlinkSourceTestBase.settings("")
                    .set(CheckpointingOptions.ENABLE_UNALIGNED, name().startsWith("UNALIGNED"))
                    .set(RestartStrategyOptions.RESTART_STRATEGY_FIXED_DELAY_ATTEMPTS, Integer.MAX_VALUE);
            if (name().startsWith("NO_CHECKPOINTS")) {
                settings.removeConfig(CheckpointingOptions.CHECKPOINTING_INTERVAL);
            }
            return this == BATCH ? settings.set(ExecutionOptions.RUNTIME_MODE, RuntimeExecutionMode.BATCH) : settings;
        }
    }

    private static DataStream<String> byKey(DataStream<String> events) {
        return events.keyBy(event -> event.substring(0, event.indexOf('/')));
    }

    private static DataStream<String> assignWatermarks(DataStream<String> events) {
        return events.assignTimestampsAndWatermarks(WatermarkStrategy.forMonotonousTimestamps());
    }

    private static DataStream<String> ordered(DataStream<String> events) {
        return AsyncDataStream.orderedWait(events, new Echo(), HANG_SECONDS, TimeUnit.SECONDS);
    }

    private static Set<String> subtasks(String scope) {
        return Set.copyOf(JobOutputCollector.records(scope + " subtasks"));
    }

    /** Starts a job that sends only full network buffers, so a subtask's last events are in flight until a checkpoint or the end. */
    private JobClient start(Job job, HeadraceSourceBuilder<String> source, int awaitedSubtasks) throws Exception {
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(job.settings());
        env.setParallelism(SUBTASKS).setBufferTimeout(-1);
        job.operators
                .apply(env.fromSource(source.build(), WatermarkStrategy.noWatermarks(), "source")
                        .map(new SubtaskRecorder(scope, awaitedSubtasks)))
                .map(new JobOutputCollector(scope))
                .sinkTo(new DiscardingSink<>());
        return start(env);
    }

    private StreamName createWithEvents(String name, int segments) {
        StreamName stream = createWithoutHistory(name, segments);
        write(stream, 1);
        return stream;
    }

    /** Writes enough events to fill several network buffers. */
    private void writeMany(StreamName stream) {
        write(stream, 1_000);
    }

    private static void awaitEnd(JobClient job) throws Exception {
        job.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS);
    }

    @Test
    void readsSeparateKeyRangesInParallelInBoundedJobWithoutCheckpoints() throws Exception {
        StreamName stream = createWithEvents("a", 8);
        scale(stream, SUBTASKS);
        writeMany(stream);
        // Crosses the middle of the key space, after the end of the job.
        HeadraceSourceBuilder<String> source = source(stream)
                .boundedBy(
                        StoppingPosition.cuts(admin.tail(stream).blockingGet().toText()));
        scale(stream, 1);

        awaitEnd(start(Job.NO_CHECKPOINTS, source, SUBTASKS));

        awaitAll();
    }

    @Test
    void keepsOrderAcrossMergeInBoundedJobWithoutCheckpoints() throws Exception {
        StreamName stream = createWithoutHistory("a", 2);
        writeMany(stream);
        scale(stream, 1);
        writeMany(stream);

        awaitEnd(start(Job.NO_CHECKPOINTS, source(stream).boundedBy(StoppingPosition.latest()), 1));

        awaitAll();
        assertThat(subtasks(scope)).hasSize(1);
    }

    @Test
    void readsEachStreamWithOneSubtaskWithoutCheckpoints() throws Exception {
        StreamName stream = createWithEvents("a", 4);
        StreamName other = createWithoutHistory("b", 1);
        write(other, "other/0");
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            start(Job.NO_CHECKPOINTS, source(stream).streams(stream.toString(), other.toString()), SUBTASKS);
            eventually(() -> JobOutputCollector.records(scope + " subtasks").size() == KEYS + 1);
            assertThat(log.text()).contains("are read by one subtask, because the job takes no checkpoints");
        }
        List<String> subtasks = JobOutputCollector.records(scope + " subtasks");
        assertThat(subtasks.stream().collect(Collectors.groupingBy(subtask -> subtask, Collectors.counting())))
                .containsValues((long) KEYS, 1L);
    }

    @ParameterizedTest
    @EnumSource(names = {"UNALIGNED", "ASYNC", "ASYNC_IN_NEXT_TASK"})
    void rejectsJobWithoutRestarts(Job job) {
        StreamName stream = createWithEvents("a", 2);

        assertThatThrownBy(() -> awaitEnd(start(job, source(stream), 1)))
                .rootCause()
                .hasMessageContaining(job == Job.UNALIGNED ? "unaligned checkpoints" : "asynchronous operator")
                .hasMessageContaining("keyOrder(false)");
    }

    /** Flink would restore the segments without telling the enumerator, which would then miss their successors. */
    @ParameterizedTest(name = "hybrid {0}")
    @ValueSource(booleans = {false, true})
    void rejectsEnclosingSourceThatHidesRestoredSegments(boolean isHybrid) {
        HeadraceSource<String> source = source(createWithEvents("a", 1))
                .boundedBy(StoppingPosition.latest())
                .build();
        StreamExecutionEnvironment env = environment("");
        env.fromSource(
                        isHybrid ? HybridSource.builder(source).build() : new Wrapper(source),
                        WatermarkStrategy.noWatermarks(),
                        "source",
                        Types.STRING)
                .sinkTo(new DiscardingSink<>());

        assertThatThrownBy(() -> awaitEnd(start(env)))
                .rootCause()
                .hasMessageContainingAll("part of another source", "union");
    }

    /** The operators of the subtasks without segments would never emit a watermark. */
    @Test
    void rejectsWatermarkOperatorWithoutCheckpoints() {
        StreamName stream = createWithEvents("a", 2);

        assertThatThrownBy(() -> awaitEnd(start(
                        Job.NO_CHECKPOINTS_WITH_WATERMARK_OPERATOR,
                        source(stream).boundedBy(StoppingPosition.latest()),
                        1)))
                .rootCause()
                .hasMessageContainingAll("enable checkpointing", "fromSource", "keyOrder(false)");
    }

    @ParameterizedTest
    @CsvSource({"WATERMARK_OPERATOR, Events can become late", "REBALANCE, loses key order", "BATCH, equal timestamps"})
    void warnsAboutOperatorThatUndoesGuarantee(Job job, String warning) throws Exception {
        StreamName stream = createWithEvents("a", 2);
        try (ConnectorLogCapture log = new ConnectorLogCapture()) {
            awaitEnd(start(job, source(stream).boundedBy(StoppingPosition.latest()), 1));

            assertThat(log.text()).contains(warning);
        }
    }

    @ParameterizedTest
    @EnumSource(names = {"NO_CHECKPOINTS", "NO_CHECKPOINTS_WITH_WATERMARK_OPERATOR", "UNALIGNED", "ASYNC"})
    void readsInParallelWithoutKeyOrder(Job job) throws Exception {
        StreamName stream = createWithEvents("a", 2);
        start(job, source(stream).keyOrder(false), SUBTASKS);

        eventually(() -> subtasks(scope).size() == SUBTASKS);
    }

    @ParameterizedTest
    @EnumSource(names = {"UNALIGNED_WITHOUT_EXCHANGE", "ASYNC_AFTER_EXCHANGE", "UNORDERED_ASYNC"})
    void acceptsJob(Job job) throws Exception {
        StreamName stream = createWithEvents("a", 2);
        start(job, source(stream), SUBTASKS);
        scale(stream, 1);
        write(stream, 5);

        eventually(() -> JobOutputCollector.records(scope).size() == written * KEYS);
        if (job != Job.UNORDERED_ASYNC) {
            awaitAll();
        }
    }
}
