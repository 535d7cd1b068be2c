/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Appends each event to a file, prefixed with the reader's PID. The job has no shuffle, so Flink restarts its two
 * subtasks independently. Arguments: JobManager host and port, controller, stream, file.
 */
final class FileAppendJob {
    private FileAppendJob() {}

    private record FileAppender(String file) implements MapFunction<String, String> {
        @Override
        public String map(String event) throws IOException {
            Files.writeString(
                    Path.of(file), ProcessHandle.current().pid() + " " + event + "\n", StandardOpenOption.APPEND);
            return event;
        }
    }

    public static void main(String[] arguments) throws Exception {
        StreamExecutionEnvironment env =
                StreamExecutionEnvironment.createRemoteEnvironment(arguments[0], Integer.parseInt(arguments[1]));
        env.enableCheckpointing(300);
        env.setParallelism(2);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(arguments[2])
                .streams(arguments[3])
                .deserializer(new SimpleStringSchema())
                .build();
        env.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(new FileAppender(arguments[4]))
                .sinkTo(new DiscardingSink<>());
        System.out.println("JOB " + env.executeAsync("noting").getJobID());
    }
}
