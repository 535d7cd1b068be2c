#!/usr/bin/env bash
# Flink: a SQL window count silently omits the rows that a subtask emitted before it became idle.
#
# Expected: idleness can make only a subtask's later rows late. Rows that it emitted before any watermark are counted.
# Actual: by default, each source subtask aggregates its rows first, and emits the result at its next watermark or checkpoint, but
#         not when it becomes idle. The window closes without them: 1 of 11 rows is counted, and all 11 with ONE_PHASE.
# Impact: with an idle timeout below the checkpoint interval, a job loses the last rows of a partition that goes quiet.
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
$(for artifact in clients table-api-java-bridge table-planner-loader table-runtime; do
  echo "    <dependency><groupId>org.apache.flink</groupId><artifactId>flink-$artifact</artifactId><version>$version</version></dependency>"
done)
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-nop</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.util.concurrent.Semaphore;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.source.legacy.RichParallelSourceFunction;
import org.apache.flink.streaming.api.watermark.Watermark;
import org.apache.flink.table.api.DataTypes;
import org.apache.flink.table.api.Schema;
import org.apache.flink.table.api.bridge.java.StreamTableEnvironment;

public class Finding {
    static final Semaphore IDLE = new Semaphore(0);

    public static void main(String[] args) throws Exception {
        long byDefault = count("AUTO");
        long onePhase = count("ONE_PHASE");
        System.out.println("rows counted, of 11: " + byDefault + " by default, " + onePhase + " with ONE_PHASE");

        boolean reproduced = byDefault == 1 && onePhase == 11;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static long count(String strategy) throws Exception {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(2);
        StreamTableEnvironment sql = StreamTableEnvironment.create(job);
        sql.getConfig().set("table.optimizer.agg-phase-strategy", strategy);
        sql.createTemporaryView("events", job.addSource(new Rows()), Schema.newBuilder()
                .columnByMetadata("t", DataTypes.TIMESTAMP_LTZ(3), "rowtime")
                .watermark("t", "SOURCE_WATERMARK()")
                .build());
        try (var results = sql.executeSql("""
                SELECT COUNT(*) FROM TABLE(TUMBLE(TABLE events, DESCRIPTOR(t), INTERVAL '1' SECOND))
                GROUP BY window_start, window_end""").collect()) {
            return results.next().<Long>getFieldAs(0);
        }
    }

    /** One subtask emits ten rows and becomes idle. The other then emits one row, and a watermark that closes the window. */
    static class Rows extends RichParallelSourceFunction<Long> {
        private final Semaphore cancelled = new Semaphore(0);

        @Override
        public void run(SourceContext<Long> output) throws InterruptedException {
            if (getRuntimeContext().getTaskInfo().getIndexOfThisSubtask() == 0) {
                for (long row = 0; row < 10; row++) {
                    output.collectWithTimestamp(row, 500);
                }
                output.markAsTemporarilyIdle();
                IDLE.release();
            } else {
                IDLE.acquire();
                output.collectWithTimestamp(10L, 500);
                output.emitWatermark(new Watermark(2_000));
            }
            cancelled.acquire();
        }

        @Override
        public void cancel() {
            cancelled.release();
        }
    }
}
JAVA
echo "Flink $version"
javac -nowarn -cp 'lib/*' Finding.java 2>&1 | grep -v '^Note:' || true
timeout 240 java -Djava.io.tmpdir="$work" -cp '.:lib/*' Finding
