/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamCommand.ListDeletions;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.Deletions;
import io.headrace.engine.streams.api.TableConfiguration;
import org.junit.jupiter.api.Test;

final class RecentDeletionsTest {
    private static Deletions since(StreamsHarness rig, Deletions previous) {
        return (Deletions) rig.execute(new ListDeletions(previous.owner(), previous.count()));
    }

    @Test
    void listsEachDeletionOnceUntilOwnerChanges() {
        StreamsHarness rig = StreamsFixtures.withStream(1);
        rig.execute(new StreamCommand.CreateTable("s", "table", new TableConfiguration(1, 8, 0, 0)));
        Deletions first = (Deletions) rig.execute(new ListDeletions(0, 0));
        assertThat(first.complete()).isFalse();

        rig.execute(new StreamCommand.DeleteScopeRecursive("s"));

        Deletions second = since(rig, first);
        assertThat(second.complete()).isTrue();
        assertThat(second.names()).contains(StreamsFixtures.S, new StreamName("s", "table"));
        assertThat(since(rig, second).names()).isEmpty();
        rig.crash();
        assertThat(since(rig, second).complete()).isFalse();
    }

    @Test
    void reportsIncompleteListToCallerThatFellBehind() {
        RecentDeletions deletions = new RecentDeletions();
        for (int i = 0; i <= RecentDeletions.CAPACITY; i++) {
            deletions.add(new StreamName("s", "t" + i));
        }

        assertThat(deletions.since(new ListDeletions(1, 0), 1).complete()).isFalse();
        assertThat(deletions.since(new ListDeletions(1, 1), 1).names())
                .hasSize(RecentDeletions.CAPACITY)
                .startsWith(new StreamName("s", "t1"));
    }
}
