/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.netty.buffer.ByteBuf;
import java.lang.reflect.Proxy;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests how much data sequential readers cause to be fetched from long-term storage. */
class ReadAheadTest {
    private static final String SEGMENT = "a/b/0";
    private static final int MIB = 1 << 20;
    private static final TierOptions SMALL_CHUNKS =
            new TierOptions(MIB, 20, 1 << 30, new TierLimits(MIB, 4 * MIB, 3 * MIB, 4, 2, 200, 1_000));

    @TempDir
    Path directory;

    private ChunkStorage storage;
    private byte[] content = new byte[0];
    private long fetchedBytes;

    @BeforeEach
    void openStorage() {
        ChunkStorage files = ChunkStorages.open(directory.toUri());
        storage = (ChunkStorage) Proxy.newProxyInstance(
                ChunkStorage.class.getClassLoader(), new Class<?>[] {ChunkStorage.class}, (self, method, arguments) -> {
                    if (method.getName().equals("read")) {
                        fetchedBytes += ((ByteBuf) arguments[2]).writableBytes();
                    }
                    return method.invoke(files, arguments);
                });
    }

    @AfterEach
    void closeStorage() {
        storage.close();
    }

    @Test
    void servesFullReadsFromMemoryAcrossChunks() {
        try (TieredPartition partition = flushed(24, 32)) {
            long maxAhead = 0;
            for (int offset = 0; offset + MIB <= content.length; offset += MIB) {
                assertThat(read(partition, offset, MIB))
                        .as("read at %d", offset)
                        .isEqualTo(MIB);
                long ahead = fetchedBytes - offset - MIB;
                assertThat(ahead).isGreaterThanOrEqualTo(Math.min(MIB, content.length - offset - MIB));
                maxAhead = Math.max(maxAhead, ahead);
            }
            assertThat(maxAhead).isBetween(6L * MIB, 8L * MIB);
            assertThat(fetchedBytes).isEqualTo(content.length);
        }
    }

    @Test
    void doesNotExtendWindowForShortRead() {
        try (TieredPartition partition = flushed(8, 32)) {
            assertThat(read(partition, 0, 1_000)).isEqualTo(1_000);
            assertThat(fetchedBytes).isLessThanOrEqualTo(2 * MIB);
        }
    }

    @Test
    void readersDoNotEvictEachOthersReadAhead() {
        try (TieredPartition partition = flushed(64, 12)) {
            int region = content.length / 4;
            int[] progress = new int[4];
            while (Arrays.stream(progress).allMatch(bytes -> bytes < region)) {
                for (int i = 0; i < progress.length; i++) {
                    progress[i] += read(partition, i * region + progress[i], MIB / 2);
                }
            }
            long maxUnreadBytes = progress.length * 2L * MIB;
            assertThat(fetchedBytes).isLessThanOrEqualTo(Arrays.stream(progress).sum() + maxUnreadBytes);
        }
    }

    /** Returns a partition whose data is only in chunks. */
    private TieredPartition flushed(int megabytes, long cacheMib) {
        TieredPartition partition = TieredPartition.inLockstep(storage, SMALL_CHUNKS, cacheMib * MIB);
        partition.open(SEGMENT);
        for (int i = 0; i < megabytes; i++) {
            partition.append(SEGMENT, 1_000_000);
        }
        partition.awaitFlushed();
        partition.runUntilIdle();
        partition.crash();
        partition.awaitFlushed();
        content = partition.expected(SEGMENT);
        fetchedBytes = 0;
        return partition;
    }

    /** Reads and verifies data, lets read-ahead complete, and returns the number of bytes read. */
    private int read(TieredPartition partition, int offset, int length) {
        byte[] data = Objects.requireNonNull(
                partition.execute(new SegmentCommand.Read(SEGMENT, offset, length, SegmentsTestRig.CONNECTION)).data);
        assertThat(Arrays.mismatch(data, 0, data.length, content, offset, offset + data.length))
                .isEqualTo(-1);
        partition.runUntilIdle();
        return data.length;
    }
}
