/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.log.Callback;
import io.headrace.engine.log.Checkpoint;
import io.headrace.engine.log.Done;
import io.headrace.engine.log.LogException;
import io.headrace.engine.log.PartitionCheckpoints;
import io.headrace.engine.log.PartitionLog;
import io.headrace.engine.state.Layer;
import io.headrace.engine.state.LayeredState;
import io.headrace.engine.state.StateBase;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class CheckpointerTest {
    private static final int SNAPSHOT_BYTES = 1 << 20;

    private final Storage storage = new Storage();
    private final List<Throwable> fatalErrors = new ArrayList<>();
    private final List<Boolean> drained = new ArrayList<>();
    private boolean outOfMemory;
    private long millis;
    private boolean hasLayoutChanged;

    private final Checkpointer checkpointer = new Checkpointer(
            "p0",
            new Machine(),
            storage,
            storage,
            () -> millis,
            PartitionOptions.DEFAULT,
            new PartitionRecovery.Result(null, 0, false),
            new Loop() {
                @Override
                public void execute(Runnable task) {
                    task.run();
                }

                @Override
                public boolean inLoop() {
                    return true;
                }
            },
            this::sealOpenFrame,
            fatalErrors::add);

    private long sealOpenFrame() {
        if (outOfMemory) {
            throw new OutOfMemoryError("injected failure");
        }
        return storage.nextFrame - 1;
    }

    @Test
    void failsPartitionOnErrorBeforeSnapshot() {
        outOfMemory = true;
        writeAndPause(150, 200);
        assertThat(fatalErrors).isNotEmpty().hasOnlyElementsOfType(OutOfMemoryError.class);
    }

    @Test
    void skipsIdleCheckpointWhenSnapshotExceedsFreedSpace() {
        for (int pause = 0; pause < 10; pause++) {
            writeAndPause(150, 200);
        }
        assertThat(storage.saves).isEqualTo(1);
        for (int pause = 0; pause < 90; pause++) {
            writeAndPause(150, 200);
        }
        assertThat(storage.saves).isBetween(3, 10);
        assertThat((storage.nextFrame - storage.firstFrame) * 200).isLessThan(2 * SNAPSHOT_BYTES);
    }

    @Test
    void checkpointsSoonAfterLayoutChange() {
        for (boolean changes : List.of(false, true)) {
            hasLayoutChanged = changes;
            write(1, 200);
            checkpointer.tick();
            millis += 5_000;
            checkpointer.tick();

            assertThat(storage.saves).isEqualTo(changes ? 1 : 0);
        }
    }

    @Test
    void checkpointsWritesReceivedDuringDrain() {
        storage.duringSave = () -> write(10, 1 << 20);
        checkpointer.drain(true, drained::add);
        assertThat(drained).containsExactly(true);
        assertThat(storage.saves).isEqualTo(2);
        checkpointer.prepareClose(() -> drained.add(true));
        assertThat(drained).hasSize(2);
        assertThat(storage.saves)
                .as("no further checkpoint after serving has stopped")
                .isEqualTo(2);
    }

    @Test
    void drainsSuccessfullyAfterStorageRecovers() {
        storage.failure = LogException.Kind.UNAVAILABLE;
        checkpointer.drain(true, drained::add);
        assertThat(drained).containsExactly(false);
        assertThat(storage.saves).isEqualTo(1);
        assertThat(checkpointer.failureMessage()).isEqualTo("injected failure");
        storage.failure = null;
        checkpointer.drain(true, drained::add);
        assertThat(drained).containsExactly(false, true);
        assertThat(checkpointer.failureMessage()).isEmpty();
    }

    @Test
    void drainsWithoutCheckpointOnLocalDiskFailure() {
        storage.failure = LogException.Kind.LOCAL;
        checkpointer.drain(true, drained::add);
        assertThat(drained).containsExactly(true);
        storage.failure = LogException.Kind.UNAVAILABLE;
        checkpointer.drain(true, drained::add);
        assertThat(drained).containsExactly(true, false);
    }

    @Test
    void drainsWithoutCheckpointWhenBaseRejectsWrites() {
        storage.rejectRowWrites = true;
        checkpointer.drain(true, drained::add);
        assertThat(drained).containsExactly(true);
        assertThat(storage.saves).isZero();
    }

    @Test
    void skipsShutdownCheckpointWithoutChanges() {
        checkpointer.drain(true, drained::add);
        checkpointer.drain(false, drained::add);
        assertThat(drained).containsExactly(true, false);
        assertThat(storage.saves).isEqualTo(1);
    }

    @Test
    void checkpointsEpochMarkersOnlyToBoundTheLog() {
        checkpointer.drain(true, drained::add);
        for (int round = 1; round <= 30; round++) {
            write(100, 50, false);
            millis += PartitionOptions.DEFAULT.checkpointMillis();
            writeAndPause(0, 0);
            checkpointer.drain(false, drained::add);

            assertThat(storage.saves).isEqualTo(1 + round / 6);
            assertThat(storage.nextFrame - storage.firstFrame).isLessThanOrEqualTo(1_200);
        }
    }

    @Test
    void checkpointsSingleFrameOnShutdown() {
        write(1, 10);
        checkpointer.drain(false, drained::add);
        assertThat(storage.saves).isEqualTo(1);
    }

    /** Logs frames, then idles for a few seconds. */
    private void writeAndPause(int frames, int frameBytes) {
        write(frames, frameBytes);
        for (int i = 0; i < 50; i++) {
            checkpointer.tick();
        }
    }

    private void write(int frames, int frameBytes) {
        write(frames, frameBytes, true);
    }

    private void write(int frames, int frameBytes, boolean hasChanges) {
        for (int i = 0; i < frames; i++) {
            checkpointer.onFrameLogged(frameBytes, hasChanges);
            storage.nextFrame++;
            checkpointer.onCommitted(storage.nextFrame - 1);
        }
    }

    /** A state machine that references no log frames. */
    private final class Machine implements StateMachine<String, String> {
        private final LayeredState rows = new LayeredState();

        @Override
        public LayeredState rows() {
            return rows;
        }

        @Override
        public void snapshot(ByteBuf out) {
            out.writeZero(SNAPSHOT_BYTES);
        }

        @Override
        public boolean pollLayoutChange() {
            return hasLayoutChanged;
        }

        @Override
        public long oldestFrame() {
            return Long.MAX_VALUE;
        }

        @Override
        public void execute(String command, ReplyTo<? super String> replyTo, Turn<String, String> turn) {}

        @Override
        public void apply(int type, ByteBuf body, long frame, int offset) {}

        @Override
        public void restore(ByteBuf in) {}

        @Override
        public void recovered(Turn<String, String> turn) {}

        @Override
        public void tick(Turn<String, String> turn) {}

        @Override
        public void lost(String reason) {}
    }

    /** A stub log and checkpoint store that completes all operations synchronously. */
    private static final class Storage implements PartitionLog, PartitionCheckpoints {
        private long firstFrame = 1;
        private long nextFrame = 1;
        private int saves;

        /** The failure to inject into saves, or null for none. */
        private LogException.@Nullable Kind failure;

        private boolean rejectRowWrites;

        /** Runs during each checkpoint save. */
        private Runnable duringSave = () -> {};

        @Override
        public void save(long frame, ByteBuf snapshot, Callback<Checkpoint> saved) {
            snapshot.release();
            saves++;
            duringSave.run();
            if (failure != null) {
                saved.failed(new LogException(failure, "injected failure"));
            } else {
                saved.done(new Checkpoint("checkpoint-" + saves, frame));
            }
        }

        @Override
        public void publish(List<Checkpoint> checkpoints, Callback<Done> published) {
            published.done(Done.DONE);
        }

        @Override
        public void truncate(long frame, Callback<Done> truncated) {
            firstFrame = frame;
            truncated.done(Done.DONE);
        }

        @Override
        public long epoch() {
            return 1;
        }

        @Override
        public long firstFrame() {
            return firstFrame;
        }

        @Override
        public long nextFrame() {
            return nextFrame;
        }

        @Override
        public List<Checkpoint> checkpoints() {
            return List.of();
        }

        @Override
        public void append(long frame, ByteBuf bytes, Callback<Done> appended) {
            bytes.release();
        }

        @Override
        public void read(long frame, int maxBytes, Callback<List<ByteBuf>> read) {
            read.done(List.of());
        }

        @Override
        public void restore(@Nullable Checkpoint checkpoint, Callback<ByteBuf> restored) {
            restored.done(Unpooled.EMPTY_BUFFER);
        }

        @Override
        public StateBase base() {
            return StateBase.EMPTY;
        }

        @Override
        public void write(Layer layer, Callback<Done> written) {
            if (rejectRowWrites) {
                written.failed(new LogException(LogException.Kind.CORRUPT, "injected failure"));
            } else {
                written.done(Done.DONE);
            }
        }

        @Override
        public void published(List<Checkpoint> kept, List<Checkpoint> dropped) {}

        @Override
        public void close() {}
    }
}
