/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;

import io.headrace.testkit.net.TestPorts;
import io.headrace.testkit.runner.ChildJvm;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.flink.runtime.entrypoint.StandaloneSessionClusterEntrypoint;
import org.apache.flink.runtime.taskexecutor.TaskManagerRunner;

/**
 * A Flink cluster with the JobManager and TaskManagers in separate processes, built from the test class path and the
 * shaded connector jar. TaskManagers are restarted if they exit.
 */
public final class FlinkProcessCluster implements AutoCloseable {
    /** Matches the class path entries that are bundled in the connector jar. */
    private static final Pattern NOT_FLINK = Pattern.compile(
            ".*/(classes|test-classes|io/headrace|io/netty|io/vertx|io/reactivex|org/reactivestreams|com/google|com/fasterxml"
                    + "|flink-sql-connector-kafka)(/.*)?");

    private static final int MAX_REPLACEMENTS = 100;
    private static final int SLOTS = 6;

    private static final String LOGGING = """
            <configuration>
              <appender name="OUT" class="ch.qos.logback.core.ConsoleAppender">
                <encoder>
                  <pattern>%d{HH:mm:ss.SSS} %-5level [%thread] %logger{0} %msg%n</pattern>
                </encoder>
              </appender>
              <root level="WARN">
                <appender-ref ref="OUT"/>
              </root>
              <logger name="io.headrace" level="INFO"/>
            </configuration>
            """;

    private static final Pattern STATE = Pattern.compile("\"state\":\"([A-Z]+)\"");
    private static final Pattern MAX = Pattern.compile("\"max\":([0-9.E]+)");
    private static final Pattern REQUEST = Pattern.compile("\"request-id\":\"(\\w+)\"");
    private static final Pattern COMPLETED = Pattern.compile("\"id\":\"(COMPLETED)\"");
    private static final Pattern LOCATION = Pattern.compile("\"location\":\"([^\"]+)\"");
    private static final Pattern RESTARTS = Pattern.compile("\"value\":\"([0-9]+)\"");
    private static final Pattern JOB = Pattern.compile("JOB ([0-9a-f]{32})");

    private final HttpClient http = HttpClient.newHttpClient();
    private final Path directory;
    private final String classPath;
    private final int restPort;
    private Process jobManager;
    private final List<Process> taskManagers = new ArrayList<>();
    private int replacements;

    private FlinkProcessCluster(Path directory, boolean hasConnector, int taskManagers, int slots) throws IOException {
        this.directory = directory;
        this.classPath = classPath(hasConnector ? Stream.of(connector(), testClasses()) : Stream.empty());
        this.restPort = TestPorts.next();
        Files.createDirectories(directory.resolve("conf"));
        Files.write(directory.resolve("conf/config.yaml"), settings(TestPorts.next(), slots));
        Files.writeString(directory.resolve("conf/logback.xml"), LOGGING);
        this.replacements = MAX_REPLACEMENTS;
        this.jobManager = launchJobManager();
        synchronized (this) {
            for (int i = 0; i < taskManagers; i++) {
                this.taskManagers.add(launchTaskManager());
            }
        }
    }

    /**
     * Starts a cluster.
     *
     * @param directory the directory for logs and checkpoints
     */
    public static FlinkProcessCluster start(Path directory) throws IOException {
        return new FlinkProcessCluster(directory, true, 1, SLOTS);
    }

    /** Starts a cluster with one TaskManager per subtask. */
    public static FlinkProcessCluster startIsolated(Path directory, int subtasks) throws IOException {
        return new FlinkProcessCluster(directory, true, subtasks, 1);
    }

    /** Starts a cluster without the connector jar, so each job must supply it. */
    public static FlinkProcessCluster startWithoutConnector(Path directory) throws IOException {
        return new FlinkProcessCluster(directory, false, 1, SLOTS);
    }

    private List<String> settings(int rpcPort, int slots) {
        return List.of(
                "jobmanager.rpc.address: 127.0.0.1",
                "jobmanager.rpc.port: " + rpcPort,
                "jobmanager.bind-host: 127.0.0.1",
                "rest.address: 127.0.0.1",
                "rest.bind-address: 127.0.0.1",
                "rest.port: " + restPort,
                "taskmanager.host: 127.0.0.1",
                "taskmanager.bind-host: 127.0.0.1",
                "taskmanager.numberOfTaskSlots: " + slots,
                // Normally computed by Flink's startup scripts.
                "taskmanager.cpu.cores: 1.0",
                "taskmanager.memory.framework.heap.size: 128m",
                "taskmanager.memory.framework.off-heap.size: 128m",
                "taskmanager.memory.task.heap.size: 256m",
                "taskmanager.memory.task.off-heap.size: 128m",
                "taskmanager.memory.jvm-metaspace.size: 256m",
                "taskmanager.memory.jvm-overhead.min: 192m",
                "taskmanager.memory.jvm-overhead.max: 192m",
                "taskmanager.memory.network.min: 64m",
                "taskmanager.memory.network.max: 64m",
                "taskmanager.memory.managed.size: 32m",
                "heartbeat.interval: 1000",
                "heartbeat.timeout: 20000",
                "restart-strategy.type: fixed-delay",
                "restart-strategy.fixed-delay.attempts: 1000",
                "restart-strategy.fixed-delay.delay: 200 ms",
                "execution.checkpointing.dir: " + checkpoints().toUri(),
                "execution.checkpointing.externalized-checkpoint-retention: RETAIN_ON_CANCELLATION",
                "io.tmp.dirs: " + directory);
    }

    private Path checkpoints() {
        return directory.resolve("checkpoints");
    }

    private Process launchJobManager() {
        return launch("jobmanager", classPath, StandaloneSessionClusterEntrypoint.class, "--configDir", conf());
    }

    private Process launchTaskManager() {
        Process process = launch("taskmanager", classPath, TaskManagerRunner.class, "--configDir", conf());
        var unused = process.onExit().thenRun(this::replaceTaskManager);
        return process;
    }

    private String conf() {
        return directory.resolve("conf").toString();
    }

    private synchronized void replaceTaskManager() {
        taskManagers.replaceAll(process -> !process.isAlive() && --replacements >= 0 ? launchTaskManager() : process);
    }

    private synchronized Process taskManager() {
        return taskManagers.get(0);
    }

    /** Sends SIGKILL to the first TaskManager, waits for it to exit and returns its PID. */
    public long killTaskManager() {
        return taskManager().destroyForcibly().onExit().join().pid();
    }

    /**
     * Enables or disables TaskManager restarts (enabled by default). Enabling immediately restarts any dead
     * TaskManager.
     */
    public synchronized void setRestartTaskManagers(boolean enabled) {
        replacements = enabled ? MAX_REPLACEMENTS : 0;
        replaceTaskManager();
    }

    /**
     * Runs a program that submits a job and waits for the program to exit.
     *
     * @return the job ID, which the program prints after {@code JOB}
     */
    public String submit(Class<?> program, String... arguments) throws IOException, InterruptedException {
        return submit(Stream.of(connector(), testClasses()), program, arguments);
    }

    /** Like {@link #submit}, but without the connector on the program's class path. */
    public String submitWithoutConnector(Class<?> program, String... arguments)
            throws IOException, InterruptedException {
        return submit(Stream.of(testClasses()), program, arguments);
    }

    private String submit(Stream<Path> extraEntries, Class<?> program, String... arguments)
            throws IOException, InterruptedException {
        Path log = directory.resolve("submit.log");
        Files.deleteIfExists(log);
        List<String> all = new ArrayList<>(List.of("127.0.0.1", String.valueOf(restPort)));
        all.addAll(List.of(arguments));
        Process process = launch("submit", classPath(extraEntries), program, all.toArray(new String[0]));
        boolean hasExited = process.waitFor(HANG_SECONDS, TimeUnit.SECONDS);
        process.destroyForcibly();
        String output = Files.readString(log);
        Matcher job = JOB.matcher(output);
        if (!hasExited || !job.find()) {
            throw new IllegalStateException("job submission failed:\n" + output);
        }
        return job.group(1);
    }

    private Process launch(String name, String jars, Class<?> program, String... arguments) {
        List<String> command = ChildJvm.command(
                "-Xmx512m",
                // Small enough to expose a class loader leak within a few jobs.
                "-XX:MaxMetaspaceSize=192m",
                "-Djava.net.preferIPv4Stack=true",
                "-Dlogback.configurationFile=" + directory.resolve("conf/logback.xml"),
                "--add-opens=java.base/java.util=ALL-UNNAMED",
                "--add-opens=java.base/java.lang=ALL-UNNAMED",
                "-cp",
                jars,
                program.getName());
        command.addAll(List.of(arguments));
        try {
            Process process = new ProcessBuilder(command)
                    .redirectErrorStream(true)
                    .redirectOutput(ProcessBuilder.Redirect.appendTo(
                            directory.resolve(name + ".log").toFile()))
                    .start();
            Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
            return process;
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a class path with the given entries and Flink's jars. */
    private static String classPath(Stream<Path> extraEntries) {
        Stream<String> flink = Arrays.stream(
                        System.getProperty("java.class.path").split(File.pathSeparator))
                .filter(entry -> !NOT_FLINK.matcher(entry).matches());
        return Stream.concat(extraEntries.map(Path::toString), flink).collect(Collectors.joining(File.pathSeparator));
    }

    private static Path testClasses() {
        return Path.of(URI.create(FlinkProcessCluster.class
                .getProtectionDomain()
                .getCodeSource()
                .getLocation()
                .toString()));
    }

    /** Returns the shaded connector jar. */
    public static Path connector() {
        try (Stream<Path> built = Files.list(testClasses().resolveSibling("."))) {
            return built.filter(file ->
                            file.getFileName().toString().matches("headrace-connector-flink-[^a-z]*(SNAPSHOT)?\\.jar"))
                    .findFirst()
                    .orElseThrow(() -> new IllegalStateException("connector jar not found in target; run mvn package"))
                    .toAbsolutePath();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the Flink job status, or empty if the JobManager is unreachable or the job is unknown. */
    public Optional<String> state(String job) throws InterruptedException {
        return query("/jobs/" + job, STATE);
    }

    private Optional<String> query(String path, Pattern pattern) throws InterruptedException {
        return send(request(path).build(), pattern);
    }

    private HttpRequest.Builder request(String path) {
        return HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + restPort + path));
    }

    private Optional<String> send(HttpRequest request, Pattern pattern) throws InterruptedException {
        try {
            HttpResponse<String> response = http.send(request, HttpResponse.BodyHandlers.ofString());
            Matcher found = pattern.matcher(response.body());
            return found.find() ? Optional.of(found.group(1)) : Optional.empty();
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the last reported TaskManager metaspace usage in bytes, or empty if not yet reported. */
    public Optional<Integer> metaspace() throws InterruptedException {
        return query("/taskmanagers/metrics?agg=max&get=Status.JVM.Memory.Metaspace.Used", MAX)
                .map(Double::valueOf)
                .map(Double::intValue);
    }

    /** Returns the first TaskManager's thread count. Linux only. */
    public long threads() throws IOException {
        try (Stream<Path> all = Files.list(taskManagerProcPath("task"))) {
            return all.count();
        }
    }

    private Path taskManagerProcPath(String entry) {
        return Path.of("/proc", Long.toString(taskManager().pid()), entry);
    }

    /** Returns the first TaskManager's open socket count. Linux only. */
    public long sockets() throws IOException {
        try (Stream<Path> open = Files.list(taskManagerProcPath("fd"))) {
            return open.filter(FlinkProcessCluster::isSocket).count();
        }
    }

    private static boolean isSocket(Path descriptor) {
        try {
            return Files.readSymbolicLink(descriptor).toString().startsWith("socket:");
        } catch (IOException closed) {
            return false;
        }
    }

    /** Stops a running job with a savepoint and returns the savepoint location. */
    public String stop(String job) throws InterruptedException {
        String body =
                "{\"targetDirectory\":\"" + directory.resolve("savepoints").toUri() + "\"}";
        HttpRequest stop = request("/jobs/" + job + "/stop")
                .POST(HttpRequest.BodyPublishers.ofString(body))
                .build();
        String progress = "/jobs/" + job + "/savepoints/" + send(stop, REQUEST).orElseThrow();
        FlinkJobUtils.awaitLong(() -> query(progress, COMPLETED).isPresent());
        String output = query(progress, Pattern.compile("(.*)")).orElse("");
        return query(progress, LOCATION).orElseThrow(() -> new IllegalStateException("savepoint failed: " + output));
    }

    /** Cancels a job asynchronously if it is still running. */
    public void cancel(String job) {
        HttpRequest cancel = request("/jobs/" + job)
                .method("PATCH", HttpRequest.BodyPublishers.noBody())
                .build();
        var unused = http.sendAsync(cancel, HttpResponse.BodyHandlers.discarding());
    }

    /** Waits for a checkpoint that starts after this call to complete. */
    public void awaitNextCheckpoint(String job) {
        // Skip a checkpoint that may already be in progress.
        int next = latestCheckpoint(job).map(FlinkProcessCluster::checkpointId).orElse(0) + 2;
        FlinkJobUtils.awaitLong(() ->
                latestCheckpoint(job).map(FlinkProcessCluster::checkpointId).orElse(0) >= next);
    }

    private static int checkpointId(Path checkpoint) {
        return Integer.parseInt(checkpoint.getFileName().toString().replace("chk-", ""));
    }

    /** Returns a job's last reported restart count, or empty if not yet reported. */
    public Optional<Integer> restarts(String job) throws InterruptedException {
        return query("/jobs/" + job + "/metrics?get=numRestarts", RESTARTS).map(Integer::valueOf);
    }

    /** Kills and restarts the JobManager, which discards all jobs. */
    public synchronized void replaceJobManager() {
        jobManager.destroyForcibly().onExit().join();
        jobManager = launchJobManager();
    }

    /** Returns a job's latest completed checkpoint. */
    public Optional<Path> latestCheckpoint(String job) {
        try (Stream<Path> all = Files.list(checkpoints().resolve(job))) {
            return all.filter(checkpoint -> Files.exists(checkpoint.resolve("_metadata")))
                    .max(Comparator.comparingInt(FlinkProcessCluster::checkpointId));
        } catch (IOException e) {
            return Optional.empty();
        }
    }

    /** Returns the JobManager and TaskManager logs. */
    public String readLogs() throws IOException {
        return Files.readString(directory.resolve("jobmanager.log"))
                + Files.readString(directory.resolve("taskmanager.log"));
    }

    @Override
    public void close() {
        // Waiting for an exit under the lock can deadlock, because the thread that reports exits needs it.
        List<Process> running;
        synchronized (this) {
            replacements = 0;
            running = List.copyOf(taskManagers);
        }
        running.forEach(process -> process.destroyForcibly().onExit().join());
        jobManager.destroyForcibly().onExit().join();
    }
}
