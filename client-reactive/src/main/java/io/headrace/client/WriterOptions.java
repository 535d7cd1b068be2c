/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.ClientErrors;
import io.headrace.codecs.name.Names;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Immutable options for an {@link EventWriter}, {@link NumberedWriter} or {@link ByteStreamWriter}.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class WriterOptions {
    private static final Duration MIN_LEASE = Duration.ofSeconds(10);
    private static final Duration MAX_LEASE = Duration.ofDays(30);

    private final String name;
    private final long maxBytesInFlight;
    private final Duration deadline;
    private final Duration lease;
    private final boolean stopOnFailure;
    private final @Nullable StreamCreator creator;

    private WriterOptions(
            String name,
            long maxBytesInFlight,
            Duration deadline,
            Duration lease,
            boolean stopOnFailure,
            @Nullable StreamCreator creator) {
        if (!Names.isUserName(name)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(name, "writer"));
        }
        if (maxBytesInFlight < 1) {
            throw new IllegalArgumentException("maxBytesInFlight must be positive, got " + maxBytesInFlight);
        }
        if (deadline.toMillis() < 1) {
            throw new IllegalArgumentException("deadline must be at least 1 ms, got " + deadline);
        }
        if (lease.compareTo(MIN_LEASE) < 0 || lease.compareTo(MAX_LEASE) > 0) {
            throw new IllegalArgumentException("lease must be between " + MIN_LEASE.toSeconds() + " and "
                    + MAX_LEASE.toSeconds() + " seconds, got " + lease.toSeconds());
        }
        this.name = name;
        this.maxBytesInFlight = maxBytesInFlight;
        this.deadline = deadline;
        this.lease = lease;
        this.stopOnFailure = stopOnFailure;
        this.creator = creator;
    }

    /**
     * Returns the name that identifies the writer in {@link EventWriter#noteTime}; may contain letters, digits, dots,
     * hyphens and inner underscores.
     */
    public String name() {
        return name;
    }

    /**
     * Returns the limit on bytes that are accepted but not yet durable, at least 1. Single writes that exceed it fail
     * with {@link OverloadedException}, although one event is always allowed in flight. Each {@code writeAll} call may
     * use the full limit independently of other writes, and may exceed it by up to 64 events if event sizes increase.
     */
    public long maxBytesInFlight() {
        return maxBytesInFlight;
    }

    /**
     * Returns the maximum time for an event to become durable, at least 1 ms. A timeout fails all of the writer's
     * pending events, to preserve ordering.
     */
    public Duration deadline() {
        return deadline;
    }

    /**
     * Returns how long a transaction stays open after the client stops renewing it, from 10 seconds to 30 days. The
     * server rejects leases above its own limit, which defaults to 10 minutes.
     */
    public Duration lease() {
        return lease;
    }

    /**
     * Returns whether an {@link EventWriter} rejects all further events once a pending event has failed, so that no
     * event is stored after a gap. Other writers and transactions always do.
     */
    public boolean stopOnFailure() {
        return stopOnFailure;
    }

    /** Returns what creates a missing stream, or empty if that is {@link Administration#createStreamOnAppend}. */
    public Optional<StreamCreator> creator() {
        return Optional.ofNullable(creator);
    }

    /**
     * Returns the default options: a random name, a 16 MiB in-flight limit, a one-minute deadline and a two-minute
     * lease.
     */
    public static WriterOptions defaults() {
        return new WriterOptions(
                UUID.randomUUID().toString(), 16 << 20, Duration.ofMinutes(1), Duration.ofMinutes(2), false, null);
    }

    /** Returns a copy with the given writer name, which may contain letters, digits, dots, hyphens and inner underscores. */
    public WriterOptions withName(String newName) {
        return new WriterOptions(newName, maxBytesInFlight, deadline, lease, stopOnFailure, creator);
    }

    /** Returns a copy with the given in-flight limit, which must be at least 1 byte. */
    public WriterOptions withMaxBytesInFlight(long bytes) {
        return new WriterOptions(name, bytes, deadline, lease, stopOnFailure, creator);
    }

    /** Returns a copy with the given write deadline, which must be at least 1 ms. */
    public WriterOptions withDeadline(Duration newDeadline) {
        return new WriterOptions(name, maxBytesInFlight, newDeadline, lease, stopOnFailure, creator);
    }

    /** Returns a copy with the given transaction lease, from 10 seconds to 30 days. */
    public WriterOptions withLease(Duration newLease) {
        return new WriterOptions(name, maxBytesInFlight, deadline, newLease, stopOnFailure, creator);
    }

    /** Returns a copy that determines whether an {@link EventWriter} rejects all events after a failed one. */
    public WriterOptions withStopOnFailure(boolean stop) {
        return new WriterOptions(name, maxBytesInFlight, deadline, lease, stop, creator);
    }

    /** Returns a copy with the given creator of missing streams. A {@link ByteStreamWriter} never creates its stream. */
    public WriterOptions withCreator(StreamCreator newCreator) {
        return new WriterOptions(name, maxBytesInFlight, deadline, lease, stopOnFailure, newCreator);
    }
}
