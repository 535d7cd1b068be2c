/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import io.headrace.testkit.runner.TestTier;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.TestExecutionResult.Status;
import org.junit.platform.engine.support.descriptor.MethodSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Writes the conformance report at the end of a test run: to {@code target/REPORT.md} after the long tier,
 * otherwise to {@code target/REPORT-partial.md}. Standalone and cluster runs each replace
 * their own section. A case passes only if all its tests pass.
 */
public final class ReportListener implements TestExecutionListener {
    /** Case outcomes, from best to worst. */
    private enum Outcome {
        PASS("pass"),
        NOT_RUN("not run"),
        PENDING("pending"),
        FAIL("**fail**");

        private final String text;

        Outcome(String text) {
            this.text = text;
        }

        Outcome worse(Outcome other) {
            return compareTo(other) >= 0 ? this : other;
        }
    }

    private static final String CLUSTER_HEADING = "\n## On a cluster\n";

    private final Map<String, Outcome> outcomes = new ConcurrentHashMap<>();

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        Outcome outcome = switch (result.getStatus()) {
            case SUCCESSFUL -> Outcome.PASS;
            case ABORTED -> Outcome.NOT_RUN;
            case FAILED -> Outcome.FAIL;
        };
        record(test, outcome);
        if (result.getStatus() == Status.FAILED && test.isContainer()) {
            outcomes.merge("(setup)", Outcome.FAIL, Outcome::worse);
        }
    }

    @Override
    public void executionSkipped(TestIdentifier test, String reason) {
        record(test, reason.contains(CaseExtension.PENDING_PREFIX) ? Outcome.PENDING : Outcome.NOT_RUN);
    }

    @Override
    public void testPlanExecutionFinished(TestPlan plan) {
        String target = System.getProperty("compat.report");
        if (target == null) {
            return;
        }
        Path report = Path.of(target);
        try {
            if (System.getProperty("test") != null
                    || !Server.isHeadrace()
                    || TestTier.current() != TestTier.LONG
                    || System.getProperty("compat.tags") != null) {
                Path partial = Path.of("target", "REPORT-partial.md");
                Files.createDirectories(partial.toAbsolutePath().getParent());
                Files.writeString(partial, render());
            } else {
                String all = Files.exists(report) ? Files.readString(report) : "";
                int clusterSectionStart = all.contains(CLUSTER_HEADING) ? all.indexOf(CLUSTER_HEADING) : all.length();
                Files.writeString(
                        report,
                        Server.isCluster()
                                ? all.substring(0, clusterSectionStart) + renderCluster()
                                : render() + all.substring(clusterSectionStart));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void record(TestIdentifier test, Outcome outcome) {
        for (String id : cases(test)) {
            outcomes.merge(id, outcome, Outcome::worse);
        }
    }

    private static List<String> cases(TestIdentifier test) {
        return test.getSource()
                .filter(MethodSource.class::isInstance)
                .map(MethodSource.class::cast)
                .flatMap(source -> Optional.ofNullable(source.getJavaMethod().getAnnotation(Case.class)))
                .map(annotation -> Arrays.asList(annotation.value()))
                .orElse(List.of());
    }

    private String render() {
        Map<String, String> titles = CaseCatalog.titles();
        Totals totals = new Totals();
        StringBuilder cases = new StringBuilder("| case | behavior | outcome |\n|---|---|---|\n");
        titles.forEach((id, title) -> {
            Outcome outcome = outcomes.getOrDefault(id, Outcome.PENDING);
            totals.add(CaseCatalog.subjectOf(id), outcome);
            cases.append("| %s | %s | %s |\n".formatted(id, title, outcome.text));
        });
        StringBuilder unknown = new StringBuilder();
        outcomes.keySet().stream()
                .filter(id -> !titles.containsKey(id))
                .sorted()
                .forEach(id -> unknown.append("\nUnknown case ID: ").append(id).append('\n'));
        return """
                # Compatibility with the Pravega client 0.13.0

                Generated by a full test run of this module. "Pending" means that the behavior is not yet \
                implemented or not yet tested.

                %s
                %s%s""".formatted(totals.render(), cases, unknown);
    }

    private String renderCluster() {
        StringBuilder cases = new StringBuilder(CLUSTER_HEADING).append("""

                A subset of the tests from each subject also runs against a cluster started with \
                `headrace cluster start`, which has authentication disabled. `SecuredClusterIT` and `docker/test` \
                cover secured clusters.

                | case | behavior | outcome |
                |---|---|---|
                """);
        CaseCatalog.titles().forEach((id, title) -> {
            Outcome outcome = outcomes.get(id);
            if (outcome != null) {
                cases.append("| %s | %s | %s |\n".formatted(id, title, outcome.text));
            }
        });
        return cases.toString();
    }

    /** Counts outcomes per subject. */
    private static final class Totals {
        private final Map<String, Map<Outcome, Integer>> bySubject = new HashMap<>();
        private final Map<Outcome, Integer> all = new EnumMap<>(Outcome.class);

        void add(String subject, Outcome outcome) {
            bySubject
                    .computeIfAbsent(subject, s -> new EnumMap<>(Outcome.class))
                    .merge(outcome, 1, Integer::sum);
            all.merge(outcome, 1, Integer::sum);
        }

        String render() {
            StringBuilder table = new StringBuilder("| subject | |");
            StringBuilder line = new StringBuilder("|---|---|");
            for (Outcome outcome : columns()) {
                table.append(" %s |".formatted(outcome.text.replace("*", "")));
                line.append("--:|");
            }
            table.append('\n').append(line).append('\n');
            CaseCatalog.subjects()
                    .forEach((subject, title) ->
                            table.append(row(subject, title, bySubject.getOrDefault(subject, Map.of()))));
            return table.append(row("**all**", "", all)).toString();
        }

        /** Returns the outcome columns. "Not run" is omitted when empty, but failures are always shown. */
        private List<Outcome> columns() {
            return Arrays.stream(Outcome.values())
                    .filter(outcome -> outcome != Outcome.NOT_RUN || all.containsKey(outcome))
                    .toList();
        }

        private String row(String subject, String title, Map<Outcome, Integer> counts) {
            StringBuilder row = new StringBuilder("| %s | %s |".formatted(subject, title));
            for (Outcome outcome : columns()) {
                row.append(" %s |".formatted(counts.containsKey(outcome) ? counts.get(outcome) : ""));
            }
            return row.append('\n').toString();
        }
    }
}
