/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.flow;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.HeadraceClient;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.codecs.flow.BudgetOwner;
import io.headrace.codecs.name.SegmentName;
import io.netty.channel.Channel;
import io.vertx.core.Context;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Fetches large events under a memory budget, because the server cannot hold a copy for every subscriber at once. The
 * client delivers only pointers to such events. Each event holds its reservation until it has been sent to the peer.
 * Confined to the gateway's event loop.
 */
public final class LargeEventFetcher {
    private final HeadraceClient client;
    private final Context context;
    private final UnsentBytesLimiter unsent;

    public LargeEventFetcher(HeadraceClient client, Context context, UnsentBytesLimiter unsent) {
        this.client = client;
        this.context = context;
        this.unsent = unsent;
    }

    /** Returns the limiter, which large table values share. */
    public UnsentBytesLimiter limiter() {
        return unsent;
    }

    /** @param delivery called once capacity is reserved; its future completes when the event has been sent */
    Future<Void> withReservation(
            @Nullable Channel peer,
            Event<byte[]> event,
            Function<UnsentBytesLimiter.Reservation, Future<Void>> delivery) {
        return unsent.send(peer, event.pointer().length(), delivery);
    }

    /** Fetches an event once capacity is reserved, and delivers it if it is still wanted. */
    public Future<Void> deliver(
            @Nullable Channel peer,
            Event<byte[]> event,
            BooleanSupplier isWanted,
            Function<Event<byte[]>, Future<Void>> delivery) {
        return withReservation(peer, event, reservation -> {
            if (!isWanted.getAsBoolean()) {
                return Future.succeededFuture();
            }
            return fetch(event, fetched -> fetched)
                    .compose(fetched -> isWanted.getAsBoolean()
                            ? reservation.trackWrite(event.pointer().length(), delivery.apply(fetched))
                            : Future.succeededFuture());
        });
    }

    /** Fetches an event for its key and headers once capacity is reserved, and returns it with an empty value. */
    public Future<Event<byte[]>> fetchMetadata(BudgetOwner owner, Event<byte[]> event) {
        Promise<Event<byte[]>> result = Promise.promise();
        return unsent.send(
                        null,
                        owner,
                        event.pointer().length(),
                        reservation -> fetch(event, fetched -> fetched.map(value -> new byte[0]))
                                .onComplete(result)
                                .mapEmpty())
                .compose(released -> result.future());
    }

    /** @param encoder converts the event; called on the client's event loop */
    <M> Future<M> fetch(Event<byte[]> event, Function<Event<byte[]>, M> encoder) {
        EventPointer pointer = event.pointer();
        StreamName stream = SegmentName.parse(pointer.segment())
                .map(name -> new StreamName(name.scope(), name.stream()))
                .orElseThrow();
        return RxFutureAdapter.toFuture(
                context,
                client.reader(stream, Serializers.bytes())
                        .with(EventFlow.DEFAULT_READER_OPTIONS)
                        .fetchRecord(pointer)
                        .map(record -> encoder.apply(Event.of(record, pointer, event::position))));
    }
}
