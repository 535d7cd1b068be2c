/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.epochs.EpochGraph;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import java.util.Collection;
import java.util.List;
import java.util.function.LongPredicate;
import org.jspecify.annotations.Nullable;

/**
 * Selects the truncation point for a stream: either a sample or the position that all subscribers have reached. A pure
 * function.
 *
 * <p>The <em>value</em> of a position is the amount retained by truncating there: the bytes after it, or its age.
 */
final class RetentionChoice {

    /**
     * The stream's tail, as the number of bytes from the start of the stream.
     *
     * @param atMillis the time at which the tail was sampled
     */
    record Tail(long atMillis, long size) {}

    /**
     * The lowest subscriber position, and the number of bytes from the start of the stream to that position or to the
     * head, whichever is later.
     */
    record Needed(StreamCut cut, long size) {}

    private final EpochGraph graph;
    private final RetentionPolicy policy;
    private final List<SampleRow> samples;
    private final Tail tail;

    private RetentionChoice(EpochGraph graph, RetentionPolicy policy, Collection<SampleRow> samples, Tail tail) {
        this.graph = graph;
        this.policy = policy;
        this.samples = List.copyOf(samples);
        this.tail = tail;
    }

    /**
     * Returns the cut to truncate at, or null if all data must be retained. The cut may precede the head, in which case
     * there is nothing to truncate.
     *
     * @param samples the samples, oldest first, with non-decreasing positions
     * @param tail the current tail of the stream
     * @param needed the lowest subscriber position, or null if there are no subscribers, in which case the policy's
     *     maximum does not apply
     */
    static @Nullable StreamCut cut(
            EpochGraph graph,
            RetentionPolicy policy,
            Collection<SampleRow> samples,
            Tail tail,
            @Nullable Needed needed) {
        RetentionChoice choice = new RetentionChoice(graph, policy, samples, tail);
        int least = choice.last(value -> value >= policy.min());
        if (needed == null) {
            return choice.cutOf(least);
        }
        return policy.type() == RetentionPolicy.Type.SIZE
                ? choice.bySize(least, needed)
                : choice.byTime(least, needed.cut());
    }

    /** @param least the index of the latest sample that retains the policy's minimum, or -1 if none does */
    private @Nullable StreamCut bySize(int least, Needed needed) {
        long kept = tail.size() - needed.size();
        if (kept < policy.min()) {
            return notAfter(least, needed.cut());
        } else if (kept < policy.max() || least < 0) {
            return needed.cut();
        }
        int most = most(least);
        return value(most) < kept ? cutOf(most) : needed.cut();
    }

    private @Nullable StreamCut byTime(int least, StreamCut needed) {
        if (least < 0) {
            return null;
        } else if (StreamCuts.compare(graph, samples.get(least).cut(), needed) != Order.EQUAL_OR_AFTER) {
            return notAfter(least, needed);
        }
        int overdue = last(value -> value >= policy.max());
        if (overdue < 0) {
            return needed;
        }
        StreamCut limit = samples.get(overdue).cut();
        // Pravega truncates at the next sample instead, which can delete events well below the maximum age.
        return StreamCuts.compare(graph, needed, limit) == Order.EQUAL_OR_AFTER ? needed : limit;
    }

    /** Returns the latest sample, up to index {@code latest}, that is at or before the cut for every routing key. */
    private @Nullable StreamCut notAfter(int latest, StreamCut cut) {
        if (latest >= 0 && liesNowhereAfter(latest, cut)) {
            return cutOf(latest);
        }
        int low = 0;
        int high = Math.max(0, latest);
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (liesNowhereAfter(middle, cut)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return cutOf(low - 1);
    }

    private boolean liesNowhereAfter(int sample, StreamCut cut) {
        return StreamCuts.compare(graph, cut, samples.get(sample).cut()) == Order.EQUAL_OR_AFTER;
    }

    /** Returns the index of the oldest sample within the policy's limits, falling back to {@code least}. */
    private int most(int least) {
        for (int i = 0; i < samples.size(); i++) {
            if (value(i) <= policy.max()) {
                return value(i) >= policy.min() ? i : least;
            }
        }
        return least;
    }

    /** Returns the index of the latest sample whose value matches the predicate, or -1 if none does. */
    private int last(LongPredicate isWanted) {
        int i = samples.size() - 1;
        while (i >= 0 && !isWanted.test(value(i))) {
            i--;
        }
        return i;
    }

    private long value(int sample) {
        SampleRow row = samples.get(sample);
        return policy.type() == RetentionPolicy.Type.SIZE ? tail.size() - row.size() : tail.atMillis() - row.atMillis();
    }

    private @Nullable StreamCut cutOf(int sample) {
        return sample < 0 ? null : samples.get(sample).cut();
    }
}
