/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.month;

import io.headrace.persistence.ensemble.BookieMember;
import io.headrace.persistence.ensemble.TestEnsemble;
import io.headrace.server.Server;
import io.headrace.server.cluster.HdfsProcess;
import io.headrace.server.node.ClusterNode;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.settings.Settings;
import io.headrace.testkit.process.ClusterSpec;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.fs.FileSystem;
import org.apache.hadoop.fs.LocatedFileStatus;
import org.apache.hadoop.fs.RemoteIterator;

/** Three nodes, three bookies and ZooKeeper in this JVM, and HDFS in another. */
final class ClusterDeployment implements Deployment {
    /** Each step of the clock checkpoints every changed partition, so 27 of them would dominate the run. */
    private static final ClusterSpec SPEC =
            ClusterSpec.defaults().withPartitions(3, 1).withoutHazelcast();

    private static final int NODES = 3;

    private final HdfsProcess hdfs;
    private final FileSystem storage;
    private final TestEnsemble ensemble;
    private final List<BookieMember> moreBookies = new ArrayList<>();
    private final List<Settings> settings = new ArrayList<>();
    private final List<Server<ServerAddresses>> nodes = new ArrayList<>();

    ClusterDeployment(Path directory, MonthClock clock) throws Exception {
        hdfs = new HdfsProcess(directory.resolve("hdfs"));
        ensemble = TestEnsemble.start(directory.resolve("ensemble"));
        for (int i = 1; i < NODES; i++) {
            moreBookies.add(ensemble.startBookie(directory.resolve("bookie-" + i)));
        }
        hdfs.run(HdfsProcess.Command.AWAIT_READY);
        storage = FileSystem.newInstance(hdfs.address(), new Configuration());
        ClusterSpec spec = SPEC.with("tier2", hdfs.address().resolve("headrace").toString());
        for (int i = 0; i < NODES; i++) {
            settings.add(clock.applyTo(spec.nodeSettings("node-" + i, directory, ensemble.connectString())));
            nodes.add(ClusterNode.start(settings.get(i)));
        }
    }

    @Override
    public URI controller() {
        return URI.create("tcp://" + nodes.get(0).addresses().controller());
    }

    @Override
    public URI gateway() {
        return URI.create("http://" + nodes.get(1).addresses().http());
    }

    @Override
    public boolean requiresTokens() {
        return false;
    }

    @Override
    public void restart(Random random) {
        int node = random.nextInt(NODES);
        nodes.get(node).stop();
        nodes.set(node, ClusterNode.start(settings.get(node)));
    }

    @Override
    public List<Path> dataDirectories() {
        return settings.stream().map(node -> node.get(Settings.DATA)).toList();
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
        nodes.forEach(Server::stop);
        moreBookies.forEach(BookieMember::close);
        ensemble.close();
        storage.close();
        hdfs.close();
    }
}
