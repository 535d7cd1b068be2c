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
final class RetentionCutSelector {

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
    record SubscriberBound(StreamCut cut, long size) {}

    private final EpochGraph graph;
    private final RetentionPolicy policy;
    private final List<SampleRow> samples;
    private final Tail tail;

    private RetentionCutSelector(EpochGraph graph, RetentionPolicy policy, Collection<SampleRow> samples, Tail tail) {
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
     * @param subscriberBound the lowest subscriber position, or null if there are no subscribers, in which case the policy's
     *     maximum does not apply
     */
    static @Nullable StreamCut cut(
            EpochGraph graph,
            RetentionPolicy policy,
            Collection<SampleRow> samples,
            Tail tail,
            @Nullable SubscriberBound subscriberBound) {
        RetentionCutSelector selector = new RetentionCutSelector(graph, policy, samples, tail);
        int minSample = selector.lastMatching(value -> value >= policy.min());
        if (subscriberBound == null) {
            return selector.cutOf(minSample);
        }
        return policy.type() == RetentionPolicy.Type.SIZE
                ? selector.bySize(minSample, subscriberBound)
                : selector.byTime(minSample, subscriberBound.cut());
    }

    /** @param minSample the index of the latest sample that retains the policy's minimum, or -1 if none does */
    private @Nullable StreamCut bySize(int minSample, SubscriberBound subscriberBound) {
        long retained = tail.size() - subscriberBound.size();
        if (retained < policy.min()) {
            return latestAtOrBefore(minSample, subscriberBound.cut());
        } else if (retained < policy.max() || minSample < 0) {
            return subscriberBound.cut();
        }
        int maxSample = oldestWithinLimits(minSample);
        return value(maxSample) < retained ? cutOf(maxSample) : subscriberBound.cut();
    }

    private @Nullable StreamCut byTime(int minSample, StreamCut subscriberBound) {
        if (minSample < 0) {
            return null;
        } else if (StreamCuts.compare(graph, samples.get(minSample).cut(), subscriberBound) != Order.EQUAL_OR_AFTER) {
            return latestAtOrBefore(minSample, subscriberBound);
        }
        int overdue = lastMatching(value -> value >= policy.max());
        if (overdue < 0) {
            return subscriberBound;
        }
        StreamCut limit = samples.get(overdue).cut();
        // Pravega truncates at the next sample instead, which can delete events well below the maximum age.
        return StreamCuts.compare(graph, subscriberBound, limit) == Order.EQUAL_OR_AFTER ? subscriberBound : limit;
    }

    /** Returns the latest sample, up to index {@code latest}, that is at or before the cut for every routing key. */
    private @Nullable StreamCut latestAtOrBefore(int latest, StreamCut cut) {
        if (latest >= 0 && isAtOrBefore(latest, cut)) {
            return cutOf(latest);
        }
        int low = 0;
        int high = Math.max(0, latest);
        while (low < high) {
            int middle = (low + high) >>> 1;
            if (isAtOrBefore(middle, cut)) {
                low = middle + 1;
            } else {
                high = middle;
            }
        }
        return cutOf(low - 1);
    }

    private boolean isAtOrBefore(int sample, StreamCut cut) {
        return StreamCuts.compare(graph, cut, samples.get(sample).cut()) == Order.EQUAL_OR_AFTER;
    }

    /** Returns the index of the oldest sample within the policy's limits, falling back to {@code minSample}. */
    private int oldestWithinLimits(int minSample) {
        for (int i = 0; i < samples.size(); i++) {
            if (value(i) <= policy.max()) {
                return value(i) >= policy.min() ? i : minSample;
            }
        }
        return minSample;
    }

    /** Returns the index of the latest sample whose value matches the predicate, or -1 if none does. */
    private int lastMatching(LongPredicate predicate) {
        int i = samples.size() - 1;
        while (i >= 0 && !predicate.test(value(i))) {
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
