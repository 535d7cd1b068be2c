/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.doctor;

import io.headrace.verticles.cluster.ReportedProblem;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.function.UnaryOperator;

/** Collects and formats check results. */
public final class Findings {
    private static final String INDENT = " ".repeat(9);

    private final List<Finding> all = new ArrayList<>();

    void ok(String check, String found) {
        all.add(new Finding(Finding.Level.OK, check, found, ""));
    }

    void warning(String check, String found, String advice) {
        all.add(new Finding(Finding.Level.WARNING, check, found, advice));
    }

    void problem(String check, String found, String advice) {
        all.add(new Finding(Finding.Level.PROBLEM, check, found, advice));
    }

    /** Adds the problems that running servers report. */
    void addReported(List<ReportedProblem> problems) {
        if (problems.isEmpty()) {
            ok("health", "no problems reported");
        }
        problems.forEach(problem -> problem(problem.subject(), problem.message(), problem.remedy()));
    }

    /** Returns all findings in the order they were added. */
    public List<Finding> all() {
        return List.copyOf(all);
    }

    /** Returns true if there are no problems. Warnings are ignored. */
    public boolean isHealthy() {
        return count(Finding.Level.PROBLEM) == 0;
    }

    private long count(Finding.Level level) {
        return all.stream().filter(finding -> finding.level() == level).count();
    }

    /** Formats the findings as a human-readable table. */
    public String toTable() {
        StringBuilder out = new StringBuilder();
        int width =
                all.stream().mapToInt(finding -> finding.check().length()).max().orElse(0);
        for (Finding finding : all) {
            out.append(String.format(
                    "%-8s %-" + Math.max(1, width) + "s  %s%n", finding.level(), finding.check(), finding.found()));
            if (!finding.advice().isEmpty()) {
                out.append(INDENT).append("-> ").append(finding.advice()).append(System.lineSeparator());
            }
        }
        return out.append(String.format(
                        "%n%d checks: %d problems, %d warnings%n",
                        all.size(), count(Finding.Level.PROBLEM), count(Finding.Level.WARNING)))
                .toString();
    }

    /** Returns the findings as JSON. */
    public JsonObject toJson() {
        return toJson(UnaryOperator.identity());
    }

    /**
     * Returns the findings as JSON.
     *
     * @param redactor removes sensitive data from each result text
     */
    public JsonObject toJson(UnaryOperator<String> redactor) {
        JsonArray findings = new JsonArray();
        for (Finding finding : all) {
            findings.add(new JsonObject()
                    .put("level", finding.level().name().toLowerCase(Locale.ROOT))
                    .put("check", finding.check())
                    .put("found", redactor.apply(finding.found()))
                    .put("advice", finding.advice()));
        }
        return new JsonObject().put("healthy", isHealthy()).put("findings", findings);
    }
}
