/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.NotFoundException;
import io.headrace.client.SealedException;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.revision.RevisionLog;
import io.headrace.client.internal.revision.SharedState;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;

/**
 * The state of a group as shared by all its members and watchers on one event loop. It follows the state segment with
 * one waiting read, and writes their updates together. Confined to the event loop.
 */
public final class GroupReplica {
    private static final long COMPACTION_THRESHOLD_BYTES = 512 << 10;

    /** A member or watcher. */
    interface Observer {
        void onStateChanged();

        /** Called if the replica no longer follows the state. */
        void fail(Throwable cause);
    }

    private final LoopResources resources;
    private final StreamName group;
    private final SharedState<GroupState, GroupRecord> shared;
    private final Set<Observer> observers = new LinkedHashSet<>();

    private Promise<Void> nextChange = Promise.promise();
    private Future<Void> compaction = Future.succeededFuture();
    private boolean isFollowing = true;

    private GroupReplica(LoopResources resources, StreamName group) {
        this.resources = resources;
        this.group = group;
        this.shared = GroupModel.createReplica(resources, group.scope(), group.name());
    }

    /** Returns the loop's replica of a group. The caller must {@link #release} it. */
    static GroupReplica acquire(LoopResources resources, StreamName group, Observer observer) {
        GroupReplica replica =
                resources.groupReplicas().computeIfAbsent(group, name -> new GroupReplica(resources, name));
        if (replica.observers.isEmpty()) {
            resources.loop().execute(replica::follow);
        }
        replica.observers.add(observer);
        return replica;
    }

    void release(Observer observer) {
        if (observers.remove(observer) && observers.isEmpty()) {
            fail(ClientLoop.closedError());
            shared.close();
        }
    }

    private void follow() {
        if (isFollowing) {
            nameGroupIfMissing(shared.awaitChange()).onComplete(state -> onChanged(), this::fail);
        }
    }

    private void onChanged() {
        if (isFollowing) {
            Promise<Void> change = nextChange;
            nextChange = Promise.promise();
            change.complete();
            List.copyOf(observers).forEach(Observer::onStateChanged);
            follow();
        }
    }

    /** Members can still use this replica to leave, but rejoin with a new one. */
    private void fail(Throwable cause) {
        if (isFollowing) {
            isFollowing = false;
            resources.groupReplicas().remove(group, this);
            nextChange.fail(cause);
            List.copyOf(observers).forEach(observer -> observer.fail(cause));
        }
    }

    SharedState<GroupState, GroupRecord> shared() {
        return shared;
    }

    Future<GroupState> fetch() {
        return nameGroupIfMissing(shared.fetch());
    }

    Future<GroupState> update(Function<GroupState, List<GroupRecord>> changes) {
        return nameGroupIfMissing(shared.updateInBatch(changes));
    }

    Future<GroupState> update(Function<GroupState, List<GroupRecord>> changes, RevisionLog writer) {
        return nameGroupIfMissing(shared.update(changes, writer));
    }

    /** The original error names the group's internal stream. */
    private <T> Future<T> nameGroupIfMissing(Future<T> result) {
        return result.recover(cause -> Future.failedFuture(
                cause instanceof NotFoundException || cause instanceof SealedException
                        ? new NotFoundException("reader group " + group + " does not exist", cause)
                        : cause));
    }

    /** See {@link GroupEnvironment#renewSession}. */
    Future<Boolean> renewSession(MemberId id) {
        long known = shared.revision();
        return nameGroupIfMissing(shared.attribute(id.leaseAttribute(true))).compose(length -> {
            if (length >= Math.max(0, known)) {
                return awaitRevision(length).map(true);
            }
            if (length >= 0) {
                fail(new UnavailableException("the server has restored an earlier state of reader group " + group));
            }
            return Future.succeededFuture(false);
        });
    }

    private Future<Void> awaitRevision(long revision) {
        return shared.revision() >= revision
                ? Future.succeededFuture()
                : nextChange.future().compose(changed -> awaitRevision(revision));
    }

    Future<Void> compactIfDue() {
        if (!compaction.isComplete() || shared.bytesSinceCompaction() <= COMPACTION_THRESHOLD_BYTES) {
            return Future.succeededFuture();
        }
        compaction = shared.compact();
        return compaction;
    }
}
