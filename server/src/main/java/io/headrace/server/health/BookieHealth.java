/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import io.headrace.persistence.bookkeeper.BookKeeperLogStore;
import io.headrace.persistence.bookkeeper.BookieStatus;
import io.headrace.persistence.bookkeeper.ReplicationReport;
import io.headrace.server.metrics.Metric;
import io.headrace.server.metrics.MetricSamples;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** Reports bookie and ledger state as problems and metrics. Thread-safe. */
public final class BookieHealth {
    private final BookKeeperLogStore logs;
    private final int ensembleSize;

    public BookieHealth(BookKeeperLogStore logs, int ensembleSize) {
        this.logs = logs;
        this.ensembleSize = ensembleSize;
    }

    public List<Problem> problems() {
        List<Problem> problems = new ArrayList<>();
        logs.replication().ifPresent(report -> addProblems(report, problems));
        for (BookieStatus bookie : logs.prober().statuses()) {
            String name = "the bookie at " + bookie.address();
            switch (bookie.state()) {
                case HEALTHY -> {}
                case SLOW ->
                    problems.add(new Problem(
                            Problem.Kind.BOOKIE_SLOW, bookie.id(), name + " syncs much more slowly than the others"));
                case UNRESPONSIVE ->
                    problems.add(new Problem(
                            Problem.Kind.BOOKIE_UNRESPONSIVE,
                            bookie.id(),
                            name + " is registered but does not respond"));
            }
        }
        if (logs.space().isLowOnSpace()) {
            problems.add(new Problem(
                    Problem.Kind.BOOKIES_FULL,
                    "bookies",
                    "fewer than " + ensembleSize + " bookies have enough free disk space, so writers are paused"));
        }
        return problems;
    }

    private void addProblems(ReplicationReport report, List<Problem> to) {
        for (String bookie : report.missing()) {
            to.add(new Problem(
                    Problem.Kind.BOOKIE_MISSING,
                    bookie,
                    "the bookie at " + report.addressOf(bookie) + " holds ledgers but is not running"));
        }
        for (String bookie : report.awaited()) {
            to.add(new Problem(
                    Problem.Kind.BOOKIE_AWAITED,
                    bookie,
                    "only the bookie at " + report.addressOf(bookie)
                            + " can confirm that the restarted bookies have all entries"));
        }
        for (String bookie : report.readOnly()) {
            to.add(new Problem(
                    Problem.Kind.BOOKIE_READ_ONLY,
                    bookie,
                    "the bookie at " + report.addressOf(bookie) + " does not accept writes"));
        }
        if (report.writable().size() < ensembleSize) {
            to.add(new Problem(
                    Problem.Kind.TOO_FEW_BOOKIES,
                    "bookies",
                    "not enough writable bookies: " + report.writable().size() + " available, " + ensembleSize
                            + " required"));
        }
        report.underReplicated()
                .forEach((partition, ledgers) -> to.add(new Problem(
                        Problem.Kind.LEDGERS_UNDER_REPLICATED,
                        partition,
                        "a replica is missing for " + describe(ledgers))));
        report.unrecoverable()
                .forEach((partition, ledgers) -> to.add(new Problem(
                        Problem.Kind.LEDGERS_UNRECOVERABLE,
                        partition,
                        "no running bookie has a verified replica of " + describe(ledgers))));
    }

    private static String describe(List<Long> ledgers) {
        return "ledger " + ledgers.get(0) + (ledgers.size() > 1 ? " and " + (ledgers.size() - 1) + " more" : "");
    }

    public void addTo(MetricSamples to) {
        List<BookieStatus> registered = logs.prober().statuses();
        for (BookieStatus bookie : registered) {
            to.add(Metric.BOOKIE_PROBE_SECONDS, bookie.latencyMillis() / 1e3, bookie.id(), bookie.address());
            to.add(Metric.BOOKIE_FAILURES, bookie.failures(), bookie.id(), bookie.address());
            to.add(Metric.BOOKIE_SUSPECT, bookie.state() != BookieStatus.State.HEALTHY, bookie.id(), bookie.address());
        }
        logs.space().freeBytes().forEach((bookie, bytes) -> to.add(Metric.BOOKIE_FREE_BYTES, bytes, bookie));
        logs.replication().ifPresent(report -> {
            to.add(Metric.BOOKIES, report.writable().size(), "writable");
            to.add(Metric.BOOKIES, report.readOnly().size(), "read_only");
            to.add(Metric.BOOKIES, report.missing().size(), "missing");
            to.add(Metric.LEDGERS_UNDER_REPLICATED, count(report.underReplicated()));
            to.add(Metric.LEDGERS_UNRECOVERABLE, count(report.unrecoverable()));
            report.stopped().stream()
                    .filter(id ->
                            registered.stream().noneMatch(bookie -> bookie.id().equals(id)))
                    .forEach(id -> to.add(Metric.BOOKIE_SUSPECT, true, id, report.addressOf(id)));
            to.add(Metric.LEDGERS_MISPLACED, report.misplaced().size());
        });
    }

    private static int count(Map<String, List<Long>> ledgers) {
        return ledgers.values().stream().mapToInt(List::size).sum();
    }
}
