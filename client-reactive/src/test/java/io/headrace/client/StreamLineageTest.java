/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamLineage.Fork;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

final class StreamLineageTest {
    private static final long EPOCH = 1L << 32;
    private static final long END = StreamCut.END_OF_SEGMENT;

    /** Segment 1 was split into 2 and 3, of which the last is sealed. */
    private static final StreamLineage RESTORED =
            new StreamLineage(7, List.of(fork(0, Map.of(0L, 100L, EPOCH + 2, 50L, EPOCH + 3, END))));

    private static Fork fork(long history, Map<Long, Long> end) {
        return new Fork(history, new TreeMap<>(end));
    }

    private static StreamCut cut(long history, long segment, long offset) {
        return new StreamCut(StreamName.of("s/a"), Map.of(segment, offset)).withHistory(OptionalLong.of(history));
    }

    @Test
    void containsEarlierHistoryUpToFork() {
        assertThat(List.of(
                        cut(0, 0, 100), cut(0, 1, 999), cut(0, 1, END), cut(0, EPOCH + 2, 0), cut(0, EPOCH + 3, END)))
                .allMatch(RESTORED::contains);
        assertThat(List.of(cut(0, 0, 101), cut(0, 0, END), cut(0, 2 * EPOCH + 4, 0)))
                .noneMatch(RESTORED::contains);
    }

    @Test
    void containsCurrentAndUnspecifiedHistoryButNoForeignOne() {
        assertThat(RESTORED.contains(cut(7, 0, 999))).isTrue();
        assertThat(RESTORED.contains(cut(0, 0, 999).withHistory(OptionalLong.empty())))
                .isTrue();
        assertThat(RESTORED.contains(cut(8, 0, 0))).isFalse();
        assertThat(new StreamLineage(7, List.of()).contains(cut(0, 0, 0))).isFalse();
    }

    @Test
    void appliesEachLaterFork() {
        StreamLineage lineage = new StreamLineage(
                9, List.of(fork(0, Map.of(0L, 100L)), fork(7, Map.of(0L, 50L)), fork(8, Map.of(0L, 200L))));
        assertThat(List.of(cut(0, 0, 50), cut(7, 0, 50), cut(8, 0, 200))).allMatch(lineage::contains);
        assertThat(List.of(cut(0, 0, 51), cut(7, 0, 51), cut(8, 0, 201))).noneMatch(lineage::contains);
    }
}
