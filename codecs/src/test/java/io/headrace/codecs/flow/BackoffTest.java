/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.flow;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class BackoffTest {
    private final Backoff backoff = new Backoff(100, 1_000);

    @Test
    void thePauseDoublesUpToALimit() {
        for (long pause : new long[] {100, 200, 400, 800, 1_000, 1_000}) {
            backoff.failed(5_000);
            assertThat(backoff.isResting(5_000 + pause - 1)).isTrue();
            assertThat(backoff.isResting(5_000 + pause)).isFalse();
        }
        assertThat(Backoff.millisAfter(Integer.MAX_VALUE, 100, 1_000)).isEqualTo(1_000);
        assertThat(Backoff.millisAfter(Integer.MAX_VALUE, 1, Long.MAX_VALUE)).isPositive();
    }

    @Test
    void jitterTakesLessThanHalfOfThePause() {
        for (long pause : new long[] {100, 200, 400, 800, 1_000, 1_000}) {
            assertThat(backoff.nextWithJitter().toMillis()).isBetween(pause / 2 + 1, pause);
        }
        backoff.succeeded();
        assertThat(backoff.nextWithJitter().toMillis()).isBetween(51L, 100L);
        assertThat(new Backoff(1, 1).nextWithJitter()).hasMillis(1);
    }

    @Test
    void aSuccessEndsIt() {
        backoff.failed(0);
        backoff.failed(0);
        assertThat(backoff.hasFailedAgain()).isTrue();
        backoff.succeeded();
        assertThat(backoff.isFailing()).isFalse();
        assertThat(backoff.isResting(0)).isFalse();
        backoff.failed(0);
        assertThat(backoff.isResting(100)).isFalse();
    }

    @Test
    void aClockThatIsSetBackDoesNotMakeItLonger() {
        backoff.failed(1_000_000);
        assertThat(backoff.isResting(5)).isFalse();
    }
}
