/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.headrace.codecs.wire.TableWatchCursor;
import io.headrace.codecs.wire.TableWatchCursor.Phase;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.ScanLimitReached;
import io.headrace.engine.tables.RecentChangeIndex.Change;
import io.headrace.engine.tables.TableReply.WatchPage;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the next page of a watch from a table with fixed-length keys. An instance is valid for one turn. */
public final class TableWatchReader {
    /** Maximum number of changes that one request examines. */
    private static final int MAX_EXAMINED_CHANGES = 10_000;

    private final Table table;
    private final long modifiedMillis;
    private final RecentChangeIndex index;

    /** @param modifiedMillis the time of the table's last change, in milliseconds since the Unix epoch */
    public TableWatchReader(Table table, long modifiedMillis, RecentChangeIndex index) {
        this.table = table;
        this.modifiedMillis = modifiedMillis;
        this.index = index;
    }

    /**
     * Returns the next page without waiting.
     *
     * @param capacityBytes a further size limit, set by the receiver
     * @throws NotInMemory if rows must be loaded first
     * @throws ScanLimitReached if the request returned by {@link #continuation} must be read in another turn
     */
    public WatchPage read(TableWatchRequest request, int capacityBytes) {
        int maxBytes = Math.min(request.maxBytes(), capacityBytes);
        long position = verifiedPosition(request.cursor());
        if (request.cursor().isInSnapshot()) {
            return readSnapshot(request, position, maxBytes);
        }
        Change first = index.at(table.id(), position);
        return first == null && position != table.length()
                ? new WatchPage(List.of(), TableWatchCursor.START)
                : readChanges(changedKeys(request, first), maxBytes);
    }

    /** Returns the request that continues a snapshot after the removed keys that {@link #read} has skipped. */
    public TableWatchRequest continuation(TableWatchRequest request, ScanLimitReached end) {
        return new TableWatchRequest(
                cursor(Phase.SNAPSHOT, verifiedPosition(request.cursor())),
                Unpooled.wrappedBuffer(TableReadHandler.after(end.key())),
                request.to(),
                request.maxBytes());
    }

    /** Returns the watcher's position, unless it may have seen entries that are not part of this table's history. */
    private long verifiedPosition(TableWatchCursor cursor) {
        if (cursor.phase() == Phase.START || cursor.phase() == Phase.LATEST) {
            return table.length();
        }
        Change later = index.at(table.id(), cursor.length());
        boolean isSameHistory = later == null
                ? cursor.length() == table.length() && cursor.modifiedMillis() == modifiedMillis
                : cursor.modifiedMillis() == later.previousMillis;
        return isSameHistory ? cursor.position() : TableWatchCursor.NO_POSITION;
    }

    /** Continues even without a position, because a slow watcher would otherwise never complete a snapshot. */
    private WatchPage readSnapshot(TableWatchRequest request, long position, int maxBytes) {
        byte[] to = ByteBufUtil.getBytes(request.to());
        List<TableEntry> entries = new ArrayList<>();
        long bytes = 0;
        try (ByteScan scan = table.scan(ByteBufUtil.getBytes(request.from()))) {
            while (scan.next() && isAtMost(scan.key(), to)) {
                TableEntry entry = Table.entry(scan.key(), scan.value());
                bytes += TableReadHandler.bytes(entry);
                if (bytes > maxBytes || entries.size() == TableReadHandler.MAX_PAGE_ENTRIES) {
                    return new WatchPage(entries, cursor(Phase.SNAPSHOT, position));
                }
                entries.add(entry);
            }
            return new WatchPage(entries, changesFrom(position));
        } catch (NotInMemory | ScanLimitReached end) {
            TableReadHandler.rethrowIfEmpty(entries, end);
            return new WatchPage(entries, cursor(Phase.SNAPSHOT, position));
        }
    }

    private static boolean isAtMost(byte[] key, byte[] bound) {
        return bound.length == 0 || Arrays.compareUnsigned(key, bound) <= 0;
    }

    /**
     * The changes that one page reports.
     *
     * @param changes the first change of each key
     * @param next the position after the examined changes
     */
    private record Selection(List<Change> changes, long next) {}

    private Selection changedKeys(TableWatchRequest request, @Nullable Change first) {
        byte[] from = ByteBufUtil.getBytes(request.from());
        byte[] to = ByteBufUtil.getBytes(request.to());
        Set<ByteBuffer> keys = new HashSet<>();
        List<Change> selected = new ArrayList<>();
        int examined = 0;
        for (Change change = first; change != null; change = change.next()) {
            if (selected.size() == TableReadHandler.MAX_PAGE_ENTRIES || examined++ == MAX_EXAMINED_CHANGES) {
                return new Selection(selected, change.position);
            }
            boolean isInRange = Arrays.compareUnsigned(change.key, from) >= 0 && isAtMost(change.key, to);
            if (isInRange && keys.add(ByteBuffer.wrap(change.key))) {
                selected.add(change);
            }
        }
        return new Selection(selected, table.length());
    }

    private WatchPage readChanges(Selection selection, int maxBytes) {
        List<TableEntry> entries = new ArrayList<>();
        long remainingBytes = maxBytes;
        for (Change change : selection.changes()) {
            TableEntry entry;
            try {
                entry = table.getOrAbsent(change.key);
            } catch (NotInMemory miss) {
                if (entries.isEmpty()) {
                    throw table.missingEntries(
                            selection.changes().stream().map(each -> each.key).toList(), miss);
                }
                return new WatchPage(entries, changesFrom(change.position));
            }
            remainingBytes -= TableReadHandler.bytes(entry);
            if (remainingBytes < 0) {
                return new WatchPage(entries, changesFrom(change.position));
            }
            entries.add(entry);
        }
        return new WatchPage(entries, changesFrom(selection.next()));
    }

    private TableWatchCursor changesFrom(long position) {
        return cursor(position == table.length() ? Phase.TAIL : Phase.CHANGES, position);
    }

    private TableWatchCursor cursor(Phase phase, long position) {
        return new TableWatchCursor(phase, position, table.length(), modifiedMillis);
    }
}
