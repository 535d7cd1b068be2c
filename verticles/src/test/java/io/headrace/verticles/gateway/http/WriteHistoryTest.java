/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.http;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.client.SegmentRange;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.formats.ProblemException;
import io.vertx.core.json.JsonObject;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

final class WriteHistoryTest {
    private static final StreamName STREAM = new StreamName("s", "t");
    private static final long SECOND_EPOCH = 1L << 32;

    private static StreamCut cut(Map<Long, Long> offsets) {
        return new StreamCut(STREAM, offsets);
    }

    @Test
    void computesBytesWrittenBetweenCuts() {
        WriteHistory history = WriteHistory.between(5_500, 12_000, 2);
        assertThat(history).isEqualTo(new WriteHistory(4_000, 2_000, 5));
        // The first segment is replaced in the third step, after another 10 bytes.
        JsonObject json = history.json(
                List.of(
                        cut(Map.of(0L, 100L)),
                        cut(Map.of(0L, 130L)),
                        cut(Map.of(0L, 130L)),
                        cut(Map.of(1 + SECOND_EPOCH, 0L, 2 + SECOND_EPOCH, 5L)),
                        cut(Map.of(1 + SECOND_EPOCH, 0L, 2 + SECOND_EPOCH, 5L)),
                        cut(Map.of(1 + SECOND_EPOCH, 0L, 2 + SECOND_EPOCH, 7L))),
                List.of(
                        // Data before offset 110 was truncated.
                        new SegmentRange(STREAM, 0, 110, 140),
                        new SegmentRange(STREAM, 1 + SECOND_EPOCH, 0, 0),
                        new SegmentRange(STREAM, 2 + SECOND_EPOCH, 0, 7)));
        assertThat(json)
                .isEqualTo(new JsonObject("{\"from\": 4000, \"stepSeconds\": 2, \"segments\": ["
                        + "{\"segment\": \"0.#epoch.0\", \"bytes\": [20, 0, 10, 0, 0]},"
                        + "{\"segment\": \"2.#epoch.1\", \"bytes\": [0, 0, 5, 0, 2]}]}"));
    }

    @Test
    void rejectsInvalidStepCount() {
        assertThatThrownBy(() -> WriteHistory.between(0, 3_600_000, 1))
                .isInstanceOf(ProblemException.class)
                .hasMessageContaining("1 to 200 steps");
        assertThatThrownBy(() -> WriteHistory.between(9_000, 1_000, 1)).isInstanceOf(ProblemException.class);
    }
}
