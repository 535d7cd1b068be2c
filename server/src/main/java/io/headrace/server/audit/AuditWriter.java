/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.audit;

import io.headrace.client.EventWriter;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.RetentionPolicy;
import io.headrace.client.Serializers;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.codecs.name.Names;
import io.headrace.security.SecretFiles;
import io.reactivex.rxjava3.core.Flowable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.Instant;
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
    public static final StreamName STREAM = new StreamName(Names.SYSTEM_SCOPE, "audit");

    private static final Logger LOG = LoggerFactory.getLogger(AuditWriter.class);
    private static final long MOST_BYTES = 1L << 30;
    private static final long PAUSE_MILLIS = 200;
    private static final long MINUTE_NANOS = TimeUnit.MINUTES.toNanos(1);
    private static final long HOUR_NANOS = TimeUnit.HOURS.toNanos(1);
    private static final long END_SECONDS = 2;

    private final AuditLog log;
    private final HeadraceClient client;
    private final Optional<Path> file;
    private final Duration life;
    private final Lines forStream = new Lines();

    // State of the file thread, which drains the audit log and writes the file.
    private final ScheduledExecutorService fileThread = thread("audit");
    private final Complaint ofFile = new Complaint();
    private long droppedBefore;
    private long minuteBegan = System.nanoTime();

    // State of the stream thread.
    private final ScheduledExecutorService streamThread = thread("audit-stream");
    private final Complaint ofStream = new Complaint();
    private long shortened = System.nanoTime() - HOUR_NANOS;

    /** Null until the stream has been created. */
    private @Nullable EventWriter<String> stream;

    /** The events currently being written to the stream. */
    private final List<String> fetched = new ArrayList<>();

    /**
     * Creates and starts a writer.
     *
     * @param file an optional file that also receives the events
     * @param life how long the stream retains events, up to a total of 1 GiB
     */
    public AuditWriter(AuditLog log, HeadraceClient client, Optional<Path> file, Duration life) {
        this.log = log;
        this.client = client;
        this.file = file;
        this.life = life;
        var unusedFile = fileThread.scheduleWithFixedDelay(this::take, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
        var unusedStream = streamThread.scheduleWithFixedDelay(this::write, 0, PAUSE_MILLIS, TimeUnit.MILLISECONDS);
    }

    private static ScheduledExecutorService thread(String name) {
        return Executors.newSingleThreadScheduledExecutor(task -> {
            Thread made = new Thread(task, name);
            made.setDaemon(true);
            return made;
        });
    }

    /** Drains the audit log, writes the events to the file, and queues them for the stream. */
    private void take() {
        if (System.nanoTime() - minuteBegan > MINUTE_NANOS) {
            endMinute();
        }
        List<String> lines = log.fetch();
        if (lines.isEmpty()) {
            return;
        }
        for (String line : lines) {
            if (!forStream.offer(line)) {
                log.countDropped();
            }
        }
        file.ifPresent(path -> writeToFile(path, lines));
        log.written(lines);
    }

    private void endMinute() {
        minuteBegan = System.nanoTime();
        log.endMinute();
        sayWhatWasDropped();
    }

    private void write() {
        long now = System.nanoTime();
        fetched.addAll(forStream.fetch());
        try {
            if (!fetched.isEmpty()) {
                writeToStream();
                forStream.written(fetched);
                fetched.clear();
            }
            if (stream != null && now - shortened > HOUR_NANOS) {
                shortened = now;
                shorten();
            }
            ofStream.end();
        } catch (RuntimeException e) {
            // Also reached when shutdown interrupts a write.
            stream = null;
            ofStream.say("Failed to write audit events to stream " + STREAM + ", will retry: " + e.getMessage());
        }
    }

    private void writeToStream() {
        EventWriter<String> present = stream;
        if (present == null) {
            StreamConfiguration configuration =
                    StreamConfiguration.fixed(1).withRetention(new RetentionPolicy.BySize(MOST_BYTES));
            var unused =
                    client.administration().createStream(STREAM, configuration).blockingGet();
            present = client.writer(STREAM, Serializers.utf8());
            stream = present;
        }
        present.writeAll(Flowable.fromIterable(List.copyOf(fetched))).blockingAwait();
    }

    /** Truncates expired events. A retention policy can limit size or age, but not both. */
    private void shorten() {
        client.reader(STREAM, Serializers.utf8())
                .from(ReadFrom.time(Instant.now().minus(life)))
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
            ofFile.end();
        } catch (IOException e) {
            ofFile.say("Failed to write audit events to " + path + "; the file is incomplete: " + e);
        }
    }

    private void sayWhatWasDropped() {
        long dropped = log.dropped();
        if (dropped > droppedBefore) {
            LOG.warn("Dropped {} audit events because the queue was full", dropped - droppedBefore);
            droppedBefore = dropped;
        }
    }

    /** Flushes pending events and repeat counts, with a short timeout, and stops the writer. */
    @Override
    public void close() {
        close(END_SECONDS);
    }

    /** Like {@link #close()}, with a timeout that applies separately to the file and the stream. */
    void close(long seconds) {
        end(fileThread, seconds, () -> {
            endMinute();
            take();
        });
        end(streamThread, seconds, this::write);
    }

    private static void end(ScheduledExecutorService thread, long seconds, Runnable last) {
        thread.execute(last);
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
    private static final class Complaint {
        private String said = "";

        void say(String what) {
            if (!what.equals(said)) {
                said = what;
                LOG.warn("{}", what);
            }
        }

        void end() {
            said = "";
        }
    }
}
