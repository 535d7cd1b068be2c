/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static io.headrace.engine.streams.StreamsFixtures.createStream;
import static io.headrace.engine.streams.StreamsFixtures.fixed;
import static io.headrace.engine.streams.StreamsFixtures.withStream;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply.Configuration;
import io.headrace.engine.streams.api.StreamReply.Identity;
import io.headrace.engine.streams.api.StreamReply.Table;
import io.headrace.engine.streams.api.TableConfiguration;
import java.util.Objects;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class IdentitiesTest {
    private final StreamsHarness rig = withStream(3);

    private Identity stream() {
        return Objects.requireNonNull(
                ((Configuration) rig.execute(new StreamCommand.GetStreamConfiguration(S))).identity());
    }

    private Identity createTable() {
        rig.execute(new StreamCommand.CreateTable("s", "a", new TableConfiguration(2, 1, 0, 0)));
        return Objects.requireNonNull(
                ((Table) rig.execute(new StreamCommand.GetTableConfiguration("s", "a"))).identity());
    }

    @Test
    void derivationNeverChanges() {
        UUID scope = new UUID(1, 2);
        assertThat(Identities.ofStream(scope, "a", 3, 1000).id()).hasToString("d0ee08d2-b103-3a89-a25c-bad88642e381");
        assertThat(Identities.ofTable(scope, "a", 3).id()).hasToString("93d8c543-842a-37db-b93e-1e2935ca4f21");
    }

    @Test
    void streamKeepsIdentityThroughScalingSealingAndRecovery() {
        Identity created = stream();
        rig.execute(new StreamCommand.UpdateStream(S, fixed(5)));
        rig.crash();
        assertThat(stream()).isEqualTo(created);
        rig.execute(new StreamCommand.SealStream(S));
        rig.snapshot();
        rig.crash();
        assertThat(stream()).isEqualTo(created);
    }

    @Test
    void recreatedStreamHasNewIdentity() {
        Identity first = stream();
        rig.execute(new StreamCommand.SealStream(S));
        rig.execute(new StreamCommand.DeleteStream(S));
        rig.execute(createStream(S, 3));
        assertThat(first.firstNumber()).isZero();
        assertThat(stream().firstNumber()).isEqualTo(3);
        assertThat(stream().id()).isNotEqualTo(first.id());
    }

    @Test
    void recreatedTableHasNewIdentity() {
        Identity first = createTable();
        rig.execute(new StreamCommand.DeleteTable("s", "a"));
        Identity second = createTable();
        assertThat(second.firstNumber()).isEqualTo(2);
        assertThat(second.id()).isNotEqualTo(first.id());
        assertThat(first.id()).isNotEqualTo(stream().id());
    }
}
