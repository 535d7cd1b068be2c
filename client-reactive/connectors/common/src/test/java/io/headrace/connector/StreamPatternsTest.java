/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.connector;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class StreamPatternsTest {

    @ParameterizedTest
    @ValueSource(strings = {"shop/.*", "shop/(orders|returns)", "shop/orders-\\d+"})
    void extractsLiteralScope(String expression) {
        assertThat(StreamPatterns.literalScope(expression)).hasValue("shop");
    }

    @ParameterizedTest
    @ValueSource(strings = {"shop/a|bank/b", "shop/(a|b)|bank/c", "shop.*", "(shop|bank)/a", "shop/?.*", "sho./a"})
    void returnsEmptyWithoutSingleLiteralScope(String expression) {
        assertThat(StreamPatterns.literalScope(expression)).isEmpty();
    }
}
