/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Records the replies from a {@code segments} partition and checks each one against all earlier replies. */
public final class SegmentsHistory {
    private final Simulation simulation;
    private final Map<String, SegmentHistory> segments = new LinkedHashMap<>();

    /** Maps each acknowledged event (writer and number) to its position (segment and offset). */
    private final Map<String, String> positions = new LinkedHashMap<>();

    /** New value by old value, for each attribute that is only changed by compare-and-set. */
    private final Map<String, Long> swaps = new LinkedHashMap<>();

    public long replies;
    public long readBytes;
    public long appends;
    public long merges;

    public SegmentsHistory(Simulation simulation) {
        this.simulation = simulation;
    }

    public SegmentHistory of(String segment) {
        return segments.computeIfAbsent(segment, name -> new SegmentHistory(name, simulation));
    }

    /** Records an event's position and verifies that it never changes. */
    public void position(int writer, long number, String segment, long offset) {
        String position = segment + "@" + offset;
        String before = positions.putIfAbsent(writer + ":" + number, position);
        if (before != null && !before.equals(position)) {
            throw simulation.violation(
                    "event " + number + " of writer " + writer + " appears at both " + before + " and " + position);
        }
    }

    /** Records a command when it is sent, after which its effect may be observed. */
    public void recordCommand(SegmentCommand command) {
        SegmentHistory segment = of(command.segment());
        if (command instanceof SegmentCommand.Seal) {
            segment.sealRequested = true;
        } else if (command instanceof SegmentCommand.Truncate truncate) {
            segment.requestedTruncation = Math.max(segment.requestedTruncation, truncate.offset());
        } else if (command instanceof SegmentCommand.Delete) {
            segment.deleteRequested = true;
        } else {
            sources(command).forEach(source -> {
                of(source).deleteRequested = true;
                of(source).sealRequested = true;
            });
        }
    }

    private static List<String> sources(SegmentCommand command) {
        if (command instanceof SegmentCommand.Merge merge) {
            return List.of(merge.source());
        }
        return command instanceof SegmentCommand.MergeBatch batch ? batch.sources() : List.of();
    }

    /** Returns an acknowledged event's position as {@code segment@offset}, or null if it is unknown. */
    public @Nullable String position(int writer, long number) {
        return positions.get(writer + ":" + number);
    }

    /** Returns all segments referenced by any command. */
    public Collection<SegmentHistory> all() {
        return segments.values();
    }

    /** Verifies a reply as it leaves the partition. */
    public void checkReply(SegmentCommand command, SegmentReply reply, SegmentHistory.StateLowerBound floor) {
        replies++;
        SegmentHistory segment = of(command.segment());
        if (reply instanceof SegmentReply.NoSuchSegment missing) {
            boolean isTarget = missing.segment().equals(command.segment());
            of(missing.segment())
                    .recordMissing(isTarget ? floor : of(missing.segment()).floor(0));
        } else if (reply instanceof SegmentReply.Sealed) {
            segment.sealed(floor);
        } else if (reply instanceof SegmentReply.Truncated truncated) {
            segment.recordTruncation(floor, truncated.startOffset());
        } else if (reply instanceof SegmentReply.AlreadyExists) {
            segment.recordExists(floor, 0);
        } else if (reply instanceof SegmentReply.Info info) {
            segment.recordInfo(floor, info);
        } else if (reply instanceof SegmentReply.BadArgument bad) {
            throw segment.violation("rejected a valid command: " + bad.message());
        } else {
            checkResult(segment, command, reply, floor);
        }
    }

    private void checkResult(
            SegmentHistory segment, SegmentCommand command, SegmentReply reply, SegmentHistory.StateLowerBound floor) {
        if (command instanceof SegmentCommand.Append append && reply instanceof SegmentReply.Appended appended) {
            appends++;
            checkAppend(segment, append, appended, floor);
        } else if (command instanceof SegmentCommand.Read read && reply instanceof SegmentReply.Data data) {
            readBytes += data.data().readableBytes();
            checkRead(segment, read, data, floor);
        } else if (command instanceof SegmentCommand.Seal) {
            segment.sealed(floor);
        } else if (command instanceof SegmentCommand.Truncate truncate) {
            segment.recordTruncation(floor, Math.max(truncate.offset(), floor.startOffset()));
        } else if (command instanceof SegmentCommand.Delete) {
            segment.deleted.observe(floor.epoch(), 1);
        } else if (reply instanceof SegmentReply.Merged merged) {
            merges++;
            sources(command).forEach(source -> of(source).deleted.observe(floor.epoch(), 1));
            segment.recordExists(floor, merged.lengths().get(merged.lengths().size() - 1));
        } else if (command instanceof SegmentCommand.UpdateAttribute update
                && reply.equals(new SegmentReply.AttributeUpdated(true))) {
            Long other = swaps.putIfAbsent(
                    command.segment() + "/" + update.attribute() + "/" + update.expected(), update.value());
            if (other != null && other != update.value()) {
                throw segment.violation("swapped " + update.expected() + " twice, for " + other + " and " + update);
            }
        } else if (!(reply instanceof SegmentReply.ConditionFailed)
                && !(reply instanceof SegmentReply.InvalidEventNumber)) {
            segment.recordExists(floor, 0);
        }
    }

    private void checkAppend(
            SegmentHistory segment,
            SegmentCommand.Append append,
            SegmentReply.Appended appended,
            SegmentHistory.StateLowerBound floor) {
        long offset = appended.length() - append.data().readableBytes();
        if (offset < floor.length() || floor.sealed()) {
            throw segment.violation("accepted an append at offset " + offset + " despite previous state " + floor);
        }
        if (append.expectedLength() >= 0 && append.expectedLength() != offset) {
            throw segment.violation("accepted " + append + " at unexpected offset " + offset);
        }
        if (appended.eventNumber() != append.eventNumber() || appended.previousEventNumber() >= append.eventNumber()) {
            throw segment.violation("acknowledged " + append + " with " + appended);
        }
        segment.recordExists(floor, appended.length());
        segment.eventEnd = Math.max(segment.eventEnd, appended.length());
        segment.recordData(offset, append.data());
    }

    private void checkRead(
            SegmentHistory segment,
            SegmentCommand.Read read,
            SegmentReply.Data data,
            SegmentHistory.StateLowerBound floor) {
        int length = data.data().readableBytes();
        if (length > read.maxLength() || (length == 0 && !data.endOfSegment())) {
            throw segment.violation("returned " + length + " bytes for " + read);
        }
        if (length > 0 && read.offset() < floor.startOffset()) {
            throw segment.violation("returned data at offset " + read.offset() + " despite previous state " + floor);
        }
        segment.recordExists(floor, read.offset() + length);
        segment.recordData(read.offset(), data.data());
        if (data.endOfSegment() && length > 0) {
            segment.recordSealedAt(floor, read.offset() + length);
        } else if (data.endOfSegment()) {
            segment.sealed(floor);
        }
    }
}
