/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import io.headrace.server.cluster.HdfsProcess;
import io.headrace.server.node.InProcessCluster;
import io.headrace.testkit.process.ClusterSpec;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.RemoteIterator;

/** An {@link InProcessCluster} with three nodes, and HDFS in another JVM. */
final class ClusterDeployment implements Deployment {
    /** Each step of the clock checkpoints every changed partition, so 27 of them would dominate the run. */
    private static final ClusterSpec SPEC =
            ClusterSpec.defaults().withPartitions(3, 1).withoutHazelcast();

    private static final int NODES = 3;

    private final HdfsProcess hdfs;
    private final FileSystem storage;
    private final InProcessCluster cluster;

    ClusterDeployment(Path directory, MonthClock clock) throws Exception {
        hdfs = new HdfsProcess(directory.resolve("hdfs"));
        cluster = new InProcessCluster(directory, SPEC);
        cluster.setClock(clock);
        cluster.startEnsemble();
        hdfs.run(HdfsProcess.Command.AWAIT_READY);
        storage = FileSystem.newInstance(hdfs.address(), new Configuration());
        for (int i = 0; i < NODES; i++) {
            cluster.startNode("tier2", hdfs.address().resolve("headrace").toString());
        }
    }

    @Override
    public URI controller() {
        return URI.create("tcp://" + cluster.nodes().get(0).controller());
    }

    @Override
    public URI gateway() {
        return URI.create("http://" + cluster.nodes().get(1).http());
    }

    @Override
    public boolean requiresTokens() {
        return false;
    }

    @Override
    public void restart(Random random) {
        cluster.restartNode(random.nextInt(NODES));
    }

    @Override
    public List<Path> dataDirectories() {
        return cluster.dataDirectories();
    }

    @Override
    public Map<String, Long> files() throws IOException {
        Map<String, Long> sizes = new TreeMap<>();
        RemoteIterator<LocatedFileStatus> files = storage.listFiles(new org.apache.hadoop.fs.Path("/"), true);
        while (files.hasNext()) {
            LocatedFileStatus file = files.next();
            sizes.put(file.getPath().toString(), file.getLen());
        }
        return sizes;
    }

    @Override
    public InputStream open(String file) throws IOException {
        return storage.open(new org.apache.hadoop.fs.Path(file));
    }

    @Override
    public void close() throws IOException {
        cluster.close();
        storage.close();
        hdfs.close();
    }
}
