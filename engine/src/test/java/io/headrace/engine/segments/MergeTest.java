/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static io.headrace.engine.segments.SegmentsTestRig.CONNECTION;
import static io.headrace.engine.segments.SegmentsTestRig.WRITER;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.segments.SegmentCommand.AttributeCondition;
import io.headrace.engine.segments.SegmentsTestRig.ReplyCaptor;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

class MergeTest {
    private static final UUID A = new UUID(1, 1);
    private static final UUID B = new UUID(1, 2);
    private static final long NONE = SegmentCommand.NO_VALUE;
    private final SegmentsTestRig rig = new SegmentsTestRig();

    @BeforeEach
    void setUp() {
        rig.open("target");
        rig.append("target", 1, "abc");
        rig.open("source");
        rig.append("source", 1, "de");
        rig.append("source", 2, "fg");
    }

    @AfterEach
    void tearDown() {
        rig.close();
    }

    private SegmentReply merge(String target, String source, AttributeCondition... conditions) {
        return rig.get(new SegmentCommand.Merge(target, source, List.of(conditions)));
    }

    private static SegmentReply merged(Long... lengths) {
        return new SegmentReply.Merged(List.of(lengths));
    }

    @Test
    void movesDataAndDeletesSource() {
        assertThat(merge("target", "source")).isEqualTo(merged(7L));
        assertThat(rig.read("target", 0).text()).isEqualTo("abcdefg");
        assertThat(rig.get(new SegmentCommand.GetInfo("source"))).isEqualTo(new SegmentReply.NoSuchSegment("source"));
        assertThat(rig.attribute("target", WRITER)).isEqualTo(1);
        assertThat(rig.attribute("target", new UUID(Long.MIN_VALUE, 1))).isEqualTo(1);
        assertThat(merge("target", "source")).isEqualTo(new SegmentReply.NoSuchSegment("source"));
        assertThat(rig.append("target", 2, "h")).isEqualTo(new SegmentReply.Appended(WRITER, 2, 1, 8));
        assertThat(rig.machine.dataBytes()).isEqualTo(8);
        rig.crash();
        assertThat(rig.read("target", 2, 4).text()).isEqualTo("cdef");
        rig.handOver();
        assertThat(rig.read("target", 0).text()).isEqualTo("abcdefgh");
        rig.get(new SegmentCommand.Delete("target"));
        assertThat(rig.machine.oldestFrame()).isEqualTo(Long.MAX_VALUE);
    }

    @Test
    void rejectsInvalidMerges() {
        assertThat(merge("none", "source")).isEqualTo(new SegmentReply.NoSuchSegment("none"));
        assertThat(merge("target", "none")).isEqualTo(new SegmentReply.NoSuchSegment("none"));
        assertThat(merge("target", "target")).isInstanceOf(SegmentReply.BadArgument.class);
        rig.get(new SegmentCommand.Truncate("source", 1));
        assertThat(merge("target", "source")).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(batch("source")).isInstanceOf(SegmentReply.BadArgument.class);
        rig.get(new SegmentCommand.Seal("target"));
        assertThat(merge("target", "source")).isEqualTo(new SegmentReply.Sealed("target"));
        assertThat(batch()).isEqualTo(new SegmentReply.Sealed("target"));
        assertThat(rig.info("source").sealed()).isFalse();
        assertThat(rig.get(new SegmentCommand.MergeBatch("none", List.of("source"))))
                .isEqualTo(new SegmentReply.NoSuchSegment("none"));
    }

    /** If a client could truncate a transaction segment, the commit would never complete. */
    @Test
    void rejectsTruncatingTransactionSegment() {
        String transaction = SegmentName.transactionSegment("target", A);
        rig.open(transaction);
        rig.append(transaction, 1, "de");
        assertThat(rig.get(new SegmentCommand.Truncate(transaction, 1))).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(batch(transaction)).isEqualTo(merged(5L));
        assertThat(rig.read("target", 0).text()).isEqualTo("abcde");
    }

    @Test
    void leavesTargetUnchangedForEmptySource() {
        rig.create("empty");
        rig.get(new SegmentCommand.Seal("empty"));
        SegmentReply.Info before = rig.info("target");
        rig.now += 5;
        assertThat(merge("target", "empty")).isEqualTo(merged(3L));
        assertThat(rig.info("target")).isEqualTo(before);
        assertThat(rig.get(new SegmentCommand.GetInfo("empty"))).isEqualTo(new SegmentReply.NoSuchSegment("empty"));
    }

    private SegmentReply batch(String... sources) {
        return rig.get(new SegmentCommand.MergeBatch("target", List.of(sources)));
    }

    @Test
    void mergesBatchInOrderAndSkipsMissingSources() {
        rig.open("second");
        rig.append("second", 1, "hi");
        rig.create("empty");
        assertThat(batch()).isEqualTo(merged());
        assertThat(batch("none", "second", "empty", "source", "second")).isEqualTo(merged(3L, 5L, 5L, 9L, 9L));
        assertThat(rig.read("target", 0).text()).isEqualTo("abchidefg");
        assertThat(batch("second", "source")).isEqualTo(merged(9L, 9L));
        assertThat(batch("target")).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.machine.segmentCount()).isEqualTo(1);
    }

    @Test
    void wakesSourceAndTargetReaders() {
        ReplyCaptor atTail = rig.read("target", 3);
        ReplyCaptor beyond = rig.read("target", 5, 1);
        ReplyCaptor sourceRead = rig.read("source", 4);
        rig.log.paused = true;
        ReplyCaptor merge = rig.execute(new SegmentCommand.Merge("target", "source", List.of()));
        ReplyCaptor later = rig.read("target", 4);
        ReplyCaptor before = rig.read("target", 0);
        assertThat(before.text()).as("data committed before the merge").isEqualTo("abc");
        assertThat(List.of(atTail, beyond, sourceRead, merge, later)).allMatch(ReplyCaptor::isPending);
        rig.resume();
        assertThat(atTail.text()).isEqualTo("defg");
        assertThat(beyond.text()).isEqualTo("f");
        assertThat(later.text()).isEqualTo("efg");
        assertThat(sourceRead.reply).isEqualTo(new SegmentReply.NoSuchSegment("source"));
        assertThat(merge.reply).isEqualTo(merged(7L));
        assertThat(rig.read("target", 0).text()).isEqualTo("abcdefg");
    }

    @Test
    void hidesUncommittedMergeAndDiscardsItOnCrash() {
        rig.log.paused = true;
        rig.execute(new SegmentCommand.Merge("target", "source", List.of()));
        ReplyCaptor data = rig.read("target", 3);
        rig.execute(new SegmentCommand.Create("second", 0, 0, 0));
        rig.execute(new SegmentCommand.SetupAppend("second", WRITER, CONNECTION));
        rig.execute(SegmentsTestRig.appendCommand("second", 1, "hi"));
        ReplyCaptor second = rig.execute(new SegmentCommand.Merge("target", "second", List.of()));
        ReplyCaptor read = rig.read("target", 5);
        assertThat(List.of(data, second, read)).allMatch(ReplyCaptor::isPending);
        rig.crash();
        assertThat(data.lost).isNotNull();
        assertThat(rig.info("target").length()).isEqualTo(3);
        assertThat(rig.read("source", 0).text()).isEqualTo("defg");
    }

    @Test
    void servesWaitingReadFromLogWhenSourceIsEvicted() {
        rig.crash();
        ReplyCaptor waiting = rig.read("target", 3);
        assertThat(waiting.isPending()).isTrue();
        assertThat(merge("target", "source")).isEqualTo(merged(7L));
        assertThat(waiting.text()).isEqualTo("defg");
    }

    @Test
    void unbindsMergedTransientSegment() {
        rig.get(new SegmentCommand.CreateTransient("large", 7));
        rig.get(new SegmentCommand.SetupAppend("large", WRITER, CONNECTION));
        rig.append("large", 0, "xyz");
        assertThat(merge("target", "large")).isEqualTo(merged(6L));
        rig.create("large");
        rig.execute(new SegmentCommand.Disconnected(7));
        assertThat(rig.info("large").length()).isZero();
        assertThat(rig.read("target", 0).text()).isEqualTo("abcxyz");
    }

    private static AttributeCondition condition(UUID id, int type, long value, long expected) {
        return new AttributeCondition(id, type, value, expected);
    }

    @Test
    void appliesConditionsAtomically() {
        rig.get(new SegmentCommand.UpdateAttribute("target", A, 5, NONE));
        SegmentReply conditionFailed = new SegmentReply.AttributeUpdated(false);
        ReplyCaptor waiting = rig.read("source", 4);
        assertThat(merge("target", "source", condition(B, 1, 9, 0), condition(A, 0, 6, 0)))
                .isEqualTo(conditionFailed);
        assertThat(rig.info("source").sealed()).isTrue();
        assertThat(waiting.endOfSegment()).isTrue();
        assertThat(merge("target", "source", condition(A, 2, 5, 0))).isEqualTo(conditionFailed);
        assertThat(merge("target", "source", condition(A, 4, 6, 4))).isEqualTo(conditionFailed);
        assertThat(merge("target", "source", condition(B, 4, 6, 4))).isEqualTo(conditionFailed);
        assertThat(merge("target", "source", condition(B, 0, 6, 0), condition(B, 0, 7, 0)))
                .isEqualTo(conditionFailed);
        assertThat(merge("target", "source", condition(A, 9, 6, 4))).isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(merge("target", "source", condition(new UUID(Long.MIN_VALUE, 1), 1, 6, 4)))
                .isInstanceOf(SegmentReply.BadArgument.class);
        assertThat(rig.attribute("target", A)).isEqualTo(5);
        assertThat(rig.attribute("target", B)).isEqualTo(NONE);
        assertThat(merge(
                        "target",
                        "source",
                        condition(B, 4, 6, NONE),
                        condition(A, 3, 10, 0),
                        condition(B, 2, 7, 0),
                        condition(A, 4, 1, 15)))
                .isEqualTo(merged(7L));
        assertThat(rig.attribute("target", A)).isEqualTo(1);
        assertThat(rig.attribute("target", B)).isEqualTo(7);
    }
}
