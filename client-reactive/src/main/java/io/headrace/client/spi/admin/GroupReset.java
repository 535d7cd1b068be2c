/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.spi.admin;

import io.headrace.client.ConflictException;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Bounds;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.admin.ReaderGroupDescription;
import io.headrace.client.admin.StreamLag;
import io.headrace.client.admin.StreamLag.Deleted;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * A plan to reset a reader group to another position, which can be previewed before it is executed. Deleted streams are
 * removed from the group.
 */
public final class GroupReset {
    /** Where a reset moves the group. Both methods may throw {@link IllegalArgumentException}, which fails the plan. */
    public interface Target {
        /** Returns the only stream to move, as {@code scope/stream}, or empty if the target applies to all streams. */
        Optional<String> onlyStream();

        /** Returns the new position of a stream, or empty to keep its current position. */
        Optional<ReadFrom> position(StreamName stream);
    }

    /**
     * The effect of the reset on one stream.
     *
     * @param unreadBytes the unread bytes before the reset
     * @param cut the new start position, or empty if the stream was deleted
     * @param unreadBytesAfter the unread bytes after the reset
     * @param isMoved false if the stream keeps the position that it has when the reset is executed
     */
    public record Change(
            String stream, long unreadBytes, Optional<StreamCut> cut, long unreadBytesAfter, boolean isMoved) {}

    private final ReaderGroup group;
    private final ReaderGroupConfiguration settings;
    private final List<Change> changes;

    private GroupReset(ReaderGroup group, ReaderGroupConfiguration settings, List<Change> changes) {
        this.group = group;
        this.settings = settings;
        this.changes = changes;
    }

    /** The current state of a group. */
    private record GroupSnapshot(
            HeadraceClient client,
            ReaderGroupConfiguration settings,
            SortedMap<String, StreamLag> lags,
            SortedMap<String, StreamCut> confirmed) {

        Single<Change> change(String stream, boolean isSelected, Target target) {
            StreamLag lag = lags.getOrDefault(stream, new StreamLag(List.of(), Deleted.STREAM, Optional.empty()));
            if (lag.deleted() == Deleted.STREAM) {
                return Single.just(new Change(stream, lag.bytes(), Optional.empty(), 0, true));
            }
            Optional<ReadFrom> position = isSelected ? target.position(StreamName.of(stream)) : Optional.empty();
            boolean isMoved = position.isPresent() || lag.deleted() == Deleted.FORMER_STREAM;
            return position.map(from -> cut(stream, from))
                    .orElseGet(() -> currentCut(stream, lag))
                    .flatMap(cut -> unread(cut, settings.streams().getOrDefault(stream, Bounds.NONE))
                            .map(after -> new Change(stream, lag.bytes(), Optional.of(cut), after, isMoved)));
        }

        /** Returns the start position for a stream that the reset does not move. */
        private Single<StreamCut> currentCut(String stream, StreamLag lag) {
            if (lag.deleted() == Deleted.FORMER_STREAM) {
                return cut(stream, ReadFrom.earliest());
            }
            StreamCut confirmedCut = confirmed.get(stream);
            return confirmedCut == null
                    ? cut(stream, ReadFrom.latest())
                    : Single.just(confirmedCut); // null: sealed and fully read
        }

        private Single<StreamCut> cut(String stream, ReadFrom position) {
            StreamName streamName = StreamName.of(stream);
            return client.reader(streamName, Serializers.bytes()).from(position).start();
        }

        private Single<Long> unread(StreamCut cut, Bounds bounds) {
            EventReader<byte[]> reader =
                    client.reader(cut.stream(), Serializers.bytes()).from(ReadFrom.cut(cut));
            return bounds.to()
                    .map(reader::until)
                    .orElse(reader)
                    .ranges()
                    .map(SegmentRange::length)
                    .reduce(0L, Long::sum);
        }
    }

    /**
     * Plans a reset.
     *
     * @return the plan, or a failure with {@link IllegalArgumentException} if the position is not valid for the group's
     *     streams
     */
    public static Single<GroupReset> plan(HeadraceClient client, String scope, String name, Target target) {
        ReaderGroup group = client.readerGroups(scope).group(name);
        return Single.defer(() -> {
            Optional<String> targetStream = target.onlyStream();
            return Single.zip(
                            group.configuration(),
                            group.lag(),
                            group.describe().map(ReaderGroupDescription::confirmedCuts),
                            (settings, lags, cuts) -> new GroupSnapshot(client, settings, lags, cuts))
                    .flatMap(snapshot -> plan(group, snapshot, targetStream, target));
        });
    }

    private static Single<GroupReset> plan(
            ReaderGroup group, GroupSnapshot snapshot, Optional<String> targetStream, Target target) {
        if (targetStream.isPresent() && !snapshot.settings.streams().containsKey(targetStream.get())) {
            return Single.error(new IllegalArgumentException(
                    "reader group does not read stream " + targetStream.get() + "; its streams are "
                            + String.join(", ", snapshot.settings.streams().keySet())));
        }
        return Flowable.fromIterable(snapshot.lags.keySet())
                .concatMapSingle(stream ->
                        snapshot.change(stream, targetStream.map(stream::equals).orElse(true), target))
                .toList()
                .map(changes -> new GroupReset(group, snapshot.settings, changes));
    }

    /**
     * Returns all streams that the plan reports or changes, as {@code scope/stream}. The controller and the group state
     * may list different streams.
     */
    public Set<String> streams() {
        Set<String> all = new TreeSet<>(settings.streams().keySet());
        changes.forEach(change -> all.add(change.stream()));
        return all;
    }

    /** Returns the change for each of the group's streams. */
    public List<Change> changes() {
        return List.copyOf(changes);
    }

    /**
     * Executes the reset. See {@link ReaderGroup#reset}. Fails with {@link ConflictException} if all streams
     * were deleted.
     */
    public Completable execute() {
        if (changes.stream().allMatch(change -> change.cut().isEmpty())) {
            return Completable.error(new ConflictException(
                    "cannot reset the reader group because all its streams were deleted; delete the"
                            + " group instead"));
        }
        ReaderGroupConfiguration next = settings;
        Map<StreamName, StreamCut> cuts = new TreeMap<>(Comparator.comparing(StreamName::toString));
        for (Change change : changes) {
            if (change.cut().isPresent()) {
                cuts.put(change.cut().get().stream(), change.cut().get());
            } else {
                next = next.without(StreamName.of(change.stream()));
            }
        }
        Set<StreamName> unmoved = changes.stream()
                .filter(change -> !change.isMoved())
                .map(change -> StreamName.of(change.stream()))
                .collect(Collectors.toSet());
        return group.reset(next.from(cuts), unmoved);
    }
}
