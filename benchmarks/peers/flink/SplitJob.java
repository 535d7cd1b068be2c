/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSource;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Measures a job with four subtasks and an operator that takes a millisecond per event, after its stream has been split from one
 * segment into eight. Usage: {@code SplitJob ADDRESS HEADRACE}, where {@code HEADRACE} is the launcher. Prints the throughput in
 * events/s, measured from two checkpoint intervals after the split.
 */
public final class SplitJob {
    private static final String STREAM = "bench/events";
    private static final long CHECKPOINT_MILLIS = 5_000;
    private static final long MEASURE_MILLIS = 5_000;

    /** The jobs run in this JVM. */
    private static final AtomicLong PROCESSED = new AtomicLong();

    public static void main(String[] args) throws Exception {
        read(args[0]);
        write(args[0], 100);
        while (PROCESSED.get() < 100) {
            Thread.sleep(10);
        }
        Process scaling = new ProcessBuilder(args[1], "stream", "scale", STREAM, "--segments", "8")
                .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                .redirectError(ProcessBuilder.Redirect.INHERIT)
                .start();
        if (scaling.waitFor() != 0) {
            throw new IllegalStateException("failed to scale stream " + STREAM);
        }
        long start = System.currentTimeMillis() + 2 * CHECKPOINT_MILLIS;
        write(args[0], 200_000);
        Thread.sleep(Math.max(0, start - System.currentTimeMillis()));
        long before = PROCESSED.get();
        Thread.sleep(MEASURE_MILLIS);
        System.out.println((PROCESSED.get() - before) * 1_000 / MEASURE_MILLIS);
        System.exit(0);
    }

    private static void write(String address, long events) throws Exception {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        job.fromSequence(1, events)
                .map(String::valueOf)
                .returns(Types.STRING)
                .sinkTo(HeadraceSink.<String>builder()
                        .controller(address)
                        .stream(STREAM)
                        .serializer(new SimpleStringSchema())
                        .routingKey(event -> event)
                        .build());
        job.execute();
    }

    private static void read(String address) throws Exception {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(4);
        job.enableCheckpointing(CHECKPOINT_MILLIS);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(address)
                .streams(STREAM)
                .deserializer(new SimpleStringSchema())
                .build();
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(event -> {
                    LockSupport.parkNanos(1_000_000);
                    PROCESSED.incrementAndGet();
                    return event;
                })
                .returns(Types.STRING)
                .sinkTo(new DiscardingSink<>());
        job.executeAsync();
    }
}
