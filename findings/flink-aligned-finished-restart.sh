#!/usr/bin/env bash
# Flink: a job cannot recover from a task failure once a source with watermark alignment has finished.
#
# Expected: the job restarts from its last checkpoint, in which that source is finished.
# Actual: the coordinator keeps sending the alignment limit to the source's task, which is restored as finished and raises an
#         UnsupportedOperationException. The job uses up its restart attempts. Without alignment, it recovers.
# Impact: a job that aligns a backfill with a live source runs normally until its first failure.
set -euo pipefail

version=2.3.0
work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
cd "$work"

cat >pom.xml <<POM
<project>
  <modelVersion>4.0.0</modelVersion>
  <groupId>findings</groupId><artifactId>finding</artifactId><version>1</version>
  <dependencies>
    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-clients</artifactId><version>$version</version></dependency>
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.time.Duration;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.common.functions.MapFunction;
import org.apache.flink.api.common.state.CheckpointListener;
import org.apache.flink.api.connector.source.lib.NumberSequenceSource;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.runtime.execution.SuppressRestartsException;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;
import org.apache.flink.streaming.api.functions.source.legacy.SourceFunction;

public class Finding {
    static final AtomicInteger CHECKPOINTS = new AtomicInteger();

    public static void main(String[] args) {
        String aligned = outcome(true);
        String unaligned = outcome(false);
        System.out.println("with alignment: " + aligned + "; without: " + unaligned);

        boolean reproduced = aligned.equals("java.lang.UnsupportedOperationException") && unaligned.endsWith("recovered");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static String outcome(boolean isAligned) {
        CHECKPOINTS.set(0);
        Configuration settings = new Configuration();
        settings.setString("restart-strategy.type", "fixed-delay");
        settings.setString("restart-strategy.fixed-delay.attempts", "2");
        settings.setString("execution.checkpointing.interval", "500 ms");
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1, settings);
        WatermarkStrategy<Long> strategy =
                WatermarkStrategy.<Long>forMonotonousTimestamps().withTimestampAssigner((time, none) -> time);
        if (isAligned) {
            strategy = strategy.withWatermarkAlignment("group", Duration.ofHours(1), Duration.ofMillis(10));
        }
        job.fromSource(new NumberSequenceSource(1, 10), strategy, "backfill")
                .union(job.addSource(new Live()))
                .map(new FailingOnce())
                .sinkTo(new DiscardingSink<>());
        try {
            job.execute();
            return "finished";
        } catch (Throwable failure) {
            while (failure.getCause() != null) {
                failure = failure.getCause();
            }
            return failure.toString();
        }
    }

    /** Fails well after the backfill has finished, and ends the job once it has taken more checkpoints. */
    record FailingOnce() implements MapFunction<Long, Long>, CheckpointListener {
        @Override
        public Long map(Long time) {
            return time;
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            switch (CHECKPOINTS.incrementAndGet()) {
                case 5 -> throw new IllegalStateException("a transient failure");
                case 8 -> throw new SuppressRestartsException(new IllegalStateException("recovered"));
                default -> {}
            }
        }
    }

    record Live() implements SourceFunction<Long> {
        @Override
        public void run(SourceContext<Long> output) throws InterruptedException {
            Thread.sleep(Long.MAX_VALUE);
        }

        @Override
        public void cancel() {}
    }
}
JAVA
echo "Flink $version"
javac -nowarn -cp 'lib/*' Finding.java 2>&1 | grep -v '^Note:' || true
timeout 240 java -Djava.io.tmpdir="$work" -cp '.:lib/*' Finding
