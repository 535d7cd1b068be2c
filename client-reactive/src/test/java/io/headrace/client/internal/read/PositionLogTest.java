/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.read;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.KeyRange;
import io.headrace.client.Position;
import io.headrace.client.Position.SegmentPosition;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class PositionLogTest {

    @Test
    void preservesSnapshotsAcrossLaterUpdates() {
        PositionLog log = new PositionLog();
        Map<String, SegmentPosition> model = new HashMap<>();
        List<PositionLog.Snapshot> snapshots = new ArrayList<>();
        List<Position> expected = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            SegmentPosition initial = new SegmentPosition(0, Optional.empty());
            log.put("s" + i, initial);
            model.put("s" + i, initial);
        }
        for (int i = 0; i < 5000; i++) {
            String segment = "s" + i % 3;
            if (i % 1700 == i % 3) {
                SegmentPosition position = new SegmentPosition(i, Optional.of(new KeyRange(0, 1)));
                log.put(segment, position);
                model.put(segment, position);
            } else if (i == 4000) {
                log.remove(segment);
                model.remove(segment);
            } else {
                int offset = i;
                log.advance(segment, offset);
                model.computeIfPresent(segment, (s, position) -> new SegmentPosition(offset, position.range()));
            }
            snapshots.add(log.snapshot());
            expected.add(new Position(model));
        }
        assertThat(snapshots.stream().map(PositionLog.Snapshot::get).toList()).isEqualTo(expected);
    }
}
