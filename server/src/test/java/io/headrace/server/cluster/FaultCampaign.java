/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cluster;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.HeadraceClient;
import io.headrace.server.cluster.FaultType.Context;
import io.headrace.server.cluster.FaultType.Steps;
import io.headrace.testkit.process.TestMember;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** Runs a {@link FaultPlan} against a cluster under light traffic, and reports each round as a row of a Markdown table. */
final class FaultCampaign implements AutoCloseable {
    /** Divides the workload rates, so that several campaigns can share a small machine. */
    private static final int SLOWDOWN = 80;

    private final ObservedCluster cluster;
    private final Consumer<String> report;
    private final HeadraceClient client;
    private final List<EventClient> otherClients = new ArrayList<>();
    private final ClusterTraffic traffic;
    private final ColdStreamFixture coldStreams;
    private Optional<MachineOracle> oracle = Optional.empty();
    private int injected;

    /** @param pravegaClassPath see {@link ProcessEventClient#pravega}; empty to run without that client */
    FaultCampaign(ObservedCluster cluster, String pravegaClassPath, Consumer<String> report) throws IOException {
        this.cluster = cluster;
        this.report = report;
        client = cluster.connect(Duration.ofMinutes(5));
        if (cluster.network() instanceof ProxyNetwork) {
            otherClients.add(new WebSocketEventClient(cluster.gateways()));
        } else {
            otherClients.add(ProcessEventClient.javaScript(cluster));
        }
        if (!pravegaClassPath.isEmpty()) {
            otherClients.add(ProcessEventClient.pravega(cluster, pravegaClassPath));
        }
        traffic = new ClusterTraffic(client, client, otherClients, SLOWDOWN);
        coldStreams = new ColdStreamFixture(cluster, client, otherClients);
    }

    /**
     * Injects the faults, then replaces all nodes with empty ones and verifies all acknowledged data.
     *
     * @param limit the time after which no new round starts
     */
    void run(FaultPlan plan, Random random, Duration limit) throws Exception {
        long start = System.nanoTime();
        coldStreams.create(plan.count(name -> name.endsWith(SharedStorageFaults.CHUNK)));
        traffic.start();
        if (cluster.network() instanceof NamespaceNetwork) {
            Duration patience = Duration.ofSeconds(Long.getLong(ConfiguredCampaign.PROPERTIES + "wait", HANG_SECONDS));
            oracle = Optional.of(new MachineOracle(cluster, traffic, client, patience));
            cluster.awaitHealed();
        }
        traffic.awaitProgressOfAllClients();
        report.accept("| faults so far | fault | details | seconds | longest pauses, in ms |\n|---|---|---|---|---|");
        for (List<FaultType> round : plan.rounds()) {
            if (System.nanoTime() - start < limit.toNanos()) {
                runRound(round, new Random(random.nextLong()));
            }
        }
        oracle.ifPresent(MachineOracle::close);
        traffic.finish();
        cluster.crashAndWipe(cluster.members(TestMember.Kind.NODE));
        traffic.check();
        report.accept("\nVerified after " + injected + " faults: " + traffic.totals() + ".");
        oracle.ifPresent(MachineOracle::assertNoFailures);
    }

    private void runRound(List<FaultType> round, Random random) throws Exception {
        long start = System.nanoTime();
        List<FaultType> faults =
                round.stream().sorted(Comparator.comparing(FaultType::layer)).toList();
        List<String> details = new ArrayList<>();
        String outcome = "FAILED";
        injected += faults.size();
        traffic.resetStats();
        try {
            injectAndRepair(faults, new Context(cluster, traffic, coldStreams, oracle, random, details::add));
            traffic.awaitProgressOfAllClients();
            // The next fault is within the replication factor only after the cluster has healed itself.
            cluster.awaitHealed();
            outcome = traffic.pauses();
        } finally {
            report.accept("| %d | %s | %s | %d | %s |"
                    .formatted(
                            injected,
                            faults.stream().map(FaultType::name).collect(Collectors.joining(" + ")),
                            String.join(", ", details),
                            TimeUnit.NANOSECONDS.toSeconds(System.nanoTime() - start),
                            outcome));
        }
    }

    private void injectAndRepair(List<FaultType> faults, Context context) throws Exception {
        List<Steps> steps = new ArrayList<>();
        for (FaultType fault : faults) {
            steps.add(fault.preparation().prepare(context));
        }
        for (Steps fault : steps) {
            fault.inject().run();
        }
        if (steps.size() == 1) {
            steps.get(0).hold().run();
        } else {
            traffic.runDuringOutage();
        }
        Collections.reverse(steps);
        for (Steps fault : steps) {
            fault.repair().run();
        }
    }

    /**
     * After {@link #run}, wipes all bookies but one at once. A read must then return every acknowledged event or fail, and the nodes must
     * report a failure. The cluster is unusable afterwards.
     */
    void exceedReplicationFactor() throws Exception {
        List<TestMember> bookies = cluster.members(TestMember.Kind.BOOKIE);
        traffic.events().writeOnePerKey();
        cluster.failOverAfter(() -> cluster.crashAndWipe(bookies.subList(1, bookies.size())));
        try (HeadraceClient reader = cluster.connect(Duration.ofSeconds(30))) {
            String error = traffic.events().assertCompleteOrFailed(reader);
            for (int attempt = 1; !error.isEmpty() && !cluster.health().reports("partition_unavailable"); attempt++) {
                assertThat(attempt)
                        .as("failed reads without a reported problem: %s", error)
                        .isLessThan(6);
                // The failover may merely have been slow.
                error = traffic.events().assertCompleteOrFailed(reader);
            }
            report.accept("\nAfter wiping all bookies but one: " + (error.isEmpty() ? "all events were read." : error));
        }
    }

    @Override
    public void close() {
        oracle.ifPresent(MachineOracle::close);
        traffic.close();
        otherClients.forEach(EventClient::close);
        client.close();
    }
}
