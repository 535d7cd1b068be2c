/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.FaultyChunkStorage.Fault;
import io.headrace.tiering.StorageException.Kind;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class FaultyChunkStorageTest {
    @TempDir
    Path directory;

    private final TestLoop loop = new TestLoop();
    private ChunkStorage delegate;

    @BeforeEach
    void open() {
        delegate = ChunkStorages.open(directory.toUri(), TestChunkClient.LONG_TIMEOUT_OPTIONS);
    }

    @AfterEach
    void close() {
        delegate.close();
        loop.close();
    }

    private TestChunkClient faulty(int interval, Fault fault) {
        return new TestChunkClient(new FaultyChunkStorage(delegate, interval, fault), loop);
    }

    @Test
    void failsEveryNthCallWithoutExecutingIt() {
        TestChunkClient chunks = faulty(3, Fault.NOT_EXECUTED);
        List<@Nullable Kind> outcomes = new ArrayList<>();
        for (int i = 0; i < 7; i++) {
            outcomes.add(StorageOutcome.of(chunks.putAsync("chunk-" + i, SeededBytes.of(i, 10))));
        }
        assertThat(outcomes).containsExactly(null, null, Kind.UNAVAILABLE, null, null, Kind.UNAVAILABLE, null);
        assertThat(((FaultyChunkStorage) chunks.storage()).failures()).isEqualTo(2);
        assertThat(new TestChunkClient(delegate, loop).list("", 10))
                .extracting(ChunkInfo::chunk)
                .containsExactly("chunk-0", "chunk-1", "chunk-3", "chunk-4", "chunk-6");
    }

    @Test
    void executesCallWhenResponseIsLost() {
        TestChunkClient chunks = faulty(1, Fault.RESPONSE_LOST);
        assertThat(StorageOutcome.of(chunks.putAsync("a", SeededBytes.of(1, 10))))
                .isEqualTo(Kind.UNAVAILABLE);
        assertThat(StorageOutcome.of(chunks.readAsync("a", 0, 10))).isEqualTo(Kind.UNAVAILABLE);
        assertThat(StorageOutcome.of(() -> chunks.create("b"))).isEqualTo(Kind.UNAVAILABLE);
        assertThat(StorageOutcome.of(() -> chunks.delete("none"))).isEqualTo(Kind.UNAVAILABLE);
        TestChunkClient direct = new TestChunkClient(delegate, loop);
        assertThat(direct.read("a", 0, 10)).isEqualTo(SeededBytes.of(1, 10));
        assertThat(direct.length("b")).isZero();
    }

    @Test
    void terminatesWriterAfterFirstFailure() {
        TestChunkClient chunks = faulty(3, Fault.FULL);
        TestChunkClient.Writer writer = chunks.create("a");
        writer.write(0, SeededBytes.of(1, 10));
        assertThat(StorageOutcome.of(writer.writeAsync(10, SeededBytes.of(1, 10))))
                .isEqualTo(Kind.FULL);
        assertThat(StorageOutcome.of(writer.writeAsync(10, SeededBytes.of(1, 10))))
                .isEqualTo(Kind.FULL);
        assertThat(StorageOutcome.of(writer::seal)).isEqualTo(Kind.FULL);
        assertThat(chunks.length("a")).isEqualTo(10);
    }
}
