/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.ClientOptions;
import io.headrace.client.HeadraceClient;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.persistence.tls.ZooKeeperSslContextSupplier;
import io.headrace.platform.AtomicFileWriter;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.ServerProcess;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Runs a {@link ClusterSpec} in the layout of the runbooks, with default ports and timeouts: each {@link Machine} runs
 * one process, and the first three are the members. There is one more machine than the ensemble size.
 */
final class MachineCluster implements AutoCloseable {
    private static final int ZOOKEEPERS = 3;
    private static final String ZOOKEEPER = "m1:2181,m2:2181,m3:2181";
    private static final int TIMEOUT_MILLIS = 6_000;

    private final ClusterSpec spec;
    private final Path directory;
    private final Path logs;
    private final Optional<ProcessCertificate> certificate;
    private final Map<String, Machine> machines = new TreeMap<>();

    /** Machines without a name in the cluster. A retired machine keeps discarding packets. */
    private final List<Machine> others = new ArrayList<>();

    private @Nullable ClusterAdmin admin;

    MachineCluster(ClusterSpec spec, boolean usesTls, Path directory) throws Exception {
        this.spec = spec;
        this.directory = directory;
        this.logs = Files.createDirectories(directory.resolve("logs"));
        Path source = Path.of(MachineCluster.class.getResource("/sync-delay.c").toURI());
        Machine.run(List.of(
                "gcc",
                "-shared",
                "-fPIC",
                "-o",
                directory.resolve("sync-delay.so").toString(),
                source.toString()));
        for (int number = 1; number <= spec.ensembleSize() + 1; number++) {
            machines.put("m" + number, new Machine("m" + number, directory.resolve("m" + number)));
        }
        writeHostsFile();
        Path security = directory.resolve("security");
        certificate = usesTls
                ? Optional.of(new ProcessCertificate(
                        ClusterSecurity.prepare(security, List.copyOf(machines.keySet())),
                        security.resolve("authority.pem")))
                : Optional.empty();
        certificate.ifPresent(ProcessCertificate::enableForZooKeeperClients);
    }

    static String loopbackEntry() throws IOException {
        return "127.0.0.1 localhost "
                + Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).get(0) + "\n";
    }

    private void writeHostsFile() throws IOException {
        StringBuilder hosts = new StringBuilder(loopbackEntry());
        machines.values().forEach(machine -> hosts.append(machine.address() + " " + machine.name() + "\n"));
        AtomicFileWriter.write(directory.resolve("hosts"), hosts.toString().getBytes(StandardCharsets.UTF_8));
    }

    List<Machine> machines() {
        return List.copyOf(machines.values());
    }

    List<Machine> machinesExcept(Machine excluded) {
        return machines().stream()
                .filter(machine -> !machine.name().equals(excluded.name()))
                .toList();
    }

    static boolean hasZooKeeper(Machine machine) {
        return number(machine) <= ZOOKEEPERS;
    }

    private static int number(Machine machine) {
        return Integer.parseInt(machine.name().substring(1));
    }

    /** Starts the processes that have not been started or were killed, and waits until they are ready. */
    void start(List<Machine> targets) {
        List<Machine> missing =
                targets.stream().filter(machine -> !machine.isStarted()).toList();
        missing.forEach(this::launch);
        missing.forEach(machine -> machine.process().awaitReady());
    }

    /** Each member finds its address and name itself. */
    void launch(Machine machine) {
        Map<String, String> settings = new HashMap<>(spec.deviations());
        settings.put("members", "m1,m2,m3");
        settings.put("data", machine.directory().resolve("data").toString());
        settings.put("security", certificate.isPresent() ? "tls" : "open");
        if (!hasZooKeeper(machine)) {
            // All machines here have the same host name.
            settings.put("advertised-host", machine.name());
        }
        ProcessBuilder command = command(List.of("server"), settings);
        command.environment()
                .put("LD_PRELOAD", directory.resolve("sync-delay.so").toString());
        command.environment().put("HEADRACE_ZONE", "zone-" + number(machine));
        machine.launch(command, logs);
    }

    private ProcessBuilder command(List<String> words, Map<String, String> settings) {
        ProcessBuilder command = ServerProcess.command(words);
        command.command().addAll(ClusterSpec.toOptions(settings));
        certificate.ifPresent(tls -> command.environment()
                .put("HEADRACE_CLUSTER_CERTIFICATE", tls.file().toString()));
        command.environment()
                .put(
                        ServerProcess.JAVA_OPTIONS_VARIABLE,
                        "-Xmx1g -XX:TieredStopAtLevel=1 -XX:+UseSerialGC -Dvertx.disableDnsResolver=true"
                                + " -Djdk.net.hosts.file=" + directory.resolve("hosts"));
        return command;
    }

    /** Runs an operator command, checks its exit code and returns its output. */
    String run(int exitCode, String... words) throws InterruptedException {
        try (ServerProcess process =
                ServerProcess.start(command(List.of(words), Map.of("zookeeper", ZOOKEEPER)), logs, "command")) {
            assertThat(process.awaitExit()).as(process.toString()).isEqualTo(exitCode);
            return process.output();
        }
    }

    /** Creates a machine at a new address from a snapshot of a suspended machine's disk. */
    Machine copy(Machine original) throws IOException, InterruptedException {
        Path disk = directory.resolve("copy-" + others.size());
        Machine.run(List.of(
                "cp", "--archive", "--sparse=always", original.directory().toString(), disk.toString()));
        Machine copy = new Machine(original.name(), disk);
        others.add(copy);
        return copy;
    }

    /** Moves a host name to another machine. */
    void replaceWith(Machine successor) throws IOException {
        others.add(machines.put(successor.name(), successor));
        writeHostsFile();
    }

    HeadraceClient connect() {
        String scheme = certificate.isPresent() ? "tls://" : "tcp://";
        ClientOptions options = ClientOptions.of(machines.keySet().stream()
                        .map(name -> URI.create(scheme + name + ":9090"))
                        .toArray(URI[]::new))
                .withDeadline(Duration.ofMinutes(5));
        return HeadraceClient.connect(
                certificate.map(tls -> options.withTrust(tls.caFile())).orElse(options));
    }

    interface Query<T> {
        T run(ClusterAdmin admin) throws InterruptedException;
    }

    /** Reads from ZooKeeper, and reconnects if its server fails. */
    <T> T query(Query<T> query) {
        AtomicReference<T> result = new AtomicReference<>();
        eventually("ZooKeeper responds", () -> {
            try {
                admin = admin == null ? ClusterAdmin.connect(ZOOKEEPER, TIMEOUT_MILLIS) : admin;
                result.set(query.run(admin));
                return true;
            } catch (ClusterException e) {
                disconnect();
                return false;
            }
        });
        return result.get();
    }

    /** Returns a field of a ZooKeeper server's status, or empty if the server is not serving. */
    Optional<String> zooKeeperStatus(Machine machine, String field) {
        return exchange(machine, 2181, "srvr")
                .lines()
                .filter(line -> line.startsWith(field + ": "))
                .map(line -> line.substring(field.length() + 2))
                .findFirst();
    }

    /** Returns a complete HTTP response, or the connection error. */
    String get(Machine machine, int port, String path) {
        return exchange(
                machine, port, "GET " + path + " HTTP/1.0\r\nHost: " + machine.name() + ":" + port + "\r\n\r\n");
    }

    private String exchange(Machine machine, int port, String request) {
        try (Socket socket = certificate.isPresent()
                ? new ZooKeeperSslContextSupplier().get().getSocketFactory().createSocket()
                : new Socket()) {
            socket.connect(new InetSocketAddress(InetAddress.getByName(machine.name()), port), TIMEOUT_MILLIS);
            socket.setSoTimeout(TIMEOUT_MILLIS);
            socket.getOutputStream().write(request.getBytes(StandardCharsets.UTF_8));
            return new String(socket.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        } catch (IOException e) {
            return e.toString();
        }
    }

    private void disconnect() {
        if (admin != null) {
            admin.close();
            admin = null;
        }
    }

    @Override
    public void close() {
        disconnect();
        machines.values().forEach(Machine::close);
        others.forEach(Machine::close);
    }
}
