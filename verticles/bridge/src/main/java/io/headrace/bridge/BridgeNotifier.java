/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge;

import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.Administration;
import io.headrace.client.HeadraceClient;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.JsonBody;
import io.headrace.formats.ProblemException;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.reactivex.rxjava3.disposables.Disposable;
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
 * Publishes the state of watched streams and reader groups when it changes. Groups are followed with a waiting read, and
 * streams are polled. Confined to the bridge's event loop.
 */
final class BridgeNotifier {
    private static final Logger LOG = LoggerFactory.getLogger(BridgeNotifier.class);

    static final long TICK_MILLIS = 1_000;
    private static final long MIN_GROUP_INTERVAL_MILLIS = 250;

    private static final int LEASE_SECONDS = 60;
    private static final int MAX_WATCHES = 256;

    /** The version of a sealed stream, which exceeds every epoch. */
    private static final long SEALED_VERSION = 1L << 31;

    private record Subject(boolean isGroup, StreamName name) {}

    private static final class Watch {
        final Flowable<List<StateNotification>> states;

        /** The states that watchers have received, by address. */
        final Map<String, JsonObject> published = new HashMap<>();

        long expiryNanos;
        Disposable subscription = Disposable.disposed();

        Watch(Flowable<List<StateNotification>> states) {
            this.states = states;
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
        PeerMessage request = PeerMessage.of(body.allowOnly(Set.of("stream", "group")));
        boolean isGroup = body.has("group");
        if (isGroup == body.has("stream")) {
            throw ProblemException.badRequest("exactly one of stream and group must be specified");
        }
        Subject subject = new Subject(isGroup, isGroup ? request.group() : request.stream());
        Flowable<List<StateNotification>> states =
                isGroup ? groupStates(subject.name) : streamQuery(subject.name).toFlowable();
        return RxFutureAdapter.toFuture(context, states.firstOrError()).map(current -> {
            if (!watches.containsKey(subject) && watches.size() >= MAX_WATCHES) {
                throw new ProblemException(429, "the bridge has reached its limit of " + MAX_WATCHES + " watches");
            }
            Watch watch = watches.computeIfAbsent(subject, added -> new Watch(states));
            watch.expiryNanos = System.nanoTime() + TimeUnit.SECONDS.toNanos(LEASE_SECONDS);
            publishChanges(watch, current);
            JsonArray json = new JsonArray(
                    current.stream().map(StateNotification::toJson).toList());
            return JsonObject.of("op", "watching", "lease", LEASE_SECONDS, "states", json);
        });
    }

    /** Must be called every {@link #TICK_MILLIS}. Watchers learn of a lasting failure when they renew. */
    void tick() {
        Map.copyOf(watches).forEach((subject, watch) -> {
            if (System.nanoTime() - watch.expiryNanos >= 0) {
                watches.remove(subject);
                watch.subscription.dispose();
            } else if (watch.subscription.isDisposed()) {
                watch.subscription = watch.states.subscribe(
                        current -> context.runOnContext(v -> publishChanges(watch, current)),
                        cause -> LOG.debug("Failed to watch {}", subject.name, cause));
            }
        });
    }

    void close() {
        watches.values().forEach(watch -> watch.subscription.dispose());
    }

    private Flowable<List<StateNotification>> groupStates(StreamName name) {
        return client.readerGroups(name.scope())
                .group(name.name())
                .changes()
                .throttleLatest(MIN_GROUP_INTERVAL_MILLIS, TimeUnit.MILLISECONDS)
                .map(group -> StateNotification.ofGroup(name, group));
    }

    private void publishChanges(Watch watch, List<StateNotification> current) {
        for (StateNotification notification : current) {
            if (!notification.state().equals(watch.published.put(notification.address(), notification.state()))) {
                notification.publish(context.owner().eventBus());
            }
        }
    }

    /** Reads the identity twice, so that a recreated stream is not reported with the segments of its predecessor. */
    private Single<List<StateNotification>> streamQuery(StreamName stream) {
        Administration admin = client.administration();
        return admin.identity(stream)
                .flatMap(before -> admin.currentSegments(stream)
                        .flatMap(segments -> admin.identity(stream)
                                .flatMap(after -> after.equals(before)
                                        ? Single.just(List.of(scaling(stream, after, segments)))
                                        : streamQuery(stream))));
    }

    private static StateNotification scaling(StreamName stream, StreamIdentity identity, List<StreamSegment> segments) {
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
        return new StateNotification(
                "headrace.scaling",
                JsonObject.of("op", "segments", "stream", stream.toString(), "id", id, "segments", ranges),
                version);
    }
}
