/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.segments.SegmentsTestRig.ReplyCaptor;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests logging records across slab boundaries. */
class SlabBoundaryTest {
    private static final int CREATES = 4_000;
    private final SegmentsTestRig rig = new SegmentsTestRig();

    @AfterEach
    void tearDown() {
        rig.close();
    }

    @ParameterizedTest
    @ValueSource(ints = {1, 50})
    void logsNamesOfVaryingLength(int batchSize) {
        List<ReplyCaptor> results = new ArrayList<>();
        for (int i = 0; i < CREATES; i++) {
            ReplyCaptor result = new ReplyCaptor();
            rig.partition.submit(new SegmentCommand.Create(name(i), 0, 0, 0), result);
            results.add(result);
            if (i % batchSize == 0) {
                rig.run();
            }
        }
        rig.run();
        assertThat(results).allSatisfy(result -> assertThat(result.reply).isEqualTo(SegmentReply.Ok.INSTANCE));
        rig.crash();
        assertThat(rig.machine.segmentCount()).isEqualTo(CREATES);
        assertThat(rig.info(name(CREATES - 1)).length()).isZero();
    }

    private static String name(int i) {
        return "scope/stream-of-a-long-name-" + "x".repeat(3_000 + i % 250) + i;
    }
}
