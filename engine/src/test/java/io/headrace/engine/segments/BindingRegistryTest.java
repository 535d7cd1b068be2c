/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand.Read;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Tests that connection bindings respect the heap limit and release their memory on every removal path. */
class BindingRegistryTest {
    private static final long BOUND_SEGMENT_BYTES = SegmentCache.SEGMENT_BYTES + BindingRegistry.BINDING_BYTES;

    private final BindingRegistry connections =
            new BindingRegistry(NodeBudget.UNLIMITED.newShare(2 * BOUND_SEGMENT_BYTES));

    private static Segment segment(int number) {
        return new Segment(number, "s/t/" + number, false, 1000, 0);
    }

    private boolean tryBind(Segment segment, int writer, long connection) {
        return connections.bind(segment, new UUID(1, writer), connection) == null;
    }

    private boolean tryPark(Segment segment, long connection) {
        return connections.park(segment, new Read(segment.name, 0, 1, connection), ReplyTo.none()) == null;
    }

    /** Asserts that the full capacity is available. */
    private void assertEmpty() {
        assertThat(tryBind(segment(8), 1, 9)).isTrue();
        assertThat(tryBind(segment(9), 1, 9)).isTrue();
        assertThat(tryBind(segment(9), 2, 9)).isFalse();
        connections.disconnect(9);
    }

    @Test
    void rejectsBindingsUntilMemoryIsReleased() {
        assertEmpty();
        Segment one = segment(1);
        Segment two = segment(2);
        assertThat(tryBind(one, 1, 1)).isTrue();
        assertThat(tryPark(two, 2)).isTrue();
        assertThat(tryBind(two, 1, 1)).isFalse();
        assertThat(tryPark(one, 1)).isFalse();
        assertThat(tryBind(one, 1, 2)).as("rebinding to another connection").isTrue();
        assertThat(connections.bind(segment(3), new UUID(1, 1), 3)).contains("heap");
        connections.disconnect(2);
        assertEmpty();
    }

    @Test
    void countsTransientSegmentsTowardLimit() {
        connections.bindTransient(segment(1), 1);
        assertThat(connections.rejectionReason()).isNull();
        connections.bindTransient(segment(2), 1);
        assertThat(connections.rejectionReason()).contains("heap");
        assertThat(tryBind(segment(3), 1, 2)).isFalse();
    }

    @Test
    void releasesMemoryOnEveryRemovalPath() {
        Segment one = segment(1);
        assertThat(tryPark(one, 1)).isTrue();
        assertThat(connections.pollReadBelow(one, 1)).isNotNull();
        assertEmpty();
        assertThat(tryPark(one, 1)).isTrue();
        assertThat(connections.removeAllReads(one)).hasSize(1);
        assertEmpty();
        assertThat(tryBind(one, 1, 1)).isTrue();
        connections.bindTransient(one, 1);
        connections.detach(one);
        assertEmpty();
        connections.bindTransient(one, 1);
        assertThat(connections.disconnect(1)).containsExactly(one);
        assertEmpty();
        assertThat(tryBind(one, 1, 1)).isTrue();
        connections.onPartitionLost("end");
        assertEmpty();
    }
}
