/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.aws;

import io.headrace.persistence.ensemble.ZooKeeperMember;
import io.headrace.server.settings.Settings;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;

/** Runs Headrace on an instance, as a systemd service of an unprivileged user. */
final class ServiceManager {

    static final String USER = "headrace";

    /** The unit is not enabled, because the agent must attach the volume first, also after a reboot. */
    @SuppressWarnings("InlineFormatString") // Too long for its method.
    private static final String UNIT = """
            [Unit]
            Description=Headrace %1$s
            After=network-online.target
            RequiresMountsFor=%2$s
            AssertPathIsMountPoint=%2$s
            StartLimitIntervalSec=0
            [Service]
            User=headrace
            SyslogIdentifier=headrace-%1$s
            Environment=%3$s
            ExecStart=%4$s
            TimeoutStopSec=120
            Restart=always
            RestartSec=2
            SuccessExitStatus=143
            LimitNOFILE=65536
            TasksMax=infinity
            NoNewPrivileges=yes
            """;

    private final StackParameters stack;
    private final InstanceLayout layout;
    private final ProgramRunner programs;

    ServiceManager(StackParameters stack, InstanceLayout layout, ProgramRunner programs) {
        this.stack = stack;
        this.layout = layout;
        this.programs = programs;
    }

    private String command() {
        return stack.isCluster() ? "server" : "standalone";
    }

    /** Creates the user, whose group can read but not change all configuration files that are written afterwards. */
    void createUser() throws IOException, InterruptedException {
        if (programs.execute("id", USER).exitCode() != 0) {
            programs.run(
                    "useradd",
                    "--system",
                    "--home-dir",
                    layout.volume().toString(),
                    "--no-create-home",
                    "--shell",
                    "/usr/sbin/nologin",
                    USER);
        }
        programs.run(
                "install",
                "-d",
                "-g",
                USER,
                "-m",
                "2750",
                layout.configurationDirectory().toString());
    }

    /** Adapts the directories of a volume that comes from an earlier release or from a snapshot. */
    void prepareVolume(String machine) throws IOException {
        Path previousNode = layout.volume().resolve("server");
        Path node = layout.volume().resolve(Settings.Role.NODE.text());
        if (Files.exists(previousNode) && Files.notExists(node)) {
            Files.move(previousNode, node);
        }
        int id = StackParameters.MACHINES.indexOf(machine) + 1;
        // A restored ensemble has the host names of its new stack, and never contacts the old ones.
        if (stack.isCluster() && id > 0 && !stack.list("Snapshots").isEmpty()) {
            ZooKeeperMember.allowNewAddress(layout.volume().resolve(Settings.Role.ZOOKEEPER.text()), id);
        }
    }

    /** Starts the service, unless it is running with all its roles. */
    void start() throws IOException, InterruptedException {
        start("");
    }

    /** Starts only ZooKeeper and the bookie, as a rebuild requires. */
    void startWithoutNode() throws IOException, InterruptedException {
        start(" --roles zookeeper,bookie");
    }

    private void start(String options) throws IOException, InterruptedException {
        String javaOptions = stack.get("JavaOptions");
        String text = UNIT.formatted(
                command(),
                layout.volume(),
                javaOptions.isEmpty() ? "" : "\"HEADRACE_JAVA_OPTS=" + javaOptions + "\"",
                layout.launcher() + " " + command() + " --config " + layout.settingsFile() + options);
        if (!isInstalled() || !Files.readString(unitFile()).equals(text)) {
            stop();
            Files.createDirectories(unitFile().resolveSibling(""));
            Files.writeString(unitFile(), text);
        }
        programs.run("systemctl", "daemon-reload");
        programs.run("systemctl", "start", unit());
    }

    private String unit() {
        return "headrace-" + command() + ".service";
    }

    private Path unitFile() {
        return layout.root().resolve("etc/systemd/system").resolve(unit());
    }

    /** Stops the service if it is installed, and waits for its exit. */
    void stop() throws IOException, InterruptedException {
        if (isInstalled()) {
            programs.run("systemctl", "stop", unit());
        }
    }

    boolean isInstalled() {
        return Files.exists(unitFile());
    }

    /** Returns how often systemd has restarted the service after an exit. */
    int nodeRestarts() throws IOException, InterruptedException {
        return Integer.parseInt(programs.run("systemctl", "show", "--value", "--property=NRestarts", unit()));
    }

    /** Creates the class data archive in the background. It only speeds up restarts, so failures are ignored. */
    void prepareFastRestarts() throws IOException, InterruptedException {
        programs.execute(
                "systemd-run",
                "--no-block",
                "--collect",
                "--unit=headrace-prepare",
                "--property=Nice=19",
                "--property=KillSignal=SIGKILL",
                layout.launcher(),
                "prepare");
    }

    /** Runs a {@code headrace cluster} command, and returns its output. */
    String runClusterCommand(String... arguments) throws IOException, InterruptedException {
        return programs.run(Stream.concat(
                        Stream.of("env", "HEADRACE_CONFIG=" + layout.settingsFile(), layout.launcher(), "cluster"),
                        Stream.of(arguments))
                .toArray(String[]::new));
    }

    /** Returns the report of a rebuild from long-term storage, without changing anything. */
    String previewRebuild() throws IOException, InterruptedException {
        return programs.run(rebuildCommand(layout.root().resolve("var/tmp")).toArray(String[]::new));
    }

    /** Rebuilds the server or cluster from long-term storage, and returns the report. */
    String rebuild() throws IOException, InterruptedException {
        List<String> command = new ArrayList<>(List.of("runuser", "-u", USER, "--"));
        command.addAll(rebuildCommand(layout.volume()));
        command.add("--apply");
        return programs.run(command.toArray(String[]::new));
    }

    /** A rebuild unpacks all checkpoints, and {@code /tmp} is in memory on Amazon Linux. */
    private List<String> rebuildCommand(Path temporary) {
        List<String> command = new ArrayList<>(List.of(
                "env",
                "HEADRACE_JAVA_OPTS=-Djava.io.tmpdir=" + temporary + " " + stack.get("JavaOptions"),
                layout.launcher()));
        if (stack.isCluster()) {
            command.add("cluster");
        }
        command.addAll(List.of("rebuild", "--config", layout.settingsFile().toString()));
        return command;
    }
}
