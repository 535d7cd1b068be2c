/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror;

import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableName;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.function.Supplier;

/**
 * One sync pass, which brings the target up to date with the source as of the start of the pass. Stream data is copied
 * continuously. Metadata is captured from the source before the data it refers to, and applied to the target after that
 * data:
 *
 * <ol>
 *   <li>Capture each stream's head, mark and configuration.
 *   <li>Capture the bounds of the internal streams, which hold reader group state and watermarks.
 *   <li>List streams and tables, and start mirroring new ones.
 *   <li>Wait for the target to catch up with the source's current data, then apply the captured state in reverse order.
 *   <li>Delete streams and tables that were missing from the source in both this pass and the previous one.
 * </ol>
 *
 * <p>As a result, no position on the target points beyond its data or into truncated data. Confined to the event loop.
 */
final class Round {
    private record Note(Map<Long, Long> head, Optional<Long> mark, StreamConfiguration settings) {}

    /** Metadata already applied to the target, used to skip redundant updates. */
    static final class Repeated {
        private final Map<StreamName, Note> notes = new HashMap<>();
        private final Map<StreamName, GroupConfig> groups = new HashMap<>();
    }

    private final Following following;
    private final Source source;
    private final Target target;
    private final Repeated repeated;
    private final Map<StreamName, Note> notes = new HashMap<>();
    private final Map<StreamName, Seen> reach = new HashMap<>();
    private final Map<StreamName, GroupConfig> groups = new HashMap<>();
    private final Set<StreamName> copied = new HashSet<>();
    private final Set<Object> surplus = new HashSet<>();
    private final Set<String> changedTables = new TreeSet<>();

    Round(Following following, Repeated repeated) {
        this.following = following;
        this.source = following.source;
        this.target = following.target;
        this.repeated = repeated;
    }

    /** Runs the pass and returns the names of the tables that changed. */
    Future<Set<String>> run(List<String> scopes) {
        return InParts.each(following.streams(), this::note)
                .compose(noted -> InParts.each(following.internals.values(), this::noteReach))
                .compose(noted -> InParts.each(scopes, scope -> following.list(scope, surplus)))
                .compose(listed -> Future.all(following.followers.values().stream()
                        .map(Follower::hasAllOfNow)
                        .toList()))
                .compose(all -> InParts.each(reach.keySet(), this::copy))
                .compose(all -> InParts.each(groups.keySet(), this::keepGroup))
                .compose(kept -> InParts.each(notes.keySet(), this::repeat))
                .compose(done -> InParts.each(following.tables.values(), this::compare))
                .compose(done -> InParts.each(surplus, this::delete))
                .compose(done -> target.complete())
                .map(done -> {
                    following.surplus.clear();
                    following.surplus.addAll(surplus);
                    return changedTables;
                });
    }

    /** Passes the result to a consumer, unless the requested resource has been deleted. */
    private static <T> Future<Void> ifThere(Future<T> answer, Consumer<T> then) {
        return answer.<Void>map(found -> {
                    then.accept(found);
                    return null;
                })
                .recover(cause ->
                        cause instanceof NotFoundException ? Future.succeededFuture() : Future.failedFuture(cause));
    }

    /**
     * Captures a stream's metadata. The mark is read after the head because writers advance the mark before truncating.
     */
    private Future<Void> note(StreamMirror mirror) {
        StreamName stream = mirror.stream();
        return ifThere(
                source.head(stream).compose(head -> source.configuration(stream)
                        .compose(settings -> mirror.mark().map(mark -> new Note(head, mark, settings)))),
                note -> notes.put(stream, note));
    }

    private Future<Void> noteReach(StreamMirror mirror) {
        StreamName stream = mirror.stream();
        Future<Void> seen = ifThere(mirror.look(), found -> reach.put(stream, found));
        return Names.isReaderGroupStream(stream.name())
                ? seen.compose(noted -> ifThere(
                        source.group(stream.scope(), Names.groupOf(stream.name())), group -> groups.put(stream, group)))
                : seen;
    }

    private Future<Void> copy(StreamName stream) {
        StreamMirror mirror = following.internals.get(stream);
        Seen seen = reach.get(stream);
        return mirror == null || seen == null
                ? Future.succeededFuture()
                : ifThere(mirror.catchUp(seen), done -> copied.add(stream));
    }

    /**
     * Copies a group's configuration, but only if its state stream was copied. The group may have been deleted before
     * that.
     */
    private Future<Void> keepGroup(StreamName stream) {
        GroupConfig group = groups.get(stream);
        return group == null || !copied.contains(stream) || group.equals(repeated.groups.get(stream))
                ? Future.succeededFuture()
                : target.group(stream.scope(), Names.groupOf(stream.name()), group)
                        .onSuccess(done -> repeated.groups.put(stream, group));
    }

    private Future<Void> repeat(StreamName stream) {
        Note note = notes.get(stream);
        Note last = repeated.notes.get(stream);
        if (note == null || note.equals(last)) {
            return Future.succeededFuture();
        }
        boolean isConfigured = last != null && last.settings().equals(note.settings());
        boolean isWhole = note.head().entrySet().stream()
                .allMatch(place -> SegmentName.epochOf(place.getKey()) == 0 && place.getValue() == 0);
        return ifThere(
                unless(isConfigured, () -> target.configure(stream, note.settings()))
                        .compose(done -> unless(
                                note.mark().isEmpty(),
                                () -> mark(stream, note.mark().get())))
                        .compose(done -> unless(isWhole, () -> target.truncate(stream, note.head()))),
                done -> repeated.notes.put(stream, note));
    }

    private static Future<Void> unless(boolean isDone, Supplier<Future<Void>> call) {
        return isDone ? Future.succeededFuture() : call.get();
    }

    private Future<Void> mark(StreamName stream, long mark) {
        return target.contents()
                .currentSegments(stream)
                .compose(segments -> unless(
                        segments.size() != 1,
                        () -> target.mark(stream, segments.get(0).id(), mark)));
    }

    private Future<Void> compare(TableMirror table) {
        return table.pass().map(differed -> {
            if (differed) {
                changedTables.add(table.table().toString());
            }
            return null;
        });
    }

    private Future<Void> delete(Object item) {
        if (!following.surplus.contains(item) || following.foreign.contains(item)) {
            return Future.succeededFuture();
        }
        Future<Void> deleted = item instanceof StreamName stream ? delete(stream) : delete((TableName) item);
        return deleted.recover(cause -> {
            if (cause instanceof ConflictException) {
                following.foreign.add(item);
                return Future.succeededFuture();
            }
            return Future.failedFuture(cause);
        });
    }

    private Future<Void> delete(TableName table) {
        following.tables.remove(table);
        return target.deleteTable(table);
    }

    private Future<Void> delete(StreamName stream) {
        following.remove(stream);
        repeated.notes.remove(stream);
        repeated.groups.remove(stream);
        return target.delete(stream);
    }
}
