/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.spark;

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

/** A driver in a process of its own, which copies a stream until it is killed, or until it has all. */
final class CopyJob {
    /** A setting with which a batch is not committed before Spark runs a task once more. */
    static final String HANGING = "spark.headrace.hanging=true";

    /** Settings that begin so are further options for reading and writing. */
    static final String OPTION = "spark.headrace.option.";

    /** Long enough for a driver to start and copy something. */
    static final long MINUTES = 4;

    private CopyJob() {}

    /**
     * Starts one.
     *
     * @param folder for its log and checkpoint
     * @param settings of Spark, each as {@code name=value}
     * @param until {@code all} to end when it has all
     */
    static Process start(
            Path folder, List<String> settings, String controller, StreamName source, StreamName target, String until)
            throws IOException {
        return SparkProcess.start(
                folder,
                settings,
                CopyJob.class.getName(),
                controller,
                source.toString(),
                target.toString(),
                folder.resolve(target.name()).toString(),
                until);
    }

    /** Waits for a moment while a driver runs. */
    static void await(Process driver, Path folder, BooleanSupplier moment) throws IOException {
        boolean came = Flowable.interval(100, TimeUnit.MILLISECONDS)
                .map(tick -> moment.getAsBoolean())
                .takeUntil(is -> is || !driver.isAlive())
                .take(MINUTES, TimeUnit.MINUTES)
                .blockingLast();
        assertThat(came).as(log(folder)).isTrue();
    }

    /** What all of them have logged. */
    static String log(Path folder) throws IOException {
        return Files.readString(SparkProcess.log(folder, CopyJob.class.getName()));
    }

    /** Needs the controller, both streams, a checkpoint, and {@code all} to end when it has all. */
    public static void main(String[] args) throws Exception {
        try (SparkSession spark = SparkSession.builder()
                .config("spark.driver.bindAddress", "127.0.0.1")
                .config("spark.driver.host", "127.0.0.1")
                .config("spark.ui.enabled", false)
                .getOrCreate()) {
            Map<String, String> access = new HashMap<>(Map.of("controller", args[0]));
            for (Tuple2<String, String> option : spark.sparkContext().getConf().getAllWithPrefix(OPTION)) {
                access.put(option._1(), option._2());
            }
            spark.readStream()
                    .format("headrace")
                    .options(access)
                    .option("subscribe", args[1])
                    .option("startingOffsets", "earliest")
                    .option("maxBytesPerTrigger", "2k")
                    .load()
                    .selectExpr("CAST(value AS STRING) AS text")
                    .as(Encoders.STRING())
                    .map(new Hang(), Encoders.STRING())
                    .toDF("text")
                    .selectExpr("split(text, ':')[0] AS key", "text AS value")
                    .writeStream()
                    .format("headrace")
                    .options(access)
                    .option("stream", args[2])
                    .option("checkpointLocation", args[3])
                    .trigger(args[4].equals("all") ? Trigger.AvailableNow() : Trigger.ProcessingTime(0))
                    .start()
                    .awaitTermination();
        }
    }

    /**
     * With {@link #HANGING} the first attempt of a task stops at one of a thousand events, for ever. No lambda: that would load the
     * types of all methods here, and the final jar has some of them under other names.
     */
    private static final class Hang implements MapFunction<String, String> {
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
