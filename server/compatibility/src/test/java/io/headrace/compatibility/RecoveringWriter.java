/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.compatibility;

import static io.headrace.compatibility.WriterInternals.field;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import io.pravega.client.EventStreamClientFactory;
import io.pravega.client.segment.impl.SegmentOutputStream;
import io.pravega.client.segment.impl.SegmentSealedException;
import io.pravega.client.stream.EventStreamWriter;
import io.pravega.client.stream.EventWriterConfig;
import io.pravega.client.stream.Stream;
import io.pravega.client.stream.impl.EventStreamWriterImpl;
import io.pravega.client.stream.impl.SegmentSelector;
import io.pravega.client.stream.impl.UTF8StringSerializer;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.slf4j.LoggerFactory;

/**
 * Writes events of the form {@code key:number}, and replaces its Pravega writer when that has logged the one defect that
 * the server cannot avoid: it rejects a valid list of successors, and never resends the sealed segment's events. After any
 * other stall, {@link #write} keeps waiting, so that the test fails with a thread dump.
 */
final class RecoveringWriter {
    private static final Logger WRITER_LOG = (Logger) LoggerFactory.getLogger(EventStreamWriterImpl.class);
    private static final EventWriterConfig CONFIG = EventWriterConfig.builder()
            .retryAttempts(Integer.MAX_VALUE)
            .maxBackoffMillis(500)
            .build();

    private final EventStreamClientFactory factory;
    private final Stream stream;
    private EventStreamWriter<String> writer;
    private volatile CompletableFuture<Void> stalled = new CompletableFuture<>();

    RecoveringWriter(EventStreamClientFactory factory, Stream stream) {
        this.factory = factory;
        this.stream = stream;
        AppenderBase<ILoggingEvent> detector = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (isKnownDefect(event)) {
                    stalled.complete(null);
                }
            }
        };
        detector.start();
        WRITER_LOG.addAppender(detector);
        writer = open();
    }

    private EventStreamWriter<String> open() {
        return factory.createEventWriter(stream.getStreamName(), new UTF8StringSerializer(), CONFIG);
    }

    private boolean isKnownDefect(ILoggingEvent event) {
        IThrowableProxy failure = event.getThrowableProxy();
        return failure != null
                && String.valueOf(failure.getMessage()).startsWith("Missing replaced replacement segments")
                && event.getThreadName().matches("ScalingRetransmission-\\Q" + stream.getScopedName() + "\\E-\\d+");
    }

    /** Returns when each event has been stored once. */
    void write(List<String> events) {
        List<String> remaining = events;
        while (!remaining.isEmpty()) {
            remaining = attempt(remaining);
        }
    }

    /** Returns the events that were not stored. */
    private List<String> attempt(List<String> events) {
        List<CompletableFuture<Void>> writes = events.stream()
                .map(event -> writer.writeEvent(event.substring(0, event.indexOf(':')), event))
                .toList();
        CompletableFuture.anyOf(CompletableFuture.allOf(writes.toArray(CompletableFuture[]::new)), stalled)
                .join();
        Set<CompletableFuture<Void>> rejected = stalled.isDone() ? replaceWriter() : Set.of();
        List<String> remaining = new ArrayList<>();
        for (int i = 0; i < events.size(); i++) {
            if (rejected.contains(writes.get(i))) {
                remaining.add(events.get(i));
            } else {
                writes.get(i).join();
            }
        }
        return remaining;
    }

    /**
     * Returns the old writer's pending writes, all of which a sealed segment has rejected. An application cannot know
     * that, but the month test's model allows neither a gap nor a duplicate.
     */
    private Set<CompletableFuture<Void>> replaceWriter() {
        Set<CompletableFuture<Void>> rejected = new HashSet<>();
        SegmentSelector selector = (SegmentSelector) field(writer, "selector");
        // The lock keeps the writer from moving events to other segments.
        synchronized (field(writer, "writeSealLock")) {
            for (SegmentOutputStream segment : selector.getWriters().values()) {
                try {
                    segment.flush();
                } catch (SegmentSealedException e) {
                    segment.getUnackedEventsOnSeal().forEach(event -> rejected.add(event.getAckFuture()));
                    // Otherwise, closing the writer would retry this segment forever.
                    ((Map<?, ?>) field(selector, "writers")).values().remove(segment);
                }
            }
            ((Collection<?>) field(writer, "sealedSegmentQueue")).clear();
        }
        writer.close();
        stalled = new CompletableFuture<>();
        writer = open();
        return rejected;
    }
}
