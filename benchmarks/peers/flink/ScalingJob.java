/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
import io.headrace.flink.HeadraceSink;
import io.headrace.flink.HeadraceSource;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.concurrent.locks.LockSupport;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.serialization.SimpleStringSchema;
import org.apache.flink.api.common.typeinfo.Types;
import org.apache.flink.connector.base.DeliveryGuarantee;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

/**
 * Measures latency between a writing job (1,000 events/s) and a reading job while their stream scales. Usage:
 * {@code ScalingJob ADDRESS HEADRACE CHECKPOINT_MILLIS}, where {@code HEADRACE} is the launcher. The reading job has
 * two subtasks. The last scaling merges segments from both, so reading waits for a checkpoint. Prints the maximum
 * end-to-end latency in milliseconds, before and during scaling.
 */
public final class ScalingJob {
    private static final String STREAM = "bench/scaled";
    private static final long STEADY_MILLIS = 15_000;
    private static final long SCALING_MILLIS = 4_000;

    /** Both jobs run in this JVM and share a clock. */
    private static final LongAccumulator MAX_LATENCY = new LongAccumulator(Math::max, 0);

    public static void main(String[] args) throws Exception {
        read(args[0], Long.parseLong(args[2]));
        write(args[0]);
        Thread.sleep(STEADY_MILLIS); // JIT warm-up
        MAX_LATENCY.reset();
        Thread.sleep(STEADY_MILLIS);
        long steady = MAX_LATENCY.getThenReset();
        for (String segments : new String[] {"4", "2", "3"}) {
            Process scaling = new ProcessBuilder(args[1], "stream", "scale", STREAM, "--segments", segments)
                    .redirectOutput(ProcessBuilder.Redirect.DISCARD)
                    .redirectError(ProcessBuilder.Redirect.INHERIT)
                    .start();
            if (scaling.waitFor() != 0) {
                throw new IllegalStateException("failed to scale stream " + STREAM);
            }
            Thread.sleep(SCALING_MILLIS);
        }
        System.out.printf("%s\t%d\t%d%n", args[2], steady / 1_000_000, MAX_LATENCY.get() / 1_000_000);
        System.exit(0);
    }

    private static void write(String address) throws Exception {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        job.enableCheckpointing(5_000);
        job.fromSequence(1, Long.MAX_VALUE)
                .map(number -> {
                    LockSupport.parkNanos(1_000_000);
                    return Long.toString(System.nanoTime());
                })
                .returns(Types.STRING)
                .sinkTo(HeadraceSink.<String>builder()
                        .controller(address)
                        .stream(STREAM)
                        .serializer(new SimpleStringSchema())
                        .routingKey(event -> event)
                        .deliveryGuarantee(DeliveryGuarantee.AT_LEAST_ONCE)
                        .build());
        job.executeAsync();
    }

    private static void read(String address, long checkpointMillis) throws Exception {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(2);
        job.enableCheckpointing(checkpointMillis);
        HeadraceSource<String> source = HeadraceSource.<String>builder()
                .controller(address)
                .streams(STREAM)
                .deserializer(new SimpleStringSchema())
                .build();
        job.fromSource(source, WatermarkStrategy.noWatermarks(), "source")
                .map(event -> {
                    MAX_LATENCY.accumulate(System.nanoTime() - Long.parseLong(event));
                    return event;
                })
                .returns(Types.STRING)
                .sinkTo(new DiscardingSink<>());
        job.executeAsync();
    }
}
