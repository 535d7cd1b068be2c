/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterNetwork;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.TestMember;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;

/**
 * Runs a mixed workload on a cluster for an hour, or for {@code -Dheadrace.minutes}, and verifies that resource usage stays
 * flat. At these rates, ledgers roll over every ten minutes, so a short run does not cover their deletion.
 */
@Tag("soak")
@EnabledOnOs(OS.LINUX)
final class EnduranceIT {
    private static final Duration DURATION = Duration.ofMinutes(Long.getLong("headrace.minutes", 60));
    private static final Path REPORT = Path.of("target", "endurance.md");
    private static final int SAMPLES = 12;
    private static final int SLOWDOWN = 20;

    /** Each of the five partitions may be between creating a ledger and deleting the previous one. */
    private static final int LEDGER_TOLERANCE = 5;

    /** The cache is small, so that it fills early. */
    private static final ClusterSetup SETUP = new ClusterSetup(
            ClusterSpec.defaults().withPartitions(4, 1).with("cache-mib", "16").with("tier2-delay", "5s"),
            ClusterLayout.machines(ClusterLayout.MEMBERS),
            SharedStorage.Type.FILES,
            false,
            ProcessUsage.JAVA_OPTION);

    private static final List<TestMember> MEASURED = SETUP.layout().processes();

    private final UsageHistory history = new UsageHistory();

    /** Keeps the process logs and class histograms if the test fails. */
    @TempDir(cleanup = CleanupMode.ON_SUCCESS)
    Path temporary;

    @Test
    void keepsResourceUsageFlatUnderMixedWorkload() throws Exception {
        try (ObservedCluster cluster = ObservedCluster.start(temporary, ClusterNetwork.LOOPBACK, SETUP);
                HeadraceClient client = cluster.connect();
                EventClient webSocket = new WebSocketEventClient(cluster.gateways());
                ClusterTraffic traffic = new ClusterTraffic(client, client, List.of(webSocket), SLOWDOWN)) {
            cluster.awaitBalanced(MEASURED.size());
            traffic.add(new StreamChurnWorkload(cluster, webSocket));
            traffic.start();
            long start = System.nanoTime();
            for (int sample = 1; sample <= SAMPLES; sample++) {
                do {
                    traffic.awaitProgressOfAllClients();
                } while (System.nanoTime() - start < DURATION.toNanos() / SAMPLES * sample);
                measure(cluster);
                writeReport(Duration.ofNanos(System.nanoTime() - start), traffic);
            }
            traffic.check();
            assertThat(history.growing())
                    .as("growing resources (logs in %s):%n%s", temporary, history.toMarkdown())
                    .isEmpty();
            for (TestMember node : cluster.members(TestMember.Kind.NODE)) {
                assertThat(cluster.process(node).errorLines())
                        .as("reports of Netty's leak detector on %s", node)
                        .noneMatch(line -> line.contains("LEAK:"));
            }
        }
    }

    private void measure(ObservedCluster cluster) throws Exception {
        cluster.assertAllRunning();
        history.add("ledgers", cluster.ledgers().ledgers().size(), LEDGER_TOLERANCE);
        for (TestMember member : MEASURED) {
            Path histograms = Files.createDirectories(temporary.resolve("logs").resolve(member.host()));
            ProcessUsage usage = ProcessUsage.of(cluster.process(member).pid(), histograms);
            history.add(member + " live heap (MiB)", usage.heapMib(), 12);
            history.add(member + " direct memory (MiB)", usage.directMib(), 32);
            // Compiled code and the pages of preallocated caches become resident gradually.
            history.add(member + " resident memory (MiB)", usage.residentMib(), 128);
            history.add(member + " open files", usage.files(), 25);
            history.add(member + " threads", usage.threads(), 25);
        }
    }

    private void writeReport(Duration elapsed, ClusterTraffic traffic) throws IOException {
        Files.createDirectories(REPORT.getParent());
        Files.writeString(REPORT, """
                # Endurance test

                Operations in %d minutes: %s.

                Growth is the lowest sample in the last quarter minus the highest in the first half.

                %s""".formatted(elapsed.toMinutes(), traffic.totals(), history.toMarkdown()));
    }
}
