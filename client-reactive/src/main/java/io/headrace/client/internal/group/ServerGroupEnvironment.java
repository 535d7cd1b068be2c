/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.client.internal.revision.SharedState;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;

/** The environment of a member that is connected to a server. Confined to the event loop. */
final class ServerGroupEnvironment implements GroupEnvironment {

    private static final long COMPACTION_THRESHOLD_BYTES = 512 << 10;

    /** Staggers the members, so that they do not all attempt the same compaction. */
    private static final int COMPACT_ONE_IN = 20;

    private final LoopResources resources;
    private final StreamName group;
    private final SharedState<GroupState, GroupRecord> shared;

    /** Appends to the same segment as {@link #shared}, under the session's commit writer ID. */
    private final RevisionLog commits;

    private final GroupSuccessorResolver successors;

    ServerGroupEnvironment(LoopResources resources, StreamName group, MemberId id) {
        this.resources = resources;
        this.group = group;
        this.shared = GroupModel.createReplica(resources, group.scope(), group.name());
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
    public Future<GroupState> fetch() {
        return nameGroupIfMissing(shared.fetch());
    }

    @Override
    public Future<GroupState> update(Function<GroupState, List<GroupRecord>> changes) {
        return nameGroupIfMissing(shared.update(changes));
    }

    @Override
    public Future<GroupState> commit(Function<GroupState, List<GroupRecord>> changes) {
        return nameGroupIfMissing(shared.update(changes, commits));
    }

    /** The original error names the group's internal stream. */
    private Future<GroupState> nameGroupIfMissing(Future<GroupState> result) {
        return result.recover(cause -> Future.failedFuture(
                cause instanceof NotFoundException || cause instanceof SealedException
                        ? new NotFoundException("reader group " + group + " does not exist", cause)
                        : cause));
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
        return shared.bytesSinceCompaction() > COMPACTION_THRESHOLD_BYTES
                        && ThreadLocalRandom.current().nextInt(COMPACT_ONE_IN) == 0
                ? shared.compact()
                : Future.succeededFuture();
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
    public Future<Void> completeReset() {
        return new GroupResetter(resources, group, shared).resolveInterrupted();
    }

    /** Fails pending writes. */
    void close() {
        shared.close();
        commits.close();
    }
}
