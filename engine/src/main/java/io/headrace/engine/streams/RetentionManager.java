/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.streams.RetentionCutSelector.SubscriberBound;
import io.headrace.engine.streams.RetentionCutSelector.Tail;
import io.headrace.engine.streams.Row.SampleRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.RetentionPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsOptions;
import io.headrace.engine.streams.epochs.LowerBound;
import io.headrace.engine.streams.epochs.StreamCuts;
import io.headrace.engine.streams.epochs.StreamCuts.Order;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.stream.LongStream;

/**
 * Enforces retention policies. Once per period, fetches the segment lengths of each stream with a policy, stores them
 * as a sample, and truncates at an older sample or at the position that all subscribers have reached. Truncation is
 * postponed while the stream is busy. Only truncation is durable work.
 *
 * <p>A stream without a write for a whole period is next checked when a sample expires. Its segments report new writes.
 */
final class RetentionManager implements Workflow {

    private final long periodMillis;

    /** Busy streams that are due for truncation, with their last sampled tails. */
    private final Map<StreamName, Tail> waiting = new HashMap<>();

    RetentionManager(StreamsOptions options) {
        periodMillis = options.retentionMillis();
    }

    /** Samples a stream that is due, and then completes its check. */
    void check(StreamName name, StreamsContext c) {
        c.start(new Subject.OfSample(name));
    }

    /** Resumes the periodic checks of a stream after a change that may affect its retention. */
    static void onChanged(StreamName name, StreamsContext c) {
        StreamData stream = c.state().stream(name);
        if (stream != null && hasRetention(stream)) {
            c.checks().requestSoon(stream, c);
        }
    }

    static void onWriteReport(
            InternalCommand.ReportWrite report, ReplyTo<? super StreamReply> replyTo, StreamsContext c) {
        onChanged(report.stream(), c);
        // The reply exposes no stream state, so skip the log confirmation, which would cost a frame.
        c.turn().reply(replyTo, StreamReply.Accepted.INSTANCE);
    }

    /** Returns whether retention may run on the stream. The policy also applies to sealed streams. */
    private static boolean hasRetention(StreamData stream) {
        return stream.configuration.retention() != null
                && stream.isLocallyManaged()
                && (stream.isOpen() || stream.isSealed());
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamData stream = c.state().stream(((Subject.OfSample) subject).stream());
        return stream != null && hasRetention(stream) ? WorkflowCalls.lengths(stream.name(), ids(stream)) : List.of();
    }

    private static List<Long> ids(StreamData stream) {
        return stream.current().segments().stream().map(SegmentRange::id).toList();
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamName name = ((Subject.OfSample) subject).stream();
        StreamData stream = c.state().stream(name);
        if (stream != null && stream.configuration.retention() != null) {
            apply(stream, stream.configuration.retention(), results, c);
        }
        c.checks().complete(name, c);
    }

    private void apply(StreamData stream, RetentionPolicy policy, CallResults results, StreamsContext c) {
        SortedMap<Long, Long> lengths = WorkflowCalls.lengths(stream.name(), ids(stream), results);
        boolean isComplete = lengths.size() == stream.current().segments().size();
        if (isComplete) {
            prune(stream, c);
            waiting.put(stream.name(), sample(stream, new StreamCut(lengths), c));
            thinOut(stream, policy, c);
            proceed(stream.name(), c);
        }
        if (isComplete && results.lastModifiedMillis() < c.now() - periodMillis) {
            c.checks().request(stream, nextExpiryMillis(stream, policy, c.now()), c);
        } else {
            onChanged(stream.name(), c);
        }
    }

    /** Returns when the next sample reaches the policy's minimum or maximum age. */
    private static long nextExpiryMillis(StreamData stream, RetentionPolicy policy, long now) {
        if (policy.type() != RetentionPolicy.Type.TIME) {
            return StreamData.NEVER;
        }
        // A sum that overflows is negative, and so is ignored.
        return stream.samples.rows().stream()
                .flatMapToLong(
                        sample -> LongStream.of(sample.atMillis() + policy.min(), sample.atMillis() + policy.max()))
                .filter(millis -> millis > now)
                .min()
                .orElse(StreamData.NEVER);
    }

    /**
     * Starts a postponed truncation if the stream has no other work. Discards the truncation if the stream is being
     * sealed.
     */
    void proceed(StreamName name, StreamsContext c) {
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

    /** Removes samples at or before the head, which are no longer truncation candidates. */
    private static void prune(StreamData stream, StreamsContext c) {
        StreamCut head = stream.head();
        for (SampleRow oldest = stream.samples.oldest(); oldest != null; oldest = stream.samples.oldest()) {
            if (StreamCuts.compare(stream.graph, head, oldest.cut()) != Order.EQUAL_OR_AFTER) {
                return;
            }
            prune(oldest, c);
        }
    }

    static void prune(SampleRow sample, StreamsContext c) {
        c.remove(new SampleRow(sample.name(), sample.atMillis(), StreamCut.UNBOUNDED, 0));
    }

    /** Stores the stream's tail as a sample, unless it is unchanged since the last sample. */
    private static Tail sample(StreamData stream, StreamCut end, StreamsContext c) {
        SampleRow last = stream.samples.newest();
        // Keep the time order consistent with the position order, even if the clock was set back.
        long at = last == null ? c.now() : Math.max(c.now(), last.atMillis() + 1);
        StreamCut previous = last == null ? stream.head() : last.cut();
        long size = sizeBefore(stream, end);
        if (!end.equals(previous)) {
            c.put(new SampleRow(stream.name(), at, end, size));
        }
        return new Tail(at, size);
    }

    private static void thinOut(StreamData stream, RetentionPolicy policy, StreamsContext c) {
        SampleRow evicted = stream.samples.evictionCandidate(policy.type());
        while (evicted != null) {
            prune(evicted, c);
            evicted = stream.samples.evictionCandidate(policy.type());
        }
    }

    private static void truncate(StreamData stream, RetentionPolicy policy, Tail tail, StreamsContext c) {
        StreamCut subscriberBound = LowerBound.of(stream.graph, SubscriptionManager.positions(stream, c.state()));
        StreamCut cut = RetentionCutSelector.cut(
                stream.graph,
                policy,
                stream.samples.rows(),
                tail,
                // Truncated data does not count towards the maximum.
                subscriberBound == null
                        ? null
                        : new SubscriberBound(
                                subscriberBound,
                                Math.max(sizeBefore(stream, subscriberBound), stream.sizeBeforeHead())));
        if (cut != null && !cut.equals(stream.head())) {
            StreamTruncation.begin(stream, cut, c);
        }
    }

    /** Returns the number of bytes from the start of the stream to a cut. */
    private static long sizeBefore(StreamData stream, StreamCut cut) {
        StreamCut head = stream.head();
        if (StreamCuts.compare(stream.graph, cut, head) == Order.EQUAL_OR_AFTER) {
            return stream.sizeBeforeHead() + StreamCuts.size(stream.graph, stream.sealedSizes, head, cut);
        }
        StreamCut beginning = StreamCuts.beginning(stream.graph);
        long expired = stream.sizeBeforeHead() - StreamCuts.size(stream.graph, stream.sealedSizes, beginning, head);
        return expired + StreamCuts.size(stream.graph, stream.sealedSizes, beginning, cut);
    }
}
