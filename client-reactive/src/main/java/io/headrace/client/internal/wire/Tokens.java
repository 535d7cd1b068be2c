/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Base64;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.function.Function;

/**
 * Caches one delegation token per stream. A token is fetched before a connection is used and is renewed in the second
 * half of its TTL, so that requests never wait for it. Confined to the event loop.
 */
final class Tokens {
    private static final int MAX_KNOWN = 4096;

    /** The TTL assumed for tokens without an expiry time. */
    private static final Duration DEFAULT_LIFE = Duration.ofMinutes(1);

    private static final class Token {
        final String text;
        final long renewNanos;
        final long endNanos;
        boolean isRenewed;
        boolean isDoubtful;

        Token(String text, Duration life) {
            long now = System.nanoTime();
            this.text = text;
            this.renewNanos = now + life.toNanos() / 2;
            this.endNanos = now + life.toNanos();
        }
    }

    private final Function<SegmentName, Future<String>> source;

    private final Map<String, Token> known = new LinkedHashMap<>(16, 0.75f, true) {
        private static final long serialVersionUID = 1L;

        @Override
        protected boolean removeEldestEntry(Map.Entry<String, Token> eldest) {
            return size() > MAX_KNOWN;
        }
    };

    /** @param source fetches a token from the controller */
    Tokens(Function<SegmentName, Future<String>> source) {
        this.source = source;
    }

    private static String streamOf(SegmentName segment) {
        return segment.scope() + "/" + segment.stream();
    }

    /** Completes once a valid token for the segment is cached. */
    Future<Void> ready(SegmentName segment) {
        Token token = known.get(streamOf(segment));
        boolean isGood = token != null && !token.isDoubtful && System.nanoTime() - token.endNanos < 0;
        return isGood ? Future.succeededFuture() : fetch(segment);
    }

    /** Returns the cached token for a segment, or an empty string if none is cached. */
    String of(SegmentName segment) {
        Token token = known.get(streamOf(segment));
        if (token == null) {
            return "";
        }
        if (!token.isRenewed && System.nanoTime() - token.renewNanos > 0) {
            token.isRenewed = true;
            var unused = fetch(segment);
        }
        return token.text;
    }

    /**
     * Forces a refresh before the next connection. The current token remains available until then, since other segments
     * of the stream may be about to use it.
     */
    void doubt(SegmentName segment) {
        Token token = known.get(streamOf(segment));
        if (token != null) {
            token.isDoubtful = true;
        }
    }

    private Future<Void> fetch(SegmentName segment) {
        return source.apply(segment).map(text -> {
            known.put(streamOf(segment), new Token(text, life(text)));
            return null;
        });
    }

    /**
     * Returns the time from issue to expiry. Absolute times are not used, because the server's clock may differ from
     * the local one.
     */
    private static Duration life(String token) {
        String[] parts = token.split("\\.", -1);
        if (parts.length != 3) {
            return DEFAULT_LIFE;
        }
        JsonObject claims = new JsonObject(new String(Base64.getUrlDecoder().decode(parts[1]), StandardCharsets.UTF_8));
        Long issued = claims.getLong("iat");
        Long expires = claims.getLong("exp");
        return issued == null || expires == null ? DEFAULT_LIFE : Duration.ofSeconds(Math.max(1, expires - issued));
    }
}
