/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.leak;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.flow.ByteBudget;
import io.headrace.codecs.flow.LeakHooks;
import io.headrace.engine.partition.NodeBudget;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

final class ResourceTrackerTest {
    @AfterEach
    void removeListener() {
        LeakHooks.setListener(new LeakHooks.Listener() {});
    }

    @Test
    void excusesOnlyEarlierStorageResourcesAfterDroppedCompletion() {
        ResourceTracker tracker = new ResourceTracker(true);
        LeakHooks.setListener(tracker);
        new NodeBudget(100).newShare().setUsed(1);
        new ByteBudget(100).reserve(2);
        LeakHooks.completionDropped();
        new NodeBudget(100).newShare().setUsed(3);

        assertThat(tracker.leaks().toString())
                .contains("with 2 bytes", "with 3 bytes")
                .doesNotContain("with 1 bytes");

        LeakHooks.stopFailed(new IllegalStateException("planted failure"));
        assertThat(tracker.leaks()).hasSize(3);
    }
}
