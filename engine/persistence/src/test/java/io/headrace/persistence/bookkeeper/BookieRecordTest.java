/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import java.io.IOException;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

final class BookieRecordTest {
    private static final BookieRecord RECORD =
            new BookieRecord("a:1", true, Map.of(2L, 3L), Set.of(4L), Set.of(), false);
    private static final String BYTES = "01" + "0003613a31" + "01" + "00000001" + "0000000000000002"
            + "0000000000000003" + "00000001" + "0000000000000004" + "00000000" + "00";

    @Test
    void matchesByteVector() throws IOException {
        assertThat(HexFormat.of().formatHex(RECORD.encode())).isEqualTo(BYTES);
        assertThat(BookieRecord.decode(HexFormat.of().parseHex(BYTES))).isEqualTo(RECORD);
    }

    @Test
    void throwsOnlyIoExceptionOnMalformedInput() throws IOException {
        Random random = new Random(1);
        for (int i = 0; i < 10_000; i++) {
            byte[] bytes = Arrays.copyOf(RECORD.encode(), 1 + random.nextInt(60));
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
            Throwable failure = catchThrowable(() -> BookieRecord.decode(bytes));
            if (failure != null) {
                assertThat(failure).isInstanceOf(IOException.class);
            }
        }
    }
}
