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

/** Checks a cluster as it is seen from this machine. */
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

    /** Returns whether it has nodes that live. */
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
                to.ok("cluster", "there is none yet: the first node makes it");
                return false;
            }
            to.ok("cluster", "it is " + facts.get().id());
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
            to.problem("ZooKeeper", String.valueOf(e.getMessage()), "look at its log");
            return false;
        }
    }

    /**
     * Checks that long-term storage is named and readable. If nodes run, a missing name is only a warning: it is
     * needed to start another node, but not to examine the cluster.
     */
    void storage(boolean hasNodes, Findings to) {
        String check = StorageCheck.NAME;
        String advice = "name one that all nodes share with --" + Settings.TIER2.name();
        URI tier = settings.get(Settings.TIER2).orElse(Settings.NO_TIER2);
        if (!tier.equals(Settings.NO_TIER2)) {
            StorageCheck.run(tier, clusterId, to);
        } else if (hasNodes) {
            to.warning(check, "none is named, and a node that is to be started needs it", advice);
        } else {
            to.problem(check, "none is named", advice);
        }
    }

    /** Returns those of the servers whose ports are open. */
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
                        server + " cannot be reached: " + failure.get(),
                        "start it, or correct --" + Settings.ZOOKEEPER.name());
            } else {
                reachable.add(address);
            }
        }
        return reachable;
    }

    /** A server's port is also open while it has not joined the others, but then it gives no session. */
    private static void joined(String server, Findings to) throws InterruptedException {
        try {
            ClusterAdmin.connect(server, CONNECT_MILLIS).close();
            to.ok("ZooKeeper", server + " is there");
        } catch (ClusterException e) {
            to.problem(
                    "ZooKeeper",
                    server + " serves no clients, though others do",
                    "stop no other server until it has joined them; if it has not just started, its log says why");
        }
    }

    private Optional<Quorums> used(String zooKeeper) throws InterruptedException {
        return UsedQuorums.find(LogOptions.of(zooKeeper).withCertificate(certificate))
                .map(used -> new Quorums(used.ensembleSize(), used.writeQuorum(), used.ackQuorum()));
    }

    /**
     * Compares the quorums in the settings with those of the cluster. A difference is only a warning: whoever starts a node
     * must set them, whoever only examines the cluster need not.
     *
     * @param used by the cluster's logs; empty if there are none, or they cannot be looked up
     */
    Quorums quorums(Optional<Quorums> used, Findings to) {
        Quorums said = settings.get(Settings.BOOKIES);
        boolean isAssumed = settings.isDefault(Settings.BOOKIES);
        String option = "--" + Settings.BOOKIES.name();
        String found = option + " is " + said + (isAssumed ? " by default" : "");
        if (used.isEmpty()) {
            to.ok("copies", found + ", and no log was found");
        } else if (used.get().equals(said)) {
            to.ok("copies", found + ", as for the newest log");
        } else {
            to.warning(
                    "copies",
                    found + ", but the newest log has " + used.get(),
                    "start each node with the same value, such as " + option + " " + used.get());
        }
        return isAssumed ? used.orElse(said) : said;
    }

    /** @param quorums what the bookies have to suffice for */
    static void bookies(List<ClusterAdmin.Bookie> bookies, Quorums quorums, Findings to) {
        int writable = 0;
        for (ClusterAdmin.Bookie bookie : bookies) {
            String where = bookie.address().map(Endpoint::toString).orElse(bookie.name());
            Optional<String> failure = bookie.address().flatMap(Probe::connect);
            if (failure.isPresent()) {
                to.problem(
                        "bookie",
                        bookie.name() + " cannot be reached from here at " + where + ": " + failure.get(),
                        "start it if it has ended; else let it advertise an address that nodes can reach, or open that port");
            } else if (bookie.isReadOnly()) {
                to.warning("bookie", where + " takes no data", "its disk is full, most likely: its log says why");
            } else {
                writable++;
                to.ok("bookie", where + " is there");
            }
        }
        int needed = quorums.ensemble();
        if (writable < needed) {
            to.problem(
                    "bookies",
                    "there are " + writable + " that take data, and " + quorums + " needs " + needed,
                    "start more, or lower the first number of --" + Settings.BOOKIES.name());
        } else if (writable == needed) {
            to.warning(
                    "bookies",
                    "there are no more than " + quorums + " needs: when one ends, writing ends",
                    "start one more, or lower the first number of --" + Settings.BOOKIES.name());
        }
    }

    /** Returns the bookies that hold needed ledgers but do not run. */
    private Set<String> holdingLedgers(String zooKeeper, Findings to) throws InterruptedException {
        try {
            return ReplicationReport.read(LogOptions.of(zooKeeper).withCertificate(certificate))
                    .missing();
        } catch (LogException e) {
            to.problem("ledgers", String.valueOf(e.getMessage()), "check that the bookies use this ZooKeeper");
            return Set.of();
        }
    }

    /** Reports bookies that do not run. That is a problem until their ledgers have been re-replicated. */
    static void missing(List<String> expected, Set<String> holdingLedgers, Findings to) {
        for (String bookie : holdingLedgers) {
            to.problem(
                    "bookie",
                    bookie + " is not there, and its ledgers lack a replica",
                    Problem.Kind.BOOKIE_MISSING.remedy());
        }
        for (String bookie : expected) {
            if (!holdingLedgers.contains(bookie)) {
                to.warning(
                        "bookie",
                        bookie + " is not there, but no ledger depends on it",
                        "start it, or remove it with headrace cluster recover " + bookie);
            }
        }
    }

    private void partitions(Setting<Integer> setting, int inForce, Findings to) {
        if (!settings.isDefault(setting) && settings.get(setting) != inForce) {
            to.problem(
                    setting.name().replace('-', ' '),
                    "the cluster has " + inForce + ", the settings say " + settings.get(setting),
                    "leave --" + setting.name() + " out: it was decided by the first node");
        }
    }

    static void roles(Map<String, NodeInfo> nodes, Findings to) {
        for (Role role : List.of(Role.STORE, Role.CONTROLLER)) {
            if (nodes.values().stream().noneMatch(node -> node.roles().contains(role) && node.weight() > 0)) {
                to.problem(
                        "nodes",
                        "no node that lives is a " + role.text() + " that may have partitions",
                        "start one, or end the draining of one");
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
                    "it keeps the node from opening " + String.join(", ", new TreeSet<>(node.refused())),
                    "the log of that node says why: put the disk in order, then start the node anew");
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
        String correct = "correct --" + setting + " or --" + Settings.ADVERTISED_HOST.name() + " of that node";
        Optional<String> failure = probe.apply(endpoint);
        String check = node.id() + ", " + listener;
        if (failure.isPresent()) {
            to.problem(
                    check,
                    "it advertises " + endpoint + ", and from here that fails: " + failure.get(),
                    correct + ", or open that port in the firewalls in between");
        } else if (Probe.isLocal(endpoint.host())) {
            to.warning(
                    check,
                    "it advertises " + endpoint + ", a local address that other machines cannot reach",
                    "if not all " + nodes + " nodes and all clients are on this machine, " + correct);
        } else {
            to.ok(check, endpoint + " is there");
        }
    }

    static void noticed(String id, ClusterAdmin.Noticed noticed, Findings to) {
        if (Clocks.differ(noticed.aheadMillis())) {
            to.problem(
                    id + ", clock",
                    "it " + Clocks.difference(noticed.aheadMillis()),
                    "let all machines take their time from one source, with NTP or chrony");
        } else {
            to.ok(id + ", clock", "it agrees with ZooKeeper's");
        }
        new TreeMap<>(noticed.unreachable())
                .forEach((other, reason) -> to.problem(
                        id + ", event bus",
                        "it cannot reach " + other + " at " + reason,
                        "correct --" + Settings.ADVERTISED_BUS.name() + " of " + other
                                + ", or open that port between the two"));
    }
}
