/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.server.cli;

import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.ReaderGroupDescription.Member;
import io.headrace.client.admin.ReaderGroupDescription.PendingCheckpoint;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.admin.StreamLag.Deleted;
import io.headrace.codecs.name.SegmentName;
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
import java.util.Optional;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Collects the state of a reader group, including its lag and the readers that block its checkpoints. */
final class GroupDescription {
    private static final double MILLIS_PER_SECOND = 1000;

    private final CommandSession session;
    private final GroupName name;
    private final ReaderGroup group;

    /** Maps each segment name to its assigned reader. */
    private final Map<String, String> readers = new HashMap<>();

    /** The offset at which another reader would resume, by segment name. Omits segments that wait for predecessors. */
    private final Map<String, Long> committed = new HashMap<>();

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
        ReaderGroupDescription description = group.describe().blockingGet();
        List<Member> members = description.members();
        members.forEach(member -> member.offsets().keySet().forEach(segment -> readers.put(segment, member.name())));
        description
                .confirmedCuts()
                .values()
                .forEach(cut -> cut.offsets()
                        .forEach((id, offset) -> committed.put(
                                SegmentName.of(
                                                cut.stream().scope(),
                                                cut.stream().name(),
                                                id)
                                        .qualified(),
                                offset)));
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
                .with("readers", members.size())
                .withBytes("unreadBytes", bytes)
                .with("unreadEvents", events, (exact ? "" : "about ") + Units.count(events))
                .withJsonOnly("unreadEventsAreExact", exact)
                .with("secondsBehind", seconds, bytes == 0 ? "caught up" : formatSeconds(seconds))
                .with(
                        "members",
                        members.stream().map(GroupDescription::memberRow).toList())
                .with("segments", segments)
                .with("missing", missing)
                .with("pendingCheckpoints", pendingCheckpointRows(description));
    }

    private static OutputRow memberRow(Member member) {
        Optional<Instant> heartbeat = member.session().flatMap(ReaderGroupDescription.Session::lastHeartbeat);
        String age = heartbeat
                .map(time -> Units.seconds(secondsSince(time)) + " ago")
                .orElse(member.session().isPresent() ? "unknown" : "sends none");
        return new OutputRow()
                .with("reader", member.name())
                .with("segments", member.offsets().size())
                .with("lastHeartbeat", heartbeat.map(Instant::toString).orElse(null), age);
    }

    private static double secondsSince(Instant time) {
        return Math.max(0, Duration.between(time, Instant.now()).toMillis() / MILLIS_PER_SECOND);
    }

    private OutputRow segmentRow(UnreadEventCounter.SegmentBacklog unread) {
        bytes += unread.bytes();
        events += unread.events();
        exact &= unread.exact();
        return new OutputRow()
                .with("segment", unread.segment())
                .with("reader", readers.get(unread.segment()))
                .with("committedOffset", committed.get(unread.segment()))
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
        return lags.stream()
                .flatMap(lag -> lag.oldest().stream())
                .min(Comparator.naturalOrder())
                .map(GroupDescription::secondsSince)
                .orElse(null);
    }

    private static String formatSeconds(@Nullable Double seconds) {
        return seconds == null ? "unknown" : Units.seconds(seconds);
    }

    private static List<OutputRow> pendingCheckpointRows(ReaderGroupDescription description) {
        List<OutputRow> rows = new ArrayList<>();
        for (PendingCheckpoint checkpoint : description.pendingCheckpoints()) {
            checkpoint
                    .waitingFor()
                    .forEach(reader -> rows.add(new OutputRow()
                            .with("checkpoint", checkpoint.name())
                            .with("waitsFor", reader)));
        }
        return rows;
    }
}
