/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.format;

import io.headrace.client.KeyRange;
import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.client.internal.group.GroupRecord;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.ClearCheckpointsBefore;
import io.headrace.client.internal.group.GroupRecord.CompleteSegment;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.PassCheckpoint;
import io.headrace.client.internal.group.GroupRecord.ReleaseSegment;
import io.headrace.client.internal.group.GroupRecord.RemoveOutstandingCheckpoints;
import io.headrace.client.internal.group.GroupRecord.RemoveReader;
import io.headrace.client.internal.group.GroupRecord.Replace;
import io.headrace.client.internal.group.GroupRecord.SetPublished;
import io.headrace.client.internal.group.GroupRecord.SetUpdating;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.group.GroupRecord.UpdateDistance;
import io.headrace.codecs.versioned.VersionedReader;
import io.headrace.codecs.versioned.VersionedReader.VersionedObject;
import io.headrace.codecs.versioned.VersionedWriter;
import io.headrace.codecs.wire.WireFormatException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.BiConsumer;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Serializes reader group state changes. Each record is a versioned object with an extra type byte after the format
 * byte. See the write methods for the field layouts.
 */
public final class GroupRecordFormat {
    private static final int VERSION = 0;
    private static final int FORMAT_BYTES = 1;

    /** A record type with its type byte, reader and writer. */
    private record Kind<R extends GroupRecord>(
            int code, Class<R> type, Function<VersionedObject, R> reader, BiConsumer<ByteBuf, R> writer) {

        /** Creates a record type with a single revision. */
        static <T extends GroupRecord> Kind<T> singleRevision(
                int code, Class<T> type, Function<VersionedReader, T> reader, BiConsumer<VersionedWriter, T> writer) {
            return new Kind<>(
                    code,
                    type,
                    revisions -> reader.apply(revisions.required(0)),
                    (out, change) -> VersionedWriter.write(out, VERSION, fields -> writer.accept(fields, change)));
        }

        void write(ByteBuf out, GroupRecord change) {
            writer.accept(out, type.cast(change));
        }
    }

    private static final List<Kind<?>> KINDS = List.of(
            new Kind<>(0, Start.class, GroupRecordFormat::readStart, GroupRecordFormat::writeStart),
            new Kind<>(
                    1,
                    Replace.class,
                    revisions -> new Replace(GroupStateFormat.read(revisions)),
                    (out, replace) -> GroupStateFormat.write(out, replace.state())),
            new Kind<>(
                    2,
                    AddReader.class,
                    revisions -> new AddReader(
                            revisions.required(0).utf(), revisions.revision(1).map(GroupFieldCodec::readStream)),
                    GroupRecordFormat::writeAdd),
            Kind.singleRevision(
                    3,
                    RemoveReader.class,
                    in -> new RemoveReader(in.utf(), GroupFieldCodec.readOffsets(in)),
                    (out, remove) -> GroupFieldCodec.writeOffsets(out.utf(remove.reader()), remove.offsets())),
            Kind.singleRevision(
                    4,
                    ReleaseSegment.class,
                    in -> new ReleaseSegment(in.utf(), in.utf(), in.i64()),
                    (out, release) ->
                            out.utf(release.reader()).utf(release.segment()).i64(release.offset())),
            Kind.singleRevision(
                    5,
                    AcquireSegment.class,
                    in -> new AcquireSegment(in.utf(), in.utf()),
                    (out, acquire) -> out.utf(acquire.reader()).utf(acquire.segment())),
            new Kind<>(6, UpdateDistance.class, GroupRecordFormat::readDistance, GroupRecordFormat::writeDistance),
            new Kind<>(7, CompleteSegment.class, GroupRecordFormat::readComplete, GroupRecordFormat::writeComplete),
            new Kind<>(8, PassCheckpoint.class, GroupRecordFormat::readPass, GroupRecordFormat::writePass),
            Kind.singleRevision(
                    9,
                    CreateCheckpoint.class,
                    in -> new CreateCheckpoint(in.utf()),
                    (out, create) -> out.utf(create.checkpoint())),
            Kind.singleRevision(
                    10,
                    ClearCheckpointsBefore.class,
                    in -> new ClearCheckpointsBefore(in.utf()),
                    (out, clear) -> out.utf(clear.checkpoint())),
            Kind.singleRevision(
                    11, SetPublished.class, in -> new SetPublished(in.bool()), (out, set) -> out.bool(set.published())),
            Kind.singleRevision(
                    12, SetUpdating.class, in -> new SetUpdating(in.bool()), (out, set) -> out.bool(set.updating())),
            Kind.singleRevision(
                    13,
                    RemoveOutstandingCheckpoints.class,
                    in -> new RemoveOutstandingCheckpoints(),
                    (out, remove) -> {}));

    private static final Map<Integer, Kind<?>> BY_CODE =
            KINDS.stream().collect(Collectors.toUnmodifiableMap(Kind::code, kind -> kind));
    private static final Map<Class<?>, Kind<?>> BY_CLASS =
            KINDS.stream().collect(Collectors.toUnmodifiableMap(Kind::type, kind -> kind));

    private GroupRecordFormat() {}

    public static byte[] toBytes(GroupRecord change) {
        Kind<?> kind = BY_CLASS.get(change.getClass());
        if (kind == null) {
            throw new IllegalStateException("no serializer registered for " + change.getClass());
        }
        return ByteArrayCodec.write(out -> {
            ByteBuf object = Unpooled.buffer();
            kind.write(object, change);
            out.writeBytes(object, FORMAT_BYTES).writeByte(kind.code()).writeBytes(object);
        });
    }

    /**
     * Writes a start record. Revision 0: serialized configuration, start offsets and end offsets. Revision 1: start
     * offsets with key ranges. Revision 2: the updating flag, always false.
     */
    private static void writeStart(ByteBuf out, Start start) {
        SortedMap<String, Long> offsets = new TreeMap<>();
        start.starts().forEach((segment, position) -> offsets.put(segment, position.offset()));
        VersionedWriter.write(
                out,
                VERSION,
                fields -> {
                    GroupStateFormat.writeBuffer(fields, bytes -> GroupConfigFormat.write(bytes, start.config()));
                    GroupFieldCodec.writeOffsets(fields, offsets);
                    GroupFieldCodec.writeOffsets(fields, start.ends());
                },
                fields -> GroupFieldCodec.writePositions(fields, start.starts()),
                fields -> fields.bool(false));
    }

    /** Revision 0: the reader. Revision 1, only if it has one: its dead-letter stream. */
    private static void writeAdd(ByteBuf out, AddReader add) {
        Consumer<VersionedWriter> reader = fields -> fields.utf(add.reader());
        add.deadLetterStream()
                .ifPresentOrElse(
                        stream -> VersionedWriter.write(out, VERSION, reader, fields -> fields.utf(stream.toString())),
                        () -> VersionedWriter.write(out, VERSION, reader));
    }

    /** Revision 0: checkpoint, reader and offsets. Revision 1, only if there is any: the progress. */
    private static void writePass(ByteBuf out, PassCheckpoint pass) {
        Consumer<VersionedWriter> offsets = fields ->
                GroupFieldCodec.writeOffsets(fields.utf(pass.checkpoint()).utf(pass.reader()), pass.offsets());
        if (pass.progress().isEmpty()) {
            VersionedWriter.write(out, VERSION, offsets);
        } else {
            VersionedWriter.write(
                    out, VERSION, offsets, fields -> SegmentProgressFormat.write(fields, pass.progress()));
        }
    }

    private static void writeDistance(ByteBuf out, UpdateDistance update) {
        VersionedWriter.write(
                out,
                VERSION,
                fields -> fields.utf(update.reader()).i64(update.distance()),
                fields -> GroupFieldCodec.writePositions(fields, update.positions()));
    }

    /**
     * Writes a segment completion. Revision 0: reader, segment and a map from successor to predecessor IDs. Revision 1:
     * the key ranges of the segment and its successors.
     */
    private static void writeComplete(ByteBuf out, CompleteSegment complete) {
        SortedMap<String, Optional<KeyRange>> ranges = new TreeMap<>();
        ranges.put(complete.segment(), complete.range());
        complete.successors().forEach((segment, successor) -> ranges.put(segment, successor.range()));
        VersionedWriter.write(
                out,
                VERSION,
                fields -> {
                    fields.utf(complete.reader()).utf(complete.segment());
                    fields.map(new TreeMap<>(complete.successors()), (segment, successor) -> {
                        fields.utf(segment);
                        GroupFieldCodec.writeIds(fields, new TreeSet<>(successor.predecessors()));
                    });
                },
                fields -> GroupStateFormat.writeRanges(fields, ranges));
    }

    public static GroupRecord fromBytes(ByteBuf in) {
        if (in.readableBytes() <= FORMAT_BYTES) {
            throw new WireFormatException("reader group record is too short: " + in.readableBytes() + " bytes");
        }
        int code = in.getUnsignedByte(in.readerIndex() + FORMAT_BYTES);
        // Strip the type byte to obtain a regular versioned object.
        ByteBuf object = Unpooled.buffer(in.readableBytes());
        object.writeBytes(in, FORMAT_BYTES);
        object.writeBytes(in.skipBytes(1));
        VersionedObject revisions = VersionedReader.read(object, VERSION);
        Kind<?> kind = BY_CODE.get(code);
        if (kind == null) {
            throw new WireFormatException("unknown reader group record type " + code);
        }
        return kind.reader().apply(revisions);
    }

    private static Start readStart(VersionedObject revisions) {
        VersionedReader fields = revisions.required(0);
        GroupConfig config = GroupConfigFormat.read(GroupStateFormat.readBuffer(fields));
        SortedMap<String, SegmentPosition> starts = new TreeMap<>();
        GroupFieldCodec.readOffsets(fields)
                .forEach((segment, offset) -> starts.put(segment, new SegmentPosition(offset, Optional.empty())));
        Map<String, Long> ends = GroupFieldCodec.readOffsets(fields);
        revisions.revision(1).ifPresent(revision1 -> starts.putAll(GroupFieldCodec.readPositions(revision1)));
        return new Start(config, starts, ends);
    }

    private static PassCheckpoint readPass(VersionedObject revisions) {
        VersionedReader fields = revisions.required(0);
        return new PassCheckpoint(
                fields.utf(),
                fields.utf(),
                GroupFieldCodec.readOffsets(fields),
                revisions.revision(1).map(SegmentProgressFormat::read).orElseGet(TreeMap::new));
    }

    private static UpdateDistance readDistance(VersionedObject revisions) {
        VersionedReader fields = revisions.required(0);
        return new UpdateDistance(
                fields.utf(),
                fields.i64(),
                revisions.revision(1).map(GroupFieldCodec::readPositions).orElseGet(TreeMap::new));
    }

    private static CompleteSegment readComplete(VersionedObject revisions) {
        VersionedReader fields = revisions.required(0);
        String reader = fields.utf();
        String segment = fields.utf();
        Map<String, KeyRange> ranges =
                revisions.revision(1).map(GroupStateFormat::readRanges).orElseGet(TreeMap::new);
        SortedMap<String, FutureSegment> successors = new TreeMap<>();
        for (int remaining = fields.count(3); remaining > 0; remaining--) {
            String name = fields.utf();
            successors.put(
                    name, new FutureSegment(GroupFieldCodec.readIds(fields), Optional.ofNullable(ranges.get(name))));
        }
        return new CompleteSegment(reader, segment, Optional.ofNullable(ranges.get(segment)), successors);
    }
}
