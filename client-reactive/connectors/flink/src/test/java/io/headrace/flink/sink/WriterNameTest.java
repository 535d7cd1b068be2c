/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.sink;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

final class WriterNameTest {
    private final WriterName name = new WriterName("orders", 1, 3, "0a1b2c3d");

    @Test
    void replacesPreviousAttemptsAndRemovedSubtasks() {
        assertThat(name.replaces("orders.1.ffff0000")).isTrue();
        assertThat(name.replaces("orders.4.ffff0000")).isTrue();
        assertThat(name.replaces("orders.2.ffff0000")).isFalse();
    }

    @Test
    void doesNotReplaceItselfOrOtherSinks() {
        assertThat(name.replaces(name.toString())).isFalse();
        assertThat(name.replaces("orders.eu.1.ffff0000")).isFalse();
        assertThat(name.replaces("orders2.1.ffff0000")).isFalse();
        assertThat(name.replaces("orders")).isFalse();
    }
}
