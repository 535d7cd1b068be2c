/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class LargeEventReservationsTest {
    private final List<String> fetching = new ArrayList<>();
    private final LargeEventReservations<String> events = new LargeEventReservations<>(100, fetching::add);

    @Test
    void grantsInOrderEvenIfEventExceedsBudget() {
        events.reserve("a", 60);
        events.reserve("b", 500);
        events.reserve("c", 10);
        events.reserve("d", 10);
        assertThat(fetching).containsExactly("a");
        events.release("a");
        assertThat(fetching).containsExactly("a", "b");
        events.release("b");
        assertThat(fetching).containsExactly("a", "b", "c", "d");
    }

    @Test
    void letsGrantedLaneContinueWhileOthersWait() {
        events.reserve("a", 60);
        events.reserve("b", 60);
        events.reserve("a", 60);
        assertThat(fetching).containsExactly("a", "a");
    }

    @Test
    void unblocksOtherLanesWhenReservationIsCancelled() {
        events.reserve("a", 60);
        events.reserve("b", 60);
        events.reserve("c", 10);
        events.release("b");
        assertThat(fetching).containsExactly("a", "c");
        assertThat(events.isReserved("b")).isFalse();
    }
}
