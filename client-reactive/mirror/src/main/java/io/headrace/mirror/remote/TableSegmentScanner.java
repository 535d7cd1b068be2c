/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.internal.table.TableScan;
import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.codecs.wire.TableReply.TableEntriesRead;
import io.headrace.codecs.wire.TableReply.TableKeysRead;
import io.headrace.codecs.wire.TableReply.TableRead;
import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.ReadTable;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.codecs.wire.TableRequest.ReadTableKeys;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Iterates once over a table segment, using one of the three {@code next} methods. Each returns an empty list at the
 * end. Confined to the event loop.
 */
final class TableSegmentScanner {
    private static final int PAGE_ENTRIES = 256;

    /** The number of maximum-size entries that fit in a reply. */
    private static final int KEYS_PER_LOOKUP = 15;

    private static final int MAX_CONCURRENT_LOOKUPS = 8;

    /** Lookups run concurrently only while their replies are expected to stay below this total size. */
    private static final long CONCURRENT_LOOKUP_BYTES = 2L << 20;

    private final StoreConnectionPool stores;
    private final String segment;
    private final int keyLength;
    private final Deque<TableKey> pendingKeys = new ArrayDeque<>();

    /** The position of the next page, or null at the end. */
    private @Nullable IteratorArgs position =
            new IteratorArgs(Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER);

    /** The size of the largest entry so far, or 0 before the first one. */
    private long largestEntryBytes;

    TableSegmentScanner(StoreConnectionPool stores, String segment, int keyLength) {
        this.stores = stores;
        this.segment = segment;
        this.keyLength = keyLength;
    }

    Future<List<TableEntry>> nextEntries() {
        IteratorArgs from = position;
        if (from == null) {
            return Future.succeededFuture(List.of());
        }
        return stores.call(
                        segment,
                        TableEntriesRead.class,
                        (id, token) -> new ReadTableEntries(id, segment, token, PAGE_ENTRIES, from))
                .map(page -> {
                    position =
                            after(page.entries().stream().map(TableEntry::key).toList(), page.continuationToken());
                    return page.entries();
                });
    }

    Future<List<TableKey>> nextKeys() {
        IteratorArgs from = position;
        if (from == null) {
            return Future.succeededFuture(List.of());
        }
        return stores.call(
                        segment,
                        TableKeysRead.class,
                        (id, token) -> new ReadTableKeys(id, segment, token, PAGE_ENTRIES, from))
                .map(page -> {
                    position = after(page.keys(), page.continuationToken());
                    return page.keys();
                });
    }

    private @Nullable IteratorArgs after(List<TableKey> page, ByteBuf token) {
        if (page.isEmpty()) {
            return null;
        }
        if (keyLength == 0) {
            return token.isReadable() ? new IteratorArgs(token, Unpooled.EMPTY_BUFFER, Unpooled.EMPTY_BUFFER) : null;
        }
        byte[] next = ByteBufUtil.getBytes(page.get(page.size() - 1).data());
        return TableScan.increment(next)
                ? new IteratorArgs(Unpooled.EMPTY_BUFFER, Unpooled.wrappedBuffer(next), Unpooled.EMPTY_BUFFER)
                : null;
    }

    /**
     * Lists keys and fetches their values separately. Pravega treats the page size as a hint, so only a lookup bounds
     * the size of its reply.
     */
    Future<List<TableEntry>> nextEntriesByLookup() {
        List<TableEntry> page = new ArrayList<>();
        return AsyncRepeater.until(() -> pendingKeys.isEmpty()
                        ? nextKeys().map(keys -> !pendingKeys.addAll(keys))
                        : lookUpPendingKeys().map(page::addAll))
                .map(page);
    }

    /** Fetches the values of some pending keys, omitting keys that were removed in the meantime. */
    private Future<List<TableEntry>> lookUpPendingKeys() {
        long affordable = largestEntryBytes == 0 ? 1 : CONCURRENT_LOOKUP_BYTES / (KEYS_PER_LOOKUP * largestEntryBytes);
        List<Future<TableRead>> lookups = new ArrayList<>();
        do {
            List<TableKey> keys = new ArrayList<>();
            while (keys.size() < KEYS_PER_LOOKUP && !pendingKeys.isEmpty()) {
                keys.add(pendingKeys.remove());
            }
            lookups.add(stores.call(segment, TableRead.class, (id, token) -> new ReadTable(id, segment, token, keys)));
        } while (lookups.size() < Math.min(affordable, MAX_CONCURRENT_LOOKUPS) && !pendingKeys.isEmpty());
        return Future.all(lookups).map(done -> {
            List<TableEntry> found = lookups.stream()
                    .flatMap(lookup -> lookup.result().entries().stream())
                    .filter(entry -> entry.key().version() != TableKey.NOT_EXISTS)
                    .toList();
            found.forEach(entry -> largestEntryBytes = Math.max(largestEntryBytes, bytes(entry)));
            return found;
        });
    }

    static int bytes(TableEntry entry) {
        return entry.key().data().readableBytes() + entry.value().readableBytes();
    }
}
