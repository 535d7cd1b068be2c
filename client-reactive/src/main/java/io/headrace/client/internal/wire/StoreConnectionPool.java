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
import io.headrace.client.internal.loop.ClientLoop;
import io.headrace.client.internal.loop.ClientLoop.Cancellable;
import io.headrace.client.internal.loop.FanOutLimiter;
import io.headrace.codecs.control.OpenedStream;
import io.headrace.codecs.flow.LruMap;
import io.headrace.codecs.name.Names;
import io.headrace.codecs.name.SegmentName;
import io.headrace.codecs.wire.DamageNotice;
import io.headrace.codecs.wire.FailureReply;
import io.headrace.codecs.wire.FailureReply.AuthTokenCheckFailed;
import io.headrace.codecs.wire.FailureReply.InvalidEventNumber;
import io.headrace.codecs.wire.FailureReply.NoSuchSegment;
import io.headrace.codecs.wire.FailureReply.SegmentIsSealed;
import io.headrace.codecs.wire.FailureReply.WrongHost;
import io.headrace.codecs.wire.MirroredNotice;
import io.headrace.codecs.wire.RejectionNotice;
import io.headrace.codecs.wire.Reply;
import io.headrace.codecs.wire.Request;
import io.headrace.codecs.wire.SegmentRequest.UpdateSegmentAttribute;
import io.headrace.codecs.wire.TableRequest.UpdateId;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import io.vertx.core.net.HostAndPort;
import io.vertx.core.net.NetSocket;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Pools one event loop's segment store connections and caches segment owners. Each node gets one connection per
 * {@link Purpose} to isolate backpressure: a server that throttles writers stops reading from append and table update
 * connections, which must not block readers. A server also tracks a limited number of writers per connection until it
 * closes, so append connections are replaced before reaching that limit. So are connections with many
 * {@linkplain StoreConnection#abandonRead abandoned reads}.
 *
 * <p>A lost machine does not close its connections. If a node is silent for about a second, the pool asks a controller for the
 * owner of a segment that it had. Controllers respond once the owner does, or has been replaced.
 */
public final class StoreConnectionPool {
    /** The heap for cached owners, and again for tokens. An evicted entry costs one controller call. */
    private static final long CACHE_BYTES =
            Math.min(8L << 20, Runtime.getRuntime().maxMemory() / 128);

    /** The approximate heap size of a cached owner and its key. */
    private static final int OWNER_BYTES = 400;

    private static final UUID UNUSED_ATTRIBUTE = UUID.fromString("3f6b9d52-1c84-4e07-a5d3-90b7e2c4681f");

    /** The number of writers after which a connection is replaced. Matches the Pravega client. */
    private static final int MAX_WRITERS = 2_000;

    private static final Duration CONNECT_CHECK_INTERVAL = Duration.ofSeconds(1);

    /** The purpose of a connection. */
    public enum Purpose {
        APPEND(true),
        /**
         * Appends to reader group state. Servers accept these while other writers are throttled, because readers depend
         * on them.
         */
        GROUP_UPDATE(true),
        TABLE_UPDATE(false),
        /** Table watches, whose waiting requests must not use up the number that a server allows for stream reads. */
        TABLE_WATCH(false),
        REQUEST(false);

        private final boolean bindsWriters;

        Purpose(boolean bindsWriters) {
            this.bindsWriters = bindsWriters;
        }
    }

    private record Key(HostAndPort node, Purpose purpose) {}

    /** An open or opening connection, and the number of writers it has been handed to. */
    private static final class PooledConnection {
        final Promise<StoreConnection> opening = Promise.promise();
        final Future<StoreConnection> connection = opening.future();
        int writers;

        /** The segment for which the connection was last handed out. */
        String segment = "";
    }

    private final ClientLoop loop;
    private final Function<HostAndPort, Future<NetSocket>> connector;
    private final StreamMetadataCalls controller;
    private final Duration deadline;
    private final @Nullable DelegationTokenCache tokens;
    private final Map<Key, PooledConnection> pool = new HashMap<>();
    private final UpdateIdAllocator updateIds = new UpdateIdAllocator();

    /** The silent nodes for which a lookup is in progress. */
    private final Set<HostAndPort> suspects = new HashSet<>();

    /** The owner lookups in progress, by stream. */
    private final Map<String, FanOutLimiter> lookups = new HashMap<>();

    /**
     * An LRU cache of segment owners. Transaction segments and transient segments for large events share their parent's
     * owner.
     */
    private final Map<String, HostAndPort> owners = new LruMap<>(CACHE_BYTES / OWNER_BYTES);

    /**
     * Creates an empty pool.
     *
     * @param useTokens whether to fetch delegation tokens; false for a client without credentials or certificate
     */
    public StoreConnectionPool(
            ClientLoop loop,
            Function<HostAndPort, Future<NetSocket>> connector,
            StreamMetadataCalls controller,
            Duration deadline,
            boolean useTokens) {
        this.tokens = useTokens ? new DelegationTokenCache(controller::token, CACHE_BYTES) : null;
        this.loop = loop;
        this.connector = connector;
        this.controller = controller;
        this.deadline = deadline;
    }

    /** Obtains a connection to the store that owns a segment, which may be a transaction segment. Does not retry. */
    public Future<StoreConnection> connect(String segment, Purpose purpose) {
        loop.checkInLoop();
        return tokens == null
                ? connectToOwner(segment, purpose)
                : tokens.withToken(name(segment), () -> connectToOwner(segment, purpose));
    }

    /** Caches the token and the owner that a controller has just returned, which spares their lookups. */
    public void remember(SegmentName firstSegment, OpenedStream opened) {
        if (tokens != null) {
            tokens.put(firstSegment, opened.getDelegationToken());
        }
        if (opened.hasStore()) {
            owners.put(
                    firstSegment.qualified(),
                    HostAndPort.create(
                            opened.getStore().getEndpoint(), opened.getStore().getPort()));
        }
    }

    /** Returns whether a segment's token has been evicted, so that the next request must call {@link #connect} again. */
    public boolean lacksToken(String segment) {
        return tokens != null && !tokens.contains(name(segment));
    }

    /** Returns the delegation token for a segment, or an empty string if none is required. */
    public String token(String segment) {
        return tokens == null ? "" : tokens.tokenFor(name(segment));
    }

    /**
     * Returns whether the error can be resolved by reconnecting to the segment's current owner or with a fresh token.
     */
    private static boolean isTransient(Reply reply) {
        return reply instanceof WrongHost
                || reply instanceof InvalidEventNumber
                || (reply instanceof AuthTokenCheckFailed failed && failed.errorCode() == AuthTokenCheckFailed.EXPIRED);
    }

    /** Converts an unexpected reply for a segment to an exception. */
    public static HeadraceException toError(String segment, Reply reply) {
        if (reply instanceof NoSuchSegment) {
            return new NotFoundException("segment " + segment + " does not exist");
        }
        if (reply instanceof SegmentIsSealed) {
            return new SealedException("segment " + segment + " is sealed");
        }
        if (isMirrored(reply)) {
            return new UnavailableException(MirroredNotice.of(describeParent(segment)));
        }
        DamageNotice damage = DamageNotice.of(segment, reply);
        if (damage != null) {
            return new DamagedDataException(
                    damage.message(), segment, damage.from(), damage.to(), damage.resumeOffset());
        }
        String rejection = RejectionNotice.messageOf(reply);
        if (rejection != null) {
            return new RejectedException(rejection);
        }
        if (reply instanceof AuthTokenCheckFailed && !isTransient(reply)) {
            String denial = "authorization failed for " + segment + "; ask an administrator for access";
            return new RejectedException(denial, new SecurityException(denial));
        }
        String message = "segment store returned " + reply + " for " + segment;
        if (isTransient(reply)) {
            return new UnavailableException(message);
        }
        return reply instanceof FailureReply ? new RejectedException(message) : new ProtocolException(message);
    }

    /** Names the stream or table to which a segment belongs. */
    private static String describeParent(String segment) {
        SegmentName name = name(segment);
        String parent = name.scope() + '/' + name.stream();
        return Names.isTableStream(name.stream())
                ? "table " + parent.substring(0, parent.lastIndexOf('_'))
                : "stream " + parent;
    }

    private static SegmentName name(String segment) {
        return SegmentName.parse(segment)
                .orElseThrow(() -> new IllegalArgumentException("invalid segment name \"" + segment + "\""));
    }

    private Future<StoreConnection> connectToOwner(String segment, Purpose purpose) {
        String parent = SegmentName.primary(segment);
        HostAndPort cached = owners.get(parent);
        if (cached != null) {
            return connect(cached, purpose, parent).onFailure(cause -> owners.remove(parent, cached));
        }
        return lookUpOwner(name(parent)).compose(node -> {
            owners.put(parent, node);
            return connect(node, purpose, parent).onFailure(cause -> owners.remove(parent, node));
        });
    }

    private Future<HostAndPort> lookUpOwner(SegmentName segment) {
        String stream = segment.scopedStream();
        FanOutLimiter limiter = lookups.computeIfAbsent(stream, name -> new FanOutLimiter());
        return limiter.submit(() -> controller.ownerOf(segment)).andThen(done -> {
            if (limiter.isIdle()) {
                lookups.remove(stream, limiter);
            }
        });
    }

    /**
     * Invalidates a segment's cached owner and token. Called when the owner no longer hosts the segment, is unreachable
     * or rejects the token.
     */
    public void invalidateOwner(String segment) {
        owners.remove(SegmentName.primary(segment));
        if (tokens != null) {
            tokens.markStale(name(segment));
        }
    }

    /**
     * Reports an error if a segment is mirrored once the deadline has passed. A server does not answer a writer's setup
     * for such a segment, so this sends an attribute update whose condition never holds.
     */
    public Cancellable detectMirroredAfterDeadline(String segment, Consumer<HeadraceException> onMirrored) {
        return loop.schedule(
                deadline,
                () -> connect(segment, Purpose.REQUEST)
                        .compose(connection -> connection.request(
                                id -> new UpdateSegmentAttribute(id, segment, UNUSED_ATTRIBUTE, 0, 0, token(segment)),
                                deadline))
                        .onSuccess(reply -> {
                            if (isMirrored(reply)) {
                                onMirrored.accept(toError(segment, reply));
                            }
                        }));
    }

    private static boolean isMirrored(Reply reply) {
        return reply instanceof WrongHost wrongHost && MirroredNotice.isIn(wrongHost.serverStackTrace());
    }

    /** Creates a request with the given ID and delegation token. Called again for each retry. */
    @FunctionalInterface
    public interface RequestFactory {
        Request create(long requestId, String token);
    }

    /** Sends a request to the segment's owner, retrying until the deadline. The request must be idempotent. */
    public Future<Reply> request(String segment, RequestFactory request) {
        return request(segment, Purpose.REQUEST, request);
    }

    /** Sends a request with retries, on the connection for {@code purpose}. */
    public Future<Reply> request(String segment, Purpose purpose, RequestFactory request) {
        return loop.retry(
                deadline,
                remaining -> connect(segment, purpose)
                        .compose(connection -> connection.request(id -> request.create(id, token(segment)), remaining))
                        .compose(reply -> isTransient(reply)
                                ? Future.<Reply>failedFuture(toError(segment, reply))
                                : Future.succeededFuture(reply))
                        .onFailure(cause -> invalidateOwner(segment)));
    }

    /** Creates a table update with the given IDs and delegation token. Called again for each retry. */
    @FunctionalInterface
    public interface UpdateFactory {
        Request create(long requestId, String token, UpdateId updateId);
    }

    /** Sends a table update with retries, which all have the same new update ID. */
    public Future<Reply> updateTable(String segment, UpdateFactory update) {
        return updateIds.withId(segment, updateId -> updateTable(segment, updateId, update));
    }

    /** Sends a table update with retries, under an ID that the caller has chosen. */
    public Future<Reply> updateTable(String segment, UpdateId updateId, UpdateFactory update) {
        return request(segment, Purpose.TABLE_UPDATE, (id, token) -> update.create(id, token, updateId));
    }

    /** Sends a request with retries. A reply of an unexpected type is converted to a failure by {@link #toError}. */
    public <R extends Reply> Future<R> call(String segment, Class<R> expected, RequestFactory request) {
        return request(segment, request)
                .compose(reply -> expected.isInstance(reply)
                        ? Future.succeededFuture(expected.cast(reply))
                        : Future.failedFuture(toError(segment, reply)));
    }

    private Future<StoreConnection> connect(HostAndPort node, Purpose purpose, String segment) {
        Key key = new Key(node, purpose);
        PooledConnection pooled = pool.get(key);
        if (pooled == null) {
            pooled = open(key);
        }
        pooled.segment = segment;
        if (purpose.bindsWriters && ++pooled.writers == MAX_WRITERS) {
            pool.remove(key);
            pooled.connection.onSuccess(StoreConnection::retire);
        }
        return pooled.connection;
    }

    private PooledConnection open(Key key) {
        HostAndPort node = key.node;
        PooledConnection pooled = new PooledConnection();
        pool.put(key, pooled);
        checkWhileOpening(node, pooled);
        connector
                .apply(node)
                .onComplete(
                        socket -> {
                            if (pooled.connection.isComplete()) {
                                var unused = socket.close();
                            } else {
                                pooled.opening.complete(new StoreConnection(
                                        loop,
                                        socket,
                                        node,
                                        () -> pool.remove(key, pooled),
                                        () -> leaveIfReplaced(node, pooled)));
                            }
                        },
                        cause -> {
                            pool.remove(key, pooled);
                            pooled.opening.tryFail(new UnavailableException(
                                    "failed to connect to segment store " + node + ": " + cause.getMessage(), cause));
                        });
        return pooled;
    }

    private void checkWhileOpening(HostAndPort node, PooledConnection pooled) {
        loop.schedule(CONNECT_CHECK_INTERVAL, () -> {
            if (!pooled.connection.isComplete()) {
                leaveIfReplaced(node, pooled);
                checkWhileOpening(node, pooled);
            }
        });
    }

    private void leaveIfReplaced(HostAndPort node, PooledConnection silent) {
        if (suspects.add(node)) {
            controller.ownerOf(name(segmentOn(node, silent))).onComplete(lookup -> {
                suspects.remove(node);
                boolean isSilent = !silent.connection.succeeded()
                        || silent.connection.result().isSilent();
                if (isSilent && lookup.succeeded() && !lookup.result().equals(node)) {
                    leave(node, silent);
                }
            });
        }
    }

    /** Avoids a segment that is known to have moved, because its new owner would say nothing about the node. */
    private String segmentOn(HostAndPort node, PooledConnection silent) {
        return node.equals(owners.get(silent.segment))
                ? silent.segment
                : owners.entrySet().stream()
                        .filter(owner -> owner.getValue().equals(node))
                        .map(Map.Entry::getKey)
                        .findAny()
                        .orElse(silent.segment);
    }

    /** @param silent a connection to the node, which may have been retired from the pool */
    private void leave(HostAndPort node, PooledConnection silent) {
        owners.values().removeIf(node::equals);
        Set<PooledConnection> connections = new HashSet<>(Set.of(silent));
        for (Purpose purpose : Purpose.values()) {
            PooledConnection pooled = pool.remove(new Key(node, purpose));
            if (pooled != null) {
                connections.add(pooled);
            }
        }
        for (PooledConnection pooled : connections) {
            pooled.opening.tryFail(new UnavailableException("segment store " + node + " has been replaced"));
            pooled.connection.onSuccess(
                    connection -> connection.abort("was closed, because the store has been replaced"));
        }
    }
}
