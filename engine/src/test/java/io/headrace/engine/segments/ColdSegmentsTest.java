/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.partition.ReplyTo;
import io.netty.buffer.Unpooled;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests segments and attributes that are not in memory. Checkpointed rows are never cached in these tests. */
class ColdSegmentsTest {
    private static final int SEGMENTS = 300;

    private final SegmentsTestRig rig = new SegmentsTestRig();

    @BeforeEach
    void disableRowCache() {
        rig.log.rowCacheDisabled = true;
        rig.crash();
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private static String name(int i) {
        return "s/t/" + i;
    }

    @Test
    void evictsIdleSegments() {
        for (int i = 0; i < SEGMENTS; i++) {
            assertThat(rig.create(name(i))).isEqualTo(SegmentReply.Ok.INSTANCE);
        }
        rig.tick();
        assertThat(rig.machine.cachedSegmentCount()).isLessThan(5);
        assertThat(rig.machine.segmentCount()).isEqualTo(SEGMENTS);
        for (int i = 0; i < SEGMENTS; i++) {
            assertThat(rig.create(name(i))).isEqualTo(new SegmentReply.AlreadyExists());
        }
        assertThat(rig.get(new SegmentCommand.Delete(name(7)))).isEqualTo(SegmentReply.Ok.INSTANCE);
        assertThat(rig.get(new SegmentCommand.GetInfo(name(7)))).isEqualTo(new SegmentReply.NoSuchSegment(name(7)));
        assertThat(rig.create(name(7))).isEqualTo(SegmentReply.Ok.INSTANCE);
    }

    @Test
    void restoresSegmentsFromRows() {
        for (int i = 0; i < SEGMENTS; i++) {
            rig.open(name(i));
            rig.append(name(i), i, "data of " + i);
        }
        rig.execute(new SegmentCommand.Disconnected(SegmentsTestRig.CONNECTION));
        rig.handOver();
        assertThat(rig.machine.cachedSegmentCount()).isZero();
        for (int i = 0; i < SEGMENTS; i++) {
            assertThat(rig.read(name(i), 0).text()).isEqualTo("data of " + i);
            assertThat(rig.setUp(name(i))).isEqualTo(new SegmentReply.AppendReady(i));
            rig.append(name(i), SEGMENTS + i, "!");
        }
        assertThat(rig.machine.cachedSegmentCount())
                .as("each segment is pinned by its writer")
                .isEqualTo(SEGMENTS);
        // Crash without a checkpoint, so that replay has to load the segment rows in batches.
        int loads = rig.log.loads;
        rig.crash();
        assertThat(rig.log.loads - loads).isLessThan(10);
        assertThat(rig.machine.cachedSegmentCount()).isLessThan(5);
        for (int i = 0; i < SEGMENTS; i++) {
            assertThat(rig.read(name(i), 8).text()).endsWith("!");
        }
    }

    @Test
    void cleansUpDeferredCommandsOfClosedConnection() {
        rig.create("s/t/0");
        rig.handOver();
        SegmentsTestRig.ReplyCaptor read = new SegmentsTestRig.ReplyCaptor();
        rig.partition.submit(new SegmentCommand.Read("s/t/0", 0, 10, SegmentsTestRig.CONNECTION), read);
        rig.partition.submit(
                new SegmentCommand.CreateTransient("mine", SegmentsTestRig.CONNECTION),
                new SegmentsTestRig.ReplyCaptor());
        rig.partition.submit(new SegmentCommand.Disconnected(SegmentsTestRig.CONNECTION), ReplyTo.none());
        rig.run();
        assertThat(read.lost).isNotNull();
        assertThat(rig.machine.waitingReads()).isZero();
        assertThat(rig.machine.segmentCount()).isEqualTo(1);
    }

    @Test
    void deletesTransientSegmentsAfterHandover() {
        rig.create("s/t/0");
        for (int i = 0; i < 10; i++) {
            rig.get(new SegmentCommand.CreateTransient("mine-" + i, SegmentsTestRig.CONNECTION));
        }
        rig.handOver();
        assertThat(rig.machine.segmentCount()).isEqualTo(1);
    }

    @Test
    void supportsMoreWritersThanAttributeCacheHolds() {
        int writers = 3 * SegmentAttributes.MAX_CACHED;
        rig.create("s/t/0");
        for (int i = 0; i < writers; i++) {
            UUID writer = new UUID(1, i);
            long connection = 10L + i / 100;
            rig.get(new SegmentCommand.SetupAppend("s/t/0", writer, connection));
            rig.get(append(writer, connection, i));
        }
        for (int i = 0; i <= writers / 100; i++) {
            rig.partition.submit(new SegmentCommand.Disconnected(10 + i), ReplyTo.none());
        }
        rig.handOver();
        for (int i = writers - 1; i >= 0; i--) {
            UUID writer = new UUID(1, i);
            assertThat(rig.get(new SegmentCommand.SetupAppend("s/t/0", writer, 1)))
                    .isEqualTo(new SegmentReply.AppendReady(i));
        }
        // All writers are bound, so their appends complete in order regardless of the cache size.
        for (int i = 0; i < writers; i++) {
            UUID writer = new UUID(1, i);
            assertThat(rig.get(append(writer, 1, writers + i))).isInstanceOf(SegmentReply.Appended.class);
        }
        UUID fresh = new UUID(2, 2);
        assertThat(rig.get(new SegmentCommand.SetupAppend("s/t/0", fresh, 1)))
                .isEqualTo(new SegmentReply.AppendReady(SegmentCommand.NO_VALUE));
        rig.crash();
        for (int i = 0; i < writers; i += 97) {
            assertThat(rig.attribute("s/t/0", new UUID(1, i))).isEqualTo(writers + i);
        }
        assertThat(rig.get(new SegmentCommand.UpdateAttribute(
                        "s/t/0", new UUID(1, 5), SegmentCommand.NO_VALUE, writers + 5)))
                .isEqualTo(new SegmentReply.AttributeUpdated(true));
        assertThat(rig.attribute("s/t/0", new UUID(1, 5))).isEqualTo(SegmentCommand.NO_VALUE);
        rig.handOver();
        assertThat(rig.attribute("s/t/0", new UUID(1, 5))).isEqualTo(SegmentCommand.NO_VALUE);
        rig.get(new SegmentCommand.Delete("s/t/0"));
        rig.create("s/t/0");
        assertThat(rig.attribute("s/t/0", new UUID(1, 6))).isEqualTo(SegmentCommand.NO_VALUE);
    }

    private static SegmentCommand.Append append(UUID writer, long connection, long number) {
        return new SegmentCommand.Append(
                "s/t/0",
                writer,
                connection,
                number,
                1,
                SegmentCommand.UNCONDITIONAL,
                Unpooled.wrappedBuffer(new byte[] {1}));
    }

    @Test
    void defersWorkflowCommandAtomically() {
        rig.open("s/t/0");
        List<String> sources = List.of("s/t/1", "s/t/2", "s/t/3", "s/t/4", "s/t/5", "none");
        for (String source : sources.subList(0, 5)) {
            rig.open(source);
            rig.append(source, 1, "abc");
        }
        rig.handOver();
        var stamp = new CallStamp(1, 1, 5, new CallStamp.Progress(5, List.of()));
        assertThat(rig.get(new SegmentCommand.WorkflowCall(stamp, new SegmentCommand.MergeBatch("s/t/0", sources))))
                .isEqualTo(new SegmentReply.Merged(List.of(3L, 6L, 9L, 12L, 15L, 15L)));
        rig.handOver();
        assertThat(rig.read("s/t/0", 0).text()).isEqualTo("abcabcabcabcabc");
    }

    /** The source was never written to a row, so no row records its removal. */
    @Test
    void mergesDuplicateSourceOnce() {
        rig.open("s/t/0");
        rig.open("s/t/1");
        rig.append("s/t/1", 1, "abc");
        assertThat(rig.get(new SegmentCommand.MergeBatch("s/t/0", List.of("s/t/1", "s/t/1"))))
                .isEqualTo(new SegmentReply.Merged(List.of(3L, 3L)));
        assertThat(rig.create("s/t/1")).isEqualTo(SegmentReply.Ok.INSTANCE);
    }

    @Test
    void loadsLargePieceListIncrementally() {
        int pieces = 10_000;
        rig.open("s/t/0");
        appendDigits("s/t/0", pieces);
        rig.execute(new SegmentCommand.Disconnected(SegmentsTestRig.CONNECTION));
        rig.handOver();
        int loads = rig.log.loads;
        assertThat(rig.read("s/t/0", 2_345, 1).text()).isEqualTo("5");
        assertThat(rig.log.loads - loads)
                .as("loads for the name, the row and two page batches")
                .isBetween(4, 6);
        rig.setUp("s/t/0");
        rig.append("s/t/0", pieces, "!");
        rig.crash();
        assertThat(rig.read("s/t/0", pieces).text()).isEqualTo("!");
        rig.get(new SegmentCommand.Truncate("s/t/0", 8_001));
        rig.handOver();
        assertThat(rig.read("s/t/0", 8_002, 1).text()).isEqualTo("2");
        rig.get(new SegmentCommand.Delete("s/t/0"));
        rig.create("s/t/0");
        assertThat(rig.info("s/t/0").length()).isZero();
    }

    @Test
    void batchesPageLoadsAcrossSegments() {
        int segments = 50;
        int pieces = PieceRows.MAX_INLINE + ExtentList.PIECES_PER_PAGE;
        for (int i = 0; i < segments; i++) {
            rig.open(name(i));
            appendDigits(name(i), pieces);
        }
        rig.execute(new SegmentCommand.Disconnected(SegmentsTestRig.CONNECTION));
        rig.handOver();
        for (int i = 0; i < segments; i++) {
            rig.setUp(name(i));
            rig.append(name(i), pieces, "!");
        }
        int loads = rig.log.loads;
        rig.crash();
        assertThat(rig.log.loads - loads).isLessThan(10);
        for (int i = 0; i < segments; i++) {
            assertThat(rig.read(name(i), pieces).text()).isEqualTo("!");
        }
    }

    @Test
    void mergesSegmentsWithManyPieces() {
        int pieces = 2_000;
        for (String name : List.of("s/t/0", "s/t/1")) {
            rig.open(name);
            appendDigits(name, pieces);
        }
        rig.execute(new SegmentCommand.Disconnected(SegmentsTestRig.CONNECTION));
        rig.handOver();
        assertThat(rig.get(new SegmentCommand.Merge("s/t/1", "s/t/0", List.of())))
                .isEqualTo(new SegmentReply.Merged(List.of(2L * pieces)));
        rig.crash();
        assertThat(rig.read("s/t/1", pieces + 5, 1).text()).isEqualTo("5");
        rig.handOver();
        assertThat(rig.read("s/t/1", pieces + 5, 1).text()).isEqualTo("5");
        assertThat(rig.get(new SegmentCommand.GetInfo("s/t/0"))).isEqualTo(new SegmentReply.NoSuchSegment("s/t/0"));
    }

    /** Appends digits, one per append. */
    private void appendDigits(String segment, int count) {
        for (int i = 0; i < count; i++) {
            rig.partition.submit(SegmentsTestRig.appendCommand(segment, i, Integer.toString(i % 10)), ReplyTo.none());
            if (i % 500 == 0) {
                rig.run();
            }
        }
        rig.run();
    }
}
