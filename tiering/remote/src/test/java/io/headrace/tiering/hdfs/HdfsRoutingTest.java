/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.ChunkStorages;
import io.headrace.tiering.SyncChunkClient;
import io.headrace.tiering.TestChunkClient;
import java.io.IOException;
import java.io.OutputStream;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.MiniDFSNNTopology;
import org.apache.hadoop.hdfs.ViewDistributedFileSystem;
import org.apache.hadoop.hdfs.qjournal.MiniJournalCluster;
import org.apache.hadoop.hdfs.server.namenode.ha.ObserverReadProxyProvider;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests client configurations that send requests elsewhere than to the active NameNode's own path. */
@Tag("long")
final class HdfsRoutingTest {
    @TempDir
    Path directory;

    private final Configuration site = new Configuration(false);

    @Test
    void listsChunksBelowMountPoint() throws IOException {
        try (MiniDFSCluster cluster = new MiniDFSCluster.Builder(
                        new HdfsConfiguration(), directory.resolve("dfs").toFile())
                .numDataNodes(0)
                .build()) {
            String nameNode = "hdfs://127.0.0.1:" + cluster.getNameNodePort();
            site.set("fs.hdfs.impl", ViewDistributedFileSystem.class.getName());
            site.set("fs.viewfs.mounttable.127.0.0.1.linkFallback", nameNode + "/");
            site.set("fs.viewfs.mounttable.127.0.0.1.link./streams", nameNode + "/elsewhere");
            try (ChunkStorage mounted = open(nameNode + "/streams/data");
                    ChunkStorage direct = ChunkStorages.open(URI.create(nameNode + "/elsewhere/data"))) {
                new SyncChunkClient(mounted).put("tokens/a", "");

                assertThat(new SyncChunkClient(mounted).list("tokens/")).containsExactly("a");
                assertThat(new SyncChunkClient(direct).list("tokens/")).containsExactly("a");
            }
        }
    }

    @Test
    void seesChunksOfOtherClientsThroughLaggingObserver() throws IOException {
        Configuration server = new HdfsConfiguration();
        server.set(MiniDFSCluster.HDFS_MINIDFS_BASEDIR, directory.resolve("dfs").toString());
        server.setBoolean("dfs.namenode.state.context.enabled", true);
        server.setBoolean("dfs.ha.tail-edits.in-progress", true);
        server.set("dfs.ha.tail-edits.period", "300ms");
        MiniJournalCluster journals =
                new MiniJournalCluster.Builder(server).numJournalNodes(1).build();
        server.set(
                "dfs.namenode.shared.edits.dir",
                journals.getQuorumJournalURI("observed").toString());
        try (journals;
                MiniDFSCluster nameNodes = new MiniDFSCluster.Builder(server)
                        .nnTopology(MiniDFSNNTopology.simpleHATopology())
                        .manageNameDfsSharedDirs(false)
                        .numDataNodes(0)
                        .build()) {
            nameNodes.transitionToActive(0);
            nameNodes.transitionToObserver(1);
            site.set("dfs.nameservices", "observed");
            site.set("dfs.ha.namenodes.observed", "nn0,nn1");
            for (int i = 0; i < 2; i++) {
                site.set("dfs.namenode.rpc-address.observed.nn" + i, "127.0.0.1:" + nameNodes.getNameNodePort(i));
            }
            site.set("dfs.client.failover.proxy.provider.observed", ObserverReadProxyProvider.class.getName());
            try (ChunkStorage writer = open("hdfs://observed/data");
                    ChunkStorage reader = open("hdfs://observed/data")) {
                for (int count = 1; count <= 4; count++) {
                    new SyncChunkClient(writer).put("chunks/" + count, "");
                    assertThat(new SyncChunkClient(reader).list("chunks/")).hasSize(count);
                }
            }
        }
    }

    private ChunkStorage open(String address) throws IOException {
        try (OutputStream out = Files.newOutputStream(directory.resolve("hdfs-site.xml"))) {
            site.writeXml(out);
        }
        return ChunkStorages.open(URI.create(address + "?conf=" + directory), TestChunkClient.LONG_TIMEOUT_OPTIONS);
    }
}
