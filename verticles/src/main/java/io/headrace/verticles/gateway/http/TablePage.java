/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import static io.headrace.bridge.table.TableKeyJson.toArray;

import io.headrace.bridge.table.TableKeyJson;
import io.headrace.bridge.table.TableSelection;
import io.headrace.client.KeyValueTable;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableEntry;
import io.headrace.client.TableKey;
import io.headrace.client.TableRange;
import io.headrace.formats.EventJson;
import io.headrace.formats.ProblemException;
import io.headrace.verticles.gateway.QueryParameters;
import io.headrace.verticles.gateway.TableParameters;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.json.JsonArray;
import io.vertx.core.json.JsonObject;
import io.vertx.ext.web.RoutingContext;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * A request for a page of table entries between two primary keys, in key order.
 *
 * @param after the key to continue after, or null for the first page
 */
record TablePage(TableSelection selection, @Nullable TableKey after, int limit, boolean stripsPadding) {
    private static final int MAX_ENTRIES = 1_000;
    private static final int DEFAULT_ENTRIES = 100;

    /** A page ends once it reaches this size. */
    private static final long MAX_PAGE_BYTES = 256 << 10;

    private static final long MAX_ENTRY_BYTES = 1 << 20;

    /** Number of maximum-size entries that a partition returns per request. */
    private static final int MAX_LARGEST_ENTRIES = 3;

    /** A scan buffers entries of every partition, so larger tables are scanned for keys, and the values fetched one by one. */
    private static final int MAX_SCANNED_PARTITIONS = 8;

    private static final int CONCURRENT_FETCHES = 8;

    static TablePage of(RoutingContext context) {
        return new TablePage(
                TableParameters.selection(context),
                after(QueryParameters.get(context, "after", "")),
                limit(QueryParameters.get(context, "limit", "")),
                EventRoutes.selects(context, "padding", "strip", "keep"));
    }

    private static int limit(String text) {
        try {
            int limit = text.isEmpty() ? DEFAULT_ENTRIES : Integer.parseInt(text);
            if (limit >= 1 && limit <= MAX_ENTRIES) {
                return limit;
            }
        } catch (NumberFormatException e) {
            // Rejected below.
        }
        throw ProblemException.badField(
                "limit", "must be an integer between 1 and " + MAX_ENTRIES + ", got \"" + text + "\"");
    }

    private static @Nullable TableKey after(String text) {
        if (text.isEmpty()) {
            return null;
        }
        int dot = text.indexOf('.');
        try {
            if (dot > 0) {
                Base64.Decoder decoder = Base64.getUrlDecoder();
                return TableKey.of(decoder.decode(text.substring(0, dot)), decoder.decode(text.substring(dot + 1)));
            }
        } catch (IllegalArgumentException e) {
            // Rejected below.
        }
        throw ProblemException.badField("after", "must be the \"next\" value of a previous page, got \"" + text + "\"");
    }

    /**
     * Returns the peak memory needed to read this page. The client buffers entries from every partition to merge them.
     */
    long maxBytes(int partitions) {
        int buffered = partitions > MAX_SCANNED_PARTITIONS
                ? CONCURRENT_FETCHES
                : partitions * Math.min(limit, MAX_LARGEST_ENTRIES);
        return MAX_PAGE_BYTES + MAX_ENTRY_BYTES * (1 + buffered);
    }

    Single<JsonObject> read(KeyValueTable<TableKey, byte[]> table, TableConfiguration settings) {
        TableRange.Primaries range = selection.rangeIn(settings);
        TableKey last = after;
        // The peer can forge the token, which must not widen the range that it was authorized for.
        ByteBuffer begin = last != null && Arrays.compareUnsigned(toArray(last.primary()), toArray(range.from())) > 0
                ? last.primary()
                : range.from();
        TableRange rest = new TableRange.Primaries(begin, range.to());
        Flowable<TableEntry<TableKey, byte[]>> entries = settings.partitions() > MAX_SCANNED_PARTITIONS
                ? table.keys(rest)
                        .filter(key -> last == null || compare(key, last) > 0)
                        .concatMapEager(key -> table.get(key).toFlowable(), CONCURRENT_FETCHES, 1)
                : table.entries(rest).filter(entry -> last == null || compare(entry.key(), last) > 0);
        // The limit bounds demand, and therefore the client's read-ahead.
        return entries.take(limit)
                .takeUntil(new PageLimiter(limit)::isFullWith)
                .toList()
                .map(this::page);
    }

    private JsonObject page(List<TableEntry<TableKey, byte[]>> entries) {
        JsonArray array = new JsonArray();
        entries.forEach(entry -> array.add(json(entry)));
        JsonObject page = new JsonObject().put("entries", array);
        boolean mayHaveMore = new PageLimiter(limit).isFullWithAll(entries);
        return mayHaveMore
                ? page.put("next", token(entries.get(entries.size() - 1).key()))
                : page;
    }

    private JsonObject json(TableEntry<TableKey, byte[]> entry) {
        return EventJson.put(TableKeyJson.toJson(entry.key(), stripsPadding), entry.value())
                .put("etag", TableRoutes.etag(entry.version()));
    }

    private static String token(TableKey key) {
        Base64.Encoder encoder = Base64.getUrlEncoder().withoutPadding();
        return encoder.encodeToString(toArray(key.primary())) + '.' + encoder.encodeToString(toArray(key.secondary()));
    }

    private static int compare(TableKey one, TableKey other) {
        int primary = Arrays.compareUnsigned(toArray(one.primary()), toArray(other.primary()));
        return primary != 0 ? primary : Arrays.compareUnsigned(toArray(one.secondary()), toArray(other.secondary()));
    }

    /** Decides when a page is full. */
    private static final class PageLimiter {
        private int entries;
        private long bytes;

        PageLimiter(int limit) {
            entries = limit;
        }

        boolean isFullWith(TableEntry<TableKey, byte[]> entry) {
            entries--;
            bytes += entry.value().length;
            return entries == 0 || bytes >= MAX_PAGE_BYTES;
        }

        boolean isFullWithAll(List<TableEntry<TableKey, byte[]>> all) {
            boolean isFull = false;
            for (TableEntry<TableKey, byte[]> entry : all) {
                isFull = isFullWith(entry);
            }
            return isFull;
        }
    }
}
