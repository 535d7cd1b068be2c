/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.codecs.name;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.BitSet;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class SegmentNameTest {
    private static final UUID ID = UUID.fromString("00112233-4455-6677-8899-aabbccddeeff");
    private static final String DIGITS = "00112233445566778899aabbccddeeff";

    @ParameterizedTest
    @CsvSource({
        "s/t/3.#epoch.5, s, t, 3, 5",
        "t/3.#epoch.5, '', t, 3, 5",
        "s/t/3, s, t, 3, 0",
        "_system/_requeststream/0.#epoch.0, _system, _requeststream, 0, 0",
        "scope/kvt_kvtable/2147483647.#epoch.2147483647, scope, kvt_kvtable, 2147483647, 2147483647",
        "s/t/3.#epoch.5#transaction.00112233445566778899aabbccddeeff, s, t, 3, 5",
        "s/t/3.#epoch.5#transient.00112233445566778899aabbccddeeff.00112233445566778899aabbccddeeff, s, t, 3, 5",
    })
    void parsesStreamSegmentNames(String qualified, String scope, String stream, int number, int epoch) {
        assertThat(SegmentName.parse(qualified)).contains(new SegmentName(scope, stream, number, epoch));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "/",
                "3",
                "/3",
                "//3",
                "s//3",
                "/t/3",
                "s/t/",
                "s/t/x",
                "s/t/-1",
                "s/t/2147483648",
                "s/t/3.#epoch.",
                "s/t/3.#epoch.x",
                "s/t/3.#epoch.-1",
                "s/t/99999999999999999999",
                "a/s/t/3",
                "s/t/3.#epoch.1/x",
                "_system/_tables/deletedStreams"
            })
    void rejectsInvalidNames(String name) {
        assertThat(SegmentName.parse(name)).isEmpty();
    }

    @Test
    void formatsQualifiedName() {
        SegmentName name = new SegmentName("s", "t", 3, 5);
        assertThat(name.qualified()).isEqualTo("s/t/3.#epoch.5").isEqualTo(name.toString());
        assertThat(name.scopedStream()).isEqualTo("s/t");
        assertThat(new SegmentName("", "t", 3, 5).qualified()).isEqualTo("t/3.#epoch.5");
        assertThatThrownBy(() -> new SegmentName("s", "t", -1, 0)).isInstanceOf(IllegalArgumentException.class);
    }

    @Test
    void packsNumberAndEpochIntoId() {
        SegmentName name = new SegmentName("s", "t", 3, 5);
        assertThat(name.id()).isEqualTo(21474836483L);
        assertThat(SegmentName.of("s", "t", name.id())).isEqualTo(name);
        assertThat(SegmentName.id(Integer.MAX_VALUE, Integer.MAX_VALUE)).isEqualTo(0x7fffffff7fffffffL);
    }

    @Test
    void namesTransactionAndTransientSegments() {
        String parent = "s/t/3.#epoch.5";
        String transaction = SegmentName.transactionSegment(parent, ID);
        String transientSegment = SegmentName.transientSegment(parent, ID, new UUID(0, 1));

        assertThat(transaction).isEqualTo(parent + "#transaction." + DIGITS);
        assertThat(transientSegment).isEqualTo(parent + "#transient." + DIGITS + ".00000000000000000000000000000001");
        assertThat(SegmentName.isTransactionSegment(transaction)).isTrue();
        assertThat(SegmentName.isTransactionSegment(transientSegment)).isFalse();
        assertThat(SegmentName.parent(transaction)).contains(parent);
        assertThat(SegmentName.parent(transientSegment)).contains(parent);
        assertThat(SegmentName.parent(parent)).isEmpty();
        assertThat(SegmentName.parent(parent + "#transaction.0011")).isEmpty();
    }

    @Test
    void mapsMergeableSegmentsToSameSlot() {
        String transaction = SegmentName.transactionSegment("s/t/3.#epoch.7", ID);
        String large = SegmentName.transientSegment(transaction, ID, ID);
        assertThat(SegmentName.slotName(large)).isEqualTo("s/t/3");
        assertThat(SegmentName.slotName("_system/_tables/x")).isEqualTo("_system/_tables/x");
        assertThat(Slots.of(transaction))
                .isEqualTo(Slots.of("s/t/3.#epoch.5"))
                .isEqualTo(Slots.of("s/t/3"))
                .isEqualTo(Slots.of(large));
    }

    @Test
    void usesEverySlot() {
        BitSet used = new BitSet();
        for (int i = 0; i < 20_000; i++) {
            used.set(Slots.of("scope/stream/" + i + ".#epoch.0"));
        }
        assertThat(used.cardinality()).isEqualTo(Slots.COUNT);
        assertThat(used.length()).isEqualTo(Slots.COUNT);
    }

    @Test
    void findsLowestSegmentNumberInSlot() {
        for (long from : new long[] {0, 7, 995, 99_998, Integer.MAX_VALUE - 50}) {
            for (int slot = 0; slot < Slots.COUNT; slot += 97) {
                long expected = from;
                while (expected < Integer.MAX_VALUE && Slots.of("shop/order-1/" + expected + ".#epoch.3") != slot) {
                    expected++;
                }
                assertThat(Slots.firstNumberIn(slot, "shop/order-1", from)).isEqualTo(expected);
            }
        }
    }

    @Test
    void keepsSlotAssignmentStable() {
        assertThat(Slots.of("scope/stream/0.#epoch.0")).isEqualTo(309);
        assertThat(Slots.of("_system/_requeststream/0.#epoch.0")).isEqualTo(48);
        assertThat(Slots.ofScope("scope")).isEqualTo(21);
    }

    @Test
    void allowsUnderscoresThatMakeNoReservedName() {
        for (String name :
                List.of("db.public.order_items", "a_", "a__b", "a_RGb", "a_MARKb", "a_kvtable2", "kvtable")) {
            assertThat(Names.isUserName(name)).as(name).isTrue();
            assertThat(Names.isScopeName(name)).as(name).isTrue();
            assertThat(Names.isEphemeralProducer(name)).as(name).isFalse();
            String state = Names.readerGroupStream(name);
            assertThat(List.of(state, Names.markStream(name), Names.markStream(state)))
                    .allMatch(Names::isInternalName)
                    .noneMatch(Names::isTableStream);
        }
        assertThat(List.of("a_kvtable", "_RGa_kvtable", "_MARKa_kvtable", "__a", "_RG_a", "_MARK__a", "_MARK_RG_a"))
                .noneMatch(Names::isStreamName);
    }

    @Test
    void validatesUserDefinedNames() {
        assertThat(Names.isUserName("a.B-9")).isTrue();
        assertThat(Names.isUserName("a".repeat(250))).isTrue();
        assertThat(Names.isUserName("a".repeat(251))).isFalse();
        assertThat(Names.isUserName("...")).isTrue();
        assertThat(Names.isUserName(".a")).isTrue();
        for (String bad : new String[] {"", "_a", "a b", "a_kvtable", "a/b", "é", "a#", ".", ".."}) {
            assertThat(Names.isUserName(bad)).as(bad).isFalse();
        }
        assertThat(Names.isScopeName("_abc")).isTrue();
        assertThat(Names.isScopeName("_")).isFalse();
        assertThat(Names.isScopeName("__a")).isFalse();
        assertThat(Names.isScopeName("..")).isFalse();
        assertThat(Names.isScopeName("a".repeat(255))).isTrue();
        assertThat(Names.isScopeName("a".repeat(256))).isFalse();
    }

    @Test
    void recognizesInternalNames() {
        String mark = Names.markStream(Names.readerGroupStream("g"));
        assertThat(mark).isEqualTo("_MARK_RGg");
        assertThat(Names.isInternalName(mark)).isTrue();
        assertThat(Names.isStreamName(mark)).isTrue();
        assertThat(Names.isMarkStream(mark)).isTrue();
        assertThat(Names.isReaderGroupStream("_RGg")).isTrue();
        assertThat(Names.isInternalName("_requeststream")).isTrue();
        assertThat(Names.isInternalName("a")).isFalse();
        assertThat(Names.isInternalName("_" + "a".repeat(255))).isFalse();
        assertThat(Names.tableStream("kvt")).isEqualTo("kvt_kvtable");
    }

    @Test
    void recognizesReaderGroupSegments() {
        assertThat(SegmentName.isReaderGroupSegment("scope/_RGgroup/0.#epoch.0"))
                .isTrue();
        assertThat(SegmentName.isReaderGroupSegment("scope/stream/0.#epoch.0")).isFalse();
        assertThat(SegmentName.isReaderGroupSegment("no segment")).isFalse();
    }
}
