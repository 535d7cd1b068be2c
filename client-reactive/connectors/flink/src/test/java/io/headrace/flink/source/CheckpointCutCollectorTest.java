/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class CheckpointCutCollectorTest {
    private static final StreamName STREAM = StreamName.of("s/a");
    private static final long MERGED = 1L << 32 | 2;

    private final CheckpointCutCollector cuts = new CheckpointCutCollector();

    /** Only one of two merged segments is finished. It stays in the cut because the successor is not yet readable. */
    @Test
    void omitsSegmentWithUnfinishedPredecessor() {
        cuts.begin(
                5,
                List.of(
                        new KnownSegment(split(0, 100, true), List.of(), Optional.of(List.of(name(MERGED)))),
                        new KnownSegment(split(MERGED, 0, false), List.of(name(0), name(1)), Optional.empty())));
        cuts.add(0, new CheckpointPositionsEvent(5, Map.of(name(1), 40L), Map.of()));
        assertThat(cuts.complete(5, 1)).containsExactly(new StreamCut(STREAM, Map.of(0L, 100L, 1L, 40L)));
    }

    @Test
    void replacesPredecessorsWithReadableSuccessor() {
        cuts.begin(
                5,
                List.of(
                        new KnownSegment(split(0, 100, true), List.of(), Optional.of(List.of(name(MERGED)))),
                        new KnownSegment(split(MERGED, 0, false), List.of(name(0)), Optional.empty())));
        cuts.add(0, new CheckpointPositionsEvent(5, Map.of(), Map.of()));
        assertThat(cuts.complete(5, 1)).containsExactly(new StreamCut(STREAM, Map.of(MERGED, 0L)));
    }

    @Test
    void returnsNoCutUnlessAllSubtasksReport() {
        cuts.begin(5, List.of());
        cuts.add(0, new CheckpointPositionsEvent(5, Map.of(name(1), 40L), Map.of()));
        assertThat(cuts.complete(5, 2)).isEmpty();
        cuts.begin(6, List.of());
        cuts.abort(6);
        assertThat(cuts.complete(6, 0)).isEmpty();
    }

    private static String name(long id) {
        return SegmentNames.of(STREAM.toString(), id);
    }

    private static SegmentSplit split(long id, long offset, boolean isFinished) {
        return new SegmentSplit(name(id), 0, offset, Long.MAX_VALUE, isFinished);
    }
}
