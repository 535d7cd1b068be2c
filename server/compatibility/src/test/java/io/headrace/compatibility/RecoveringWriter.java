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
import io.pravega.common.util.ReusableLatch;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.Timer;
import java.util.TimerTask;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.LoggerFactory;

/**
 * Writes events of the form {@code key:number}, and recovers from the two known stalls of the Pravega writer, which the
 * server cannot avoid. After any other stall, {@link #write} keeps waiting, so that the test fails with a thread dump.
 *
 * <ul>
 *   <li>The writer logs that it has rejected a list of successors, and never resends the sealed segment's events. It is
 *       then replaced.
 *   <li>A flush keeps waiting for a segment that the writer knows to be sealed. The flush holds the writer's lock, so the
 *       writer cannot be closed. It is woken instead.
 * </ul>
 */
final class RecoveringWriter {
    private static final Logger WRITER_LOG = (Logger) LoggerFactory.getLogger(EventStreamWriterImpl.class);
    private static final long CHECK_INTERVAL_MILLIS = 200;
    private static final EventWriterConfig CONFIG = EventWriterConfig.builder()
            .retryAttempts(Integer.MAX_VALUE)
            .maxBackoffMillis(500)
            .build();

    private final EventStreamClientFactory factory;
    private final Stream stream;
    private volatile EventStreamWriter<String> writer;
    private volatile CompletableFuture<Void> stalled = new CompletableFuture<>();

    RecoveringWriter(EventStreamClientFactory factory, Stream stream) {
        this.factory = factory;
        this.stream = stream;
        AppenderBase<ILoggingEvent> detector = new AppenderBase<>() {
            @Override
            protected void append(ILoggingEvent event) {
                if (reportsRejectedSuccessors(event)) {
                    stalled.complete(null);
                }
            }
        };
        detector.start();
        WRITER_LOG.addAppender(detector);
        writer = open();
        new Timer("flush watchdog", true)
                .schedule(
                        new TimerTask() {
                            @Override
                            public void run() {
                                wakeFlushesOfSealedSegments();
                            }
                        },
                        CHECK_INTERVAL_MILLIS,
                        CHECK_INTERVAL_MILLIS);
    }

    /** The client releases this latch itself once it has queued the sealed segment, so repeating that is harmless. */
    private void wakeFlushesOfSealedSegments() {
        EventStreamWriter<String> current = writer;
        Collection<?> queued = (Collection<?>) field(current, "sealedSegmentQueue");
        ((SegmentSelector) field(current, "selector")).getWriters().forEach((segment, output) -> {
            Object state = field(output, "state");
            // A segment whose successors were rejected has left the queue.
            if (queued.contains(segment)
                    || (stalled.isDone() && ((AtomicBoolean) field(state, "needSuccessors")).get())) {
                ((ReusableLatch) field(state, "waitingInflight")).release();
            }
        });
    }

    private EventStreamWriter<String> open() {
        return factory.createEventWriter(stream.getStreamName(), new UTF8StringSerializer(), CONFIG);
    }

    private boolean reportsRejectedSuccessors(ILoggingEvent event) {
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
