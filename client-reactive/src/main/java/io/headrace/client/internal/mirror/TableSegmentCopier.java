/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.mirror;

import io.headrace.client.internal.table.TableScan;
import io.headrace.client.spi.mirror.TablePageReader;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Synchronizes a target table segment with its source. Reads both sides page by page in key order, and updates or
 * removes the entries that differ. Confined to the event loop.
 */
final class TableSegmentCopier {
    private final TablePageReader source;
    private final TablePageReader target;
    private final Function<List<TableEntry>, Future<Void>> put;
    private final Function<List<TableKey>, Future<Void>> remove;
    private boolean differed;

    TableSegmentCopier(
            TablePageReader source,
            TablePageReader target,
            Function<List<TableEntry>, Future<Void>> put,
            Function<List<TableKey>, Future<Void>> remove) {
        this.source = source;
        this.target = target;
        this.put = put;
        this.remove = remove;
    }

    /** Synchronizes the entries and returns true if any of them differed. */
    Future<Boolean> run() {
        return compare(new byte[0]).map(done -> differed);
    }

    private Future<Void> compare(byte[] from) {
        return source.readFrom(from).compose(sourcePage -> target.readFrom(from).compose(targetPage -> {
            byte @Nullable [] end = commonEndKey(sourcePage, targetPage);
            return end == null
                    ? Future.succeededFuture()
                    : applyDifferences(entriesUpTo(end, sourcePage), entriesUpTo(end, targetPage))
                            .compose(done -> TableScan.increment(end) ? compare(end) : Future.succeededFuture());
        }));
    }

    private Future<Void> applyDifferences(Map<ByteBuf, TableEntry> sourcePage, Map<ByteBuf, TableEntry> targetPage) {
        List<TableEntry> changedEntries = new ArrayList<>();
        sourcePage.forEach((key, entry) -> {
            TableEntry other = targetPage.remove(key);
            if (other == null || !other.value().equals(entry.value())) {
                changedEntries.add(new TableEntry(new TableKey(key, TableKey.NO_VERSION), entry.value()));
            }
        });
        List<TableKey> staleKeys = targetPage.keySet().stream()
                .map(key -> new TableKey(key, TableKey.NO_VERSION))
                .toList();
        return unlessEmpty(changedEntries, put).compose(done -> unlessEmpty(staleKeys, remove));
    }

    private <T> Future<Void> unlessEmpty(List<T> items, Function<List<T>, Future<Void>> change) {
        if (items.isEmpty()) {
            return Future.succeededFuture();
        }
        differed = true;
        return change.apply(items);
    }

    /** Returns the highest key covered by both pages, or null if both are empty. */
    private static byte @Nullable [] commonEndKey(List<TableEntry> one, List<TableEntry> other) {
        if (one.isEmpty() && other.isEmpty()) {
            return null;
        }
        if (one.isEmpty()) {
            return lastKey(other);
        }
        return other.isEmpty() || Arrays.compareUnsigned(lastKey(one), lastKey(other)) < 0
                ? lastKey(one)
                : lastKey(other);
    }

    private static byte[] lastKey(List<TableEntry> page) {
        return ByteBufUtil.getBytes(page.get(page.size() - 1).key().data());
    }

    private static Map<ByteBuf, TableEntry> entriesUpTo(byte[] end, List<TableEntry> page) {
        ByteBuf last = Unpooled.wrappedBuffer(end);
        Map<ByteBuf, TableEntry> entries = new TreeMap<>();
        for (TableEntry entry : page) {
            if (entry.key().data().compareTo(last) <= 0) {
                entries.put(entry.key().data(), entry);
            }
        }
        return entries;
    }
}
