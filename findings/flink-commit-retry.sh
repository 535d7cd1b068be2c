#!/usr/bin/env bash
# Flink: commits are retried without delay, and the job fails after eleven attempts.
#
# Expected: retryLater() backs off to tolerate brief outages.
# Actual: all attempts run within milliseconds, and the last failure restarts the job.
# Impact: a store restart or handover fails exactly-once jobs. The committer must wait out the outage itself.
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
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.configuration.RestartStrategyOptions;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Finding {
    static final AtomicInteger ATTEMPTS = new AtomicInteger();
    static final AtomicLong FIRST_ATTEMPT = new AtomicLong();
    static final AtomicLong LAST_ATTEMPT = new AtomicLong();

    public static void main(String[] args) {
        Configuration once = new Configuration();
        once.set(RestartStrategyOptions.RESTART_STRATEGY, "none");
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1, once);
        job.enableCheckpointing(100);
        job.fromSequence(1, 10).sinkTo(new UnavailableSink());
        String end;
        try {
            job.execute();
            end = "finished";
        } catch (Exception e) {
            end = "failed";
        }
        long millis = (LAST_ATTEMPT.get() - FIRST_ATTEMPT.get()) / 1_000_000;
        System.out.println("attempts: " + ATTEMPTS + ", all within " + millis + " ms; then the job " + end);

        boolean reproduced = ATTEMPTS.get() == 11 && millis < 5_000 && end.equals("failed");
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    /** Simulates an unavailable store: nothing can be committed yet. */
    static class UnavailableSink implements Sink<Long>, SupportsCommitter<String> {
        @Override
        public CommittingSinkWriter<Long, String> createWriter(WriterInitContext context) {
            return new CommittingSinkWriter<>() {
                @Override
                public void write(Long element, Context context) {}

                @Override
                public void flush(boolean endOfInput) {}

                @Override
                public Collection<String> prepareCommit() {
                    return List.of("transaction");
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public Committer<String> createCommitter(CommitterInitContext context) {
            return new Committer<>() {
                @Override
                public void commit(Collection<CommitRequest<String>> requests) {
                    FIRST_ATTEMPT.compareAndSet(0, System.nanoTime());
                    LAST_ATTEMPT.set(System.nanoTime());
                    ATTEMPTS.incrementAndGet();
                    requests.forEach(CommitRequest::retryLater);
                }

                @Override
                public void close() {}
            };
        }

        @Override
        public SimpleVersionedSerializer<String> getCommittableSerializer() {
            return new SimpleVersionedSerializer<>() {
                @Override
                public int getVersion() {
                    return 1;
                }

                @Override
                public byte[] serialize(String transaction) {
                    return transaction.getBytes();
                }

                @Override
                public String deserialize(int version, byte[] bytes) {
                    return new String(bytes);
                }
            };
        }
    }
}
JAVA
echo "Flink $version"
javac -cp 'lib/*' Finding.java
timeout 120 java -Djava.io.tmpdir="$work" -cp '.:lib/*' Finding
