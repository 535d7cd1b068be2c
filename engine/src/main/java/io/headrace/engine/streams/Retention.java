/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.streams.RetentionChoice.Needed;
import io.headrace.engine.streams.RetentionChoice.Tail;
import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.epochs.LowerBound;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;

/**
 * Truncates streams by their retention policies. Once a period it looks at each stream that has one: asks its segments
 * for their lengths, keeps that as a sample, and truncates at an older sample or at what all subscribers are done with.
 * If a stream is busy then, its truncation waits for a turn. Only the truncation is durable work: a sample that is lost
 * with its owner is taken again in the next period.
 */
final class Retention implements Workflow {
    /** Most streams that one turn begins to sample. */
    private static final int STREAMS_PER_TURN = 16;

    /** Most streams that wait for the lengths of their segments at a time. */
    private static final int MAX_RUNNING = 32;

    /** Most samples of one stream. Beyond that they are thinned out, so more of the stream is kept. */
    static final int MAX_SAMPLES = 500;

    /** The same when the quota allows nothing new: samples grow without any action of clients. */
    static final int FEW_SAMPLES = 50;

    /** Most segments in all samples of one stream. Beyond that they are thinned out, too. */
    private static final int MAX_ENTRIES = 100_000;

    private final DueStreams dueStreams;

    /** Streams that are due for truncation but busy, with their ends as last sampled. */
    private final Map<StreamName, Tail> waiting = new HashMap<>();

    private int running;

    Retention(StreamsOptions options) {
        dueStreams = new DueStreams(options.retentionMillis());
    }

    void tick(Context c) {
        for (int i = 0; i < STREAMS_PER_TURN && running < MAX_RUNNING; i++) {
            StreamName due = dueStreams.next(c.state().retained, c.now());
            if (due == null) {
                return;
            }
            Subject subject = new Subject.OfSample(due);
            StreamData stream = c.state().stream(due);
            if (stream != null && hasRetention(stream) && !c.isRunning(subject)) {
                running++;
                c.start(subject);
            }
        }
    }

    /** The policy also holds for a sealed stream, until nothing is left of it that is to be deleted. */
    private static boolean hasRetention(StreamData stream) {
        return stream.isOwn() && (stream.isOpen() || stream.isSealed());
    }

    @Override
    public List<Call> calls(Subject subject, Context c) {
        StreamData stream = c.state().stream(((Subject.OfSample) subject).stream());
        return stream != null && hasRetention(stream) ? Calls.lengths(stream.name(), ids(stream)) : List.of();
    }

    private static List<Long> ids(StreamData stream) {
        return stream.current().segments().stream().map(SegmentRange::id).toList();
    }

    @Override
    public void completed(Subject subject, Answers answers, Context c) {
        running--;
        StreamData stream = c.state().stream(((Subject.OfSample) subject).stream());
        if (stream == null || stream.configuration.retention() == null) {
            return;
        }
        SortedMap<Long, Long> lengths = Calls.lengths(stream.name(), ids(stream), answers);
        if (lengths.size() == stream.current().segments().size()) {
            forget(stream, c);
            StreamCut end = new StreamCut(lengths);
            waiting.put(stream.name(), sample(stream, end, c));
            proceed(stream.name(), c);
        }
    }

    /**
     * Begins the truncation that waited for a stream, if that has no other work. Drops it if the stream is being sealed.
     */
    void proceed(StreamName name, Context c) {
        StreamData stream = c.state().stream(name);
        if (stream != null && stream.work != null) {
            return;
        }
        Tail tail = waiting.remove(name);
        if (tail == null || stream == null || !hasRetention(stream)) {
            return;
        }
        RetentionPolicy policy = stream.configuration.retention();
        if (policy != null) {
            truncate(stream, policy, tail, c);
        }
    }

    /** Forgets the samples that the head has reached: nothing can be truncated there any more. */
    private static void forget(StreamData stream, Context c) {
        StreamCut head = stream.head();
        while (!stream.samples.isEmpty()) {
            SampleRow oldest = stream.samples.firstEntry().getValue();
            if (StreamCuts.compare(stream.graph, head, oldest.cut()) != Order.EQUAL_OR_AFTER) {
                return;
            }
            forget(oldest, c);
        }
    }

    private static void forget(SampleRow sample, Context c) {
        c.remove(new SampleRow(sample.name(), sample.atMillis(), StreamCut.UNBOUNDED, 0));
    }

    /** Stores the current end of the stream as a sample, unless it has not moved since the last one. */
    private static Tail sample(StreamData stream, StreamCut end, Context c) {
        var last = stream.samples.lastEntry();
        // Samples are ordered by time as they are by position, also when the clock was set back.
        long at = last == null ? c.now() : Math.max(c.now(), last.getKey() + 1);
        StreamCut known = last == null ? stream.head() : last.getValue().cut();
        long size = sizeBefore(stream, end);
        if (!end.equals(known)) {
            c.put(new SampleRow(stream.name(), at, end, size));
            thinOut(stream, c);
        }
        return new Tail(at, size);
    }

    private static void thinOut(StreamData stream, Context c) {
        int most = c.quota().allowsNew() ? MAX_SAMPLES : FEW_SAMPLES;
        int entries = 0;
        for (SampleRow sample : stream.samples.values()) {
            entries += sample.cut().offsets().size();
        }
        while (stream.samples.size() > most || (entries > MAX_ENTRIES && stream.samples.size() > 2)) {
            SampleRow dispensable = dispensable(stream.samples.values());
            entries -= dispensable.cut().offsets().size();
            forget(dispensable, c);
        }
    }

    /** The sample whose neighbours are nearest to each other in time; there are at least three. */
    private static SampleRow dispensable(Collection<SampleRow> samples) {
        List<SampleRow> all = List.copyOf(samples);
        int best = 1;
        for (int i = 2; i < all.size() - 1; i++) {
            if (gap(all, i) < gap(all, best)) {
                best = i;
            }
        }
        return all.get(best);
    }

    /** Time between the two neighbours of a sample. */
    private static long gap(List<SampleRow> samples, int index) {
        return samples.get(index + 1).atMillis() - samples.get(index - 1).atMillis();
    }

    private static void truncate(StreamData stream, RetentionPolicy policy, Tail tail, Context c) {
        StreamCut needed = LowerBound.of(stream.graph, Subscriptions.positions(stream, c.state()));
        StreamCut cut = RetentionChoice.cut(
                stream.graph,
                policy,
                stream.samples.values(),
                tail,
                // What is deleted already does not count against the maximum.
                needed == null
                        ? null
                        : new Needed(needed, Math.max(sizeBefore(stream, needed), stream.sizeBeforeHead())));
        if (cut != null && !cut.equals(stream.head())) {
            StreamTruncation.begin(stream, cut, c);
        }
    }

    /** Bytes before a cut, from the beginning of the stream. */
    private static long sizeBefore(StreamData stream, StreamCut cut) {
        StreamCut head = stream.head();
        if (StreamCuts.compare(stream.graph, cut, head) == Order.EQUAL_OR_AFTER) {
            return stream.sizeBeforeHead() + StreamCuts.size(stream.graph, stream.sealedSizes, head, cut);
        }
        return StreamCuts.size(stream.graph, stream.sealedSizes, StreamCuts.beginning(stream.graph), cut);
    }
}
