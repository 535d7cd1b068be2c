/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.bridge.flow.FeedAccountant;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.PeerLimits;
import io.headrace.bridge.flow.ReaderScheduler;
import io.headrace.bridge.flow.UnsentBytesLimiter;
import io.headrace.bridge.table.WatchHub;
import io.headrace.bridge.table.WatchSource;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.formats.EventFilter;
import io.headrace.formats.StreamCursor;
import io.vertx.core.AsyncResult;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Holds what the subscriptions of one event loop share: tail lookups, feeds, and the budget for individual readers. */
public final class SubscriptionHub {
    static final long TICK_MILLIS = ReaderScheduler.TICK_MILLIS;

    /** Keeps a feed for subscribers that are about to attach or reconnect. */
    private static final long FEED_LINGER_MILLIS = 2_000;

    /** The read-ahead, queue and batch of one reader. */
    private static final long READER_BYTES = 4L * FeedEnvironment.BUFFER_BYTES;

    final MemoryLimiter state;
    final FeedAccountant<StreamName> accountant;

    private final FeedEnvironment environment;
    private final ByteBudget bufferBudget;
    private final ReaderScheduler readers;

    /** Includes terminated feeds that subscriptions are still consuming. */
    private final List<TailFeed> feeds = new ArrayList<>();

    private final Map<StreamName, TailFeed> latestFeeds = new HashMap<>();

    /** For each stream with a tail lookup in flight, the callers that need the next one. */
    private final Map<StreamName, List<Consumer<AsyncResult<StreamCursor>>>> lookups = new HashMap<>();

    private boolean isTicking;
    private boolean isClosed;

    /**
     * Creates a hub without subscriptions.
     *
     * @param readerBudget limits the individual readers; the feeds' buffers may use the same amount again
     * @param state limits the subscriptions themselves
     */
    public SubscriptionHub(FeedEnvironment environment, ByteBudget readerBudget, MemoryLimiter state) {
        this.environment = environment;
        this.state = state;
        this.accountant = new FeedAccountant<>(state, latestFeeds::containsKey);
        this.bufferBudget = new ByteBudget(readerBudget.limit());
        this.readers = new ReaderScheduler(environment, readerBudget);
    }

    /** Creates a hub for table watches that shares this hub's budgets. */
    public WatchHub newWatchHub(WatchSource source, UnsentBytesLimiter largeValues) {
        return new WatchHub(source, environment, readers, bufferBudget, largeValues, state);
    }

    /** Creates a subscription that has no permits and has not started. Throws as {@link MemoryLimiter#reserve} does. */
    public FeedSubscription create(StreamName stream, EventFilter filter, FeedSink sink) {
        return new FeedSubscription(this, environment, stream, filter, sink);
    }

    /**
     * Stops all feeds and frees their buffers, because the timer that would expire them ends with the gateway. The caller
     * must close the subscribers' connections.
     */
    public void close() {
        isClosed = true;
        feeds.forEach(this::closeFeed);
        feeds.clear();
    }

    /** Returns the memory that feeds and readers have reserved, in bytes. */
    long reservedBytes() {
        return bufferBudget.inFlight() + readers.reservedBytes();
    }

    /**
     * Looks up a stream's tail, which the callback must not modify. A caller never shares a lookup that has already
     * started, because it could miss events that were acknowledged before the call.
     */
    public void lookUpTail(StreamName stream, Consumer<AsyncResult<StreamCursor>> callback) {
        var waiting = lookups.get(stream);
        if (waiting == null) {
            startLookup(stream, List.of(callback));
        } else {
            waiting.add(callback);
        }
    }

    private void startLookup(StreamName stream, List<Consumer<AsyncResult<StreamCursor>>> callbacks) {
        List<Consumer<AsyncResult<StreamCursor>>> waiting = new ArrayList<>();
        lookups.put(stream, waiting);
        environment.tail(stream).map(StreamCursor::of).onComplete(tail -> {
            lookups.remove(stream);
            if (!waiting.isEmpty()) {
                startLookup(stream, waiting);
            }
            callbacks.forEach(callback -> callback.accept(tail));
        });
    }

    /** Returns the running feed of a stream, or null if it has none. */
    @Nullable
    TailFeed feedOf(StreamName stream) {
        TailFeed feed = latestFeeds.get(stream);
        return feed == null || feed.isTerminated() ? null : feed;
    }

    /** Starts a feed unless one is running in the tail's history. The tail must be recent, or later subscribers would wait for old events. */
    void ensureFeed(StreamName stream, StreamCursor tail) {
        TailFeed running = feedOf(stream);
        if (!isClosed && (running == null || !running.startedInHistoryOf(tail))) {
            TailFeed feed = new TailFeed(
                    environment, stream, tail, bufferBudget, () -> bufferBudget.limit() / Math.max(1, feeds.size()));
            feeds.add(feed);
            latestFeeds.put(stream, feed);
            scheduleTick();
        }
    }

    /** Calls {@link FeedSubscription#openReader} once the budget allows it. */
    void requestReader(FeedSubscription subscription, int segments) {
        readers.request(subscription, READER_BYTES + segments * PeerLimits.READER_BYTES_PER_SEGMENT);
    }

    /** Releases a subscription's reader or withdraws its request, if it has either. */
    void releaseReader(FeedSubscription subscription) {
        readers.release(subscription);
    }

    private void scheduleTick() {
        if (!isTicking && !feeds.isEmpty()) {
            isTicking = true;
            environment.schedule(TICK_MILLIS, this::tick);
        }
    }

    private void tick() {
        for (Iterator<TailFeed> iterator = feeds.iterator(); iterator.hasNext(); ) {
            TailFeed feed = iterator.next();
            if (!accountant.grow(feed.stream(), feed.segments()) || feed.tick() >= FEED_LINGER_MILLIS) {
                iterator.remove();
                closeFeed(feed);
            }
        }
        isTicking = false;
        scheduleTick();
    }

    private void closeFeed(TailFeed feed) {
        latestFeeds.remove(feed.stream(), feed);
        feed.close();
        accountant.releaseIfUnused(feed.stream());
    }
}
