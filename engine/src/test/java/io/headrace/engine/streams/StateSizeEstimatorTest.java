/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.streams.Row.EpochRow;
import io.headrace.engine.streams.Row.ScopeRow;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class StateSizeEstimatorTest {

    @Test
    void tracksSizeAsRowsAreAddedAndRemoved() {
        StreamsState state = new StreamsState();
        RowExamples.rows().forEach(state::put);
        assertThat(state.residentBytes()).isEqualTo(sum(state)).isPositive();

        RowExamples.rows().stream().filter(row -> !(row instanceof EpochRow)).forEach(state::put);
        assertThat(state.residentBytes()).isEqualTo(sum(state));

        RowExamples.rows().stream().filter(Row.StreamRow.class::isInstance).forEach(state::remove);
        RowExamples.rows().stream().filter(Row.SubscriberRow.class::isInstance).forEach(state::put);
        state.remove(new ScopeRow("s", new UUID(0, 0), 0, false));
        assertThat(state.residentBytes())
                .as("subscriptions outlive the scope")
                .isEqualTo(sum(state))
                .isPositive();
        RowExamples.rows().stream().filter(Row.SubscriberRow.class::isInstance).forEach(state::remove);
        RowExamples.rows().stream().filter(Row.FinalCutRow.class::isInstance).forEach(state::remove);
        assertThat(state.residentBytes()).isZero();
    }

    private static long sum(StreamsState state) {
        StateSizeEstimator rows = new StateSizeEstimator();
        state.forEachRow(rows::add);
        return rows.bytes()
                + state.cache.residentStreams().stream()
                        .mapToLong(stream -> state.cache.load(stream.name()).heapBytes() - stream.size.bytes())
                        .sum();
    }
}
