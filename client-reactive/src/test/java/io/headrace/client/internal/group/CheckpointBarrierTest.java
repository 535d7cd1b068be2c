/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class CheckpointBarrierTest {
    private final AcknowledgementTracker ackTracker = new AcknowledgementTracker();

    @Test
    void doesNotBlockWithoutEmissionOrAcknowledgements() {
        CheckpointBarrier barrier = new CheckpointBarrier(false, false, ackTracker);
        assertThat(barrier.reach("c")).isTrue();
        assertThat(barrier.isBlocking()).isFalse();
    }

    @Test
    void emitsCheckpointOnceAndBlocksUntilLifted() {
        CheckpointBarrier barrier = new CheckpointBarrier(true, false, ackTracker);
        assertThat(barrier.reach("c")).isFalse();
        assertThat(barrier.next()).isEqualTo("c");
        barrier.onEmitted();
        assertThat(barrier.next()).isNull();
        assertThat(barrier.isBlocking()).isTrue();
        barrier.lift();
        assertThat(barrier.isBlocking()).isFalse();
        assertThat(barrier.next()).isNull();
    }

    @Test
    void ignoresPassOfStaleCheckpoint() {
        CheckpointBarrier barrier = new CheckpointBarrier(true, false, ackTracker);
        barrier.reach("c");
        assertThat(barrier.isPassed()).isFalse();
        barrier.pass("c");
        assertThat(barrier.isPassed()).isTrue();
        barrier.lift();
        assertThat(barrier.isPassed()).isFalse();
        barrier.reach("d");
        barrier.pass("c");
        assertThat(barrier.isPassed()).isFalse();
    }

    @Test
    void passesOnAcknowledgementAndBlocksUntilWritten() {
        CheckpointBarrier barrier = new CheckpointBarrier(false, true, ackTracker);
        ackTracker.open("a", 0);
        ackTracker.onEmitted("a", 10);
        assertThat(barrier.acknowledgedCheckpoint()).isNull();
        assertThat(barrier.reach("c")).isFalse();
        assertThat(barrier.isBlocking()).isTrue();
        assertThat(barrier.next()).isNull();
        assertThat(barrier.acknowledgedCheckpoint()).isNull();
        ackTracker.acknowledge(new Position(Map.of("a", new SegmentPosition(10, Optional.empty()))));
        assertThat(barrier.acknowledgedCheckpoint()).isEqualTo("c");
        assertThat(barrier.isBlocking()).isTrue();
        barrier.lift();
        assertThat(barrier.isBlocking()).isFalse();
    }

    @Test
    void blocksUntilWrittenEvenIfAlreadyAcknowledged() {
        CheckpointBarrier barrier = new CheckpointBarrier(false, true, ackTracker);
        ackTracker.open("a", 0);
        assertThat(barrier.reach("c")).isTrue();
        assertThat(barrier.isBlocking()).isTrue();
        assertThat(barrier.next()).isNull();
        barrier.lift();
        assertThat(barrier.isBlocking()).isFalse();
    }
}
