/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.util.stream.Stream;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.Gauge;
import org.apache.flink.metrics.Metric;
import org.apache.flink.runtime.testutils.InMemoryReporter;

/** The metrics of jobs in a cluster in this JVM, as a reporter gets them. They stay when a job has ended. */
public final class JobMetrics {
    private final InMemoryReporter reporter = InMemoryReporter.createWithRetainedMetrics();

    /** For the cluster. */
    public Configuration settings() {
        return reporter.addToConfiguration(new Configuration());
    }

    /** The sum over all subtasks and their attempts; 0 as long as there is no such metric. */
    public long sum(JobClient job, String name) {
        String id = job.getJobID().toString();
        return reporter.getMetricsByGroup().entrySet().stream()
                .filter(group -> id.equals(group.getKey().getAllVariables().get("<job_id>")))
                .flatMap(group -> Stream.ofNullable(group.getValue().get(name)))
                .mapToLong(JobMetrics::value)
                .sum();
    }

    private static long value(Metric metric) {
        return metric instanceof Counter counter
                ? counter.getCount()
                : ((Number) ((Gauge<?>) metric).getValue()).longValue();
    }
}
