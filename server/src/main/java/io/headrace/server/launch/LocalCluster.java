/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.launch;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.Server;
import io.headrace.server.StartException;
import io.headrace.server.StartedComponents;
import io.headrace.server.membership.ProcessLayout;
import io.headrace.server.ports.ServerAddresses;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.server.storage.DataDirectory;
import io.vertx.core.json.JsonObject;
import java.io.BufferedReader;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Implements {@code headrace cluster start}, which runs a trial cluster on this machine. Its three members are separate
 * processes, so each can be killed to observe failover. They exit with this process.
 */
final class LocalCluster {
    static final String DESCRIPTION =
            "Runs a local cluster of three processes, each with ZooKeeper, a bookie and a node.";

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

    /** Grace period for the members to exit before they are killed. Killing them loses no data. */
    private static final long STOP_TIMEOUT_SECONDS = 15;

    private static final int POLL_MILLIS = 20;
    private static final String READY = "READY ";
    private static final String TLS = "tls://";

    /** System property that passes the parent process ID to members. */
    static final String PARENT_PROPERTY = "headrace.cluster.parent";

    /**
     * Command prefix that ignores SIGINT. Ctrl-C signals the whole process group, but members must be stopped in order.
     */
    private static final List<String> IGNORE_SIGINT = List.of("sh", "-c", "trap '' INT; exec \"$0\" \"$@\"");

    /** System property with the members' memory limits. The launcher omits it if the user has set a limit. */
    private static final String NODE_OPTIONS_PROPERTY = "headrace.cluster.node.options";

    private final Settings settings;
    private final StartedComponents started;
    private final Path directory;
    private final PortAllocator ports = new PortAllocator();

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
        return Server.start(
                started -> new LocalCluster(settings, directory, started).start(),
                Duration.ofSeconds(STOP_TIMEOUT_SECONDS));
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
            security = List.of("--cluster-certificate", certificate.toString());
        }
        String ensemble = readOrCreateMembers();
        List<Member> members = started.add("members", new ArrayList<>(), this::stop);
        for (int i = 0; i < MEMBERS; i++) {
            members.add(launchMember(i, ensemble));
        }
        List<JsonObject> addresses = awaitReady(members);
        LOG.info(
                "Cluster ZooKeeper is at {}; data and logs are in {}",
                settings.with(Settings.MEMBERS, ensemble).requireZooKeeper(),
                directory);
        // Clients expect the scheme only before the first controller address.
        String controllers = joinAddresses("controller", addresses).replace("," + TLS, ",");
        JsonObject extras = addresses.get(0).copy();
        List.of("controller", "store", "http").forEach(extras::remove);
        return new ServerAddresses(
                controllers, joinAddresses("store", addresses), joinAddresses("http", addresses), extras);
    }

    /** Returns the member list. It is stored, because each ZooKeeper server is tied to its address. */
    private String readOrCreateMembers() throws IOException {
        Path file = directory.resolve("members");
        if (Files.notExists(file)) {
            List<String> members = new ArrayList<>();
            for (int i = 0; i < (adoptPreviousLayout() ? 1 : MEMBERS); i++) {
                members.add(ports.nextMember());
            }
            AtomicFileWriter.write(file, (String.join(",", members) + "\n").getBytes(StandardCharsets.UTF_8));
        }
        return Files.readString(file).strip();
    }

    /**
     * Moves the directories of version 0.4.0, which had one per process, to their members. Can be repeated after a crash.
     *
     * @return whether the cluster is from that version, and therefore has a single ZooKeeper server
     */
    private boolean adoptPreviousLayout() throws IOException {
        for (int number = 1; number <= MEMBERS; number++) {
            for (Settings.Role role : Settings.Role.values()) {
                Path previous = directory.resolve(role.text() + (role == Settings.Role.ZOOKEEPER ? "" : "-" + number));
                if (Files.exists(previous)) {
                    // Fails if the previous version is running.
                    DataDirectory.open(previous, ProcessLayout.marker(role)).close();
                    Files.move(
                            previous,
                            Files.createDirectories(directory.resolve(nameOf(number)))
                                    .resolve(role.text()));
                }
            }
        }
        return Files.exists(directory.resolve(nameOf(1)).resolve(Settings.Role.ZOOKEEPER.text()));
    }

    private static String nameOf(int number) {
        return "member-" + number;
    }

    private Member launchMember(int index, String ensemble) throws IOException {
        Map<Setting<?>, String> options = new LinkedHashMap<>();
        for (Setting<?> setting : SETTINGS) {
            options.put(setting, settings.text(setting));
        }
        for (Setting<Integer> port :
                List.of(Settings.CONTROLLER_PORT, Settings.STORE_PORT, Settings.HTTP_PORT, Settings.HAZELCAST_PORT)) {
            options.put(port, port(settings.get(port), index));
        }
        options.put(Settings.BUS_PORT, ports.next());
        options.put(Settings.BOOKIE_PORT, ports.next());
        options.put(Settings.MEMBERS, ensemble);
        options.put(Settings.MEMBER_ID, Integer.toString(index == 0 || ensemble.contains(",") ? index + 1 : 0));
        options.put(Settings.NODE, "node-" + (index + 1));
        options.put(
                Settings.TIER2,
                settings.get(Settings.TIER2)
                        .orElse(directory.resolve("tier2").toUri())
                        .toString());
        List<String> arguments = new ArrayList<>(List.of("server"));
        options.forEach((setting, value) -> arguments.add("--" + setting.name() + "=" + value));
        return launch(nameOf(index + 1), arguments);
    }

    /** Returns the configured port plus the node index, or a free port if the configured port is 0. */
    private String port(int first, int index) throws IOException {
        return first == 0 ? ports.next() : Integer.toString(first + index);
    }

    private static String joinAddresses(String name, List<JsonObject> addresses) {
        return String.join(
                ",", addresses.stream().map(each -> each.getString(name)).toList());
    }

    private record Member(String name, Process process, Path log) {}

    /** Starts a member process with its own data directory and log file. */
    private Member launch(String name, List<String> arguments) throws IOException {
        Path log = directory.resolve(name + ".log");
        List<String> command = new ArrayList<>(IGNORE_SIGINT);
        command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
        // These include the memory limits, which the launcher has sized for one member.
        command.addAll(ManagementFactory.getRuntimeMXBean().getInputArguments());
        String nodeOptions = System.getProperty(NODE_OPTIONS_PROPERTY);
        if (nodeOptions != null) {
            command.addAll(List.of(nodeOptions.split(",", -1)));
        }

        command.add("-D" + PARENT_PROPERTY + "=" + ProcessHandle.current().pid());
        command.addAll(List.of("-cp", System.getProperty("java.class.path"), Main.class.getName()));
        command.addAll(arguments);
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

    /** Watches all members, because the others would wait for one that has failed. */
    private static List<JsonObject> awaitReady(List<Member> members) throws IOException, InterruptedException {
        List<JsonObject> addresses = new ArrayList<>();
        for (Member member : members) {
            InputStream output = member.process.getInputStream();
            while (output.available() == 0) {
                for (Member any : members) {
                    if (!any.process.isAlive()) {
                        throw startFailure(any);
                    }
                }
                TimeUnit.MILLISECONDS.sleep(POLL_MILLIS);
            }
            try (BufferedReader lines = new BufferedReader(new InputStreamReader(output, StandardCharsets.UTF_8))) {
                String line = lines.readLine();
                if (line == null || !line.startsWith(READY)) {
                    throw startFailure(member);
                }
                addresses.add(new JsonObject(line.substring(READY.length())));
            }
        }
        return addresses;
    }

    private static StartException startFailure(Member member) throws IOException {
        return new StartException(
                member.name + " failed to start: " + lastLine(member.log) + " (see " + member.log + ")");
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
