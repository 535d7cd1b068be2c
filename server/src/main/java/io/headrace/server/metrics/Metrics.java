/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.metrics;

import io.headrace.server.metrics.MetricSamples.Source;
import io.micrometer.core.instrument.Clock;
import io.micrometer.core.instrument.binder.jvm.ClassLoaderMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmGcMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmMemoryMetrics;
import io.micrometer.core.instrument.binder.jvm.JvmThreadMetrics;
import io.micrometer.core.instrument.binder.system.FileDescriptorMetrics;
import io.micrometer.core.instrument.binder.system.ProcessorMetrics;
import io.micrometer.core.instrument.binder.system.UptimeMetrics;
import io.micrometer.prometheusmetrics.PrometheusConfig;
import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.prometheus.metrics.model.registry.MultiCollector;
import io.prometheus.metrics.model.registry.PrometheusRegistry;
import io.prometheus.metrics.model.snapshots.MetricSnapshots;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Exposes the server and JVM metrics to Prometheus. Thread-safe. */
public final class Metrics implements MultiCollector, AutoCloseable {
    /** Content type of {@link #text}. */
    public static final String CONTENT_TYPE = "text/plain; version=0.0.4; charset=utf-8";

    private final List<Source> sources = new CopyOnWriteArrayList<>();

    private final PrometheusMeterRegistry meters;
    private final JvmGcMetrics gcMetrics = new JvmGcMetrics();

    /** Creates the registry and starts counting garbage collections. */
    public Metrics() {
        PrometheusRegistry all = new PrometheusRegistry();
        meters = new PrometheusMeterRegistry(PrometheusConfig.DEFAULT, all, Clock.SYSTEM);
        new JvmMemoryMetrics().bindTo(meters);
        new JvmThreadMetrics().bindTo(meters);
        new ClassLoaderMetrics().bindTo(meters);
        new ProcessorMetrics().bindTo(meters);
        new FileDescriptorMetrics().bindTo(meters);
        new UptimeMetrics().bindTo(meters);
        gcMetrics.bindTo(meters);
        all.register(this);
    }

    /** Registers a metric source. */
    public void add(Source source) {
        sources.add(source);
    }

    @Override
    public MetricSnapshots collect() {
        return samples().snapshots();
    }

    /** Collects the current values, excluding JVM metrics. */
    MetricSamples samples() {
        MetricSamples samples = new MetricSamples();
        sources.forEach(source -> source.addTo(samples));
        return samples;
    }

    /** Returns all current values in the Prometheus text format. Blocks for a few milliseconds. */
    public String text() {
        return meters.scrape();
    }

    @Override
    public void close() {
        gcMetrics.close();
        meters.close();
    }
}
