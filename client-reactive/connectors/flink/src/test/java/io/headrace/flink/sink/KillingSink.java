/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import io.headrace.flink.HeadraceSink;
import io.headrace.flink.Jobs;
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
 * A sink that halts the JVM once at each {@link Moment}, simulating {@code kill -9}.
 *
 * @param folder holds a marker file for each crash point that has fired
 */
record KillingSink<T>(HeadraceSink<T> sink, String folder)
        implements Sink<T>, SupportsWriterState<T, WrittenStream>, SupportsCommitter<PreparedTransaction> {

    /** If this marker file exists, the sink throws an exception instead of halting the JVM. */
    static final String BY_EXCEPTION = "by-exception";

    /** The crash points, in firing order. */
    enum Moment {
        WRITING(null),
        FLUSHED(WRITING),
        PREPARED(FLUSHED),
        CHECKPOINT_COMPLETE(PREPARED),
        HALF_COMMITTED(CHECKPOINT_COMPLETE);

        private final @Nullable Moment before;

        Moment(@Nullable Moment before) {
            this.before = before;
        }

        /** Waits until all crash points have fired. */
        static void awaitAll(Path folder) {
            Jobs.awaitLong(() -> Files.exists(folder.resolve(HALF_COMMITTED.name())));
        }

        /** Re-arms all crash points. */
        static void repeat(Path folder) throws IOException {
            for (Moment moment : values()) {
                Files.deleteIfExists(folder.resolve(moment.name()));
            }
        }

        /** Crashes if this is the first crash point that has not yet fired. */
        void passes(String folder) {
            Path of = Path.of(folder);
            if (before != null && !Files.exists(of.resolve(before.name()))) {
                return;
            }
            try {
                Files.createFile(of.resolve(name()));
            } catch (FileAlreadyExistsException e) {
                return;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            if (Files.exists(of.resolve(BY_EXCEPTION))) {
                throw new IllegalStateException("injected failure at " + name());
            }
            Runtime.getRuntime().halt(137);
        }
    }

    @Override
    public Writer<T> createWriter(WriterInitContext context) throws IOException {
        return new Writer<>(sink.createWriter(context), folder);
    }

    @Override
    public Writer<T> restoreWriter(WriterInitContext context, Collection<WrittenStream> state) throws IOException {
        return new Writer<>(sink.restoreWriter(context, state), folder);
    }

    @Override
    public SimpleVersionedSerializer<WrittenStream> getWriterStateSerializer() {
        return sink.getWriterStateSerializer();
    }

    @Override
    public Committer<PreparedTransaction> createCommitter(CommitterInitContext context) {
        return new KillingCommitter((TransactionCommitter) sink.createCommitter(context), folder);
    }

    @Override
    public SimpleVersionedSerializer<PreparedTransaction> getCommittableSerializer() {
        return sink.getCommittableSerializer();
    }

    static final class Writer<T>
            implements CommittingSinkWriter<T, PreparedTransaction>, StatefulSinkWriter<T, WrittenStream> {
        private final EventsWriter<T> writer;
        private final String folder;
        private int written;

        Writer(EventsWriter<T> writer, String folder) {
            this.writer = writer;
            this.folder = folder;
        }

        @Override
        public void write(T element, Context context) throws IOException, InterruptedException {
            writer.write(element, context);
            if (++written >= 100) {
                Moment.WRITING.passes(folder);
            }
        }

        @Override
        public void writeWatermark(Watermark watermark) {
            writer.writeWatermark(watermark);
        }

        @Override
        public void flush(boolean isEnd) throws InterruptedException {
            writer.flush(isEnd);
            if (written > 0) {
                Moment.FLUSHED.passes(folder);
            }
        }

        @Override
        public Collection<PreparedTransaction> prepareCommit() throws IOException, InterruptedException {
            Collection<PreparedTransaction> prepared = writer.prepareCommit();
            if (!prepared.isEmpty()) {
                Moment.PREPARED.passes(folder);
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

    private record KillingCommitter(TransactionCommitter committer, String folder)
            implements Committer<PreparedTransaction> {

        @Override
        public void commit(Collection<CommitRequest<PreparedTransaction>> requests)
                throws IOException, InterruptedException {
            if (!requests.isEmpty()) {
                Moment.CHECKPOINT_COMPLETE.passes(folder);
            }
            committer.commit(requests);
            if (!requests.isEmpty()) {
                // The other subtask may not have committed yet.
                Moment.HALF_COMMITTED.passes(folder);
            }
        }

        @Override
        public void close() {
            committer.close();
        }
    }
}
