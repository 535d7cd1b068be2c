/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.formats;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class StreamCursorTest {
    private static final StreamName STREAM = StreamName.of("s/a");
    private static final StreamCut CUT =
            new StreamCut(STREAM, Map.of(0L, 35L, 1L, -1L, (1L << 32) + 5, 0L, (1L << 32) + 6, 36L));
    private static final String TEXT = "position:2.z._.1z141z9-0.10.1ekk4sb";
    private static final String RECOVERED_TEXT = "position:2.z._.1z141z9-0.10.1z-1wpxuez";

    @Test
    void matchesTestVector() {
        assertThat(StreamCursor.of(CUT)).hasToString(TEXT);
        assertThat(StreamCursor.parse(STREAM, TEXT).toCut()).isEqualTo(CUT);
    }

    @Test
    void keepsHistoryInCheck() {
        assertThat(StreamCursor.of(CUT.withHistory(OptionalLong.of(0)))).hasToString(TEXT);
        assertThat(StreamCursor.parse(STREAM, TEXT).history()).hasValue(0);

        assertThat(StreamCursor.of(CUT.withHistory(OptionalLong.of(71)))).hasToString(RECOVERED_TEXT);
        assertThat(ReadPositionFormat.parseExact(STREAM, RECOVERED_TEXT).history())
                .hasValue(71);
        for (String altered : List.of(
                RECOVERED_TEXT.replace(".1z-", "."),
                RECOVERED_TEXT.replace(".1z-", ".1y-"),
                TEXT.replace(".1ekk", ".0-1ekk"))) {
            assertThatIllegalArgumentException().isThrownBy(() -> StreamCursor.parse(STREAM, altered));
        }
    }

    @Test
    void isEquivalentToPreviousFormat() {
        ReadFrom previous = ReadPositionFormat.parse(
                STREAM,
                "position:"
                        + Base64.getUrlEncoder()
                                .withoutPadding()
                                .encodeToString(
                                        StreamCursor.of(CUT).toPosition().toBytes()));
        assertThat(ReadPositionFormat.parse(STREAM, TEXT)).isEqualTo(previous);
    }

    @Test
    void rejectsForeignOrTruncatedText() {
        assertThatIllegalArgumentException().isThrownBy(() -> StreamCursor.parse(StreamName.of("s/b"), TEXT));
        for (int length = 0; length < RECOVERED_TEXT.length(); length++) {
            String prefix = RECOVERED_TEXT.substring(0, length);
            assertThatIllegalArgumentException().isThrownBy(() -> ReadPositionFormat.parse(STREAM, prefix));
        }
        for (int length = 0; length < TEXT.length(); length++) {
            String prefix = TEXT.substring(0, length);
            assertThatIllegalArgumentException().isThrownBy(() -> ReadPositionFormat.parse(STREAM, prefix));
        }
    }

    @Test
    void neverChangesSegmentsOfMutatedText() {
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            int start = random.nextInt(TEXT.length());
            String inserted =
                    String.valueOf(".-_+0z ".charAt(random.nextInt(7))).repeat(random.nextInt(15));
            String mutated = new StringBuilder(TEXT)
                    .replace(start, start + random.nextInt(3), inserted)
                    .toString();
            try {
                assertThat(StreamCursor.parse(STREAM, mutated).toCut().offsets())
                        .containsOnlyKeys(CUT.offsets().keySet());
            } catch (IllegalArgumentException rejected) {
                assertThat(mutated).isNotEqualTo(TEXT);
            }
        }
    }
}
