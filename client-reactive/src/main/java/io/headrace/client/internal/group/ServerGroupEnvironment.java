/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.headrace.client.internal.revision.RevisionLog;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** The environment of a member that is connected to a server. Confined to the event loop. */
final class ServerGroupEnvironment implements GroupEnvironment {

    /** Keeps the ticks of processes on one machine apart, because their appends would conflict. */
    private static final long TICK_PHASE_NANOS = ThreadLocalRandom.current().nextLong();

    private final LoopResources resources;
    private final StreamName group;
    private final MemberId id;

    /** Appends to the state segment under the session's commit writer ID. */
    private final RevisionLog commits;

    private final GroupSuccessorResolver successors;

    private @Nullable GroupReplica replica;
    private Runnable releaseReplica = () -> {};

    ServerGroupEnvironment(LoopResources resources, StreamName group, MemberId id) {
        this.resources = resources;
        this.group = group;
        this.id = id;
        this.commits = new RevisionLog(
                resources, GroupModel.stateStream(group.scope(), group.name()), MemberId.commitWriter(id.session()));
        this.successors = new GroupSuccessorResolver(resources);
    }

    @Override
    public long nanoTime() {
        return System.nanoTime();
    }

    @Override
    public long currentTimeMillis() {
        return System.currentTimeMillis();
    }

    @Override
    public Cancellable schedule(Duration delay, Runnable task) {
        return resources.loop().schedule(delay, task);
    }

    @Override
    public boolean inLoop() {
        return resources.loop().inLoop();
    }

    @Override
    public void execute(Runnable task) {
        resources.loop().execute(task);
    }

    @Override
    public Duration untilNextTick(Duration period) {
        // Timers are rounded down to milliseconds, and must not fire before the tick.
        return period.minusNanos(Math.floorMod(nanoTime() + TICK_PHASE_NANOS, period.toNanos()))
                .plusMillis(1);
    }

    @Override
    public void follow(GroupReplica.Observer observer) {
        replica = GroupReplica.acquire(resources, group, observer);
        releaseReplica = () -> replica().release(observer);
    }

    private GroupReplica replica() {
        return Objects.requireNonNull(replica);
    }

    @Override
    public GroupState current() {
        return replica().shared().current();
    }

    @Override
    public Future<GroupState> fetch() {
        return replica().fetch();
    }

    @Override
    public Future<Boolean> renewSession() {
        return replica().renewSession(id);
    }

    @Override
    public Future<Long> remainingLeaseMillis(MemberId member) {
        return replica().shared().attribute(member.leaseAttribute(false));
    }

    @Override
    public Future<GroupState> update(Function<GroupState, List<GroupRecord>> changes) {
        return replica().update(changes);
    }

    @Override
    public Future<GroupState> commit(Function<GroupState, List<GroupRecord>> changes) {
        return replica().update(changes, commits);
    }

    @Override
    public long nextCommitNumber() {
        return commits.nextEventNumber();
    }

    @Override
    public Future<Long> commitNumber(long session) {
        return commits.lastEventNumber(MemberId.commitWriter(session));
    }

    @Override
    public Future<Void> compactIfDue() {
        return replica().compactIfDue();
    }

    @Override
    public Future<Map<String, FutureSegment>> successors(String segment, GroupState state) {
        return successors.resolve(segment, state);
    }

    @Override
    public Future<Void> publishCut(GroupConfig config, StreamCut cut) {
        return new GroupCalls(resources.controller()).release(group.scope(), group.name(), config, cut);
    }

    @Override
    public Future<Void> completeReset(boolean isOverdue) {
        GroupResetter resetter = new GroupResetter(resources, group, replica().shared());
        return isOverdue ? resetter.resolveInterrupted() : resetter.completeIfStored();
    }

    /** Stops following the state, and fails pending commits. */
    void close() {
        releaseReplica.run();
        commits.close();
    }
}
