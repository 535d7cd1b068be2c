/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class DiskPacerTest {
    private static final int SLICE = DiskPacer.SLICE_BYTES;

    @TempDir
    Path directory;

    private final List<Long> rests = new ArrayList<>();

    /** Starts close to the overflow, which {@link System#nanoTime} permits. */
    private long now = Long.MAX_VALUE - 1_500;

    private DiskPacer.Mode mode = DiskPacer.Mode.YIELDING;
    private final DiskPacer pacer = new DiskPacer(() -> mode, () -> now, nanos -> {
        rests.add(nanos);
        now += nanos;
    });

    private void step(int bytes, long nanos) throws IOException {
        pacer.run(bytes, () -> now += nanos);
    }

    @Test
    void restsBeforeNextStepInProportionToDurationAndSize() throws IOException {
        step(SLICE, 1_000);
        assertThat(rests).isEmpty();
        step(SLICE / 4, 1_000);
        step(SLICE, 1_000);

        assertThat(rests).containsExactly(1_000L, 250L);
    }

    @Test
    void countsIdleTimeAsRest() throws IOException {
        step(SLICE, 1_000);
        now += 600;
        step(SLICE, 1_000);
        now += 5_000;
        step(SLICE, 1_000);
        step(SLICE, 1_000);

        assertThat(rests).containsExactly(400L, 1_000L);
    }

    @Test
    void limitsRestAfterStall() throws IOException {
        step(SLICE, TimeUnit.MINUTES.toNanos(1));
        step(SLICE, 1);

        assertThat(rests).containsExactly(TimeUnit.MILLISECONDS.toNanos(100));
    }

    @Test
    void doesNotRestWhileJournalIsIdle() throws IOException {
        mode = DiskPacer.Mode.CONTINUOUS;
        step(SLICE, 1_000);
        step(SLICE, 1_000);

        assertThat(rests).isEmpty();
    }

    @Test
    void delaysNeitherSmallNorUrgentSteps() throws IOException {
        step(SLICE, 1_000);
        step(SLICE / 16, 1);
        mode = DiskPacer.Mode.UNLIMITED;
        step(SLICE, 1);

        assertThat(rests).isEmpty();
    }

    @Test
    void releasesWindowAfterFailureAndInterruption() throws IOException {
        assertThatThrownBy(() -> pacer.run(SLICE, () -> {
                    throw new IOException("broken");
                }))
                .hasMessage("broken");
        assertThatThrownBy(() -> {
                    Thread.currentThread().interrupt();
                    step(SLICE, 1);
                })
                .isInstanceOf(InterruptedIOException.class);
        assertThat(Thread.interrupted()).isTrue();

        step(SLICE, 1);
    }

    @Test
    void holdsBackStepWhileWindowIsFull() throws Exception {
        FutureTask<Done> second = new FutureTask<>(() -> {
            step(SLICE / 2, 0);
            return Done.DONE;
        });
        Thread thread = new Thread(second);
        pacer.run(SLICE, () -> {
            thread.start();
            while (thread.isAlive() && thread.getState() != Thread.State.WAITING) {
                Thread.onSpinWait();
            }
            assertThat(second.isDone()).isFalse();
        });

        assertThat(second.get()).isEqualTo(Done.DONE);
    }

    @Test
    void writesInSlicesWithoutChangingIndexes() throws IOException {
        Path file = Files.createFile(directory.resolve("file"));
        Set<Long> sizes = new TreeSet<>();
        byte[] data = SeededBytes.of(1, 5 * SLICE / 2);
        ByteBuf buffer = Unpooled.wrappedBuffer(new byte[10], data).skipBytes(7);
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.WRITE)) {
            observing(file, sizes).write(channel, 2, buffer, true);
        }

        assertThat(sizes).containsExactly(0L, 2L + SLICE, 2L + 2 * SLICE, 5L + data.length);
        assertThat(Arrays.mismatch(Files.readAllBytes(file), SeededBytes.concat(new byte[5], data)))
                .isEqualTo(-1);
        assertThat(buffer.readerIndex()).isEqualTo(7);
    }

    @Test
    void truncatesInStepsOnlyWhenDeletingLastLink() throws IOException {
        Path file = directory.resolve("file");
        long size = 2L * DiskPacer.DELETION_STEP_BYTES + 1;
        try (FileChannel channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.WRITE)) {
            channel.write(ByteBuffer.allocate(1), size - 1);
        }
        Set<Long> sizes = new TreeSet<>();

        pacer.delete(Files.createLink(directory.resolve("link"), file));
        assertThat(file).hasSize(size);
        observing(file, sizes).delete(file);

        assertThat(sizes).containsExactly(0L, 1L, size - DiskPacer.DELETION_STEP_BYTES, size);
        assertThat(directory).isEmptyDirectory();
    }

    /** Returns a pacer that records the size of a file between steps. */
    private static DiskPacer observing(Path file, Set<Long> sizes) {
        return new DiskPacer(() -> {
            sizes.add(file.toFile().length());
            return DiskPacer.Mode.CONTINUOUS;
        });
    }
}
