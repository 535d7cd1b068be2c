/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/** Injects the {@link MachineFaults}. Its namespaces confine all traffic and mounts, and end all its processes with it. */
@Tag("soak")
final class MachineFaultIT {
    @Test
    void servesAndNamesFaultyMachine(@TempDir(cleanup = CleanupMode.ON_SUCCESS) Path directory) throws Exception {
        List<String> command = new ArrayList<>(
                List.of("unshare", "--map-root-user", "--net", "--pid", "--mount-proc", "--kill-child"));
        command.addAll(List.of(
                Path.of(System.getProperty("java.home"), "bin", "java").toString(),
                "-XX:TieredStopAtLevel=1",
                "-XX:+UseSerialGC",
                "-Dvertx.disableDnsResolver=true",
                "-Dsun.net.inetaddr.ttl=1",
                "-Djdk.net.hosts.file=" + NamespaceNetwork.hostsFile(directory)));
        System.getProperties().stringPropertyNames().stream()
                .filter(name -> name.matches("(headrace|logback)\\..*"))
                .forEach(name -> command.add("-D" + name + "=" + System.getProperty(name)));
        command.addAll(List.of(
                "-cp",
                System.getProperty("java.class.path"),
                ConfiguredCampaign.class.getName(),
                directory.toString()));
        Path log = Path.of("target", "machine-faults.log");
        Process campaign = new ProcessBuilder(command)
                .redirectErrorStream(true)
                .redirectOutput(log.toFile())
                .start();
        try {
            assertThat(campaign.waitFor())
                    .as("logs are in %s:%n%s", directory, Files.readString(log))
                    .isZero();
        } finally {
            campaign.destroyForcibly();
        }
    }
}
