/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A simple reference model of a segments partition, built from arrays, maps and copies. */
final class SegmentsModel {
    static final class ModelSegment {
        /** Distinguishes segments that reuse a name. */
        long serial;

        byte[] bytes = new byte[0];
        int start;
        boolean sealed;
        long modified;
        long created;
        long events;
        int scaleType;
        int rate;
        long rollover;

        @Nullable
        Long owner;

        final Map<UUID, Long> attributes = new TreeMap<>();
        final Map<UUID, Long> bindings = new HashMap<>();

        ModelSegment copy() {
            ModelSegment copy = new ModelSegment();
            copy.serial = serial;
            copy.bytes = bytes;
            copy.start = start;
            copy.sealed = sealed;
            copy.modified = modified;
            copy.created = created;
            copy.events = events;
            copy.scaleType = scaleType;
            copy.rate = rate;
            copy.rollover = rollover;
            copy.owner = owner;
            copy.attributes.putAll(attributes);
            copy.bindings.putAll(bindings);
            return copy;
        }

        void append(byte[] data) {
            byte[] longer = Arrays.copyOf(bytes, bytes.length + data.length);
            System.arraycopy(data, 0, longer, bytes.length, data.length);
            bytes = longer;
        }
    }

    final Map<String, ModelSegment> segments = new TreeMap<>();
    private long nextSerial;

    SegmentsModel copy() {
        SegmentsModel copy = new SegmentsModel();
        copy.nextSerial = nextSerial;
        segments.forEach((name, segment) -> copy.segments.put(name, segment.copy()));
        return copy;
    }

    /** Returns the state that survives an owner change. */
    SegmentsModel recovered() {
        SegmentsModel copy = copy();
        copy.segments.values().removeIf(segment -> segment.owner != null);
        copy.segments.values().forEach(segment -> segment.bindings.clear());
        return copy;
    }

    /** Executes any command other than a read and returns the expected reply. */
    @Nullable
    SegmentReply execute(SegmentCommand command, long now) {
        if (command instanceof SegmentCommand.Disconnected disconnected) {
            segments.values().removeIf(segment -> segment.owner != null && segment.owner == disconnected.connection());
            segments.values()
                    .forEach(segment -> segment.bindings.values().removeIf(c -> c == disconnected.connection()));
            return null;
        }
        ModelSegment segment = segments.get(command.segment());
        if (command instanceof SegmentCommand.Create || command instanceof SegmentCommand.CreateTransient) {
            return create(command, segment, now);
        }
        if (segment == null) {
            return new SegmentReply.NoSuchSegment(command.segment());
        }
        if (command instanceof SegmentCommand.GetInfo) {
            return new SegmentReply.Info(segment.sealed, segment.modified, segment.bytes.length, segment.start);
        }
        if (command instanceof SegmentCommand.SetupAppend setUp) {
            segment.bindings.put(setUp.writer(), setUp.connection());
            return new SegmentReply.AppendReady(value(segment, setUp.writer()));
        }
        if (command instanceof SegmentCommand.GetAttribute get) {
            return new SegmentReply.Attribute(value(segment, get.attribute()));
        }
        if (command instanceof SegmentCommand.Truncate truncate) {
            if (truncate.offset() < segment.start || truncate.offset() > segment.bytes.length) {
                return new SegmentReply.Truncated(segment.start);
            }
            if (truncate.offset() > segment.start) {
                segment.start = (int) truncate.offset();
                segment.modified = now;
            }
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.Delete) {
            segments.remove(command.segment());
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.Merge merge) {
            return merge(merge, segment, now);
        }
        if (command instanceof SegmentCommand.AppendAt append && value(segment, append.writer()) >= append.offset()) {
            return SegmentReply.Ok.INSTANCE;
        }
        if (segment.sealed) {
            return new SegmentReply.Sealed(command.segment());
        }
        return change(command, segment, now);
    }

    private SegmentReply create(SegmentCommand command, @Nullable ModelSegment existing, long now) {
        if (existing != null) {
            return new SegmentReply.AlreadyExists();
        }
        ModelSegment segment = new ModelSegment();
        segment.serial = nextSerial++;
        segment.created = now;
        segment.modified = now;
        if (command instanceof SegmentCommand.Create create) {
            segment.scaleType = create.scaleType();
            segment.rate = create.targetRate();
            segment.rollover = create.rolloverBytes();
        } else if (command instanceof SegmentCommand.CreateTransient create) {
            segment.owner = create.connection();
        }
        segments.put(command.segment(), segment);
        return SegmentReply.Ok.INSTANCE;
    }

    private SegmentReply change(SegmentCommand command, ModelSegment segment, long now) {
        if (command instanceof SegmentCommand.Append append) {
            long previous = value(segment, append.writer());
            Long bound = segment.bindings.get(append.writer());
            if (bound == null || bound != append.connection() || append.eventNumber() <= previous) {
                return new SegmentReply.InvalidEventNumber(append.writer(), append.eventNumber());
            }
            if (append.expectedLength() != SegmentCommand.UNCONDITIONAL
                    && append.expectedLength() != segment.bytes.length) {
                return new SegmentReply.ConditionFailed(append.writer(), append.eventNumber());
            }
            segment.append(ByteBufUtil.getBytes(append.data()));
            segment.attributes.put(append.writer(), append.eventNumber());
            segment.events += append.eventCount();
            segment.modified = now;
            return new SegmentReply.Appended(append.writer(), append.eventNumber(), previous, segment.bytes.length);
        }
        if (command instanceof SegmentCommand.AppendAt append) {
            if (append.offset() != segment.bytes.length) {
                return new SegmentReply.ConditionFailed(append.writer(), append.offset());
            }
            segment.append(ByteBufUtil.getBytes(append.data()));
            segment.attributes.put(append.writer(), append.offset());
            segment.events++;
            segment.modified = now;
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.UpdateAttribute update) {
            boolean equal = value(segment, update.attribute()) == update.expected();
            if (equal && update.value() == SegmentCommand.NO_VALUE) {
                segment.attributes.remove(update.attribute());
            } else if (equal) {
                segment.attributes.put(update.attribute(), update.value());
            }
            return new SegmentReply.AttributeUpdated(equal);
        }
        if (command instanceof SegmentCommand.UpdatePolicy update) {
            segment.scaleType = update.scaleType();
            segment.rate = update.targetRate();
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.Seal) {
            segment.sealed = true;
            segment.modified = now;
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.MergeBatch batch) {
            return mergeBatch(batch, segment, now);
        }
        throw new AssertionError("unsupported command: " + command);
    }

    private SegmentReply merge(SegmentCommand.Merge merge, ModelSegment target, long now) {
        ModelSegment source = segments.get(merge.source());
        if (source == null) {
            return new SegmentReply.NoSuchSegment(merge.source());
        }
        if (source == target) {
            return new SegmentReply.BadArgument("");
        }
        if (target.sealed) {
            return new SegmentReply.Sealed(merge.segment());
        }
        if (source.start > 0) {
            return new SegmentReply.BadArgument("");
        }
        for (SegmentCommand.AttributeCondition condition : merge.conditions()) {
            if (value(target, condition.attribute()) != condition.expected()) {
                if (!source.sealed) {
                    source.sealed = true;
                    source.modified = now;
                }
                return new SegmentReply.AttributeUpdated(false);
            }
        }
        merge.conditions().forEach(condition -> target.attributes.put(condition.attribute(), condition.value()));
        move(merge.source(), source, target, now);
        return new SegmentReply.Merged(List.of((long) target.bytes.length));
    }

    private SegmentReply mergeBatch(SegmentCommand.MergeBatch batch, ModelSegment target, long now) {
        for (String name : batch.sources()) {
            ModelSegment source = segments.get(name);
            if (source == target || (source != null && source.start > 0)) {
                return new SegmentReply.BadArgument("");
            }
        }
        List<Long> lengths = new ArrayList<>();
        for (String name : batch.sources()) {
            ModelSegment source = segments.get(name);
            if (source != null) {
                move(name, source, target, now);
            }
            lengths.add((long) target.bytes.length);
        }
        return new SegmentReply.Merged(lengths);
    }

    private void move(String name, ModelSegment source, ModelSegment target, long now) {
        if (source.bytes.length > 0) {
            target.append(source.bytes);
            target.modified = now;
        }
        segments.remove(name);
    }

    static long value(ModelSegment segment, UUID id) {
        if (id.getMostSignificantBits() == Long.MIN_VALUE) {
            return switch ((int) id.getLeastSignificantBits()) {
                case 0 -> segment.created;
                case 1 -> segment.events;
                case 2 -> segment.scaleType;
                case 3 -> segment.rate;
                case 4 -> segment.rollover;
                default -> segment.owner == null ? 0 : 0x80;
            };
        }
        return segment.attributes.getOrDefault(id, SegmentCommand.NO_VALUE);
    }
}
