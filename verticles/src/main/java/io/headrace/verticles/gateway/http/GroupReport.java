/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroup;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.ReaderGroupDescription.Member;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.admin.StreamLag.Deleted;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.StreamCursor;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;

/** Reports a reader group's lag, its members and their segments, and the readers that block its checkpoints. */
final class GroupReport {
    /** Maximum number of bytes sampled per segment to estimate the event count. */
    private static final long SAMPLE_BYTES = 16 << 10;

    /** Maximum number of segments to sample, largest backlog first. */
    private static final int MAX_SAMPLED_SEGMENTS = 32;

    private static final int MAX_CONCURRENT_SAMPLES = 4;
    private static final int MAX_CONCURRENT_LOOKUPS = 32;

    /** Maximum number of segments in a response, largest backlog first. */
    private static final int MAX_SEGMENTS = 1_000;

    private static final double MILLIS_PER_SECOND = 1e3;

    /** The unread range of a segment. The event count is -1 if it was not estimated. */
    private record UnreadRange(SegmentRange range, long events) {}

    private GroupReport() {}

    static Single<JsonObject> of(HeadraceClient client, ReaderGroup group, InstantSource clock) {
        return Single.zip(group.describe(), group.lag(), (description, lags) -> {
                    List<SegmentRange> unread = lags.values().stream()
                            .flatMap(lag -> lag.unread().stream())
                            .sorted(Comparator.comparingLong(SegmentRange::length)
                                    .reversed())
                            .toList();
                    return Single.zip(
                            estimateBacklog(client, unread),
                            positions(client, description),
                            (backlog, positions) -> json(group, description, lags, unread, backlog, positions)
                                    .put("behindSeconds", lagSeconds(lags.values(), clock.instant())));
                })
                .flatMap(json -> json);
    }

    /** Returns the committed positions with their current history, which a group does not store. */
    private static Single<JsonObject> positions(HeadraceClient client, ReaderGroupDescription description) {
        return Flowable.fromIterable(description.confirmedCuts().values())
                .concatMapEager(
                        cut -> client.reader(cut.stream(), Serializers.bytes())
                                .from(ReadFrom.cut(cut))
                                .start()
                                .toFlowable(),
                        MAX_CONCURRENT_LOOKUPS,
                        1)
                .collect(
                        JsonObject::new,
                        (json, cut) -> json.put(
                                cut.stream().toString(), StreamCursor.of(cut).toString()));
    }

    private static Single<List<UnreadRange>> estimateBacklog(HeadraceClient client, List<SegmentRange> unread) {
        return Flowable.fromIterable(unread.subList(0, Math.min(MAX_SEGMENTS, unread.size())))
                .zipWith(Flowable.range(0, MAX_SEGMENTS), Map::entry)
                .concatMapEager(
                        entry -> (entry.getValue() < MAX_SAMPLED_SEGMENTS
                                        ? estimateEvents(client, entry.getKey())
                                        : Single.just(new UnreadRange(entry.getKey(), -1)))
                                .toFlowable(),
                        MAX_CONCURRENT_SAMPLES,
                        1)
                .toList();
    }

    private static Single<UnreadRange> estimateEvents(HeadraceClient client, SegmentRange range) {
        if (range.length() == 0) {
            return Single.just(new UnreadRange(range, 0));
        }
        return client.reader(range.stream(), Serializers.bytes())
                .events(range)
                .map(event -> (long) event.pointer().length())
                .scan(new long[2], (sum, length) -> new long[] {sum[0] + length, sum[1] + 1})
                .takeUntil(sum -> sum[0] >= SAMPLE_BYTES)
                .last(new long[2])
                .map(sum ->
                        new UnreadRange(range, sum[0] == 0 ? 0 : Math.round((double) sum[1] * range.length() / sum[0])))
                // The segment may have been deleted concurrently.
                .onErrorReturnItem(new UnreadRange(range, -1));
    }

    private static JsonObject json(
            ReaderGroup group,
            ReaderGroupDescription description,
            SortedMap<String, StreamLag> lags,
            List<SegmentRange> unread,
            List<UnreadRange> backlog,
            JsonObject positions) {
        List<Member> members = description.members();
        SortedMap<String, StreamCut> committed = description.confirmedCuts();
        Map<String, String> readers = new HashMap<>();
        members.forEach(member -> member.offsets().keySet().forEach(segment -> readers.put(segment, member.name())));
        JsonArray segments = new JsonArray();
        backlog.forEach(item -> segments.add(json(item, readers, committed)));
        JsonArray missing = new JsonArray();
        lags.forEach((stream, lag) -> {
            if (lag.deleted() != Deleted.NOTHING) {
                missing.add(new JsonObject()
                        .put("stream", stream)
                        .put("deleted", lag.deleted().name().toLowerCase(Locale.ROOT)));
            }
        });
        JsonArray checkpoints = new JsonArray();
        description
                .pendingCheckpoints()
                .forEach(checkpoint -> checkpoints.add(new JsonObject()
                        .put("checkpoint", checkpoint.name())
                        .put("waitingFor", new JsonArray(List.copyOf(checkpoint.waitingFor())))));

        JsonObject report = new JsonObject()
                .put("group", group.scope() + "/" + group.name())
                .put("streams", new JsonArray(List.copyOf(lags.keySet())))
                .put(
                        "readers",
                        new JsonArray(
                                members.stream().map(Member::name).distinct().toList()))
                .put(
                        "members",
                        new JsonArray(members.stream().map(GroupReport::json).toList()))
                .put(
                        "unreadBytes",
                        unread.stream().mapToLong(SegmentRange::length).sum())
                .put("unreadEvents", totalEvents(unread, backlog))
                .put("segments", segments)
                .put("omittedSegments", unread.size() - backlog.size())
                .put("committedPositions", positions)
                .put("missing", missing)
                .put("pendingCheckpoints", checkpoints);
        return description
                .deadLetterStream()
                .map(stream -> report.put("deadLetterStream", stream.toString()))
                .orElse(report);
    }

    /** Extrapolates the event count from the sampled segments to all of them. */
    private static long totalEvents(List<SegmentRange> unread, List<UnreadRange> backlog) {
        List<UnreadRange> sampled =
                backlog.stream().filter(item -> item.events >= 0).toList();
        long sampledBytes =
                sampled.stream().mapToLong(item -> item.range.length()).sum();
        long events = sampled.stream().mapToLong(UnreadRange::events).sum();
        long bytes = unread.stream().mapToLong(SegmentRange::length).sum();
        return sampledBytes == 0 ? 0 : Math.round((double) events * bytes / sampledBytes);
    }

    private static JsonObject json(Member member) {
        JsonObject json = new JsonObject()
                .put("reader", member.name())
                .put("segments", member.offsets().size());
        member.session().ifPresent(session -> {
            json.put("sessionTimeoutSeconds", session.timeout().toMillis() / MILLIS_PER_SECOND);
            session.lastHeartbeat().ifPresent(time -> json.put("lastHeartbeat", time.toEpochMilli()));
        });
        return json;
    }

    private static JsonObject json(UnreadRange backlog, Map<String, String> readers, Map<String, StreamCut> committed) {
        SegmentRange range = backlog.range;
        String segment = SegmentName.of(range.stream().scope(), range.stream().name(), range.segmentId())
                .qualified();
        JsonObject json = new JsonObject()
                .put("stream", range.stream().toString())
                .put("segment", SegmentName.shortName(range.segmentId()))
                .put("unreadBytes", range.length());
        if (backlog.events >= 0) {
            json.put("unreadEvents", backlog.events);
        }
        StreamCut cut = committed.get(range.stream().toString());
        Long offset = cut == null ? null : cut.offsets().get(range.segmentId());
        if (offset != null) {
            json.put("committedOffset", offset < 0 ? range.toOffset() : offset);
        }
        String reader = readers.get(segment);
        return reader == null ? json : json.put("reader", reader);
    }

    /** Returns the age of the oldest unread event, or 0 if unknown. */
    private static double lagSeconds(Collection<StreamLag> lags, Instant now) {
        return lags.stream()
                .flatMap(lag -> lag.oldest().stream())
                .min(Comparator.naturalOrder())
                .map(oldest -> Math.max(0, Duration.between(oldest, now).toMillis() / MILLIS_PER_SECOND))
                .orElse(0.0);
    }
}
