/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.tiering.retained;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.tiering.retained.CleaningPolicy.Candidate;
import io.headrace.tiering.retained.RetainedFileOptions.Space;
import java.util.List;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class CleaningPolicyTest {
    private static final Space SHORT = new Space(true, Long.MAX_VALUE);

    /** Plans for files of 100 bytes, and returns the live bytes of the selected ones. */
    private static List<Long> plan(long slackBytes, Space space, long... liveBytes) {
        List<Candidate> files = LongStream.of(liveBytes)
                .mapToObj(live -> new Candidate(live, 100, live, false))
                .toList();
        return CleaningPolicy.plan(files, slackBytes, space).stream()
                .map(Candidate::liveBytes)
                .toList();
    }

    @Test
    void freesAllObsoleteFilesFirstRegardlessOfSlackAndSpace() {
        assertThat(plan(1_000, new Space(true, -1), 0, 1, 0)).containsExactly(0L, 0L);
        assertThat(plan(0, SHORT)).isEmpty();
    }

    @Test
    void copiesOnlyTheEmptiestFile() {
        assertThat(plan(0, Space.AMPLE, 30, 10, 20)).containsExactly(10L);
    }

    @Test
    void toleratesSlack() {
        assertThat(plan(90, Space.AMPLE, 10)).isEmpty();
        assertThat(plan(89, Space.AMPLE, 10)).containsExactly(10L);
    }

    @Test
    void toleratesOneQuarterOfObsoleteData() {
        assertThat(plan(0, Space.AMPLE, 25, 100, 100)).isEmpty();
        assertThat(plan(0, Space.AMPLE, 24, 100, 100)).containsExactly(24L);
    }

    @Test
    void copiesLessThanHalfOfFileUnlessSpaceIsShort() {
        assertThat(plan(0, Space.AMPLE, 50)).isEmpty();
        assertThat(plan(0, Space.AMPLE, 49)).containsExactly(49L);
        assertThat(plan(1_000, SHORT, 90)).isEmpty();
        assertThat(plan(1_000, SHORT, 89)).containsExactly(89L);
    }

    @Test
    void copiesForcedFileOnlyIfItFits() {
        List<Candidate> files = List.of(new Candidate(1, 100, 100, true));

        assertThat(CleaningPolicy.plan(files, 1_000, new Space(false, 100))).isEqualTo(files);
        assertThat(CleaningPolicy.plan(files, 1_000, new Space(true, 99))).isEmpty();
    }
}
