/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.KeyRange;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.client.internal.group.GroupState;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedReader.VersionedObject;
import io.headrace.codecs.versioned.VersionedWriter;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Consumer;

/**
 * Serializes a full reader group state.
 *
 * <p>Revision 0: serialized configuration and checkpoints; i64 distance by reader; pending predecessor IDs by segment;
 * assigned offsets by reader; unassigned offsets; end offsets. Revision 1: last read offsets; the key range of every
 * segment above. Revision 2: the updating flag. Revision 3: the progress, in {@link SegmentProgressFormat}. Revision 4:
 * the dead-letter stream. Empty revisions at the end are omitted.
 */
final class GroupStateFormat {
    static final int VERSION = 0;

    private GroupStateFormat() {}

    static void write(ByteBuf out, GroupState state) {
        Consumer<VersionedWriter> assignments = fields -> {
            writeBuffer(fields, bytes -> GroupConfigFormat.write(bytes, state.config()));
            writeBuffer(fields, bytes -> CheckpointStateFormat.write(bytes, state.checkpoints()));
            fields.map(
                    state.distances(), (reader, distance) -> fields.utf(reader).i64(distance));
            fields.map(state.future(), (segment, ids) -> {
                fields.utf(segment);
                GroupFieldCodec.writeIds(fields, ids);
            });
            fields.map(state.assigned(), (reader, offsets) -> {
                fields.utf(reader);
                GroupFieldCodec.writeOffsets(fields, offsets);
            });
            GroupFieldCodec.writeOffsets(fields, state.unassigned());
            GroupFieldCodec.writeOffsets(fields, state.ends());
        };
        Consumer<VersionedWriter> positions = fields -> {
            GroupFieldCodec.writeOffsets(fields, state.lastRead());
            SortedSet<String> segments = segments(state);
            fields.compactInt(segments.size());
            for (String segment : segments) {
                fields.utf(segment);
                GroupFieldCodec.writeRange(
                        fields, Optional.ofNullable(state.ranges().get(segment)));
            }
        };
        Consumer<VersionedWriter> updating = fields -> fields.bool(state.updating());
        Consumer<VersionedWriter> progress = fields -> SegmentProgressFormat.write(fields, state.progress());
        if (state.deadLetterStream().isPresent()) {
            String stream = state.deadLetterStream().get().toString();
            VersionedWriter.write(
                    out, VERSION, assignments, positions, updating, progress, fields -> fields.utf(stream));
        } else if (state.progress().isEmpty()) {
            VersionedWriter.write(out, VERSION, assignments, positions, updating);
        } else {
            VersionedWriter.write(out, VERSION, assignments, positions, updating, progress);
        }
    }

    static void writeBuffer(VersionedWriter fields, Consumer<ByteBuf> writer) {
        ByteBuf bytes = Unpooled.buffer();
        writer.accept(bytes);
        fields.compactInt(bytes.readableBytes()).buffer().writeBytes(bytes);
    }

    static ByteBuf readBuffer(VersionedReader fields) {
        return fields.bytes(fields.compactInt());
    }

    private static SortedSet<String> segments(GroupState state) {
        SortedSet<String> all = new TreeSet<>(state.future().keySet());
        state.assigned().values().forEach(offsets -> all.addAll(offsets.keySet()));
        all.addAll(state.unassigned().keySet());
        all.addAll(state.ends().keySet());
        all.addAll(state.lastRead().keySet());
        return all;
    }

    static GroupState read(VersionedObject revisions) {
        VersionedReader fields = revisions.required(0);
        GroupConfig config = GroupConfigFormat.read(readBuffer(fields));
        var checkpoints = CheckpointStateFormat.read(readBuffer(fields));
        SortedMap<String, Long> distances = GroupFieldCodec.readOffsets(fields);
        SortedMap<String, SortedSet<Long>> future = new TreeMap<>();
        for (int remaining = fields.count(3); remaining > 0; remaining--) {
            future.put(fields.utf(), GroupFieldCodec.readIds(fields));
        }
        SortedMap<String, SortedMap<String, Long>> assigned = new TreeMap<>();
        for (int remaining = fields.count(3); remaining > 0; remaining--) {
            assigned.put(fields.utf(), GroupFieldCodec.readOffsets(fields));
        }
        SortedMap<String, Long> unassigned = GroupFieldCodec.readOffsets(fields);
        SortedMap<String, Long> ends = GroupFieldCodec.readOffsets(fields);
        Optional<VersionedReader> revision1 = revisions.revision(1);
        SortedMap<String, Long> lastRead =
                revision1.map(GroupFieldCodec::readOffsets).orElseGet(TreeMap::new);
        return new GroupState(
                config,
                distances,
                assigned,
                unassigned,
                future,
                ends,
                lastRead,
                revision1.map(GroupStateFormat::readRanges).orElseGet(TreeMap::new),
                checkpoints,
                revisions.revision(2).map(VersionedReader::bool).orElse(false),
                revisions.revision(3).map(SegmentProgressFormat::read).orElseGet(TreeMap::new),
                revisions.revision(4).map(GroupFieldCodec::readStream));
    }

    static SortedMap<String, KeyRange> readRanges(VersionedReader fields) {
        SortedMap<String, KeyRange> ranges = new TreeMap<>();
        for (int remaining = fields.count(2 + 2 * Double.BYTES); remaining > 0; remaining--) {
            String segment = fields.utf();
            GroupFieldCodec.readRange(fields).ifPresent(range -> ranges.put(segment, range));
        }
        return ranges;
    }

    static void writeRanges(VersionedWriter fields, Map<String, Optional<KeyRange>> ranges) {
        fields.map(ranges, (segment, range) -> {
            fields.utf(segment);
            GroupFieldCodec.writeRange(fields, range);
        });
    }
}
