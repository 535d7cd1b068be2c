/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import java.util.stream.Stream;
import org.apache.flink.configuration.Configuration;
import org.apache.flink.core.execution.JobClient;
import org.apache.flink.metrics.Counter;
import org.apache.flink.metrics.Gauge;
import org.apache.flink.metrics.Metric;
import org.apache.flink.runtime.testutils.InMemoryReporter;

/** Collects job metrics from an in-process cluster and retains them after the job terminates. */
public final class JobMetrics {
    private final InMemoryReporter reporter = InMemoryReporter.createWithRetainedMetrics();

    /** Returns the cluster configuration that installs the reporter. */
    public Configuration settings() {
        return reporter.addToConfiguration(new Configuration());
    }

    /** Sums a metric over all subtasks and attempts. Returns 0 if the metric is not yet registered. */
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
