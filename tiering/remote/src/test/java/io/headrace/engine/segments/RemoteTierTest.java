/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.tier.TierBudgets;
import io.headrace.engine.segments.tier.TierLimits;
import io.headrace.engine.segments.tier.TierOptions;
import io.headrace.engine.segments.tier.TierStatus;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.hdfs.MiniHdfs;
import io.headrace.tiering.s3.TestS3Server;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests flushing to and reading from S3 and HDFS, including outages. */
@Tag("long")
class RemoteTierTest {
    @TempDir
    Path directory;

    @Test
    void runsLifecycleOnS3() throws Exception {
        TestS3Server.properties().forEach(System::setProperty);
        TestS3Server server = TestS3Server.start(directory);
        try (ChunkStorage storage = ChunkStorages.open(server.address("headrace"))) {
            TieredPartition.runLifecycle(storage);
        } finally {
            server.stop();
            TestS3Server.properties().keySet().forEach(System::clearProperty);
        }
    }

    /** Also runs the failure-free lifecycle first, because starting a cluster is slow. */
    @Test
    void survivesHdfsDataNodeLossAndNameNodeRestart() throws Exception {
        Path conf = MiniHdfs.writeConfiguration(Files.createDirectory(directory.resolve("conf")), 2);
        try (MiniHdfs cluster = MiniHdfs.start(directory.resolve("dfs"), 2);
                ChunkStorage storage =
                        ChunkStorages.open(URI.create("hdfs://" + cluster.address() + "/headrace?conf=" + conf))) {
            TieredPartition.runLifecycle(storage);
            runOutages(cluster, storage);
        }
    }

    @Test
    void closesOpenChunksWhenTheirReservationsExhaustHdfsQuota() throws Exception {
        Path conf = MiniHdfs.writeConfiguration(Files.createDirectory(directory.resolve("conf")));
        TierLimits neverIdle = new TierLimits(256 << 10, 512 << 10, 1 << 20, 4, 64, 3_600_000, 8);
        TierOptions options = new TierOptions(64 << 10, 20, 1 << 20, neverIdle);
        try (MiniHdfs cluster = MiniHdfs.start(directory.resolve("dfs"))) {
            cluster.createWithQuota("/headrace", 6 << 20);
            try (ChunkStorage storage =
                            ChunkStorages.open(URI.create("hdfs://" + cluster.address() + "/headrace?conf=" + conf));
                    TieredPartition partition = new TieredPartition(
                            storage, options, TierBudgets.ofBlockCache(TieredPartition.BLOCK_CACHE_BYTES))) {
                for (int i = 0; i < 20; i++) {
                    partition.open("a/b/" + i);
                    partition.append("a/b/" + i, 100);
                }
                partition.awaitFlushed();
                partition.crash();
                for (int i = 0; i < 20; i++) {
                    partition.assertContents("a/b/" + i, 0);
                }
            }
        }
    }

    private static void runOutages(MiniHdfs cluster, ChunkStorage storage) throws IOException {
        try (TieredPartition partition = new TieredPartition(storage)) {
            partition.openBoth();
            partition.appendToBoth(10);
            partition.awaitFlushed();
            partition.appendToBoth(5);
            cluster.stopDataNode();
            partition.appendToBoth(10);
            partition.awaitFlushed();

            partition.appendToBoth(5);
            cluster.stopNameNode();
            partition.appendToBoth(10);
            partition.runUntil(
                    "the storage is reported as failing", () -> partition.status.state() == TierStatus.State.FAILING);
            assertThat(partition.status.problem()).isNotEmpty();
            partition.crash();
            SegmentsTestRig.ReplyCaptor early = partition.submit(
                    new SegmentCommand.Read(TieredPartition.FIRST, 0, 1 << 20, SegmentsTestRig.CONNECTION));
            partition.openBoth();
            partition.appendToBoth(5);
            assertThat(early.isPending()).isTrue();
            cluster.startNameNode();
            partition.runUntil("the read submitted during the outage completes", () -> !early.isPending());
            partition.assertBothFlushed();
        }
    }
}
