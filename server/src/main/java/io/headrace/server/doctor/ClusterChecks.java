/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.codecs.node.Endpoint;
import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.QuorumDetector;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.health.ClusterProblems;
import io.headrace.server.health.Problem;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.cluster.ClockSkew;
import io.headrace.verticles.cluster.ClusterMetadata;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import java.net.URI;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.UnaryOperator;

/** Checks a cluster from this machine. */
final class ClusterChecks {
    private static final int CONNECT_MILLIS = 5_000;
    private static final int MIN_PARTITIONS_PER_NODE = 3;

    private final Settings settings;
    private final Optional<ProcessCertificate> certificate;
    private Optional<String> clusterId = Optional.empty();

    ClusterChecks(Settings settings, Optional<ProcessCertificate> certificate) {
        this.settings = settings;
        this.certificate = certificate;
    }

    void run(String zooKeeper, Findings findings) throws InterruptedException {
        List<String> reachable = findReachable(zooKeeper, findings);
        boolean hasNodes = !reachable.isEmpty() && checkCluster(zooKeeper, reachable, findings);
        checkStorage(hasNodes, findings);
    }

    /** Checks the cluster state and returns whether there are live nodes. */
    private boolean checkCluster(String zooKeeper, List<String> reachable, Findings findings)
            throws InterruptedException {
        // The ZooKeeper client divides its timeout among the servers, and each needs time for a TLS handshake.
        int timeoutMillis = CONNECT_MILLIS * zooKeeper.split(",", -1).length;
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, timeoutMillis)) {
            for (String server : reachable) {
                checkJoinedQuorum(server, findings);
            }
            Optional<ClusterMetadata> facts = admin.metadata();
            clusterId = facts.map(ClusterMetadata::id);
            Optional<Quorums> used = facts.isEmpty() ? Optional.empty() : findUsedQuorums(zooKeeper);
            checkBookies(admin.bookies(), checkQuorums(used, admin.quorums().map(Quorums::parse), findings), findings);
            if (facts.isEmpty()) {
                reportMissingBookies(admin.missingBookies(), Set.of(), id -> id, findings);
            } else {
                checkLedgers(zooKeeper, admin.missingBookies(), findings);
            }
            if (facts.isEmpty()) {
                findings.ok("cluster", "not initialized yet; the first node creates the cluster");
                return false;
            }
            findings.ok("cluster", "ID " + facts.get().id());
            checkPartitionCount(Settings.SEGMENTS_PARTITIONS, facts.get().segmentsPartitions(), findings);
            checkPartitionCount(Settings.STREAMS_PARTITIONS, facts.get().streamsPartitions(), findings);
            Map<String, NodeInfo> nodes = new TreeMap<>(admin.view().nodes());
            checkNodeCount(nodes.values(), facts.get().segmentsPartitions(), findings);
            Optional<Path> trust = settings.get(Settings.SECURITY) == Settings.Security.PROXY
                    ? settings.get(Settings.TLS_TRUST)
                    : certificate.map(ProcessCertificate::caFile);
            Optional<CommandLogin> login = trust.map(CommandLogin::trusting);
            nodes.values().forEach(node -> checkNode(node, nodes.size(), login, findings));
            new TreeMap<>(admin.reports()).forEach((id, report) -> checkNodeReport(id, report, findings));
            findings.addReported(ClusterProblems.collect(admin));
            return !nodes.isEmpty();
        } catch (ClusterException e) {
            findings.problem("ZooKeeper", String.valueOf(e.getMessage()), "check the ZooKeeper log");
            return false;
        }
    }

    /**
     * Checks that long-term storage is configured and readable. If nodes are running, a missing setting is only a
     * warning, because it is required to start a node but not to inspect the cluster.
     */
    void checkStorage(boolean hasNodes, Findings findings) {
        String check = StorageCheck.NAME;
        String advice = "configure storage shared by all nodes with --" + Settings.TIER2.name();
        Optional<URI> tier = settings.get(Settings.TIER2);
        if (tier.isPresent()) {
            StorageCheck.run(tier.get(), clusterId, findings);
        } else if (hasNodes) {
            findings.warning(check, "not configured, but required to start a node", advice);
        } else {
            findings.problem(check, "not configured", advice);
        }
    }

    /** Returns the ZooKeeper servers that accept connections. */
    private static List<String> findReachable(String servers, Findings findings) {
        List<String> reachable = new ArrayList<>();
        for (String server : servers.split(",", -1)) {
            String address = server.strip().replaceAll("/.*", "");
            Optional<String> failure;
            try {
                failure = EndpointProbe.connect(Endpoint.parse(address));
            } catch (IllegalArgumentException e) {
                failure = Optional.of(String.valueOf(e.getMessage()));
            }
            if (failure.isPresent()) {
                findings.problem(
                        "ZooKeeper",
                        server + " is unreachable: " + failure.get(),
                        "start the server, or correct --members or --zookeeper");
            } else {
                reachable.add(address);
            }
        }
        return reachable;
    }

    /** Checks that a server has joined the quorum. Until then, it accepts connections but does not grant sessions. */
    private static void checkJoinedQuorum(String server, Findings findings) throws InterruptedException {
        try {
            ClusterAdmin.connect(server, CONNECT_MILLIS).close();
            findings.ok("ZooKeeper", server + " is reachable");
        } catch (ClusterException e) {
            findings.problem(
                    "ZooKeeper",
                    server + " is not serving clients, although other servers are",
                    "do not stop another server until this one has joined the quorum; check its log"
                            + " unless it has just started");
        }
    }

    private Optional<Quorums> findUsedQuorums(String zooKeeper) throws InterruptedException {
        return QuorumDetector.find(LogOptions.of(zooKeeper).withCertificate(certificate))
                .map(used -> new Quorums(used.ensembleSize(), used.writeQuorum(), used.ackQuorum()));
    }

    /**
     * Compares the configured quorums with those the cluster uses. A mismatch is only a warning, because the setting is
     * required to start a node but not to inspect the cluster.
     *
     * @param used the quorums of the cluster's logs, or empty if there are no logs or the lookup failed
     * @param stored the quorums of nodes without the setting
     */
    Quorums checkQuorums(Optional<Quorums> used, Optional<Quorums> stored, Findings findings) {
        Optional<Quorums> configured = settings.get(Settings.BOOKIES);
        Quorums expected = configured.or(() -> stored).or(() -> used).orElse(Quorums.forBookies(0));
        String option = "--" + Settings.BOOKIES.name();
        String found = option + " is " + expected + (configured.isEmpty() ? " by default" : "");
        if (used.isEmpty()) {
            findings.ok("copies", found + "; no existing log to compare it with");
        } else if (used.get().equals(expected)) {
            findings.ok("copies", found + ", matching the newest log");
        } else {
            findings.warning(
                    "copies",
                    found + ", but the newest log uses " + used.get(),
                    "start each node with the same value, such as " + option + " " + used.get());
        }
        return expected;
    }

    /** @param quorums the quorums that the bookies must satisfy */
    static void checkBookies(List<ClusterAdmin.Bookie> bookies, Quorums quorums, Findings findings) {
        int writable = 0;
        for (ClusterAdmin.Bookie bookie : bookies) {
            String address = bookie.address().map(Endpoint::toString).orElse(bookie.name());
            Optional<String> failure = bookie.address().flatMap(EndpointProbe::connect);
            if (failure.isPresent()) {
                findings.problem(
                        "bookie",
                        bookie.name() + " is unreachable at " + address + ": " + failure.get(),
                        "start the bookie if it is down; otherwise advertise an address that nodes can"
                                + " reach, or open the port");
            } else if (bookie.isReadOnly()) {
                findings.warning(
                        "bookie", address + " is read-only", "its disk is probably full; check the bookie log");
            } else {
                writable++;
                findings.ok("bookie", address + " is reachable");
            }
        }
        int needed = quorums.ensemble();
        if (writable < needed) {
            findings.problem(
                    "bookies",
                    "not enough writable bookies: " + writable + " available, but " + quorums + " requires " + needed,
                    "start more bookies, or reduce the ensemble size (first number) in --" + Settings.BOOKIES.name());
        } else if (writable == needed) {
            findings.warning(
                    "bookies",
                    "no spare bookie for " + quorums + "; writes stop if one bookie fails",
                    "start another bookie, or reduce the ensemble size (first number) in --" + Settings.BOOKIES.name());
        }
    }

    private void checkLedgers(String zooKeeper, List<String> stopped, Findings findings) throws InterruptedException {
        try {
            ReplicationReport report =
                    ReplicationReport.read(LogOptions.of(zooKeeper).withCertificate(certificate));
            if (!report.misplaced().isEmpty()) {
                findings.warning(
                        "ledgers",
                        report.misplaced().size() + " ledgers span fewer zones than the cluster has",
                        "run a healthy bookie in every zone; logs then continue in new ledgers, and the others are deleted as the logs are truncated");
            }
            reportMissingBookies(stopped, report.missing(), report::describe, findings);
        } catch (LogException e) {
            findings.problem("ledgers", String.valueOf(e.getMessage()), "check that the bookies use this ZooKeeper");
        }
    }

    /** Reports bookies that are not running. A missing bookie is a problem until its ledgers are re-replicated. */
    static void reportMissingBookies(
            List<String> expected, Set<String> holdingLedgers, UnaryOperator<String> describe, Findings findings) {
        for (String bookie : holdingLedgers) {
            findings.problem(
                    "bookie",
                    describe.apply(bookie) + " is not running, and its ledgers are under-replicated",
                    Problem.Kind.BOOKIE_MISSING.remedy());
        }
        for (String bookie : expected) {
            if (!holdingLedgers.contains(bookie)) {
                findings.warning(
                        "bookie",
                        describe.apply(bookie) + " is not running, but no ledger depends on it",
                        "start the bookie, or remove it with headrace cluster recover " + bookie);
            }
        }
    }

    private void checkPartitionCount(Setting<Optional<Integer>> setting, int actual, Findings findings) {
        int configured = settings.get(setting).orElse(actual);
        if (configured != actual) {
            findings.problem(
                    setting.name().replace('-', ' '),
                    "the cluster has " + actual + " partitions, but the configured value is " + configured,
                    "omit --" + setting.name() + "; the value was fixed by the first node");
        }
    }

    static void checkNodeCount(Collection<NodeInfo> nodes, int segmentsPartitions, Findings findings) {
        long owners = nodes.stream().filter(node -> node.weight() > 0).count();
        if (owners == 0) {
            findings.problem(
                    "nodes",
                    "no live node can own partitions",
                    "start a node, or restore the weight of a drained node");
        } else if (segmentsPartitions < MIN_PARTITIONS_PER_NODE * owners) {
            findings.warning(
                    "partitions",
                    owners + " nodes share " + segmentsPartitions
                            + " segments partitions, too few to spread the load evenly",
                    "use larger machines instead of more, or mirror the data to a cluster with more --"
                            + Settings.SEGMENTS_PARTITIONS.name());
        }
    }

    private static void checkNode(NodeInfo node, int nodes, Optional<CommandLogin> login, Findings findings) {
        checkDisk(node, findings);
        checkAddress(node, "controller", node.controller(), Settings.ADVERTISED_CONTROLLER.name(), nodes, findings);
        checkStore(node, nodes, login, findings);
        checkAddress(node, "HTTP port", node.http(), Settings.ADVERTISED_HTTP.name(), nodes, findings);
        checkAddress(node, "event bus", node.bus(), Settings.ADVERTISED_BUS.name(), nodes, findings);
    }

    static void checkDisk(NodeInfo node, Findings findings) {
        if (node.faults().isEmpty() && !node.rejected().isEmpty()) {
            findings.problem(
                    node.id() + ", disk",
                    "a disk problem prevents the node from opening "
                            + String.join(", ", new TreeSet<>(node.rejected())),
                    "check the node log, repair the disk, then restart the node");
        }
    }

    private static void checkStore(NodeInfo node, int nodes, Optional<CommandLogin> login, Findings findings) {
        String setting = Settings.ADVERTISED_STORE.name();
        checkAddress(
                node, "store", node.store(), setting, nodes, store -> EndpointProbe.probeStore(store, login), findings);
    }

    static void checkAddress(
            NodeInfo node, String listener, Endpoint endpoint, String setting, int nodes, Findings findings) {
        checkAddress(node, listener, endpoint, setting, nodes, EndpointProbe::connect, findings);
    }

    private static void checkAddress(
            NodeInfo node,
            String listener,
            Endpoint endpoint,
            String setting,
            int nodes,
            Function<Endpoint, Optional<String>> probe,
            Findings findings) {
        String remedy = "correct --" + setting + " or --" + Settings.ADVERTISED_HOST.name() + " on that node";
        Optional<String> failure = probe.apply(endpoint);
        String check = node.id() + ", " + listener;
        if (failure.isPresent()) {
            findings.problem(
                    check,
                    "advertised address " + endpoint + " is unreachable: " + failure.get(),
                    remedy + ", or open the port in the firewall");
        } else if (EndpointProbe.isLocal(endpoint.host())) {
            findings.warning(
                    check,
                    "the node advertises " + endpoint + ", a local address that other machines cannot reach",
                    "unless all " + nodes + " nodes and all clients run on this machine, " + remedy);
        } else {
            findings.ok(check, endpoint + " is reachable");
        }
    }

    static void checkNodeReport(String id, ClusterAdmin.ReportedStatus report, Findings findings) {
        if (ClockSkew.exceedsTolerance(report.aheadMillis())) {
            findings.problem(
                    id + ", clock",
                    "the clock " + ClockSkew.describe(report.aheadMillis()),
                    "synchronize all machines to one time source with NTP or chrony");
        } else {
            findings.ok(id + ", clock", "in sync with ZooKeeper");
        }
        new TreeMap<>(report.unreachable())
                .forEach((other, reason) -> findings.problem(
                        id + ", event bus",
                        "cannot reach " + other + " at " + reason,
                        "correct --" + Settings.ADVERTISED_BUS.name() + " on " + other
                                + ", or open the port between the two nodes"));
    }
}
