/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.table;

import io.headrace.bridge.flow.FeedAccountant;
import io.headrace.bridge.flow.FeedLoop;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.ReaderScheduler;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.client.TableConfiguration;
import io.headrace.client.TableName;
import io.headrace.client.TablePosition;
import io.headrace.client.TableRange;
import io.headrace.codecs.flow.ByteBudget;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.Map;

/** Holds what the table watches of one event loop share: lookups, feeds and budgets. */
public final class WatchHub {
    /** Keeps a feed for watches that are about to attach or reconnect. */
    private static final long FEED_LINGER_MILLIS = 2_000;

    final WatchSource source;
    final FeedLoop loop;
    final ReaderScheduler readers;
    final UnsentBytesLimiter largeValues;
    final MemoryLimiter state;
    final FeedAccountant<TableName> accountant;

    private final ByteBudget bufferBudget;
    private final Map<TableName, TableFeed> feeds = new HashMap<>();
    private final Map<TableName, Future<TableConfiguration>> lookups = new HashMap<>();
    private boolean isTicking;
    private boolean isClosed;

    /**
     * Creates a hub without watches.
     *
     * @param readers admits the snapshots and other reads for a single watch
     * @param bufferBudget limits the buffers of the feeds
     * @param largeValues limits the unsent copies of values that exceed a batch
     * @param state limits the watches themselves
     */
    public WatchHub(
            WatchSource source,
            FeedLoop loop,
            ReaderScheduler readers,
            ByteBudget bufferBudget,
            UnsentBytesLimiter largeValues,
            MemoryLimiter state) {
        this.source = source;
        this.loop = loop;
        this.readers = readers;
        this.bufferBudget = bufferBudget;
        this.largeValues = largeValues;
        this.state = state;
        this.accountant = new FeedAccountant<>(state, table -> !isClosed && feeds.containsKey(table));
    }

    /** Creates a watch that has no permits and has not started. Throws as {@link MemoryLimiter#reserve} does. */
    public PeerWatch create(WatchRequest request, WatchSink sink) {
        return new PeerWatch(this, request, sink);
    }

    /** Stops all feeds and frees their buffers. The caller must cancel the watches. */
    public void close() {
        isClosed = true;
        feeds.values().forEach(TableFeed::close);
        feeds.keySet().forEach(accountant::releaseIfUnused);
        feeds.clear();
    }

    /** Callers share the next lookup, because one that has already started could miss a table that was just created. */
    Future<TableConfiguration> lookUp(TableName table) {
        Future<TableConfiguration> running = lookups.get(table);
        return running == null ? joinLookup(table) : running.transform(done -> joinLookup(table));
    }

    private Future<TableConfiguration> joinLookup(TableName table) {
        return lookups.computeIfAbsent(table, name -> source.configuration(name).andThen(done -> lookups.remove(name)));
    }

    /** Returns the feed of a table, and starts it unless it is running. */
    TableFeed ensureFeed(TableName table) {
        TableFeed feed = feeds.get(table);
        if (feed == null || feed.isClosed()) {
            feed = new TableFeed(
                    loop,
                    isClosed ? Flowable.never() : source.watch(table, TableRange.all(), TablePosition.END),
                    bufferBudget,
                    // The other half is left to the feeds of streams.
                    () -> bufferBudget.limit() / 2 / Math.max(1, feeds.size()));
            feeds.put(table, feed);
            scheduleTick();
        }
        return feed;
    }

    private void scheduleTick() {
        if (!isTicking && !isClosed && !feeds.isEmpty()) {
            isTicking = true;
            loop.schedule(ReaderScheduler.TICK_MILLIS, this::tick);
        }
    }

    private void tick() {
        for (var iterator = feeds.entrySet().iterator(); iterator.hasNext(); ) {
            var entry = iterator.next();
            TableName table = entry.getKey();
            TableFeed feed = entry.getValue();
            if (feed.tick() >= FEED_LINGER_MILLIS) {
                feed.close();
            }
            if (feed.isClosed()) {
                iterator.remove();
                accountant.releaseIfUnused(table);
            }
        }
        isTicking = false;
        scheduleTick();
    }
}
