/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink;

import static io.headrace.testkit.runner.HangLimit.HANG_SECONDS;
import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.connector.ConnectorLogCapture;
import io.headrace.connector.ScalingHistory;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.flink.core.execution.JobClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests the source with truncated, sealed and deleted streams. */
final class DeletedDataIT extends FlinkSourceTestBase {

    @Test
    void reportsPositionToRetentionGroup() throws Exception {
        StreamName stream = createStream("a", 2);
        client.readerGroups(scope)
                .create("group", ReaderGroupConfiguration.of(stream).withRetention(Retention.BY_CHECKPOINT))
                .ignoreElement()
                .blockingAwait();
        ReaderGroup group = client.readerGroups(scope).group("group");
        write(stream, 5);
        start(source(stream).retentionGroup(scope + "/group"), 2, "");
        awaitAll();
        StreamCut read = admin.tail(stream).blockingGet();
        eventually(() -> read.equals(group.releasedCuts().blockingGet().get(stream.toString())));
    }

    @Test
    void failsOnOrSkipsTruncatedData() throws Exception {
        StreamName stream = createStream("a", 1);
        String savepoint = savepointAfterFirstEvents(stream);
        long read = length(stream);
        write(stream, 1);
        long deleted = length(stream) - read;
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        write(stream, 1);
        JobClient failing = start(source(stream), 1, savepoint);
        assertThatThrownBy(() -> failing.getJobExecutionResult().get())
                .rootCause()
                .hasMessageContaining("was deleted before the job read it: " + deleted + " bytes")
                .hasMessageContaining("failOnDataLoss(false)");
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            JobClient skipping = start(source(stream).failOnDataLoss(false), 1, savepoint);
            eventually(() -> JobOutputCollector.records(scope).size() == 2 * KEYS);
            assertThat(JobOutputCollector.records(scope)).contains("0/0", "0/2").doesNotContain("0/1");
            assertThat(metrics.sum(skipping, "truncatedBytes")).isEqualTo(deleted);
            assertThat(metrics.sum(skipping, "truncatedSegments")).isZero();
            assertThat(logged.text()).containsPattern("WARN .*: " + deleted + " bytes of segment " + stream);
        }
    }

    @Tag("soak")
    @Test
    void rejectsOnlySavepointBeyondRestoredData() throws Exception {
        StreamName stream = createStream("a", 1);
        String kept = savepointAfterFirstEvents(stream);
        Runnable restore = server.backUp(scope);
        write(stream, 1);
        JobClient ahead = start(source(stream), 1, kept);
        awaitAll();
        String lost = stop(ahead);
        restore.run();
        write(stream, 2);

        JobClient failing = start(source(stream), 1, lost);
        assertThatThrownBy(() -> failing.getJobExecutionResult().get())
                .rootCause()
                .hasMessageContaining("was restored or rebuilt");
        JobClient resumed = start(source(stream), 1, kept);
        awaitAll();
        String current = stop(resumed);
        write(stream, 1);
        start(source(stream), 1, current);
        awaitAll();
    }

    @Test
    void failsOnOrCountsFullyTruncatedSegments() throws Exception {
        StreamName stream = createStream("a", 1);
        String begin = admin.tail(stream).blockingGet().toText();
        String savepoint = savepointAfterFirstEvents(stream);
        write(stream, 1);
        String end = admin.tail(stream).blockingGet().toText();
        long length = length(stream);
        scale(stream, 1);
        write(stream, 1);
        scale(stream, 1);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        write(stream, 1);
        JobClient failing = start(source(stream), 1, savepoint);
        assertThatThrownBy(() -> failing.getJobExecutionResult().get())
                .rootCause()
                .hasMessageContaining("was deleted before the job read it: " + length / 2 + " bytes")
                .hasMessageContaining("failOnDataLoss(false)");
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            JobClient skipping = start(source(stream).failOnDataLoss(false), 1, savepoint);
            eventually(() -> JobOutputCollector.records(scope).size() == 2 * KEYS);
            assertThat(JobOutputCollector.records(scope)).contains("0/0", "0/3").doesNotContain("0/1", "0/2");
            assertThat(metrics.sum(skipping, "truncatedBytes")).isEqualTo(length);
            assertThat(logged.text().lines().filter(line -> line.matches("WARN .* bytes of segment " + stream + ".*")))
                    .hasSize(2);
        }
        JobClient bounded = start(
                source(stream)
                        .failOnDataLoss(false)
                        .startingAt(StartingPosition.cuts(begin))
                        .boundedBy(StoppingPosition.cuts(end)),
                1,
                "");
        bounded.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS);
        assertThat(metrics.sum(bounded, "truncatedBytes")).isEqualTo(length);
    }

    @Test
    void resumesAfterFullyReadSegmentsAreTruncated() throws Exception {
        StreamName stream = createStream("a", 1);
        String savepoint = savepointAfterFirstEvents(stream);
        scale(stream, 2);
        scale(stream, 3);
        admin.truncate(admin.tail(stream).blockingGet()).blockingAwait();
        write(stream, 5);

        start(source(stream), 2, savepoint);

        awaitAll();
    }

    @Tag("soak")
    @Test
    void failsOnOrSkipsExpiredPosition() throws Exception {
        ScalingHistory history = new ScalingHistory(client, scope, 1);
        StreamName stream = history.streams().get(0);
        String savepoint = savepointAfterFirstEvents(stream);
        StartingPosition position =
                StartingPosition.cuts(admin.tail(stream).blockingGet().toText());
        history.expire(server);
        write(stream, 1);

        for (JobClient failing : List.of(
                start(source(stream), 1, savepoint), start(source(stream).startingAt(position), 1, ""))) {
            assertThatThrownBy(() -> failing.getJobExecutionResult().get())
                    .rootCause()
                    .hasMessageContainingAll("was deleted before the job read it", "failOnDataLoss(false)");
        }

        JobClient skipping = start(source(stream).failOnDataLoss(false), 2, savepoint);
        awaitAll();
        assertThat(metrics.sum(skipping, "truncatedSegments")).isPositive();
        start(source(stream).failOnDataLoss(false).startingAt(position), 1, "");
        eventually(() -> JobOutputCollector.records(scope).size() == 3 * KEYS);
    }

    @Test
    void failsOnRecreatedStream() throws Exception {
        StreamName stream = createStream("a", 1);
        String savepoint = savepointAfterFirstEvents(stream);
        admin.sealStream(stream).blockingAwait();
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        createStream("a", 1);
        write(stream, 1);
        for (boolean failOnDataLoss : List.of(true, false)) {
            JobClient failing = start(source(stream).failOnDataLoss(failOnDataLoss), 1, savepoint);
            assertThatThrownBy(() -> failing.getJobExecutionResult().get())
                    .rootCause()
                    .hasMessageContaining("was deleted and recreated after the job read from it")
                    .hasMessageContaining("a new uid");
        }
    }

    @Test
    void resumesFromSavepointAfterStreamIsSealed() throws Exception {
        StreamName stream = createStream("a", 2);
        write(stream, 5);
        JobClient job = start(source(stream), 2, "");
        awaitAll();
        String beforeSeal = stopWhenRunning(job);
        write(stream, 5);
        admin.sealStream(stream).blockingAwait();
        job = start(source(stream), 3, beforeSeal);
        awaitAll();
        String afterSeal = stopWhenRunning(job);
        job = start(source(stream), 1, afterSeal);
        stopWhenRunning(job);
        awaitAll();
    }

    @Test
    void failsWhenFullyReadNamedStreamIsRecreated() throws Exception {
        StreamName stream = createStream("a", 2);
        HeadraceSourceBuilder<String> source = source(stream).discoveryInterval(Duration.ofMillis(100));
        String savepoint = stopWhenRunning(readSealed(stream, source));
        recreate(stream);
        admin.sealStream(stream).blockingAwait();
        JobClient failing = start(source, 1, savepoint);
        assertThatThrownBy(() -> failing.getJobExecutionResult().get(HANG_SECONDS, TimeUnit.SECONDS))
                .rootCause()
                .hasMessageContaining(stream + " was deleted and recreated after the job read from it")
                .hasMessageContaining("a new uid");
    }

    @Test
    void rediscoversRecreatedStreamMatchingPattern() throws Exception {
        StreamName stream = createStream("a", 2);
        HeadraceSourceBuilder<String> source = source(stream)
                .streams()
                .streamPattern("elsewhere/a|" + stream)
                .discoveryInterval(Duration.ofMillis(100));
        JobClient job = readSealed(stream, source);
        recreate(stream);
        awaitAll();
        start(source, 1, stopWhenRunning(job));
        write(stream, 5);
        awaitAll();
    }

    private String savepointAfterFirstEvents(StreamName stream) throws Exception {
        write(stream, 1);
        JobClient job = start(source(stream), 1, "");
        awaitAll();
        return stop(job);
    }

    /** Writes to and seals a stream, then starts a job and waits until it reports the stream as fully read. */
    private JobClient readSealed(StreamName stream, HeadraceSourceBuilder<String> source) throws Exception {
        write(stream, 5);
        admin.sealStream(stream).blockingAwait();
        try (ConnectorLogCapture logged = new ConnectorLogCapture()) {
            JobClient job = start(source, 2, "");
            eventually(() -> logged.text().contains(stream + " is sealed and fully read"));
            awaitAll();
            return job;
        }
    }

    private void recreate(StreamName stream) {
        admin.deleteStream(stream).ignoreElement().blockingAwait();
        write(createStream(stream.name(), 1), 5);
    }
}
