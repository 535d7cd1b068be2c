/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.bridge.flow.ConnectionOwner;
import io.headrace.bridge.flow.EventFlow;
import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.flow.MemoryLimiter;
import io.headrace.bridge.flow.RxFutureAdapter;
import io.headrace.bridge.table.WatchHub;
import io.headrace.bridge.table.WatchSource;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ProtocolException;
import io.headrace.client.ReadFrom;
import io.headrace.client.SegmentRange;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.record.KeySelection;
import io.headrace.formats.EventFilter;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadPositionFormat;
import io.headrace.formats.ReadRequest;
import io.headrace.formats.StreamCursor;
import io.headrace.verticles.gateway.feed.FeedEnvironment;
import io.headrace.verticles.gateway.feed.FeedSink;
import io.headrace.verticles.gateway.feed.FeedSubscription;
import io.headrace.verticles.gateway.feed.SubscriptionHub;
import io.headrace.verticles.gateway.read.ReadStart.PageBounds;
import io.headrace.verticles.gateway.read.ReadStart.SearchStopped;
import io.headrace.verticles.quota.QuotaManager;
import io.headrace.verticles.vertx.VertxInternals;
import io.netty.channel.Channel;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.Single;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.IntConsumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Reads for the pages, subscriptions and table watches of one event loop, to which it is confined. */
public final class GatewayReader implements FeedEnvironment {
    /** The approximate memory of a search for the last events. */
    private static final long SEARCH_BYTES = 1 << 20;

    private final HeadraceClient client;
    private final Context context;
    private final LargeEventFetcher largeEvents;
    private final ByteBudget searchBudget;
    private final SubscriptionHub hub;
    private final WatchHub watches;
    private final EventBoundaryCache boundaries = new EventBoundaryCache();

    /**
     * @param readerBudget see {@link SubscriptionHub}
     * @param searchBudget limits the searches for the last events
     */
    public GatewayReader(
            HeadraceClient client,
            Context context,
            LargeEventFetcher largeEvents,
            ByteBudget readerBudget,
            ByteBudget searchBudget,
            MemoryLimiter state) {
        this.client = client;
        this.context = context;
        this.largeEvents = largeEvents;
        this.searchBudget = searchBudget;
        this.hub = new SubscriptionHub(this, readerBudget, state);
        this.watches = hub.newWatchHub(WatchSource.of(client, context), largeEvents.limiter());
    }

    /** See {@link SubscriptionHub#close}. */
    public void close() {
        hub.close();
        watches.close();
    }

    public WatchHub watches() {
        return watches;
    }

    public LargeEventFetcher largeEvents() {
        return largeEvents;
    }

    /** Creates a subscription for {@link #start}. */
    public FeedSubscription create(ReadRequest request, FeedSink sink) {
        return hub.create(request.stream(), request.filter(), sink);
    }

    /**
     * Starts a subscription. The future completes when its sink has been told the outcome, or after the first part of a long
     * search. In both cases, later writes do not affect the start.
     */
    public Future<Void> start(Channel peer, ReadRequest request, FeedSubscription subscription) {
        Future<Void> started = request.last() > 0
                ? startAtLast(peer, request, subscription)
                : resolve(request).compose(subscription::start);
        return started.onFailure(subscription::fail);
    }

    /** A stopped search continues behind the waiting ones, for as long as the subscriber stays. */
    private Future<Void> startAtLast(Channel peer, ReadRequest request, FeedSubscription subscription) {
        return findLast(peer, request).compose(outcome -> {
            if (outcome instanceof PageBounds found) {
                return subscription.start(
                        found.start(),
                        found.sorted().size() > 1
                                ? bytes -> readRanges(request.stream(), found.sorted(), bytes)
                                : null);
            }
            if (outcome instanceof SearchStopped stopped && !subscription.isClosed()) {
                var unused = QuotaManager.awaitOutbound(peer)
                        .compose(granted -> start(peer, stopped.continuation(), subscription));
            }
            return Future.succeededFuture();
        });
    }

    private Flowable<Event<byte[]>> readRanges(StreamName stream, List<SegmentRange> ranges, int bufferBytes) {
        EventReader<byte[]> reader = reader(stream, ReadFrom.earliest()).with(EventFlow.readerOptions(bufferBytes));
        return Flowable.fromIterable(ranges).concatMap(reader::events, 1);
    }

    /** Checks that the stream supports the request's filter, and resolves a time to a stream cut. */
    private Future<ReadFrom> resolve(ReadRequest request) {

        return checkFilter(request)
                .compose(checked -> request.from() instanceof ReadFrom.Time
                        ? RxFutureAdapter.toFuture(
                                context,
                                reader(request.stream(), request.from()).start().map(ReadFrom::cut))
                        : Future.succeededFuture(request.from()));
    }

    public Future<ReadStart> resolvePage(Channel peer, ReadRequest request) {
        return request.last() > 0
                ? findLast(peer, request)
                : resolve(request)
                        .compose(start -> sharedTail(request.stream())
                                .compose(tail ->
                                        startOfPage(start, tail).map(from -> new PageBounds(from, tail, List.of()))));
    }

    /** A lost position must be reported as such even if it is beyond the tail, and the next page must be in the tail's history. */
    private Future<ReadFrom> startOfPage(ReadFrom start, StreamCut tail) {
        StreamCut supplied = ReadPositionFormat.cutOf(tail.stream(), start);
        if (supplied == null) {
            return Future.succeededFuture(start instanceof ReadFrom.Latest ? ReadFrom.cut(tail) : start);
        }
        return supplied.history().orElse(0) == tail.history().orElse(0)
                ? Future.succeededFuture(start)
                : toCurrentHistory(supplied).map(ReadFrom::cut);
    }

    /** A lookup takes one request per segment, so concurrent readers of a stream share it. */
    private Future<StreamCut> sharedTail(StreamName stream) {
        Promise<StreamCursor> tail = Promise.promise();
        // In a task of its own, one caller's failure cannot affect the others.
        hub.lookUpTail(stream, found -> execute(() -> tail.handle(found)));
        return tail.future().map(StreamCursor::toCut);
    }

    private Future<ReadStart> findLast(Channel peer, ReadRequest request) {
        BudgetOwner owner = ConnectionOwner.of(peer);
        ByteBudget share = searchBudget.shareOf(owner);
        String resource = "the concurrent searches (" + searchBudget.limit() / SEARCH_BYTES + ")";
        return ConnectionOwner.reserve(peer, share, SEARCH_BYTES, resource)
                .compose(isReserved -> isReserved
                        ? search(request, owner, new ScanMeter(context.owner(), peer))
                                .andThen(done -> share.release(SEARCH_BYTES))
                        : Future.failedFuture(ProblemException.badRequest("connection was closed")));
    }

    private Future<ReadStart> search(ReadRequest request, BudgetOwner owner, ScanMeter meter) {
        return checkFilter(request)
                .compose(checked -> sharedTail(request.stream()))
                .compose(tail -> {
                    LastEventsSearch search = new LastEventsSearch(
                            client.administration(),
                            reader(request.stream(), ReadFrom.earliest(), request.filter()),
                            request,
                            tail,
                            event -> onLoop(() -> largeEvents.fetchMetadata(owner, event)),
                            bytes -> onLoop(() -> meter.charge(bytes)));
                    return RxFutureAdapter.toFuture(context, search.run());
                });
    }

    private <T> Single<T> onLoop(Supplier<Future<T>> task) {
        return Single.create(
                result -> execute(() -> task.get().onSuccess(result::onSuccess).onFailure(result::tryOnError)));
    }

    /** See {@link ReceiveTimeLookup#of}. */
    public Future<Map<EventPointer, Instant>> receiveTimes(StreamName stream, List<EventPointer> pointers) {
        return RxFutureAdapter.toFuture(context, ReceiveTimeLookup.of(client.administration(), stream, pointers));
    }

    private Future<Void> checkFilter(ReadRequest request) {
        if (request.filter().acceptsAll()) {
            return Future.succeededFuture();
        }
        return RxFutureAdapter.toFuture(context, client.administration().configuration(request.stream()))
                .compose(configuration -> configuration.format() == StreamFormat.RECORDS
                        ? Future.succeededFuture()
                        : Future.failedFuture(ProblemException.badRequest("cannot filter stream " + request.stream()
                                + ", because it stores no keys or headers; use a stream with the format records")));
    }

    private EventReader<byte[]> reader(StreamName stream, ReadFrom from) {
        return client.reader(stream, Serializers.bytes())
                .with(EventFlow.DEFAULT_READER_OPTIONS)
                .from(from);
    }

    private EventReader<byte[]> reader(StreamName stream, ReadFrom from, EventFilter filter) {
        KeySelection keys = filter.keys();
        return keys == null || keys.isPrefix()
                ? reader(stream, from)
                : reader(stream, from).inSegmentsOf(keys.bytes());
    }

    @Override
    public Future<Event<byte[]>> fetchMetadata(Event<byte[]> event) {
        return largeEvents.fetchMetadata(ConnectionOwner.of(null), event);
    }

    @Override
    public Future<StreamCut> tail(StreamName stream) {
        return RxFutureAdapter.toFuture(context, client.administration().tail(stream));
    }

    @Override
    public Future<StreamCut> toCurrentHistory(StreamCut cut) {
        return RxFutureAdapter.toFuture(
                context, reader(cut.stream(), ReadFrom.cut(cut)).start());
    }

    /** Reads the events of a page. Fails with {@link IllegalArgumentException} if it starts at a forged position. */
    public Flowable<Event<byte[]>> readPage(StreamName stream, EventFilter filter, PageBounds bounds) {
        Flowable<Event<byte[]>> events = read(stream, bounds.start(), bounds.tail(), filter, BUFFER_BYTES);
        StreamCut start = ReadPositionFormat.cutOf(stream, bounds.start());
        if (start == null) {
            return events;
        }
        if (StreamCursor.of(start).isBeyond(StreamCursor.of(bounds.tail()))) {
            return Flowable.error(ReadPositionFormat.invalidPosition("is beyond the end of stream " + stream));
        }
        return events.onErrorResumeNext(cause -> Flowable.error(
                cause instanceof ProtocolException
                        ? ReadPositionFormat.invalidPosition(
                                "is not at the start of an event (" + cause.getMessage() + ")")
                        : cause));
    }

    @Override
    public Flowable<Event<byte[]>> read(
            StreamName stream, ReadFrom from, @Nullable StreamCut until, EventFilter filter, int bufferBytes) {
        EventReader<byte[]> unbounded = reader(stream, from, filter).with(EventFlow.readerOptions(bufferBytes));
        EventReader<byte[]> reader = until == null ? unbounded : unbounded.until(until);
        StreamCut start = ReadPositionFormat.cutOf(stream, from);
        return filter.keys() == null || start == null
                ? reader.events()
                : new EventBoundaryVerifier(client.administration(), reader, start, boundaries).events(until != null);
    }

    @Override
    public Flowable<Event<byte[]>> follow(StreamCut from, int bufferBytes, IntConsumer segmentListener) {
        return reader(from.stream(), ReadFrom.cut(from))
                .with(EventFlow.readerOptions(bufferBytes).withSegmentListener(segmentListener))
                .events();
    }

    @Override
    public void execute(Runnable task) {
        context.runOnContext(nothing -> task.run());
    }

    @Override
    public void yieldThen(Runnable task) {
        VertxInternals.runAfterPoll(context, task);
    }

    @Override
    public void schedule(long millis, Runnable task) {
        context.owner().setTimer(millis, timer -> task.run());
    }

    @Override
    public long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }
}
