/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.net.FaultProxy;
import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorageContract;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException.Kind;
import io.headrace.tiering.StorageOptions;
import io.headrace.tiering.TestChunkClient;
import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.util.List;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.protocol.HdfsConstants;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("long")
final class HdfsChunkStorageTest extends ChunkStorageContract {
    private static final int MIB = 1 << 20;

    @TempDir
    static java.nio.file.Path temporary;

    private static MiniHdfs hdfs;
    private static java.nio.file.Path configuration;

    private final FaultProxy nameNode;

    HdfsChunkStorageTest() throws IOException {
        nameNode = FaultProxy.unresponsive();
    }

    @BeforeAll
    static void start() throws IOException {
        hdfs = MiniHdfs.start(temporary.resolve("cluster"));
        configuration = MiniHdfs.writeConfiguration(Files.createDirectory(temporary.resolve("conf")));
    }

    @AfterAll
    static void stop() {
        hdfs.close();
    }

    @AfterEach
    void closeNameNode() throws IOException {
        nameNode.close();
    }

    @Override
    protected URI address() {
        return address(hdfs.address(), "chunks");
    }

    private static URI address(String nameNode, String directory) {
        return URI.create("hdfs://" + nameNode + "/" + directory + "?conf=" + configuration);
    }

    @Override
    protected ChunkStorage openSmallStorage() throws IOException {
        DistributedFileSystem client = hdfs.client();
        Path root = new Path("/small-" + directory);
        client.mkdirs(root);
        client.setQuota(root, HdfsConstants.QUOTA_DONT_SET, MiniHdfs.BLOCK_BYTES);
        return ChunkStorages.open(address(hdfs.address(), root.getName()), TestChunkClient.LONG_TIMEOUT_OPTIONS);
    }

    @Override
    protected ChunkStorage openUnresponsiveStorage(StorageOptions options) {
        return ChunkStorages.open(address(nameNode.address(), "chunks"), options);
    }

    private static Path file(String chunk) {
        return new Path("/chunks/" + chunk);
    }

    @Test
    void detectsChunkReplacedByAnotherIntactChunk() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, 1_000));
        chunks.put(name("b.rec"), SeededBytes.of(2, 1_000));
        chunks.delete(name("a.rec"));
        hdfs.client().rename(file(name("b.rec")), file(name("a.rec")));

        assertFails(Kind.CORRUPT, () -> chunks.read(name("a.rec"), 0, 1_000));
        assertFails(Kind.CORRUPT, () -> chunks.merge(name("c.rec"), List.of(new ChunkSlice(name("a.rec"), 1_000))));
    }

    @Test
    void syncsCompletedBlocks() throws IOException {
        TestChunkClient chunks = newClient();
        TestChunkClient.Writer writer = chunks.create(name("a"));
        long length = 0;
        for (int i = 0; i < 5; i++) {
            length = writer.write(length, SeededBytes.of(1, length, 700_000));
        }
        assertThat(hdfs.client().getFileStatus(file(name("a"))).getLen()).isEqualTo(length);
        assertThat(chunks.read(name("a"), 0, (int) length)).isEqualTo(SeededBytes.of(1, (int) length));
        writer.seal();
    }

    /** Simulates a writer that is still running but has stopped renewing its lease. */
    @Test
    void recoversLeaseOfAbandonedChunk() throws IOException {
        TestChunkClient abandoned = newClient();
        TestChunkClient.Writer writer = abandoned.create(name("a"));
        writer.write(0, SeededBytes.of(1, 3 * MIB / 2));

        TestChunkClient owner = newClient();
        assertThat(hdfs.client().isFileClosed(file(name("a")))).isFalse();
        assertThat(owner.seal(name("a"))).isEqualTo(3 * MIB / 2);
        assertThat(hdfs.client().isFileClosed(file(name("a")))).isTrue();
        assertFails(Kind.UNAVAILABLE, () -> writer.write(3 * MIB / 2, SeededBytes.of(2, MIB)));
        assertThat(owner.length(name("a"))).isEqualTo(3 * MIB / 2);
        assertThat(owner.read(name("a"), 0, 3 * MIB / 2)).isEqualTo(SeededBytes.of(1, 3 * MIB / 2));
    }

    @Test
    void repeatsInterruptedMergeUnderNewName() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, MIB + 10));
        chunks.create(name("b.rec")).write(0, SeededBytes.of(2, 1_000));
        hdfs.client().create(file(name("interrupted.rec")), false).close();

        List<ChunkSlice> sources = List.of(new ChunkSlice(name("a.rec"), MIB), new ChunkSlice(name("b.rec"), 900));
        assertFails(Kind.ALREADY_EXISTS, () -> chunks.merge(name("interrupted.rec"), sources));
        assertThat(chunks.merge(name("target.rec"), sources)).isEqualTo(MIB + 900);
        assertThat(chunks.read(name("target.rec"), 0, MIB)).isEqualTo(SeededBytes.of(1, MIB));
        assertThat(chunks.read(name("target.rec"), MIB, 900)).isEqualTo(SeededBytes.of(2, 900));
    }

    @Test
    void mergesChunksInSnapshot() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, 1_000));
        chunks.put(name("b.rec"), SeededBytes.of(2, 500));
        hdfs.client().allowSnapshot(file(directory));
        hdfs.client().createSnapshot(file(directory), "backup");
        List<ChunkSlice> sources = List.of(new ChunkSlice(name("a.rec"), 1_000), new ChunkSlice(name("b.rec"), 500));
        assertThat(chunks.merge(name("target.rec"), sources)).isEqualTo(1_500);
        assertThat(chunks.read(name("target.rec"), 1_000, 500)).isEqualTo(SeededBytes.of(2, 500));
        hdfs.client().deleteSnapshot(file(directory), "backup");
    }

    @Test
    void deletesEmptyDirectories() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("x/y/a"), SeededBytes.of(1, 1));
        chunks.put(name("x/b"), SeededBytes.of(1, 1));
        chunks.delete(name("x/y/a"));
        assertThat(hdfs.client().exists(file(name("x/y")))).isFalse();
        assertThat(chunks.exists(name("x/b"))).isTrue();
        chunks.delete(name("x/b"));
        assertThat(hdfs.client().exists(file(directory))).isFalse();
    }

    @Test
    void rejectsChunkAsDirectory() {
        assertChunkCannotBeDirectory();
    }

    @Test
    void reportsBlockWithoutIntactReplicaAsCorrupt() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a"), SeededBytes.of(1, 1_000));
        var blocks = hdfs.client().getClient().getLocatedBlocks(file(name("a")).toString(), 0);
        hdfs.cluster().corruptReplica(0, blocks.get(0).getBlock());
        assertFails(Kind.CORRUPT, () -> chunks.read(name("a"), 0, 1_000));
    }

    @Test
    void readsChunkThatGrowsBetweenReads() {
        TestChunkClient owner = newClient();
        TestChunkClient other = newClient();
        TestChunkClient.Writer writer = owner.create(name("a.rec"));
        for (long offset = 0; offset < 2 * MIB; offset += 400_000) {
            byte[] data = SeededBytes.of(1, offset, 400_000);
            writer.write(offset, data);
            assertThat(owner.read(name("a.rec"), offset, data.length)).isEqualTo(data);
            assertThat(other.read(name("a.rec"), offset, data.length)).isEqualTo(data);
        }
        writer.seal();
    }

    @Test
    void forgetsReaderOfDeletedChunk() {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, 1_000));
        chunks.read(name("a.rec"), 0, 1_000);
        chunks.delete(name("a.rec"));
        assertFails(Kind.NOT_FOUND, () -> chunks.read(name("a.rec"), 0, 1_000));
    }

    @Test
    void readsRestoredChunkImmediately() throws IOException {
        TestChunkClient chunks = newClient();
        chunks.put(name("a.rec"), SeededBytes.of(1, 1_000));
        chunks.put(name("b.rec"), SeededBytes.of(2, 1_000));
        hdfs.client().rename(file(name("a.rec")), file(name("backup")));
        hdfs.client().rename(file(name("b.rec")), file(name("a.rec")));
        assertFails(Kind.CORRUPT, () -> chunks.read(name("a.rec"), 0, 1_000));

        hdfs.client().rename(file(name("a.rec")), file(name("b.rec")));
        hdfs.client().rename(file(name("backup")), file(name("a.rec")));
        assertThat(chunks.read(name("a.rec"), 0, 1_000)).isEqualTo(SeededBytes.of(1, 1_000));
    }

    /** Uses a server's default sizes for chunks, blocks, flushes and fetches. */
    @Test
    void staysWithinBudgetOfNameNodeCalls() {
        int chunkBytes = 128 * MIB;
        int chunksPerGib = 8;
        byte[] flush = SeededBytes.of(1, 4 * MIB);
        URI defaults = URI.create("hdfs://" + hdfs.address() + "/chunks");
        TestChunkClient owner = newClient(ChunkStorages.open(defaults, TestChunkClient.LONG_TIMEOUT_OPTIONS));
        TestChunkClient successor = newClient(ChunkStorages.open(defaults, TestChunkClient.LONG_TIMEOUT_OPTIONS));
        long start = hdfs.clientCalls();
        TestChunkClient.Writer writer = owner.create(name("a.rec"));
        for (long offset = 0; offset < chunkBytes; offset += flush.length) {
            writer.write(offset, flush);
        }
        writer.seal();
        long written = hdfs.clientCalls();
        for (long offset = 0; offset < chunkBytes; offset += 2 * MIB) {
            successor.read(name("a.rec"), offset, 2 * MIB);
        }

        assertThat((written - start) * chunksPerGib).as("calls per GiB written").isBetween(1L, 500L);
        assertThat((hdfs.clientCalls() - written) * chunksPerGib)
                .as("calls per GiB read")
                .isBetween(1L, 100L);
    }
}
