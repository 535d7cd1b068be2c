/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import static io.headrace.server.metrics.PromQl.quantile;
import static io.headrace.server.metrics.PromQl.rate;
import static io.headrace.server.metrics.PromQl.value;

import io.headrace.server.health.Problem;
import io.headrace.verticles.cluster.ClockSkew;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Collectors;

/** Generates the Prometheus alerting rules. */
public final class PrometheusAlerts {

    /**
     * An alerting rule.
     *
     * @param duration how long the condition must hold before the alert fires
     * @param isCritical whether clients are affected
     */
    private record Rule(String name, String condition, String duration, boolean isCritical, String summary) {}

    private static final List<Rule> ALL = List.of(
            new Rule(
                    "HeadraceNotReady",
                    value(Metric.NODE_READY) + " == 0",
                    "1m",
                    true,
                    "A node is not ready; see /health for the cause"),
            new Rule(
                    "HeadraceNodeDown",
                    "up == 0 and on (job, instance) last_over_time(" + value(Metric.NODE_READY) + "[1d])",
                    "1m",
                    true,
                    "A node is not responding"),
            new Rule(
                    "HeadracePartitionFlapping",
                    "increase(" + value(Metric.PARTITION_OPEN_ATTEMPTS) + "[10m]) > 5",
                    "0m",
                    true,
                    "A partition is being reopened repeatedly; check the node log"),
            new Rule(
                    "HeadraceMetadataHeapHigh",
                    "max by (instance) (" + value(Metric.PARTITION_HEAP_RATIO) + ") > 0.7",
                    "5m",
                    false,
                    "Stream metadata is approaching its heap limit; delete streams or increase the heap" + " size"),
            new Rule(
                    "HeadraceLogLatencyHigh",
                    quantile(0.99, Metric.LOG_APPEND_SECONDS) + " > 0.5",
                    "10m",
                    true,
                    "The p99 log append latency exceeds 500 ms; check the bookie disks"),
            new Rule(
                    "HeadraceBookieSuspect",
                    "max by (bookie, address) (" + value(Metric.BOOKIE_SUSPECT) + ") > 0",
                    "1m",
                    false,
                    "The bookie at {{ $labels.address }} is slow, unresponsive or stopped; check that machine"),
            new Rule(
                    "HeadraceReaderLagHigh",
                    value(Metric.READER_GROUP_LAG_SECONDS) + " > 900",
                    "5m",
                    false,
                    "Reader group lag exceeds 15 minutes; see headrace reader-group describe"),
            new Rule(
                    "HeadraceReaderGroupStalled",
                    value(Metric.READER_GROUP_STALLED_SECONDS) + " >= 300",
                    "0m",
                    true,
                    "A reader group has readers but has not advanced for 5 minutes; see headrace reader-group describe"),
            new Rule(
                    "HeadraceDeadLettersPending",
                    value(Metric.DEAD_LETTERS_PENDING) + " > 0",
                    "0m",
                    false,
                    "Consumers could not process some events; see headrace dead-letter list {{ $labels.stream }}"),
            new Rule(
                    "HeadraceDiskSpaceLow",
                    value(Metric.LOG_DISK_FREE_BYTES) + " < 2e9",
                    "5m",
                    true,
                    "The log disk is nearly full; writers will be blocked if free space keeps falling"),
            new Rule(
                    "HeadraceWritersBlocked",
                    value(Metric.STORAGE_WRITERS_BLOCKED) + " > 0",
                    "0m",
                    true,
                    "Writers are blocked by the long-term storage backlog"),
            new Rule(
                    "HeadraceCommandsDropped",
                    rate(Metric.BUS_DROPPED) + " > 0",
                    "5m",
                    true,
                    "Commands to other nodes are being dropped; check connectivity between nodes"),
            new Rule(
                    "HeadraceNodeUnreachable",
                    value(Metric.CLUSTER_UNREACHABLE_NODES) + " > 0",
                    "1m",
                    true,
                    "A node cannot reach another node at its advertised address; see headrace cluster" + " status"),
            new Rule(
                    "HeadraceClockSkew",
                    "abs(" + value(Metric.CLUSTER_CLOCK_OFFSET_SECONDS) + ") > " + ClockSkew.TOLERANCE.toSeconds(),
                    "5m",
                    false,
                    "Clock skew detected between a node and ZooKeeper"),
            new Rule(
                    "HeadraceEventLoopLagHigh",
                    "max by (instance) (" + value(Metric.LOOP_LAG_SECONDS) + ") > 1",
                    "5m",
                    false,
                    "Event loop lag exceeds one second; the node or its machine is overloaded"));

    private PrometheusAlerts() {}

    /** Returns the rules as a Prometheus YAML file. */
    public static String yaml() {
        StringBuilder out = new StringBuilder("groups:\n  - name: headrace\n    rules:\n");
        List<Rule> rules = new ArrayList<>(ALL);
        Arrays.stream(Problem.Kind.values()).map(PrometheusAlerts::ruleFor).forEach(rules::add);
        for (Rule rule : rules) {
            out.append("      - alert: ").append(rule.name()).append('\n');
            out.append("        expr: ").append(quoted(rule.condition())).append('\n');
            out.append("        for: ").append(rule.duration()).append('\n');
            out.append("        labels:\n          severity: ")
                    .append(rule.isCritical() ? "critical" : "warning")
                    .append('\n');
            out.append("        annotations:\n          summary: ")
                    .append(quoted(rule.summary()))
                    .append('\n');
        }
        return out.toString();
    }

    private static Rule ruleFor(Problem.Kind kind) {
        // Labels are also JSON values, so they cannot be renamed along with an alert.
        String label = kind == Problem.Kind.STORAGE_FAILS ? "storage_failing" : kind.label();
        String name = Arrays.stream(label.split("_"))
                .map(word -> Character.toUpperCase(word.charAt(0)) + word.substring(1))
                .collect(Collectors.joining("", "Headrace", ""));
        return new Rule(
                name,
                value(Metric.PROBLEMS) + "{kind=\"" + kind.label() + "\"} > 0",
                kind.alertDelayMinutes() + "m",
                kind.isCritical(),
                kind.summary() + ": " + kind.remedy());
    }

    /** Quotes a string for YAML. Within single quotes, only the quote character needs escaping. */
    private static String quoted(String text) {
        return "'" + text.replace("'", "''") + "'";
    }
}
