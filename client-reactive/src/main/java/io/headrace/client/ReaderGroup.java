/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.group.GroupView;
import io.headrace.client.internal.group.ReaderGroupAdmin;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.function.Supplier;

/**
 * A group of readers that consume streams together. Each segment is assigned to one reader at a time. Readers that use
 * the Pravega client can join the same group. Thread-safe.
 */
public final class ReaderGroup {

    private final Supplier<LoopResources> resources;
    private final LoopResources loopResources;
    private final String scope;
    private final String name;
    private final ReaderGroupAdmin control;

    ReaderGroup(Supplier<LoopResources> resources, String scope, String name) {
        this.resources = resources;
        this.loopResources = resources.get();
        this.scope = scope;
        this.name = name;
        this.control = new ReaderGroupAdmin(loopResources, scope, name);
    }

    /** Returns the scope that contains the group. */
    public String scope() {
        return scope;
    }

    /** Returns the group name, without the scope. */
    public String name() {
        return name;
    }

    /** Emits the group's configuration. Fails with {@link NotFoundException} if the group does not exist. */
    public Single<ReaderGroupConfiguration> configuration() {
        return loopResources.loop().single(control::settings);
    }

    /**
     * Creates a reader that joins the group on subscription.
     *
     * @param reader the reader name, unique within the group; may contain letters, digits, dots, hyphens and inner underscores
     * @throws IllegalArgumentException if the name is invalid
     */
    public <T> GroupReader<T> reader(String reader, Serializer<T> serializer) {
        if (!Names.isUserName(reader)) {
            throw new IllegalArgumentException(ClientErrors.invalidNameMessage(reader, "reader"));
        }
        return new GroupReader<>(
                resources,
                new StreamName(scope, name),
                reader,
                serializer,
                ReaderOptions.defaults(),
                ConsumerOptions.defaults(),
                segments -> {},
                stream -> Completable.complete());
    }

    /** Emits the names of the current members. */
    public Single<SortedSet<String>> readers() {
        return describe().map(group -> new TreeSet<>(group.assignments().keySet()));
    }

    /** Emits the group's members, positions and checkpoints. Fails with {@link NotFoundException} if it does not exist. */
    public Single<ReaderGroupDescription> describe() {
        return loopResources.loop().single(control::describe);
    }

    /**
     * Emits the group's current description, and another after each change, without polling. Changes in quick succession or
     * without demand are merged. Fails with {@link NotFoundException} once the group has been deleted.
     */
    public Flowable<ReaderGroupDescription> changes() {
        return control.changes();
    }

    /**
     * Removes the members whose sessions have expired, and emits their names. Members do this for each other, so it is
     * needed only for a group in which no member with a session remains. A member that has missed heartbeats is first
     * watched for half its session timeout.
     */
    public Single<SortedSet<String>> removeExpiredReaders() {
        return loopResources.loop().single(control::removeExpired);
    }

    /**
     * Declares a reader offline. Other readers take over its segments, resuming from its last commit or
     * checkpoint. Has no effect if the reader is not a member. This is the only way to remove a crashed reader of the Pravega
     * client.
     */
    public Completable readerOffline(String reader) {
        return loopResources.loop().completable(() -> control.markOffline(reader, Optional.empty()));
    }

    /**
     * Declares a reader offline. Other readers take over its segments, resuming from the given position.
     *
     * @param last the {@link Event#position} of the last event that the reader processed; all events before it in read
     *     order count as processed, including those of other keys
     */
    public Completable readerOffline(String reader, Position last) {
        return loopResources.loop().completable(() -> control.markOffline(reader, Optional.of(last)));
    }

    /**
     * Starts a checkpoint with the given name and emits it once all readers have passed it. Readers that acknowledge
     * events pass it at their first unacknowledged event. Fails with
     * {@link ConflictException} if a recent checkpoint has the same name or the
     * {@link ReaderGroupConfiguration#maxCheckpoints} limit is reached.
     */
    public Single<Checkpoint> checkpoint(String checkpoint) {
        return loopResources
                .loop()
                .completable(() -> control.beginCheckpoint(checkpoint))
                .andThen(control.awaitCheckpoint(checkpoint));
    }

    /**
     * Emits the current positions of all readers, keyed by {@code scope/stream}. This takes a checkpoint that is not
     * visible to subscribers.
     */
    public Single<SortedMap<String, StreamCut>> streamCuts() {
        return Single.defer(() -> {
            String silent = GroupView.silentName();
            return checkpoint(silent).map(Checkpoint::cuts);
        });
    }

    /**
     * Emits the lag between the last reported positions and the tail of each stream, keyed by {@code scope/stream}. Deleted
     * data is reported in {@link StreamLag#deleted} instead of causing an error.
     */
    public Single<SortedMap<String, StreamLag>> lag() {
        return loopResources.loop().single(control::lag);
    }

    /**
     * Emits the number of unread bytes after the last checkpoint, or after the last reported positions if no checkpoint
     * exists. This matches the Pravega client's metric; use {@link #lag} for a value that stays current between
     * checkpoints.
     */
    public Single<Long> unreadBytes() {
        return loopResources.loop().single(control::unreadBytes);
    }

    /**
     * Resets the group with a new configuration, which moves each stream to its start cut. Members get five seconds to
     * finish their calls, and rejoin afterwards. Pravega readers and {@link GroupReader#eventsAndCheckpoints} fail
     * instead. Fails with {@link ConflictException} if ten consecutive attempts conflict with other resets.
     */
    public Completable reset(ReaderGroupConfiguration settings) {
        return reset(settings, Set.of());
    }

    /**
     * Like {@link #reset(ReaderGroupConfiguration)}, but keeps the position in some streams. Fails with
     * {@link ConflictException} if a member does not finish its calls for these streams within 20 seconds.
     *
     * @param unmoved the streams whose start cuts are ignored if the group already reads them
     */
    public Completable reset(ReaderGroupConfiguration settings, Set<StreamName> unmoved) {
        Set<StreamName> copy = Set.copyOf(unmoved);
        return loopResources.loop().completable(() -> control.reset(state -> settings, copy::contains));
    }

    /**
     * Changes the group's streams or settings, and keeps the position in each stream that it already reads. Members
     * rejoin, as after {@link #reset(ReaderGroupConfiguration, Set)}. Fails with {@link ConflictException} if this would change
     * an end cut that the group has not reached.
     */
    public Completable reconfigure(ReaderGroupConfiguration settings) {
        return loopResources.loop().completable(() -> control.reset(state -> settings, stream -> true));
    }

    /**
     * Resets the group to a checkpoint. Streams not included in the checkpoint restart at their configured start
     * position. Members rejoin, as after {@link #reset(ReaderGroupConfiguration)}.
     */
    public Completable resetTo(Checkpoint checkpoint) {
        return loopResources
                .loop()
                .completable(() -> control.reset(state -> GroupView.startingAt(state, checkpoint.cuts())));
    }

    /**
     * Resets the group to the last completed checkpoint, or to the configured start positions if no checkpoint exists.
     * Members rejoin, as after {@link #reset(ReaderGroupConfiguration)}.
     */
    public Completable resetToLastCheckpoint() {
        return loopResources
                .loop()
                .completable(
                        () -> control.reset(state -> GroupView.startingAt(state, GroupView.lastCheckpoint(state))));
    }

    /**
     * Emits the cuts up to which this group allows truncation, keyed by {@code scope/stream}. These are the most
     * recently released cuts or, initially, the group's start positions. Applies only to groups that retain data;
     * streams that the group does not retain are omitted.
     */
    public Single<SortedMap<String, StreamCut>> releasedCuts() {
        return loopResources.loop().single(control::releasedCuts);
    }

    /**
     * Allows the server to delete data before the given cuts. Applies to groups with retention mode
     * {@link ReaderGroupConfiguration.Retention#BY_USER}.
     */
    public Completable release(Collection<StreamCut> cuts) {
        List<StreamCut> all = List.copyOf(cuts);
        return loopResources.loop().completable(() -> control.release(all));
    }

    /**
     * Moves the group past damaged ranges that an operator has skipped. This is needed only for Pravega client readers,
     * which cannot skip automatically. It affects unassigned segments whose next event is in such a range. Fails with
     * {@link ConflictException} if a reader concurrently acquires one of these segments.
     *
     * @return the new offsets, keyed by segment name
     */
    public Single<SortedMap<String, Long>> skipDamage() {
        return loopResources.loop().single(control::skipDamage);
    }
}
