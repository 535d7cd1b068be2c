#!/usr/bin/env bash
# Flink: a commit that fails with a known reason loses data while the job succeeds.
#
# Expected: both signalFailedWithKnownReason() and signalFailedWithUnknownReason() fail the job.
# Actual: only an unknown reason fails the job. A known reason is logged, and the events are lost.
# Impact: a committer that reports errors precisely breaks exactly-once delivery.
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
import java.io.IOException;
import java.io.Serializable;
import java.util.Collection;
import java.util.List;
import java.util.function.BiConsumer;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.Committer.CommitRequest;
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
    public static void main(String[] args) {
        boolean known = jobSucceeds(CommitRequest::signalFailedWithKnownReason);
        boolean unknown = jobSucceeds(CommitRequest::signalFailedWithUnknownReason);
        System.out.println("commit failed with a known reason: the job " + (known ? "succeeds" : "fails"));
        System.out.println("commit failed with an unknown reason: the job " + (unknown ? "succeeds" : "fails"));

        boolean reproduced = known && !unknown;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    static boolean jobSucceeds(Signal signal) {
        Configuration once = new Configuration();
        once.set(RestartStrategyOptions.RESTART_STRATEGY, "none");
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1, once);
        job.enableCheckpointing(100);
        job.fromSequence(1, 10).sinkTo(new DiskFullSink(signal));
        try {
            job.execute();
            return true;
        } catch (Exception e) {
            return false;
        }
    }

    interface Signal extends BiConsumer<CommitRequest<String>, Throwable>, Serializable {}

    /** Simulates a full store: nothing can be committed. */
    static class DiskFullSink implements Sink<Long>, SupportsCommitter<String> {
        private final Signal signal;

        DiskFullSink(Signal signal) {
            this.signal = signal;
        }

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
                    requests.forEach(request -> signal.accept(request, new IOException("the disk is full")));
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
