/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.FailurePolicy;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.TruncatedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.UpdateDistance;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * One session of a reader in a group. Works in rounds, each of which writes all due changes in one conditional append;
 * see {@link #plan}. A change of the state or a timer starts a round, and a round without changes performs no I/O. Calls to the
 * controller run beside the rounds, so that they cannot delay a heartbeat. Confined to the event loop.
 */
final class GroupMember implements EventDispatcher.Owner, GroupReplica.Observer {

    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);

    /** Members end a pause that exceeds this timeout, because the reset's initiator may have failed. */
    private static final Duration RESET_TIMEOUT = GroupResetter.UNMOVED_RELEASE_TIMEOUT.plusSeconds(5);

    /** How often a paused member checks whether the controller has stored the reset. */
    private static final Duration RESET_CHECK_INTERVAL = Duration.ofSeconds(2);

    /** Receives the member's signals. */
    interface Listener {

        /** Called when the dispatcher may have an item for the subscriber. */
        void onItemAvailable();

        /** Called when a finished segment turns out to have been deleted. */
        void onSegmentDeleted(String segment, HeadraceException cause);

        /** Called with the assigned segments before any of them is opened. A failure ends the membership. */
        Future<?> authorize(Set<String> segments);

        /** Called after each round with the segments that the member reads, including early successors. */
        void onAssignment(Set<String> segments);

        void onEndOfData();

        /** Called when the membership cannot continue. An {@link UnavailableException} means that rejoining may work. */
        void onFailed(Throwable cause);
    }

    private enum Phase {
        JOINING,
        /** Waiting for the next round. */
        WAITING,
        /** Running a round. */
        UPDATING,
        /** Stopped; the only remaining action is to leave the group. */
        STOPPED
    }

    private final GroupEnvironment environment;
    private final String group;
    private final MemberId memberId;
    private final String id;
    private final ConsumerOptions options;
    private final EventDispatcher<?> dispatcher;
    private final Listener listener;
    private final Random random;
    private final MemberAssignment assignment;
    private final SessionMonitor sessions;
    private final MemberLease lease;

    private Phase phase = Phase.JOINING;
    private Cancellable roundTimer = () -> {};
    private Cancellable renewalTimer = () -> {};
    private Cancellable commitTimer = () -> {};

    /** When the next round is due, or empty if none has been requested. */
    private OptionalLong nextRoundNanos = OptionalLong.empty();

    /** The state after the last round, or null before joining. */
    private @Nullable GroupState latest;

    private boolean isCommitDue;

    private long roundStartNanos;
    private long checkpointAtNanos;

    /** When this member first observed the current reset, or last attempted to complete it. */
    private long resetSinceNanos;

    private long resetCheckNanos;

    private Future<Void> publication = Future.succeededFuture();

    /** @param group the qualified group name, for messages */
    GroupMember(
            GroupEnvironment environment,
            String group,
            MemberId id,
            ConsumerOptions options,
            EventDispatcher<?> dispatcher,
            Listener listener) {
        this.environment = environment;
        this.group = group;
        this.memberId = id;
        this.id = id.toString();
        this.options = options;
        this.dispatcher = dispatcher;
        this.listener = listener;
        this.random = new Random(id.session());
        this.sessions = new SessionMonitor(environment::remainingLeaseMillis, this::wakeMember);
        this.lease = new MemberLease(environment, id, this);
        this.assignment =
                new MemberAssignment(this.id, dispatcher, random, environment::nanoTime, this::resolveSuccessors);
    }

    /**
     * Joins the group, replacing any member with the same name. Call {@link #start} afterwards.
     *
     * @param check throws if the member must not join the given state
     * @param mayReplace whether the member with the given ID may be replaced; if not, the result fails
     */
    Future<GroupState> join(Consumer<GroupState> check, Predicate<String> mayReplace) {
        environment.follow(this);
        // A rejection appends nothing, so no conflict would reveal that a shared replica was behind.
        return tryJoin(check, mayReplace)
                .recover(cause -> cause instanceof ConflictException || cause instanceof ClosedException
                        ? environment
                                .fetch()
                                .compose(fetched -> phase == Phase.STOPPED
                                        ? Future.failedFuture(cause)
                                        : tryJoin(check, mayReplace))
                        : Future.failedFuture(cause));
    }

    private Future<GroupState> tryJoin(Consumer<GroupState> check, Predicate<String> mayReplace) {
        return write(environment::update, state -> {
                    check.accept(state);
                    GroupUpdate update = new GroupUpdate(state);
                    List<String> namesakes = GroupView.membersNamed(state, memberId.name());
                    if (!namesakes.stream().allMatch(mayReplace)) {
                        throw fencedError();
                    }
                    update.addAll(ReaderRemoval.records(state, namesakes, Map.of()));
                    update.add(new AddReader(
                            id,
                            options.onFailure() instanceof FailurePolicy.SendToDeadLetters policy
                                    ? Optional.of(policy.stream())
                                    : Optional.empty()));
                    update.add(new UpdateDistance(id, environment.currentTimeMillis(), Map.of()));
                    return update.records();
                })
                .onSuccess(state -> latest = state);
    }

    /** Starts acquiring segments and sending heartbeats, unless the member has been stopped. */
    void start() {
        if (phase == Phase.JOINING) {
            resetSinceNanos = environment.nanoTime();
            resetCheckNanos = resetSinceNanos;
            restartCheckpointTimer(latest());
            dispatcher.start(this, latest());
            scheduleRenewal();
            scheduleCommit();
            runRound();
        }
    }

    private void scheduleRenewal() {
        renewalTimer = environment.schedule(environment.untilNextTick(lease.renewalInterval()), () -> {
            scheduleRenewal();
            lease.renew();
            observeSessions();
        });
    }

    private void scheduleCommit() {
        commitTimer = environment.schedule(environment.untilNextTick(options.commitInterval()), () -> {
            scheduleCommit();
            if (assignment.hasUnstoredProgress(environment.current())
                    || replayProgress(environment.current(), List.of()).isPresent()) {
                isCommitDue = true;
                wakeMember();
            }
        });
    }

    private void observeSessions() {
        long now = environment.nanoTime();
        if (lease.isValid(now)) {
            sessions.observeSuccessors(environment.current(), memberId, now, environment.currentTimeMillis());
        } else {
            sessions.reset();
        }
    }

    private GroupState latest() {
        return Objects.requireNonNull(latest);
    }

    /** Appends records that contain a heartbeat, and renews the lease if there were any. */
    private Future<GroupState> write(
            Function<Function<GroupState, List<GroupRecord>>, Future<GroupState>> writer,
            Function<GroupState, List<GroupRecord>> changes) {
        var attempt = new Object() {
            boolean hasRecords;
            long atNanos;
        };
        return writer.apply(state -> {
                    attempt.atNanos = environment.nanoTime();
                    List<GroupRecord> records = changes.apply(state);
                    attempt.hasRecords = !records.isEmpty();
                    return records;
                })
                .onSuccess(state -> {
                    if (attempt.hasRecords) {
                        lease.onHeartbeatStored(attempt.atNanos);
                        listener.onItemAvailable();
                    }
                });
    }

    /** Throws the reason if this member has been removed from the given state. */
    void checkMembership(GroupState state) {
        if (state.isOnline(id)) {
            return;
        }
        String reader = "reader " + memberId.name() + " in reader group " + group;
        if (!state.config().id().equals(latest().config().id())) {
            throw new ClosedException(reader + " was removed, because the group was deleted and recreated");
        } else if (!GroupView.membersNamed(state, memberId.name()).isEmpty()) {
            throw fencedError();
        } else if (!state.config().equals(latest().config()) || state.updating() || latest().updating()) {
            throw resetError();
        } else if (!hasLease(environment.nanoTime())) {
            throw new UnavailableException("the session of " + reader + " expired after "
                    + memberId.timeout().toMillis() + " ms without a heartbeat; if pauses of this length are expected,"
                    + " increase ConsumerOptions.sessionTimeout");
        }
        throw new ClosedException(reader + " was marked offline");
    }

    private HeadraceException resetError() {
        return new UnavailableException(
                "reader " + memberId.name() + " must rejoin reader group " + group + ", because the group was reset");
    }

    HeadraceException fencedError() {
        return ClosedException.replaced("reader " + memberId.name() + " in reader group " + group
                + " was replaced by another reader with the same name; give each reader its own name");
    }

    @Override
    public void onStateChanged() {
        if (latest != null) {
            // In a large group, the delay merges changes into one round, and spreads the members' appends.
            requestRound(Duration.ofMillis(random.nextInt(1 + latest.assigned().size())));
        }
    }

    @Override
    public void wakeMember() {
        requestRound(Duration.ZERO);
    }

    /** Ensures that a round starts within the given time, or after the current one. */
    private void requestRound(Duration delay) {
        long dueNanos = environment.nanoTime() + delay.toNanos();
        if (nextRoundNanos.isEmpty() || dueNanos - nextRoundNanos.getAsLong() < 0) {
            nextRoundNanos = OptionalLong.of(dueNanos);
            scheduleRound();
        }
    }

    private void scheduleRound() {
        if (phase == Phase.WAITING && nextRoundNanos.isPresent()) {
            roundTimer.cancel();
            roundTimer = environment.schedule(
                    Duration.ofNanos(nextRoundNanos.getAsLong() - environment.nanoTime()), this::runRound);
        }
    }

    private void runRound() {
        phase = Phase.UPDATING;
        roundStartNanos = environment.nanoTime();
        nextRoundNanos = OptionalLong.empty();
        Future.succeededFuture(environment.current())
                .compose(this::writeChanges)
                .compose(state ->
                        listener.authorize(state.segmentsOf(id).keySet()).map(state))
                .onComplete(this::endRound, this::fail);
    }

    private Future<GroupState> writeChanges(GroupState state) {
        checkMembership(state);
        long now = environment.nanoTime();
        observeSessions();
        completeStalledReset(state, now);
        if (state.updating()
                && dispatcher.needsCheckpoints()
                && !state.segmentsOf(id).isEmpty()) {
            throw resetError(); // releasing the segments would require a checkpoint
        }
        String checkpoint = state.checkpoints()
                .nextFor(id)
                .filter(name -> !CheckpointState.isSilent(name))
                .orElse(null);
        if (checkpoint != null) {
            restartCheckpointTimer(state);
        }
        assignment.shedSurplus(state, checkpoint != null, now);
        String passed = dispatcher.reachCheckpoint(checkpoint) ? checkpoint : null;
        boolean commits = isCommitDue;
        isCommitDue = false;
        return write(environment::update, current -> plan(current, passed, commits));
    }

    /**
     * Computes the records that are due. Has no side effects, because a conflict repeats it with a newer state.
     *
     * @param passed the checkpoint that the dispatcher has passed, or null
     * @param commits whether to store the progress even if nothing else is due
     */
    private List<GroupRecord> plan(GroupState state, @Nullable String passed, boolean commits) {
        if (phase == Phase.STOPPED) {
            return List.of();
        }
        checkMembership(state);
        long now = environment.nanoTime();
        GroupUpdate update = new GroupUpdate(state);
        update.addAll(ReaderRemoval.records(state, sessions.expired(state), Map.of()));
        passCheckpoints(update, passed);
        if (isCheckpointDue(update, now)) {
            String name = new UUID(random.nextLong(), random.nextLong()).toString();
            boolean needsPruning = update.state().checkpoints().needsPruning();
            update.add(new CreateCheckpoint(name));
            if (needsPruning) {
                update.add(new ClearCheckpointsBefore(name));
            }
        }
        if (update.state().checkpoints().nextFor(id).isEmpty()) {
            assignment.addChanges(update, now);
        }
        // A replay command may be waiting for room in the state.
        if (commits
                || !update.isEmpty()
                || lease.needsHeartbeat(now)
                || dispatcher
                        .replays()
                        .filter(replays -> replays.hasFinished(state))
                        .isPresent()) {
            addProgress(update, now);
        }
        return update.records();
    }

    private void passCheckpoints(GroupUpdate update, @Nullable String passed) {
        for (Optional<String> next = update.state().checkpoints().nextFor(id);
                next.isPresent();
                next = update.state().checkpoints().nextFor(id)) {
            String name = next.get();
            if (CheckpointState.isSilent(name)) {
                update.add(new PassCheckpoint(name, id, assignment.reportedOffsets(update.state())));
            } else if (name.equals(passed)) {
                update.add(new PassCheckpoint(name, id, assignment.processedOffsets(update.state())));
            } else {
                return;
            }
        }
    }

    /**
     * Besides the interval, a segment that ends triggers a checkpoint. Retention and the Pravega client's lag metric
     * follow the last checkpoint, which would otherwise remain behind after the group's last segment.
     */
    private boolean isCheckpointDue(GroupUpdate update, long now) {
        GroupState state = update.state();
        if (state.config().settings().checkpointInterval().isZero()
                || !state.checkpoints().waiting().isEmpty()
                || !update.isEmpty()) {
            return false;
        }
        return (now - checkpointAtNanos >= 0 && state.needsCheckpoint())
                || (dispatcher.needsCheckpoints() ? assignment.isDraining() : assignment.hasSegmentsToComplete(state));
    }

    private void restartCheckpointTimer(GroupState state) {
        checkpointAtNanos = environment.nanoTime()
                + state.config().settings().checkpointInterval().toNanos();
    }

    /** Adds the changed offsets and a heartbeat, unless there is nothing to write. */
    private void addProgress(GroupUpdate update, long now) {
        replayProgress(update.state(), List.of()).ifPresent(update::add);
        GroupState state = update.state();
        SortedMap<String, Long> processed = assignment.processedOffsets(state);
        processed.entrySet().removeAll(state.segmentsOf(id).entrySet());
        SortedMap<String, Long> reported = assignment.reportedOffsets(state);
        reported.entrySet().removeAll(state.lastRead().entrySet());

        Map<String, SegmentProgress> progress = assignment.changedProgress(state);
        if (!processed.isEmpty() || !progress.isEmpty()) {
            update.add(PassCheckpoint.commit(id, processed, progress));
        }
        if (!update.isEmpty() || lease.needsHeartbeat(now) || !reported.isEmpty()) {
            update.add(heartbeat(state, reported));
        }
    }

    private Optional<GroupRecord> replayProgress(GroupState state, Collection<Replay> committed) {
        return dispatcher.replays().flatMap(replays -> replays.progress(state, committed));
    }

    private UpdateDistance heartbeat(GroupState state, Map<String, Long> offsets) {
        Map<String, SegmentPosition> positions = new TreeMap<>();
        offsets.forEach((segment, offset) -> positions.put(segment, state.position(segment, offset)));
        return new UpdateDistance(
                id, SegmentBalancer.nextDistance(state, id, environment.currentTimeMillis()), positions);
    }

    private void endRound(GroupState state) {
        if (phase == Phase.STOPPED) {
            return;
        }
        GroupState before = latest();
        latest = state;
        logRemovedMembers(before, state);
        assignment.reconcile(state, environment.nanoTime());
        if (dispatcher
                .replays()
                .filter(replays -> replays.onStateChanged(state))
                .isPresent()) {
            // Nothing else signals that the member has room for another replayed event.
            requestRound(SessionMonitor.SUSPECT_INTERVAL);
        }
        listener.onAssignment(assignment.openSegments());
        boolean isFirst = actsForGroup(state);
        if (isFirst && publication.isComplete()) {
            publication = CheckpointPublisher.publish(environment, state).onFailure(this::fail);
        }
        if (state.isAtEnd() && state.checkpoints().nextFor(id).isEmpty() && dispatcher.isIdle()) {
            listener.onEndOfData();
        }
        if (phase == Phase.STOPPED) {
            return;
        }
        if (isFirst) {
            environment.compactIfDue().onFailure(this::fail);
        }
        requestTimedRound(state);
        phase = Phase.WAITING;
        scheduleRound();
    }

    /** Returns whether this member performs the group's shared tasks. If it fails, its successor takes over after the expiry. */
    boolean actsForGroup(GroupState state) {
        return state.assigned().keySet().stream()
                .filter(MemberId::hasSession)
                .limit(1)
                .anyMatch(id::equals);
    }

    /** Requests a round for the decisions that depend on time instead of a change. */
    private void requestTimedRound(GroupState state) {
        if (sessions.hasSuspects()
                || state.updating()
                || !state.unassigned().isEmpty()
                || assignment.isAwaitingStall(roundStartNanos)
                || !publication.isComplete()
                || state.isAtEnd()) {
            requestRound(SessionMonitor.SUSPECT_INTERVAL);
        }
        // A checkpoint that was already due in this round waits for progress, which changes the state.
        if (checkpointAtNanos - roundStartNanos > 0) {
            requestRound(Duration.ofNanos(checkpointAtNanos - environment.nanoTime()));
        }
    }

    private void logRemovedMembers(GroupState before, GroupState after) {
        for (String expired : sessions.expired(before)) {
            if (!after.isOnline(expired)) {
                LOG.info(
                        "Removed reader {} from reader group {} because its session expired",
                        MemberId.nameOf(expired),
                        group);
            }
        }
    }

    private void completeStalledReset(GroupState state, long now) {
        // The previous round of an idle member may be long ago.
        if (!state.updating() || !latest().updating()) {
            resetSinceNanos = now;
            resetCheckNanos = now;
        } else if (now - resetCheckNanos > RESET_CHECK_INTERVAL.toNanos()) {
            boolean isOverdue = now - resetSinceNanos > RESET_TIMEOUT.toNanos();
            resetSinceNanos = isOverdue ? now : resetSinceNanos;
            resetCheckNanos = now;
            environment.completeReset(isOverdue).onComplete(ignored -> wakeMember());
        }
    }

    private void resolveSuccessors(String segment, Consumer<Map<String, FutureSegment>> onResolved) {
        environment
                .successors(segment, latest())
                .onComplete(
                        successors -> {
                            onResolved.accept(successors);
                            wakeMember();
                        },
                        cause -> {
                            boolean isGone = cause instanceof NotFoundException || cause instanceof TruncatedException;
                            if (isGone && phase != Phase.STOPPED) {
                                listener.onSegmentDeleted(segment, (HeadraceException) cause);
                            } else {
                                fail(cause);
                            }
                        });
    }

    @Override
    public boolean hasLease(long nanos) {
        return lease.isValid(nanos);
    }

    @Override
    public void wakeSubscriber() {
        listener.onItemAvailable();
    }

    @Override
    public Future<Void> commit(Map<String, Long> offsets, Collection<Replay> replays) {
        return write(environment::commit, state -> {
                    checkMembership(state);
                    if (!replays.stream().allMatch(replay -> state.ends().containsKey(replay.marker()))) {
                        throw new UnavailableException("reader " + memberId.name() + " must rejoin reader group "
                                + group + ", because another member has finished one of its replayed events");
                    }
                    GroupUpdate update = new GroupUpdate(state);
                    replayProgress(state, replays).ifPresent(update::add);
                    update.addAll(List.of(PassCheckpoint.commit(id, offsets, Map.of()), heartbeat(state, offsets)));
                    return update.records();
                })
                .mapEmpty();
    }

    @Override
    public Future<Void> storeProgress() {
        return write(environment::update, state -> {
                    checkMembership(state);
                    GroupUpdate update = new GroupUpdate(state);
                    addProgress(update, environment.nanoTime());
                    return update.records();
                })
                .mapEmpty();
    }

    @Override
    public void fail(Throwable cause) {
        if (phase != Phase.STOPPED) {
            listener.onFailed(cause);
        }
    }

    /** Stops the rounds and deliveries. The result succeeds once the member's offsets no longer change. */
    Future<Void> stop() {
        phase = Phase.STOPPED;
        roundTimer.cancel();
        renewalTimer.cancel();
        commitTimer.cancel();
        return dispatcher.stop();
    }

    /** Returns the offsets at which other members resume if this member leaves the given state. */
    SortedMap<String, Long> resumeOffsets(GroupState state) {
        return assignment.processedOffsets(state);
    }

    /**
     * Leaves the group at the processed offsets, unless the member has already been removed. A join whose outcome is
     * unknown may still take effect later, and then ends with the session timeout.
     *
     * @param offsets computes the resume offsets
     */
    Future<Void> leave(Function<GroupState, Map<String, Long>> offsets) {
        return stop().compose(stopped -> environment.update(
                        state -> state.isOnline(id) ? leaveRecords(state, offsets.apply(state)) : List.of()))
                .compose(state -> CheckpointPublisher.publish(environment, state));
    }

    private List<GroupRecord> leaveRecords(GroupState state, Map<String, Long> offsets) {
        GroupUpdate update = new GroupUpdate(state);
        replayProgress(state, List.of()).ifPresent(update::add);
        assignment.addProgress(update, assignment.changedProgress(state));
        update.addAll(ReaderRemoval.records(update.state(), id, offsets));
        return update.records();
    }
}
