/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.data;

import io.headrace.client.ConflictException;
import io.headrace.client.HeadraceClient;
import io.headrace.client.ReaderGroup;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.ReaderGroupConfiguration.Retention;
import io.headrace.client.Serializers;
import io.headrace.client.StreamName;
import io.headrace.verticles.gateway.ProblemException;
import io.reactivex.rxjava3.core.Completable;
import io.vertx.core.Context;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** Tracks reader group members across all WebSockets. Confined to the gateway's event loop. */
final class SocketMembershipManager {
    /** How long a membership outlives its connection. */
    private static final long LEASE_MILLIS = TimeUnit.SECONDS.toMillis(3);

    /** Identifies a reader in a group. Groups have scoped names, like streams. */
    record Reader(StreamName group, String name) {}

    private final HeadraceClient client;
    private final Context context;
    private final LargeEventFetcher largeEvents;
    private final Map<Reader, SocketMembership> members = new HashMap<>();

    /** Leave times of readers that may briefly remain registered in their group. */
    private final Map<Reader, Long> leaveTimesNanos = new HashMap<>();

    SocketMembershipManager(HeadraceClient client, Context context, LargeEventFetcher largeEvents) {
        this.client = client;
        this.context = context;
        this.largeEvents = largeEvents;
    }

    /**
     * Prepares a group for joining. Always makes a controller round trip, which limits how fast a peer can join and
     * leave repeatedly.
     *
     * @param streams the streams to create the group with if it does not exist
     * @param takeover whether to evict a stale reader of the same name left by a crashed server
     */
    Future<Void> prepare(Reader reader, List<StreamName> streams, boolean takeover) {
        Completable created =
                streams.isEmpty() ? group(reader).configuration().ignoreElement() : createGroup(reader, streams);
        // A local member is not stale: it either leaves at its acknowledged position or stays.
        Completable evicted = takeover && !members.containsKey(reader)
                ? group(reader).readerOffline(reader.name)
                : Completable.complete();
        return RxFutureAdapter.toFuture(context, created.andThen(evicted).toSingleDefault(true))
                .mapEmpty();
    }

    /** Creates the group. Accepts an existing group with the same streams, regardless of its other settings. */
    private Completable createGroup(Reader reader, List<StreamName> streams) {
        ReaderGroupConfiguration desired =
                ReaderGroupConfiguration.of(streams.toArray(StreamName[]::new)).withRetention(Retention.BY_CHECKPOINT);
        return client.readerGroups(reader.group.scope())
                .create(reader.group.name(), desired)
                .ignoreElement()
                .onErrorResumeNext(cause -> cause instanceof ConflictException
                        ? group(reader)
                                .configuration()
                                .flatMapCompletable(existing -> existing.streams()
                                                .keySet()
                                                .equals(desired.streams().keySet())
                                        ? Completable.complete()
                                        : Completable.error(cause))
                        : Completable.error(cause));
    }

    /** Joins the group, first removing any disconnected member with the same name. */
    SocketMembership join(
            Reader reader, String id, SocketPeer peer, SocketAuthorizer access, long permits, Runnable endHandler) {
        SocketMembership previous = members.get(reader);
        if (previous != null && !previous.isDisconnected()) {
            throw new ProblemException(409, "reader " + reader.name + " is already connected to group " + reader.group);
        }
        if (previous != null) {
            previous.leave();
        }
        var events =
                group(reader).reader(reader.name, Serializers.bytes()).with(EventFlow.readerOptions(peer.batchBytes()));
        SocketMembership member = new SocketMembership(
                id, peer, access::checkGroupStream, context, largeEvents, events.deliveries(), () -> {
                    members.remove(reader);
                    leaveTimesNanos.put(reader, System.nanoTime());
                    endHandler.run();
                });
        members.put(reader, member);
        member.join(permits, leaveTimesNanos.containsKey(reader));
        return member;
    }

    /** Removes members that have exceeded the acknowledgement timeout. Called periodically. */
    void tick() {
        long now = System.nanoTime();
        List.copyOf(members.values()).forEach(member -> member.checkAckTimeout(now));
        leaveTimesNanos.values().removeIf(leftAt -> now - leftAt > SocketMembership.MAX_RETRY_NANOS);
    }

    /** Starts the grace period of a member whose connection was lost. */
    void onConnectionLost(SocketMembership member) {
        member.markDisconnected();
        context.owner().setTimer(LEASE_MILLIS, timer -> member.leave());
    }

    private ReaderGroup group(Reader reader) {
        return client.readerGroups(reader.group.scope()).group(reader.group.name());
    }
}
