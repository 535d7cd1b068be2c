/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assumptions.assumeThat;

import io.headrace.tiering.StorageException.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** {@link ChunkStorage} contract tests for creating and writing chunks. */
abstract class ChunkWritingContract extends ChunkStorageFixture {
    @Test
    void returnsStableIdentity() {
        TestChunkClient chunks = newClient();
        String identity = chunks.identity();
        assertThat(UUID.fromString(identity)).hasToString(identity);
        assertThat(chunks.identity()).isEqualTo(identity);
        assertThat(newClient().identity()).isEqualTo(identity);
        assertThat(chunks.list("", 1_000)).extracting(ChunkInfo::chunk).doesNotContain(".headrace-chunks");
    }

    @Test
    void readsDataAfterPut() {
        TestChunkClient chunks = newClient();
        byte[] bytes = SeededBytes.of(1, 100_000);
        chunks.put(name("a"), bytes);

        assertThat(chunks.length(name("a"))).isEqualTo(bytes.length);
        assertThat(chunks.exists(name("a"))).isTrue();
        assertThat(chunks.read(name("a"), 0, bytes.length)).isEqualTo(bytes);
        assertThat(chunks.read(name("a"), 77_777, 22_223)).isEqualTo(SeededBytes.of(1, 77_777, 22_223));
        assertThat(chunks.read(name("a"), 99_999, 1)).isEqualTo(SeededBytes.of(1, 99_999, 1));
        assertThat(newClient().read(name("a"), 5, 5)).isEqualTo(SeededBytes.of(1, 5, 5));
        assertThat(chunks.seal(name("a"))).isEqualTo(bytes.length);
    }

    @Test
    void createsEmptyChunk() {
        TestChunkClient chunks = newClient();
        chunks.put(name("put"), new byte[0]);
        assertThat(chunks.create(name("created")).seal()).isZero();

        for (String chunk : List.of(name("put"), name("created"))) {
            assertThat(chunks.exists(chunk)).isTrue();
            assertThat(chunks.length(chunk)).isZero();
            assertFails(Kind.INVALID_OFFSET, () -> chunks.read(chunk, 0, 1));
        }
    }

    @Test
    void neverOverwritesChunk() {
        TestChunkClient chunks = newClient();
        chunks.put(name("a"), SeededBytes.of(1, 10));

        assertFails(Kind.ALREADY_EXISTS, () -> chunks.put(name("a"), SeededBytes.of(2, 20)));
        assertFails(Kind.ALREADY_EXISTS, () -> chunks.create(name("a")));
        assertFails(Kind.ALREADY_EXISTS, () -> newClient().put(name("a"), new byte[0]));
        assertThat(chunks.read(name("a"), 0, 10)).isEqualTo(SeededBytes.of(1, 10));
    }

    @Test
    void readsAppendedData() {
        TestChunkClient chunks = newClient();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        int block = writeSize(chunks);
        assertThat(writer.length()).isZero();
        assertThat(writer.write(0, SeededBytes.of(1, 0, block))).isEqualTo(block);
        assertThat(writer.write(block, SeededBytes.of(1, block, block))).isEqualTo(2L * block);
        assertThat(writer.write(2L * block, SeededBytes.of(1, 2L * block, 1))).isEqualTo(2L * block + 1);
        assertThat(writer.length()).isEqualTo(2L * block + 1);
        assertThat(writer.seal()).isEqualTo(2L * block + 1);

        assertThat(chunks.length(name("a"))).isEqualTo(2L * block + 1);
        assertThat(chunks.read(name("a"), 0, 2 * block + 1)).isEqualTo(SeededBytes.of(1, 2 * block + 1));
        assertThat(newClient().seal(name("a"))).isEqualTo(2L * block + 1);
    }

    @Test
    void readsAcknowledgedDataImmediately() {
        TestChunkClient chunks = newClient();
        assumeThat(chunks.storage().traits().readableBeforeSeal()).isTrue();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        assertThat(newClient().length(name("a"))).isZero();
        long length = 0;
        for (int i = 0; i < 20; i++) {
            length = writer.write(length, SeededBytes.of(1, length, 100_000));
            TestChunkClient other = newClient();
            assertThat(other.length(name("a"))).isEqualTo(length);
            assertThat(other.read(name("a"), length - 150, 150)).isEqualTo(SeededBytes.of(1, length - 150, 150));
            assertFails(Kind.INVALID_OFFSET, () -> other.read(name("a"), writer.length(), 1));
        }
        writer.close();
        assertThat(chunks.length(name("a"))).isEqualTo(length);
        assertFails(Kind.ALREADY_EXISTS, () -> chunks.create(name("a")));
    }

    @Test
    void hidesOpenChunkUnlessReadableBeforeSeal() {
        TestChunkClient chunks = newClient();
        assumeThat(chunks.storage().traits().readableBeforeSeal()).isFalse();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        writer.write(0, SeededBytes.of(1, writeSize(chunks)));
        assertThat(chunks.exists(name("a"))).isFalse();
        assertThat(chunks.list(directory + "/", 10)).isEmpty();
        writer.close();
        assertThat(chunks.exists(name("a"))).isFalse();
    }

    @Test
    void rejectsWriteAtWrongOffset() {
        TestChunkClient chunks = newClient();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        int block = writeSize(chunks);
        assertFails(Kind.INVALID_OFFSET, () -> writer.write(1, SeededBytes.of(1, block)));
        assertFails(Kind.BAD_REQUEST, () -> writer.write(0, new byte[0]));
        writer.write(0, SeededBytes.of(1, block));
        assertFails(Kind.INVALID_OFFSET, () -> writer.write(0, SeededBytes.of(2, block)));
        assertFails(Kind.INVALID_OFFSET, () -> writer.write(block + 1L, SeededBytes.of(2, block)));
        writer.write(block, SeededBytes.of(1, block, block));
        writer.seal();
        assertThat(chunks.read(name("a"), 0, 2 * block)).isEqualTo(SeededBytes.of(1, 2 * block));
    }

    @Test
    void rejectsCallsOnBusySealedOrClosedWriter() {
        TestChunkClient chunks = newClient();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        int block = writeSize(chunks);
        CompletableFuture<Long> first = writer.writeAsync(0, SeededBytes.of(1, block));
        CompletableFuture<Long> second = writer.writeAsync(block, SeededBytes.of(1, block));
        assertThat(TestChunkClient.await(first)).isEqualTo(block);
        // The second call races with the completion of the first.
        assertThat(StorageOutcome.of(second)).isIn(Kind.BAD_REQUEST, null);
        writer.seal();
        assertFails(Kind.BAD_REQUEST, () -> writer.write(writer.length(), SeededBytes.of(1, block)));
        assertFails(Kind.BAD_REQUEST, writer::seal);
        writer.close();

        TestChunkClient.Writer closed = chunks.create(name("b"));
        closed.close();
        assertFails(Kind.BAD_REQUEST, () -> closed.write(0, SeededBytes.of(1, block)));
    }

    @Test
    void allowsExactlyOneConcurrentCreate() {
        List<TestChunkClient> clients = List.of(newClient(), newClient());
        int length = 1_000;
        List<CompletableFuture<ChunkWriter>> creating = IntStream.range(0, 8)
                .mapToObj(i -> clients.get(i % 2)
                        .<ChunkWriter>call(
                                callback -> clients.get(i % 2).storage().create(name("raced"), loop, callback)))
                .toList();
        List<CompletableFuture<Long>> sealing = new ArrayList<>();
        for (int i = 0; i < creating.size(); i++) {
            byte[] bytes = SeededBytes.of(i, length);
            CompletableFuture<Long> sealed = new CompletableFuture<>();
            sealing.add(sealed);
            var unused =
                    creating.get(i).whenComplete((writer, failure) -> writeAndSeal(writer, failure, bytes, sealed));
        }
        assertThatOneSucceeded(sealing, clients.get(1), "raced", length);
    }

    private static void writeAndSeal(
            ChunkWriter writer, Throwable failure, byte[] bytes, CompletableFuture<Long> sealed) {
        if (failure != null) {
            sealed.completeExceptionally(failure);
            return;
        }
        Callback<Long> seal = Callback.of(sealed::complete, sealed::completeExceptionally);
        writer.write(
                0,
                TestChunkClient.buffer(bytes),
                Callback.of(length -> writer.seal(seal), sealed::completeExceptionally));
    }

    @Test
    void allowsExactlyOneConcurrentPut() {
        List<TestChunkClient> clients = List.of(newClient(), newClient());
        List<CompletableFuture<Done>> putting = IntStream.range(0, 16)
                .mapToObj(i -> clients.get(i % 2).putAsync(name("raced"), SeededBytes.of(i, 10_000)))
                .toList();
        assertThatOneSucceeded(putting, clients.get(0), "raced", 10_000);
    }

    private <T> void assertThatOneSucceeded(
            List<CompletableFuture<T>> results, TestChunkClient chunks, String chunk, int length) {
        List<Kind> outcomes = new ArrayList<>();
        results.forEach(result -> outcomes.add(StorageOutcome.of(result)));
        int winner = outcomes.indexOf(null);
        assertThat(winner).isNotNegative();
        assertThat(outcomes).containsOnlyOnce((Kind) null);
        assertThat(outcomes.stream().filter(Objects::nonNull)).containsOnly(Kind.ALREADY_EXISTS);
        assertThat(chunks.read(name(chunk), 0, length)).isEqualTo(SeededBytes.of(winner, length));
    }
}
