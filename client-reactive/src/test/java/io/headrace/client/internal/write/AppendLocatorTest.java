/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.write;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

final class AppendLocatorTest {
    private static final int EVENT_BYTES = 9;

    /** Searches with one event per character, and returns the indexes of the characters. */
    private static List<Long> search(String data, List<String> appends) {
        return AppendLocator.search(
                        events(data),
                        100 * EVENT_BYTES,
                        appends.stream().map(AppendLocatorTest::events).toList())
                .stream()
                .map(offset -> offset < 0 ? offset : offset / EVENT_BYTES)
                .toList();
    }

    private static byte[] events(String text) {
        ByteBuffer out = ByteBuffer.allocate(text.length() * EVENT_BYTES);
        text.chars().forEach(character -> out.putLong(1).put((byte) character));
        return out.array();
    }

    @Test
    void ignoresMatchInsideAnotherEvent() {
        byte[] data = ByteBuffer.allocate(8 + 2 * EVENT_BYTES)
                .putLong(EVENT_BYTES)
                .put(events("aa"))
                .array();
        assertThat(AppendLocator.search(data, 0, List.of(events("a")))).containsExactly(8L + EVENT_BYTES);
    }

    @Test
    void givesUpOnDataThatIsNotEvents() {
        byte[] data = ByteBuffer.allocate(EVENT_BYTES + 8)
                .put(events("a"))
                .putLong(-1)
                .array();
        assertThat(AppendLocator.search(data, 0, List.of(events("a")))).containsExactly(-1L);
    }

    @Test
    void givesUpInsteadOfComparingWithoutLimit() {
        assertThat(search("a".repeat(100_000) + "b", List.of("a".repeat(10_000) + "b")))
                .containsExactly(-1L);
    }

    @Test
    void findsRepeatedAppendsBetweenOtherData() {
        assertThat(search("xabyyabcdz", List.of("ab", "ab", "cd"))).containsExactly(101L, 105L, 107L);
    }

    @Test
    void doesNotGuessBetweenIdenticalCandidates() {
        assertThat(search("abxabcd", List.of("ab", "cd"))).containsExactly(-1L, 105L);
        assertThat(search("cdab", List.of("ab", "cd"))).containsExactly(-1L, -1L);
    }

    /** A small alphabet produces many overlapping and repeated matches. */
    @Test
    void reportsExactlyTheUnambiguousOffsets() {
        Random random = new Random(1);
        for (int round = 0; round < 20_000; round++) {
            StringBuilder data = new StringBuilder(text(random, 0));
            List<String> appends = new ArrayList<>();
            for (int i = random.nextInt(4); i >= 0; i--) {
                appends.add(text(random, 2));
                data.append(appends.get(appends.size() - 1)).append(text(random, 0));
            }
            List<Long> expected = new ArrayList<>();
            int from = 0;
            for (String append : appends) {
                int earliest = data.indexOf(append, from);
                expected.add(100L + earliest);
                from = earliest + append.length();
            }
            int to = data.length();
            for (int i = appends.size() - 1; i >= 0; i--) {
                to = data.lastIndexOf(appends.get(i), to - appends.get(i).length());
                if (expected.get(i) != 100L + to) {
                    expected.set(i, -1L);
                }
            }
            assertThat(search(data.toString(), appends))
                    .as("%s in %s", appends, data)
                    .isEqualTo(expected);
        }
    }

    private static String text(Random random, int minLength) {
        StringBuilder text = new StringBuilder();
        for (int i = minLength + random.nextInt(8); i > 0; i--) {
            text.append((char) ('a' + random.nextInt(2)));
        }
        return text.toString();
    }
}
