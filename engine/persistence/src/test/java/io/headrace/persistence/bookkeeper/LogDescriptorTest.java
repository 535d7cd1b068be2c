/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.persistence.bookkeeper;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.headrace.engine.log.Checkpoint;
import io.headrace.persistence.bookkeeper.LogDescriptor.LedgerRef;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HexFormat;
import java.util.List;
import java.util.UUID;
import java.util.zip.CRC32C;
import org.junit.jupiter.api.Test;

class LogDescriptorTest {
    private static final LogDescriptor DESCRIPTOR = new LogDescriptor(
            7,
            new UUID(0x0123456789ABCDEFL, 0xFEDCBA9876543210L),
            12,
            List.of(new Checkpoint("42", 11)),
            List.of(new LedgerRef(3, 9), new LedgerRef(5, 1L << 40)));

    /**
     * {@link #DESCRIPTOR} plus an older checkpoint, encoded in format version 3. Do not change: existing znodes use
     * this format.
     */
    private static final String VERSION_3 = "48524c44" + "03" + "0000000000000007" + "0123456789abcdeffedcba9876543210"
            + "000000000000000c" + "02" + "000000000000000b" + "0002" + "3432" + "0000000000000004" + "0003" + "612f62"
            + "00000002" + "0000000000000003" + "0000000000000009" + "0000000000000005" + "0000010000000000"
            + "3e58387f";

    private static final LogDescriptor WITH_TWO_CHECKPOINTS =
            DESCRIPTOR.withCheckpoints(List.of(new Checkpoint("42", 11), new Checkpoint("a/b", 4)));

    @Test
    void readsFormat3AndRejectsFormat2() {
        assertThat(LogDescriptor.decode(HexFormat.of().parseHex(VERSION_3))).isEqualTo(WITH_TWO_CHECKPOINTS);
        String version2 = VERSION_3.replace("48524c4403", "48524c4402").replace("3e58387f", "35b4db68");
        assertThatThrownBy(() -> LogDescriptor.decode(HexFormat.of().parseHex(version2)))
                .hasMessageContaining("before 0.3.0");
    }

    @Test
    void roundTripsFormat4() {
        String version4 = VERSION_3.replace("48524c4403", "48524c4404").replace("3e58387f", "0dde911a");
        assertThat(HexFormat.of().formatHex(WITH_TWO_CHECKPOINTS.encode())).isEqualTo(version4);
        assertThat(LogDescriptor.decode(HexFormat.of().parseHex(version4))).isEqualTo(WITH_TWO_CHECKPOINTS);
    }

    @Test
    void roundTripsEmptyDescriptor() {
        assertThat(LogDescriptor.decode(LogDescriptor.empty().encode())).isEqualTo(LogDescriptor.empty());
    }

    @Test
    void detectsTruncationAndBitFlips() {
        byte[] intact = DESCRIPTOR.encode();
        for (int length = 0; length < intact.length; length++) {
            assertRejected(Arrays.copyOf(intact, length));
        }
        for (int bit = 0; bit < intact.length * 8; bit++) {
            byte[] corrupt = intact.clone();
            corrupt[bit / 8] ^= (byte) (1 << (bit % 8));
            assertRejected(corrupt);
        }
    }

    @Test
    void rejectsNewerFormatVersion() {
        byte[] newer = DESCRIPTOR.encode();
        newer[4] = 5;
        CRC32C crc = new CRC32C();
        crc.update(newer, 0, newer.length - 4);
        ByteBuffer.wrap(newer).putInt(newer.length - 4, (int) crc.getValue());
        assertThatThrownBy(() -> LogDescriptor.decode(newer))
                .hasMessageContainingAll("unsupported format version 5", "newer format");
    }

    @Test
    void treatsLedgerAsTruncatedOnlyIfEntirelyBelowTruncationPoint() {
        assertThat(DESCRIPTOR.isTruncated(0)).isFalse();
        LogDescriptor later = DESCRIPTOR.withTruncation(1L << 40);
        assertThat(later.isTruncated(0)).isTrue();
        assertThat(later.isTruncated(1)).isFalse();
    }

    @Test
    void staysWithinZnodeLimitForHugeLog() {
        long first = 64L << 20;
        List<LedgerRef> ledgers = new ArrayList<>();
        for (long bytes = 0; bytes < 100L << 40; bytes += LogDescriptor.rollBytes(ledgers.size(), first)) {
            ledgers.add(new LedgerRef(1, 1));
        }
        assertThat(DESCRIPTOR.withLedgers(ledgers).encode()).hasSizeLessThan(1_000_000);
        assertThat(LogDescriptor.rollBytes(999, first)).isEqualTo(first);
    }

    private static void assertRejected(byte[] bytes) {
        assertThatThrownBy(() -> LogDescriptor.decode(bytes)).isInstanceOf(IllegalArgumentException.class);
    }
}
