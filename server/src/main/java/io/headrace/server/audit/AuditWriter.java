/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.audit;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.name.Names;
import io.headrace.platform.DaemonThreads;
import io.headrace.security.SecretFiles;
import io.headrace.server.audit.AuditQueue.Line;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the events of an {@link AuditLog} to a stream, which is created on demand, and optionally to a file. Failed
 * stream writes are retried, so the stream may contain duplicates.
 *
 * <p>The stream has a separate thread and queue, so the file receives every event even while the stream is unavailable.
 */
public final class AuditWriter implements AutoCloseable {
    /** The audit stream. Its scope is visible only to users with access to all resources. */
    public static final StreamName STREAM = new StreamName(Names.SYSTEM_SCOPE, Names.AUDIT_STREAM);

    private static final Logger LOG = LoggerFactory.getLogger(AuditWriter.class);
    private static final long MAX_STREAM_BYTES = 1L << 30;
    private static final long FLUSH_INTERVAL_MILLIS = 200;
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final long CLOSE_TIMEOUT_SECONDS = 2;

    private final AuditLog log;
    private final HeadraceClient client;
    private final Optional<Path> file;
    private final Duration retention;
    private final AuditQueue streamQueue = new AuditQueue();

    // State of the file thread, which drains the audit log and writes the file.
    private final ScheduledExecutorService fileThread = newExecutor("audit");
    private final WarningLogger fileWarnings = new WarningLogger();
    private long reportedDrops;
    private long windowStartNanos = System.nanoTime();

    // State of the stream thread.
    private final ScheduledExecutorService streamThread = newExecutor("audit-stream");
    private final WarningLogger streamWarnings = new WarningLogger();
    private long lastTruncationNanos = System.nanoTime() - HOUR_NANOS;

    /** Null until the stream has been created. */
    private @Nullable EventWriter<String> stream;

    /** The events currently being written to the stream. */
    private final List<Line> inFlight = new ArrayList<>();

    /**
     * Creates and starts a writer.
     *
     * @param file an optional file that also receives the events
     * @param retention how long the stream retains events, up to a total of 1 GiB
     */
    public AuditWriter(AuditLog log, HeadraceClient client, Optional<Path> file, Duration retention) {
        this.log = log;
        this.client = client;
        this.file = file;
        this.retention = retention;
        var unusedFile =
                fileThread.scheduleWithFixedDelay(this::drainLog, 0, FLUSH_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
        var unusedStream =
                streamThread.scheduleWithFixedDelay(this::write, 0, FLUSH_INTERVAL_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static ScheduledExecutorService newExecutor(String name) {
        return Executors.newSingleThreadScheduledExecutor(DaemonThreads.factory(name));
    }

    /** Drains the audit log, writes the events to the file, and queues them for the stream. */
    private void drainLog() {
        if (System.nanoTime() - windowStartNanos > MINUTE_NANOS) {
            rollWindow();
        }
        List<Line> lines = log.drain();
        if (lines.isEmpty()) {
            return;
        }
        for (Line line : lines) {
            if (!streamQueue.offer(line)) {
                log.countDropped();
            }
        }
        file.ifPresent(path -> writeToFile(path, lines.stream().map(Line::json).toList()));
        log.release(lines);
    }

    private void rollWindow() {
        windowStartNanos = System.nanoTime();
        log.rollWindow();
        logDroppedEvents();
    }

    private void write() {
        long now = System.nanoTime();
        inFlight.addAll(streamQueue.drain());
        try {
            if (!inFlight.isEmpty()) {
                writeToStream();
                streamQueue.release(inFlight);
                inFlight.clear();
            }
            if (stream != null && now - lastTruncationNanos > HOUR_NANOS) {
                lastTruncationNanos = now;
                truncateExpired();
            }
            streamWarnings.reset();
        } catch (RuntimeException e) {
            // Also reached when shutdown interrupts a write.
            stream = null;
            streamWarnings.warn("Failed to write audit events to stream " + STREAM + ", will retry: " + e.getMessage());
        }
    }

    private void writeToStream() {
        EventWriter<String> writer = stream;
        if (writer == null) {
            StreamConfiguration configuration = StreamConfiguration.fixed(1)
                    .withFormat(StreamFormat.VALUES)
                    .withRetention(new RetentionPolicy.BySize(MAX_STREAM_BYTES));
            var unused =
                    client.administration().createStream(STREAM, configuration).blockingGet();
            writer = client.writer(STREAM, Serializers.utf8());
            stream = writer;
        }
        writer.writeAll(Flowable.fromIterable(List.copyOf(inFlight))
                        .map(Line::json)
                        .map(StreamRecord::of))
                .blockingAwait();
    }

    /** Truncates expired events. A retention policy can limit size or age, but not both. */
    private void truncateExpired() {
        client.reader(STREAM, Serializers.utf8())
                .from(ReadFrom.time(log.now().minus(retention)))
                .start()
                .flatMapCompletable(client.administration()::truncate)
                .blockingAwait();
    }

    /** Reopens the file for each write to support log rotation. */
    private void writeToFile(Path path, List<String> lines) {
        try {
            if (!Files.exists(path)) {
                SecretFiles.replace(path, new byte[0]);
            }
            Files.write(path, lines, StandardOpenOption.APPEND);
            fileWarnings.reset();
        } catch (IOException e) {
            fileWarnings.warn("Failed to write audit events to " + path + "; the file is incomplete: " + e);
        }
    }

    private void logDroppedEvents() {
        long dropped = log.dropped();
        if (dropped > reportedDrops) {
            LOG.warn("Dropped {} audit events because the queue was full", dropped - reportedDrops);
            reportedDrops = dropped;
        }
    }

    /** Flushes pending events and repeat counts, with a short timeout, and stops the writer. */
    @Override
    public void close() {
        close(CLOSE_TIMEOUT_SECONDS);
    }

    /** Like {@link #close()}, with a timeout that applies separately to the file and the stream. */
    void close(long seconds) {
        shutDown(fileThread, seconds, () -> {
            rollWindow();
            drainLog();
        });
        shutDown(streamThread, seconds, this::write);
    }

    private static void shutDown(ScheduledExecutorService thread, long seconds, Runnable finalTask) {
        thread.execute(finalTask);
        thread.shutdown();
        try {
            if (!thread.awaitTermination(seconds, TimeUnit.SECONDS)) {
                thread.shutdownNow();
            }
        } catch (InterruptedException e) {
            thread.shutdownNow();
            Thread.currentThread().interrupt();
        }
    }

    /** Logs a warning only once while the same problem persists. */
    private static final class WarningLogger {
        private String lastMessage = "";

        void warn(String message) {
            if (!message.equals(lastMessage)) {
                lastMessage = message;
                LOG.warn("{}", message);
            }
        }

        void reset() {
            lastMessage = "";
        }
    }
}
