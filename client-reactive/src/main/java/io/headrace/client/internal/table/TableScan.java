/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.table;

import io.headrace.client.TableEntry;
import io.headrace.client.TableRange;
import io.headrace.client.internal.ClientErrors;
import io.headrace.client.internal.LoopResources;
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.LoopSubscription;
import io.headrace.client.internal.table.TableLayout.KeyBounds;
import io.headrace.client.internal.table.TableLayout.Partition;
import io.headrace.codecs.wire.TableReply.TableEntriesRead;
import io.headrace.codecs.wire.TableReply.TableKeysRead;
import io.headrace.codecs.wire.TableRequest;
import io.headrace.codecs.wire.TableRequest.IteratorArgs;
import io.headrace.codecs.wire.TableRequest.ReadTableEntries;
import io.headrace.codecs.wire.TableRequest.ReadTableKeys;
import io.headrace.codecs.wire.TableRequest.TableKey;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import io.vertx.core.Future;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.PriorityQueue;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;

/**
 * A subscription to a table key range, merged from all segments in key order. At most one page per segment is buffered
 * or in flight, and pages are fetched only on demand. The first item is emitted only after all segments have responded,
 * so the combined page size is limited.
 *
 * @param <P> the page item type
 */
public final class TableScan<P, T> extends LoopSubscription<T> {
    private static final int MAX_PAGE_SIZE = 256;

    /** The minimum size of subsequent pages when items are small, since some subscribers request one item at a time. */
    private static final int MIN_SUBSEQUENT_PAGE_SIZE = 16;

    /** The limit on the combined size of all segments' pages, estimated from the size of previous items. */
    private static final long MAX_BYTES = 4L << 20;

    /** The assumed item size in bytes before the first page is received. */
    private static final long ESTIMATED_ITEM_BYTES = 16 << 10;

    /** Fetches pages and converts their items. */
    private interface Source<P, T> {
        Future<List<P>> fetchPage(Partition partition, int count, IteratorArgs args);

        TableKey keyOf(P item);

        /** Returns the item's size in bytes. */
        long bytesOf(P item);

        T convert(TableLayout layout, Partition partition, P item);
    }

    private final ClientLoop loop;
    private final Source<P, T> source;
    private final Supplier<Future<TableLayout>> layout;
    private final TableRange range;
    private final List<Cursor> cursors = new ArrayList<>();

    /** Cursors with buffered items, ordered by their next key. */
    private final PriorityQueue<Cursor> ready = new PriorityQueue<>((a, b) -> Arrays.compareUnsigned(a.next, b.next));

    private boolean started;
    private ClientLoop.@Nullable Cancellable closeHook;

    private TableScan(
            LoopResources resources,
            Source<P, T> source,
            Supplier<Future<TableLayout>> layout,
            TableRange range,
            Subscriber<? super T> subscriber) {
        super(resources.loop(), subscriber);
        this.loop = resources.loop();
        this.source = source;
        this.layout = layout;
        this.range = range;
    }

    /** Starts an entry scan for {@code subscriber}. */
    public static <K, V> void entries(
            LoopResources resources,
            TableAccessor<K, V> access,
            TableRange range,
            Subscriber<? super TableEntry<K, V>> subscriber) {
        subscribe(
                resources,
                access,
                range,
                new Source<TableRequest.TableEntry, TableEntry<K, V>>() {
                    @Override
                    public Future<List<TableRequest.TableEntry>> fetchPage(
                            Partition partition, int count, IteratorArgs args) {
                        String segment = partition.segment();
                        return access.send(
                                        segment,
                                        (id, token) -> new ReadTableEntries(id, segment, token, count, args),
                                        TableEntriesRead.class)
                                .map(TableEntriesRead::entries);
                    }

                    @Override
                    public TableKey keyOf(TableRequest.TableEntry item) {
                        return item.key();
                    }

                    @Override
                    public long bytesOf(TableRequest.TableEntry item) {
                        return (long) item.key().data().readableBytes()
                                + item.value().readableBytes();
                    }

                    @Override
                    public TableEntry<K, V> convert(
                            TableLayout layout, Partition partition, TableRequest.TableEntry item) {
                        return access.entry(layout, partition, item);
                    }
                },
                subscriber);
    }

    /** Starts a key scan for {@code subscriber}. */
    public static <K> void keys(
            LoopResources resources, TableAccessor<K, ?> access, TableRange range, Subscriber<? super K> subscriber) {
        subscribe(
                resources,
                access,
                range,
                new Source<TableKey, K>() {
                    @Override
                    public Future<List<TableKey>> fetchPage(Partition partition, int count, IteratorArgs args) {
                        String segment = partition.segment();
                        return access.send(
                                        segment,
                                        (id, token) -> new ReadTableKeys(id, segment, token, count, args),
                                        TableKeysRead.class)
                                .map(TableKeysRead::keys);
                    }

                    @Override
                    public TableKey keyOf(TableKey item) {
                        return item;
                    }

                    @Override
                    public long bytesOf(TableKey item) {
                        return item.data().readableBytes();
                    }

                    @Override
                    public K convert(TableLayout layout, Partition partition, TableKey item) {
                        return access.key(layout, item);
                    }
                },
                subscriber);
    }

    private static <P, T> void subscribe(
            LoopResources resources,
            TableAccessor<?, ?> access,
            TableRange range,
            Source<P, T> source,
            Subscriber<? super T> subscriber) {
        new TableScan<>(resources, source, access::layout, range, subscriber).begin();
    }

    @Override
    protected void start() {
        closeHook = loop.addCloseHook(() -> fail(ClientLoop.closedError()));
        layout.get()
                .onComplete(
                        resolved -> {
                            try {
                                open(resolved, resolved.bounds(range));
                            } catch (IllegalArgumentException e) {
                                fail(e);
                            }
                        },
                        this::fail);
    }

    private void open(TableLayout layout, KeyBounds bounds) {
        if (isDone()) {
            return;
        }
        for (Partition partition : bounds.partitions()) {
            cursors.add(
                    new Cursor(partition, bounds.from(), bounds.to(), item -> source.convert(layout, partition, item)));
        }
        started = true;
        scheduleTurn();
    }

    @Override
    protected boolean hasNext() {
        return !cursors.isEmpty() && ready.size() == cursors.size();
    }

    @Override
    protected void emitNext() {
        emit(ready.remove().take());
    }

    @Override
    protected void fetchMore() {
        if (started && cursors.isEmpty()) {
            complete();
        } else if (hasDemand()) {
            List.copyOf(cursors).forEach(Cursor::fetchMore);
        }
    }

    @Override
    protected void releaseResources() {
        if (closeHook != null) {
            closeHook.cancel();
        }
        cursors.clear();
        ready.clear();
    }

    /** The scan position in a segment that may have more keys in the range. */
    private final class Cursor {
        private final Partition partition;
        private final byte[] to;
        private final Function<P, T> converter;
        private final Deque<P> items = new ArrayDeque<>();

        /** The key of the first buffered item, or the start of the next page if the buffer is empty. */
        private byte[] next;

        /** The average item size of the last page in bytes, or 0 before the first page. */
        private long itemBytes;

        private boolean isFetching;
        private boolean isExhausted;

        Cursor(Partition partition, byte[] from, byte[] to, Function<P, T> converter) {
            this.partition = partition;
            this.next = from;
            this.to = to;
            this.converter = converter;
        }

        T take() {
            P item = items.remove();
            P following = items.peek();
            if (following != null) {
                next = keyOf(following);
                ready.add(this);
            } else {
                isExhausted = !increment(next) || Arrays.compareUnsigned(next, to) > 0;
                if (isExhausted) {
                    cursors.remove(this);
                }
            }
            return converter.apply(item);
        }

        void fetchMore() {
            if (isFetching || isExhausted || !items.isEmpty()) {
                return;
            }
            isFetching = true;
            int count = pageSize(demand(), cursors.size(), itemBytes);
            IteratorArgs args = new IteratorArgs(
                    Unpooled.EMPTY_BUFFER, Unpooled.wrappedBuffer(next.clone()), Unpooled.wrappedBuffer(to));
            source.fetchPage(partition, count, args).onComplete(this::onPage, cause -> fail(ClientErrors.of(cause)));
        }

        private void onPage(List<P> page) {
            isFetching = false;
            if (isDone()) {
                return;
            }
            if (page.isEmpty()) {
                isExhausted = true;
                cursors.remove(this);
            } else {
                items.addAll(page);
                itemBytes = Math.max(1, page.stream().mapToLong(source::bytesOf).sum() / page.size());
                next = keyOf(page.get(0));
                ready.add(this);
            }
            scheduleTurn();
        }

        private byte[] keyOf(P item) {
            return ByteBufUtil.getBytes(source.keyOf(item).data());
        }
    }

    /**
     * Returns the number of items to request from a segment: its share of the demand, capped by its share of the memory
     * limit.
     *
     * @param segments the number of segments being scanned
     * @param itemBytes this segment's average item size, or 0 if unknown
     */
    static int pageSize(long requested, int segments, long itemBytes) {
        long share = (Math.min(requested, (long) MAX_PAGE_SIZE * segments) + segments - 1) / segments;
        long count = itemBytes == 0 ? share : Math.max(share, MIN_SUBSEQUENT_PAGE_SIZE);
        long maxItems = MAX_BYTES / segments / (itemBytes == 0 ? ESTIMATED_ITEM_BYTES : itemBytes);
        return (int) Math.max(1, Math.min(count, maxItems));
    }

    /** Increments the key in place. Returns false on overflow. */
    public static boolean increment(byte[] key) {
        for (int i = key.length - 1; i >= 0; i--) {
            if (++key[i] != 0) {
                return true;
            }
        }
        return false;
    }
}
