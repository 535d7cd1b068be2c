/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.Arrays;
import java.util.BitSet;

/** Tracks the requested changes and observed state of one segment. Segment names are never reused. */
public final class SegmentHistory {
    public final String name;
    private final Simulation simulation;

    // Requested changes, regardless of outcome.
    boolean sealRequested;
    boolean deleteRequested;
    long requestedTruncation;

    // State observed in replies.
    final ObservedMaximum created = new ObservedMaximum();
    final ObservedMaximum length = new ObservedMaximum();
    final ObservedMaximum startOffset = new ObservedMaximum();
    final ObservedMaximum sealed = new ObservedMaximum();
    final ObservedMaximum deleted = new ObservedMaximum();
    private long finalLength = -1;

    /** An observed segment length, which is always an event boundary. */
    long eventEnd;

    private byte[] content = new byte[256];
    private final BitSet known = new BitSet();

    SegmentHistory(String name, Simulation simulation) {
        this.name = name;
        this.simulation = simulation;
    }

    /** The minimum segment state that a reply from this epoch's owner must reflect, captured at send time. */
    public record StateLowerBound(
            long epoch, boolean created, long length, long startOffset, boolean sealed, boolean deleted) {}

    public StateLowerBound floor(long epoch) {
        return new StateLowerBound(
                epoch,
                created.lowerBound(epoch) > 0,
                length.lowerBound(epoch),
                startOffset.lowerBound(epoch),
                sealed.lowerBound(epoch) > 0,
                deleted.lowerBound(epoch) > 0);
    }

    /** Records that the segment exists and has at least the given length. */
    void recordExists(StateLowerBound floor, long minLength) {
        if (floor.deleted()) {
            throw violation("reappeared after deletion");
        }
        created.observe(floor.epoch(), 1);
        length.observe(floor.epoch(), minLength);
        if (finalLength >= 0 && minLength > finalLength) {
            throw violation("has length " + minLength + " although it was sealed at " + finalLength);
        }
    }

    void recordInfo(StateLowerBound floor, SegmentReply.Info info) {
        recordExists(floor, info.length());
        eventEnd = Math.max(eventEnd, info.length());
        if (info.length() < floor.length() || info.startOffset() < floor.startOffset()) {
            throw violation("regressed to " + info + " after " + floor);
        }
        if (info.startOffset() > requestedTruncation) {
            throw violation("starts at " + info.startOffset() + ", but truncation was requested only up to "
                    + requestedTruncation);
        }
        if (floor.sealed() && !info.sealed()) {
            throw violation("is no longer sealed");
        }
        startOffset.observe(floor.epoch(), info.startOffset());
        if (info.sealed()) {
            recordSealedAt(floor, info.length());
        }
    }

    /** Records that the segment is sealed at an unknown length. */
    void sealed(StateLowerBound floor) {
        recordExists(floor, 0);
        if (!sealRequested) {
            throw violation("is sealed without a seal request");
        }
        sealed.observe(floor.epoch(), 1);
    }

    void recordSealedAt(StateLowerBound floor, long sealedLength) {
        sealed(floor);
        length.observe(floor.epoch(), sealedLength);
        if (finalLength >= 0 && sealedLength != finalLength) {
            throw violation("is sealed at " + sealedLength + " but was previously sealed at " + finalLength);
        }
        finalLength = sealedLength;
        if (sealedLength < length.lowerBound(floor.epoch())) {
            throw violation("is sealed at " + sealedLength + ", below a previously observed length");
        }
    }

    void recordTruncation(StateLowerBound floor, long offset) {
        recordExists(floor, 0);
        if (offset > requestedTruncation || offset < floor.startOffset()) {
            throw violation("starts at " + offset + "; truncation was requested up to " + requestedTruncation
                    + ", previous state was " + floor);
        }
        startOffset.observe(floor.epoch(), offset);
    }

    /** Records that the segment does not exist. */
    void recordMissing(StateLowerBound floor) {
        if (floor.created() && !deleteRequested) {
            throw violation("is missing");
        }
        if (floor.created()) {
            deleted.observe(floor.epoch(), 1);
        }
    }

    /** Records the bytes at an offset and verifies that they match earlier observations. */
    void recordData(long offset, ByteBuf bytes) {
        int from = (int) offset;
        int count = bytes.readableBytes();
        if (from + count > content.length) {
            content = Arrays.copyOf(content, Math.max(from + count, 2 * content.length));
        }
        byte[] observed = ByteBufUtil.getBytes(bytes);
        BitSet overlap = known.get(from, from + count);
        for (int start = overlap.nextSetBit(0); start >= 0; ) {
            int end = overlap.nextClearBit(start);
            int mismatch = Arrays.mismatch(observed, start, end, content, from + start, from + end);
            if (mismatch >= 0) {
                throw violation("has changed at offset " + (from + start + mismatch));
            }
            start = overlap.nextSetBit(end);
        }
        System.arraycopy(observed, 0, content, from, count);
        known.set(from, from + count);
    }

    AssertionError violation(String message) {
        return simulation.violation("segment " + name + " " + message);
    }
}
