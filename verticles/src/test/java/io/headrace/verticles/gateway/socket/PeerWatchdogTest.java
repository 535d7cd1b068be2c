/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.socket;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.verticles.gateway.socket.PeerWatchdog.Action;
import io.headrace.verticles.gateway.socket.PeerWatchdog.Sample;
import java.util.List;
import java.util.function.IntFunction;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class PeerWatchdogTest {
    /** Returns the actions for one timeout's worth of samples, less the one in which the silence began. */
    private static List<Action> actions(IntFunction<Sample> samples) {
        PeerWatchdog watchdog = new PeerWatchdog(samples.apply(0));
        return IntStream.range(1, 10).mapToObj(samples).map(watchdog::onSample).toList();
    }

    @Test
    void expiresSilentPeerEvenIfWritesSucceed() {
        assertThat(actions(i -> new Sample(0, i, false, false)))
                .startsWith(Action.PING)
                .containsOnlyOnce(Action.EXPIRE)
                .endsWith(Action.EXPIRE);
    }

    @Test
    void expiresPeerThatHasStoppedReading() {
        assertThat(actions(i -> new Sample(0, 0, true, false)))
                .doesNotContain(Action.PING)
                .endsWith(Action.EXPIRE);
    }

    @Test
    void keepsPeerThatAnswersPings() {
        assertThat(actions(i -> new Sample(i / 2, 0, false, false))).containsOnly(Action.PING, Action.NONE);
    }

    @Test
    void keepsSlowPeerThatDrainsItsBacklog() {
        assertThat(actions(i -> new Sample(0, i / 3, true, false))).containsOnly(Action.NONE);
    }

    @Test
    void keepsPeerWhileServerIsNotReading() {
        assertThat(actions(i -> new Sample(0, 0, false, true))).containsOnly(Action.NONE);
    }
}
