/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import io.headrace.client.DamagedDataException;
import io.headrace.client.HeadraceException;
import io.headrace.client.NotFoundException;
import io.headrace.client.ProtocolException;
import io.headrace.client.RejectedException;
import io.headrace.client.SealedException;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.control.StreamMetadataCalls;
import io.headrace.client.internal.loop.Loop;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.DamageNotice;
import io.headrace.codecs.wire.FailureReply;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.InvalidEventNumber;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.Request;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.NetClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The connections of one loop to segment stores, and a cache of which store owns which segment. There is one connection
 * to a node for each {@link Use}, because of back-pressure: a server that slows writers down stops reading from their
 * connections, and from those over which tables were changed. Readers must not wait with them. A server also remembers
 * every writer of a connection until that is closed, and bounds their number. So connections for appends are replaced
 * in time.
 */
public final class Stores {
    private static final int MAX_KNOWN_OWNERS = 4096;

    /** Writers for each connection before it is replaced, the same as in the published client. */
    private static final int MAX_WRITERS = 2_000;

    /** What a connection is used for. */
    public enum Use {
        APPEND(true),
        /**
         * Appends to the state of a reader group. Servers take them while other writers wait, because readers need
         * them.
         */
        CHANGE_GROUP(true),
        CHANGE_TABLE(false),
        REQUEST(false);

        private final boolean bindsWriters;

        Use(boolean bindsWriters) {
            this.bindsWriters = bindsWriters;
        }
    }

    private record Key(HostAndPort node, Use use) {}

    /** A connection that is open or being opened, and the number of writers that have got it. */
    private static final class Pooled {
        final Future<StoreConnection> connection;
        int writers;

        Pooled(Future<StoreConnection> connection) {
            this.connection = connection;
        }
    }

    private final Loop loop;
    private final NetClient client;
    private final StreamMetadataCalls controller;
    private final Duration deadline;
    private final @Nullable Tokens tokens;
    private final Map<Key, Pooled> pool = new HashMap<>();

    /**
     * Cache of the owners, by segment. Segments of transactions, and those for large events, are where their parents are.
     * The least recently used one goes when there are too many.
     */
    private final Map<String, HostAndPort> owners = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, HostAndPort> eldest) {
            return size() > MAX_KNOWN_OWNERS;
        }
    };

    /** @param asksForTokens whether stores may ask for them: not of a client that has no credentials */
    public Stores(
            Loop loop, NetClient client, StreamMetadataCalls controller, Duration deadline, boolean asksForTokens) {
        this.tokens = asksForTokens ? new Tokens(controller::token) : null;
        this.loop = loop;
        this.client = client;
        this.controller = controller;
        this.deadline = deadline;
    }

    /** A connection to the store that has the segment, which may be a transaction's. One attempt. */
    public Future<StoreConnection> connect(String segment, Use use) {
        loop.check();
        return tokens == null
                ? connected(segment, use)
                : tokens.ready(name(segment)).compose(ready -> connected(segment, use));
    }

    /** The token with which the store of a segment is asked about it; empty if it asks for none. */
    public String token(String segment) {
        return tokens == null ? "" : tokens.of(name(segment));
    }

    /** Whether another connection helps: to the store that has the segment now, or with a token that is not expired. */
    private static boolean isTemporary(Reply reply) {
        return reply instanceof WrongHost
                || reply instanceof InvalidEventNumber
                || (reply instanceof AuthTokenCheckFailed failed && failed.errorCode() == AuthTokenCheckFailed.EXPIRED);
    }

    /** The error for an answer about a segment that was not hoped for. */
    public static HeadraceException refusal(String segment, Reply reply) {
        if (reply instanceof NoSuchSegment) {
            return new NotFoundException("there is no segment " + segment);
        }
        if (reply instanceof SegmentIsSealed) {
            return new SealedException("the segment " + segment + " is sealed");
        }
        DamageNotice damage = DamageNotice.of(segment, reply);
        if (damage != null) {
            return new DamagedDataException(
                    damage.message(), segment, damage.from(), damage.to(), damage.resumeOffset());
        }
        if (reply instanceof AuthTokenCheckFailed && !isTemporary(reply)) {
            return new RejectedException(
                    "Authorization failed for " + segment + ": ask an administrator for the permission");
        }
        String message = "the store answered " + reply + " about " + segment;
        if (isTemporary(reply)) {
            return new UnavailableException(message);
        }
        return reply instanceof FailureReply ? new RejectedException(message) : new ProtocolException(message);
    }

    private static SegmentName name(String segment) {
        return SegmentName.parse(segment)
                .orElseThrow(() -> new IllegalArgumentException(segment + " is not the name of a segment"));
    }

    private Future<StoreConnection> connected(String segment, Use use) {
        String home = SegmentName.primary(segment);
        HostAndPort known = owners.get(home);
        if (known != null) {
            return connect(known, use).onFailure(cause -> owners.remove(home, known));
        }
        return controller.ownerOf(name(home)).compose(node -> {
            owners.put(home, node);
            return connect(node, use).onFailure(cause -> owners.remove(home, node));
        });
    }

    /**
     * Forgets what is known about a segment, because its owner does not have it, cannot be reached, or does not take the token.
     */
    public void forgetOwner(String segment) {
        owners.remove(SegmentName.primary(segment));
        if (tokens != null) {
            tokens.doubt(name(segment));
        }
    }

    /** Makes a request, with the token that the store asks for; called again when it is repeated. */
    @FunctionalInterface
    public interface RequestFactory {
        Request make(long requestId, String token);
    }

    /**
     * Sends a request to the store that owns the segment, with retries until the deadline. The request must do no harm
     * if it is executed twice.
     */
    public Future<Reply> request(String segment, RequestFactory request) {
        return request(segment, Use.REQUEST, request);
    }

    /** The same over a connection for another use. */
    public Future<Reply> request(String segment, Use use, RequestFactory request) {
        return loop.retry(deadline, left -> connect(segment, use)
                .compose(connection -> connection.request(id -> request.make(id, token(segment)), left))
                .compose(reply -> isTemporary(reply)
                        ? Future.<Reply>failedFuture(refusal(segment, reply))
                        : Future.succeededFuture(reply))
                .onFailure(cause -> forgetOwner(segment)));
    }

    /** Sends a request in the same way, and fails with {@link #refusal} if the reply is of another type than expected. */
    public <R extends Reply> Future<R> ask(String segment, Class<R> expected, RequestFactory request) {
        return request(segment, request)
                .compose(reply -> expected.isInstance(reply)
                        ? Future.succeededFuture(expected.cast(reply))
                        : Future.failedFuture(refusal(segment, reply)));
    }

    private Future<StoreConnection> connect(HostAndPort node, Use use) {
        Key key = new Key(node, use);
        Pooled pooled = pool.get(key);
        if (pooled == null) {
            pooled = open(key);
        }
        if (use.bindsWriters && ++pooled.writers == MAX_WRITERS) {
            pool.remove(key);
            pooled.connection.onSuccess(StoreConnection::retire);
        }
        return pooled.connection;
    }

    private Pooled open(Key key) {
        HostAndPort node = key.node;
        Promise<StoreConnection> opening = Promise.promise();
        Pooled pooled = new Pooled(opening.future());
        pool.put(key, pooled);
        client.connect(node.port(), node.host())
                .onComplete(
                        socket -> opening.complete(
                                new StoreConnection(loop, socket, node, () -> pool.remove(key, pooled))),
                        cause -> {
                            pool.remove(key, pooled);
                            opening.fail(new UnavailableException(
                                    "no connection to the store " + node + ": " + cause.getMessage(), cause));
                        });
        return pooled;
    }
}
