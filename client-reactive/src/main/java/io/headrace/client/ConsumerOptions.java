/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;

/**
 * Immutable options for a member of a reader group. No duration may exceed one day.
 *
 * @param sessionTimeout how long the member may miss heartbeats before its segments move to other members; at least 2
 *     seconds
 * @param commitInterval how often the member stores its position, at least 10 ms. After a crash, the events processed
 *     since the last commit are delivered again. For {@link GroupReader#transform}, this also determines how soon the
 *     output becomes visible.
 * @param concurrency the maximum number of handler or transformer calls in progress, at least 1
 * @param ackTimeout how long one attempt to process an event or pass a checkpoint may take, at least 10 ms
 * @param maxPendingEvents the maximum number of events that the member holds beyond the group's position, at least 1.
 *     The limit is divided equally among the member's segments.
 * @param maxPendingBytes the corresponding limit on the size of these events and their output, at least 1. Each segment
 *     may exceed its share by one event.
 * @param retry how often and when a failed event is delivered again
 * @param onFailure what happens to an event after the last failed attempt
 */
public record ConsumerOptions(
        Duration sessionTimeout,
        Duration commitInterval,
        int concurrency,
        Duration ackTimeout,
        int maxPendingEvents,
        long maxPendingBytes,
        RetryPolicy retry,
        FailurePolicy onFailure) {

    private static final Duration MAX_DURATION = Duration.ofDays(1);

    /** @throws IllegalArgumentException if an option is out of range */
    public ConsumerOptions {
        checkRange("sessionTimeout", sessionTimeout, Duration.ofSeconds(2));
        checkRange("commitInterval", commitInterval, Duration.ofMillis(10));
        checkRange("ackTimeout", ackTimeout, Duration.ofMillis(10));
        checkPositive("concurrency", concurrency);
        checkPositive("maxPendingEvents", maxPendingEvents);
        checkPositive("maxPendingBytes", maxPendingBytes);
    }

    static void checkRange(String option, Duration value, Duration min) {
        if (value.compareTo(min) < 0 || value.compareTo(MAX_DURATION) > 0) {
            throw new IllegalArgumentException(
                    option + " must be between " + min.toMillis() + " ms and one day, got " + value);
        }
    }

    private static void checkPositive(String option, long value) {
        if (value < 1) {
            throw new IllegalArgumentException(option + " must be at least 1, got " + value);
        }
    }

    /**
     * Returns the default options: a 10-second session timeout, a commit every second, 64 concurrent calls, a 5-minute
     * acknowledgement timeout, and up to 10,000 pending events or 16 MiB. An event is attempted five times, and then the
     * consumer fails.
     */
    public static ConsumerOptions defaults() {
        return new ConsumerOptions(
                Duration.ofSeconds(10),
                Duration.ofSeconds(1),
                64,
                Duration.ofMinutes(5),
                10_000,
                16 << 20,
                RetryPolicy.attempts(5),
                FailurePolicy.fail());
    }

    /** Returns a copy with the given session timeout, which must be at least 2 seconds. */
    public ConsumerOptions withSessionTimeout(Duration timeout) {
        return new ConsumerOptions(
                timeout, commitInterval, concurrency, ackTimeout, maxPendingEvents, maxPendingBytes, retry, onFailure);
    }

    /** Returns a copy with the given commit interval, which must be at least 10 ms. */
    public ConsumerOptions withCommitInterval(Duration interval) {
        return new ConsumerOptions(
                sessionTimeout, interval, concurrency, ackTimeout, maxPendingEvents, maxPendingBytes, retry, onFailure);
    }

    /** Returns a copy with the given limit on concurrent calls, which must be at least 1. */
    public ConsumerOptions withConcurrency(int calls) {
        return new ConsumerOptions(
                sessionTimeout, commitInterval, calls, ackTimeout, maxPendingEvents, maxPendingBytes, retry, onFailure);
    }

    /** Returns a copy with the given acknowledgement timeout, which must be at least 10 ms. */
    public ConsumerOptions withAckTimeout(Duration timeout) {
        return new ConsumerOptions(
                sessionTimeout,
                commitInterval,
                concurrency,
                timeout,
                maxPendingEvents,
                maxPendingBytes,
                retry,
                onFailure);
    }

    /** Returns a copy with the given limits on pending events and their size in bytes. Both must be at least 1. */
    public ConsumerOptions withMaxPending(int events, long bytes) {
        return new ConsumerOptions(
                sessionTimeout, commitInterval, concurrency, ackTimeout, events, bytes, retry, onFailure);
    }

    /** Returns a copy with the given retry policy. */
    public ConsumerOptions withRetry(RetryPolicy policy) {
        return new ConsumerOptions(
                sessionTimeout,
                commitInterval,
                concurrency,
                ackTimeout,
                maxPendingEvents,
                maxPendingBytes,
                policy,
                onFailure);
    }

    /** Returns a copy with the given failure policy. */
    public ConsumerOptions withFailurePolicy(FailurePolicy policy) {
        return new ConsumerOptions(
                sessionTimeout,
                commitInterval,
                concurrency,
                ackTimeout,
                maxPendingEvents,
                maxPendingBytes,
                retry,
                policy);
    }
}
