/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.FlushProgress;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests flushes in a partition whose 8 MiB cache is too small for the regular flush triggers. */
class EarlyFlushTest {
    private static final int BLOCK = 256 << 10;
    private static final TierOptions OPTIONS = new TierOptions(4 << 20, 5_000, 1 << 30, TierLimits.DEFAULT);

    private ChunkStorage storage;
    private TieredPartition partition;

    @BeforeEach
    void start(@TempDir Path directory) {
        storage = ChunkStorages.open(directory.toUri());
        partition = TieredPartition.inLockstep(storage, OPTIONS);
    }

    @AfterEach
    void stop() {
        partition.close();
        storage.close();
    }

    private void write(int segments, int rounds) {
        for (int i = 0; i < segments; i++) {
            partition.open("a/b/" + i);
        }
        for (int i = 0; i < segments * rounds; i++) {
            partition.append("a/b/" + i % segments, BLOCK);
            partition.runUntilIdle();
        }
    }

    @Test
    void flushesBusyAndQuietSegmentsBeforeEviction() {
        partition.open("a/b/quiet");
        partition.append("a/b/quiet", 100);
        write(3, 24);
        partition.awaitFlushed();

        assertThat(partition.framesRead()).isZero();
        long total = 3L * 24 * BLOCK + 100;
        assertThat(partition.status.progress()).isEqualTo(new FlushProgress(total, total, 0));
    }

    @Test
    void exemptsOpenTransaction() {
        String transaction = "a/b/0#transaction.00000000000000000000000000000001";
        partition.open(transaction);
        for (int i = 0; i < 48; i++) {
            partition.append(transaction, BLOCK);
        }
        write(1, 1);

        assertThat(partition.status.progress()).isEqualTo(new FlushProgress(49L * BLOCK, 0, BLOCK));
    }

    @Test
    void exemptsMoreSegmentsThanCacheCanBatch() {
        write(16, 3);

        assertThat(partition.status.progress()).isEqualTo(new FlushProgress(48L * BLOCK, 0, 0));
    }
}
