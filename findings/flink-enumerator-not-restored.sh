#!/usr/bin/env bash
# Flink: a task failure rolls back the readers but not the enumerator.
#
# Expected: the enumerator and readers are restored from the same checkpoint, so their state is consistent.
# Actual: the enumerator keeps its state and only gets back the splits assigned since the checkpoint. It is restored only on a
#   full job restart.
# Impact: an enumerator that has marked a split as finished never assigns its successors when the split is reread. Sources have
#   lost data this way.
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
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.flink.api.common.eventtime.WatermarkStrategy;
import org.apache.flink.api.connector.source.Boundedness;
import org.apache.flink.api.connector.source.ReaderOutput;
import org.apache.flink.api.connector.source.Source;
import org.apache.flink.api.connector.source.SourceReader;
import org.apache.flink.api.connector.source.SourceReaderContext;
import org.apache.flink.api.connector.source.SourceSplit;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.core.io.InputStatus;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.apache.flink.streaming.api.environment.StreamExecutionEnvironment;
import org.apache.flink.streaming.api.functions.sink.v2.DiscardingSink;

public class Finding {
    static final AtomicInteger READERS_RESTORED = new AtomicInteger();
    static final AtomicInteger ENUMERATORS_RESTORED = new AtomicInteger();

    /** The enumerator's request count when the reader is restored; -1 until then. */
    static volatile int retainedRequests = -1;

    static volatile boolean requested;

    public static void main(String[] args) throws Exception {
        StreamExecutionEnvironment job = StreamExecutionEnvironment.createLocalEnvironment(1);
        job.enableCheckpointing(100);
        job.fromSource(new SingleSplitSource(), WatermarkStrategy.noWatermarks(), "source").sinkTo(new DiscardingSink<>());
        job.execute();
        System.out.println("restored from the checkpoint after a task failure: " + READERS_RESTORED + " reader, "
                + ENUMERATORS_RESTORED + " enumerators");
        System.out.println("enumerator state changed after the checkpoint was " + (retainedRequests > 0 ? "retained" : "rolled back"));

        boolean reproduced = READERS_RESTORED.get() == 1 && ENUMERATORS_RESTORED.get() == 0 && retainedRequests > 0;
        System.out.println(reproduced ? "Reproduced." : "NOT reproduced: the behavior has changed.");
        Runtime.getRuntime().halt(reproduced ? 0 : 1);
    }

    record Split(String splitId) implements SourceSplit {}

    /** A single task that fails once after a checkpoint and ends the job once restored. */
    static class SingleSplitSource implements Source<Long, Split, Integer> {
        @Override
        public Boundedness getBoundedness() {
            return Boundedness.BOUNDED;
        }

        @Override
        public SplitEnumerator<Split, Integer> createEnumerator(SplitEnumeratorContext<Split> context) {
            return new Enumerator(context, 0);
        }

        @Override
        public SplitEnumerator<Split, Integer> restoreEnumerator(SplitEnumeratorContext<Split> context, Integer requests) {
            ENUMERATORS_RESTORED.incrementAndGet();
            return new Enumerator(context, requests);
        }

        @Override
        public SourceReader<Long, Split> createReader(SourceReaderContext context) {
            return new Reader(context);
        }

        @Override
        public SimpleVersionedSerializer<Split> getSplitSerializer() {
            return new Text<>() {
                @Override
                public byte[] serialize(Split split) {
                    return split.splitId().getBytes();
                }

                @Override
                public Split deserialize(int version, byte[] bytes) {
                    return new Split(new String(bytes));
                }
            };
        }

        @Override
        public SimpleVersionedSerializer<Integer> getEnumeratorCheckpointSerializer() {
            return new Text<>() {
                @Override
                public byte[] serialize(Integer requests) {
                    return requests.toString().getBytes();
                }

                @Override
                public Integer deserialize(int version, byte[] bytes) {
                    return Integer.valueOf(new String(bytes));
                }
            };
        }
    }

    abstract static class Text<T> implements SimpleVersionedSerializer<T> {
        @Override
        public int getVersion() {
            return 1;
        }
    }

    static class Enumerator implements SplitEnumerator<Split, Integer> {
        private final SplitEnumeratorContext<Split> context;
        private int requests;
        private boolean assigned;

        Enumerator(SplitEnumeratorContext<Split> context, int requests) {
            this.context = context;
            this.requests = requests;
        }

        @Override
        public void start() {}

        @Override
        public void handleSplitRequest(int subtask, String host) {
            requests++;
            requested = true;
        }

        @Override
        public void addSplitsBack(List<Split> splits, int subtask) {}

        @Override
        public void addReader(int subtask) {
            if (assigned) {
                retainedRequests = requests;
            } else {
                context.assignSplit(new Split("a"), subtask);
                assigned = true;
            }
        }

        @Override
        public Integer snapshotState(long checkpoint) {
            return requests;
        }

        @Override
        public void close() {}
    }

    static class Reader implements SourceReader<Long, Split> {
        private final SourceReaderContext context;
        private boolean restored;
        private List<Split> splits = List.of();

        Reader(SourceReaderContext context) {
            this.context = context;
        }

        @Override
        public void start() {
            restored = !splits.isEmpty();
            if (restored) {
                READERS_RESTORED.incrementAndGet();
            }
        }

        @Override
        public InputStatus pollNext(ReaderOutput<Long> output) throws Exception {
            if (restored && retainedRequests >= 0) {
                return InputStatus.END_OF_INPUT;
            }
            if (requested && !restored) {
                throw new Exception("injected task failure");
            }
            Thread.sleep(1);
            return InputStatus.MORE_AVAILABLE;
        }

        @Override
        public void addSplits(List<Split> added) {
            splits = added;
        }

        @Override
        public List<Split> snapshotState(long checkpoint) {
            return splits;
        }

        @Override
        public void notifyCheckpointComplete(long checkpoint) {
            if (!splits.isEmpty() && !restored) {
                context.sendSplitRequest();
            }
        }

        @Override
        public void notifyNoMoreSplits() {}

        @Override
        public CompletableFuture<Void> isAvailable() {
            return CompletableFuture.completedFuture(null);
        }

        @Override
        public void close() {}
    }
}
JAVA
echo "Flink $version"
javac -cp 'lib/*' Finding.java
timeout 120 java -Djava.io.tmpdir="$work" -cp '.:lib/*' Finding
