/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.partition.PartitionCounts;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.NodeFile;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code headrace cluster start}, which runs a trial cluster on this machine. ZooKeeper, three bookies and
 * three nodes run as separate processes, so each can be killed to observe failover. They exit with this process.
 */
final class LocalCluster {
    static final String DESCRIPTION =
            "Runs a local cluster with ZooKeeper, three bookies and three nodes, each in a separate" + " process.";

    /** Default data directory. */
    static final String DEFAULT_DATA_DIRECTORY = "data-cluster";

    /** Settings accepted by this command. */
    static final List<Setting<?>> SETTINGS = List.of(
            Settings.CONTROLLER_PORT,
            Settings.STORE_PORT,
            Settings.HTTP_PORT,
            Settings.CLUSTER_MANAGER,
            Settings.HAZELCAST_PORT,
            Settings.SECURITY,
            Settings.TIER2,
            Settings.SEGMENTS_PARTITIONS,
            Settings.STREAMS_PARTITIONS,
            Settings.RETENTION_CHECK_INTERVAL,
            Settings.WATERMARK_PERIOD,
            Settings.SCALING_SPEEDUP,
            Settings.LOG_LEVEL,
            Settings.LOG_FORMAT);

    private static final Logger LOG = LoggerFactory.getLogger(LocalCluster.class);
    private static final int MEMBERS = 3;

    /** Grace period for each group of members to exit before they are killed. Killing them loses no data. */
    private static final long STOP_TIMEOUT_SECONDS = 3;

    private static final String READY = "READY ";
    private static final String TLS = "tls://";

    /** System property that passes the parent process ID to members. */
    static final String PARENT_PROPERTY = "headrace.cluster.parent";

    /**
     * Command prefix that ignores SIGINT. Ctrl-C signals the whole process group, but members must be stopped in order.
     */
    private static final List<String> IGNORE_SIGINT = List.of("sh", "-c", "trap '' INT; exec \"$0\" \"$@\"");

    /** System property with the nodes' memory limits. The launcher omits it if the user has set a limit. */
    private static final String NODE_OPTIONS_PROPERTY = "headrace.cluster.node.options";

    private final Settings settings;
    private final StartedComponents started;
    private final Path directory;
    private final Set<Integer> ports = new HashSet<>();

    /** Security arguments passed to all members. */
    private List<String> security = List.of();

    private volatile boolean isStopping;

    private LocalCluster(Settings settings, Path directory, StartedComponents started) {
        this.settings = settings;
        this.started = started;
        this.directory = directory.toAbsolutePath();
    }

    /**
     * Starts all members and blocks until the cluster is serving.
     *
     * @param directory the directory for all data and logs
     * @throws StartException if startup fails, after stopping any members already started
     */
    static Server<ServerAddresses> start(Settings settings, Path directory) {
        return Server.start(started -> new LocalCluster(settings, directory, started).start());
    }

    /** Makes this member process exit when its parent exits. */
    static void exitWithParent(long parent) {
        var unused = ProcessHandle.of(parent)
                .map(ProcessHandle::onExit)
                .orElseGet(() -> CompletableFuture.completedFuture(null))
                .thenRun(() -> System.exit(0));
    }

    private ServerAddresses start() throws IOException, InterruptedException {
        Files.createDirectories(directory);
        if (settings.get(Settings.SECURITY).isSecured()) {
            Path certificate = ClusterSecurity.prepare(directory.resolve("security"), List.of("127.0.0.1"));
            String mode = settings.get(Settings.SECURITY).name().toLowerCase(Locale.ROOT);
            security = List.of("--security", mode, "--cluster-certificate", certificate.toString());
        }
        String zooKeeper = "127.0.0.1:" + freePort();
        List<Member> ensemble = addGroup("ZooKeeper");
        ensemble.add(launch("zookeeper", "zookeeper", "--port", portOf(zooKeeper)));
        awaitReady(ensemble.get(0));
        List<Member> bookies = addGroup("bookies");
        for (int i = 1; i <= MEMBERS; i++) {
            bookies.add(launch(
                    "bookie-" + i,
                    "bookie",
                    "--port",
                    freePort(),
                    "--bookie-http-port",
                    "0",
                    "--zookeeper",
                    zooKeeper));
        }
        for (Member bookie : bookies) {
            awaitReady(bookie);
        }
        List<Member> nodes = addGroup("nodes");
        for (int i = 0; i < MEMBERS; i++) {
            nodes.add(launchNode(i, zooKeeper));
        }
        List<JsonObject> addresses = new ArrayList<>();
        for (Member node : nodes) {
            addresses.add(awaitReady(node));
        }
        LOG.info("Cluster ZooKeeper is at {}; data and logs are in {}", zooKeeper, directory);
        // Clients expect the scheme only before the first controller address.
        String controllers = joinAddresses("controller", addresses).replace("," + TLS, ",");
        JsonObject extras = addresses.get(0).copy();
        List.of("controller", "store", "http").forEach(extras::remove);
        return new ServerAddresses(
                controllers, joinAddresses("store", addresses), joinAddresses("http", addresses), extras);
    }

    /** Registers a group of members that are stopped together. */
    private List<Member> addGroup(String kind) {
        return started.add(kind, new ArrayList<>(), this::stop);
    }

    private Member launchNode(int index, String zooKeeper) throws IOException {
        return launch(
                "node-" + (index + 1),
                "server",
                "--node",
                "node-" + (index + 1),
                "--zookeeper",
                zooKeeper,
                "--bookies",
                // With an ensemble of two, writes continue if one of the three bookies fails.
                "2/2/2",
                "--tier2",
                settings.get(Settings.TIER2)
                        .orElse(directory.resolve("tier2").toUri())
                        .toString(),
                "--segments-partitions",
                partitionCount(Settings.SEGMENTS_PARTITIONS, PartitionCounts.LOCAL_CLUSTER.segmentsPartitions()),
                "--streams-partitions",
                partitionCount(Settings.STREAMS_PARTITIONS, PartitionCounts.LOCAL_CLUSTER.streamsPartitions()),
                "--retention-check-interval",
                settings.text(Settings.RETENTION_CHECK_INTERVAL),
                "--watermark-period",
                settings.text(Settings.WATERMARK_PERIOD),
                "--scaling-speedup",
                settings.text(Settings.SCALING_SPEEDUP),
                "--controller-port",
                port(settings.get(Settings.CONTROLLER_PORT), index),
                "--store-port",
                port(settings.get(Settings.STORE_PORT), index),
                "--http-port",
                port(settings.get(Settings.HTTP_PORT), index),
                "--cluster-manager",
                settings.text(Settings.CLUSTER_MANAGER),
                "--hazelcast-port",
                port(settings.get(Settings.HAZELCAST_PORT), index),
                "--bus-port",
                freePort());
    }

    /** Returns the value to pass to a node. An empty value keeps the count of an existing cluster. */
    private String partitionCount(Setting<Optional<Integer>> setting, int defaultCount) {
        boolean exists = IntStream.rangeClosed(1, MEMBERS)
                .anyMatch(node -> Files.exists(directory.resolve("node-" + node).resolve(NodeFile.NAME)));
        return exists
                ? settings.text(setting)
                : settings.get(setting).orElse(defaultCount).toString();
    }

    /** Returns the configured port plus the node index, or a free port if the configured port is 0. */
    private String port(int first, int index) throws IOException {
        return first == 0 ? freePort() : Integer.toString(first + index);
    }

    private String freePort() throws IOException {
        while (true) {
            try (ServerSocket socket = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
                if (ports.add(socket.getLocalPort())) {
                    return Integer.toString(socket.getLocalPort());
                }
            }
        }
    }

    private static String portOf(String address) {
        return address.substring(address.indexOf(':') + 1);
    }

    private static String joinAddresses(String name, List<JsonObject> addresses) {
        return String.join(
                ",", addresses.stream().map(each -> each.getString(name)).toList());
    }

    private record Member(String name, Process process, Path log) {}

    /** Starts a member process with its own data directory and log file. */
    private Member launch(String name, String... arguments) throws IOException {
        Path log = directory.resolve(name + ".log");
        List<String> command = new ArrayList<>(IGNORE_SIGINT);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // These include the memory limits, which the launcher has sized for one member.
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        String nodeOptions = System.getProperty(NODE_OPTIONS_PROPERTY);
        if (nodeOptions != null && arguments[0].equals("server")) {
            command.addAll(List.of(nodeOptions.split(",", -1)));
        }

        command.add("-D" + PARENT_PROPERTY + "=" + ProcessHandle.current().pid());
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
        command.addAll(List.of(arguments));
        command.addAll(List.of("--data", directory.resolve(name).toString()));
        command.addAll(security);
        ProcessBuilder builder = new ProcessBuilder(command)
                .redirectInput(ProcessBuilder.Redirect.from(new File("/dev/null")))
                .redirectError(ProcessBuilder.Redirect.appendTo(log.toFile()));
        // Members must not inherit this command's settings; they receive theirs as arguments.
        builder.environment().keySet().removeIf(variable -> variable.startsWith("HEADRACE_"));
        Member member = new Member(name, builder.start(), log);
        var unused = member.process.onExit().thenAccept(exited -> {
            if (!isStopping) {
                LOG.warn("Process {} exited with code {}; see {}", name, exited.exitValue(), log);
            }
        });
        return member;
    }

    private static JsonObject awaitReady(Member member) throws IOException {
        try (BufferedReader output =
                new BufferedReader(new InputStreamReader(member.process.getInputStream(), StandardCharsets.UTF_8))) {
            String line = output.readLine();
            if (line == null || !line.startsWith(READY)) {
                throw new StartException(
                        member.name + " failed to start: " + lastLine(member.log) + " (see " + member.log + ")");
            }
            return new JsonObject(line.substring(READY.length()));
        }
    }

    private static String lastLine(Path log) throws IOException {
        List<String> lines = Files.readAllLines(log);
        return lines.isEmpty() ? "no log output" : lines.get(lines.size() - 1);
    }

    private void stop(List<Member> members) throws InterruptedException {
        isStopping = true;
        members.forEach(member -> member.process.destroy());
        long deadline = System.nanoTime() + TimeUnit.SECONDS.toNanos(STOP_TIMEOUT_SECONDS);
        for (Member member : members) {
            if (!member.process.waitFor(deadline - System.nanoTime(), TimeUnit.NANOSECONDS)) {
                member.process.destroyForcibly();
            }
        }
    }
}
