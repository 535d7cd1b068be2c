/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

/** A network namespace and a directory for the process of one machine. */
final class Machine implements AutoCloseable {
    /** The address of the test process, which must itself run in a private namespace. */
    static final String HUB = "198.18.0.1";

    private static final AtomicInteger LAST_HOST = new AtomicInteger(1);

    private final Path directory;
    private final String address;

    /** Keeps the namespace alive. It exits with this JVM, which holds its standard input. */
    private final Process holder;

    /** Connects a machine to the hub, at an address that has not been used before. */
    Machine(Path directory) throws IOException, InterruptedException {
        int host = LAST_HOST.incrementAndGet();
        this.directory = Files.createDirectories(directory);
        this.address = "198.18." + host / 256 + "." + host % 256;
        holder = new ProcessBuilder("unshare", "--net", "sh", "-c", "echo && exec cat").start();
        assertThat(holder.getInputStream().read()).as("the namespace exists").isPositive();
        run("ip link add name veth" + host + " up master hub type veth peer name eth0 netns " + holder.pid());
        runInside("ip link set lo up");
        runInside("ip address add " + address + "/16 dev eth0");
        runInside("ip link set eth0 up");
    }

    static void createHub() throws IOException, InterruptedException {
        assertThat(run("ip -oneline link show up"))
                .as("interfaces in a private namespace")
                .isEmpty();
        run("ip link set lo up");
        // Without a fixed hardware address, the bridge would change it as machines come and go.
        run("ip link add name hub address 02:00:00:00:00:01 up type bridge");
        run("ip address add " + HUB + "/16 dev hub");
        // The documented remedy for the Pravega client, which would otherwise wait three minutes for a lost machine.
        Files.writeString(Path.of("/proc/sys/net/ipv4/tcp_retries2"), "5");
        // HDFS advertises a DataNode under the source address of its loopback connection to the NameNode.
        run("ip route replace local 127.0.0.1 dev lo table local src " + HUB);
    }

    private static String run(String command) throws IOException, InterruptedException {
        return run(List.of(command.split(" ", -1)));
    }

    /** Runs a program, which must succeed, and returns its output. */
    static String run(List<String> command) throws IOException, InterruptedException {
        Process process = new ProcessBuilder(command).redirectErrorStream(true).start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor()).as("%s: %s", command, output).isZero();
        return output;
    }

    private void runInside(String command) throws IOException, InterruptedException {
        run("nsenter --net --target " + holder.pid() + " " + command);
    }

    String address() {
        return address;
    }

    Path directory() {
        return directory;
    }

    /** Makes a command run on this machine. */
    void enter(ProcessBuilder command) {
        command.command().addAll(0, List.of("nsenter", "--net", "--target", Long.toString(holder.pid())));
        command.environment()
                .put("SYNC_DELAY_FILE", directory.resolve("sync-delay").toString());
    }

    /**
     * Discards packets without a reset.
     *
     * @param hook {@code input} or {@code output}
     * @param match an nftables expression
     */
    void drop(String hook, String match) throws IOException, InterruptedException {
        runInside(
                "nft add table inet faults ; add chain inet faults %1$s { type filter hook %1$s priority 0 ; } ; add rule inet faults %1$s %2$s drop"
                        .formatted(hook, match));
    }

    void isolate() throws IOException, InterruptedException {
        drop("input", "iif eth0");
        drop("output", "oif eth0");
    }

    void delaySyncs(Duration delay) throws IOException {
        try (RandomAccessFile file =
                new RandomAccessFile(directory.resolve("sync-delay").toFile(), "rw")) {
            file.setLength(delay.toMillis());
        }
    }

    /** Ends all faults. */
    void repair() throws IOException, InterruptedException {
        runInside("nft flush ruleset");
        delaySyncs(Duration.ZERO);
    }

    @Override
    public void close() {
        holder.destroyForcibly();
    }
}
