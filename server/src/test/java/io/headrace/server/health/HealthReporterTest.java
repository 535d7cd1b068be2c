/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.health;

import static io.headrace.server.health.HealthReporter.MAX_REPORTED_PER_KIND;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.verticles.cluster.ReportedProblem;
import java.util.List;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class HealthReporterTest {
    @Test
    void countsOmittedProblemsOfEachKind() {
        List<Problem> problems = Stream.concat(
                        problems(Problem.Kind.PARTITION_UNAVAILABLE, MAX_REPORTED_PER_KIND + 5),
                        problems(Problem.Kind.CHECKPOINT_FAILING, MAX_REPORTED_PER_KIND))
                .toList();

        assertThat(HealthReporter.summarize(problems))
                .hasSize(2 * MAX_REPORTED_PER_KIND)
                .map(ReportedProblem::message)
                .filteredOn(message -> !message.equals("failed"))
                .containsExactly("failed (5 more of this kind will be listed as these are resolved)");
    }

    private static Stream<Problem> problems(Problem.Kind kind, int count) {
        return IntStream.range(0, count).mapToObj(i -> new Problem(kind, "segments-" + i, "failed"));
    }
}
