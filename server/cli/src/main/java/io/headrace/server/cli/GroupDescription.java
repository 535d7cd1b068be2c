/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroup.PendingCheckpoint;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamLag;
import io.headrace.client.StreamLag.Deleted;
import io.headrace.client.StreamName;
import io.headrace.server.cli.session.CommandSession;
import io.headrace.server.cli.session.GroupName;
import io.headrace.server.cli.text.OutputRow;
import io.headrace.server.cli.text.Units;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.SortedSet;
import org.jspecify.annotations.Nullable;

/** Collects the state of a reader group, including its lag and the readers that block its checkpoints. */
final class GroupDescription {
    private static final double MILLIS_PER_SECOND = 1000;

    private final CommandSession session;
    private final GroupName name;
    private final ReaderGroup group;

    /** Maps each segment name to its assigned reader. */
    private final Map<String, String> readers = new HashMap<>();

    private long bytes;
    private long events;
    private boolean exact = true;

    GroupDescription(CommandSession session, GroupName name) {
        this.session = session;
        this.name = name;
        this.group = session.client().readerGroups(name.scope()).group(name.name());
    }

    OutputRow row() {
        ReaderGroupConfiguration settings = group.configuration().blockingGet();
        SortedMap<String, SortedSet<String>> assignments = group.assignments().blockingGet();
        assignments.forEach((reader, segments) -> segments.forEach(segment -> readers.put(segment, reader)));
        List<OutputRow> segments = new ArrayList<>();
        List<OutputRow> missing = new ArrayList<>();
        SortedMap<String, StreamLag> lags = group.lag().blockingGet();
        lags.forEach((stream, lag) -> {
            new UnreadEventCounter(session.client(), StreamName.of(stream), lag)
                    .segments()
                    .forEach(unread -> segments.add(segmentRow(unread)));
            if (lag.deleted() != Deleted.NOTHING) {
                missing.add(missingRow(stream, lag.deleted()));
            }
        });
        Double seconds = secondsBehind(lags.values());
        return new OutputRow()
                .with("group", name)
                .with(
                        "streams",
                        List.copyOf(settings.streams().keySet()),
                        String.join(", ", settings.streams().keySet()))
                .with("readers", assignments.size())
                .withBytes("unreadBytes", bytes)
                .with("unreadEvents", events, (exact ? "" : "about ") + Units.count(events))
                .withJsonOnly("unreadEventsAreExact", exact)
                .with("secondsBehind", seconds, bytes == 0 ? "caught up" : formatSeconds(seconds))
                .with("segments", segments)
                .with("missing", missing)
                .with("pendingCheckpoints", pendingCheckpointRows());
    }

    private OutputRow segmentRow(UnreadEventCounter.SegmentBacklog unread) {
        bytes += unread.bytes();
        events += unread.events();
        exact &= unread.exact();
        return new OutputRow()
                .with("segment", unread.segment())
                .with("reader", readers.get(unread.segment()))
                .withBytes("unreadBytes", unread.bytes())
                .with("unreadEvents", unread.events(), (unread.exact() ? "" : "~") + Units.count(unread.events()));
    }

    private static OutputRow missingRow(String stream, Deleted deleted) {
        return new OutputRow()
                .with("stream", stream)
                .with(
                        "deleted",
                        deleted,
                        switch (deleted) {
                            case STREAM -> "entire stream; use reader-group reset to drop it";
                            case FORMER_STREAM -> "entire stream, since recreated; all new events are unread";
                            default -> "unread events";
                        });
    }

    /** Returns the age of the oldest unread event in seconds, or null if unknown. */
    private static @Nullable Double secondsBehind(Collection<StreamLag> lags) {
        if (lags.stream().allMatch(lag -> lag.bytes() == 0)) {
            return 0.0;
        }
        Instant now = Instant.now();
        return lags.stream()
                .flatMap(lag -> lag.oldest().stream())
                .min(Comparator.naturalOrder())
                .map(oldest -> Math.max(0, Duration.between(oldest, now).toMillis() / MILLIS_PER_SECOND))
                .orElse(null);
    }

    private static String formatSeconds(@Nullable Double seconds) {
        return seconds == null ? "unknown" : Units.seconds(seconds);
    }

    private List<OutputRow> pendingCheckpointRows() {
        List<OutputRow> rows = new ArrayList<>();
        for (PendingCheckpoint checkpoint : group.pendingCheckpoints().blockingGet()) {
            checkpoint
                    .waitingFor()
                    .forEach(reader -> rows.add(new OutputRow()
                            .with("checkpoint", checkpoint.name())
                            .with("waitsFor", reader)));
        }
        return rows;
    }
}
