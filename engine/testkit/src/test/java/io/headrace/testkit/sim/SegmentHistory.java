/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.ByteBuf;
import java.util.Arrays;
import java.util.BitSet;

/** Tracks the requested changes and observed state of one segment. Segment names are never reused. */
public final class SegmentHistory {
    public final String name;
    private final Simulation simulation;

    // Requested changes, regardless of outcome.
    boolean sealAsked;
    boolean endAsked;
    long truncationAsked;

    // State observed in replies.
    final Shown created = new Shown();
    final Shown length = new Shown();
    final Shown startOffset = new Shown();
    final Shown sealed = new Shown();
    final Shown ended = new Shown();
    private long finalLength = -1;

    /** An observed segment length, which is always an event boundary. */
    long eventEnd;

    private byte[] content = new byte[256];
    private final BitSet known = new BitSet();

    SegmentHistory(String name, Simulation simulation) {
        this.name = name;
        this.simulation = simulation;
    }

    /** A lower bound on the segment state that the owner of an epoch must reflect when a command is sent to it. */
    public record Floor(long epoch, boolean created, long length, long startOffset, boolean sealed, boolean ended) {}

    public Floor floor(long epoch) {
        return new Floor(
                epoch,
                created.atLeast(epoch) > 0,
                length.atLeast(epoch),
                startOffset.atLeast(epoch),
                sealed.atLeast(epoch) > 0,
                ended.atLeast(epoch) > 0);
    }

    /** Records that the segment exists and has at least the given length. */
    void exists(Floor floor, long atLeast) {
        if (floor.ended()) {
            throw violation("reappeared after deletion");
        }
        created.show(floor.epoch(), 1);
        length.show(floor.epoch(), atLeast);
        if (finalLength >= 0 && atLeast > finalLength) {
            throw violation("has length " + atLeast + " although it was sealed at " + finalLength);
        }
    }

    void info(Floor floor, SegmentReply.Info info) {
        exists(floor, info.length());
        eventEnd = Math.max(eventEnd, info.length());
        if (info.length() < floor.length() || info.startOffset() < floor.startOffset()) {
            throw violation("regressed to " + info + " after " + floor);
        }
        if (info.startOffset() > truncationAsked) {
            throw violation(
                    "starts at " + info.startOffset() + ", but truncation was requested only up to " + truncationAsked);
        }
        if (floor.sealed() && !info.sealed()) {
            throw violation("is no longer sealed");
        }
        startOffset.show(floor.epoch(), info.startOffset());
        if (info.sealed()) {
            sealedAt(floor, info.length());
        }
    }

    /** Records that the segment is sealed at an unknown length. */
    void sealed(Floor floor) {
        exists(floor, 0);
        if (!sealAsked) {
            throw violation("is sealed without a seal request");
        }
        sealed.show(floor.epoch(), 1);
    }

    void sealedAt(Floor floor, long at) {
        sealed(floor);
        length.show(floor.epoch(), at);
        if (finalLength >= 0 && at != finalLength) {
            throw violation("is sealed at " + at + " but was previously sealed at " + finalLength);
        }
        finalLength = at;
        if (at < length.atLeast(floor.epoch())) {
            throw violation("is sealed at " + at + ", below a previously observed length");
        }
    }

    void truncatedTo(Floor floor, long offset) {
        exists(floor, 0);
        if (offset > truncationAsked || offset < floor.startOffset()) {
            throw violation("starts at " + offset + "; truncation was requested up to " + truncationAsked
                    + ", previous state was " + floor);
        }
        startOffset.show(floor.epoch(), offset);
    }

    /** Records that the segment does not exist. */
    void missing(Floor floor) {
        if (floor.created() && !endAsked) {
            throw violation("is missing");
        }
        if (floor.created()) {
            ended.show(floor.epoch(), 1);
        }
    }

    /** Records the bytes at an offset and verifies that they match earlier observations. */
    void data(long offset, ByteBuf bytes) {
        int from = (int) offset;
        int count = bytes.readableBytes();
        if (from + count > content.length) {
            content = Arrays.copyOf(content, Math.max(from + count, 2 * content.length));
        }
        for (int i = 0; i < count; i++) {
            byte value = bytes.getByte(bytes.readerIndex() + i);
            if (known.get(from + i) && content[from + i] != value) {
                throw violation("has changed at offset " + (from + i));
            }
            content[from + i] = value;
        }
        known.set(from, from + count);
    }

    AssertionError violation(String what) {
        return simulation.violation("segment " + name + " " + what);
    }
}
