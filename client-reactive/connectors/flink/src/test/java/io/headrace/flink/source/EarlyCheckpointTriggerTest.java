/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.flink.api.connector.source.mocks.MockSplitEnumeratorContext;
import org.junit.jupiter.api.Test;

final class EarlyCheckpointTriggerTest {

    /** The mock context simulates a Flink version with incompatible internals. */
    @Test
    void assumesCheckpointingIsEnabledWhenCoordinatorIsInaccessible() throws Exception {
        MockSplitEnumeratorContext<SegmentSplit> context = new MockSplitEnumeratorContext<>(1);
        try {
            EarlyCheckpointTrigger checkpoints = new EarlyCheckpointTrigger(context);
            assertThat(checkpoints.trigger()).isFalse();
            assertThat(checkpoints.isCheckpointingDisabled()).isFalse();
        } finally {
            context.close();
        }
    }
}
