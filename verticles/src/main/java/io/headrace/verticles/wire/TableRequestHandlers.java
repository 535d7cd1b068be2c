/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.wire;

import io.headrace.codecs.wire.FailureReply.ErrorMessage;
import io.headrace.codecs.wire.FailureReply.OperationUnsupported;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.FailureReply.TableKeyBadVersion;
import io.headrace.codecs.wire.FailureReply.TableKeyDoesNotExist;
import io.headrace.codecs.wire.FailureReply.TableSegmentNotEmpty;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.SegmentReply.SegmentCreated;
import io.headrace.codecs.wire.SegmentReply.SegmentDeleted;
import io.headrace.codecs.wire.TableReply.TableEntriesDeltaRead;
import io.headrace.codecs.wire.TableReply.TableEntriesRead;
import io.headrace.codecs.wire.TableReply.TableEntriesUpdated;
import io.headrace.codecs.wire.TableReply.TableKeysRead;
import io.headrace.codecs.wire.TableReply.TableKeysRemoved;
import io.headrace.codecs.wire.TableReply.TableRead;
import io.headrace.codecs.wire.TableReply.TableSegmentInfo;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.TableRequest.CreateTableSegment;
import io.headrace.codecs.wire.TableRequest.DeleteTableSegment;
import io.headrace.codecs.wire.TableRequest.GetTableSegmentInfo;
import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.codecs.wire.TableRequest.ReadTableEntriesDelta;
import io.headrace.codecs.wire.TableRequest.ReadTableKeys;
import io.headrace.codecs.wire.TableRequest.RemoveTableKeys;
import io.headrace.codecs.wire.TableRequest.UpdateId;
import io.headrace.codecs.wire.TableRequest.UpdateTableEntries;
import io.headrace.codecs.wire.TableWatchCursor;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.tables.Table;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableKey;
import io.headrace.engine.tables.TableReply;
import io.headrace.engine.tables.TableWatchRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Translates table requests into partition commands. Keys and values count against the connection's budget like append
 * data. Read requests are charged a fixed number of bytes for each value that they may return.
 */
final class TableRequestHandlers {

    /**
     * Bytes charged for each value that a read may return, which bounds the number of in-flight reads. A value can be
     * four times as large, but most are small.
     */
    private static final int VALUE_COST = 256 << 10;

    /** Number of maximum-size values that fit in the reply to a key lookup. */
    private static final int MAX_VALUES = 16;

    /** Number of maximum-size values that fit in a page. */
    private static final int MAX_PAGE_VALUES = 3;

    private TableRequestHandlers() {}

    static void registerAll(WireCommandDispatcher dispatcher) {
        dispatcher.registerRequest(ReadTable.class, TableRequestHandlers::get);
        dispatcher.registerRequest(UpdateTableEntries.class, TableRequestHandlers::update);
        dispatcher.registerRequest(RemoveTableKeys.class, TableRequestHandlers::remove);
        dispatcher.registerRequest(ReadTableKeys.class, TableRequestHandlers::readKeys);
        dispatcher.registerRequest(ReadTableEntries.class, TableRequestHandlers::readEntries);
        dispatcher.registerRequest(ReadTableEntriesDelta.class, TableRequestHandlers::readChanges);
        dispatcher.registerRequest(GetTableSegmentInfo.class, TableRequestHandlers::getInfo);
        dispatcher.registerRequest(CreateTableSegment.class, (connection, create) -> {
            SegmentCommand command =
                    new SegmentCommand.CreateTable(create.segment(), create.keyLength(), create.rolloverSizeBytes());
            submit(connection, create, command, reply -> new SegmentCreated(create.requestId(), create.segment()));
        });
        dispatcher.registerRequest(DeleteTableSegment.class, (connection, delete) -> {
            SegmentCommand command = new SegmentCommand.DeleteTable(delete.segment(), delete.mustBeEmpty());
            submit(connection, delete, command, reply -> new SegmentDeleted(delete.requestId(), delete.segment()));
        });
    }

    private static void get(WireConnection connection, ReadTable read) {
        List<ByteBuf> keys =
                read.keys().stream().map(TableRequest.TableKey::data).toList();
        int replyBytes = Math.max(1, Math.min(keys.size(), MAX_VALUES)) * VALUE_COST;
        submit(
                connection,
                read,
                new SegmentCommand.TableOperation(read.segment(), new TableCommand.Get(keys)),
                -1,
                replyBytes + connection.decodedBytes(keys.size()),
                reply -> new TableRead(
                        read.requestId(), read.segment(), entries(((TableReply.Entries) reply).entries())));
    }

    private static void readKeys(WireConnection connection, ReadTableKeys read) {
        readPage(connection, read, page(false, read.args(), read.suggestedKeyCount()), reply -> {
            TableReply.Page page = (TableReply.Page) reply;
            return new TableKeysRead(
                    read.requestId(),
                    read.segment(),
                    page.entries().stream().map(TableRequestHandlers::key).toList(),
                    page.token());
        });
    }

    private static void readEntries(WireConnection connection, ReadTableEntries read) {
        TableWatchCursor cursor = TableWatchCursor.fromToken(read.args().continuationToken());
        if (cursor != null) {
            watch(connection, read, cursor);
            return;
        }
        readPage(connection, read, page(true, read.args(), read.suggestedEntryCount()), reply -> {
            TableReply.Page page = (TableReply.Page) reply;
            return new TableEntriesRead(read.requestId(), read.segment(), entries(page.entries()), page.token());
        });
    }

    /**
     * A waiting request is not charged in advance, so its reply may lack the capacity for an entry. The watcher's next
     * request then does not wait, and is charged its size limit.
     */
    private static void watch(WireConnection connection, ReadTableEntries read, TableWatchCursor cursor) {
        int maxBytes = Math.min(read.suggestedEntryCount(), TableWatchCursor.MAX_PAGE_BYTES);
        TableWatchRequest request = new TableWatchRequest(
                cursor, copyBound(read.args().fromKey()), copyBound(read.args().toKey()), maxBytes);
        SegmentCommand command = new SegmentCommand.WatchTable(read.segment(), request);
        if (request.waits()) {
            connection.submitRead(command, new PendingRead.OfTable(connection, read));
        } else {
            connection.submit(
                    command,
                    new PendingRequest(
                            connection,
                            read.requestId(),
                            read.segment(),
                            -1,
                            maxBytes,
                            reply -> toWatchReply(read.requestId(), read.segment(), reply)));
        }
    }

    /** Copies as much of a bound as can affect a comparison, so that a waiting request does not retain its frame. */
    private static ByteBuf copyBound(ByteBuf bound) {
        return Unpooled.wrappedBuffer(ByteBufUtil.getBytes(
                bound, bound.readerIndex(), Math.min(bound.readableBytes(), Table.MAX_KEY_BYTES + 1)));
    }

    static Reply toWatchReply(long requestId, String segment, SegmentReply reply) {
        TableReply.WatchPage page = (TableReply.WatchPage) ((SegmentReply.TableResult) reply).reply();
        return new TableEntriesRead(
                requestId, segment, entries(page.entries()), page.next().toToken());
    }

    private static void readChanges(WireConnection connection, ReadTableEntriesDelta read) {
        TableCommand command = new TableCommand.ReadChanges(read.fromPosition(), read.suggestedEntryCount());
        readPage(connection, read, command, reply -> {
            TableReply.Changes changes = (TableReply.Changes) reply;
            return new TableEntriesDeltaRead(
                    read.requestId(),
                    read.segment(),
                    entries(changes.entries()),
                    false,
                    changes.reachedEnd(),
                    changes.next());
        });
    }

    private static void getInfo(WireConnection connection, GetTableSegmentInfo get) {
        SegmentCommand command = new SegmentCommand.TableOperation(get.segment(), new TableCommand.GetInfo());
        submit(connection, get, command, -1, 0, reply -> {
            TableReply.Info info = (TableReply.Info) reply;
            return new TableSegmentInfo(
                    get.requestId(), get.segment(), 0, info.length(), info.entries(), info.keyLength());
        });
    }

    private static void update(WireConnection connection, UpdateTableEntries update) {
        List<TableEntry> entries = update.entries().stream()
                .map(entry -> new TableEntry(entry.key().data(), entry.key().version(), entry.value()))
                .toList();
        int cost = connection.decodedBytes(2 * entries.size());
        long expected = update.tableSegmentOffset();
        submit(
                connection,
                update,
                toCommand(update.segment(), new TableCommand.Put(entries, expected), update.updateId()),
                expected,
                cost,
                reply -> new TableEntriesUpdated(update.requestId(), ((TableReply.Stored) reply).versions()));
    }

    private static void remove(WireConnection connection, RemoveTableKeys remove) {
        List<TableKey> keys = remove.keys().stream()
                .map(key -> new TableKey(key.data(), key.version()))
                .toList();
        int cost = connection.decodedBytes(keys.size());
        long expected = remove.tableSegmentOffset();
        submit(
                connection,
                remove,
                toCommand(remove.segment(), new TableCommand.Remove(keys, expected), remove.updateId()),
                expected,
                cost,
                reply -> new TableKeysRemoved(remove.requestId(), remove.segment()));
    }

    private static SegmentCommand toCommand(String segment, TableCommand.Change change, @Nullable UpdateId id) {
        return id == null
                ? new SegmentCommand.TableOperation(segment, change)
                : new SegmentCommand.UpdateTableOnce(segment, change, id.writer(), id.sequence());
    }

    private static TableCommand page(boolean withValues, IteratorArgs args, int limit) {
        return new TableCommand.ReadPage(withValues, args.continuationToken(), args.fromKey(), args.toKey(), limit);
    }

    private static void readPage(
            WireConnection connection,
            TableRequest request,
            TableCommand command,
            Function<TableReply, Reply> success) {
        submit(
                connection,
                request,
                new SegmentCommand.TableOperation(request.segment(), command),
                -1,
                MAX_PAGE_VALUES * VALUE_COST,
                success);
    }

    /** @param offset the offset for error replies; -1 if the request has none */
    private static void submit(
            WireConnection connection,
            TableRequest request,
            SegmentCommand command,
            long offset,
            int cost,
            Function<TableReply, Reply> success) {
        connection.submit(
                command, new PendingRequest(connection, request.requestId(), request.segment(), offset, cost, reply -> {
                    TableReply result = ((SegmentReply.TableResult) reply).reply();
                    return result instanceof TableReply.Rejection rejection
                            ? toErrorReply(request, offset, rejection)
                            : success.apply(result);
                }));
    }

    /** Submits a segment-level command. The reply can still be a table-specific rejection. */
    private static void submit(
            WireConnection connection,
            TableRequest request,
            SegmentCommand command,
            Function<SegmentReply, Reply> success) {
        connection.submit(
                command,
                new PendingRequest(
                        connection,
                        request.requestId(),
                        request.segment(),
                        -1,
                        0,
                        reply -> reply instanceof SegmentReply.TableResult tableReply
                                        && tableReply.reply() instanceof TableReply.Rejection rejection
                                ? toErrorReply(request, -1, rejection)
                                : success.apply(reply)));
    }

    private static Reply toErrorReply(TableRequest request, long offset, TableReply.Rejection rejection) {
        long id = request.requestId();
        String segment = request.segment();
        if (rejection instanceof TableReply.VersionMismatch) {
            return new TableKeyBadVersion(id, segment);
        } else if (rejection instanceof TableReply.NoSuchKey) {
            return new TableKeyDoesNotExist(id, segment);
        } else if (rejection instanceof TableReply.NotEmpty) {
            return new TableSegmentNotEmpty(id, segment);
        } else if (rejection instanceof TableReply.LengthMismatch other) {
            return new SegmentIsTruncated(id, segment, other.length(), offset);
        } else if (rejection instanceof TableReply.Unsupported) {
            return new OperationUnsupported(id, operationName(request));
        } else if (rejection instanceof TableReply.BadArgument bad) {
            return new ErrorMessage(id, segment, bad.message(), ErrorMessage.ILLEGAL_ARGUMENT);
        }
        throw new IllegalStateException("unexpected table rejection: " + rejection);
    }

    /** Returns the heap size of the table entries in a reply, or 0 if it has none. */
    static int entryBytes(@Nullable SegmentReply reply) {
        TableReply result = reply instanceof SegmentReply.TableResult table ? table.reply() : null;
        List<TableEntry> entries = List.of();
        if (result instanceof TableReply.Entries found) {
            entries = found.entries();
        } else if (result instanceof TableReply.Page page) {
            entries = page.entries();
        } else if (result instanceof TableReply.Changes changes) {
            entries = changes.entries();
        } else if (result instanceof TableReply.WatchPage page) {
            entries = page.entries();
        }
        int bytes = 0;
        for (TableEntry entry : entries) {
            bytes += WireConnection.ELEMENT_OVERHEAD
                    + entry.key().readableBytes()
                    + entry.value().readableBytes();
        }
        return bytes;
    }

    private static TableRequest.TableKey key(TableEntry entry) {
        return new TableRequest.TableKey(entry.key(), entry.version());
    }

    private static List<TableRequest.TableEntry> entries(List<TableEntry> entries) {
        return entries.stream()
                .map(entry -> new TableRequest.TableEntry(key(entry), entry.value()))
                .toList();
    }

    private static String operationName(TableRequest request) {
        String name = request.getClass().getSimpleName();
        return Character.toLowerCase(name.charAt(0)) + name.substring(1);
    }
}
