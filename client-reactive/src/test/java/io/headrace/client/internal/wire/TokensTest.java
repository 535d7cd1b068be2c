/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import org.junit.jupiter.api.Test;

final class TokensTest {
    private static final SegmentName ONE = SegmentName.parse("s/t/0.#epoch.0").orElseThrow();
    private static final SegmentName OTHER = SegmentName.parse("s/t/1.#epoch.0").orElseThrow();

    private int fetched;
    private final Tokens tokens = new Tokens(segment -> Future.succeededFuture("token " + ++fetched));

    /** One segment loses its connection just before a request is sent for another segment. */
    @Test
    void aDoubtfulTokenCountsUntilThereIsAnother() {
        assertThat(tokens.ready(ONE).succeeded()).isTrue();
        assertThat(tokens.ready(OTHER).succeeded()).isTrue();
        tokens.doubt(ONE);
        assertThat(tokens.of(OTHER)).isEqualTo("token 1");
        assertThat(tokens.ready(ONE).succeeded()).isTrue();
        assertThat(tokens.of(OTHER)).isEqualTo("token 2");
        assertThat(fetched).isEqualTo(2);
    }
}
