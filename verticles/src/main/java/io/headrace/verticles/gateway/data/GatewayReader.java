/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.Event;
import io.headrace.client.EventReader;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReadFrom;
import io.headrace.client.Serializers;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamFormat;
import io.headrace.client.StreamName;
import io.headrace.verticles.gateway.ProblemException;
import io.headrace.verticles.gateway.data.format.ReadPositionFormat;
import io.headrace.verticles.gateway.data.format.ReadRequest;
import io.headrace.verticles.gateway.data.format.StreamCursor;
import io.headrace.verticles.gateway.feed.FeedEnvironment;
import io.headrace.verticles.gateway.feed.FeedSink;
import io.headrace.verticles.gateway.feed.FeedSubscription;
import io.headrace.verticles.gateway.feed.SubscriptionHub;
import io.headrace.verticles.vertx.VertxInternals;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;

/** Reads streams for the pages and subscriptions of one event loop, to which it is confined. */
final class GatewayReader implements FeedEnvironment {
    private final HeadraceClient client;
    private final Context context;
    private final LargeEventFetcher largeEvents;
    private final SubscriptionHub hub;
    private volatile BooleanSupplier hasOlderNodes = () -> false;

    /** @param maxBytes see {@link SubscriptionHub} */
    GatewayReader(HeadraceClient client, Context context, LargeEventFetcher largeEvents, long maxBytes) {
        this.client = client;
        this.context = context;
        this.largeEvents = largeEvents;
        this.hub = new SubscriptionHub(this, maxBytes);
    }

    /** See {@link DataApi#setOlderNodeCheck}. */
    void setOlderNodeCheck(BooleanSupplier check) {
        hasOlderNodes = check;
    }

    LargeEventFetcher largeEvents() {
        return largeEvents;
    }

    /** Formats a position so that every node of the cluster accepts it. Thread-safe. */
    String format(StreamCursor cursor) {
        return hasOlderNodes.getAsBoolean() ? ReadPositionFormat.format(cursor.toPosition()) : cursor.toString();
    }

    /** Creates a subscription for {@link #start}. */
    FeedSubscription create(ReadRequest request, FeedSink sink) {
        return hub.create(request.stream(), request.filter(), sink);
    }

    /** Starts a subscription. The future completes when its sink has been told the outcome. */
    Future<Void> start(ReadRequest request, FeedSubscription subscription) {
        return resolve(request).compose(subscription::start).onFailure(subscription::fail);
    }

    /** Checks that the stream supports the request's filter, and resolves a time to a stream cut. */
    Future<ReadFrom> resolve(ReadRequest request) {
        return checkFilter(request)
                .compose(checked -> request.from() instanceof ReadFrom.Time
                        ? RxFutureAdapter.toFuture(
                                context,
                                reader(request.stream(), request.from()).start().map(ReadFrom::cut))
                        : Future.succeededFuture(request.from()));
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

    @Override
    public Future<StreamCut> tail(StreamName stream) {
        return RxFutureAdapter.toFuture(context, client.administration().tail(stream));
    }

    Flowable<Event<byte[]>> read(StreamName stream, ReadFrom from, StreamCut until) {
        return read(stream, from, until, BUFFER_BYTES);
    }

    @Override
    public Flowable<Event<byte[]>> read(StreamName stream, ReadFrom from, @Nullable StreamCut until, int bufferBytes) {
        EventReader<byte[]> reader = reader(stream, from).with(EventFlow.readerOptions(bufferBytes));
        return (until == null ? reader : reader.until(until)).events();
    }

    @Override
    public void execute(Runnable task) {
        context.runOnContext(nothing -> task.run());
    }

    /** Netty runs a task that another task has added before it polls sockets, but not one that was scheduled. */
    @Override
    public void yieldThen(Runnable task) {
        var unused = VertxInternals.eventLoop(context).schedule(() -> execute(task), 0, TimeUnit.MILLISECONDS);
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
