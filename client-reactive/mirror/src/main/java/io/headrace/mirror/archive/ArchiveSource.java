/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.InvalidProtocolBufferException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamIdentity;
import io.headrace.client.StreamName;
import io.headrace.client.StreamSegment;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.spi.SegmentBounds;
import io.headrace.client.spi.Successor;
import io.headrace.codecs.control.archive.ArchivedEntry;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.mirror.endpoint.GroupDefinition;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.NamePageReader;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.endpoint.TablePageReader;
import io.headrace.mirror.endpoint.TableSegmentState;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.claim.GuardedStorage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufInputStream;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.UUID;

/** A mirror source that reads an archive's latest restore point. */
public final class ArchiveSource implements MirrorSource {
    private final ArchiveManifest contents;
    private final ArchiveFileStore files;

    ArchiveSource(ArchiveManifest contents, ArchiveFileStore files) {
        this.contents = contents;
        this.files = files;
    }

    /**
     * Opens the latest restore point. Fails with {@link NotFoundException} if none exists. Must be called on the event
     * loop.
     */
    public static Future<MirrorSource> open(ChunkStorage storage, CallbackExecutor loop) {
        ArchiveFileStore files = new ArchiveFileStore(GuardedStorage.readOnly(storage), loop);
        return files.readLatestPoint()
                .map(newest -> newest.<MirrorSource>map(point -> new ArchiveSource(point.contents(), files))
                        .orElseThrow(() -> new NotFoundException(
                                "archive not found: this location has no restore point; check the URI"
                                        + " and that a backup has completed")));
    }

    private static <T> Future<T> lookup(Map<?, T> all, Object name) {
        T value = all.get(name);
        return value == null
                ? Future.failedFuture(new NotFoundException("archive does not contain " + name))
                : Future.succeededFuture(value);
    }

    @Override
    public Future<Boolean> hasScope(String scope) {
        return Future.succeededFuture(contents.scopes.contains(scope));
    }

    @Override
    public Future<Optional<UUID>> scopeId(String scope) {
        return contents.scopes.contains(scope)
                ? Future.succeededFuture(Optional.ofNullable(contents.scopeIds.get(scope)))
                : scopeNotFound(scope);
    }

    @Override
    public Future<ScopeConfiguration> settings(String scope) {
        return Future.succeededFuture(contents.scopeSettings.getOrDefault(scope, ScopeConfiguration.defaults()));
    }

    @Override
    public NamePageReader streams(String scope) {
        if (!contents.scopes.contains(scope)) {
            return () -> scopeNotFound(scope);
        }
        // The names are in memory anyway, so they form one page.
        Iterator<List<String>> pages = List.of(contents.streams.keySet().stream()
                        .filter(stream -> stream.scope().equals(scope))
                        .map(StreamName::name)
                        .toList())
                .iterator();
        return () -> Future.succeededFuture(pages.hasNext() ? pages.next() : List.of());
    }

    private <T> Future<T> scopeNotFound(String scope) {
        return Future.failedFuture(new NotFoundException(
                "archive does not contain scope " + scope + "; available scopes: " + contents.scopes));
    }

    @Override
    public boolean isBackup() {
        return true;
    }

    @Override
    public Future<StreamConfiguration> configuration(StreamName stream) {
        return lookup(contents.streams, stream).map(StreamManifest::settings);
    }

    @Override
    public Future<StreamIdentity> identity(StreamName stream) {
        return firstSegments(stream)
                .map(first -> new StreamIdentity(
                        Optional.empty(),
                        first.stream()
                                .mapToInt(segment -> SegmentName.numberOf(segment.id()))
                                .min()
                                .orElseThrow()));
    }

    @Override
    public Future<List<StreamSegment>> firstSegments(StreamName stream) {
        return lookup(contents.streams, stream)
                .map(record -> record.history().get(0).segments());
    }

    @Override
    public Future<StreamEpoch> oldestEpoch(StreamName stream) {
        return lookup(contents.streams, stream).map(StreamManifest::oldestEpoch);
    }

    @Override
    public Future<List<StreamSegment>> currentSegments(StreamName stream) {
        return lookup(contents.streams, stream)
                .map(record ->
                        record.isSealed() ? List.of() : record.lastEpoch().segments());
    }

    @Override
    public Future<SortedMap<Long, Long>> head(StreamName stream) {
        return lookup(contents.streams, stream).map(StreamManifest::head);
    }

    @Override
    public Future<List<Successor>> successors(StreamName stream, long segment) {
        return lookup(contents.streams, stream).map(record -> record.successors(segment));
    }

    @Override
    public Future<Optional<SegmentBounds>> bounds(StreamName stream, long segment) {
        return lookup(contents.streams, stream).map(record -> record.bounds(segment));
    }

    @Override
    public Future<Long> creationTime(StreamName stream, long segment) {
        return lookup(contents.streams, stream)
                .map(record -> record.history().stream()
                        .filter(epoch -> epoch.segments().stream().anyMatch(candidate -> candidate.id() == segment))
                        .findFirst()
                        .map(epoch -> epoch.createdMillis())
                        .orElse(0L));
    }

    @Override
    public Future<ByteBuf> read(StreamName stream, long segment, long from, int maxBytes) {
        return segment(stream, segment).compose(record -> {
            PieceFile piece = record.pieceAt(from);
            return files.read(piece.file(), from - piece.from(), (int) Math.min(maxBytes, piece.end() - from));
        });
    }

    private Future<SegmentManifest> segment(StreamName stream, long segment) {
        return lookup(contents.streams, stream).map(record -> {
            SegmentManifest found = record.segment(segment);
            if (found == null) {
                throw new NotFoundException("archive does not contain segment " + segment + " of stream " + stream);
            }
            return found;
        });
    }

    @Override
    public Future<Long> mark(StreamName stream, long segment) {
        return segment(stream, segment).map(SegmentManifest::mark);
    }

    @Override
    public Future<Optional<Map<UUID, Long>>> producerAttributes(StreamName stream, long segment) {
        return segment(stream, segment).map(record -> Optional.of(record.producerAttributes()));
    }

    /** Does nothing, because an archive has no writers. */
    @Override
    public Future<Void> seal(StreamName stream) {
        return Future.succeededFuture();
    }

    @Override
    public Future<GroupDefinition> group(String scope, String group) {
        return lookup(contents.groups, new StreamName(scope, Names.readerGroupStream(group)));
    }

    @Override
    public Future<List<TableName>> tables(String scope) {
        return Future.succeededFuture(contents.tables.keySet().stream()
                .filter(table -> table.scope().equals(scope))
                .toList());
    }

    @Override
    public Future<TableConfiguration> configuration(TableName table) {
        return lookup(contents.tables, table);
    }

    @Override
    public Future<StreamIdentity> identity(TableName table) {
        return lookup(contents.tables, table).map(new StreamIdentity(Optional.empty(), 0));
    }

    @Override
    public Future<List<String>> segments(TableName table) {
        return configuration(table).map(settings -> ArchiveManifest.segmentsOf(table, settings));
    }

    @Override
    public Future<Optional<List<String>>> tableSegments(String scope) {
        return Future.succeededFuture(Optional.of(inScope(scope, contents.standaloneTableSegments())));
    }

    @Override
    public Set<String> incomplete(String scope) {
        return Set.copyOf(inScope(scope, contents.incomplete));
    }

    private static List<String> inScope(String scope, Set<String> names) {
        return names.stream()
                .filter(name -> name.equals(scope) || name.startsWith(scope + '/'))
                .toList();
    }

    @Override
    public Future<TableSegmentState> tableState(String segment) {
        return lookup(contents.tableSegments, segment)
                .map(record -> new TableSegmentState(
                        record.keyLength(),
                        0,
                        record.pages().stream()
                                .mapToLong(ArchiveDataFile::length)
                                .sum(),
                        0));
    }

    @Override
    public TablePageReader entries(String segment, TableSegmentState state) {
        Future<Iterator<ArchiveDataFile>> remaining = lookup(contents.tableSegments, segment)
                .map(record -> record.pages().iterator());
        return () -> remaining.compose(
                pages -> pages.hasNext() ? readPage(pages.next()) : Future.succeededFuture(List.of()));
    }

    private Future<List<TableEntry>> readPage(ArchiveDataFile page) {
        return files.read(page, 0, (int) page.length()).map(ArchiveSource::parseEntries);
    }

    private static List<TableEntry> parseEntries(ByteBuf bytes) {
        List<TableEntry> entries = new ArrayList<>();
        try (ByteBufInputStream in = new ByteBufInputStream(bytes)) {
            for (ArchivedEntry entry = ArchivedEntry.parseDelimitedFrom(in);
                    entry != null;
                    entry = ArchivedEntry.parseDelimitedFrom(in)) {
                byte[] key = entry.getKey().toByteArray();

                entries.add(new TableEntry(
                        new TableKey(Unpooled.wrappedBuffer(key), 0),
                        Unpooled.wrappedBuffer(entry.getValue().toByteArray())));
            }
        } catch (InvalidProtocolBufferException e) {
            throw new RejectedException("archive is corrupt: cannot parse table entries: " + e);
        } catch (IOException e) {
            throw new AssertionError(e); // in-memory reads cannot fail
        }
        return entries;
    }
}
