/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** A simple reference model of a partition's tables. Keys are sorted in unsigned byte order. */
final class TableModel {
    private static final int OVERHEAD = 17;

    /** The position that the clock of {@link SegmentsTestRig} gives to a table's first change. */
    static final long FIRST_POSITION = 1_000_000L << 20;

    static final class ModelTable {
        final long serial;
        final int keyLength;
        final TreeMap<ByteBuf, TableEntry> entries = new TreeMap<>();
        boolean sealed;
        long length;

        ModelTable(long serial, int keyLength) {
            this.serial = serial;
            this.keyLength = keyLength;
        }

        ModelTable copy() {
            ModelTable copy = new ModelTable(serial, keyLength);
            copy.entries.putAll(entries);
            copy.sealed = sealed;
            copy.length = length;
            return copy;
        }
    }

    final Map<String, ModelTable> tables = new TreeMap<>();
    private long nextSerial;

    TableModel copy() {
        TableModel copy = new TableModel();
        copy.nextSerial = nextSerial;
        tables.forEach((name, table) -> copy.tables.put(name, table.copy()));
        return copy;
    }

    /** Executes a command and returns the expected reply. Page replies omit the continuation token. */
    SegmentReply execute(SegmentCommand command) {
        String name = command.segment();
        ModelTable table = tables.get(name);
        if (command instanceof SegmentCommand.CreateTable create) {
            if (table != null) {
                return new SegmentReply.AlreadyExists();
            }
            tables.put(name, new ModelTable(nextSerial++, create.keyLength()));
            return SegmentReply.Ok.INSTANCE;
        } else if (table == null) {
            return new SegmentReply.NoSuchSegment(name);
        } else if (command instanceof SegmentCommand.DeleteTable delete) {
            if (delete.mustBeEmpty() && table.keyLength > 0) {
                return new SegmentReply.TableResult(new TableReply.Unsupported());
            } else if (delete.mustBeEmpty() && !table.entries.isEmpty()) {
                return new SegmentReply.TableResult(new TableReply.NotEmpty());
            }
            tables.remove(name);
            return SegmentReply.Ok.INSTANCE;
        } else if (command instanceof SegmentCommand.Seal) {
            boolean before = table.sealed;
            table.sealed = true;
            return before ? new SegmentReply.Sealed(name) : SegmentReply.Ok.INSTANCE;
        }
        TableCommand tableCommand = ((SegmentCommand.TableOperation) command).command();
        if (table.sealed && tableCommand instanceof TableCommand.Change) {
            return new SegmentReply.Sealed(name);
        }
        return new SegmentReply.TableResult(execute(table, tableCommand));
    }

    private static TableReply execute(ModelTable table, TableCommand command) {
        if (command instanceof TableCommand.Put put) {
            return put(table, put);
        } else if (command instanceof TableCommand.Remove remove) {
            return remove(table, remove);
        } else if (command instanceof TableCommand.Get get) {
            List<TableEntry> found = new ArrayList<>();
            for (ByteBuf key : get.keys()) {
                TableEntry entry = table.entries.get(key);
                found.add(entry == null ? new TableEntry(key, TableKey.ABSENT, Unpooled.EMPTY_BUFFER) : entry);
            }
            return new TableReply.Entries(found);
        } else if (command instanceof TableCommand.ReadPage read) {
            return page(table, read);
        } else if (command instanceof TableCommand.ReadChanges read) {
            return changes(table, read);
        }
        return new TableReply.Info(table.length, table.entries.size(), table.keyLength);
    }

    private static TableReply put(ModelTable table, TableCommand.Put put) {
        if (put.expectedLength() != -1 && put.expectedLength() != table.length) {
            return new TableReply.LengthMismatch(table.length);
        }
        for (TableEntry entry : put.entries()) {
            TableReply rejection = checkVersion(table, entry.key(), entry.version());
            if (rejection != null) {
                return rejection;
            }
        }
        List<Long> versions = new ArrayList<>();
        for (TableEntry entry : put.entries()) {
            table.length = Math.max(table.length, FIRST_POSITION);
            versions.add(table.length);
            table.entries.put(entry.key(), new TableEntry(entry.key(), table.length, entry.value()));
            table.length +=
                    OVERHEAD + entry.key().readableBytes() + entry.value().readableBytes();
        }
        return new TableReply.Stored(versions);
    }

    private static TableReply remove(ModelTable table, TableCommand.Remove remove) {
        if (remove.expectedLength() != -1 && remove.expectedLength() != table.length) {
            return new TableReply.LengthMismatch(table.length);
        }
        for (TableKey key : remove.keys()) {
            TableReply rejection = checkVersion(table, key.key(), key.version());
            if (rejection != null) {
                return rejection;
            }
        }
        for (TableKey key : remove.keys()) {
            if (table.entries.remove(key.key()) != null) {
                table.length += OVERHEAD + key.key().readableBytes();
            }
        }
        return new TableReply.Removed();
    }

    private static @Nullable TableReply checkVersion(ModelTable table, ByteBuf key, long version) {
        TableEntry current = table.entries.get(key);
        if (version == TableKey.ANY_VERSION || version == (current == null ? TableKey.ABSENT : current.version())) {
            return null;
        }
        return current == null ? new TableReply.NoSuchKey() : new TableReply.VersionMismatch();
    }

    private static TableReply page(ModelTable table, TableCommand.ReadPage read) {
        NavigableMap<ByteBuf, TableEntry> rest = table.entries;
        if (read.token().isReadable()) {
            ByteBuf last = read.token().slice(9, read.token().readableBytes() - 9);
            rest = rest.tailMap(last, false);
        }
        List<TableEntry> page = new ArrayList<>();
        long bytes = 0;
        for (TableEntry entry : rest.values()) {
            boolean within = (!read.from().isReadable() || entry.key().compareTo(read.from()) >= 0)
                    && (!read.to().isReadable() || entry.key().compareTo(read.to()) <= 0);
            if (within && page.size() < read.limit() && bytes < 2 << 20) {
                ByteBuf value = read.withValues() ? entry.value() : Unpooled.EMPTY_BUFFER;
                page.add(new TableEntry(entry.key(), entry.version(), value));
                bytes += 24 + entry.key().readableBytes() + value.readableBytes();
            }
        }
        return new TableReply.Page(page, Unpooled.EMPTY_BUFFER);
    }

    private static TableReply changes(ModelTable table, TableCommand.ReadChanges read) {
        if (table.keyLength > 0) {
            return new TableReply.Unsupported();
        }
        TreeMap<Long, TableEntry> byVersion = new TreeMap<>();
        table.entries.values().forEach(entry -> byVersion.put(entry.version(), entry));
        List<TableEntry> found = new ArrayList<>();
        long bytes = 0;
        long next = read.from();
        for (TableEntry entry : byVersion.tailMap(read.from()).values()) {
            if (found.size() == read.limit() || bytes >= 2 << 20) {
                return new TableReply.Changes(found, false, next);
            }
            found.add(entry);
            bytes += 24 + entry.key().readableBytes() + entry.value().readableBytes();
            next = entry.version()
                    + OVERHEAD
                    + entry.key().readableBytes()
                    + entry.value().readableBytes();
        }
        boolean full = found.size() == read.limit() || bytes >= 2 << 20;
        if (full) {
            return new TableReply.Changes(found, false, next);
        }
        return new TableReply.Changes(found, true, found.isEmpty() ? 0 : table.length);
    }
}
