/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Copies {@code key/number} events between streams exactly once. Arguments: JobManager host and port, controller,
 * source, target, parallelism, a marker file that triggers a crash, the checkpoint to restore or {@code -}, the
 * source's controller, and a marker file that throttles events with key {@value #SLOW}.
 */
final class CopyJob {
    static final String SLOW = "slow";

    private CopyJob() {}

    /** Slows down the source subtask without blocking its checkpoints. */
    private record Throttler(String file) implements MapFunction<String, String> {
        @Override
        public String map(String event) {
            if (keyOf(event).equals(SLOW) && Files.exists(Path.of(file))) {
                LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(50));
            }
            return event;
        }
    }

    /** Deletes the marker file and halts the JVM if the file exists, simulating {@code kill -9}. */
    private record CrashInjector(String file) implements MapFunction<String, String> {
        @Override
        public String map(String event) throws IOException {
            if (Files.deleteIfExists(Path.of(file))) {
                Runtime.getRuntime().halt(137);
            }
            return event;
        }
    }

    private static String keyOf(String event) {
        return event.substring(0, event.indexOf('/'));
    }

    public static void main(String[] arguments) throws Exception {
        Configuration settings = new Configuration();
        if (!arguments[7].equals("-")) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, arguments[7]);
        }
        StreamExecutionEnvironment env = StreamExecutionEnvironment.createRemoteEnvironment(
                arguments[0], Integer.parseInt(arguments[1]), settings);
        env.enableCheckpointing(300);
        env.setParallelism(Integer.parseInt(arguments[5]));
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(arguments[8])
                .streams(arguments[3])
                .deserializer(new SimpleStringSchema())
                .build();
        HeadraceSink<String> sink = HeadraceSink.<String>builder().controller(arguments[2]).stream(arguments[4])
                .serializer(new SimpleStringSchema())
                .routingKey(CopyJob::keyOf)
                .deliveryGuarantee(DeliveryGuarantee.EXACTLY_ONCE)
                .name("copy")
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .uid("source")
                .map(new Throttler(arguments[9]))
                .uid("brake")
                .keyBy(CopyJob::keyOf)
                .map(new CrashInjector(arguments[6]))
                .uid("mortal")
                .sinkTo(sink)
                .uid("sink");
        JobClient job = env.executeAsync("copy");
        System.out.println("JOB " + job.getJobID());
    }
}
