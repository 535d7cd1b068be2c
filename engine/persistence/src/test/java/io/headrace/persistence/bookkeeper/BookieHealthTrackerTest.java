/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.persistence.bookkeeper.BookieStatus.State;
import java.util.Map;
import org.apache.bookkeeper.net.BookieId;
import org.junit.jupiter.api.Test;

final class BookieHealthTrackerTest {
    private final BookieHealthTracker tracker = new BookieHealthTracker();

    /** Completes probes with the given latency for about the given time. */
    private void probe(int seconds, long latencyMillis, long typicalMillis) {
        long ticksPerProbe = 1 + latencyMillis / BookieHealthTracker.TICK_MILLIS;
        for (long ticks = 0; ticks * BookieHealthTracker.TICK_MILLIS < seconds * 1_000L; ticks += ticksPerProbe) {
            assertThat(tracker.tryStartProbe(1)).isTrue();
            tick(ticksPerProbe - 1, typicalMillis);
            tracker.onProbeCompleted(true, latencyMillis);
            tick(1, typicalMillis);
        }
    }

    private void tick(long count, long typicalMillis) {
        for (int i = 0; i < count; i++) {
            tracker.tick(typicalMillis);
        }
    }

    @Test
    void marksOutlierSlowUntilItStaysFast() {
        probe(6, 1_000, 5);
        assertThat(tracker.state()).isEqualTo(State.SLOW);
        probe(5, 5, 5);
        assertThat(tracker.state()).isEqualTo(State.SLOW);
        probe(6, 5, 5);
        assertThat(tracker.state()).isEqualTo(State.HEALTHY);
    }

    @Test
    void toleratesSharedOverloadSmallDifferencesAndOneSpike() {
        probe(60, 2_000, 1_000);
        assertThat(tracker.state()).isEqualTo(State.HEALTHY);
        probe(60, 100, 1);
        probe(1, 2_000, 1);
        assertThat(tracker.state()).isEqualTo(State.HEALTHY);
    }

    @Test
    void reconnectsToSilentBookieAndAcceptsItsFirstResponse() {
        tracker.tryStartProbe(1);
        tick(BookieHealthTracker.UNRESPONSIVE_TICKS, 5);
        assertThat(tracker.state()).isEqualTo(State.UNRESPONSIVE);
        assertThat(tracker.isReconnectDue()).isFalse();
        tick(BookieHealthTracker.RECONNECT_TICKS - BookieHealthTracker.UNRESPONSIVE_TICKS, 5);
        assertThat(tracker.isReconnectDue()).isTrue();

        tracker.onProbeCompleted(false, 7_000);
        probe(1, 5, 5);
        assertThat(tracker.state()).isEqualTo(State.HEALTHY);
        assertThat(tracker.failures()).isOne();
    }

    @Test
    void keepsConnectionWhileWritesComplete() {
        tracker.tryStartProbe(1);
        for (int i = 0; i < 100; i++) {
            tracker.onWriteCompleted(true);
            tick(1, 60_000);
            assertThat(tracker.isReconnectDue()).isFalse();
        }
        assertThat(tracker.state()).isEqualTo(State.HEALTHY);
    }

    @Test
    void quarantinesOnlyIfBetterBookiesFormEnsemble() {
        BookieId slow = BookieId.parse("slow");
        BookieId silent = BookieId.parse("silent");
        Map<BookieId, String> racks = Map.of(slow, "a", silent, "b", BookieId.parse("healthy"), "c");
        Map<BookieId, State> suspects = Map.of(slow, State.SLOW, silent, State.UNRESPONSIVE);

        assertThat(racks.keySet())
                .filteredOn(new BookieView(1, racks.keySet(), racks, suspects)::isQuarantined)
                .containsOnly(slow, silent);
        assertThat(racks.keySet())
                .filteredOn(new BookieView(2, racks.keySet(), racks, suspects)::isQuarantined)
                .containsOnly(silent);
        assertThat(new BookieView(1, racks.keySet(), racks, suspects).isQuarantined(slow, suspects::containsKey))
                .as("quarantined after its replacement has failed")
                .isFalse();
        BookieView withoutSpare = new BookieView(3, racks.keySet(), racks, suspects);
        assertThat(racks.keySet()).noneMatch(withoutSpare::isQuarantined);
        assertThat(withoutSpare.canWrite()).isFalse();
    }
}
