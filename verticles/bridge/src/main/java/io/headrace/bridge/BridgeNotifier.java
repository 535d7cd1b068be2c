/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.protocol.SocketMessage;
import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadPositionFormat;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Polls watched streams and reader groups, and publishes their state when it changes. The event bus can lose messages, and
 * several bridges can watch the same subject, so each notification is a whole state with a version that all bridges agree
 * on. Confined to the bridge's event loop.
 */
final class BridgeNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(BridgeNotifier.class);

    static final long POLL_MILLIS = 1_000;

    private static final int LEASE_SECONDS = 60;
    private static final int MAX_WATCHES = 256;

    /** The version of a sealed stream, which exceeds every epoch. */
    private static final long SEALED_VERSION = 1L << 31;

    private record Subject(boolean isGroup, StreamName name) {}

    /** The version is separate from the state, because every heartbeat changes a group's version. */
    private record Notification(String address, JsonObject state, long version) {
        JsonObject toJson() {
            return state.copy().put("version", version);
        }
    }

    private static final class Watch {
        final Single<List<Notification>> query;

        /** The states that watchers have received, by address. */
        final Map<String, JsonObject> published = new HashMap<>();

        long expiryNanos;
        boolean isPolling;

        Watch(Single<List<Notification>> query) {
            this.query = query;
        }
    }

    private final HeadraceClient client;
    private final Context context;
    private final Map<Subject, Watch> watches = new HashMap<>();

    BridgeNotifier(HeadraceClient client, Context context) {
        this.client = client;
        this.context = context;
    }

    /** Starts or renews a watch, and returns the current state. */
    Future<JsonObject> watch(JsonBody body) {
        SocketMessage request = SocketMessage.of(body.allowOnly(Set.of("stream", "group")));
        boolean isGroup = body.has("group");
        if (isGroup == body.has("stream")) {
            throw ProblemException.badRequest("exactly one of stream and group must be specified");
        }
        Subject subject = new Subject(isGroup, isGroup ? request.group() : request.stream());
        Single<List<Notification>> query = isGroup ? groupQuery(subject.name) : streamQuery(subject.name);
        return RxFutureAdapter.toFuture(context, query).map(current -> {
            if (!watches.containsKey(subject) && watches.size() >= MAX_WATCHES) {
                throw new ProblemException(429, "the bridge has reached its limit of " + MAX_WATCHES + " watches");
            }
            Watch watch = watches.computeIfAbsent(subject, added -> new Watch(query));
            watch.expiryNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(LEASE_SECONDS);
            publishChanges(watch, current);
            JsonArray states =
                    new JsonArray(current.stream().map(Notification::toJson).toList());
            return JsonObject.of("op", "watching", "lease", LEASE_SECONDS, "states", states);
        });
    }

    /** Must be called every {@link #POLL_MILLIS}. Watchers learn of a lasting failure when they renew. */
    void poll() {
        watches.values().removeIf(watch -> System.nanoTime() - watch.expiryNanos >= 0);
        watches.forEach((subject, watch) -> {
            if (!watch.isPolling) {
                watch.isPolling = true;
                RxFutureAdapter.toFuture(context, watch.query)
                        .onComplete(done -> watch.isPolling = false)
                        .onSuccess(current -> publishChanges(watch, current))
                        .onFailure(cause -> LOG.debug("Failed to poll {}", subject.name, cause));
            }
        });
    }

    private void publishChanges(Watch watch, List<Notification> current) {
        for (Notification notification : current) {
            if (!notification.state.equals(watch.published.put(notification.address, notification.state))) {
                context.owner().eventBus().publish(notification.address, notification.toJson());
            }
        }
    }

    private Single<List<Notification>> groupQuery(StreamName name) {
        return client.readerGroups(name.scope()).group(name.name()).snapshot().map(group -> {
            JsonObject readers = new JsonObject();
            group.assignments()
                    .forEach((reader, segments) -> readers.put(reader, new JsonArray(List.copyOf(segments))));
            return List.of(
                    new Notification(
                            BridgeVerticle.OWNERSHIP_ADDRESS,
                            groupState("assignments", name, group).put("readers", readers),
                            group.revision()),
                    new Notification(
                            "headrace.checkpoints",
                            groupState("checkpoint", name, group).put("cuts", toJson(group.lastCheckpoint())),
                            group.revision()));
        });
    }

    private static JsonObject groupState(String op, StreamName name, ReaderGroup.Snapshot group) {
        return JsonObject.of(
                "op", op, "group", name.toString(), "id", group.id().toString());
    }

    /** Reads the identity twice, so that a recreated stream is not reported with the segments of its predecessor. */
    private Single<List<Notification>> streamQuery(StreamName stream) {
        Administration admin = client.administration();
        return admin.identity(stream)
                .flatMap(before -> admin.currentSegments(stream).flatMap(segments -> admin.identity(stream)
                        .flatMap(after -> after.equals(before)
                                ? Single.just(List.of(scaling(stream, after, segments)))
                                : streamQuery(stream))));
    }

    private static Notification scaling(StreamName stream, StreamIdentity identity, List<StreamSegment> segments) {
        JsonArray ranges = new JsonArray(segments.stream()
                .sorted(Comparator.comparingDouble(StreamSegment::low))
                .map(segment -> JsonObject.of(
                        "segment", SegmentName.shortName(segment.id()), "low", segment.low(), "high", segment.high()))
                .toList());
        long version = segments.stream()
                .mapToLong(segment -> SegmentName.epochOf(segment.id()))
                .max()
                .orElse(SEALED_VERSION);
        String id = identity.id().map(UUID::toString).orElse("");
        return new Notification(
                "headrace.scaling",
                JsonObject.of("op", "segments", "stream", stream.toString(), "id", id, "segments", ranges),
                version);
    }

    static JsonObject toJson(Map<String, StreamCut> cuts) {
        JsonObject json = new JsonObject();
        cuts.forEach((stream, cut) -> json.put(stream, ReadPositionFormat.format(cut)));
        return json;
    }
}
