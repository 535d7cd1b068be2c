/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.ChunkName;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.ChunkWriter;
import io.headrace.tiering.LogRanges;
import io.headrace.tiering.StorageException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests reads of chunks with references, both intact and damaged. */
class ReferenceReadTest extends RetainedStorageFixture {
    private static final int BLOCK_BYTES = 256 << 10;
    private static final int MIXED_BYTES = 60;

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void readsAnyRangeIntoAnyBuffer(boolean isSealed) throws IOException {
        Random random = new Random(isSealed ? 1 : 2);
        ChunkWriter writer = write(create(A), 2 * BLOCK_BYTES + 1);
        // More ranges than one system call accepts.
        write(writer, random.ints(1_100, 1, 20).toArray());
        while (writer.length() < 5 * BLOCK_BYTES) {
            LogRanges origin = new LogRanges("log");
            for (int range = 0; range < 8; range++) {
                log(writer, random.nextInt(3) * random.nextInt(4_000), 1 + random.nextInt(30_000), origin);
                if (random.nextInt(10) == 0) {
                    journal.roll();
                }
            }
            flush(writer, (int) origin.bytes(), origin);
            copy(writer, 1 + random.nextInt(50_000));
        }
        if (isSealed) {
            seal(writer);
        }

        readRandomly(random, (int) writer.length());
        restart();
        readRandomly(random, (int) writer.length());
        compact();
        readRandomly(random, (int) writer.length());
    }

    private void readRandomly(Random random, int size) {
        for (int i = 0; i < 60; i++) {
            int offset = random.nextBoolean()
                    ? random.nextInt(size)
                    : Math.max(0, random.nextInt(5) * BLOCK_BYTES + random.nextInt(3) - 1);
            int length = 1 + random.nextInt(Math.min(size - offset, 1 << random.nextInt(21)));
            int capacity = length + 5;
            ByteBuf into = switch (i % 3) {
                case 0 -> PooledByteBufAllocator.DEFAULT.heapBuffer(capacity, capacity);
                case 1 -> PooledByteBufAllocator.DEFAULT.directBuffer(capacity, capacity);
                default ->
                    Unpooled.wrappedBuffer(
                            Unpooled.wrappedBuffer(new byte[capacity - capacity / 2]),
                            Unpooled.directBuffer(capacity / 2).writeZero(capacity / 2));
            };
            assertReads(opened.storage(), A, offset, into.setIndex(5, 5));
        }
        assertReads(A, 0, size);
    }

    /** One of these reads expects a single bytes record of exactly the block's stored size. */
    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void readsBlockWhoseStoredSizeEqualsThatOfOneBytesRecord(boolean startsWithCopy) throws IOException {
        ChunkWriter writer = create(A);
        if (startsWithCopy) {
            copy(writer, 10);
        }
        write(writer, 40, 60);

        for (int length = 1; length <= writer.length(); length++) {
            assertReads(A, 0, length);
        }
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    @Tag("long")
    void detectsAnyDamageToChunk(boolean isSealed) throws IOException {
        ChunkWriter writer = writeMixedChunk();
        int recordBytes = (int) Files.size(root.resolve(A));
        if (isSealed) {
            seal(writer);
        }

        // The contents record is redundant.
        assertThat(countDetectedDamage(root.resolve(A))).isEqualTo(2 * recordBytes);
    }

    @Test
    void detectsAnyDamageToRetainedFile() throws IOException {
        seal(writeMixedChunk());

        assertThat(countDetectedDamage(list("files").get(0))).isEqualTo(2 * 50);
    }

    @Test
    void detectsAnyDamageToDataFile() throws IOException {
        seal(writeMixedChunk());
        compact();

        assertThat(countDetectedDamage(new RetainedDirectory(root).dataFile(ChunkName.of(A))))
                .isEqualTo(50 + MIXED_BYTES);
    }

    /** Writes 50 bytes by reference, around 10 copied ones. */
    private ChunkWriter writeMixedChunk() throws IOException {
        ChunkWriter writer = write(create(A), 10, 20);
        copy(writer, 10);
        return write(writer, 20);
    }

    /** Flips each byte and truncates to each length, and returns how many of these made the chunk unreadable. */
    private int countDetectedDamage(Path file) throws IOException {
        byte[] intact = Files.readAllBytes(file);
        int detected = 0;
        for (int position = 0; position < intact.length; position++) {
            for (byte[] damaged : List.of(flip(intact, position), Arrays.copyOf(intact, position))) {
                replace(file, damaged);
                boolean isReadable = readsOrNames(file, opened.storage(), 0);
                try (ChunkStorage uncached = ChunkStorages.open(root.toUri())) {
                    readsOrNames(file, uncached, position % MIXED_BYTES);
                    assertThat(readsOrNames(file, uncached, 0)).isEqualTo(isReadable);
                }
                detected += isReadable ? 0 : 1;
                replace(file, intact);
                assertReads(A, 0, MIXED_BYTES);
            }
        }
        Files.delete(file);
        assertThat(readsOrNames(file, opened.storage(), 0)).isFalse();
        return detected;
    }

    private boolean readsOrNames(Path file, ChunkStorage storage, int offset) {
        try {
            assertReads(storage, A, offset, Unpooled.buffer(MIXED_BYTES - offset));
            return true;
        } catch (StorageException e) {
            assertThat(e.isDamage()).as(e.toString()).isTrue();
            assertThat(e).hasMessageContainingAll(A, root.relativize(file).toString());
            return false;
        }
    }
}
