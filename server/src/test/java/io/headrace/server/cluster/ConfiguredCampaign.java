/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import io.headrace.server.cluster.FaultType.Layer;
import io.headrace.server.security.ClusterSecurity;
import io.headrace.testkit.process.ClusterLayout;
import io.headrace.testkit.process.ClusterSpec;
import io.headrace.testkit.process.TestMember;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import org.slf4j.LoggerFactory;

/** Runs a {@link FaultCampaign} as the system properties in docs/reference/fault-testing.md describe it, and writes its report. */
final class ConfiguredCampaign {
    static final String PROPERTIES = "headrace.faults.";

    private static final int DEFAULT_COUNT = 100;

    private final Path directory;
    private final boolean usesMachines;
    private final Path report;
    private final String quorums = property("quorums", "2/2/2");
    private final SharedStorage.Type storage = SharedStorage.Type.valueOf(
            property("storage", "hdfs").toUpperCase(Locale.ROOT).replace('-', '_'));
    private final boolean separatesRoles;

    /** @param usesMachines selects a {@link NamespaceNetwork} and its faults instead of a {@link ProxyNetwork} */
    ConfiguredCampaign(Path directory, boolean usesMachines) {
        this.directory = directory;
        this.usesMachines = usesMachines;
        report = Path.of(property("report", usesMachines ? "target/machine-faults.md" : "target/faults.md"));
        separatesRoles =
                !usesMachines && (property("roles", "combined").equals("separate") || !quorums.equals("2/2/2"));
    }

    /** Runs the machine faults in the namespaces of {@link MachineFaultIT}. The argument is the directory for data and logs. */
    public static void main(String[] arguments) {
        try {
            new ConfiguredCampaign(Path.of(arguments[0]), true).run();
            System.exit(0);
        } catch (Exception | AssertionError e) {
            LoggerFactory.getLogger(ConfiguredCampaign.class).error("The campaign failed", e);
            System.exit(1);
        }
    }

    /** Returns settings with which storage faults take effect, and are repaired, within seconds. */
    static ClusterSpec withShortDelays(ClusterSpec spec) {
        return spec.with("tier2-delay", "5s").with("bookie-timeout", property("bookie-timeout", "6s"));
    }

    private static String property(String name, String defaultValue) {
        return System.getProperty(PROPERTIES + name, defaultValue);
    }

    void run() throws Exception {
        long seed = Long.getLong(PROPERTIES + "seed", System.nanoTime());
        System.out.println("Fault seed: " + seed);
        Random random = new Random(seed);
        FaultPlan plan = plan(random);
        Files.writeString(report, "### Seed " + seed + ", " + quorums + ", " + property("storage", "hdfs") + "\n\n");
        try (ObservedCluster cluster = start(plan);
                FaultCampaign campaign = new FaultCampaign(cluster, property("pravega", ""), this::append)) {
            campaign.run(plan, random, Duration.ofMinutes(Integer.getInteger(PROPERTIES + "limit", 24 * 60)));
            if (separatesRoles) {
                campaign.exceedReplicationFactor();
            }
        } catch (Exception | AssertionError e) {
            append("\nFailed: " + e + "\n\nLogs: " + directory);
            throw e;
        }
    }

    private FaultPlan plan(Random random) {
        String rounds = property("plan", "");
        if (!rounds.isEmpty()) {
            return FaultPlan.parse(rounds);
        }
        int count = Integer.getInteger(
                PROPERTIES + "count", usesMachines ? FaultPlan.countTypes(this::isSelected) : DEFAULT_COUNT);
        return FaultPlan.random(random, count, separatesRoles, this::isSelected);
    }

    private boolean isSelected(FaultType fault) {
        boolean needsHdfs = fault.layer() == Layer.HDFS || fault.name().endsWith(MachineFaults.NO_STORAGE);
        return fault.name().matches(property("only", ".*"))
                && usesMachines == (fault.layer() == Layer.MACHINE)
                && (separatesRoles || !fault.name().endsWith(DiskFaults.BEFORE_FAILOVER))
                && (storage != SharedStorage.Type.FILES || !needsHdfs);
    }

    private ObservedCluster start(FaultPlan plan) throws Exception {
        ClusterSpec spec = ClusterSpec.defaults().withQuorums(quorums);
        for (String setting : List.of("cluster-manager", "session-timeout")) {
            String value = property(setting, "");
            spec = value.isEmpty() ? spec : spec.with(setting, value);
        }
        // With a spare bookie, writes continue while one is down.
        int bookies = spec.ensembleSize() + 1;
        ClusterLayout layout = separatesRoles ? ClusterLayout.separateRoles(bookies) : ClusterLayout.machines(bookies);
        if (usesMachines) {
            NamespaceNetwork network = new NamespaceNetwork(directory, layout.processes());
            String javaOptions =
                    "-Xmx1g -XX:+UseSerialGC " + ProxyNetwork.resolveThrough(NamespaceNetwork.hostsFile(directory));
            return ObservedCluster.start(
                    directory,
                    network,
                    new ClusterSetup(withSecurity(spec, layout), layout, storage, false, javaOptions));
        }
        boolean fillsDisks = plan.count(name -> name.startsWith(DiskFaults.FULL)) > 0;
        return ObservedCluster.start(
                directory,
                new ProxyNetwork(directory),
                new ClusterSetup(withShortDelays(spec), layout, storage, fillsDisks, ""));
    }

    private ClusterSpec withSecurity(ClusterSpec spec, ClusterLayout layout) throws Exception {
        if (!Boolean.getBoolean(PROPERTIES + "tls")) {
            return spec.with("security", "open");
        }
        List<String> hosts = layout.processes().stream().map(TestMember::host).toList();
        Path certificate = ClusterSecurity.prepare(directory.resolve("security"), hosts);
        return spec.with("security", "tls").with("cluster-certificate", certificate.toString());
    }

    private void append(String line) {
        try {
            Files.writeString(report, line + "\n", StandardOpenOption.APPEND);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
