/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.testkit.net.TestPorts;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintStream;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.apache.hadoop.conf.Configuration;
import org.apache.hadoop.hdfs.HdfsConfiguration;
import org.apache.hadoop.hdfs.MiniDFSCluster;
import org.slf4j.LoggerFactory;

/** A NameNode and three DataNodes, with default block size and replication, in a process that can be killed. */
public final class HdfsProcess implements AutoCloseable {
    public enum Command {
        AWAIT_READY,
        STOP_NAMENODE,
        START_NAMENODE,
        STOP_DATANODE,
        START_DATANODE
    }

    private static final String DONE = "done";
    private static final int DATANODES = 3;

    private final Path directory;
    private final String host;
    private final int port = TestPorts.next();
    private LineProcess process;

    public HdfsProcess(Path directory) throws IOException {
        this(directory, "127.0.0.1");
    }

    HdfsProcess(Path directory, String host) throws IOException {
        this.host = host;
        this.directory = directory;
        process = launch();
    }

    private LineProcess launch() throws IOException {
        return new LineProcess(
                directory.resolveSibling("hdfs.log"),
                System.getProperty("java.class.path"),
                "-Dtest.build.data=" + directory,
                HdfsProcess.class.getName(),
                directory.toString(),
                Integer.toString(port),
                host);
    }

    public URI address() {
        return URI.create("hdfs://" + host + ":" + port + "/");
    }

    /** Returns one volume of the first DataNode. */
    Path volume() {
        return directory.resolve("data/data1");
    }

    public void run(Command command) throws IOException, InterruptedException {
        assertThat(process.call(command.name())).isEqualTo(DONE);
    }

    void signal(String name) throws IOException, InterruptedException {
        process.signal(name);
    }

    /** Restarts the process after {@link #close}. */
    void restart() throws IOException, InterruptedException {
        process = launch();
        run(Command.AWAIT_READY);
    }

    /** Kills the process. */
    @Override
    public void close() {
        process.close();
    }

    /** Runs HDFS until standard input ends. The arguments are its directory, the NameNode's port and the bind address. */
    public static void main(String[] arguments) {
        PrintStream responses = System.out;
        System.setOut(System.err);
        try {
            serve(Path.of(arguments[0]), Integer.parseInt(arguments[1]), arguments[2], responses);
        } catch (IOException | RuntimeException e) {
            LoggerFactory.getLogger(HdfsProcess.class).error("HDFS failed", e);
        }
        Runtime.getRuntime().halt(0);
    }

    private static void serve(Path directory, int port, String host, PrintStream responses) throws IOException {
        Configuration configuration = new HdfsConfiguration();
        configuration.setInt("dfs.heartbeat.interval", 1);
        configuration.setBoolean("dfs.namenode.redundancy.considerLoad", false);
        // The DataNodes always connect to 127.0.0.1. Another host is used only in a private network namespace.
        configuration.set("dfs.namenode.rpc-bind-host", host.equals("127.0.0.1") ? host : "0.0.0.0");
        configuration.set("dfs.datanode.address", host + ":0");
        configuration.set("dfs.datanode.http.address", "127.0.0.1:0");
        configuration.set("dfs.datanode.ipc.address", host + ":0");
        configuration.setBoolean("dfs.namenode.datanode.registration.ip-hostname-check", false);
        MiniDFSCluster cluster = new MiniDFSCluster.Builder(configuration, directory.toFile())
                .format(!Files.exists(directory))
                .nameNodePort(port)
                .checkDataNodeAddrConfig(true)
                .numDataNodes(DATANODES)
                // The built-in wait times out after ten seconds.
                .waitSafeMode(false)
                .build();
        List<MiniDFSCluster.DataNodeProperties> stopped = new ArrayList<>();
        BufferedReader commands = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = commands.readLine(); line != null; line = commands.readLine()) {
            switch (Command.valueOf(line)) {
                case AWAIT_READY -> awaitReady(cluster);
                case STOP_NAMENODE -> cluster.shutdownNameNode(0);
                case START_NAMENODE -> {
                    cluster.restartNameNode(0, false);
                    awaitReady(cluster);
                }
                case STOP_DATANODE -> stopped.add(cluster.stopDataNode(0));
                case START_DATANODE -> cluster.restartDataNode(stopped.remove(0));
            }
            responses.println(DONE);
        }
    }

    private static void awaitReady(MiniDFSCluster cluster) {
        eventually(
                "HDFS accepts writes",
                () -> !cluster.getNameNode().isInSafeMode()
                        && cluster.getNamesystem().getNumLiveDataNodes() >= DATANODES);
    }
}
