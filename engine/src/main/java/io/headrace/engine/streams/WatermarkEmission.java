/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.wire.AttributeLifetime;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.Row.EmittedWatermark;
import io.headrace.engine.streams.Row.MarkRow;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.epochs.Watermark;
import io.headrace.engine.streams.epochs.WatermarkEntry;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Writes watermarks to mark streams in three steps. The first fetches the mark stream's length and logs it with the
 * watermark. The second appends the watermark at that offset exactly once, or discards it if another writer has
 * appended first. The third advances the revision mark to the previous watermark and truncates old watermarks. An
 * interrupted first step leaves no durable state and is retried in the next period.
 */
final class WatermarkEmission implements Workflow {
    /** The writer ID used for appends to mark streams. */
    static final UUID WRITER = new UUID(AttributeLifetime.RESERVED_PREFIX, 1);

    /** The segment attribute that revisioned stream clients read as the stream's mark. */
    static final UUID REVISION_MARK = UUID.fromString("7df9a874-246c-c9d6-9397-cdd19ead68c5");

    /** Maximum number of concurrent emissions. */
    private static final int MAX_RUNNING = 64;

    // Not persisted.
    private final Set<StreamName> running = new HashSet<>();
    /** Watermarks in the first step, which are not yet logged. */
    private final Map<StreamName, Watermark> unlogged = new HashMap<>();

    boolean isRunning(StreamName stream) {
        return running.contains(stream);
    }

    /** Returns the watermark that is being emitted, or null if there is none. */
    @Nullable
    Watermark pending(StreamData stream) {
        EmittedWatermark logged = stream.mark == null ? null : stream.mark.next();
        return logged == null ? unlogged.get(stream.name()) : logged.watermark();
    }

    boolean isFull() {
        return running.size() >= MAX_RUNNING;
    }

    /** Starts emitting a watermark. The stream must have no other emission in progress. */
    void begin(StreamName stream, Watermark watermark, StreamsContext c) {
        unlogged.put(stream, watermark);
        running.add(stream);
        c.start(new Subject.OfMark(stream));
    }

    /** Resumes an emission started by a previous owner. */
    void recovered(StreamData stream, StreamsContext c) {
        if (stream.mark != null && stream.mark.next() != null) {
            running.add(stream.name());
            c.start(new Subject.OfMark(stream.name()));
        }
    }

    @Override
    public List<Call> calls(Subject subject, StreamsContext c) {
        StreamName name = ((Subject.OfMark) subject).stream();
        StreamData stream = c.state().stream(name);
        if (stream == null) {
            return List.of();
        }
        MarkRow row = stream.mark;
        if (row != null && row.next() != null) {
            return row.written() ? cleanupCalls(row) : appendCalls(stream, row, row.next());
        }
        Long segmentId = segmentOf(name, c);
        if (segmentId == null) {
            return List.of();
        }
        String segment = SegmentNames.segment(name.mark(), segmentId);
        return List.of(
                new Call.ToSegment(new SegmentCommand.GetInfo(segment)),
                new Call.ToSegment(new SegmentCommand.GetAttribute(segment, REVISION_MARK)));
    }

    /** Returns the mark stream's current segment, or null if the mark stream is missing or sealed. */
    private static @Nullable Long segmentOf(StreamName stream, StreamsContext c) {
        StreamData marks = c.state().stream(stream.mark());
        return marks == null || marks.isSealed()
                ? null
                : marks.current().segments().get(0).id();
    }

    private static List<Call> appendCalls(StreamData stream, MarkRow row, EmittedWatermark next) {
        return List.of(new Call.ToSegment(new SegmentCommand.AppendAt(
                segment(row), WRITER, next.offset(), WatermarkEntry.write(next.watermark(), stream.graph))));
    }

    private static List<Call> cleanupCalls(MarkRow row) {
        List<Call> calls = new ArrayList<>();
        if (row.last() != null && row.last().offset() >= 0) {
            calls.add(new Call.ToSegment(new SegmentCommand.UpdateAttribute(
                    segment(row), REVISION_MARK, row.last().offset(), row.attribute())));
        }
        long oldest = WatermarkMilestones.startOffset(row.milestones());
        if (oldest > row.startOffset()) {
            calls.add(new Call.ToSegment(new SegmentCommand.Truncate(segment(row), oldest)));
        }
        return calls;
    }

    private static String segment(MarkRow row) {
        return SegmentNames.segment(row.name().mark(), row.segmentId());
    }

    @Override
    public void onStepCompleted(Subject subject, CallResults results, StreamsContext c) {
        StreamName name = ((Subject.OfMark) subject).stream();
        Watermark pending = unlogged.remove(name);
        StreamData stream = c.state().stream(name);
        MarkRow next = null;
        if (stream != null && stream.mark != null && stream.mark.next() != null) {
            next = stream.mark.written()
                    ? afterCleanup(stream.mark)
                    : afterAppend(stream.mark, stream.mark.next(), results, c);
        } else if (stream != null && pending != null) {
            next = afterMeasure(stream, pending, results, c);
        }
        if (next != null) {
            c.put(next);
        }
        if (next != null && next.next() != null) {
            c.start(subject);
        } else {
            running.remove(name);
        }
    }

    /** Returns the row for the append step, or null if the mark stream is not writable. */
    private static @Nullable MarkRow afterMeasure(
            StreamData stream, Watermark watermark, CallResults results, StreamsContext c) {
        Long segmentId = segmentOf(stream.name(), c);
        // The replies may refer to a deleted stream with the same name.
        if (segmentId == null
                || results.replies().size() != 2
                || !(results.calls().get(0) instanceof Call.ToSegment call)
                || !call.command()
                        .segment()
                        .equals(SegmentNames.segment(stream.name().mark(), segmentId))
                || !(results.replies().get(0) instanceof SegmentReply.Info info)
                || !(results.replies().get(1) instanceof SegmentReply.Attribute attribute)) {
            return null;
        }
        EmittedWatermark last = stream.mark == null ? null : stream.mark.last();
        SortedMap<Long, Long> milestones =
                stream.mark == null ? Collections.emptySortedMap() : stream.mark.milestones();
        if (last != null && stream.mark != null && stream.mark.segmentId() != segmentId) {
            last = new EmittedWatermark(last.watermark(), -1);
            milestones = Collections.emptySortedMap();
        }
        if (milestones.isEmpty() && info.startOffset() < info.length()) {
            // A mirror or a restore copied these watermarks. Retain them as if they had been written now.
            milestones = WatermarkMilestones.update(milestones, c.now(), info.startOffset(), info.length());
        }
        return new MarkRow(
                stream.name(),
                segmentId,
                last,
                new EmittedWatermark(watermark, info.length()),
                false,
                attribute.value(),
                info.startOffset(),
                milestones);
    }

    private static MarkRow afterAppend(MarkRow row, EmittedWatermark next, CallResults results, StreamsContext c) {
        if (!(results.replies().get(0) instanceof SegmentReply.Ok)) {
            return row.completedWith(row.last());
        }
        long end = next.offset() + WatermarkEntry.length(next.watermark());
        return row.asWritten(WatermarkMilestones.update(row.milestones(), c.now(), next.offset(), end));
    }

    private static MarkRow afterCleanup(MarkRow row) {
        return row.completedWith(row.next());
    }
}
