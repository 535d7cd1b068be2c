/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.group.GroupRecord.UpdateDistance;
import io.headrace.client.internal.revision.SharedState;
import io.headrace.client.internal.revision.StateReplica;
import io.vertx.core.Future;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ThreadLocalRandom;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One reader's membership in a group, through which it updates the group state. The membership lasts until the reader
 * leaves or is marked offline, or the group is reset.
 *
 * <p>The state identifies readers only by name, so a stale reader could accidentally remove a newer reader with the
 * same name. To prevent this, a membership ends permanently with the record that removed the reader. Confined to the
 * event loop.
 */
final class GroupMembership implements StateReplica<GroupState, GroupRecord> {
    private final String name;
    private final String id;
    private final SharedState<GroupState, GroupRecord> shared;

    /**
     * A random distance written on joining. It distinguishes this reader from others with the same name until a real
     * distance is reported.
     */
    private final long joinNonce = ThreadLocalRandom.current().nextLong(GroupState.MIN_DISTANCE, Long.MAX_VALUE);

    /**
     * Whether the join record has been sent. Until the response arrives, the join may have taken effect or may still do
     * so.
     */
    private boolean isJoinSent;

    /** The ID of the joined group, used to detect a group recreated under the same name. Null before joining. */
    private @Nullable UUID joinedGroupId;

    private boolean isRevoked;

    GroupMembership(LoopResources resources, String scope, String group, String id) {
        this.name = scope + '/' + group;
        this.id = id;
        this.shared = GroupModel.createReplica(resources, scope, group, this::onRead);
    }

    private void onRead(GroupRecord change) {
        boolean revokes = change instanceof Start
                || (change instanceof RemoveReader remove && remove.reader().equals(id));
        isRevoked |= joinedGroupId != null && revokes;
    }

    /**
     * Joins the group. Fails with {@link ConflictException} if the reader name is in use, or with
     * {@link NotFoundException} if the group does not exist.
     */
    Future<GroupState> join() {
        return shared.update(state -> {
                    isJoinSent = false;
                    if (state.isOnline(id)) {
                        throw new ConflictException("reader " + id + " is already online in reader group " + name
                                + "; if it is no longer running, mark it offline first");
                    }
                    isJoinSent = true;
                    return List.of(new AddReader(id), new UpdateDistance(id, joinNonce, Map.of()));
                })
                .map(state -> {
                    joinedGroupId = state.config().id();
                    return state;
                })
                .recover(cause -> Future.failedFuture(
                        cause instanceof NotFoundException
                                ? new NotFoundException("reader group " + name + " does not exist", cause)
                                : cause));
    }

    /** Returns whether this membership still owns the reader name. */
    boolean isActive(GroupState state) {
        return state.config().id().equals(joinedGroupId) && !isRevoked && state.isOnline(id);
    }

    ClosedException revokedError() {
        return new ClosedException(
                "reader " + id + " in reader group " + name + " was marked offline, or the group was reset");
    }

    Future<GroupState> fetch() {
        return shared.fetch();
    }

    @Override
    public GroupState current() {
        return shared.current();
    }

    /** Updates the group state. Fails with {@link ClosedException}, without writing, if the membership has ended. */
    @Override
    public Future<GroupState> update(Function<? super GroupState, ? extends List<? extends GroupRecord>> changes) {
        return shared.update(state -> {
            if (!isActive(state)) {
                throw revokedError();
            }
            return changes.apply(state);
        });
    }

    @Override
    public Future<Void> append(List<? extends GroupRecord> changes) {
        return shared.append(changes);
    }

    long bytesSinceCompaction() {
        return shared.bytesSinceCompaction();
    }

    Future<Void> compact() {
        return shared.compact();
    }

    /**
     * Leaves the group after all pending operations, including the join, have completed. Skips the write if the
     * membership has already ended.
     *
     * @param offsets supplies the offsets at which other readers resume
     * @param afterLeave the action to run after leaving, before the state is closed
     */
    Future<Void> leave(Supplier<Map<String, Long>> offsets, Supplier<Future<?>> afterLeave) {
        return shared.update(state -> leaveRecords(state, offsets))
                .compose(left -> afterLeave.get())
                .eventually(() -> {
                    shared.close();
                    return Future.succeededFuture();
                })
                .mapEmpty();
    }

    private List<GroupRecord> leaveRecords(GroupState state, Supplier<Map<String, Long>> offsets) {
        if (isActive(state)) {
            return ReaderRemoval.records(state, id, offsets.get());
        }
        if (joinedGroupId != null || !isJoinSent) {
            return List.of();
        }
        // The outcome of the join is unknown. If it has not been applied yet, any write makes it fail.
        return List.of(
                state.isOnline(id) && state.distances().getOrDefault(id, 0L) == joinNonce
                        ? new RemoveReader(id, Map.of())
                        : new ClearCheckpointsBefore(UUID.randomUUID().toString()));
    }
}
