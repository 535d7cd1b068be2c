/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.wire;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class DamageNoticeTest {
    private static final String SEGMENT = "a/b/0.#epoch.0";

    @Test
    void encodesStreamSegmentAndOffsets() {
        assertThat(new DamageNotice(SEGMENT, 1, 2, 3, "chunk c is missing").message())
                .startsWith(
                        "damaged data: stream a/b, segment a/b/0.#epoch.0, offsets 1 to 2: chunk c is missing; skipped, resume at offset 3 ");
    }

    @ParameterizedTest
    @ValueSource(longs = {-1, 1L << 50})
    void survivesRoundTrip(long resumeOffset) {
        DamageNotice notice = new DamageNotice(SEGMENT, 0, 1L << 40, resumeOffset, "chunk c is missing");
        assertThat(DamageNotice.of(SEGMENT, notice.toReply(7))).isEqualTo(notice);
    }

    @Test
    void ignoresAuthenticationFailures() {
        assertThat(DamageNotice.of(SEGMENT, new FailureReply.AuthTokenCheckFailed(7, 0)))
                .isNull();
    }
}
