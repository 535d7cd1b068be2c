/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.LineageRow;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.LongUnaryOperator;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Starts the histories by which clients recognize positions in lost data. A recovery forks each stream that it finds. It cannot
 * know the streams that were lost entirely, so all later streams in its scope or partition get a history of their own.
 * Internal streams have no lineage, because applications keep no positions in them.
 */
final class LineageRecorder {
    private static final Lineage ORIGINAL = new Lineage(0, List.of());

    private LineageRecorder() {}

    /** Starts the history of a new stream, if it may have the name and segment numbers of a lost one. */
    static void onCreated(StreamName name, StreamsContext c) {
        ScopeData scope = c.state().scope(name.scope());
        if (name.isUserStream() && (c.state().isRebuilt || (scope != null && scope.isRestored))) {
            c.put(new LineageRow(name, new Lineage(newHistory(c.turn().random()), List.of())));
        }
    }

    /** Stores the lineage of a mirror's source stream, if it has one. */
    static void copy(StreamData stream, @Nullable Lineage lineage, StreamsContext c) {
        if (lineage != null && !lineage.equals(stream.lineage)) {
            c.put(new LineageRow(stream.name(), lineage));
        }
    }

    /** @throws IllegalArgumentException if the lineage of a mirror's source stream cannot be stored */
    static void checkCopy(@Nullable Lineage lineage, StreamsContext c) {
        if (lineage != null && !c.isUpgraded()) {
            throw new IllegalArgumentException(
                    "it was restored or rebuilt, which requires version 0.5.0 on all nodes of the target; finish the upgrade");
        } else if (lineage != null && !lineage.isValid()) {
            throw new IllegalArgumentException(
                    "its lineage is invalid or too large; use the mirror command of this version");
        }
    }

    /**
     * Forks a mirrored stream if its copy may lack events. A recovery must not wait for an upgrade, so an older cluster does without.
     *
     * @param lengths those of the open segments, or null if the copy is complete
     */
    static void onReleased(StreamData stream, @Nullable StreamCut lengths, StreamsContext c) {
        if (lengths != null && stream.name().isUserStream() && c.isUpgraded()) {
            c.put(fork(
                    stream,
                    id -> lengths.offsets().getOrDefault(id, Lineage.Fork.COMPLETE),
                    c.turn().random()));
        }
        // The source's own recovery may have lost streams too.
        if (stream.lineage != null) {
            markRestored(stream.name().scope(), c);
        }
    }

    /** Records that a scope may have lost streams. */
    static void markRestored(String name, StreamsContext c) {
        ScopeData scope = c.state().scope(name);
        if (scope != null && !scope.isRestored && c.isUpgraded()) {
            c.put(new Row.RestoredScopeRow(name));
        }
    }

    /** @param ends returns the {@linkplain Lineage.Fork#end end} of a segment, given its ID */
    static LineageRow fork(StreamData stream, LongUnaryOperator ends, RandomGenerator random) {
        Map<Long, Long> end = new TreeMap<>();
        currentSegments(stream).forEach(id -> end.put(id, ends.applyAsLong(id)));
        Lineage previous = stream.lineage == null ? ORIGINAL : stream.lineage;
        return new LineageRow(stream.name(), previous.fork(StreamCut.of(end), newHistory(random)));
    }

    /** Returns the IDs of the segments that may still grow. During scaling, they belong to two epochs. */
    static List<Long> currentSegments(StreamData stream) {
        return Stream.concat(stream.current().segments().stream(), stream.graph.last().segments().stream())
                .map(SegmentRange::id)
                .distinct()
                .toList();
    }

    private static long newHistory(RandomGenerator random) {
        return random.nextLong(1, Long.MAX_VALUE);
    }
}
