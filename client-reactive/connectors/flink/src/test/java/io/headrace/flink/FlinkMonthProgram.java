/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.catchThrowable;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.headrace.testkit.process.ClientProgram;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Queue;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.runtime.taskmanager.Task;
import org.apache.flink.runtime.testutils.MiniClusterResourceConfiguration;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.test.util.MiniClusterWithClientResource;
import org.apache.flink.util.ExceptionUtils;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;

/** The Flink jobs of the month test, which resume from their savepoints. Arguments: controller, scope, token file. */
final class FlinkMonthProgram implements ClientProgram {
    private static final BlockingQueue<String> RECEIVED = new LinkedBlockingQueue<>();

    /** Flink may report a consequence of a task's failure as the job's, and then only the log has the cause. */
    private static final Queue<String> TASK_FAILURES = new ConcurrentLinkedQueue<>();

    private final String controller;
    private final Path tokenFile;
    private final Map<String, String> cuts = new HashMap<>();
    private final Map<String, String> savepoints = new HashMap<>();

    /** Only one job runs at a time. */
    private @Nullable JobClient job;

    private CompletableFuture<?> result = new CompletableFuture<>();

    private FlinkMonthProgram(String controller, Path tokenFile) {
        this.controller = controller;
        this.tokenFile = tokenFile;
    }

    public static void main(String[] arguments) throws Exception {
        new MiniClusterWithClientResource(new MiniClusterResourceConfiguration.Builder()
                        .setNumberSlotsPerTaskManager(2)
                        .build())
                .before();
        recordTaskFailures();
        new FlinkMonthProgram(arguments[0], Path.of(arguments[2])).serve();
    }

    private static void recordTaskFailures() {
        AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                TASK_FAILURES.add(ThrowableProxyUtil.asString(event.getThrowableProxy()));
            }
        };
        appender.start();
        ((Logger) LoggerFactory.getLogger(Task.class)).addAppender(appender);
    }

    @Override
    public void seek(String stream, String cut) {
        cuts.put(stream, cut);
        savepoints.put(stream, "");
    }

    @Override
    public void resume(String stream) throws Exception {
        Configuration settings = FlinkSourceTestBase.settings(savepoints.get(stream));
        settings.set(RestartStrategyOptions.RESTART_STRATEGY, "none");
        StreamExecutionEnvironment env = StreamExecutionEnvironment.getExecutionEnvironment(settings);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(controller)
                .tokenFile(tokenFile.toString())
                .streams(stream)
                .startingAt(StartingPosition.cuts(cuts.get(stream)))
                .deserializer(new SimpleStringSchema())
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .uid("source")
                .filter(event -> RECEIVED.add(event))
                .sinkTo(new DiscardingSink<>());
        TASK_FAILURES.clear();
        job = env.executeAsync();
        result = job.getJobExecutionResult();
    }

    @Override
    public List<String> poll(String stream) {
        boolean hasEnded = result.isDone();
        List<String> received = new ArrayList<>();
        RECEIVED.drainTo(received);
        if (hasEnded) {
            String failure = ExceptionUtils.stringifyException(catchThrowable(result::join));
            eventually(failure, () -> (failure + TASK_FAILURES).contains("failOnDataLoss(false)"));
            received.add(DATA_LOSS);
            job = null;
        }
        return received;
    }

    @Override
    public void pause(String stream) {
        if (job != null) {
            savepoints.put(stream, FlinkJobUtils.savepoint(job, tokenFile.resolveSibling("savepoints")));
            FlinkJobUtils.cancel(job);
        }
    }
}
