/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.record;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

final class KeySelectionTest {
    private static final List<String> KEYS = List.of("", "a", "an", "ann", "ann\0", "anna", "b");

    @Test
    void filtersExactlyTheKeysThatItPermits() {
        for (String selected : KEYS) {
            for (String key : KEYS) {
                assertSelects(KeySelection.key(bytes(selected)), key, key.equals(selected));
                assertSelects(KeySelection.prefix(bytes(selected)), key, key.startsWith(selected));
            }
            assertSelects(KeySelection.NONE, selected, false);
        }
    }

    @Test
    void neverMatchesRecordWithoutKeyAndRequiresAllKeysToAppendIt() {
        assertThat(KeySelection.prefix(bytes("")).matches(Optional.empty())).isFalse();
        assertThat(KeySelection.toAppend(Optional.empty())).isEqualTo(KeySelection.ALL);
    }

    private static void assertSelects(KeySelection keys, String key, boolean expected) {
        Optional<ByteBuffer> recordKey = Optional.of(bytes(key));
        assertThat(keys.matches(recordKey))
                .as("%s selects '%s'", keys.encode(), key)
                .isEqualTo(expected)
                .isEqualTo(keys.contains(KeySelection.toAppend(recordKey)));
    }

    private static ByteBuffer bytes(String text) {
        return StandardCharsets.UTF_8.encode("-" + text).position(1);
    }
}
