/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamName;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.apache.spark.SparkEnv;
import org.apache.spark.TaskContext;
import org.apache.spark.api.java.function.MapFunction;
import org.apache.spark.sql.Encoders;
import org.apache.spark.sql.SparkSession;
import org.apache.spark.sql.streaming.Trigger;
import scala.Tuple2;

/** A driver process that copies a stream until it is killed or has copied all available events. */
final class CopyJob {
    /** A setting that blocks a batch's commit until Spark runs a second attempt of a task. */
    static final String HANGING = "spark.headrace.hanging=true";

    /** The prefix of settings that are passed to the source and sink as options. */
    static final String OPTION_PREFIX = "spark.headrace.option.";

    private CopyJob() {}

    /**
     * Starts a driver.
     *
     * @param directory the directory for the log and checkpoint
     * @param settings Spark settings, each as {@code name=value}
     * @param until {@code all} to exit after copying all available events
     */
    static Process start(
            Path directory,
            List<String> settings,
            String controller,
            StreamName source,
            StreamName target,
            String until)
            throws IOException {
        return SparkProcess.start(
                directory,
                settings,
                CopyJob.class.getName(),
                controller,
                source.toString(),
                target.toString(),
                directory.resolve(target.name()).toString(),
                until);
    }

    /** Waits for a condition, and fails if the driver exits first. */
    static void await(Process driver, Path directory, BooleanSupplier condition) throws IOException {
        boolean satisfied = Flowable.interval(100, TimeUnit.MILLISECONDS)
                .map(tick -> condition.getAsBoolean())
                .takeUntil(done -> done || !driver.isAlive())
                .take(HANG_SECONDS, TimeUnit.SECONDS)
                .blockingLast();
        assertThat(satisfied).as(readLog(directory)).isTrue();
    }

    /** Returns the combined log of all drivers. */
    static String readLog(Path directory) throws IOException {
        return Files.readString(SparkProcess.logFile(directory, CopyJob.class.getName()));
    }

    /**
     * Runs the query. Arguments: controller, source, target, checkpoint location, and {@code all} to exit after copying
     * all available events.
     */
    public static void main(String[] args) throws Exception {
        try (SparkSession spark = SparkSession.builder()
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .getOrCreate()) {
            Map<String, String> options = new HashMap<>(Map.of("controller", args[0]));
            for (Tuple2<String, String> option : spark.sparkContext().getConf().getAllWithPrefix(OPTION_PREFIX)) {
                options.put(option._1(), option._2());
            }
            spark.readStream()
                    .format("headrace")
                    .options(options)
                    .option("subscribe", args[1])
                    .option("startingOffsets", "earliest")
                    .option("maxBytesPerTrigger", "2k")
                    .load()
                    .selectExpr("CAST(value AS STRING) AS text")
                    .as(Encoders.STRING())
                    .map(new HangingMapper(), Encoders.STRING())
                    .toDF("text")
                    .selectExpr("split(text, ':')[0] AS key", "text AS value")
                    .writeStream()
                    .format("headrace")
                    .options(options)
                    .option("stream", args[2])
                    .option("checkpointLocation", args[3])
                    .trigger(args[4].equals("all") ? Trigger.AvailableNow() : Trigger.ProcessingTime(0))
                    .start()
                    .awaitTermination();
        }
    }

    /**
     * With {@link #HANGING}, blocks a task's first attempt indefinitely on one event in a thousand. A lambda would load
     * the types in all of the enclosing class's method signatures, some of which are relocated in the shaded jar.
     */
    private static final class HangingMapper implements MapFunction<String, String> {
        private static final long serialVersionUID = 1L;

        @Override
        public String call(String event) throws InterruptedException {
            if (event.matches("3:\\d*10")
                    && TaskContext.get().attemptNumber() == 0
                    && SparkEnv.get().conf().contains("spark.headrace.hanging")) {
                new CountDownLatch(1).await();
            }
            return event;
        }
    }
}
