/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.flink.api.connector.source.mocks.MockSplitEnumeratorContext;
import org.junit.jupiter.api.Test;

final class JobCheckpointsTest {

    /** The mock context simulates a Flink version with incompatible internals. */
    @Test
    void checkpointsThatCannotBeTriggeredAreStillWaitedFor() throws Exception {
        MockSplitEnumeratorContext<SegmentSplit> other = new MockSplitEnumeratorContext<>(1);
        try {
            JobCheckpoints checkpoints = new JobCheckpoints(other);
            assertThat(checkpoints.trigger()).isFalse();
            assertThat(checkpoints.areDisabled()).isFalse();
        } finally {
            other.close();
        }
    }
}
