/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import io.headrace.client.internal.Errors;
import io.headrace.client.internal.Resources;
import io.headrace.client.internal.group.GroupControl;
import io.headrace.client.internal.group.GroupView;
import io.headrace.codecs.name.Names;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Supplier;

/**
 * A group of readers that share streams: each segment is read by one of them at a time. Readers of the published
 * Pravega client may be members of the same group. May be used by any thread.
 */
public final class ReaderGroup {

    /**
     * How many segments each reader has.
     *
     * @param segments number of segments, by reader
     * @param unassigned number of segments without a reader
     */
    public record Distribution(SortedMap<String, Integer> segments, int unassigned) {}

    /**
     * A checkpoint that is under way.
     *
     * @param waitingFor the readers that have not passed it
     */
    public record PendingCheckpoint(String name, SortedSet<String> waitingFor) {}

    private final Supplier<Resources> resources;
    private final Resources own;
    private final String scope;
    private final String name;
    private final GroupControl control;

    ReaderGroup(Supplier<Resources> resources, String scope, String name) {
        this.resources = resources;
        this.own = resources.get();
        this.scope = scope;
        this.name = name;
        this.control = new GroupControl(own, scope, name);
    }

    public String scope() {
        return scope;
    }

    public String name() {
        return name;
    }

    /** The settings of the group. Fails with {@link NotFoundException} if it does not exist. */
    public Single<ReaderGroupConfiguration> configuration() {
        return own.loop().single(control::settings);
    }

    /**
     * A reader that joins the group when somebody subscribes to its events.
     *
     * @param reader unique in the group; letters, digits, dots and hyphens
     * @throws IllegalArgumentException if the name is invalid
     */
    public <T> GroupReader<T> reader(String reader, Serializer<T> serializer) {
        if (!Names.isUserName(reader)) {
            throw new IllegalArgumentException(Errors.badName(reader, "reader"));
        }
        return new GroupReader<>(resources, scope, name, reader, serializer, ReaderOptions.defaults());
    }

    /** The readers that have joined and not left. */
    public Single<SortedSet<String>> readers() {
        return own.loop().single(() -> control.state().map(GroupView::readers));
    }

    public Single<Distribution> distribution() {
        return own.loop().single(() -> control.state().map(GroupView::distribution));
    }

    /** The segments of each reader, by their full names. */
    public Single<SortedMap<String, SortedSet<String>>> assignments() {
        return own.loop().single(() -> control.state().map(GroupView::assignments));
    }

    /** The checkpoints that are under way, the oldest first. */
    public Single<List<PendingCheckpoint>> pendingCheckpoints() {
        return own.loop().single(() -> control.state().map(GroupView::pendingCheckpoints));
    }

    /**
     * Declares a reader gone, so that others take over its segments, from its last checkpoint on. No effect if there is
     * no reader of that name.
     */
    public Completable readerOffline(String reader) {
        return own.loop().completable(() -> control.offline(reader, Optional.empty()));
    }

    /** Declares a reader gone, so that others take over after the event whose {@link Event#position} this is. */
    public Completable readerOffline(String reader, Position last) {
        return own.loop().completable(() -> control.offline(reader, Optional.of(last)));
    }

    /**
     * Takes a checkpoint, and emits it when all readers have passed it. Fails with {@link ConflictException} if one of
     * the last few checkpoints has the same name, or if as many are under way as the configuration allows.
     */
    public Single<Checkpoint> checkpoint(String checkpoint) {
        return own.loop()
                .completable(() -> control.beginCheckpoint(checkpoint))
                .andThen(control.awaitCheckpoint(checkpoint));
    }

    /**
     * The current positions of all readers, by {@code scope/stream}. Takes a checkpoint that subscribers do not notice.
     */
    public Single<SortedMap<String, StreamCut>> streamCuts() {
        return Single.defer(() -> {
            String silent = GroupView.silentName();
            return checkpoint(silent).map(Checkpoint::cuts);
        });
    }

    /**
     * Where the group is, by {@code scope/stream}: the positions that readers have reported last, and where nobody reads,
     * those where the next reader begins. Does not ask the readers. A stream that was read to its end is left out.
     */
    public Single<SortedMap<String, StreamCut>> lastKnownCuts() {
        return own.loop().single(() -> control.state().map(GroupView::lastRead));
    }

    /**
     * Where the group would go on if all its readers were gone now, by {@code scope/stream}: at the last checkpoint, or
     * where a reader has begun or left since. A reset to these cuts loses nothing, but may repeat events.
     */
    public Single<SortedMap<String, StreamCut>> confirmedCuts() {
        return own.loop().single(() -> control.state().map(GroupView::confirmed));
    }

    /**
     * What the group has not read of each of its streams, by {@code scope/stream}: from {@link #lastKnownCuts} to the
     * present end. Also tells if something is missing, in which case that is not an error.
     */
    public Single<SortedMap<String, StreamLag>> lag() {
        return own.loop().single(control::lag);
    }

    /**
     * The number of bytes left to read after the last checkpoint, or after the last reported positions if there was
     * none. This is the metric of the published client; {@link #lag} is up to date while the group reads.
     */
    public Single<Long> unreadBytes() {
        return own.loop().single(control::unreadBytes);
    }

    /** Restarts the group with other settings. All readers fail with {@link ClosedException} and have to join again. */
    public Completable reset(ReaderGroupConfiguration settings) {
        return own.loop().completable(() -> control.reset(state -> settings));
    }

    /** Restarts the group at a checkpoint. Streams that are not part of it begin where the settings say. */
    public Completable resetTo(Checkpoint checkpoint) {
        return own.loop().completable(() -> control.reset(state -> GroupView.startingAt(state, checkpoint.cuts())));
    }

    /** Restarts the group at the last completed checkpoint, or where the settings say if there was none. */
    public Completable resetToLastCheckpoint() {
        return own.loop()
                .completable(
                        () -> control.reset(state -> GroupView.startingAt(state, GroupView.lastCheckpoint(state))));
    }

    /**
     * Up to where the server may delete data as far as this group is concerned, by {@code scope/stream}: the cuts that were released
     * last, or where the group begins to read. Only for groups that hold back retention; without those streams that it does not hold
     * back.
     */
    public Single<SortedMap<String, StreamCut>> releasedCuts() {
        return own.loop().single(control::released);
    }

    /**
     * Allows the server to delete data before these cuts. For groups whose retention is {@link
     * ReaderGroupConfiguration.Retention#BY_USER}.
     */
    public Completable release(Collection<StreamCut> cuts) {
        List<StreamCut> all = List.copyOf(cuts);
        return own.loop().completable(() -> control.release(all));
    }

    /**
     * Moves the group past damaged ranges that an operator has skipped. This is needed only for readers of the Pravega client, which
     * cannot skip by themselves. It affects segments that no reader owns and whose next event is in such a range.
     *
     * @return the new offsets, by segment; fails with {@link ConflictException} if a reader acquires such a segment meanwhile
     */
    public Single<SortedMap<String, Long>> skipDamage() {
        return own.loop().single(control::skipDamage);
    }
}
