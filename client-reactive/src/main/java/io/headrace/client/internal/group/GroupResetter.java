/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.SegmentOperations;
import io.headrace.client.internal.control.GroupCalls;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.group.GroupRecord.SetUpdating;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.revision.SharedState;
import io.headrace.codecs.flow.Backoff;
import io.vertx.core.Future;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;
import java.util.function.Predicate;

/**
 * Resets a reader group while its members are running. Confined to the event loop.
 *
 * <ol>
 *   <li><b>Pause.</b> The state is marked as updating. Members with sessions finish their calls and release their
 *       segments. One that does not is removed, or fails the reset if it reads an unmoved stream, because its late
 *       calls would overwrite newer results.
 *   <li><b>Decide.</b> The controller stores the new configuration, on the condition that its generation is unchanged.
 *   <li><b>Apply.</b> One conditional append replaces the state. It copies the positions of the streams that do not move
 *       from the state that it replaces. The members then rejoin.
 * </ol>
 *
 * <p>If the initiator fails, a member applies the controller's configuration, or ends the pause if that is unchanged. It treats a
 * stream as unmoved if the start cut equals the group's position.
 */
final class GroupResetter {
    private static final int MAX_ATTEMPTS = 10;
    private static final Duration POLL_INTERVAL = Duration.ofMillis(100);

    /** How long members may take to release the segments of unmoved streams, before the reset fails. */
    static final Duration UNMOVED_RELEASE_TIMEOUT = Duration.ofSeconds(20);

    /** How long members leave a stored reset to its initiator, whose plan is more exact than theirs. */
    private static final Duration INITIATOR_DELAY = Duration.ofSeconds(2);

    /** How long members may take to release the other segments, before they are removed. */
    private static final Duration RELEASE_TIMEOUT = Duration.ofSeconds(5);

    /**
     * @param kept the streams that keep their position, as {@code scope/stream}
     * @param copied those of them whose state is copied, because their end cut is also unchanged
     */
    private record Plan(GroupConfig config, InitialSegments initial, Set<String> kept, Set<String> copied) {}

    private final LoopResources resources;
    private final StreamName group;
    private final GroupCalls calls;
    private final SharedState<GroupState, GroupRecord> shared;
    private final Backoff backoff = ClientLoop.newBackoff();
    private int attempts;

    GroupResetter(LoopResources resources, StreamName group, SharedState<GroupState, GroupRecord> shared) {
        this.resources = resources;
        this.group = group;
        this.calls = new GroupCalls(resources.controller());
        this.shared = shared;
    }

    /**
     * Resets the group to a configuration derived from its current state. May be called once.
     *
     * @param keepsPosition whether a stream that the group already reads ignores its new start cut
     */
    Future<Void> reset(
            Function<? super GroupState, ReaderGroupConfiguration> settings, Predicate<StreamName> keepsPosition) {
        return calls.get(group.scope(), group.name())
                .compose(stored -> shared.fetch().compose(state -> {
                    // A configuration that was stored after its pause had ended has stale cuts, so it is overwritten.
                    long expected = Math.max(state.config().generation(), state.updating() ? 0 : stored.generation());
                    GroupConfig target = new GroupConfig(
                            settings.apply(state), state.config().id(), expected);
                    // The first plan only keeps an invalid reset from disturbing the members.
                    return plan(state, target, keepsPosition)
                            .compose(valid -> pause(state.config(), valid.copied)
                                    .compose(paused -> plan(paused, target, keepsPosition)
                                            .compose(plan -> discardAmbiguousProgress(paused, plan)
                                                    .map(plan)))
                                    .compose(plan -> calls.update(group.scope(), group.name(), plan.config)
                                            .compose(generation -> apply(plan, generation)))
                                    .recover(cause ->
                                            recover(cause).compose(resolved -> reset(settings, keepsPosition))));
                }));
    }

    /** Ends the pause. Succeeds if the reset should be attempted again. */
    private Future<Void> recover(Throwable cause) {
        if (cause instanceof ConflictException && ++attempts < MAX_ATTEMPTS) {
            return resources.loop().delay(backoff.nextWithJitter()).compose(elapsed -> resolveInterrupted());
        }
        // After a timeout, the controller may still store the configuration.
        return cause instanceof UnavailableException
                ? Future.failedFuture(cause)
                : resolveInterrupted().transform(resolved -> Future.failedFuture(cause));
    }

    private Future<Plan> plan(GroupState state, GroupConfig target, Predicate<StreamName> keepsPosition) {
        Map<String, StreamCut> confirmed = GroupView.confirmed(state);
        Map<StreamName, StreamCut> cuts = new HashMap<>();
        Set<String> kept = new TreeSet<>();
        Set<String> copied = new TreeSet<>();
        List<Future<?>> lookups = new ArrayList<>();
        state.config().settings().streams().forEach((name, bounds) -> {
            StreamName stream = StreamName.of(name);
            Bounds next = target.settings().streams().get(name);
            if (next == null || !keepsPosition.test(stream)) {
                return;
            }
            kept.add(name);
            if (next.to().equals(bounds.to())) {
                copied.add(name);
            } else if (bounds.to().isPresent() && confirmed.containsKey(name)) {
                // The state no longer lists the segments that have reached the old end cut.
                throw new ConflictException(
                        "cannot change the end cut of stream " + name + " while reader group " + group
                                + " is reading it; wait until the group has reached it, or reset the stream to a start cut");
            }
            // A stream without a position has been read to its end.
            Optional.ofNullable(confirmed.get(name))
                    .or(bounds::to)
                    .ifPresentOrElse(
                            cut -> cuts.put(stream, cut),
                            () -> lookups.add(SegmentOperations.tailOffsets(resources, stream)
                                    .onSuccess(tail -> cuts.put(stream, new StreamCut(stream, tail)))));
        });
        return Future.all(lookups).compose(all -> {
            GroupConfig config = new GroupConfig(target.settings().from(cuts), target.id(), target.generation());
            return InitialSegments.checkCuts(resources, config.settings())
                    .compose(valid -> InitialSegments.of(resources, config))
                    .map(initial -> new Plan(config, initial, kept, copied));
        });
    }

    /** Returns the streams that a configuration starts and ends where the group already does. */
    private static Set<String> streamsAtPosition(GroupState state, GroupConfig config) {
        Set<String> streams = new TreeSet<>();
        GroupView.confirmed(state).forEach((name, cut) -> {
            Bounds before = state.config().settings().streams().get(name);
            Bounds after = config.settings().streams().get(name);
            if (before != null
                    && after != null
                    && after.from().equals(Optional.of(cut))
                    && after.to().equals(before.to())) {
                streams.add(name);
            }
        });
        return streams;
    }

    /** A stream that is reset to its own position repeats the finished events after it, even if a member completes the reset. */
    private Future<GroupState> discardAmbiguousProgress(GroupState paused, Plan plan) {
        Set<String> moved = streamsAtPosition(paused, plan.config);
        moved.removeAll(plan.copied);
        return shared.update(state -> {
            GroupState cleared = state.withoutProgressIn(moved);
            return cleared.equals(state) ? List.<GroupRecord>of() : List.of(new Replace(cleared));
        });
    }

    private Future<GroupState> pause(GroupConfig expected, Set<String> unmoved) {
        return shared.update(state ->
                        state.config().equals(expected) ? List.of(new SetUpdating(true)) : List.<GroupRecord>of())
                .compose(marked -> awaitRelease(marked, unmoved, System.nanoTime()));
    }

    private Future<GroupState> awaitRelease(GroupState state, Set<String> unmoved, long startNanos) {
        long elapsedNanos = System.nanoTime() - startNanos;
        List<String> awaited = awaitedMembers(state);
        Optional<String> busy = awaited.stream()
                .filter(id -> !Collections.disjoint(
                        unmoved,
                        StreamCutConverter.byStream(state.segmentsOf(id)).keySet()))
                .findFirst();
        if (busy.isPresent() && elapsedNanos > UNMOVED_RELEASE_TIMEOUT.toNanos()) {
            attempts = MAX_ATTEMPTS;
            return Future.failedFuture(
                    new ConflictException("reader " + MemberId.nameOf(busy.get()) + " of reader group " + group
                            + " did not release its segments within " + UNMOVED_RELEASE_TIMEOUT.toSeconds()
                            + " s, so nothing was changed; retry, or stop or remove the reader first"));
        }
        if (awaited.isEmpty() || (busy.isEmpty() && elapsedNanos > RELEASE_TIMEOUT.toNanos())) {
            return shared.update(current -> ReaderRemoval.records(current, awaitedMembers(current), Map.of()));
        }
        return resources
                .loop()
                .delay(POLL_INTERVAL)
                .compose(elapsed -> shared.fetch())
                .compose(next -> awaitRelease(next, unmoved, startNanos));
    }

    private static List<String> awaitedMembers(GroupState state) {
        return state.assigned().keySet().stream()
                .filter(id -> state.updating()
                        && MemberId.parse(id).isPresent()
                        && !state.segmentsOf(id).isEmpty())
                .toList();
    }

    private Future<Void> apply(Plan plan, long generation) {
        GroupConfig config = new GroupConfig(plan.config.settings(), plan.config.id(), generation);
        return shared.update(state -> state.config().generation() < generation
                        ? records(state, plan, config)
                        : List.<GroupRecord>of())
                .mapEmpty();
    }

    private static List<GroupRecord> records(GroupState before, Plan plan, GroupConfig config) {
        List<GroupRecord> records = new ArrayList<>(plan.initial.resetRecords(config));
        GroupState started = before;
        for (GroupRecord change : records) {
            started = started.apply(change);
        }
        GroupState after = started;
        for (String stream : plan.copied) {
            after = after.withPositionOf(before, stream);
        }
        for (String stream : plan.kept) {
            after = Replay.add(after, Replay.markersOf(before, stream));
        }
        if (!after.equals(started)) {
            records.add(new Replace(after.withCheckpoint(Map.of())));
        }
        return records;
    }

    /** Completes a reset that the controller has stored, or else ends its pause. */
    Future<Void> resolveInterrupted() {
        return shared.fetch()
                .compose(state -> calls.get(group.scope(), group.name())
                        .compose(stored -> stored.generation() > state.config().generation()
                                ? complete(state, stored)
                                : resume(state.config())));
    }

    /** Completes a reset that the controller has stored, unless its initiator does so soon. */
    Future<Void> completeIfStored() {
        return calls.get(group.scope(), group.name())
                .compose(stored -> resources
                        .loop()
                        .delay(INITIATOR_DELAY)
                        .compose(elapsed -> shared.fetch())
                        .compose(state -> state.updating()
                                        && stored.generation() > state.config().generation()
                                ? complete(state, stored)
                                : Future.succeededFuture()));
    }

    private Future<Void> complete(GroupState state, GroupConfig stored) {
        Set<String> unmoved = streamsAtPosition(state, stored);
        return InitialSegments.of(resources, stored)
                .compose(
                        initial -> apply(new Plan(stored, initial, unmoved, unmoved), stored.generation()),
                        // A stream has been deleted since, which must not pause the others forever.
                        cause -> cause instanceof NotFoundException
                                ? resume(state.config())
                                : Future.failedFuture(cause));
    }

    private Future<Void> resume(GroupConfig expected) {
        return shared.update(state -> state.updating() && state.config().equals(expected)
                        ? List.of(new SetUpdating(false))
                        : List.<GroupRecord>of())
                .mapEmpty();
    }
}
