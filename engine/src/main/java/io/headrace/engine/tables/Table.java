/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.headrace.engine.log.LogException;
import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.state.ByteMap;
import io.headrace.engine.state.ByteScan;
import io.headrace.engine.state.KeyedState;
import io.headrace.engine.state.NotInMemory;
import io.headrace.engine.state.ScanLimitReached;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collection;
import java.util.function.Consumer;
import java.util.function.ObjLongConsumer;
import org.jspecify.annotations.Nullable;

/**
 * The state of one table. Entries are stored in two maps of the partition's keyed state: one from key to version and
 * value, and, for tables with variable-length keys, one from version to key. The length and entry count are fields.
 * Only {@link #apply} changes this state, and it reads neither map.
 *
 * <p>A version is the position that the entry would have if all changes were written sequentially, with gaps. Versions are
 * strictly increasing within a table. The loaded state may come from a backup, a mirror or an old checkpoint, and clients may
 * still hold versions of the lost changes. The first change of each instance therefore skips to a position derived from the time.
 */
public final class Table {
    /** Maximum key size, in bytes. */
    public static final int MAX_KEY_BYTES = 8192;

    /** Maximum entry size including overhead, in bytes. */
    public static final int MAX_ENTRY_BYTES = 1 << 20;

    /** Per-entry overhead added to the key and value size, in bytes. */
    public static final int ENTRY_OVERHEAD = 17;

    /** A table that is written at less than 1 GB/s on average stays behind the clock. */
    private static final long POSITIONS_PER_MILLI = 1 << 20;

    /** The year 2109. Later positions would not fit in the text of a watch position. */
    private static final long MAX_CLOCK_MILLIS = 1L << 42;

    private static final long UNDECIDED = -1;

    private final KeyedState state;
    private final long id;
    private final int keyLength;
    private final ByteMap entries;
    private final @Nullable ByteMap changes;

    private long length;
    private long count;

    /** The lowest position that this instance assigns. It is not durable, because each record contains its position. */
    private long minPosition = UNDECIDED;

    /** A partial value to be completed by the next record; null between batches. */
    private @Nullable ByteBuf part;

    /**
     * Creates an empty table.
     *
     * @param id the table ID, unique within the partition and never reused
     * @param keyLength the fixed key length in bytes, or 0 for variable-length keys
     */
    public Table(KeyedState state, long id, int keyLength) {
        this.state = state;
        this.id = id;
        this.keyLength = keyLength;
        this.entries = state.map(entriesOf(id));
        this.changes = keyLength == 0 ? state.map(changesOf(id)) : null;
    }

    /** Restores a table from a snapshot. Its entries must already be in the keyed state. */
    public static Table restore(KeyedState state, long id, int keyLength, long length, long count) {
        Table table = new Table(state, id, keyLength);
        table.length = length;
        table.count = count;
        return table;
    }

    private static long entriesOf(long id) {
        return 2 * id;
    }

    private static long changesOf(long id) {
        return 2 * id + 1;
    }

    /**
     * Executes a command. Changes are passed to {@code log}, which also applies them.
     *
     * @throws NotInMemory before any record is logged; re-execute the command once the rows are loaded
     * @throws ScanLimitReached if a scan reached the tombstone limit without finding an entry; execute the command returned by
     *     {@link #continuation} in another turn
     */
    public TableReply execute(TableCommand command, long now, Consumer<LogRecord> log) {
        if (command instanceof TableCommand.Put put) {
            return new TableUpdateHandler(this, now, log).put(put);
        } else if (command instanceof TableCommand.Remove remove) {
            return new TableUpdateHandler(this, now, log).remove(remove);
        } else if (command instanceof TableCommand.Get get) {
            return TableReadHandler.get(this, get);
        } else if (command instanceof TableCommand.ReadPage read) {
            return TableReadHandler.readPage(this, read);
        } else if (command instanceof TableCommand.ReadChanges read) {
            return TableReadHandler.readChanges(this, read);
        } else {
            return new TableReply.Info(length, count, keyLength);
        }
    }

    /**
     * Returns the continuation of a command that threw {@link ScanLimitReached}. No reply can be sent yet, because clients
     * treat an empty page as the end of the table.
     */
    public TableCommand continuation(TableCommand command, ScanLimitReached end) {
        return TableReadHandler.continuation(this, command, end.key());
    }

    long id() {
        return id;
    }

    /** Returns the fixed key length in bytes, or 0 for variable-length keys. */
    public int keyLength() {
        return keyLength;
    }

    /** Returns the position after the last change, or 0 if there was none. It includes gaps, so it is not a size. */
    public long length() {
        return length;
    }

    /** Returns the position of the next change. */
    long nextPosition(long now) {
        if (minPosition == UNDECIDED) {
            minPosition = Math.max(0, Math.min(now, MAX_CLOCK_MILLIS)) * POSITIONS_PER_MILLI;
        }
        return Math.max(length, minPosition);
    }

    /** Makes later versions exceed all that another server can have assigned so far. */
    public void skipToClock() {
        minPosition = UNDECIDED;
    }

    /** Returns the number of keys. */
    public long count() {
        return count;
    }

    /** Returns the key's version, or {@link TableKey#ABSENT}. */
    long versionOf(byte[] key) {
        byte[] stored = entries.head(key, Long.BYTES);
        return stored == null ? TableKey.ABSENT : version(stored);
    }

    /** Extends a cache miss to the versions of all given keys, so that they are loaded together. */
    NotInMemory missing(Collection<byte[]> keys, NotInMemory miss) {
        return missing(keys, Long.BYTES, miss);
    }

    /** Extends a cache miss to the entries of all given keys, so that they are loaded together. */
    NotInMemory missingEntries(Collection<byte[]> keys, NotInMemory miss) {
        return missing(keys, Integer.MAX_VALUE, miss);
    }

    private NotInMemory missing(Collection<byte[]> keys, int length, NotInMemory miss) {
        try {
            entries.requireLoaded(keys, length);
            return miss;
        } catch (NotInMemory all) {
            return all;
        }
    }

    @Nullable
    TableEntry get(byte[] key) {
        byte[] stored = entries.get(key);
        return stored == null ? null : entry(key, stored);
    }

    /** Returns the key's entry, or one with the version {@link TableKey#ABSENT} and an empty value. */
    TableEntry getOrAbsent(byte[] key) {
        TableEntry entry = get(key);
        return entry != null
                ? entry
                : new TableEntry(Unpooled.wrappedBuffer(key), TableKey.ABSENT, Unpooled.EMPTY_BUFFER);
    }

    /** Scans in ascending key order. Use {@link #entry} to decode the rows. */
    ByteScan scan(byte[] from) {
        return entries.scan(from, TableReadHandler.MAX_REMOVED);
    }

    /** Scans the version-to-key index in ascending order. Returns null if the table has no such index. */
    @Nullable
    ByteScan scanChanges(long from) {
        return changes == null ? null : changes.scan(encodeVersion(from), TableReadHandler.MAX_REMOVED);
    }

    /** Decodes a stored entry. */
    static TableEntry entry(byte[] key, byte[] stored) {
        ByteBuf value = Unpooled.wrappedBuffer(stored, Long.BYTES, stored.length - Long.BYTES);
        return new TableEntry(Unpooled.wrappedBuffer(key), version(stored), value);
    }

    /** Decodes the version from a stored value's prefix or from a key of the change index. */
    static long version(byte[] stored) {
        return ByteBuffer.wrap(stored).getLong();
    }

    private static byte[] encodeVersion(long version) {
        return ByteBuffer.allocate(Long.BYTES).putLong(version).array();
    }

    /** Returns the number of bytes by which an entry advances the table position. */
    static int entryBytes(int key, int value) {
        return ENTRY_OVERHEAD + key + value;
    }

    /**
     * Applies a record whose header has already been read from {@code body}.
     *
     * @param listener receives each changed key, which it must not modify, and the position of the change, before
     *     {@link #length} advances
     */
    public void apply(int type, ByteBuf body, ObjLongConsumer<byte[]> listener) {
        switch (type) {
            case TableRecord.PUT -> put(body, listener);
            case TableRecord.PUT_PART -> {
                ByteBuf more = Unpooled.wrappedBuffer(ByteBufUtil.getBytes(body));
                part = part == null ? more : Unpooled.wrappedBuffer(part, more);
            }
            case TableRecord.REMOVE -> remove(body, listener);
            default -> throw LogException.newerFormat("unknown table record type " + type);
        }
    }

    private void put(ByteBuf in, ObjLongConsumer<byte[]> listener) {
        long position = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            long previous = in.readLong();
            byte[] key = new byte[in.readUnsignedShort()];
            int rest = in.readInt();
            in.readBytes(key);
            byte[] stored = encodeValue(position, rest, in);
            entries.put(key, stored);
            indexChange(previous, position, key);
            listener.accept(key, position);
            count += previous == TableKey.ABSENT ? 1 : 0;
            position += entryBytes(key.length, stored.length - Long.BYTES);
            length = position;
        }
    }

    /**
     * Encodes a version and value for storage. The value consists of the parts from earlier records followed by
     * {@code rest} bytes from this record.
     */
    private byte[] encodeValue(long version, int rest, ByteBuf in) {
        ByteBuf before = part == null ? Unpooled.EMPTY_BUFFER : part;
        part = null;
        int prefixLength = before.readableBytes();
        byte[] stored = Arrays.copyOf(encodeVersion(version), Long.BYTES + prefixLength + rest);
        before.readBytes(stored, Long.BYTES, prefixLength);
        in.readBytes(stored, Long.BYTES + prefixLength, rest);
        return stored;
    }

    private void remove(ByteBuf in, ObjLongConsumer<byte[]> listener) {
        long position = in.readLong();
        for (int left = in.readInt(); left > 0; left--) {
            long previous = in.readLong();
            byte[] key = new byte[in.readUnsignedShort()];
            in.readBytes(key);
            entries.remove(key);
            if (changes != null) {
                changes.remove(encodeVersion(previous));
            }
            listener.accept(key, position);
            count--;
            position += entryBytes(key.length, 0);
            length = position;
        }
    }

    private void indexChange(long previous, long version, byte[] key) {
        if (changes != null) {
            if (previous != TableKey.ABSENT) {
                changes.remove(encodeVersion(previous));
            }
            changes.put(encodeVersion(version), key);
        }
    }

    /** Drops all entries when the table is deleted. */
    public void drop() {
        state.drop(entriesOf(id));
        if (changes != null) {
            state.drop(changesOf(id));
        }
    }
}
