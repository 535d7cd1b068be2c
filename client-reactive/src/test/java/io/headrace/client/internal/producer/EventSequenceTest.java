/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.producer;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.OutOfSequenceException;
import io.headrace.client.OverloadedException;
import io.headrace.client.StreamRecord;
import io.headrace.client.UnavailableException;
import io.headrace.client.internal.producer.EventSequence.NumberedEvent;
import io.vertx.core.Future;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EventSequenceTest {
    private final EventSequence events = new EventSequence(1000);

    private Future<Boolean> accept(long number) {
        return events.accept(number, List.of(new NumberedEvent(StreamRecord.of(new byte[10]), 0, false)))
                .map(results -> results.get(0))
                .map(result -> !result.isDuplicate());
    }

    @Test
    void detectsDuplicateSequenceNumbers() {
        events.beginAfter(RecoveredSequence.upTo(5));
        assertThat(accept(5).result()).isFalse();
        Future<Boolean> first = accept(6);
        Future<Boolean> duplicate = accept(6);
        Future<Boolean> second = accept(7);
        events.markStored(6);
        events.acknowledge(6);
        assertThat(first.result()).isTrue();
        assertThat(duplicate.result()).isFalse();
        assertThat(second.isComplete()).isFalse();
        assertThat(accept(6).result()).isFalse();
        assertThat(events.stored()).isEqualTo(6);
    }

    @Test
    void rejectsSequenceGap() {
        assertThat(accept(2).cause())
                .isInstanceOfSatisfying(
                        OutOfSequenceException.class,
                        gap -> assertThat(gap.last()).isZero());
        assertThat(accept(1).isComplete()).isFalse();
        assertThat(accept(3).cause()).isInstanceOf(OutOfSequenceException.class);
    }

    @Test
    void limitsBytesInFlightButAcceptsOneOversizedEvent() {
        NumberedEvent large = new NumberedEvent(StreamRecord.of(new byte[2000]), 0, false);
        assertThat(events.accept(1, List.of(large)).isComplete()).isFalse();
        assertThat(accept(2).cause()).isInstanceOf(OverloadedException.class);
        events.acknowledge(1);
        assertThat(accept(2).isComplete()).isFalse();
    }

    @Test
    void failsOnlyUnstoredEvents() {
        Future<Boolean> first = accept(1);
        Future<Boolean> second = accept(2);
        events.acknowledge(1);
        events.fail(new UnavailableException("injected failure"));
        assertThat(first.result()).isTrue();
        assertThat(second.cause()).isInstanceOf(UnavailableException.class);
        assertThat(events.isDrained()).isTrue();
    }
}
