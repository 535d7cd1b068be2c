/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/** Counts traffic on all segment store connections since startup. Thread-safe. */
public final class WireCounters {
    final LongAdder accepted = new LongAdder();
    final LongAdder closed = new LongAdder();
    final LongAdder closedByError = new LongAdder();
    final LongAdder bytesReceived = new LongAdder();
    final LongAdder bytesSent = new LongAdder();
    final LongAdder pauses = new LongAdder();
    final LongAdder appendDelayMillis = new LongAdder();
    final LongAdder appends = new LongAdder();
    final LongAdder events = new LongAdder();
    final LongAdder appendedBytes = new LongAdder();
    final LongAdder reads = new LongAdder();
    final LongAdder readBytes = new LongAdder();
    private final Map<Class<?>, LongAdder> rejections = new ConcurrentHashMap<>();

    /** Records a failure reply. Failures are expected to be rare. */
    void recordRejection(FailureReply reply) {
        rejections.computeIfAbsent(reply.getClass(), type -> new LongAdder()).increment();
    }

    /** Returns the number of accepted connections. */
    public long accepted() {
        return accepted.sum();
    }

    /** Returns the number of open connections. */
    public long openConnections() {
        return accepted.sum() - closed.sum();
    }

    /** Returns the number of connections that the server closed because of invalid input or a lost partition. */
    public long closedByError() {
        return closedByError.sum();
    }

    public long bytesReceived() {
        return bytesReceived.sum();
    }

    public long bytesSent() {
        return bytesSent.sum();
    }

    /**
     * Returns the number of append blocks submitted to partitions. {@link #events} and {@link #appendedBytes} count
     * their contents.
     */
    public long appends() {
        return appends.sum();
    }

    public long events() {
        return events.sum();
    }

    public long appendedBytes() {
        return appendedBytes.sum();
    }

    /** Returns the number of successful reads, including those that returned no data. */
    public long reads() {
        return reads.sum();
    }

    public long readBytes() {
        return readBytes.sum();
    }

    /** Returns the number of failed requests, by failure reply name. */
    public Map<String, Long> rejections() {
        Map<String, Long> sums = new TreeMap<>();
        rejections.forEach((type, count) -> sums.put(type.getSimpleName(), count.sum()));
        return sums;
    }

    /** Returns the number of times a connection was paused because it reached a limit. */
    public long pauses() {
        return pauses.sum();
    }

    /** Returns the total time for which the append rate limit has delayed connections, in milliseconds. */
    public long appendDelayMillis() {
        return appendDelayMillis.sum();
    }
}
