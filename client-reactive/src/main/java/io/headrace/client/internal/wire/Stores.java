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
 * Pools one event loop's segment store connections and caches segment owners. Each node gets one connection per
 * {@link Use} to isolate backpressure: a server that throttles writers stops reading from append and table update
 * connections, which must not block readers. A server also tracks a limited number of writers per connection until it
 * closes, so append connections are replaced before reaching that limit.
 */
public final class Stores {
    private static final int MAX_KNOWN_OWNERS = 4096;

    /** The number of writers after which a connection is replaced. Matches the Pravega client. */
    private static final int MAX_WRITERS = 2_000;

    /** The purpose of a connection. */
    public enum Use {
        APPEND(true),
        /**
         * Appends to reader group state. Servers accept these while other writers are throttled, because readers depend
         * on them.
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

    /** An open or opening connection, and the number of writers it has been handed to. */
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
     * An LRU cache of segment owners. Transaction segments and transient segments for large events share their parent's
     * owner.
     */
    private final Map<String, HostAndPort> owners = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, HostAndPort> eldest) {
            return size() > MAX_KNOWN_OWNERS;
        }
    };

    /**
     * Creates an empty pool.
     *
     * @param asksForTokens whether to fetch delegation tokens; false for a client without credentials
     */
    public Stores(
            Loop loop, NetClient client, StreamMetadataCalls controller, Duration deadline, boolean asksForTokens) {
        this.tokens = asksForTokens ? new Tokens(controller::token) : null;
        this.loop = loop;
        this.client = client;
        this.controller = controller;
        this.deadline = deadline;
    }

    /** Obtains a connection to the store that owns a segment, which may be a transaction segment. Does not retry. */
    public Future<StoreConnection> connect(String segment, Use use) {
        loop.check();
        return tokens == null
                ? connected(segment, use)
                : tokens.ready(name(segment)).compose(ready -> connected(segment, use));
    }

    /** Returns the delegation token for a segment, or an empty string if none is required. */
    public String token(String segment) {
        return tokens == null ? "" : tokens.of(name(segment));
    }

    /**
     * Returns whether the error can be resolved by reconnecting to the segment's current owner or with a fresh token.
     */
    private static boolean isTemporary(Reply reply) {
        return reply instanceof WrongHost
                || reply instanceof InvalidEventNumber
                || (reply instanceof AuthTokenCheckFailed failed && failed.errorCode() == AuthTokenCheckFailed.EXPIRED);
    }

    /** Converts an unexpected reply for a segment to an exception. */
    public static HeadraceException refusal(String segment, Reply reply) {
        if (reply instanceof NoSuchSegment) {
            return new NotFoundException("segment " + segment + " does not exist");
        }
        if (reply instanceof SegmentIsSealed) {
            return new SealedException("segment " + segment + " is sealed");
        }
        DamageNotice damage = DamageNotice.of(segment, reply);
        if (damage != null) {
            return new DamagedDataException(
                    damage.message(), segment, damage.from(), damage.to(), damage.resumeOffset());
        }
        if (reply instanceof AuthTokenCheckFailed && !isTemporary(reply)) {
            return new RejectedException("authorization failed for " + segment + "; ask an administrator for access");
        }
        String message = "segment store returned " + reply + " for " + segment;
        if (isTemporary(reply)) {
            return new UnavailableException(message);
        }
        return reply instanceof FailureReply ? new RejectedException(message) : new ProtocolException(message);
    }

    private static SegmentName name(String segment) {
        return SegmentName.parse(segment)
                .orElseThrow(() -> new IllegalArgumentException("invalid segment name \"" + segment + "\""));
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
     * Invalidates a segment's cached owner and token. Called when the owner no longer hosts the segment, is unreachable
     * or rejects the token.
     */
    public void forgetOwner(String segment) {
        owners.remove(SegmentName.primary(segment));
        if (tokens != null) {
            tokens.doubt(name(segment));
        }
    }

    /** Creates a request with the given ID and delegation token. Called again for each retry. */
    @FunctionalInterface
    public interface RequestFactory {
        Request make(long requestId, String token);
    }

    /** Sends a request to the segment's owner, retrying until the deadline. The request must be idempotent. */
    public Future<Reply> request(String segment, RequestFactory request) {
        return request(segment, Use.REQUEST, request);
    }

    /** Sends a request with retries, on the connection for {@code use}. */
    public Future<Reply> request(String segment, Use use, RequestFactory request) {
        return loop.retry(deadline, left -> connect(segment, use)
                .compose(connection -> connection.request(id -> request.make(id, token(segment)), left))
                .compose(reply -> isTemporary(reply)
                        ? Future.<Reply>failedFuture(refusal(segment, reply))
                        : Future.succeededFuture(reply))
                .onFailure(cause -> forgetOwner(segment)));
    }

    /** Sends a request with retries. A reply of an unexpected type is converted to a failure by {@link #refusal}. */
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
                                    "failed to connect to segment store " + node + ": " + cause.getMessage(), cause));
                        });
        return pooled;
    }
}
