#!/usr/bin/env bash
# Flink: once a bounded input has finished, a pause in the unbounded input ends event time for good.
#
# Expected: an operator whose inputs are all finished or idle becomes idle. At worst, the first events after the pause are late.
# Actual: the finished input still counts with its final watermark, so the operator advances to Long.MAX_VALUE. After the pause,
#         0 of 3 later windows are emitted, and all 3 if the unbounded input does not become idle.
# Impact: a job that unites a backfill with a live source that has an idle timeout silently stops producing windows.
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
import java.util.concurrent.Semaphore;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.source.legacy.SourceFunction;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.streaming.api.windowing.assigners.TumblingEventTimeWindows;

public class Finding {
    static final Semaphore WINDOWS = new Semaphore(0);

    public static void main(String[] args) throws Exception {
        long withPause = laterWindows(true);
        long withoutPause = laterWindows(false);
        System.out.println("later windows, of 3: " + withPause + " after idleness, " + withoutPause + " without");

        boolean reproduced = withPause == 0 && withoutPause == 3;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static long laterWindows(boolean becomesIdle) throws Exception {
        WINDOWS.drainPermits();
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        return job
                .fromData(500L)
                .assignTimestampsAndWatermarks(
                        WatermarkStrategy.<Long>noWatermarks().withTimestampAssigner((time, none) -> time))
                .union(job.addSource(new Live(becomesIdle)))
                .windowAll(TumblingEventTimeWindows.of(Duration.ofSeconds(1)))
                .reduce(Math::max)
                .map(time -> {
                    WINDOWS.release();
                    return time;
                })
                .executeAndCollect(10)
                .stream()
                .filter(time -> time > 1_000)
                .count();
    }

    /** Waits until the bounded input has finished, which closes the first window. Then emits three events, in order. */
    record Live(boolean becomesIdle) implements SourceFunction<Long> {
        @Override
        public void run(SourceContext<Long> output) throws InterruptedException {
            output.emitWatermark(new Watermark(1_000));
            WINDOWS.acquire();
            if (becomesIdle) {
                output.markAsTemporarilyIdle();
            }
            for (long time = 10_000; time <= 30_000; time += 10_000) {
                output.collectWithTimestamp(time, time);
            }
        }

        @Override
        public void cancel() {}
    }
}
JAVA
echo "Flink $version"
javac -nowarn -cp 'lib/*' Finding.java 2>&1 | grep -v '^Note:' || true
timeout 240 java -Djava.io.tmpdir="$work" -cp '.:lib/*' Finding
