/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import io.headrace.bridge.flow.PeerSubscription;
import io.headrace.bridge.member.PeerMembership;
import io.headrace.bridge.member.PeerMembershipManager;
import io.headrace.bridge.member.PeerMembershipManager.Reader;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.bridge.table.PeerWatch;
import io.headrace.client.ConsumerOptions;
import io.headrace.client.StreamName;
import io.headrace.formats.ProblemException;
import io.headrace.formats.ReadRequest;
import io.headrace.verticles.gateway.feed.FeedSubscription;
import io.headrace.verticles.gateway.read.GatewayReader;
import io.vertx.core.Future;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** Manages the subscriptions, table watches and reader group memberships of one WebSocket. */
public final class SocketSubscriptionHandler {
    private final SocketPeer peer;
    private final GatewayReader streams;
    private final PeerMembershipManager memberships;

    private final SocketAccessFilter access;

    // Keyed by peer-assigned ID.
    private final Map<String, PeerSubscription> subscriptions = new HashMap<>();
    private final Map<String, PeerMembership> members = new HashMap<>();

    /** IDs of joins in progress. */
    private final Set<String> joining = new HashSet<>();

    private boolean isClosed;

    public SocketSubscriptionHandler(
            SocketPeer peer, SocketAccessFilter access, GatewayReader streams, PeerMembershipManager memberships) {
        this.peer = peer;
        this.access = access;
        this.streams = streams;
        this.memberships = memberships;
    }

    /** The future completes once the peer has a response. */
    Future<?> subscribe(String id, PeerMessage message) {
        checkCanSubscribe(id);
        ReadRequest request = message.readRequest();
        long permits = message.permits();
        FeedSubscription subscription = streams.create(
                request,
                new SocketEventSink(
                        id, request, !message.wantsEventPositions(), peer, streams, () -> subscriptions.remove(id)));
        subscription.permit(permits);
        subscriptions.put(id, subscription);
        // The call stays counted until it completes, even if the peer unsubscribes and reuses the ID.
        return peer.trackCall(streams.start(peer.channel(), request, subscription));
    }

    /** Watches a table. The future completes once the peer has a response. */
    Future<?> watch(String id, PeerMessage message) {
        checkCanSubscribe(id);
        long permits = message.permits();
        PeerWatch watch = streams.watches()
                .create(message.watchRequest(), new SocketWatchSink(id, peer, () -> subscriptions.remove(id)));
        watch.permit(permits);
        subscriptions.put(id, watch);
        return peer.trackCall(watch.start());
    }

    private void checkCanSubscribe(String id) {
        if (subscriptions.containsKey(id) || members.containsKey(id) || joining.contains(id)) {
            throw ProblemException.badField(
                    "id", "\"" + id + "\" is already used by a subscription; unsubscribe first");
        }
    }

    /** Returns the number of subscriptions and memberships, including joins in progress. */
    int count() {
        return subscriptions.size() + members.size() + joining.size();
    }

    /** Joins a reader group. The future completes once the peer has a response. */
    Future<?> join(String id, PeerMessage message) {
        checkCanSubscribe(id);
        long permits = message.permits();
        ConsumerOptions options = message.consumerOptions();
        String name = message.reader();
        Reader reader = new Reader(message.group(), name == null ? "socket-" + UUID.randomUUID() : name);
        // The group may already exist with different streams.
        Future<Void> preparing = memberships
                .prepare(reader, message.streams(), message.startsAtTail())
                .compose(prepared -> memberships.streamsOf(reader.group()))
                .map(names -> {
                    names.forEach(stream -> access.checkGroupStream(StreamName.of(stream)));
                    return null;
                });
        joining.add(id);
        return peer.trackCall(preparing.andThen(prepared -> {
            joining.remove(id);
            if (isClosed) {
                return;
            }
            if (prepared.failed()) {
                peer.sendError(id, prepared.cause());
            } else {
                join(id, reader, options, permits);
            }
        }));
    }

    private void join(String id, Reader reader, ConsumerOptions options, long permits) {
        try {
            PeerMembership member = memberships.join(
                    reader, options, id, peer, access::checkGroupStream, permits, () -> members.remove(id));
            members.put(id, member);
            peer.respond(PeerMessage.response("joined", id).put("reader", reader.name()));
        } catch (ProblemException | IllegalArgumentException e) {
            peer.sendError(id, e);
        }
    }

    void permit(String id, PeerMessage message) {
        long permits = message.permits();
        PeerSubscription subscription = subscriptions.get(id);
        if (subscription != null) {
            subscription.permit(permits);
        } else {
            member(id).permit(permits);
        }
    }

    void ack(String id, PeerMessage message) {
        if (message.isCumulative()) {
            member(id).ackUpTo(message.delivery());
        } else {
            member(id).ack(message.delivery());
        }
    }

    void nack(String id, PeerMessage message) {
        member(id).nack(message.delivery(), message.rejection());
    }

    void release(String id, PeerMessage message) {
        member(id).release(message.delivery());
    }

    void extend(String id, PeerMessage message) {
        member(id).extendTimeout(message.delivery());
    }

    void unsubscribe(String id) {
        PeerSubscription subscription = subscriptions.remove(id);
        if (subscription != null) {
            subscription.cancel();
        } else {
            member(id).leave();
        }
        peer.respond(PeerMessage.response("ended", id));
    }

    private PeerMembership member(String id) {
        @Nullable PeerMembership member = members.get(id);
        if (member == null) {
            throw ProblemException.badField("id", "\"" + id + "\" does not match any subscription on this connection");
        }
        return member;
    }

    /** Resumes delivery when the socket becomes writable. */
    void pump() {
        List.copyOf(subscriptions.values()).forEach(PeerSubscription::pump);
        List.copyOf(members.values()).forEach(PeerMembership::pump);
    }

    /** Stops delivery when the connection is about to close or has closed. Idempotent. */
    void close() {
        isClosed = true;
        subscriptions.values().forEach(PeerSubscription::cancel);
        subscriptions.clear();
        List.copyOf(members.values()).forEach(PeerMembership::onConnectionLost);
        members.clear();
    }
}
