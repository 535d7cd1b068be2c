/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.Checkpoint;
import io.headrace.client.ConflictException;
import io.headrace.client.LostPositionException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.client.internal.revision.SharedState;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Administers a reader group without joining it. Confined to the event loop. */
public final class ReaderGroupAdmin {
    private static final Logger LOG = LoggerFactory.getLogger(ReaderGroupAdmin.class);

    /** Bounds the group's state. A replay takes about 100 bytes. */
    private static final int MAX_REPLAYS = 1_000;

    /** A group's state and its waiting reads grow with every stream. */
    private static final int MAX_STREAMS = 5_000;

    private static final int MAX_SETTING_CHARS = 1_000;

    /** How long {@link #replay} waits for the members to finish any of the earlier replays. */
    private static final Duration REPLAY_TIMEOUT = Duration.ofSeconds(10);

    private final LoopResources resources;
    private final String scope;
    private final String group;
    private final GroupCalls calls;
    private final SharedState<GroupState, GroupRecord> shared;

    public ReaderGroupAdmin(LoopResources resources, String scope, String group) {
        this.resources = resources;
        this.scope = scope;
        this.group = group;
        this.calls = new GroupCalls(resources.controller());
        this.shared = GroupModel.createReplica(resources, scope, group);
    }

    /** Closes this instance and fails pending operations. */
    public void close() {
        shared.close();
    }

    /**
     * Creates the group. Completes with false if it already exists with the same settings, and fails with
     * {@link ConflictException} if they differ.
     */
    public Future<Boolean> create(ReaderGroupConfiguration settings) {
        UUID id = UUID.randomUUID();
        return checkNew(settings)
                // An existing group ignores the start cuts, and outlives its streams.
                .recover(cause -> cause instanceof LostPositionException
                                || cause instanceof NotFoundException
                                || cause instanceof RejectedException
                        ? calls.get(scope, group)
                                .transform(found ->
                                        found.succeeded() ? Future.succeededFuture() : Future.failedFuture(cause))
                        : Future.failedFuture(cause))
                .compose(valid -> createChecked(settings, id));
    }

    /** Runs before the controller stores the group, which would otherwise remain without a state. */
    private Future<Void> checkNew(ReaderGroupConfiguration settings) {
        if (settings.streams().size() > MAX_STREAMS) {
            return Future.failedFuture(new RejectedException("a reader group can have at most " + MAX_STREAMS
                    + " streams, got " + settings.streams().size()
                    + "; to follow many streams, give their scope a combined stream and read that"));
        }
        return InitialSegments.checkCuts(resources, settings)
                .compose(valid -> InitialSegments.checkStreams(resources, settings));
    }

    private Future<Boolean> createChecked(ReaderGroupConfiguration settings, UUID id) {
        return calls.create(scope, group, new GroupConfig(settings, id, 0)).compose(stored -> {
            List<String> differences = differences(stored.settings(), settings);
            if (!differences.isEmpty()) {
                return Future.failedFuture(new ConflictException("reader group " + scope + '/' + group
                        + " already exists with different settings: " + String.join("; ", differences)
                        + "; use the existing settings, or change them with ReaderGroup.reconfigure"));
            }
            if (stored.settings().retention() != settings.retention()) {
                LOG.warn(
                        "Reader group {}/{} has the retention mode {} instead of {}; change it with ReaderGroup.reconfigure",
                        scope,
                        group,
                        stored.settings().retention(),
                        settings.retention());
            }
            if (stored.generation() > 0) {
                return Future.succeededFuture(false);
            }
            // Initialize the state even if the group already existed, since its creator may have failed before this
            // step.
            return InitialSegments.of(resources, stored)
                    .compose(initial -> shared.initializeWith(initial.initialRecord(stored)))
                    .map(initialized -> stored.id().equals(id));
        });
    }

    /** Start cuts are ignored: they apply only when a group is created, and every reset replaces them. */
    private static List<String> differences(ReaderGroupConfiguration stored, ReaderGroupConfiguration requested) {
        Map<String, Function<ReaderGroupConfiguration, Object>> fields = new LinkedHashMap<>();
        fields.put("streams", settings -> settings.streams().keySet());
        fields.put(
                "end cuts",
                settings -> settings.streams().values().stream()
                        .flatMap(bounds -> bounds.to().stream())
                        .toList());
        fields.put("checkpointInterval", ReaderGroupConfiguration::checkpointInterval);
        fields.put("refreshInterval", ReaderGroupConfiguration::refreshInterval);
        fields.put("maxCheckpoints", ReaderGroupConfiguration::maxCheckpoints);
        // The other modes require nothing of the application, and are the defaults of different clients and versions.
        if (requested.retention() == Retention.BY_USER || stored.retention() == Retention.BY_USER) {
            fields.put("retention", ReaderGroupConfiguration::retention);
        }
        List<String> differences = new ArrayList<>();
        fields.forEach((name, field) -> {
            if (!field.apply(stored).equals(field.apply(requested))) {
                differences.add(name + " " + abbreviate(field.apply(stored)) + " instead of "
                        + abbreviate(field.apply(requested)));
            }
        });
        return differences;
    }

    private static String abbreviate(Object setting) {
        String text = setting.toString();
        return text.length() <= MAX_SETTING_CHARS ? text : text.substring(0, MAX_SETTING_CHARS) + "...";
    }

    public Future<Boolean> delete() {
        return calls.get(scope, group)
                .compose(config -> calls.delete(scope, group, config))
                .recover(cause -> cause instanceof NotFoundException
                        ? Future.succeededFuture(false)
                        : Future.failedFuture(cause));
    }

    public Future<ReaderGroupConfiguration> settings() {
        return calls.get(scope, group).map(GroupConfig::settings);
    }

    public Future<GroupState> state() {
        return shared.fetch();
    }

    /** Fetches the state and the members' leases. */
    public Future<ReaderGroupDescription> describe() {
        return shared.fetch().compose(state -> {
            Map<String, Instant> heartbeats = new HashMap<>();
            List<Future<?>> lookups = new ArrayList<>();
            for (String member : state.assigned().keySet()) {
                MemberId.parse(member)
                        .ifPresent(id -> lookups.add(remainingLeaseMillis(id).onSuccess(remaining -> {
                            Optional<Instant> time = remaining > 0
                                    ? Optional.of(
                                            Instant.now().plusMillis(remaining).minus(id.timeout()))
                                    : SegmentBalancer.heartbeatTime(state, member);
                            time.ifPresent(known -> heartbeats.put(member, known));
                        })));
            }
            return Future.all(lookups).map(new GroupSnapshot(state, shared.revision(), heartbeats));
        });
    }

    private Future<Long> remainingLeaseMillis(MemberId id) {
        return shared.attribute(id.leaseAttribute(false));
    }

    /** See {@code ReaderGroup.changes}. Thread-safe. */
    public Flowable<ReaderGroupDescription> changes() {
        return snapshots().cast(ReaderGroupDescription.class);
    }

    private Flowable<GroupSnapshot> snapshots() {
        return GroupChangeSubscription.of(resources, new StreamName(scope, group));
    }

    /**
     * Marks a reader as offline. Other readers resume from {@code position}, or from its last commit or checkpoint
     * if that is empty.
     */
    public Future<Void> markOffline(String reader, Optional<Position> position) {
        Map<String, Long> offsets = new TreeMap<>();
        position.ifPresent(value ->
                value.segments().forEach((segment, segmentPosition) -> offsets.put(segment, segmentPosition.offset())));
        return shared.fetch()
                .compose(fetched -> shared.update(
                        state -> ReaderRemoval.records(state, GroupView.membersNamed(state, reader), offsets)))
                .mapEmpty();
    }

    /** Watches the members that have missed heartbeats until each responds or expires, and removes the expired ones. */
    public Future<SortedSet<String>> removeExpired() {
        Promise<SortedSet<String>> result = Promise.promise();
        ClientLoop.Cancellable closeHook =
                resources.loop().addCloseHook(() -> result.tryFail(ClientLoop.closedError()));
        watchSessions(new SessionMonitor(this::remainingLeaseMillis, () -> {}), new TreeSet<>(), result);
        return result.future().onComplete(done -> closeHook.cancel());
    }

    private void watchSessions(SessionMonitor sessions, SortedSet<String> removed, Promise<SortedSet<String>> result) {
        List<String> expired = new ArrayList<>();
        shared.fetch()
                .compose(fetched -> sessions.observeAll(fetched, System.nanoTime(), System.currentTimeMillis()))
                .compose(observed -> shared.update(state -> {
                    expired.clear();
                    expired.addAll(sessions.expired(state));
                    return ReaderRemoval.records(state, expired, Map.of());
                }))
                .onComplete(
                        state -> {
                            expired.forEach(id -> removed.add(MemberId.nameOf(id)));
                            if (sessions.hasSuspects()) {
                                var unused = resources
                                        .loop()
                                        .schedule(
                                                SessionMonitor.SUSPECT_INTERVAL,
                                                () -> watchSessions(sessions, removed, result));
                            } else {
                                result.tryComplete(removed);
                            }
                        },
                        result::tryFail);
    }

    /**
     * Asks the members to process dead letters again, and completes once the request is durable. Waits while the group has
     * too many replays. Fails with {@link ConflictException} if that does not change, or if the group does not read an origin.
     */
    public Future<Void> replay(List<Replay> replays) {
        return replay(replays, Integer.MAX_VALUE, System.nanoTime());
    }

    private Future<Void> replay(List<Replay> replays, long previousCount, long sinceNanos) {
        return shared.fetch().compose(fetched -> {
            long count = countReplays(fetched);
            if (count + replays.size() <= MAX_REPLAYS) {
                return shared.update(state -> List.<GroupRecord>of(new Replace(withReplays(state, replays))))
                        .<Void>mapEmpty()
                        // The members can win every conflict until they have finished the earlier replays.
                        .recover(cause -> SharedState.isConflictTimeout(cause) && countReplays(shared.current()) < count
                                ? replay(replays)
                                : Future.failedFuture(cause));
            }
            long progressNanos = count < previousCount ? System.nanoTime() : sinceNanos;
            if (System.nanoTime() - progressNanos > REPLAY_TIMEOUT.toNanos()) {
                throw new ConflictException("the group has " + count + " replayed events waiting, and its members have"
                        + " finished none in " + REPLAY_TIMEOUT.toSeconds() + " s");
            }
            return resources
                    .loop()
                    .delay(SessionMonitor.SUSPECT_INTERVAL)
                    .compose(elapsed -> replay(replays, count, progressNanos));
        });
    }

    private static long countReplays(GroupState state) {
        return state.ends().keySet().stream()
                .filter(marker -> Replay.parse(marker).isPresent())
                .count();
    }

    private static GroupState withReplays(GroupState state, List<Replay> replays) {
        Map<String, Long> markers = new TreeMap<>();
        for (Replay replay : replays) {
            if (state.segmentIds(replay.origin()).isEmpty()) {
                throw new ConflictException("the group does not read " + replay.origin() + ", or has reached its end");
            }
            markers.put(replay.marker(), 0L);
        }
        return Replay.add(state, markers);
    }

    /** Initiates a checkpoint for all readers. Completes once the request is written. */
    public Future<Void> beginCheckpoint(String name) {
        return shared.fetch()
                .compose(fetched -> shared.update(state -> {
                    if (state.checkpoints().names().contains(name)) {
                        throw new ConflictException("checkpoint " + name + " already exists");
                    }
                    if (!CheckpointState.isSilent(name)
                            && state.checkpoints().outstanding()
                                    >= state.config().settings().maxCheckpoints()) {
                        throw new ConflictException("too many checkpoints in progress");
                    }
                    return List.of(new CreateCheckpoint(name));
                }))
                .mapEmpty();
    }

    /** Waits until all readers have passed a checkpoint. Thread-safe. */
    public Single<Checkpoint> awaitCheckpoint(String name) {
        return snapshots()
                .map(GroupSnapshot::state)
                .filter(state -> state.checkpoints().isComplete(name))
                .firstOrError()
                .flatMap(state -> resources.loop().single(() -> result(name, state)));
    }

    private Future<Checkpoint> result(String name, GroupState state) {
        Map<String, Long> offsets = state.checkpoints().offsets().get(name);
        if (offsets == null) {
            return Future.failedFuture(
                    new UnavailableException("checkpoint " + name + " was cleared before its result could be read"));
        }
        Map<String, StreamCut> cuts = new TreeMap<>();
        FanOutLimiter limiter = new FanOutLimiter();
        return Future.all(StreamCutConverter.byStream(offsets).values().stream()
                        .map(cut -> limiter.submit(
                                        () -> resources.streams().lineages().update(cut))
                                // Access to a group does not imply access to its streams.
                                .recover(cause -> cause instanceof RejectedException
                                        ? Future.succeededFuture(cut)
                                        : Future.failedFuture(cause))
                                .map(labeled -> cuts.put(cut.stream().toString(), labeled)))
                        .toList())
                .compose(labeled -> state.checkpoints().needsPruning()
                        ? shared.append(List.of(new ClearCheckpointsBefore(name)))
                                .mapEmpty()
                        : Future.succeededFuture())
                .map(done -> new Checkpoint(name, cuts));
    }

    /** See {@link GroupResetter#reset}. */
    public Future<Void> reset(
            Function<? super GroupState, ReaderGroupConfiguration> settings, Predicate<StreamName> keepsPosition) {
        return new GroupResetter(resources, new StreamName(scope, group), shared).reset(settings, keepsPosition);
    }

    /** Resets all streams to a configuration derived from the group's current state. */
    public Future<Void> reset(Function<? super GroupState, ReaderGroupConfiguration> settings) {
        return reset(settings, stream -> false);
    }

    /**
     * Computes the number of unread bytes after the last checkpoint, or after the readers' reported positions if no
     * checkpoint exists.
     */
    public Future<Long> unreadBytes() {
        return shared.fetch().compose(state -> {
            SortedMap<String, Long> read = state.checkpoints().last().isEmpty()
                    ? state.lastRead()
                    : state.checkpoints().last();
            Future<Long> sum = Future.succeededFuture(0L);
            for (StreamCut cut : StreamCutConverter.byStream(read).values()) {
                sum = sum.compose(before -> GroupLagCalculator.compute(resources, cut.stream(), cut.offsets(), state)
                        .map(lag -> before + lag.bytes()));
            }
            return sum;
        });
    }

    /** Computes the lag of each stream, keyed by {@code scope/stream}. */
    public Future<SortedMap<String, StreamLag>> lag() {
        return shared.fetch().compose(state -> {
            SortedMap<String, Long> positions = new TreeMap<>();
            // Include future segments, since they may follow segments that are already fully read.
            state.future().keySet().forEach(segment -> positions.put(segment, 0L));
            GroupView.lastRead(state).values().forEach(cut -> positions.putAll(StreamCutConverter.bySegment(cut)));
            Map<String, StreamCut> cuts = StreamCutConverter.byStream(positions);
            SortedMap<String, StreamLag> lags = new TreeMap<>();
            Future<Void> done = Future.succeededFuture();
            for (String stream : state.config().settings().streams().keySet()) {
                StreamCut cut = cuts.get(stream);
                Map<Long, Long> offsets = cut == null ? Map.of() : cut.offsets();
                StreamName name = StreamName.of(stream);
                done = done.compose(before -> GroupLagCalculator.compute(resources, name, offsets, state))
                        .compose(lag -> GroupLagCalculator.withTime(resources, name, lag))
                        .map(lag -> {
                            lags.put(stream, lag);
                            return null;
                        });
            }
            return done.map(lags);
        });
    }

    /** Fetches the cuts up to which the group has released data, keyed by {@code scope/stream}. */
    public Future<SortedMap<String, StreamCut>> releasedCuts() {
        return settings().compose(settings -> {
            SortedMap<String, StreamCut> cuts = new TreeMap<>();
            Future<Void> done = Future.succeededFuture();
            for (String stream : settings.streams().keySet()) {
                done = done.compose(before -> calls.releasedCut(scope, group, StreamName.of(stream)))
                        .map(cut -> {
                            cut.ifPresent(value -> cuts.put(stream, value));
                            return null;
                        });
            }
            return done.map(cuts);
        });
    }

    /** Notifies the controller that the group no longer needs the data before these cuts. */
    public Future<Void> release(List<StreamCut> cuts) {
        return shared.fetch().compose(state -> {
            Future<Void> done = resources.streams().lineages().checkAll(cuts);
            for (StreamCut cut : cuts) {
                done = done.compose(before -> calls.release(scope, group, state.config(), cut));
            }
            return done;
        });
    }

    /** Advances unassigned segments past skipped damaged ranges and completes with their new offsets. */
    public Future<SortedMap<String, Long>> skipDamage() {
        return DamageSkipper.skip(resources, shared);
    }
}
