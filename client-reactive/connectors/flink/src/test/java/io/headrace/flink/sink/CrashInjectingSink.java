/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.flink.FlinkJobUtils;
import io.headrace.flink.HeadraceSink;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import org.apache.flink.api.common.eventtime.Watermark;
import org.apache.flink.api.connector.sink2.Committer;
import org.apache.flink.api.connector.sink2.CommitterInitContext;
import org.apache.flink.api.connector.sink2.CommittingSinkWriter;
import org.apache.flink.api.connector.sink2.Sink;
import org.apache.flink.api.connector.sink2.StatefulSinkWriter;
import org.apache.flink.api.connector.sink2.SupportsCommitter;
import org.apache.flink.api.connector.sink2.SupportsWriterState;
import org.apache.flink.api.connector.sink2.WriterInitContext;
import org.apache.flink.core.io.SimpleVersionedSerializer;
import org.jspecify.annotations.Nullable;

/**
 * A sink that halts the JVM once at each {@link CrashPoint}, simulating {@code kill -9}.
 *
 * @param directory holds a marker file for each crash point that has fired
 */
record CrashInjectingSink<T>(HeadraceSink<T> sink, String directory)
        implements Sink<T>, SupportsWriterState<T, WrittenStream>, SupportsCommitter<PreparedTransaction> {

    /** If this marker file exists, the sink throws an exception instead of halting the JVM. */
    static final String THROW_MARKER = "by-exception";

    /** The crash points, in firing order. */
    enum CrashPoint {
        WRITING(null),
        FLUSHED(WRITING),
        PREPARED(FLUSHED),
        CHECKPOINT_COMPLETE(PREPARED),
        HALF_COMMITTED(CHECKPOINT_COMPLETE);

        private final @Nullable CrashPoint previous;

        CrashPoint(@Nullable CrashPoint previous) {
            this.previous = previous;
        }

        /** Waits until all crash points have fired. */
        static void awaitAll(Path directory) {
            FlinkJobUtils.awaitLong(() -> Files.exists(directory.resolve(HALF_COMMITTED.name())));
        }

        /** Re-arms all crash points. */
        static void resetAll(Path directory) throws IOException {
            for (CrashPoint point : values()) {
                Files.deleteIfExists(directory.resolve(point.name()));
            }
        }

        /** Crashes if this is the first crash point that has not yet fired. */
        void maybeCrash(String directory) {
            Path markerDir = Path.of(directory);
            if (previous != null && !Files.exists(markerDir.resolve(previous.name()))) {
                return;
            }
            try {
                Files.createFile(markerDir.resolve(name()));
            } catch (FileAlreadyExistsException e) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            if (Files.exists(markerDir.resolve(THROW_MARKER))) {
                throw new IllegalStateException("injected failure at " + name());
            }
            Runtime.getRuntime().halt(137);
        }
    }

    @Override
    public Writer<T> createWriter(WriterInitContext context) throws IOException {
        return new Writer<>(sink.createWriter(context), directory);
    }

    @Override
    public Writer<T> restoreWriter(WriterInitContext context, Collection<WrittenStream> state) throws IOException {
        return new Writer<>(sink.restoreWriter(context, state), directory);
    }

    @Override
    public SimpleVersionedSerializer<WrittenStream> getWriterStateSerializer() {
        return sink.getWriterStateSerializer();
    }

    @Override
    public Committer<PreparedTransaction> createCommitter(CommitterInitContext context) {
        return new CrashInjectingCommitter((TransactionCommitter) sink.createCommitter(context), directory);
    }

    @Override
    public SimpleVersionedSerializer<PreparedTransaction> getCommittableSerializer() {
        return sink.getCommittableSerializer();
    }

    static final class Writer<T>
            implements CommittingSinkWriter<T, PreparedTransaction>, StatefulSinkWriter<T, WrittenStream> {
        private final HeadraceSinkWriter<T> writer;
        private final String directory;
        private int written;

        Writer(HeadraceSinkWriter<T> writer, String directory) {
            this.writer = writer;
            this.directory = directory;
        }

        @Override
        public void write(T element, Context context) throws IOException, InterruptedException {
            writer.write(element, context);
            if (++written >= 100) {
                CrashPoint.WRITING.maybeCrash(directory);
            }
        }

        @Override
        public void writeWatermark(Watermark watermark) {
            writer.writeWatermark(watermark);
        }

        @Override
        public void flush(boolean endOfInput) throws InterruptedException {
            writer.flush(endOfInput);
            if (written > 0) {
                CrashPoint.FLUSHED.maybeCrash(directory);
            }
        }

        @Override
        public Collection<PreparedTransaction> prepareCommit() throws IOException, InterruptedException {
            Collection<PreparedTransaction> prepared = writer.prepareCommit();
            if (!prepared.isEmpty()) {
                CrashPoint.PREPARED.maybeCrash(directory);
            }
            return prepared;
        }

        @Override
        public List<WrittenStream> snapshotState(long checkpoint) {
            return writer.snapshotState(checkpoint);
        }

        @Override
        public void close() {
            writer.close();
        }
    }

    private record CrashInjectingCommitter(TransactionCommitter committer, String directory)
            implements Committer<PreparedTransaction> {

        @Override
        public void commit(Collection<CommitRequest<PreparedTransaction>> requests)
                throws IOException, InterruptedException {
            if (!requests.isEmpty()) {
                CrashPoint.CHECKPOINT_COMPLETE.maybeCrash(directory);
            }
            committer.commit(requests);
            if (!requests.isEmpty()) {
                // The other subtask may not have committed yet.
                CrashPoint.HALF_COMMITTED.maybeCrash(directory);
            }
        }

        @Override
        public void close() {
            committer.close();
        }
    }
}
