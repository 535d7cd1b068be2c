/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.calls.CallOrder;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.ToIntFunction;
import org.jspecify.annotations.Nullable;

/**
 * An in-memory segment store. Each segment is a list of events that occupy one byte each. Data appended by the server
 * is stored as one hexadecimal event per byte.
 */
final class InMemorySegmentStore {
    final TreeMap<String, Segment> segments = new TreeMap<>();

    /** The names of all segments ever created, used to detect name reuse. */
    final SortedSet<String> everCreated = new TreeSet<>();

    /** Number of executed commands. */
    int executed;

    /** The write time assigned to appended events, for time queries. */
    long now;

    LongSupplier modificationClock = () -> 0;
    Consumer<String> writeListener = segment -> {};

    /** Protects mirrored segments, which can reuse names, from stale calls. Workflows must tolerate all others. */
    private final CallOrder calls = new CallOrder();

    private long nextTableId = 1;

    /** Maps a name to its partition, which lists only its own table segments. */
    ToIntFunction<String> partitionOf = name -> 0;

    static final class Segment {
        final List<String> events = new ArrayList<>();
        final List<Long> times = new ArrayList<>();
        final Map<UUID, Long> attributes = new HashMap<>();
        final long rolloverBytes;
        int scaleType;
        int targetRate;
        int keyLength;

        /** Positive for a table segment, and increasing in creation order. */
        long tableId;

        long startOffset;
        long lastModifiedMillis;
        boolean sealed;

        /** The mirror with exclusive write access, or null if unrestricted. */
        @Nullable
        UUID mirror;

        Segment(int scaleType, int targetRate, long rolloverBytes) {
            this.scaleType = scaleType;
            this.targetRate = targetRate;
            this.rolloverBytes = rolloverBytes;
        }
    }

    Segment get(String name) {
        Segment segment = segments.get(name);
        if (segment == null) {
            throw new AssertionError("segment " + name + " not found in " + segments.keySet());
        }
        return segment;
    }

    /** Returns the names of the sealed segments that have no data left. */
    List<String> emptied() {
        return segments.keySet().stream()
                .filter(name -> get(name).sealed
                        && get(name).startOffset == get(name).events.size())
                .toList();
    }

    void append(String name, String... events) {
        if (get(name).sealed) {
            throw new AssertionError(name + " is sealed");
        }
        get(name).events.addAll(List.of(events));
        recordWriteTimes(get(name));
        onWritten(name);
    }

    private void onWritten(String name) {
        long millis = modificationClock.getAsLong();
        if (millis > get(name).lastModifiedMillis && !SegmentName.isTransactionSegment(name)) {
            writeListener.accept(name);
        }
        get(name).lastModifiedMillis = millis;
    }

    private void recordWriteTimes(Segment segment) {
        while (segment.times.size() < segment.events.size()) {
            segment.times.add(now);
        }
    }

    private static SegmentReply offsetAt(Segment segment, long millis) {
        int offset = (int) segment.startOffset;
        while (offset < segment.events.size() && segment.times.get(offset) < millis) {
            offset++;
        }
        return new SegmentReply.OffsetAtTime(offset, segment.sealed && offset == segment.events.size());
    }

    List<String> events(String name) {
        return get(name).events;
    }

    SegmentReply execute(SegmentCommand command) {
        if (command instanceof SegmentCommand.WorkflowCall called) {
            int slot = Slots.of(called.segment());
            CallStamp stamp = called.stamp();
            if (calls.isOutdated(slot, stamp)) {
                return new SegmentReply.Outdated();
            }
            if (called.command() instanceof SegmentCommand.CreateMirrored && calls.isAhead(slot, stamp)) {
                calls.put(slot, stamp.caller(), stamp.owner(), stamp.progress());
            }
            return execute(called.command());
        }
        executed++;
        String name = command.segment();
        if (command instanceof SegmentCommand.Create create) {
            if (segments.containsKey(name)) {
                return new SegmentReply.AlreadyExists();
            }
            segments.put(name, new Segment(create.scaleType(), create.targetRate(), create.rolloverBytes()));
            everCreated.add(name);
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.CreateMirrored create) {
            SegmentReply reply = execute(create.create());
            if (reply == SegmentReply.Ok.INSTANCE) {
                get(name).mirror = create.mirror();
            }
            return reply;
        }
        if (command instanceof SegmentCommand.CreateTable create) {
            if (segments.containsKey(name)) {
                return new SegmentReply.AlreadyExists();
            }
            Segment table = new Segment(0, 0, create.rolloverBytes());
            table.keyLength = create.keyLength();
            table.tableId = nextTableId++;
            segments.put(name, table);
            everCreated.add(name);
            return SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.ListTableSegments list) {
            List<String> page = segments.tailMap(list.after(), false).keySet().stream()
                    .filter(key -> key.startsWith(list.scope() + '/') && get(key).tableId > 0)
                    .filter(key -> partitionOf.applyAsInt(key) == partitionOf.applyAsInt(name))
                    .limit(2)
                    .toList();
            return new SegmentReply.TableSegments(page, page.size() < 2 ? "" : page.get(1), nextTableId);
        }
        Segment segment = segments.get(name);
        if (segment == null) {
            return new SegmentReply.NoSuchSegment(name);
        }
        if (command instanceof SegmentCommand.DeleteListed delete) {
            return segment.tableId < delete.nextId()
                    ? execute(new SegmentCommand.Delete(name))
                    : SegmentReply.Ok.INSTANCE;
        }
        if (command instanceof SegmentCommand.GetInfo) {
            return new SegmentReply.Info(
                    segment.sealed, segment.lastModifiedMillis, segment.events.size(), segment.startOffset);
        } else if (command instanceof SegmentCommand.SealAtLength seal) {
            segment.sealed |= segment.events.size() == seal.length();
            return execute(new SegmentCommand.GetInfo(name));
        } else if (command instanceof SegmentCommand.Delete) {
            segments.remove(name);
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.Truncate truncate) {
            if (truncate.offset() > segment.events.size()) {
                return new SegmentReply.BadArgument("offset exceeds segment length");
            }
            segment.startOffset = Math.max(segment.startOffset, truncate.offset());
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.Skip skip) {
            if (skip.mirror().equals(segment.mirror) && skip.offset() > segment.startOffset) {
                while (!segment.sealed && segment.events.size() < skip.offset()) {
                    segment.events.add("-");
                }
                segment.startOffset = Math.min(skip.offset(), segment.events.size());
            }
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.Release release) {
            segment.mirror = release.mirror().equals(segment.mirror) ? null : segment.mirror;
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.GetOffsetAtTime get) {
            return offsetAt(segment, get.millis());
        } else if (command instanceof SegmentCommand.GetTimeOfOffset get) {
            return new SegmentReply.TimeOfOffset(
                    get.offset() < segment.times.size()
                            ? segment.times.get((int) get.offset())
                            : SegmentCommand.NO_VALUE);
        } else if (command instanceof SegmentCommand.GetEventBoundary get) {
            return new SegmentReply.EventBoundary(
                    Math.max(segment.startOffset, Math.min(get.offset(), segment.events.size())));
        } else if (command instanceof SegmentCommand.GetAttribute get) {
            return new SegmentReply.Attribute(attribute(segment, get.attribute()));
        } else if (command instanceof SegmentCommand.AppendAt append
                && attribute(segment, append.writer()) >= append.offset()) {
            return SegmentReply.Ok.INSTANCE;
        } else if (segment.sealed) {
            return new SegmentReply.Sealed(name);
        } else if (command instanceof SegmentCommand.AppendAt append) {
            if (append.offset() != segment.events.size()) {
                return new SegmentReply.ConditionFailed(append.writer(), append.offset());
            }
            segment.attributes.put(append.writer(), append.offset());
            for (byte value : ByteBufUtil.getBytes(append.data())) {
                segment.events.add(HexFormat.of().toHexDigits(value));
            }
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.UpdateAttribute update) {
            boolean equal = attribute(segment, update.attribute()) == update.expected();
            if (equal) {
                segment.attributes.put(update.attribute(), update.value());
            }
            return new SegmentReply.AttributeUpdated(equal);
        } else if (command instanceof SegmentCommand.Seal) {
            segment.sealed = true;
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.UpdatePolicy policy) {
            segment.scaleType = policy.scaleType();
            segment.targetRate = policy.targetRate();
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.MergeBatch merge) {
            List<Long> lengths = new ArrayList<>();
            for (String source : merge.sources()) {
                Segment merged = segments.remove(source);
                if (merged != null) {
                    segment.events.addAll(merged.events);
                }
                recordWriteTimes(segment);
                lengths.add((long) segment.events.size());
            }
            onWritten(name);
            return new SegmentReply.Merged(lengths);
        }
        throw new AssertionError("unexpected command: " + command);
    }

    private static long attribute(Segment segment, UUID id) {
        return segment.attributes.getOrDefault(id, SegmentCommand.NO_VALUE);
    }
}
