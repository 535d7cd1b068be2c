/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The immutable configuration of a reader group.
 *
 * <p>Build an instance from a factory method and the {@code with} methods. They throw {@link IllegalArgumentException}
 * for an invalid value.
 */
public final class ReaderGroupConfiguration {
    private static final Duration DEFAULT_CHECKPOINT_INTERVAL = Duration.ofSeconds(30);
    private static final Duration DEFAULT_REFRESH_INTERVAL = Duration.ofSeconds(3);
    private static final int DEFAULT_MAX_CHECKPOINTS = 3;

    /**
     * The range of a stream that the group reads.
     *
     * @param from the start cut, or empty to start at the oldest retained data
     * @param to the end cut, or empty to read indefinitely
     */
    public record Bounds(Optional<StreamCut> from, Optional<StreamCut> to) {
        /** The entire stream. */
        public static final Bounds NONE = new Bounds(Optional.empty(), Optional.empty());
    }

    /**
     * Controls how a group protects data from deletion by a stream's retention policy. The policy's upper bound still
     * applies. Initially, all data after the group's start position is retained. A group without active readers
     * continues to retain data until the group is deleted.
     */
    public enum Retention {
        /** The group does not affect retention. */
        NONE(0),
        /** Retains data after the cuts passed to {@link ReaderGroup#release}. */
        BY_USER(1),
        /** Retains data after the last checkpoint. */
        BY_CHECKPOINT(2);

        private final int number;

        Retention(int number) {
            this.number = number;
        }

        /** Returns the protocol value of this mode. */
        public int number() {
            return number;
        }

        /** Returns the mode for a protocol value, or {@link #NONE} if the value is unknown. */
        public static Retention of(int number) {
            return number == BY_USER.number ? BY_USER : number == BY_CHECKPOINT.number ? BY_CHECKPOINT : NONE;
        }
    }

    private final SortedMap<String, Bounds> streams;
    private final Duration checkpointInterval;
    private final Duration refreshInterval;
    private final int maxCheckpoints;
    private final Retention retention;

    private ReaderGroupConfiguration(
            SortedMap<String, Bounds> streams,
            Duration checkpointInterval,
            Duration refreshInterval,
            int maxCheckpoints,
            Retention retention) {
        if (streams.isEmpty()) {
            throw new IllegalArgumentException("reader group must have at least one stream");
        }
        streams.forEach(ReaderGroupConfiguration::checkBounds);
        if (checkpointInterval.isNegative() || refreshInterval.toMillis() < 1 || maxCheckpoints < 1) {
            throw new IllegalArgumentException(
                    "invalid reader group configuration: checkpointInterval must not be negative (got "
                            + checkpointInterval + "), maxCheckpoints must be at least 1 (got " + maxCheckpoints
                            + "), refreshInterval must be at least 1 ms (got " + refreshInterval + ")");
        }
        this.streams = Collections.unmodifiableSortedMap(new TreeMap<>(streams));
        this.checkpointInterval = checkpointInterval;
        this.refreshInterval = refreshInterval;
        this.maxCheckpoints = maxCheckpoints;
        this.retention = retention;
    }

    /** Returns the streams to read and their bounds, keyed by {@code scope/stream}; must not be empty. */
    public SortedMap<String, Bounds> streams() {
        return streams;
    }

    /**
     * Returns the interval between automatic checkpoints, or zero to disable them. Readers of the Pravega client and
     * {@link GroupReader#eventsAndCheckpoints} hand over segments and move on to successors only at checkpoints, so an
     * application that uses them without automatic checkpoints must take its own. A group without Pravega readers
     * skips them while it does not advance.
     */
    public Duration checkpointInterval() {
        return checkpointInterval;
    }

    /** Returns how often readers of the Pravega client fetch the group state, at least 1 ms. */
    public Duration refreshInterval() {
        return refreshInterval;
    }

    /** Returns the maximum number of concurrent checkpoints, at least 1. */
    public int maxCheckpoints() {
        return maxCheckpoints;
    }

    /** Returns how the group protects unread data from truncation. */
    public Retention retention() {
        return retention;
    }

    private static void checkBounds(String stream, Bounds bounds) {
        StreamName name = StreamName.of(stream);
        if (!bounds.from().map(cut -> cut.stream().equals(name)).orElse(true)
                || !bounds.to().map(cut -> cut.stream().equals(name)).orElse(true)) {
            throw new IllegalArgumentException("stream cuts must belong to " + stream + ", got " + bounds);
        }
    }

    /**
     * Returns a configuration that reads the given streams in full, with a 30-second checkpoint interval, a 3-second
     * refresh interval, up to 3 concurrent checkpoints and the retention mode {@link Retention#BY_CHECKPOINT}.
     */
    public static ReaderGroupConfiguration of(StreamName... streams) {
        SortedMap<String, Bounds> all = new TreeMap<>();
        for (StreamName stream : streams) {
            all.put(stream.toString(), Bounds.NONE);
        }
        return of(all);
    }

    /** Like {@link #of(StreamName...)}, with bounds that are keyed by {@code scope/stream}. */
    public static ReaderGroupConfiguration of(Map<String, Bounds> streams) {
        return new ReaderGroupConfiguration(
                new TreeMap<>(streams),
                DEFAULT_CHECKPOINT_INTERVAL,
                DEFAULT_REFRESH_INTERVAL,
                DEFAULT_MAX_CHECKPOINTS,
                Retention.BY_CHECKPOINT);
    }

    /** Returns a copy with the given stream added, or with its bounds replaced if it is already present. */
    public ReaderGroupConfiguration withStream(StreamName stream, Bounds bounds) {
        SortedMap<String, Bounds> all = new TreeMap<>(streams);
        all.put(stream.toString(), bounds);
        return with(all);
    }

    /**
     * Returns a copy without the given stream, if present.
     *
     * @throws IllegalArgumentException if no stream would remain
     */
    public ReaderGroupConfiguration without(StreamName stream) {
        SortedMap<String, Bounds> all = new TreeMap<>(streams);
        all.remove(stream.toString());
        return with(all);
    }

    /**
     * Returns a copy with the given start cuts. Other streams are unchanged.
     *
     * @throws IllegalArgumentException if a cut does not match its key, or the group does not read the stream
     */
    public ReaderGroupConfiguration from(Map<StreamName, StreamCut> cuts) {
        SortedMap<String, Bounds> all = new TreeMap<>(streams);
        cuts.forEach((stream, cut) -> {
            Bounds previous = all.get(stream.toString());
            if (previous == null) {
                throw new IllegalArgumentException(
                        "reader group does not read " + stream + "; its streams are " + streams.keySet());
            }
            all.put(stream.toString(), new Bounds(Optional.of(cut), previous.to()));
        });
        return with(all);
    }

    private ReaderGroupConfiguration with(SortedMap<String, Bounds> newStreams) {
        return new ReaderGroupConfiguration(newStreams, checkpointInterval, refreshInterval, maxCheckpoints, retention);
    }

    /** Returns a copy with the given checkpoint interval. Zero disables automatic checkpoints. */
    public ReaderGroupConfiguration withCheckpointInterval(Duration interval) {
        return new ReaderGroupConfiguration(streams, interval, refreshInterval, maxCheckpoints, retention);
    }

    /** Returns a copy with the given refresh interval, which must be at least 1 ms. */
    public ReaderGroupConfiguration withRefreshInterval(Duration interval) {
        return new ReaderGroupConfiguration(streams, checkpointInterval, interval, maxCheckpoints, retention);
    }

    /** Returns a copy with the given limit on concurrent checkpoints, which must be at least 1. */
    public ReaderGroupConfiguration withMaxCheckpoints(int number) {
        return new ReaderGroupConfiguration(streams, checkpointInterval, refreshInterval, number, retention);
    }

    /** Returns a copy with the given retention mode. */
    public ReaderGroupConfiguration withRetention(Retention newRetention) {
        return new ReaderGroupConfiguration(streams, checkpointInterval, refreshInterval, maxCheckpoints, newRetention);
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof ReaderGroupConfiguration that
                && streams.equals(that.streams)
                && checkpointInterval.equals(that.checkpointInterval)
                && refreshInterval.equals(that.refreshInterval)
                && maxCheckpoints == that.maxCheckpoints
                && retention == that.retention;
    }

    @Override
    public int hashCode() {
        return Objects.hash(streams, checkpointInterval, refreshInterval, maxCheckpoints, retention);
    }

    @Override
    public String toString() {
        return "ReaderGroupConfiguration[streams=" + streams + ", checkpointInterval=" + checkpointInterval
                + ", refreshInterval=" + refreshInterval + ", maxCheckpoints=" + maxCheckpoints + ", retention="
                + retention + "]";
    }
}
