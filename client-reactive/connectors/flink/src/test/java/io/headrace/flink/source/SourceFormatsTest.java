/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** Tests the source's savepoint formats, which must remain backward compatible. */
final class SourceFormatsTest {
    private static final SegmentSplit SPLIT = new SegmentSplit("s/a/1.#epoch.2", 0.5, 7, Long.MAX_VALUE, true);
    private static final String SPLIT_BYTES =
            "000e732f612f312e2365706f63682e32" + "3fe0000000000000" + "0000000000000007" + "7fffffffffffffff" + "01";

    private final SegmentSplitSerializer splits = new SegmentSplitSerializer();
    private final SourceStateSerializer states = new SourceStateSerializer();

    @Test
    void preservesSplitFormat() throws IOException {
        SegmentSplit recovered = SPLIT.withHistory(OptionalLong.of(9));
        assertThat(splits.serialize(recovered))
                .asHexString()
                .isEqualToIgnoringCase(SPLIT_BYTES + "01" + "0000000000000009");
        assertThat(splits.deserialize(2, splits.serialize(recovered))).isEqualTo(recovered);
        assertThat(splits.deserialize(1, HexFormat.of().parseHex(SPLIT_BYTES))).isEqualTo(SPLIT);
    }

    @Test
    void roundTripsEnumeratorState() throws IOException {
        SourceState state = new SourceState(
                true,
                new TreeMap<>(Map.of("s/a", Map.of(3L, 9L), "s/b", Map.of())),
                new TreeMap<>(Map.of("s/b", 4L)),
                List.of(
                        new KnownSegment(SPLIT, List.of(), Optional.of(List.of("s/a/3.#epoch.3"))),
                        new KnownSegment(
                                SPLIT.withOffset(0).withHistory(OptionalLong.of(0)),
                                List.of(SPLIT.splitId()),
                                Optional.empty())));
        assertThat(states.deserialize(states.getVersion(), states.serialize(state)))
                .isEqualTo(state);
    }

    @Test
    void readsVersion1StateWithoutSealedStreams() throws IOException {
        byte[] bytes = HexFormat.of().parseHex("01" + "00000001" + "0003732f62" + "00000000" + "00000000");
        assertThat(states.deserialize(1, bytes))
                .isEqualTo(new SourceState(true, new TreeMap<>(Map.of("s/b", Map.of())), new TreeMap<>(), List.of()));
    }

    @Test
    void readsVersion2StateWithoutHistories() throws IOException {
        byte[] bytes = HexFormat.of()
                .parseHex("01" + "00000000" + "00000001" + SPLIT_BYTES + "00000000" + "00" + "00000000" + "00000000");
        assertThat(states.deserialize(2, bytes).segments())
                .containsExactly(new KnownSegment(SPLIT, List.of(), Optional.empty()));
    }

    @Test
    void rejectsNewerVersion() {
        assertThatThrownBy(() -> splits.deserialize(9, new byte[0]))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("written by a newer connector");
    }
}
