#!/usr/bin/env bash
# Flink: every sink with a committer logs a metric "name collision" at each checkpoint.
#
# Expected: the warning appears once, at startup, if the connector or job registers a metric twice.
# Actual: Flink re-registers its own pendingCommittables gauge for each checkpoint, even if the sink uses no metrics.
# Impact: frequent checkpoints flood the TaskManager logs, and users suspect the connector.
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
    <dependency><groupId>org.slf4j</groupId><artifactId>slf4j-jdk14</artifactId><version>1.7.36</version></dependency>
  </dependencies>
</project>
POM
mvn -q dependency:copy-dependencies -DoutputDirectory=lib

cat >Finding.java <<'JAVA'
import java.util.Collection;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;

public class Finding {
    static final Logger ROOT_LOGGER = Logger.getLogger("");
    static final AtomicInteger WARNINGS = new AtomicInteger();
    static final AtomicInteger COMMITS = new AtomicInteger();

    public static void main(String[] args) throws Exception {
        ROOT_LOGGER.getHandlers()[0].setFilter(line -> {
            if (line.getLevel() == Level.WARNING && line.getMessage().matches("Name collision.*'pendingCommittables'.*")) {
                WARNINGS.incrementAndGet();
            }
            return false;
        });
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        job.enableCheckpointing(100);
        job.fromSequence(1, Long.MAX_VALUE).sinkTo(new PlainSink());
        job.executeAsync();
        while (COMMITS.get() < 20) {
            Thread.sleep(10);
        }
        System.out.println("name collision warnings after 20 checkpoints: " + WARNINGS);

        boolean reproduced = WARNINGS.get() >= 20;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    /** Commits once for each checkpoint. */
    static class PlainSink implements Sink<Long>, SupportsCommitter<String> {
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
                    COMMITS.addAndGet(requests.size());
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
