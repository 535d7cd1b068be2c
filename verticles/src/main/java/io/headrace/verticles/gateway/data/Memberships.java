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
final class Memberships {
    /** How long a membership outlives its connection. */
    private static final long LEASE_MILLIS = TimeUnit.SECONDS.toMillis(3);

    /** Identifies a reader in a group. Groups have scoped names, like streams. */
    record Reader(StreamName group, String name) {}

    private final HeadraceClient client;
    private final Context context;
    private final LargeEvents large;
    private final Map<Reader, SocketMembership> members = new HashMap<>();

    /** Leave times of readers that may briefly remain registered in their group. */
    private final Map<Reader, Long> leftNanos = new HashMap<>();

    Memberships(HeadraceClient client, Context context, LargeEvents large) {
        this.client = client;
        this.context = context;
        this.large = large;
    }

    /**
     * Prepares a group for joining. Always makes a controller round trip, which limits how fast a peer can join and
     * leave repeatedly.
     *
     * @param streams the streams to create the group with if it does not exist
     * @param takesOver whether to evict a stale reader of the same name left by a crashed server
     */
    Future<Void> prepare(Reader reader, List<StreamName> streams, boolean takesOver) {
        Completable made = streams.isEmpty() ? group(reader).configuration().ignoreElement() : make(reader, streams);
        // A local member is not stale: it either leaves at its acknowledged position or stays.
        Completable gone = takesOver && !members.containsKey(reader)
                ? group(reader).readerOffline(reader.name)
                : Completable.complete();
        return Futures.on(context, made.andThen(gone).toSingleDefault(true)).mapEmpty();
    }

    /** Creates the group. Accepts an existing group with the same streams, regardless of its other settings. */
    private Completable make(Reader reader, List<StreamName> streams) {
        ReaderGroupConfiguration wanted =
                ReaderGroupConfiguration.of(streams.toArray(StreamName[]::new)).withRetention(Retention.BY_CHECKPOINT);
        return client.readerGroups(reader.group.scope())
                .create(reader.group.name(), wanted)
                .ignoreElement()
                .onErrorResumeNext(cause -> cause instanceof ConflictException
                        ? group(reader)
                                .configuration()
                                .flatMapCompletable(there -> there.streams()
                                                .keySet()
                                                .equals(wanted.streams().keySet())
                                        ? Completable.complete()
                                        : Completable.error(cause))
                        : Completable.error(cause));
    }

    /** Joins the group, first removing any disconnected member with the same name. */
    SocketMembership join(
            Reader reader, String id, SocketPeer peer, SocketAccess access, long permits, Runnable whenEnded) {
        SocketMembership before = members.get(reader);
        if (before != null && !before.isLost()) {
            throw new ProblemException(409, "reader " + reader.name + " is already connected to group " + reader.group);
        }
        if (before != null) {
            before.leave();
        }
        var events = group(reader).reader(reader.name, Serializers.bytes()).with(EventFlow.reading(peer.batchBytes()));
        SocketMembership member =
                new SocketMembership(id, peer, access::checkStreamOfGroup, context, large, events::events, () -> {
                    members.remove(reader);
                    leftNanos.put(reader, System.nanoTime());
                    whenEnded.run();
                });
        members.put(reader, member);
        member.join(permits, leftNanos.containsKey(reader));
        return member;
    }

    /** Removes members that have exceeded the acknowledgement timeout. Called periodically. */
    void tick() {
        long now = System.nanoTime();
        List.copyOf(members.values()).forEach(member -> member.checkAcknowledged(now));
        leftNanos.values().removeIf(left -> now - left > SocketMembership.MAX_RETRY_NANOS);
    }

    /** Starts the grace period of a member whose connection was lost. */
    void lost(SocketMembership member) {
        member.lost();
        context.owner().setTimer(LEASE_MILLIS, timer -> member.leave());
    }

    private ReaderGroup group(Reader reader) {
        return client.readerGroups(reader.group.scope()).group(reader.group.name());
    }
}
