/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.engine.log.LogException;
import io.headrace.persistence.bookkeeper.LogOptions;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.persistence.bookkeeper.UsedQuorums;
import io.headrace.persistence.tls.ProcessCertificate;
import io.headrace.server.cli.session.CommandLogin;
import io.headrace.server.health.Problem;
import io.headrace.server.node.ClusterProblems;
import io.headrace.server.settings.Quorums;
import io.headrace.server.settings.Setting;
import io.headrace.server.settings.Settings;
import io.headrace.verticles.cluster.Clocks;
import io.headrace.verticles.cluster.ClusterFacts;
import io.headrace.verticles.cluster.NodeInfo;
import io.headrace.verticles.cluster.Role;
import io.headrace.verticles.net.Endpoint;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import io.headrace.verticles.zookeeper.ClusterException;
import java.net.URI;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Function;

/** Checks a cluster from this machine. */
final class ClusterChecks {
    private static final int CONNECT_MILLIS = 5_000;

    private final Settings settings;
    private final Optional<ProcessCertificate> certificate;
    private Optional<String> clusterId = Optional.empty();

    ClusterChecks(Settings settings, Optional<ProcessCertificate> certificate) {
        this.settings = settings;
        this.certificate = certificate;
    }

    void run(String zooKeeper, Findings to) throws InterruptedException {
        List<String> reachable = reachable(zooKeeper, to);
        boolean hasNodes = !reachable.isEmpty() && cluster(zooKeeper, reachable, to);
        storage(hasNodes, to);
    }

    /** Checks the cluster state and returns whether there are live nodes. */
    private boolean cluster(String zooKeeper, List<String> reachable, Findings to) throws InterruptedException {
        try (ClusterAdmin admin = ClusterAdmin.connect(zooKeeper, CONNECT_MILLIS)) {
            for (String server : reachable) {
                joined(server, to);
            }
            Optional<ClusterFacts> facts = admin.facts();
            clusterId = facts.map(ClusterFacts::id);
            Optional<Quorums> used = facts.isEmpty() ? Optional.empty() : used(zooKeeper);
            bookies(admin.bookies(), quorums(used, to), to);
            missing(admin.missingBookies(), facts.isEmpty() ? Set.of() : holdingLedgers(zooKeeper, to), to);
            if (facts.isEmpty()) {
                to.ok("cluster", "not initialized yet; the first node creates the cluster");
                return false;
            }
            to.ok("cluster", "ID " + facts.get().id());
            partitions(Settings.SEGMENTS_PARTITIONS, facts.get().segmentsPartitions(), to);
            partitions(Settings.STREAMS_PARTITIONS, facts.get().streamsPartitions(), to);
            Map<String, NodeInfo> nodes = new TreeMap<>(admin.view().nodes());
            roles(nodes, to);
            Optional<CommandLogin> login = certificate.map(own -> CommandLogin.trusting(own.authority()));
            nodes.values().forEach(node -> node(node, nodes.size(), login, to));
            new TreeMap<>(admin.reports()).forEach((id, noticed) -> noticed(id, noticed, to));
            to.reported(ClusterProblems.collect(admin));
            return !nodes.isEmpty();
        } catch (ClusterException e) {
            to.problem("ZooKeeper", String.valueOf(e.getMessage()), "check the ZooKeeper log");
            return false;
        }
    }

    /**
     * Checks that long-term storage is configured and readable. If nodes are running, a missing setting is only a
     * warning, because it is required to start a node but not to inspect the cluster.
     */
    void storage(boolean hasNodes, Findings to) {
        String check = StorageCheck.NAME;
        String advice = "configure storage shared by all nodes with --" + Settings.TIER2.name();
        URI tier = settings.get(Settings.TIER2).orElse(Settings.NO_TIER2);
        if (!tier.equals(Settings.NO_TIER2)) {
            StorageCheck.run(tier, clusterId, to);
        } else if (hasNodes) {
            to.warning(check, "not configured, but required to start a node", advice);
        } else {
            to.problem(check, "not configured", advice);
        }
    }

    /** Returns the ZooKeeper servers that accept connections. */
    private static List<String> reachable(String servers, Findings to) {
        List<String> reachable = new ArrayList<>();
        for (String server : servers.split(",", -1)) {
            String address = server.strip().replaceAll("/.*", "");
            Optional<String> failure;
            try {
                failure = Probe.connect(Endpoint.parse(address));
            } catch (IllegalArgumentException e) {
                failure = Optional.of(String.valueOf(e.getMessage()));
            }
            if (failure.isPresent()) {
                to.problem(
                        "ZooKeeper",
                        server + " is unreachable: " + failure.get(),
                        "start the server, or correct --" + Settings.ZOOKEEPER.name());
            } else {
                reachable.add(address);
            }
        }
        return reachable;
    }

    /** Checks that a server has joined the quorum. Until then, it accepts connections but does not grant sessions. */
    private static void joined(String server, Findings to) throws InterruptedException {
        try {
            ClusterAdmin.connect(server, CONNECT_MILLIS).close();
            to.ok("ZooKeeper", server + " is reachable");
        } catch (ClusterException e) {
            to.problem(
                    "ZooKeeper",
                    server + " is not serving clients, although other servers are",
                    "do not stop another server until this one has joined the quorum; check its log"
                            + " unless it has just started");
        }
    }

    private Optional<Quorums> used(String zooKeeper) throws InterruptedException {
        return UsedQuorums.find(LogOptions.of(zooKeeper).withCertificate(certificate))
                .map(used -> new Quorums(used.ensembleSize(), used.writeQuorum(), used.ackQuorum()));
    }

    /**
     * Compares the configured quorums with those the cluster uses. A mismatch is only a warning, because the setting is
     * required to start a node but not to inspect the cluster.
     *
     * @param used the quorums of the cluster's logs, or empty if there are no logs or the lookup failed
     */
    Quorums quorums(Optional<Quorums> used, Findings to) {
        Quorums said = settings.get(Settings.BOOKIES);
        boolean isAssumed = settings.isDefault(Settings.BOOKIES);
        String option = "--" + Settings.BOOKIES.name();
        String found = option + " is " + said + (isAssumed ? " by default" : "");
        if (used.isEmpty()) {
            to.ok("copies", found + ", and no log was found");
        } else if (used.get().equals(said)) {
            to.ok("copies", found + ", matching the newest log");
        } else {
            to.warning(
                    "copies",
                    found + ", but the newest log uses " + used.get(),
                    "start each node with the same value, such as " + option + " " + used.get());
        }
        return isAssumed ? used.orElse(said) : said;
    }

    /** @param quorums the quorums that the bookies must satisfy */
    static void bookies(List<ClusterAdmin.Bookie> bookies, Quorums quorums, Findings to) {
        int writable = 0;
        for (ClusterAdmin.Bookie bookie : bookies) {
            String where = bookie.address().map(Endpoint::toString).orElse(bookie.name());
            Optional<String> failure = bookie.address().flatMap(Probe::connect);
            if (failure.isPresent()) {
                to.problem(
                        "bookie",
                        bookie.name() + " is unreachable at " + where + ": " + failure.get(),
                        "start the bookie if it is down; otherwise advertise an address that nodes can"
                                + " reach, or open the port");
            } else if (bookie.isReadOnly()) {
                to.warning("bookie", where + " is read-only", "its disk is probably full; check the bookie log");
            } else {
                writable++;
                to.ok("bookie", where + " is reachable");
            }
        }
        int needed = quorums.ensemble();
        if (writable < needed) {
            to.problem(
                    "bookies",
                    writable + " writable, but " + quorums + " requires " + needed,
                    "start more bookies, or reduce the ensemble size (first number) in --" + Settings.BOOKIES.name());
        } else if (writable == needed) {
            to.warning(
                    "bookies",
                    "no spare bookie for " + quorums + "; writes stop if one bookie fails",
                    "start another bookie, or reduce the ensemble size (first number) in --" + Settings.BOOKIES.name());
        }
    }

    /** Returns the bookies that hold required ledgers but are not running. */
    private Set<String> holdingLedgers(String zooKeeper, Findings to) throws InterruptedException {
        try {
            return ReplicationReport.read(LogOptions.of(zooKeeper).withCertificate(certificate))
                    .missing();
        } catch (LogException e) {
            to.problem("ledgers", String.valueOf(e.getMessage()), "check that the bookies use this ZooKeeper");
            return Set.of();
        }
    }

    /** Reports bookies that are not running. A missing bookie is a problem until its ledgers are re-replicated. */
    static void missing(List<String> expected, Set<String> holdingLedgers, Findings to) {
        for (String bookie : holdingLedgers) {
            to.problem(
                    "bookie",
                    bookie + " is not running, and its ledgers are under-replicated",
                    Problem.Kind.BOOKIE_MISSING.remedy());
        }
        for (String bookie : expected) {
            if (!holdingLedgers.contains(bookie)) {
                to.warning(
                        "bookie",
                        bookie + " is not running, but no ledger depends on it",
                        "start the bookie, or remove it with headrace cluster recover " + bookie);
            }
        }
    }

    private void partitions(Setting<Integer> setting, int inForce, Findings to) {
        if (!settings.isDefault(setting) && settings.get(setting) != inForce) {
            to.problem(
                    setting.name().replace('-', ' '),
                    "the cluster has " + inForce + " partitions, but the configured value is " + settings.get(setting),
                    "omit --" + setting.name() + "; the value was fixed by the first node");
        }
    }

    static void roles(Map<String, NodeInfo> nodes, Findings to) {
        for (Role role : List.of(Role.STORE, Role.CONTROLLER)) {
            if (nodes.values().stream().noneMatch(node -> node.roles().contains(role) && node.weight() > 0)) {
                to.problem(
                        "nodes",
                        "no live " + role.text() + " node can own partitions",
                        "start a node with this role, or restore the weight of a drained node");
            }
        }
    }

    private static void node(NodeInfo node, int nodes, Optional<CommandLogin> login, Findings to) {
        disk(node, to);
        if (node.roles().contains(Role.CONTROLLER)) {
            address(node, "controller", node.controller(), Settings.ADVERTISED_CONTROLLER.name(), nodes, to);
        }
        if (node.roles().contains(Role.STORE)) {
            store(node, nodes, login, to);
        }
        address(node, "HTTP port", node.http(), Settings.ADVERTISED_HTTP.name(), nodes, to);
        address(node, "event bus", node.bus(), Settings.ADVERTISED_BUS.name(), nodes, to);
    }

    static void disk(NodeInfo node, Findings to) {
        if (!node.refused().isEmpty()) {
            to.problem(
                    node.id() + ", disk",
                    "a disk problem prevents the node from opening " + String.join(", ", new TreeSet<>(node.refused())),
                    "check the node log, repair the disk, then restart the node");
        }
    }

    private static void store(NodeInfo node, int nodes, Optional<CommandLogin> login, Findings to) {
        String setting = Settings.ADVERTISED_STORE.name();
        address(node, "store", node.store(), setting, nodes, store -> Probe.greetStore(store, login), to);
    }

    static void address(NodeInfo node, String listener, Endpoint endpoint, String setting, int nodes, Findings to) {
        address(node, listener, endpoint, setting, nodes, Probe::connect, to);
    }

    private static void address(
            NodeInfo node,
            String listener,
            Endpoint endpoint,
            String setting,
            int nodes,
            Function<Endpoint, Optional<String>> probe,
            Findings to) {
        if (endpoint.port() == 0) {
            return;
        }
        String correct = "correct --" + setting + " or --" + Settings.ADVERTISED_HOST.name() + " on that node";
        Optional<String> failure = probe.apply(endpoint);
        String check = node.id() + ", " + listener;
        if (failure.isPresent()) {
            to.problem(
                    check,
                    "advertised address " + endpoint + " is unreachable: " + failure.get(),
                    correct + ", or open the port in the firewall");
        } else if (Probe.isLocal(endpoint.host())) {
            to.warning(
                    check,
                    "the node advertises " + endpoint + ", a local address that other machines cannot reach",
                    "unless all " + nodes + " nodes and all clients run on this machine, " + correct);
        } else {
            to.ok(check, endpoint + " is reachable");
        }
    }

    static void noticed(String id, ClusterAdmin.Noticed noticed, Findings to) {
        if (Clocks.differ(noticed.aheadMillis())) {
            to.problem(
                    id + ", clock",
                    "the clock " + Clocks.difference(noticed.aheadMillis()),
                    "synchronize all machines to one time source with NTP or chrony");
        } else {
            to.ok(id + ", clock", "in sync with ZooKeeper");
        }
        new TreeMap<>(noticed.unreachable())
                .forEach((other, reason) -> to.problem(
                        id + ", event bus",
                        "cannot reach " + other + " at " + reason,
                        "correct --" + Settings.ADVERTISED_BUS.name() + " on " + other
                                + ", or open the port between the two nodes"));
    }
}
