/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.mirror.remote;

import io.headrace.client.internal.wire.StoreConnectionPool;
import io.headrace.client.internal.wire.StoreConnectionPool.UpdateFactory;
import io.headrace.codecs.wire.FailureReply.SegmentIsTruncated;
import io.headrace.codecs.wire.MirrorTableClaim;
import io.headrace.codecs.wire.TableReply.TableEntriesUpdated;
import io.headrace.codecs.wire.TableReply.TableKeysRemoved;
import io.headrace.codecs.wire.TableRequest.RemoveTableKeys;
import io.headrace.codecs.wire.TableRequest.TableEntry;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.headrace.codecs.wire.TableRequest.UpdateTableEntries;
import io.headrace.mirror.endpoint.AsyncRepeater;
import io.headrace.mirror.endpoint.TablePageReader;
import io.headrace.mirror.endpoint.TableSegmentState;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.UUID;

/** Makes the entries of a claimed table segment equal to those of its source, once. Confined to the event loop. */
final class TableSegmentCopier {
    private static final int MAX_UPDATE_ENTRIES = 1_000;

    /** An update ends once it reaches this size. */
    private static final int MAX_UPDATE_BYTES = 2 << 20;

    private final StoreConnectionPool stores;
    private final String segment;
    private final long fencingToken;
    private final TableSegmentState initialState;
    private final TableSegmentScanner target;
    private boolean differed;

    /** @param initialState the current state of the target segment */
    TableSegmentCopier(StoreConnectionPool stores, String segment, UUID mirror, TableSegmentState initialState) {
        this.stores = stores;
        this.segment = segment;
        this.fencingToken = MirrorTableClaim.fencingToken(mirror);
        this.initialState = initialState;
        this.target = new TableSegmentScanner(stores, segment, initialState.keyLength());
    }

    /** Synchronizes the entries and returns true if any of them were written or removed. */
    Future<Boolean> run(TablePageReader source) {
        return (initialState.keyLength() > 0 ? merge(source) : rewrite(source)).map(done -> differed);
    }

    /** Reads both sides in key order and applies the differences. */
    private Future<Void> merge(TablePageReader source) {
        Deque<TableEntry> originals = new ArrayDeque<>();
        Deque<TableEntry> copies = new ArrayDeque<>();
        return AsyncRepeater.until(() -> Future.join(refill(originals, source), refill(copies, target::nextEntries))
                .compose(read -> originals.isEmpty() && copies.isEmpty()
                        ? Future.succeededFuture(true)
                        : applyDifferences(originals, copies).map(false)));
    }

    private static Future<Boolean> refill(Deque<TableEntry> entries, TablePageReader reader) {
        return entries.isEmpty() ? reader.next().map(entries::addAll) : Future.succeededFuture(false);
    }

    /** Consumes entries until one side needs its next page. A side that is empty at the start has no more pages. */
    private Future<Void> applyDifferences(Deque<TableEntry> originals, Deque<TableEntry> copies) {
        Deque<TableEntry> changed = new ArrayDeque<>();
        List<TableKey> stale = new ArrayList<>();
        if (originals.isEmpty() || copies.isEmpty()) {
            changed.addAll(originals);
            copies.forEach(copy -> stale.add(copy.key()));
            originals.clear();
            copies.clear();
        }
        while (!originals.isEmpty() && !copies.isEmpty()) {
            int order = originals
                    .element()
                    .key()
                    .data()
                    .compareTo(copies.element().key().data());
            if (order > 0) {
                stale.add(copies.remove().key());
            } else {
                TableEntry original = originals.remove();
                if (order < 0 || !copies.remove().value().equals(original.value())) {
                    changed.add(original);
                }
            }
        }
        return put(changed).compose(done -> remove(stale));
    }

    /**
     * Copies unordered entries without remembering their keys. A version is a position in the table, so after all
     * entries are rewritten, those with a version below the initial length are no longer on the source.
     */
    private Future<Void> rewrite(TablePageReader source) {
        return source.forEachPage(page -> put(new ArrayDeque<>(page)))
                .compose(done -> AsyncRepeater.until(() -> target.nextKeys().compose(this::removeOldVersions)));
    }

    /** Returns true at the end of the table. */
    private Future<Boolean> removeOldVersions(List<TableKey> page) {
        return remove(page.stream()
                        .filter(key -> key.version() < initialState.length())
                        .toList())
                .map(page.isEmpty());
    }

    private Future<Void> put(Deque<TableEntry> entries) {
        List<TableEntry> batch = new ArrayList<>();
        int bytes = 0;
        while (!entries.isEmpty() && batch.size() < MAX_UPDATE_ENTRIES && bytes < MAX_UPDATE_BYTES) {
            TableEntry entry = entries.remove();
            batch.add(new TableEntry(unconditional(entry.key()), entry.value()));
            bytes += TableSegmentScanner.bytes(entry);
        }
        return batch.isEmpty()
                ? Future.succeededFuture()
                : update((id, token, updateId) ->
                                new UpdateTableEntries(id, segment, token, batch, fencingToken, updateId))
                        .compose(done -> put(entries));
    }

    private Future<Void> remove(List<TableKey> keys) {
        List<TableKey> batch =
                keys.stream().map(TableSegmentCopier::unconditional).toList();
        return batch.isEmpty()
                ? Future.succeededFuture()
                : update((id, token, updateId) ->
                        new RemoveTableKeys(id, segment, token, batch, fencingToken, updateId));
    }

    private static TableKey unconditional(TableKey key) {
        return new TableKey(key.data(), TableKey.NO_VERSION);
    }

    private Future<Void> update(UpdateFactory request) {
        differed = true;
        return stores.updateTable(segment, request).compose(reply -> {
            if (reply instanceof TableEntriesUpdated || reply instanceof TableKeysRemoved) {
                return Future.succeededFuture();
            }
            // A released segment treats the fencing token as a failed length condition.
            return Future.failedFuture(
                    reply instanceof SegmentIsTruncated
                            ? TargetTableManager.notOwnedError(segment)
                            : StoreConnectionPool.toError(segment, reply));
        });
    }
}
