/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSource;
import java.time.Duration;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.api.connector.source.util.ratelimit.RateLimiterStrategy;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.StateRecoveryOptions;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.connector.datagen.source.DataGeneratorSource;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.streaming.api.datastream.DataStream;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

/**
 * Submits a job that writes consecutive numbers from 0 as strings, using the last digit as the routing key.
 *
 * <p>Arguments: JobManager host and port, controller, stream, count, rate per second, sink parallelism, marker
 * directory for {@link CrashInjectingSink} or {@code -}, checkpoint to restore or {@code -}, delivery guarantee. With an extra
 * argument, the job also reads the stream and discards the events. It is then unbounded, and its source fails whenever
 * its sink does.
 */
final class NumbersJob {
    private NumbersJob() {}

    public static void main(String[] arguments) throws Exception {
        Configuration settings = new Configuration();
        if (!arguments[8].equals("-")) {
            settings.set(StateRecoveryOptions.SAVEPOINT_PATH, arguments[8]);
        }
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createRemoteEnvironment(
                arguments[0], Integer.parseInt(arguments[1]), settings);
        job.enableCheckpointing(500);
        int parallelism = Integer.parseInt(arguments[6]);
        DataGeneratorSource<Long> numbers = new DataGeneratorSource<>(
                number -> number,
                Long.parseLong(arguments[4]),
                RateLimiterStrategy.perSecond(Double.parseDouble(arguments[5])),
                Types.LONG);
        HeadraceSink<String> sink = HeadraceSink.<String>builder().controller(arguments[2]).stream(arguments[3])
                .serializer(new SimpleStringSchema())
                .routingKey(number -> number.substring(number.length() - 1))
                .deliveryGuarantee(DeliveryGuarantee.valueOf(arguments[9]))
                .deadline(Duration.ofSeconds(30))
                .name("numbers")
                .build();
        DataStream<Long> all = job.fromSource(numbers, WatermarkStrategy.noWatermarks(), "numbers")
                .setParallelism(1)
                .uid("numbers");
        if (arguments.length > 10) {
            HeadraceSource<String> written = HeadraceSource.<String>builder()
                    .controller(arguments[2])
                    .streams(arguments[3])
                    .deserializer(new SimpleStringSchema())
                    .build();
            all = all.union(job.fromSource(written, WatermarkStrategy.noWatermarks(), "written")
                    .map(Long::valueOf)
                    .returns(Types.LONG)
                    .filter(number -> false));
        }
        var texts = all.keyBy(number -> number % 10)
                .map(String::valueOf)
                .returns(Types.STRING)
                .setParallelism(parallelism)
                .uid("text");
        texts.sinkTo(arguments[7].equals("-") ? sink : new CrashInjectingSink<>(sink, arguments[7]))
                .setParallelism(parallelism)
                .uid("stream");
        JobClient submitted = job.executeAsync("numbers");
        System.out.println("JOB " + submitted.getJobID());
    }
}
