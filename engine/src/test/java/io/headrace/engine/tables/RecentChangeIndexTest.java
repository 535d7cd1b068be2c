/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.tables;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.tables.RecentChangeIndex.Change;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class RecentChangeIndexTest {
    private static final int TABLES = 8;
    private static final int ENTRY_BYTES = 100;

    private final NodeBudget budget = new NodeBudget(Long.MAX_VALUE);
    private final long[] changeCounts = new long[TABLES];

    @ParameterizedTest
    @ValueSource(ints = {0, 2_000, 50_000, 1_000_000})
    void returnsAllLaterChangesOrNoneWithinItsLimit(int limit) {
        RecentChangeIndex index = new RecentChangeIndex(budget.newShare(limit));
        Random random = new Random(limit);
        for (int i = 0; i < 2_000; i++) {
            int table = random.nextInt(1 + random.nextInt(TABLES));
            add(index, table, 8 << table);
            assertThat(budget.used()).isLessThanOrEqualTo(limit);

            long first = random.nextLong(changeCounts[table]);
            assertThat(read(index, table, first))
                    .isIn(
                            List.of(),
                            LongStream.range(first, changeCounts[table]).boxed().toList());
            assertThat(index.at(table, first * ENTRY_BYTES + 1)).isNull();
        }
    }

    @Test
    void keepsLatestChangeOfQuietTableBesideBusyOne() {
        RecentChangeIndex index = new RecentChangeIndex(budget.newShare(50_000));
        for (int i = 0; i < 500; i++) {
            add(index, 0, 8);
        }
        for (int round = 0; round < 100; round++) {
            add(index, 0, 8);
            for (int i = 0; i < 500; i++) {
                add(index, 1, 8);
            }
            assertThat(read(index, 0, changeCounts[0] - 1)).hasSize(1);
        }
    }

    @Test
    void holdsDocumentedNumberOfChanges() {
        RecentChangeIndex index = new RecentChangeIndex(budget.newShare(8 << 20));
        for (int i = 0; i < 150_000; i++) {
            add(index, 0, 64);
        }
        assertThat(read(index, 0, 0)).isEmpty();
        assertThat(read(index, 0, 50_000)).hasSize(100_000);
    }

    @Test
    void holdsKeysThatExceedBlockSize() {
        RecentChangeIndex index = new RecentChangeIndex(budget.newShare());
        add(index, 0, 8_000);
        add(index, 0, 8_000);
        assertThat(read(index, 0, 0)).containsExactly(0L, 1L);
    }

    /** The change's number in its table determines its key, position and time. */
    private void add(RecentChangeIndex index, int table, int keyLength) {
        long number = changeCounts[table]++;
        index.add(table, ByteBuffer.allocate(keyLength).putLong(number).array(), number * ENTRY_BYTES, -number);
        index.trim();
    }

    private static List<Long> read(RecentChangeIndex index, int table, long first) {
        List<Long> numbers = new ArrayList<>();
        for (Change change = index.at(table, first * ENTRY_BYTES); change != null; change = change.next()) {
            long number = ByteBuffer.wrap(change.key).getLong();
            assertThat(change.position).isEqualTo(number * ENTRY_BYTES);
            assertThat(change.previousMillis).isEqualTo(-number);
            numbers.add(number);
        }
        return numbers;
    }
}
