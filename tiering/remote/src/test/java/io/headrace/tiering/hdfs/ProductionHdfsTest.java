/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.tiering.ChunkSlice;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SeededBytes;
import io.headrace.tiering.StorageException;
import io.headrace.tiering.TestChunkClient;
import io.headrace.tiering.TestLoop;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.crypto.key.KeyProvider;
import org.apache.hadoop.crypto.key.KeyProviderFactory;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.Path;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.MiniDFSNNTopology;
import org.apache.hadoop.hdfs.client.HdfsDataOutputStream;
import org.apache.hadoop.hdfs.protocol.HdfsConstants;
import org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests a production-like HDFS cluster: two NameNodes, three DataNodes, and the default block size and replication. */
@Tag("long")
final class ProductionHdfsTest {
    private static final int MIB = 1 << 20;
    private static final String POLICY = "XOR-2-1-1024k";
    private static final String KEY = "zone-key";
    private static final List<ChunkSlice> SOURCES =
            List.of(new ChunkSlice("a.rec", 70_000), new ChunkSlice("b.rec", 500));

    @TempDir
    static java.nio.file.Path temporary;

    private static MiniDFSCluster cluster;
    private static DistributedFileSystem admin;

    private final TestLoop loop = new TestLoop();
    private final List<ChunkStorage> opened = new ArrayList<>();

    @BeforeAll
    static void start() throws Exception {
        Configuration server = new HdfsConfiguration();
        server.setInt("dfs.heartbeat.interval", 1);
        server.setBoolean("dfs.namenode.redundancy.considerLoad", false);
        server.set(KeyProviderFactory.KEY_PROVIDER_PATH, "jceks://file" + temporary.resolve("keys.jceks"));
        try (KeyProvider keys = KeyProviderFactory.getProviders(server).get(0)) {
            keys.createKey(KEY, KeyProvider.options(server));
            keys.flush();
        }
        cluster = new MiniDFSCluster.Builder(server, temporary.resolve("dfs").toFile())
                .nnTopology(MiniDFSNNTopology.simpleHATopology())
                .numDataNodes(3)
                .build();
        cluster.waitActive();
        cluster.transitionToActive(0);

        Configuration site = new Configuration(false);
        site.set("dfs.nameservices", "production");
        site.set("dfs.ha.namenodes.production", "nn0,nn1");
        for (int i = 0; i < 2; i++) {
            site.set("dfs.namenode.rpc-address.production.nn" + i, "127.0.0.1:" + cluster.getNameNodePort(i));
        }
        site.set("dfs.client.failover.proxy.provider.production", ConfiguredFailoverProxyProvider.class.getName());
        try (OutputStream out = Files.newOutputStream(temporary.resolve("hdfs-site.xml"))) {
            site.writeXml(out);
        }
        admin = (DistributedFileSystem)
                FileSystem.newInstance(URI.create("hdfs://production"), HadoopSettings.load(temporary));
        admin.enableErasureCodingPolicy(POLICY);
    }

    @AfterAll
    static void stop() throws IOException {
        admin.close();
        cluster.shutdown(true);
    }

    @AfterEach
    void closeStorages() {
        opened.forEach(ChunkStorage::close);
        loop.close();
    }

    private static Path directory(String name, long quotaMib) throws IOException {
        Path directory = new Path("/" + name);
        admin.mkdirs(directory);
        admin.setQuota(directory, HdfsConstants.QUOTA_DONT_SET, quotaMib * MIB);
        return directory;
    }

    private TestChunkClient open(Path directory) {
        ChunkStorage storage = ChunkStorages.open(
                URI.create("hdfs://production" + directory + "?conf=" + temporary),
                TestChunkClient.LONG_TIMEOUT_OPTIONS);
        opened.add(storage);
        return new TestChunkClient(storage, loop);
    }

    /** A second client takes over a chunk that its writer never closed, as after a crash. */
    private void assertWriteSurvivesCrash(TestChunkClient chunks, Path directory) {
        chunks.create("open.rec").write(0, SeededBytes.of(1, 1_001));
        TestChunkClient successor = open(directory);
        assertThat(successor.read("open.rec", 0, 1_001)).isEqualTo(SeededBytes.of(1, 1_001));
        assertThat(successor.seal("open.rec")).as("stored length, with headers").isGreaterThan(1_001);
        assertThat(open(directory).read("open.rec", 0, 1_001)).isEqualTo(SeededBytes.of(1, 1_001));
    }

    @Test
    void syncsWritesAfterErasureCodingPolicyIsSet() throws IOException {
        Path directory = directory("coded", 10_240);
        TestChunkClient chunks = open(directory);
        chunks.put("before.rec", SeededBytes.of(1, 10));
        admin.setErasureCodingPolicy(directory, POLICY);
        assertWriteSurvivesCrash(chunks, directory);
    }

    @Test
    void rejectsFileThatCannotSync() throws IOException {
        Path file = new Path(directory("unsynced", 10_240), "a.rec");
        HdfsDataOutputStream striped = (HdfsDataOutputStream)
                admin.createFile(file).ecPolicyName(POLICY).build();
        assertThatThrownBy(() -> new HdfsChunk(admin, file, striped))
                .isInstanceOf(StorageException.class)
                .hasMessageContaining("does not support hsync");
    }

    @Test
    void continuesOpenChunkAfterNameNodeFailover() throws IOException {
        TestChunkClient chunks = open(directory("failover", 10_240));
        TestChunkClient.Writer writer = chunks.create("a.rec");
        writer.write(0, SeededBytes.of(1, 1_000));
        cluster.transitionToStandby(0);
        cluster.transitionToActive(1);
        writer.write(1_000, SeededBytes.of(1, 1_000, 69_000));
        writer.seal();
        chunks.put("b.rec", SeededBytes.of(2, 500));
        assertMerges(chunks);
    }

    private static void assertMerges(TestChunkClient chunks) {
        assertThat(chunks.merge("merged.rec", SOURCES)).isEqualTo(70_500);
        assertThat(chunks.read("merged.rec", 0, 70_000)).isEqualTo(SeededBytes.of(1, 70_000));
        assertThat(chunks.read("merged.rec", 70_000, 500)).isEqualTo(SeededBytes.of(2, 500));
        assertThat(chunks.exists("a.rec")).isTrue();
        assertThat(chunks.exists("b.rec")).isTrue();
    }

    @Test
    void mergesUnderErasureCodingPolicyWithoutLeakingQuota() throws IOException {
        Path directory = directory("striped", 10_240);
        admin.setErasureCodingPolicy(directory, POLICY);
        TestChunkClient chunks = open(directory);
        chunks.put("a.rec", SeededBytes.of(1, 70_000));
        chunks.put("b.rec", SeededBytes.of(2, 500));
        assertMerges(chunks);
        List.of("a.rec", "b.rec", "merged.rec").forEach(chunks::delete);
        assertThat(admin.getQuotaUsage(directory).getSpaceConsumed()).isZero();
    }

    @Test
    void syncsAndMergesInEncryptionZone() throws IOException {
        Path directory = directory("zone", 10_240);
        admin.createEncryptionZone(directory, KEY);
        TestChunkClient chunks = open(directory);
        assertWriteSurvivesCrash(chunks, directory);
        chunks.put("a.rec", SeededBytes.of(1, 70_000));
        chunks.put("b.rec", SeededBytes.of(2, 500));
        assertMerges(chunks);
        assertThat(admin.getFileStatus(new Path(directory, "merged.rec")).isEncrypted())
                .isTrue();
    }

    @Test
    void fitsFortyOpenChunksInTenGibibyteQuota() throws IOException {
        Path directory = directory("forty", 10_240);
        TestChunkClient chunks = open(directory);
        for (int i = 0; i < 40; i++) {
            chunks.create("chunk-" + i + ".rec").write(0, SeededBytes.of(i, 100));
        }
        assertThat(admin.getQuotaUsage(directory).getSpaceConsumed()).isEqualTo(40L * 48 * MIB);
    }

    @Test
    void acceptsPutWhenQuotaIsTooSmallForOpenChunks() throws IOException {
        Path directory = directory("tight", 8);
        TestChunkClient chunks = open(directory);
        chunks.put("a.rec", SeededBytes.of(1, 70_000));
        chunks.put("b.rec", SeededBytes.of(2, 600));
        assertThatThrownBy(() -> chunks.create("open.rec").write(0, SeededBytes.of(1, 100)))
                .hasMessageContaining("reserves a whole block");

        admin.setQuota(directory, HdfsConstants.QUOTA_DONT_SET, MIB);
        assertThatThrownBy(() -> chunks.merge("merged.rec", SOURCES))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(StorageException.Kind.FULL));
        admin.setQuota(directory, HdfsConstants.QUOTA_DONT_SET, 8 * MIB);
        assertMerges(chunks);
    }
}
