/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.state.NotInMemory;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Executes one table update: validates all keys, then logs the change in as few records as the frame size allows. */
final class TableUpdateHandler {
    /** Maximum number of keys per command, which bounds execution time. Clients send at most 256. */
    static final int MAX_KEYS = 4096;

    private final Table table;
    private final long now;
    private final Consumer<LogRecord> log;

    /** The version of each key in the command, as of the entry being processed. */
    private final Map<byte[], Long> versions = new TreeMap<>(Arrays::compareUnsigned);

    TableUpdateHandler(Table table, long now, Consumer<LogRecord> log) {
        this.table = table;
        this.now = now;
        this.log = log;
    }

    TableReply put(TableCommand.Put command) {
        List<TableEntry> entries = command.entries();
        TableReply rejection = validateCommand(command, entries.size());
        for (int i = 0; i < entries.size() && rejection == null; i++) {
            rejection = validate(entries.get(i));
        }
        try {
            for (int i = 0; i < entries.size() && rejection == null; i++) {
                TableEntry entry = entries.get(i);
                rejection = checkCondition(entry.key(), entry.version());
            }
        } catch (NotInMemory miss) {
            throw table.missing(keys(entries.stream().map(TableEntry::key)), miss);
        }
        return rejection == null ? new TableReply.Stored(store(entries)) : rejection;
    }

    TableReply remove(TableCommand.Remove command) {
        List<TableKey> keys = command.keys();
        TableReply rejection = validateCommand(command, keys.size());
        for (int i = 0; i < keys.size() && rejection == null; i++) {
            TableKey key = keys.get(i);
            rejection = validate(key.key(), key.version());
        }
        try {
            for (int i = 0; i < keys.size() && rejection == null; i++) {
                TableKey key = keys.get(i);
                rejection = checkCondition(key.key(), key.version());
            }
        } catch (NotInMemory miss) {
            throw table.missing(keys(keys.stream().map(TableKey::key)), miss);
        }
        if (rejection != null) {
            return rejection;
        }
        remove(keys);
        return TableReply.Removed.INSTANCE;
    }

    private static List<byte[]> keys(Stream<ByteBuf> keys) {
        return keys.map(ByteBufUtil::getBytes).toList();
    }

    private @Nullable TableReply validateCommand(TableCommand.Change command, int keys) {
        if (keys > MAX_KEYS) {
            return new TableReply.BadArgument("request must have at most " + MAX_KEYS + " keys, got " + keys
                    + "; split it into several requests");
        }
        long expected = command.expectedLength();
        return expected == TableCommand.ANY_LENGTH || expected == table.length()
                ? null
                : new TableReply.LengthMismatch(table.length());
    }

    private @Nullable TableReply validate(TableEntry entry) {
        int bytes = Table.entryBytes(entry.key().readableBytes(), entry.value().readableBytes());
        if (bytes > Table.MAX_ENTRY_BYTES) {
            return new TableReply.BadArgument("entry size must be at most " + Table.MAX_ENTRY_BYTES
                    + " bytes including " + Table.ENTRY_OVERHEAD + " bytes of overhead, got " + bytes);
        }
        return validate(entry.key(), entry.version());
    }

    private @Nullable TableReply validate(ByteBuf key, long condition) {
        if (condition < TableKey.ABSENT && condition != TableKey.ANY_VERSION) {
            return new TableReply.BadArgument("invalid key version " + condition);
        }
        return validateKeyLength(table, key);
    }

    static TableReply.@Nullable BadArgument validateKeyLength(Table table, ByteBuf key) {
        int length = key.readableBytes();
        if (table.keyLength() > 0) {
            return length == table.keyLength()
                    ? null
                    : new TableReply.BadArgument(
                            "key length must be " + table.keyLength() + " bytes for this table, got " + length);
        }
        return length > 0 && length <= Table.MAX_KEY_BYTES
                ? null
                : new TableReply.BadArgument(
                        "key length must be between 1 and " + Table.MAX_KEY_BYTES + " bytes, got " + length);
    }

    /** Returns a rejection if the key's version condition fails, otherwise null. */
    private @Nullable TableReply checkCondition(ByteBuf key, long condition) {
        long version = versions.computeIfAbsent(ByteBufUtil.getBytes(key), table::versionOf);
        if (condition == TableKey.ANY_VERSION || condition == version) {
            return null;
        }
        return version == TableKey.ABSENT ? new TableReply.NoSuchKey() : new TableReply.VersionMismatch();
    }

    private List<Long> store(List<TableEntry> entries) {
        List<Long> assigned = new ArrayList<>(entries.size());
        List<TableRecord.Put.Stored> open = new ArrayList<>();
        int openBytes = 0;
        long first = table.nextPosition(now);
        long position = first;
        for (TableEntry entry : entries) {
            ByteBuf value = entry.value();
            byte[] key = ByteBufUtil.getBytes(entry.key());
            TableRecord.Put.Stored stored = new TableRecord.Put.Stored(previousVersion(key), entry.key(), value);
            if (openBytes + stored.size() > TableRecord.Put.MAX_ENTRY_BYTES && !open.isEmpty()) {
                log.accept(new TableRecord.Put(table.id(), now, first, open));
                open = new ArrayList<>();
                openBytes = 0;
                first = position;
            }
            int excess = stored.size() - TableRecord.Put.MAX_ENTRY_BYTES;
            if (excess > 0) {
                log.accept(new TableRecord.PutPart(table.id(), now, value.slice(value.readerIndex(), excess)));
                ByteBuf rest = value.slice(value.readerIndex() + excess, value.readableBytes() - excess);
                stored = new TableRecord.Put.Stored(stored.previous(), entry.key(), rest);
            }
            open.add(stored);
            openBytes += stored.size();
            assigned.add(position);
            versions.put(key, position);
            position += Table.entryBytes(key.length, value.readableBytes());
        }
        if (!open.isEmpty()) {
            log.accept(new TableRecord.Put(table.id(), now, first, open));
        }
        return assigned;
    }

    private void remove(List<TableKey> keys) {
        List<TableRecord.Remove.Removed> open = new ArrayList<>();
        int openBytes = 0;
        for (TableKey requested : keys) {
            byte[] key = ByteBufUtil.getBytes(requested.key());
            long previous = previousVersion(key);
            if (previous == TableKey.ABSENT) {
                continue;
            }
            TableRecord.Remove.Removed removed = new TableRecord.Remove.Removed(previous, requested.key());
            if (openBytes + removed.size() > TableRecord.Remove.MAX_KEY_BYTES) {
                log.accept(new TableRecord.Remove(table.id(), now, table.nextPosition(now), open));
                open = new ArrayList<>();
                openBytes = 0;
            }
            open.add(removed);
            openBytes += removed.size();
            versions.put(key, TableKey.ABSENT);
        }
        if (!open.isEmpty()) {
            log.accept(new TableRecord.Remove(table.id(), now, table.nextPosition(now), open));
        }
    }

    private long previousVersion(byte[] key) {
        Long version = versions.get(key);
        if (version == null) {
            throw new IllegalStateException("key version was not looked up before the update");
        }
        return version;
    }
}
