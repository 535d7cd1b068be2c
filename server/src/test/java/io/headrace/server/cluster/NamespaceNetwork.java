/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.platform.AtomicFileWriter;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterNetwork;
import io.headrace.testkit.process.TestMember;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/**
 * Runs each process of a cluster on its own {@link Machine}, where it finds its address itself. The test's JVM must run in
 * private network and mount namespaces, and resolve host names through {@link #hostsFile}.
 */
final class NamespaceNetwork implements ClusterNetwork {
    private final Path directory;
    private final Map<TestMember, Machine> machines = new LinkedHashMap<>();

    /** Machines without a name in the cluster. A retired machine keeps discarding packets. */
    private final List<Machine> others = new ArrayList<>();

    NamespaceNetwork(Path directory, List<TestMember> processes) throws Exception {
        this.directory = directory;
        Machine.createHub();
        Path source =
                Path.of(NamespaceNetwork.class.getResource("/sync-delay.c").toURI());
        Machine.run(List.of("gcc", "-shared", "-fPIC", "-o", syncDelayLibrary(), source.toString()));
        for (TestMember process : processes) {
            machines.put(process, new Machine(directory.resolve(process.host())));
        }
        writeHostsFile();
    }

    static Path hostsFile(Path directory) {
        return directory.resolve("hosts");
    }

    private String syncDelayLibrary() {
        return directory.resolve("sync-delay.so").toString();
    }

    private void writeHostsFile() throws IOException {
        StringBuilder hosts = new StringBuilder("127.0.0.1 localhost "
                + Files.readAllLines(Path.of("/proc/sys/kernel/hostname")).get(0) + "\n");
        machines.forEach((process, machine) -> hosts.append(machine.address() + " " + process.host() + "\n"));
        AtomicFileWriter.write(hostsFile(directory), hosts.toString().getBytes(StandardCharsets.UTF_8));
    }

    /** Starts long-term storage that all machines reach, and that their disk faults do not affect. */
    SharedStorage startStorage(SharedStorage.Type type) throws Exception {
        Path shared = Files.createDirectory(directory.resolve("shared"));
        if (type == SharedStorage.Type.FILES) {
            Machine.run(List.of("mount", "-t", "tmpfs", "shared", shared.toString()));
        }
        return SharedStorage.start(type, shared, Machine.HUB);
    }

    @Override
    public String hostOf(TestMember process) {
        return process.host();
    }

    @Override
    public String externalHostOf(TestMember process) {
        return process.host();
    }

    @Override
    public void configure(TestMember process, Map<String, String> settings, ProcessBuilder command) {
        placeOn(machineOf(process), process, settings, command);
    }

    /** Like {@link #configure}, for any machine. */
    void placeOn(Machine machine, TestMember process, Map<String, String> settings, ProcessBuilder command) {
        settings.remove("member-id");
        settings.remove("node");
        if (process.number() >= ClusterLayout.MEMBERS) {
            // All machines here have the same host name.
            settings.put("advertised-host", process.host());
        }
        settings.put("data", machine.directory().resolve("data").toString());
        settings.put("zone", "zone-" + process.number());
        command.environment().put("LD_PRELOAD", syncDelayLibrary());
        machine.enter(command);
    }

    Machine machineOf(TestMember process) {
        return Objects.requireNonNull(machines.get(process));
    }

    /** Creates a machine at a new address from a snapshot of a suspended machine's disk. */
    Machine copy(TestMember process) throws IOException, InterruptedException {
        Path disk = directory.resolve("copy-" + others.size());
        Machine.run(List.of(
                "cp",
                "--archive",
                "--sparse=always",
                machineOf(process).directory().toString(),
                disk.toString()));
        Machine copy = new Machine(disk);
        others.add(copy);
        return copy;
    }

    /** Moves a host name to another machine. */
    void replace(TestMember process, Machine successor) throws IOException {
        others.add(machines.put(process, successor));
        writeHostsFile();
    }

    @Override
    public void close() {
        machines.values().forEach(Machine::close);
        others.forEach(Machine::close);
    }
}
