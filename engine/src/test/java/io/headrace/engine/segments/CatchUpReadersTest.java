/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.TierBudgets;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests many catch-up readers with a small block cache. */
class CatchUpReadersTest {
    private static final String SEGMENT = "a/b/0";
    private static final int READERS = 1_000;
    private static final int REGION_BYTES = 32_000;
    private static final int READ_BYTES = 8_000;

    /** Allowance for one in-flight reply and the segment's final flush. */
    private static final long OVERHEAD_BYTES = 1 << 20;

    @TempDir
    Path directory;

    /** Reads one region sequentially. */
    private static final class Reader {
        private final TieredPartition partition;
        private final byte[] content;
        private final int end;
        private int offset;
        private SegmentsTestRig.ReplyCaptor result;

        Reader(TieredPartition partition, byte[] content, int region) {
            this.partition = partition;
            this.content = content;
            this.offset = region * REGION_BYTES;
            this.end = offset + REGION_BYTES;
            this.result = submitRead();
        }

        private SegmentsTestRig.ReplyCaptor submitRead() {
            return partition.submit(new SegmentCommand.Read(
                    SEGMENT, offset, Math.min(READ_BYTES, end - offset), SegmentsTestRig.CONNECTION));
        }

        /** Verifies a completed read and starts the next. Returns true at the end of the region. */
        boolean advance() {
            if (offset < end && !result.isPending()) {
                byte[] data = result.data;
                if (data == null || !Arrays.equals(data, Arrays.copyOfRange(content, offset, offset + data.length))) {
                    throw new AssertionError("data mismatch at offset " + offset);
                }
                offset += data.length;
                result = offset < end ? submitRead() : result;
            }
            return offset == end;
        }
    }

    @Test
    void staysWithinBlockBudgetWithManyReaders() {
        try (ChunkStorage storage = ChunkStorages.open(directory.toUri());
                TieredPartition partition = new TieredPartition(storage)) {
            partition.open(SEGMENT);
            for (int i = 0; i < READERS * REGION_BYTES / 1_000_000; i++) {
                partition.append(SEGMENT, 1_000_000);
            }
            partition.awaitFlushed();
            partition.crash();
            byte[] content = partition.expected(SEGMENT);
            List<Reader> readers = new ArrayList<>();
            for (int i = 0; i < READERS; i++) {
                readers.add(new Reader(partition, content, i));
            }
            long[] peakBytes = {0};
            partition.runUntil("all readers have finished", () -> {
                peakBytes[0] = Math.max(peakBytes[0], partition.memoryBytes());
                boolean finished = true;
                for (Reader reader : readers) {
                    finished &= reader.advance();
                }
                return finished;
            });
            assertThat(peakBytes[0]).isBetween(1L, TieredPartition.BLOCK_CACHE_BYTES + OVERHEAD_BYTES);
        }
    }

    @Test
    void doesNotReuseBlocksReferencedByReply() {
        TierOptions large = new TierOptions(4 << 20, 20, 1 << 30, TierLimits.DEFAULT);
        try (ChunkStorage storage = ChunkStorages.open(directory.toUri());
                TieredPartition partition = new TieredPartition(storage, large, TierBudgets.ofBlockCache(0))) {
            partition.open(SEGMENT);
            for (int i = 0; i < 16; i++) {
                partition.append(SEGMENT, 1_000_000);
            }
            partition.awaitFlushed();
            partition.crash();
            for (int i = 0; i < 20; i++) {
                partition.assertContents(SEGMENT, 0);
            }
        }
    }
}
