/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.server.partition.NodePartitions;
import io.headrace.verticles.cluster.PartitionNames;
import io.headrace.verticles.cluster.ReportedProblem;
import io.headrace.verticles.zookeeper.ClusterAdmin;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Collects the problems of all nodes. Each node publishes its problems to ZooKeeper within two seconds of a change, so
 * the caller needs neither an account nor network access to the nodes.
 */
public final class ClusterProblems {
    /** A node republishes an unchanged report about twice a minute. */
    private static final Duration MAX_REPORT_AGE = Duration.ofMinutes(3);

    private ClusterProblems() {}

    /**
     * Returns the problems that nodes report, outdated reports, and partitions without an owner. A problem that several nodes report is listed
     * once. Blocks.
     *
     * @throws io.headrace.verticles.zookeeper.ClusterException if ZooKeeper does not respond
     */
    public static List<ReportedProblem> collect(ClusterAdmin admin) throws InterruptedException {
        List<ReportedProblem> problems = new ArrayList<>();
        Map<ReportedProblem, List<String>> reporters = new LinkedHashMap<>();
        admin.reports().forEach((node, report) -> {
            report.problems()
                    .forEach(problem -> reporters
                            .computeIfAbsent(problem, key -> new ArrayList<>())
                            .add(node));
            if (System.currentTimeMillis() - report.writtenMillis() > MAX_REPORT_AGE.toMillis()) {
                problems.add(new ReportedProblem(
                        "report_outdated",
                        node,
                        "the node has not reported since " + Instant.ofEpochMilli(report.writtenMillis()),
                        "check the node's log and this machine's clock"));
            }
        });
        reporters.forEach((problem, nodes) -> problems.add(new ReportedProblem(
                problem.kind(),
                (nodes.size() == 1 ? nodes.get(0) : nodes.size() + " nodes") + ", " + problem.subject(),
                problem.message(),
                problem.remedy())));
        Set<String> owned = admin.view().owners().keySet();
        List<String> ownerless = admin.metadata().map(NodePartitions::names).orElse(List.of()).stream()
                .filter(partition -> !owned.contains(partition))
                .toList();
        if (!ownerless.isEmpty()) {
            problems.add(new ReportedProblem(
                    "partition_unowned",
                    "partitions",
                    "no node owns " + PartitionNames.summarize(ownerless),
                    "a failover takes a few seconds; if this persists, start a node"));
        }
        return problems;
    }
}
