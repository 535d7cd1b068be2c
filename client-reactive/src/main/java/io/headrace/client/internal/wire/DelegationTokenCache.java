/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import io.headrace.codecs.flow.LruMap;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Caches one delegation token per stream. A token is fetched before a connection is used and is renewed in the second
 * half of its TTL, so that requests never wait for it. Confined to the event loop.
 */
final class DelegationTokenCache {
    /** The approximate heap size of a token and its key. */
    static final int ENTRY_BYTES = 800;

    /** The TTL assumed for tokens without an expiry time. */
    private static final Duration DEFAULT_TTL = Duration.ofMinutes(1);

    static final class Token {
        final String text;
        final long renewNanos;
        final long expiryNanos;
        boolean isRenewing;
        boolean isStale;

        Token(String text, Duration ttl) {
            long now = System.nanoTime();
            this.text = text;
            this.renewNanos = now + ttl.toNanos() / 2;
            this.expiryNanos = now + ttl.toNanos();
        }
    }

    private final Function<SegmentName, Future<String>> source;

    private final Map<String, Token> cache;

    /** @param source fetches a token from the controller */
    DelegationTokenCache(Function<SegmentName, Future<String>> source, long maxBytes) {
        this.source = source;
        this.cache = new LruMap<>(maxBytes / ENTRY_BYTES);
    }

    private static String streamOf(SegmentName segment) {
        return segment.scope() + "/" + segment.stream();
    }

    /** Completes once a valid token for the segment is cached. */
    private Future<Token> ensureToken(SegmentName segment) {
        Token token = cache.get(streamOf(segment));
        if (token == null || token.isStale || System.nanoTime() - token.expiryNanos >= 0) {
            return fetch(segment);
        }
        return Future.succeededFuture(token);
    }

    /** Obtains a token and runs an operation. When the result completes, the token is cached even if it was evicted meanwhile. */
    <T> Future<T> withToken(SegmentName segment, Supplier<Future<T>> operation) {
        return ensureToken(segment)
                .compose(token -> operation.get().map(result -> {
                    cache.putIfAbsent(streamOf(segment), token);
                    return result;
                }));
    }

    boolean contains(SegmentName segment) {
        return cache.containsKey(streamOf(segment));
    }

    /** Returns the cached token for a segment, or an empty string if none is cached. */
    String tokenFor(SegmentName segment) {
        Token token = cache.get(streamOf(segment));
        if (token == null) {
            return "";
        }
        if (!token.isRenewing && System.nanoTime() - token.renewNanos > 0) {
            token.isRenewing = true;
            var unused = fetch(segment);
        }
        return token.text;
    }

    /**
     * Forces a refresh before the next connection. The current token remains available until then, since other segments
     * of the stream may be about to use it.
     */
    void markStale(SegmentName segment) {
        Token token = cache.get(streamOf(segment));
        if (token != null) {
            token.isStale = true;
        }
    }

    private Future<Token> fetch(SegmentName segment) {
        return source.apply(segment).map(text -> put(segment, text));
    }

    /** Caches a token that has just been issued. */
    Token put(SegmentName segment, String text) {
        Token token = new Token(text, ttlOf(text));
        cache.put(streamOf(segment), token);
        return token;
    }

    /**
     * Returns the time from issue to expiry. Absolute times are not used, because the server's clock may differ from
     * the local one.
     */
    private static Duration ttlOf(String token) {
        String[] parts = token.split("\\.", -1);
        if (parts.length != 3) {
            return DEFAULT_TTL;
        }
        JsonObject claims = new JsonObject(new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8));
        Long issued = claims.getLong("iat");
        Long expires = claims.getLong("exp");
        return issued == null || expires == null ? DEFAULT_TTL : Duration.ofSeconds(Math.max(1, expires - issued));
    }
}
