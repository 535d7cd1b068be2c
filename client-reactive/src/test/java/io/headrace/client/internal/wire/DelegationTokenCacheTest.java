/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import org.junit.jupiter.api.Test;

final class DelegationTokenCacheTest {
    private static final SegmentName ONE = SegmentName.parse("s/t/0.#epoch.0").orElseThrow();
    private static final SegmentName OTHER = SegmentName.parse("s/t/1.#epoch.0").orElseThrow();

    private int fetched;
    private final DelegationTokenCache tokens = new DelegationTokenCache(
            segment -> Future.succeededFuture("token " + ++fetched), DelegationTokenCache.ENTRY_BYTES);

    /** One segment loses its connection just before a request is sent for another segment. */
    @Test
    void servesStaleTokenUntilRefreshed() {
        assertThat(tokens.withToken(ONE, Future::succeededFuture).succeeded()).isTrue();
        assertThat(tokens.withToken(OTHER, Future::succeededFuture).succeeded()).isTrue();
        tokens.markStale(ONE);
        assertThat(tokens.tokenFor(OTHER)).isEqualTo("token 1");
        assertThat(tokens.withToken(ONE, Future::succeededFuture).succeeded()).isTrue();
        assertThat(tokens.tokenFor(OTHER)).isEqualTo("token 2");
        assertThat(fetched).isEqualTo(2);
    }

    @Test
    void restoresTokenThatWasEvictedWhileConnecting() {
        Promise<Void> connected = Promise.promise();
        Future<String> used = tokens.withToken(ONE, connected::future).map(done -> tokens.tokenFor(ONE));
        tokens.withToken(SegmentName.of("s", "other", 0), Future::succeededFuture);
        assertThat(tokens.contains(ONE)).isFalse();

        connected.complete();

        assertThat(used.result()).isEqualTo("token 1");
    }
}
