/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.waiting;

import static io.headrace.testkit.waiting.Eventually.eventually;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class EventuallyTest {
    @Test
    void returnsFirstMatchingValue() {
        assertThat(eventually("three", new AtomicInteger()::incrementAndGet, count -> count >= 3))
                .isEqualTo(3);
    }

    @Test
    void pollsOnCallersThread() {
        assertThat(eventually("a thread", Thread::currentThread, thread -> true))
                .isSameAs(Thread.currentThread());
    }

    @Test
    void propagatesFailedAssertion() {
        AssertionError failure = new AssertionError();
        assertThatThrownBy(() -> eventually(() -> {
                    throw failure;
                }))
                .isSameAs(failure);
    }

    @Test
    void stopsWhenInterrupted() {
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> eventually(() -> false)).hasCauseInstanceOf(InterruptedException.class);
        assertThat(Thread.interrupted()).isTrue();
    }
}
