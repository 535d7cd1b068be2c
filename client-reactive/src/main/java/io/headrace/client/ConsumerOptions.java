/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;
import java.util.function.Consumer;

/**
 * Immutable options for a member of a reader group. The {@code with} methods throw {@link IllegalArgumentException} if a
 * value is out of range. No duration may exceed one day.
 */
public final class ConsumerOptions {

    private static final Duration MIN_DURATION = Duration.ofMillis(10);
    private static final Duration MAX_DURATION = Duration.ofDays(1);

    /** Modified only before it is assigned to the final field, which makes the options safe to share between threads. */
    private static final class Values {
        Duration sessionTimeout = Duration.ofSeconds(10);
        Duration commitInterval = Duration.ofSeconds(1);
        int concurrency = 64;
        boolean keyOrder = true;
        Duration ackTimeout = Duration.ofMinutes(5);
        Duration drainTimeout = Duration.ofSeconds(25);
        int maxPendingEvents = 10_000;
        long maxPendingBytes = 16 << 20;
        RetryPolicy retry = RetryPolicy.attempts(20);
        FailurePolicy onFailure = FailurePolicy.fail();
    }

    private final Values values;

    private ConsumerOptions(Values values) {
        this.values = values;
    }

    /** Returns the default options. */
    public static ConsumerOptions defaults() {
        return new ConsumerOptions(new Values());
    }

    /** Returns how long the member may miss heartbeats before its segments move. The default is 10 seconds. */
    public Duration sessionTimeout() {
        return values.sessionTimeout;
    }

    /**
     * Returns how often the member stores its progress, by default every second. After a crash, the events processed
     * since the last commit are delivered again. For {@link GroupReader#transform}, this also determines how soon the
     * output becomes visible.
     */
    public Duration commitInterval() {
        return values.commitInterval;
    }

    /** Returns the maximum number of handler or transformer calls in progress. The default is 64. */
    public int concurrency() {
        return values.concurrency;
    }

    /**
     * Returns whether an event is delivered only after the previous event with its key has been processed, which is the
     * default. An event without a stored key may have had any routing key, so it waits for all previous events in its
     * segment. Without key order, later events overtake one that is slow or retried.
     */
    public boolean keyOrder() {
        return values.keyOrder;
    }

    /** Returns how long one attempt to process an event or pass a checkpoint may take. The default is 5 minutes. */
    public Duration ackTimeout() {
        return values.ackTimeout;
    }

    /**
     * Returns how long {@link EventConsumer#close} waits for the calls in progress. The default is 25 seconds, which
     * ends before the default grace period of a Kubernetes pod.
     */
    public Duration drainTimeout() {
        return values.drainTimeout;
    }

    /**
     * Returns the maximum number of unfinished events that the member holds, by default 10,000. With {@code transform},
     * an event counts until its output is committed. The limit is divided equally among the member's segments.
     */
    public int maxPendingEvents() {
        return values.maxPendingEvents;
    }

    /**
     * Returns the limit on the size of the pending events and their output, by default 16 MiB. Each segment may exceed
     * its share by one event.
     */
    public long maxPendingBytes() {
        return values.maxPendingBytes;
    }

    /** Returns how often and when a failed event is delivered again. The default is 20 attempts in about six minutes. */
    public RetryPolicy retry() {
        return values.retry;
    }

    /** Returns what happens to an event after the last failed attempt. By default, the consumer fails. */
    public FailurePolicy onFailure() {
        return values.onFailure;
    }

    /** Returns a copy with the given session timeout, which must be at least 2 seconds. */
    public ConsumerOptions withSessionTimeout(Duration timeout) {
        return with(copy -> copy.sessionTimeout = checkRange("sessionTimeout", timeout, Duration.ofSeconds(2)));
    }

    /** Returns a copy with the given commit interval, which must be at least 10 ms. */
    public ConsumerOptions withCommitInterval(Duration interval) {
        return with(copy -> copy.commitInterval = checkRange("commitInterval", interval, MIN_DURATION));
    }

    /** Returns a copy with the given limit on concurrent calls, which must be at least 1. */
    public ConsumerOptions withConcurrency(int calls) {
        return with(copy -> copy.concurrency = checkPositive("concurrency", calls));
    }

    /** Returns a copy that preserves, or does not preserve, {@linkplain #keyOrder key order}. */
    public ConsumerOptions withKeyOrder(boolean isOrdered) {
        return with(copy -> copy.keyOrder = isOrdered);
    }

    /** Returns a copy with the given acknowledgement timeout, which must be at least 10 ms. */
    public ConsumerOptions withAckTimeout(Duration timeout) {
        return with(copy -> copy.ackTimeout = checkRange("ackTimeout", timeout, MIN_DURATION));
    }

    /** Returns a copy with the given drain timeout, which must be at least 10 ms. */
    public ConsumerOptions withDrainTimeout(Duration timeout) {
        return with(copy -> copy.drainTimeout = checkRange("drainTimeout", timeout, MIN_DURATION));
    }

    /** Returns a copy with the given limits on pending events and their size in bytes. Both must be at least 1. */
    public ConsumerOptions withMaxPending(int events, long bytes) {
        return with(copy -> {
            copy.maxPendingEvents = checkPositive("maxPendingEvents", events);
            copy.maxPendingBytes = checkPositive("maxPendingBytes", bytes);
        });
    }

    /** Returns a copy with the given retry policy. */
    public ConsumerOptions withRetry(RetryPolicy policy) {
        return with(copy -> copy.retry = policy);
    }

    /** Returns a copy with the given failure policy. */
    public ConsumerOptions withFailurePolicy(FailurePolicy policy) {
        return with(copy -> copy.onFailure = policy);
    }

    private ConsumerOptions with(Consumer<Values> change) {
        Values copy = new Values();
        copy.sessionTimeout = values.sessionTimeout;
        copy.commitInterval = values.commitInterval;
        copy.concurrency = values.concurrency;
        copy.keyOrder = values.keyOrder;
        copy.ackTimeout = values.ackTimeout;
        copy.drainTimeout = values.drainTimeout;
        copy.maxPendingEvents = values.maxPendingEvents;
        copy.maxPendingBytes = values.maxPendingBytes;
        copy.retry = values.retry;
        copy.onFailure = values.onFailure;
        change.accept(copy);
        return new ConsumerOptions(copy);
    }

    static Duration checkRange(String option, Duration value, Duration min) {
        if (value.compareTo(min) < 0 || value.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException(
                    option + " must be between " + min.toMillis() + " ms and one day, got " + value);
        }
        return value;
    }

    static <N extends Number> N checkPositive(String option, N value) {
        if (value.longValue() < 1) {
            throw new IllegalArgumentException(option + " must be at least 1, got " + value);
        }
        return value;
    }
}
