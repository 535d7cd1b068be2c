/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.ByteString;
import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.RejectedException;
import io.headrace.client.ScopeConfiguration;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.codecs.control.archive.ArchivedEntry;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.mirror.BoundedFanOut;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.ByteRange;
import io.headrace.mirror.endpoint.ByteRangeReader;
import io.headrace.mirror.endpoint.GroupDefinition;
import io.headrace.mirror.endpoint.MirrorSource;
import io.headrace.mirror.endpoint.MirrorTarget;
import io.headrace.mirror.endpoint.StreamEpoch;
import io.headrace.mirror.endpoint.TablePageReader;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.headrace.tiering.claim.ArchiveClaim;
import io.headrace.tiering.claim.GuardedStorage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * A mirror target that writes to an archive. Data is written to files immediately, but becomes visible only when
 * {@link #complete} writes the next restore point.
 *
 * <p>All changes go through an {@link ArchiveClaim}, which arbitrates between concurrent backups.
 */
public final class ArchiveTarget implements MirrorTarget {
    private final ArchiveClaim claim;
    private final ArchiveFileStore files;
    private final ArchiveManifest contents;
    private final MirrorSource source;

    /** The files referenced by the latest restore point. Initially also includes files from incomplete backups. */
    private Set<String> retainedFiles;

    /** A restore point whose write has an unknown outcome. It is retried before any other is written. */
    private @Nullable PendingPoint unconfirmedPoint;

    private boolean isChanged;

    /** A missing data file of each stream that has any. Incremental backups would not otherwise notice. */
    private final Map<StreamName, String> missingFiles = new HashMap<>();

    private ArchiveTarget(ArchiveClaim claim, CallbackExecutor loop, ArchiveManifest contents) {
        this.claim = claim;
        this.files = new ArchiveFileStore(claim.guarded(), loop);
        this.contents = contents;
        this.source = new ArchiveSource(contents, files);
        this.retainedFiles = claim.inheritedChunks();
        contents.streams.forEach((name, stream) -> stream.files().stream()
                .filter(file -> !claim.inheritedChunks().contains(file))
                .findFirst()
                .ifPresent(file -> missingFiles.put(name, file)));
    }

    /**
     * Opens an archive without modifying it. Fails with {@link ConflictException} if it belongs to a different mirror.
     * Must be called on the event loop.
     */
    public static Future<MirrorTarget> open(ChunkStorage storage, CallbackExecutor loop, UUID mirror) {
        ArchiveFileStore files = new ArchiveFileStore(GuardedStorage.readOnly(storage), loop);
        return files.readLatestPoint().compose(newest -> {
            ArchiveManifest contents =
                    newest.map(ArchiveFileStore.RestorePoint::contents).orElseGet(() -> new ArchiveManifest(mirror));
            if (!contents.mirror.equals(mirror)) {
                return Future.failedFuture(new ConflictException("archive belongs to a different source (mirror ID "
                        + contents.mirror + "); if only the source's address has changed, add --id " + contents.mirror
                        + "; otherwise, back up to a new archive"));
            }
            int point = newest.map(ArchiveFileStore.RestorePoint::number).orElse(0);
            return ArchiveFileStore.<ArchiveClaim>toFuture(opened -> ArchiveClaim.open(storage, point, loop, opened))
                    .map(claim -> new ArchiveTarget(claim, loop, contents));
        });
    }

    @Override
    public MirrorSource contents() {
        return source;
    }

    @Override
    public Future<Void> createScope(String scope) {
        isChanged |= contents.scopes.add(scope);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> configureScope(String scope, ScopeConfiguration settings) {
        isChanged |= settings.equals(ScopeConfiguration.defaults())
                ? contents.scopeSettings.remove(scope) != null
                : !settings.equals(contents.scopeSettings.put(scope, settings));
        return Future.succeededFuture();
    }

    @Override
    public Optional<UUID> origin(String scope) {
        return Optional.ofNullable(contents.scopeIds.get(scope));
    }

    @Override
    public void setOrigin(String scope, UUID id) {
        isChanged |= !id.equals(contents.scopeIds.put(scope, id));
    }

    @Override
    public Future<Optional<Integer>> epoch(StreamName stream) {
        String missing = missingFiles.get(stream);
        if (missing != null) {
            return Future.failedFuture(new RejectedException(
                    "archive is corrupt: file " + missing + " is missing; replace the file or start a new archive"));
        }
        return Future.succeededFuture(Optional.ofNullable(contents.streams.get(stream))
                .map(record -> record.lastEpoch().number()));
    }

    private Future<Void> update(StreamName stream, Consumer<StreamManifest> change) {
        StreamManifest record = contents.streams.get(stream);
        if (record == null) {
            return Future.failedFuture(new NotFoundException("archive does not contain stream " + stream));
        }
        try {
            change.accept(record);
        } catch (ConflictException e) {
            return Future.failedFuture(e);
        }
        isChanged = true;
        return Future.succeededFuture();
    }

    private Future<Void> update(StreamName stream, long segment, Consumer<SegmentManifest> change) {
        return update(stream, record -> {
            SegmentManifest found = record.segment(segment);
            if (found != null) {
                change.accept(found);
            }
        });
    }

    @Override
    public Future<Void> createStream(StreamName stream, StreamConfiguration settings, List<StreamEpoch> history) {
        contents.streams.computeIfAbsent(stream, name -> new StreamManifest(settings, history));
        isChanged = true;
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> configure(StreamName stream, StreamConfiguration settings) {
        return update(stream, record -> record.configure(settings));
    }

    @Override
    public Future<Void> advance(StreamName stream, StreamEpoch next) {
        return update(stream, record -> record.advance(next));
    }

    @Override
    public Future<Void> skip(StreamName stream, long segment, long to) {
        return update(stream, segment, record -> record.skip(to));
    }

    @Override
    public Future<Long> append(StreamName stream, ByteRange range, ByteRangeReader reader) {
        return writeFiles(range, reader)
                .compose(pieces -> update(stream, range.segment(), record -> {
                    if (record.bounds().end() != range.from()) {
                        throw new ConflictException("archived segment of stream " + stream
                                + " does not have the expected length " + range.from());
                    }
                    pieces.forEach(record::append);
                }))
                .map(range.to());
    }

    /** Writes the range to one or more files and returns the resulting pieces. */
    private Future<List<PieceFile>> writeFiles(ByteRange range, ByteRangeReader reader) {
        List<PieceFile> written = new ArrayList<>();
        return AsyncRepeater.until(() -> {
                    long from = written.isEmpty()
                            ? range.from()
                            : written.get(written.size() - 1).end();
                    long to = Math.min(range.to(), from + EventFrames.MAX_EVENT);
                    return reader.readAll(from, to)
                            .compose(bytes -> files.put(claim.newChunkName(), bytes))
                            .map(file -> {
                                written.add(new PieceFile(from, file));
                                return to == range.to();
                            });
                })
                .map(written);
    }

    @Override
    public Future<Void> sealSegment(StreamName stream, long segment) {
        return update(stream, segment, SegmentManifest::seal);
    }

    @Override
    public Future<Void> setMark(StreamName stream, long segment, long offset) {
        return update(stream, segment, record -> record.mark(offset));
    }

    @Override
    public Future<Void> setProducerAttributes(StreamName stream, long segment, Map<UUID, Long> attributes) {
        return update(stream, segment, record -> record.setProducerAttributes(attributes));
    }

    @Override
    public Future<Void> deleteSegment(StreamName stream, long segment) {
        return update(stream, record -> record.deleteSegment(segment));
    }

    @Override
    public Future<Void> expireHistory(StreamName stream, int epoch) {
        return update(stream, record -> record.expireHistory(epoch));
    }

    @Override
    public Future<Void> truncate(StreamName stream, Map<Long, Long> cut) {
        return update(stream, record -> record.truncate(cut));
    }

    @Override
    public Future<Void> seal(StreamName stream) {
        return update(stream, StreamManifest::seal);
    }

    /** Does nothing, because an archive has no other writers. */
    @Override
    public Future<Void> release(StreamName stream, boolean isRecovery) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> delete(StreamName stream) {
        isChanged |= contents.streams.remove(stream) != null;
        contents.groups.remove(stream);
        missingFiles.remove(stream);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> putGroup(String scope, String group, GroupDefinition config) {
        contents.groups.put(new StreamName(scope, Names.readerGroupStream(group)), config);
        isChanged = true;
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> createTable(TableName table, TableConfiguration settings) {
        if (!settings.equals(contents.tables.get(table))) {
            contents.putTable(table, settings);
            isChanged = true;
        }
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> deleteTable(TableName table) {
        isChanged |= contents.tables.containsKey(table);
        contents.removeTable(table);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> createTableSegment(String segment, int keyLength) {
        TableSegmentManifest existing = contents.tableSegments.get(segment);
        if (existing == null || existing.keyLength() != keyLength) {
            contents.tableSegments.put(segment, new TableSegmentManifest(keyLength, List.of()));
            isChanged = true;
        }
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> deleteTableSegment(String segment) {
        isChanged |= contents.tableSegments.remove(segment) != null;
        return Future.succeededFuture();
    }

    @Override
    public Future<Boolean> ownsTableSegment(String segment) {
        return Future.succeededFuture(true);
    }

    @Override
    public Future<Boolean> releaseTableSegment(String segment) {
        return Future.succeededFuture(true);
    }

    /** Rewrites all entries of the table segment. */
    @Override
    public Future<Boolean> copy(String segment, TablePageReader entries) {
        List<ArchiveDataFile> pages = new ArrayList<>();
        return entries.forEachPage(page -> files.put(claim.newChunkName(), bytes(page))
                        .map(pages::add)
                        .mapEmpty())
                .map(done -> {
                    contents.setPages(segment, pages);
                    isChanged = true;
                    return true;
                });
    }

    @Override
    public void setIncomplete(String scope, Set<String> resources) {
        Set<String> previous = source.incomplete(scope);
        contents.incomplete.removeAll(previous);
        contents.incomplete.addAll(resources);
        isChanged |= !previous.equals(resources);
    }

    private static ByteBuf bytes(List<TableEntry> page) {
        ByteBuf bytes = Unpooled.buffer();
        try (ByteBufOutputStream out = new ByteBufOutputStream(bytes)) {
            for (TableEntry entry : page) {
                ArchivedEntry.newBuilder()
                        .setKey(ByteString.copyFrom(
                                ByteBufUtil.getBytes(entry.key().data())))
                        .setValue(ByteString.copyFrom(ByteBufUtil.getBytes(entry.value())))
                        .build()
                        .writeDelimitedTo(out);
            }
        } catch (IOException e) {
            throw new AssertionError(e); // in-memory writes cannot fail
        }
        return bytes;
    }

    /**
     * Writes a restore point and deletes unreferenced files. Fails with {@link ConflictException} if a concurrent
     * backup completed first.
     */
    @Override
    public Future<Void> complete() {
        PendingPoint pending = unconfirmedPoint;
        if (pending != null) {
            return write(pending).compose(written -> complete());
        }
        if (!isChanged) {
            return Future.succeededFuture();
        }
        isChanged = false;
        return write(new PendingPoint(
                Unpooled.wrappedBuffer(RestorePointFormat.toBytes(contents, System.currentTimeMillis())),
                contents.files()));
    }

    private Future<Void> write(PendingPoint next) {
        unconfirmedPoint = next;
        return ArchiveFileStore.<Set<String>>toFuture(
                        committed -> claim.commit(ByteBufUtil.getBytes(next.bytes()), committed))
                .compose(previousPoints -> {
                    unconfirmedPoint = null;
                    Set<String> obsolete = new HashSet<>(retainedFiles);
                    obsolete.removeAll(next.files());
                    obsolete.addAll(previousPoints);
                    retainedFiles = next.files();

                    return BoundedFanOut.forEach(obsolete, files::delete);
                });
    }

    /**
     * A serialized restore point.
     *
     * @param files the data files that it references
     */
    private record PendingPoint(ByteBuf bytes, Set<String> files) {}
}
