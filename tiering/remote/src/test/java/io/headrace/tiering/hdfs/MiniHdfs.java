/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.hdfs;

import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.DistributedFileSystem;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.apache.hadoop.hdfs.protocol.ClientProtocol;
import org.apache.hadoop.hdfs.protocol.HdfsConstants;
import org.apache.hadoop.metrics2.AbstractMetric;
import org.apache.hadoop.metrics2.MetricsRecord;
import org.apache.hadoop.metrics2.impl.MetricsCollectorImpl;
import org.apache.hadoop.metrics2.lib.DefaultMetricsSystem;

/** An in-process NameNode and DataNode on 127.0.0.1. The block size is 1 MiB, so that chunks span multiple blocks. */
public final class MiniHdfs implements AutoCloseable {
    static final int BLOCK_BYTES = 1 << 20;

    private final MiniDFSCluster cluster;

    private MiniHdfs(MiniDFSCluster cluster) {
        this.cluster = cluster;
    }

    public static MiniHdfs start(Path directory) throws IOException {
        return start(directory, 1);
    }

    public static MiniHdfs start(Path directory, int dataNodes) throws IOException {
        Configuration configuration = new HdfsConfiguration();
        configuration.setInt("dfs.heartbeat.interval", 1);
        configuration.setInt("dfs.blocksize", BLOCK_BYTES);
        configuration.set("dfs.namenode.rpc-bind-host", "127.0.0.1");
        MiniDFSCluster cluster = new MiniDFSCluster.Builder(configuration, directory.toFile())
                .numDataNodes(dataNodes)
                .build();
        cluster.waitActive();
        return new MiniHdfs(cluster);
    }

    /** Returns the NameNode address as {@code host:port}. */
    public String address() {
        return "127.0.0.1:" + cluster.getNameNodePort();
    }

    DistributedFileSystem client() throws IOException {
        return cluster.getFileSystem();
    }

    MiniDFSCluster cluster() {
        return cluster;
    }

    public void stopNameNode() {
        cluster.shutdownNameNode(0);
    }

    /** Restarts the NameNode at the same address. */
    public void startNameNode() throws IOException {
        cluster.restartNameNode(0, true);
    }

    /** Stops one DataNode permanently. */
    public void stopDataNode() {
        cluster.stopDataNode(0);
    }

    /** Writes the client configuration to a directory and returns that directory. */
    public static Path writeConfiguration(Path directory) throws IOException {
        return writeConfiguration(directory, 1);
    }

    public static Path writeConfiguration(Path directory, int replicas) throws IOException {
        Configuration site = new Configuration(false);
        site.setInt("dfs.replication", replicas);
        site.setInt("dfs.blocksize", BLOCK_BYTES);
        try (OutputStream out = Files.newOutputStream(directory.resolve("hdfs-site.xml"))) {
            site.writeXml(out);
        }
        return directory;
    }

    @Override
    public void close() {
        cluster.shutdown(true);
    }

    /** Creates a directory with a space quota in bytes. */
    public void createWithQuota(String directory, long bytes) throws IOException {
        var path = new org.apache.hadoop.fs.Path(directory);
        client().mkdirs(path);
        client().setQuota(path, HdfsConstants.QUOTA_DONT_SET, bytes);
    }

    /** Returns the number of calls that the NameNode has served for clients, apart from periodic lease renewals. */
    long clientCalls() {
        Set<String> counters = Stream.of(ClientProtocol.class.getMethods())
                .map(method -> method.getName())
                .filter(name -> !name.equals("renewLease"))
                .map(name -> Character.toUpperCase(name.charAt(0)) + name.substring(1) + "NumOps")
                .collect(Collectors.toSet());
        MetricsCollectorImpl collector = new MetricsCollectorImpl();
        DefaultMetricsSystem.instance()
                .getSource("RpcDetailedActivityForPort" + cluster.getNameNodePort())
                .getMetrics(collector, true);
        long calls = 0;
        for (MetricsRecord record : collector.getRecords()) {
            for (AbstractMetric metric : record.metrics()) {
                calls += counters.contains(metric.name()) ? metric.value().longValue() : 0;
            }
        }
        return calls;
    }
}
