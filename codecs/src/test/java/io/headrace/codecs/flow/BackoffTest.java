/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackoffTest {
    private final Backoff backoff = new Backoff(100, 1_000);

    @Test
    void doublesDelayUpToMaximum() {
        for (long delay : new long[] {100, 200, 400, 800, 1_000, 1_000}) {
            backoff.recordFailure(5_000);
            assertThat(backoff.isBackingOff(5_000 + delay - 1)).isTrue();
            assertThat(backoff.isBackingOff(5_000 + delay)).isFalse();
        }
        assertThat(Backoff.delayMillis(Integer.MAX_VALUE, 100, 1_000)).isEqualTo(1_000);
        assertThat(Backoff.delayMillis(Integer.MAX_VALUE, 1, Long.MAX_VALUE)).isPositive();
    }

    @Test
    void limitsJitterToHalfOfDelay() {
        for (long delay : new long[] {100, 200, 400, 800, 1_000, 1_000}) {
            assertThat(backoff.nextWithJitter().toMillis()).isBetween(delay / 2 + 1, delay);
        }
        backoff.reset();
        assertThat(backoff.nextWithJitter().toMillis()).isBetween(51L, 100L);
        assertThat(new Backoff(1, 1).nextWithJitter()).hasMillis(1);
    }

    @Test
    void resetsAfterSuccess() {
        backoff.recordFailure(0);
        backoff.recordFailure(0);
        assertThat(backoff.hasFailedRepeatedly()).isTrue();
        backoff.reset();
        assertThat(backoff.isFailing()).isFalse();
        assertThat(backoff.isBackingOff(0)).isFalse();
        backoff.recordFailure(0);
        assertThat(backoff.isBackingOff(100)).isFalse();
    }

    @Test
    void doesNotExtendDelayWhenClockMovesBackwards() {
        backoff.recordFailure(1_000_000);
        assertThat(backoff.isBackingOff(5)).isFalse();
    }
}
