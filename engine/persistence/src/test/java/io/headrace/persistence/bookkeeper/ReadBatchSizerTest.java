/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.Arrays;
import org.junit.jupiter.api.Test;

class ReadBatchSizerTest {
    private static final int MAX_BYTES = 1 << 20;

    private final ReadBatchSizer batchSizer = new ReadBatchSizer();
    private int reads;

    /** Reads all entries starting at {@code from} and returns the total bytes fetched. */
    private long fetch(int[] sizes, int from) {
        long average = Arrays.stream(sizes).asLongStream().sum() / sizes.length;
        long fetched = 0;
        int position = from;
        while (position < sizes.length) {
            int count = (int) Math.min(sizes.length - position, batchSizer.next(average, MAX_BYTES));
            int used = 0;
            long bytes = 0;
            for (int i = position; i < position + count; i++) {
                bytes += sizes[i];
                if (i == position || bytes <= MAX_BYTES) {
                    used++;
                }
            }
            batchSizer.recordUsage(used, count, 1);
            fetched += bytes;
            position += used;
            reads++;
        }
        return fetched;
    }

    @Test
    void limitsOverfetchingOfClusteredLargeEntries() {
        int[] sizes = new int[10_000];
        Arrays.fill(sizes, 100);
        Arrays.fill(sizes, 9_900, 10_000, 1_000_000);
        assertThat(fetch(sizes, 9_900)).isLessThan(200 * 1_000_000L);
    }

    @Test
    void fillsByteLimitWithUniformEntries() {
        int[] sizes = new int[100_000];
        Arrays.fill(sizes, 10_000);
        assertThat(fetch(sizes, 0)).isEqualTo(1_000_000_000);
        assertThat(reads).isLessThan(1_000);
    }

    @Test
    void countsUncompressedBytes() {
        batchSizer.recordUsage(100, 100, 4);
        assertThat(batchSizer.next(MAX_BYTES / 64, MAX_BYTES)).isEqualTo(16);
    }
}
