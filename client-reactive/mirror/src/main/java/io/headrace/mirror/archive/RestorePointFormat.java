/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.headrace.client.ProtocolException;
import io.headrace.client.RejectedException;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.spi.SegmentBounds;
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
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.remote.ControllerMessages;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.zip.CRC32C;

/** Serializes and deserializes restore points; see {@code archive.proto}. */
final class RestorePointFormat {
    private static final int FORMAT_VERSION = 4;

    /** The format of version 0.3.0, the first with checksums. */
    private static final int OLDEST_FORMAT = 3;

    /** The size of the trailing checksum field, including its tag. */
    private static final int CHECKSUM_BYTES = 5;

    private RestorePointFormat() {}

    static byte[] toBytes(ArchiveManifest contents, long timeMillis) {
        ArchivePoint.Builder point = ArchivePoint.newBuilder()
                .setFormat(FORMAT_VERSION)
                .setMirror(contents.mirror.toString())
                .setTimeMillis(timeMillis)
                .addAllScopes(contents.scopes)
                .addAllIncomplete(contents.incomplete);
        contents.scopeIds.forEach((scope, id) -> point.putScopeIds(scope, id.toString()));
        contents.scopeSettings.forEach(
                (scope, settings) -> point.addScopeSettings(ControllerMessages.toProto(scope, settings)));
        contents.streams.forEach((name, stream) -> point.addStreams(toProto(name, stream)));
        contents.groups.forEach((name, group) ->
                point.addGroups(ControllerMessages.toProto(name.scope(), Names.groupOf(name.name()), group)));
        contents.tables.forEach((name, table) -> point.addTables(toProto(name, table, contents)));
        for (String name : contents.standaloneTableSegments()) {
            TableSegmentManifest segment = Objects.requireNonNull(contents.tableSegments.get(name));
            point.putTableSegments(
                    name, toProto(segment).setKeyLength(segment.keyLength()).build());
        }
        ByteString body = point.build().toByteString();
        // Concatenated messages parse as one.
        return body.concat(ArchivePoint.newBuilder()
                        .setChecksum(checksum(body.asReadOnlyByteBuffer()))
                        .build()
                        .toByteString())
                .toByteArray();
    }

    private static int checksum(ByteBuffer bytes) {
        CRC32C checksum = new CRC32C();
        checksum.update(bytes);
        return (int) checksum.getValue();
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
                            .setLength(piece.file().length())
                            .setFile(piece.file().name())
                            .addAllChecksums(piece.file().checksums())));
            segment.producerAttributes().forEach((id, value) -> builder.putProducerAttributes(id.toString(), value));
            proto.addSegments(builder);
        }
        return proto.build();
    }

    private static ArchivedTable toProto(TableName name, TableConfiguration settings, ArchiveManifest contents) {
        ArchivedTable.Builder proto = ArchivedTable.newBuilder()
                .setConfiguration(KeyValueTableConfig.newBuilder()
                        .setScope(name.scope())
                        .setKvtName(name.name())
                        .setPartitionCount(settings.partitions())
                        .setPrimaryKeyLength(settings.primaryKeyBytes())
                        .setSecondaryKeyLength(settings.secondaryKeyBytes())
                        .setRolloverSizeBytes(settings.rolloverBytes()));
        for (String segment : ArchiveManifest.segmentsOf(name, settings)) {
            proto.putSegments(
                    proto.getSegmentsCount(),
                    toProto(Objects.requireNonNull(contents.tableSegments.get(segment)))
                            .build());
        }
        return proto.build();
    }

    private static ArchivedEntries.Builder toProto(TableSegmentManifest segment) {
        ArchivedEntries.Builder entries = ArchivedEntries.newBuilder();
        for (ArchiveDataFile page : segment.pages()) {
            entries.addPages(ArchivedPage.newBuilder()
                    .setFile(page.name())
                    .setLength(page.length())
                    .addAllChecksums(page.checksums()));
        }
        return entries;
    }

    /**
     * Deserializes a restore point.
     *
     * @param file the name to report in errors
     * @throws ProtocolException if the bytes are not a valid restore point
     * @throws RejectedException if the format version is not supported
     */
    static ArchiveManifest fromBytes(String file, byte[] bytes) {
        ArchivePoint point;
        try {
            point = ArchivePoint.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw corrupt(file, "cannot be parsed");
        }
        if (point.getFormat() > FORMAT_VERSION) {
            throw new RejectedException("unsupported archive format " + point.getFormat() + " (expected at most "
                    + FORMAT_VERSION + "); upgrade Headrace");
        }
        if (!point.hasChecksum() && point.getFormat() > 0 && point.getFormat() < OLDEST_FORMAT) {
            throw olderFormat();
        }
        if (!point.hasChecksum()
                || point.getChecksum() != checksum(ByteBuffer.wrap(bytes, 0, bytes.length - CHECKSUM_BYTES))) {
            throw corrupt(file, "is truncated or does not match its checksum");
        }
        ArchiveManifest contents = new ArchiveManifest(UUID.fromString(point.getMirror()));
        contents.scopes.addAll(point.getScopesList());
        point.getScopeIdsMap().forEach((scope, id) -> contents.scopeIds.put(scope, UUID.fromString(id)));
        point.getScopeSettingsList()
                .forEach(config -> contents.scopeSettings.put(config.getScope(), ControllerMessages.fromProto(config)));
        for (ArchivedStream stream : point.getStreamsList()) {
            StreamInfo info = stream.getBegin().getConfiguration().getStreamInfo();
            contents.streams.put(new StreamName(info.getScope(), info.getStream()), fromProto(stream));
        }
        for (ReaderGroupConfiguration group : point.getGroupsList()) {
            contents.groups.put(
                    new StreamName(group.getScope(), Names.readerGroupStream(group.getReaderGroupName())),
                    ControllerMessages.fromProto(group));
        }
        point.getTablesList().forEach(table -> addTable(table, contents));
        point.getTableSegmentsMap()
                .forEach((name, entries) -> contents.tableSegments.put(
                        name, new TableSegmentManifest(entries.getKeyLength(), pages(entries))));
        contents.incomplete.addAll(point.getIncompleteList());
        return contents;
    }

    /** A file has no checksums if version 0.3.0 continued an older archive. */
    private static ArchiveDataFile dataFile(String name, long length, List<Integer> checksums) {
        if (length > 0 && checksums.isEmpty()) {
            throw olderFormat();
        }
        return new ArchiveDataFile(name, length, checksums);
    }

    private static RejectedException olderFormat() {
        return new RejectedException(
                "the archive was first written by a version before 0.3.0, which is no longer supported; no data was"
                        + " modified. Restore it with headrace mirror of version 0.3.0, and back up to a new location");
    }

    private static ProtocolException corrupt(String file, String problem) {
        return new ProtocolException("archive is corrupt: restore point " + file + " " + problem
                + "; replace the file or use another archive");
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
        SegmentManifest manifest = new SegmentManifest(
                range,
                new SegmentBounds(segment.getStart(), segment.getEnd(), segment.getIsSealed()),
                segment.getMark() < 0 ? SegmentManifest.NO_MARK : segment.getMark(),
                segment.getPiecesList().stream()
                        .map(piece -> new PieceFile(
                                piece.getFrom(),
                                dataFile(piece.getFile(), piece.getLength(), piece.getChecksumsList())))
                        .toList());
        manifest.setProducerAttributes(segment.getProducerAttributesMap().entrySet().stream()
                .collect(Collectors.toMap(entry -> UUID.fromString(entry.getKey()), Map.Entry::getValue)));
        return manifest;
    }

    private static void addTable(ArchivedTable table, ArchiveManifest contents) {
        KeyValueTableConfig settings = table.getConfiguration();
        TableName name = new TableName(settings.getScope(), settings.getKvtName());
        TableConfiguration configuration = TableConfiguration.of(
                        settings.getPartitionCount(), settings.getPrimaryKeyLength(), settings.getSecondaryKeyLength())
                .withRolloverBytes(settings.getRolloverSizeBytes());
        contents.putTable(name, configuration);
        List<String> segments = ArchiveManifest.segmentsOf(name, configuration);
        for (int id = 0; id < segments.size(); id++) {
            contents.setPages(segments.get(id), pages(table.getSegmentsOrThrow(id)));
        }
    }

    private static List<ArchiveDataFile> pages(ArchivedEntries entries) {
        return entries.getPagesList().stream()
                .map(page -> dataFile(page.getFile(), page.getLength(), page.getChecksumsList()))
                .toList();
    }
}
