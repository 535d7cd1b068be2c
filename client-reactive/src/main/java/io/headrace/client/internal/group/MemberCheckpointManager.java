/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.StreamCut;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.SetPublished;
import io.headrace.client.internal.revision.StateReplica;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Manages a group member's checkpoints. Delivers them to the subscriber, writes the reader's positions and finished
 * segments once they are passed, and initiates new ones. Confined to the event loop.
 */
final class MemberCheckpointManager {
    /** Publishes a group's retention cut to the controller. */
    interface CutPublisher {
        Future<Void> publishCut(GroupConfig config, StreamCut cut);
    }

    private final String id;
    private final GroupMember.Reader reader;
    private final CutPublisher cutPublisher;
    private final StateReplica<GroupState, GroupRecord> shared;
    private final MemberAssignmentManager assignment;

    /** Fully read segments. They are never released, because only a segment's owner can mark it complete. */
    private final Set<String> fullyRead = new HashSet<>();

    /** The resolved successors of each finished segment. */
    private final Map<String, Map<String, FutureSegment>> finished = new HashMap<>();

    private long createAt;

    /** The checkpoint delivered to the subscriber but not yet passed, or null. */
    private @Nullable String delivered;

    /** The checkpoint passed by the subscriber but not yet written, or null. */
    private @Nullable String passed;

    MemberCheckpointManager(
            String id,
            GroupMember.Reader reader,
            CutPublisher cutPublisher,
            StateReplica<GroupState, GroupRecord> shared,
            MemberAssignmentManager assignment) {
        this.id = id;
        this.reader = reader;
        this.cutPublisher = cutPublisher;
        this.shared = shared;
        this.assignment = assignment;
    }

    /** Returns whether a delivered checkpoint is pending, which blocks all other actions. */
    boolean hasPendingCheckpoint() {
        return delivered != null;
    }

    /** Returns the earlier of {@code other} and the time of the next automatic checkpoint, if enabled. */
    long nextActionNanos(long other) {
        return isAutoCheckpointEnabled() ? Math.min(createAt, other) : other;
    }

    boolean mayCreate() {
        return isAutoCheckpointEnabled() && createAt <= now();
    }

    /** Records that the subscriber passed a checkpoint. Returns false if it is not the delivered checkpoint. */
    boolean markPassed(String checkpoint) {
        if (!checkpoint.equals(delivered)) {
            return false;
        }
        passed = checkpoint;
        return true;
    }

    /** Marks a segment as fully read. Its successors are supplied later through {@link #finished}. */
    void markFullyRead(String segment) {
        fullyRead.add(segment);
    }

    /**
     * Records a finished segment's successors. They are written only when a checkpoint is passed, so the next
     * checkpoint becomes due immediately.
     */
    void onSuccessorsResolved(String segment, Map<String, FutureSegment> successors) {
        finished.put(segment, successors);
        if (isAutoCheckpointEnabled()) {
            createAt = now();
        }
    }

    /** Withdraws the delivered checkpoint if the group is no longer waiting for it. */
    void withdrawIfStale(Optional<String> next) {
        String old = delivered;
        if (old != null && !next.equals(Optional.of(old))) {
            reader.onCheckpointFinished(old);
            delivered = null;
            passed = null;
        }
    }

    /** Delivers this member's next checkpoint, or writes it if it has been passed. */
    Future<Boolean> process(String checkpoint) {
        if (!CheckpointState.isSilent(checkpoint) && !checkpoint.equals(passed)) {
            if (checkpoint.equals(delivered)) {
                return Future.succeededFuture(false);
            }
            delivered = checkpoint;
            if (!reader.onCheckpoint(checkpoint)) {
                return Future.succeededFuture(false);
            }
        }
        return pass(checkpoint);
    }

    private Future<Boolean> pass(String checkpoint) {
        Set<String> completed = new HashSet<>();
        return shared.update(state -> {
                    completed.clear();
                    if (!state.checkpoints().nextFor(id).equals(Optional.of(checkpoint))) {
                        return List.<GroupRecord>of();
                    }
                    PassCheckpoint pass = new PassCheckpoint(checkpoint, id, offsets());
                    List<GroupRecord> all = new ArrayList<>(List.of(pass));
                    // Defer completion if another checkpoint is pending, since it would contain neither the segment nor
                    // its successors.
                    boolean isLast = state.apply(pass).checkpoints().nextFor(id).isEmpty();
                    if (isLast && !CheckpointState.isSilent(checkpoint)) {
                        completed.addAll(finished.keySet());
                        finished.forEach((segment, successors) -> all.add(new CompleteSegment(
                                id, segment, state.position(segment, 0).range(), successors)));
                    }
                    return state.recordsFor(all);
                })
                .compose(state -> {
                    completed.forEach(segment -> {
                        finished.remove(segment);
                        fullyRead.remove(segment);
                        reader.close(segment);
                    });
                    if (!completed.isEmpty()) {
                        assignment.resetAcquireDelay();
                    }
                    delivered = null;
                    passed = null;
                    if (CheckpointState.isSilent(checkpoint)) {
                        return Future.succeededFuture(true);
                    }
                    restartTimer(state);
                    if (!finished.isEmpty()) {
                        // The remaining finished segments require another checkpoint.
                        createAt = now();
                    }
                    reader.onCheckpointFinished(checkpoint);
                    return assignment.release(state, fullyRead).compose(released -> publish());
                });
    }

    private Map<String, Long> offsets() {
        Map<String, Long> offsets = new TreeMap<>();
        reader.positions().forEach((segment, position) -> offsets.put(segment, position.offset()));
        return offsets;
    }

    /** Publishes the last checkpoint to the controller, unless it is already published. */
    Future<Boolean> publish() {
        GroupState state = shared.current();
        if (state.config().settings().retention() != Retention.BY_CHECKPOINT
                || state.checkpoints().lastPublished()
                || state.checkpoints().last().isEmpty()) {
            return Future.succeededFuture(true);
        }
        Future<Void> published = Future.succeededFuture();
        for (var cut : StreamCutConverter.byStream(state.checkpoints().last()).values()) {
            // A rejection is not fatal: the group may be resetting, or the stream may have been deleted. Publishing is
            // attempted again at the next checkpoint.
            published = published
                    .compose(before -> cutPublisher.publishCut(state.config(), cut))
                    .recover(cause -> cause instanceof ConflictException || cause instanceof NotFoundException
                            ? Future.succeededFuture()
                            : Future.failedFuture(cause));
        }
        return published
                .compose(all -> shared.append(List.of(new SetPublished(true))))
                .map(true);
    }

    /** Initiates a checkpoint, unless one is in progress. */
    Future<Boolean> create() {
        String name = UUID.randomUUID().toString();
        return shared.update(state -> {
                    if (!state.checkpoints().waiting().isEmpty()) {
                        return List.<GroupRecord>of();
                    }
                    return state.checkpoints().needsPruning()
                            ? List.of(new CreateCheckpoint(name), new ClearCheckpointsBefore(name))
                            : List.of(new CreateCheckpoint(name));
                })
                .map(state -> {
                    if (state.checkpoints().names().contains(name)) {
                        restartTimer(state);
                    } else {
                        // Retry after the checkpoint in progress, since segments finished in the meantime need another
                        // one.
                        createAt = now()
                                + state.config().settings().refreshInterval().toNanos();
                    }
                    return true;
                });
    }

    void restartTimer(GroupState state) {
        createAt = now() + state.config().settings().checkpointInterval().toNanos();
    }

    private boolean isAutoCheckpointEnabled() {
        return !shared.current().config().settings().checkpointInterval().isZero();
    }

    private static long now() {
        return System.nanoTime();
    }
}
