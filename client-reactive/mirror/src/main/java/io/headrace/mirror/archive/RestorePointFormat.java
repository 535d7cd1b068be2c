/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.InvalidProtocolBufferException;
import io.headrace.client.ProtocolException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.mirror.ControllerMessages;
import io.headrace.client.spi.mirror.StreamEpoch;
import io.headrace.codecs.control.KeyValueTableConfig;
import io.headrace.codecs.control.MirrorBegin;
import io.headrace.codecs.control.ReaderGroupConfiguration;
import io.headrace.codecs.control.StreamInfo;
import io.headrace.codecs.control.archive.ArchivePoint;
import io.headrace.codecs.control.archive.ArchivedEntries;
import io.headrace.codecs.control.archive.ArchivedPage;
import io.headrace.codecs.control.archive.ArchivedPiece;
import io.headrace.codecs.control.archive.ArchivedSegment;
import io.headrace.codecs.control.archive.ArchivedStream;
import io.headrace.codecs.control.archive.ArchivedTable;
import io.headrace.codecs.name.Names;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;

/** Serializes and deserializes restore points; see {@code archive.proto}. */
final class RestorePointFormat {
    private static final int FORMAT_VERSION = 1;

    /** Marks a point with a stream of records, which earlier versions would restore as a stream of values. */
    private static final int RECORDS_VERSION = 2;

    private RestorePointFormat() {}

    static byte[] toBytes(ArchiveManifest contents, long timeMillis) {
        boolean hasRecords = contents.streams.values().stream()
                .anyMatch(stream -> stream.settings().format() == StreamFormat.RECORDS);
        ArchivePoint.Builder point = ArchivePoint.newBuilder()
                .setFormat(hasRecords ? RECORDS_VERSION : FORMAT_VERSION)
                .setMirror(contents.mirror.toString())
                .setTimeMillis(timeMillis)
                .addAllScopes(contents.scopes);
        contents.streams.forEach((name, stream) -> point.addStreams(toProto(name, stream)));
        contents.groups.forEach((name, group) ->
                point.addGroups(ControllerMessages.toProto(name.scope(), Names.groupOf(name.name()), group)));
        contents.tables.forEach((name, table) -> point.addTables(toProto(name, table)));
        return point.build().toByteArray();
    }

    private static ArchivedStream toProto(StreamName name, StreamManifest stream) {
        ArchivedStream.Builder proto = ArchivedStream.newBuilder()
                .setBegin(MirrorBegin.newBuilder()
                        .setConfiguration(ControllerMessages.toProto(name, stream.settings()))
                        .addAllHistory(stream.history().stream()
                                .map(ControllerMessages::toProto)
                                .toList()))
                .putAllHead(stream.cut())
                .setIsSealed(stream.isSealed());
        for (SegmentManifest segment : stream.segments()) {
            SegmentBounds bounds = segment.bounds();
            ArchivedSegment.Builder builder = ArchivedSegment.newBuilder()
                    .setSegmentId(segment.segment().id())
                    .setStart(bounds.start())
                    .setEnd(bounds.end())
                    .setIsSealed(bounds.isSealed())
                    .setMark(Math.max(-1, segment.mark()));
            segment.pieces()
                    .forEach(piece -> builder.addPieces(ArchivedPiece.newBuilder()
                            .setFrom(piece.from())
                            .setLength(piece.length())
                            .setFile(piece.file())));
            proto.addSegments(builder);
        }
        return proto.build();
    }

    private static ArchivedTable toProto(TableName name, TableManifest table) {
        TableConfiguration settings = table.settings();
        ArchivedTable.Builder proto = ArchivedTable.newBuilder()
                .setConfiguration(KeyValueTableConfig.newBuilder()
                        .setScope(name.scope())
                        .setKvtName(name.name())
                        .setPartitionCount(settings.partitions())
                        .setPrimaryKeyLength(settings.primaryKeyBytes())
                        .setSecondaryKeyLength(settings.secondaryKeyBytes())
                        .setRolloverSizeBytes(settings.rolloverBytes()));
        table.segments().forEach((id, pages) -> {
            ArchivedEntries.Builder entries = ArchivedEntries.newBuilder();
            pages.forEach(page -> entries.addPages(ArchivedPage.newBuilder()
                    .setFile(page.file())
                    .setLength(page.length())
                    .setLastKey(page.lastKey())));
            proto.putSegments(id, entries.build());
        });
        return proto.build();
    }

    /**
     * Deserializes a restore point.
     *
     * @throws ProtocolException if the bytes are not a valid restore point
     * @throws RejectedException if the format version is not supported
     */
    static ArchiveManifest fromBytes(byte[] bytes) {
        ArchivePoint point;
        try {
            point = ArchivePoint.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new ProtocolException("archive is corrupt: cannot parse the latest restore point: " + e);
        }
        if (point.getFormat() != FORMAT_VERSION && point.getFormat() != RECORDS_VERSION) {
            throw new RejectedException("unsupported archive format " + point.getFormat() + " (expected "
                    + FORMAT_VERSION + " or " + RECORDS_VERSION + "); upgrade Headrace");
        }
        ArchiveManifest contents = new ArchiveManifest(UUID.fromString(point.getMirror()));
        contents.scopes.addAll(point.getScopesList());
        for (ArchivedStream stream : point.getStreamsList()) {
            StreamInfo info = stream.getBegin().getConfiguration().getStreamInfo();
            contents.streams.put(new StreamName(info.getScope(), info.getStream()), fromProto(stream));
        }
        for (ReaderGroupConfiguration group : point.getGroupsList()) {
            contents.groups.put(
                    new StreamName(group.getScope(), Names.readerGroupStream(group.getReaderGroupName())),
                    ControllerMessages.fromProto(group));
        }
        for (ArchivedTable table : point.getTablesList()) {
            KeyValueTableConfig settings = table.getConfiguration();
            contents.tables.put(new TableName(settings.getScope(), settings.getKvtName()), fromProto(table));
        }
        return contents;
    }

    private static StreamManifest fromProto(ArchivedStream stream) {
        List<StreamEpoch> history = stream.getBegin().getHistoryList().stream()
                .map(ControllerMessages::fromProto)
                .toList();
        Map<Long, StreamSegment> ranges = new HashMap<>();
        history.forEach(epoch -> epoch.segments().forEach(segment -> ranges.put(segment.id(), segment)));
        return new StreamManifest(
                ControllerMessages.fromProto(stream.getBegin().getConfiguration()),
                history,
                stream.getSegmentsList().stream()
                        .map(segment -> fromProto(ranges, segment))
                        .toList(),
                stream.getHeadMap(),
                stream.getIsSealed());
    }

    private static SegmentManifest fromProto(Map<Long, StreamSegment> ranges, ArchivedSegment segment) {
        StreamSegment range = ranges.get(segment.getSegmentId());
        if (range == null) {
            throw new ProtocolException(
                    "archive is corrupt: segment " + segment.getSegmentId() + " does not belong to any epoch");
        }
        return new SegmentManifest(
                range,
                new SegmentBounds(segment.getStart(), segment.getEnd(), segment.getIsSealed()),
                segment.getMark() < 0 ? SegmentManifest.NO_MARK : segment.getMark(),
                segment.getPiecesList().stream()
                        .map(piece -> new PieceFile(piece.getFrom(), piece.getLength(), piece.getFile()))
                        .toList());
    }

    private static TableManifest fromProto(ArchivedTable table) {
        KeyValueTableConfig settings = table.getConfiguration();
        TableManifest record = new TableManifest(new TableConfiguration(
                settings.getPartitionCount(),
                settings.getPrimaryKeyLength(),
                settings.getSecondaryKeyLength(),
                settings.getRolloverSizeBytes()));
        // Version 0.1.0 stored the segments of a recreated table after those of the deleted table.
        List<ArchivedEntries> all = List.copyOf(new TreeMap<>(table.getSegmentsMap()).values());
        List<ArchivedEntries> last = all.subList(Math.max(0, all.size() - settings.getPartitionCount()), all.size());
        for (int id = 0; id < last.size(); id++) {
            record.segments()
                    .put(
                            (long) id,
                            last.get(id).getPagesList().stream()
                                    .map(page ->
                                            new TableManifest.Page(page.getFile(), page.getLength(), page.getLastKey()))
                                    .toList());
        }
        return record;
    }
}
