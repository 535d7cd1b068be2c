/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.archive;

import com.google.protobuf.ByteString;
import io.headrace.client.ConflictException;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.internal.control.MirrorCalls.Epoch;
import io.headrace.client.internal.group.GroupConfig;
import io.headrace.client.internal.table.TableScan;
import io.headrace.codecs.control.archive.ArchivedEntry;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.wire.EventFrames;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.mirror.Entries;
import io.headrace.mirror.InParts;
import io.headrace.mirror.Reader;
import io.headrace.mirror.Source;
import io.headrace.mirror.Stretch;
import io.headrace.mirror.Target;
import io.headrace.tiering.CallbackExecutor;
import io.headrace.tiering.ChunkStorage;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufOutputStream;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.io.IOException;
import java.util.ArrayList;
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
 * <p>If several backups start from the same restore point, the first to write the next one wins and the others fail,
 * because a file name can be created only once. Only the winner deletes files, and only those that existed when it
 * started or that it wrote itself.
 */
public final class ArchiveTarget implements Target {
    private static final String DATA = "data/";

    private final Files files;
    private final Contents contents;
    private final Source source;

    /**
     * The file name prefix for this run. It must be unique because an earlier process may have left files or may still
     * be writing.
     */
    private final String run = DATA + UUID.randomUUID() + "/";

    /** The files referenced by the latest restore point. Initially also includes files from incomplete backups. */
    private Set<String> kept;

    /** The number of the latest restore point, or 0 if none exists. */
    private int point;

    /** A restore point whose write has an unknown outcome. It is retried before any other is written. */
    private @Nullable NextPoint unsure;

    private int lastFile;
    private boolean isChanged;

    private ArchiveTarget(Files files, Contents contents, int point, List<String> present) {
        this.files = files;
        this.contents = contents;
        this.source = new ArchiveSource(contents, files);
        this.kept = Set.copyOf(present);
        this.point = point;
    }

    /**
     * Opens an archive without modifying it. Fails with {@link ConflictException} if it belongs to a different mirror.
     * Must be called on the event loop.
     */
    public static Future<Target> open(ChunkStorage storage, CallbackExecutor loop, UUID mirror) {
        Files files = new Files(storage, loop);
        return Points.newest(files).compose(newest -> {
            Contents contents = newest.map(Points.Point::contents).orElseGet(() -> new Contents(mirror));
            if (!contents.mirror.equals(mirror)) {
                return Future.failedFuture(new ConflictException("archive belongs to a different source (mirror ID "
                        + contents.mirror + "); use another address or delete the archive"));
            }
            int point = newest.map(Points.Point::number).orElse(0);
            return files.list(DATA).map(present -> new ArchiveTarget(files, contents, point, present));
        });
    }

    @Override
    public Source contents() {
        return source;
    }

    @Override
    public Future<Void> createScope(String scope) {
        isChanged |= contents.scopes.add(scope);
        return Future.succeededFuture();
    }

    @Override
    public Future<Optional<Integer>> epoch(StreamName stream) {
        return Future.succeededFuture(Optional.ofNullable(contents.streams.get(stream))
                .map(record -> record.last().number()));
    }

    private Future<Void> change(StreamName stream, Consumer<StreamRecord> change) {
        StreamRecord record = contents.streams.get(stream);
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

    private Future<Void> change(StreamName stream, long segment, Consumer<SegmentInArchive> change) {
        return change(stream, record -> {
            SegmentInArchive found = record.segment(segment);
            if (found != null) {
                change.accept(found);
            }
        });
    }

    @Override
    public Future<Void> begin(StreamName stream, StreamConfiguration settings, List<Epoch> history) {
        contents.streams.computeIfAbsent(stream, name -> new StreamRecord(settings, history));
        isChanged = true;
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> configure(StreamName stream, StreamConfiguration settings) {
        return change(stream, record -> record.configure(settings));
    }

    @Override
    public Future<Void> advance(StreamName stream, Epoch next) {
        return change(stream, record -> record.advance(next));
    }

    @Override
    public Future<Void> skip(StreamName stream, long segment, long to) {
        return change(stream, segment, record -> record.skip(to));
    }

    @Override
    public Future<Long> append(StreamName stream, Stretch part, Reader reader) {
        return kept(part, reader, new ArrayList<>())
                .compose(pieces -> change(stream, part.segment(), record -> {
                    if (record.bounds().end() != part.from()) {
                        throw new ConflictException("archived segment of stream " + stream
                                + " does not have the expected length " + part.from());
                    }
                    pieces.forEach(record::append);
                }))
                .map(part.to());
    }

    /** Writes the range to one or more files and returns the resulting pieces. */
    private Future<List<Piece>> kept(Stretch part, Reader reader, List<Piece> before) {
        long from =
                before.isEmpty() ? part.from() : before.get(before.size() - 1).end();
        if (from == part.to()) {
            return Future.succeededFuture(before);
        }
        long to = Math.min(part.to(), from + EventFrames.MAX_EVENT);
        return reader.readAll(from, to).compose(bytes -> {
            Piece piece = new Piece(from, to - from, nextFile());
            before.add(piece);
            return files.put(piece.file(), bytes).compose(done -> kept(part, reader, before));
        });
    }

    private String nextFile() {
        return run + ++lastFile;
    }

    @Override
    public Future<Void> mark(StreamName stream, long segment, long offset) {
        return change(stream, segment, record -> record.mark(offset));
    }

    @Override
    public Future<Void> truncate(StreamName stream, Map<Long, Long> cut) {
        return change(stream, record -> record.truncate(cut));
    }

    @Override
    public Future<Void> seal(StreamName stream) {
        return change(stream, StreamRecord::seal);
    }

    /** Does nothing, because an archive has no other writers. */
    @Override
    public Future<Void> release(StreamName stream) {
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> delete(StreamName stream) {
        isChanged |= contents.streams.remove(stream) != null;
        contents.groups.remove(stream);
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> group(String scope, String group, GroupConfig config) {
        contents.groups.put(new StreamName(scope, Names.readerGroupStream(group)), config);
        isChanged = true;
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> createTable(TableName table, TableConfiguration settings) {
        TableInArchive before = contents.tables.get(table);
        if (before == null || !before.settings().equals(settings)) {
            contents.tables.put(table, new TableInArchive(settings));
            isChanged = true;
        }
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> deleteTable(TableName table) {
        isChanged |= contents.tables.remove(table) != null;
        return Future.succeededFuture();
    }

    @Override
    public Future<Void> release(TableName table) {
        return Future.succeededFuture();
    }

    /** Rewrites all entries of the table segment. */
    @Override
    public Future<Boolean> copy(TableName table, long segment, Entries entries) {
        return kept(entries, new byte[0], new ArrayList<>()).map(pages -> {
            TableInArchive record = contents.tables.get(table);
            if (record != null) {
                record.segments().put(segment, List.copyOf(pages));
                isChanged = true;
            }
            return true;
        });
    }

    private Future<List<TableInArchive.Page>> kept(Entries entries, byte[] from, List<TableInArchive.Page> before) {
        return entries.from(from).compose(page -> {
            if (page.isEmpty()) {
                return Future.succeededFuture(before);
            }
            ByteBuf bytes = bytes(page);
            byte[] last = ByteBufUtil.getBytes(page.get(page.size() - 1).key().data());
            TableInArchive.Page next =
                    new TableInArchive.Page(nextFile(), bytes.readableBytes(), ByteString.copyFrom(last));
            before.add(next);
            return files.put(next.file(), bytes)
                    .compose(done ->
                            TableScan.increment(last) ? kept(entries, last, before) : Future.succeededFuture(before));
        });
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
        NextPoint before = unsure;
        if (before != null) {
            return write(before).compose(written -> complete());
        }
        if (!isChanged) {
            return Future.succeededFuture();
        }
        isChanged = false;
        return write(new NextPoint(
                Unpooled.wrappedBuffer(PointFormat.toBytes(contents, System.currentTimeMillis())), contents.files()));
    }

    private Future<Void> write(NextPoint next) {
        unsure = next;
        return Points.write(files, point + 1, next.bytes()).compose(formerPoints -> {
            unsure = null;
            Set<String> former = new HashSet<>(kept);
            former.removeAll(next.files());
            former.addAll(formerPoints);
            kept = next.files();
            point++;
            return InParts.each(former, files::delete);
        });
    }

    /**
     * A serialized restore point.
     *
     * @param files the data files that it references
     */
    private record NextPoint(ByteBuf bytes, Set<String> files) {}
}
