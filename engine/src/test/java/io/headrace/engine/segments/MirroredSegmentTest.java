/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.codecs.wire.MirrorTableClaim;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.segments.SegmentCommand.AttributeCondition;
import io.headrace.engine.tables.TableCommand;
import io.headrace.engine.tables.TableEntry;
import io.headrace.engine.tables.TableReply;
import io.netty.buffer.Unpooled;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that a mirrored segment accepts writes only from its mirror until it is released. */
class MirroredSegmentTest {
    private static final UUID MIRROR = new UUID(7, 8);
    private static final UUID OTHER = new UUID(9, 9);
    private static final String SEGMENT = "s/t/0.#epoch.0";
    private static final String TABLE = "s/table/0";
    private static final String SOURCE = "s/t/0.#epoch.0#transient.1";
    private static final SegmentReply REJECTED = new SegmentReply.Mirrored(SEGMENT);

    private final SegmentsTestRig rig = new SegmentsTestRig();

    @BeforeEach
    void create() {
        SegmentCommand.Create create = new SegmentCommand.Create(SEGMENT, 0, 0, 0);
        assertThat(rig.get(new SegmentCommand.CreateMirrored(create, MIRROR))).isEqualTo(SegmentReply.Ok.INSTANCE);
    }

    @AfterEach
    void close() {
        rig.close();
    }

    private SegmentReply setUp(UUID writer) {
        return rig.get(new SegmentCommand.SetupAppend(SEGMENT, writer, 1));
    }

    private SegmentReply append(long offset, String text) {
        return rig.get(new SegmentCommand.Append(
                SEGMENT,
                MIRROR,
                1,
                offset + text.length(),
                1,
                offset,
                Unpooled.copiedBuffer(text, StandardCharsets.US_ASCII)));
    }

    private SegmentReply merge(UUID attribute, long from, long to) {
        return rig.get(
                new SegmentCommand.Merge(SEGMENT, SOURCE, List.of(new AttributeCondition(attribute, 4, to, from))));
    }

    @Test
    void rejectsOtherWritersUntilReleased() {
        assertThat(setUp(OTHER)).isEqualTo(REJECTED);
        assertThat(setUp(MIRROR)).isInstanceOf(SegmentReply.AppendReady.class);
        assertThat(append(0, "abc")).isInstanceOf(SegmentReply.Appended.class);
        assertThat(rig.get(new SegmentCommand.AppendAt(SEGMENT, OTHER, 3, Unpooled.copiedBuffer(new byte[1]))))
                .isEqualTo(REJECTED);
        rig.crash();
        assertThat(setUp(OTHER)).isEqualTo(REJECTED);
        rig.handOver();
        assertThat(setUp(OTHER)).isEqualTo(REJECTED);
        rig.get(new SegmentCommand.Release(SEGMENT, OTHER));
        assertThat(setUp(OTHER)).as("released by another mirror").isEqualTo(REJECTED);
        rig.get(new SegmentCommand.Release(SEGMENT, MIRROR));
        assertThat(setUp(OTHER)).isEqualTo(new SegmentReply.AppendReady(SegmentCommand.NO_VALUE));
        rig.handOver();
        assertThat(setUp(OTHER)).isEqualTo(new SegmentReply.AppendReady(SegmentCommand.NO_VALUE));
        assertThat(rig.read(SEGMENT, 0).text()).isEqualTo("abc");
    }

    /** This lets writers discover the seal, move to the successor segments and wait there. */
    @Test
    void acceptsAnyWriterSetupWhenSealed() {
        assertThat(executeAsWorkflow(new SegmentCommand.Seal(SEGMENT))).isEqualTo(SegmentReply.Ok.INSTANCE);
        assertThat(setUp(OTHER)).isInstanceOf(SegmentReply.AppendReady.class);
    }

    private SegmentReply executeAsWorkflow(SegmentCommand command) {
        return rig.get(new SegmentCommand.WorkflowCall(
                new CallStamp(0, 1, 1, new CallStamp.Progress(2, List.of(1L))), command));
    }

    /** Byte stream clients can send these commands directly. */
    @Test
    void rejectsClientSealAndTruncateUntilReleased() {
        assertThat(rig.get(new SegmentCommand.Seal(SEGMENT))).isEqualTo(REJECTED);
        assertThat(rig.get(new SegmentCommand.Truncate(SEGMENT, 0))).isEqualTo(REJECTED);
        rig.get(new SegmentCommand.Release(SEGMENT, MIRROR));
        assertThat(rig.get(new SegmentCommand.Truncate(SEGMENT, 0))).isEqualTo(SegmentReply.Ok.INSTANCE);
        assertThat(rig.get(new SegmentCommand.Seal(SEGMENT))).isEqualTo(SegmentReply.Ok.INSTANCE);
    }

    @Test
    void mergesOnlyWithMirrorAttributeCondition() {
        rig.create(SOURCE);
        rig.get(new SegmentCommand.SetupAppend(SOURCE, OTHER, 1));
        rig.get(new SegmentCommand.Append(
                SOURCE, OTHER, 1, 1, 1, SegmentCommand.UNCONDITIONAL, Unpooled.copiedBuffer(new byte[5])));
        assertThat(merge(OTHER, SegmentCommand.NO_VALUE, 5)).isEqualTo(REJECTED);
        assertThat(rig.get(new SegmentCommand.Merge(SEGMENT, SOURCE, List.of())))
                .isEqualTo(REJECTED);
        assertThat(merge(MIRROR, SegmentCommand.NO_VALUE, 5)).isEqualTo(new SegmentReply.Merged(List.of(5L)));
        assertThat(setUp(MIRROR)).isEqualTo(new SegmentReply.AppendReady(5));
        assertThat(append(5, "x")).isInstanceOf(SegmentReply.Appended.class);
    }

    @Test
    void skipsDataTruncatedAtSource() {
        setUp(MIRROR);
        append(0, "abc");
        SegmentsTestRig.ReplyCaptor waiting = rig.read(SEGMENT, 3);
        assertThat(waiting.isPending()).isTrue();
        skip(2);
        assertThat(rig.info(SEGMENT).startOffset()).isEqualTo(2);
        assertThat(rig.info(SEGMENT).length()).isEqualTo(3);
        skip(100);
        assertThat(waiting.reply).isEqualTo(new SegmentReply.Truncated(100));
        assertThat(rig.info(SEGMENT).startOffset()).isEqualTo(100);
        assertThat(rig.info(SEGMENT).length()).isEqualTo(100);
        skip(50);
        rig.handOver();
        assertThat(rig.info(SEGMENT).startOffset()).isEqualTo(100);
        setUp(MIRROR);
        assertThat(append(100, "de")).isInstanceOf(SegmentReply.Appended.class);
        rig.handOver();
        assertThat(rig.read(SEGMENT, 100).text()).isEqualTo("de");
        assertThat(rig.machine.dataBytes()).isEqualTo(2);
        rig.get(new SegmentCommand.Release(SEGMENT, MIRROR));
        skip(500);
        assertThat(rig.info(SEGMENT).length()).as("after the release").isEqualTo(102);
    }

    private void skip(long offset) {
        assertThat(rig.get(new SegmentCommand.Skip(SEGMENT, MIRROR, offset))).isEqualTo(SegmentReply.Ok.INSTANCE);
    }

    @Test
    void acceptsAttributesOnlyFromMirrorEvenWhenSealed() {
        SegmentCommand update = new SegmentCommand.UpdateAttribute(SEGMENT, OTHER, 5, SegmentCommand.NO_VALUE);
        assertThat(rig.get(update)).isEqualTo(REJECTED);
        assertThat(rig.get(new SegmentCommand.MirrorCall(OTHER, update))).isInstanceOf(SegmentReply.BadArgument.class);

        assertThat(rig.get(new SegmentCommand.MirrorCall(MIRROR, new SegmentCommand.Seal(SEGMENT))))
                .isEqualTo(SegmentReply.Ok.INSTANCE);

        assertThat(rig.get(new SegmentCommand.MirrorCall(MIRROR, update)))
                .isEqualTo(new SegmentReply.AttributeUpdated(true));
    }

    /** Returns whether an update of {@link #TABLE} was stored. */
    private boolean put(long expectedLength) {
        TableEntry entry = new TableEntry(Unpooled.copyInt(1), Long.MIN_VALUE, Unpooled.copyInt(2));
        return rig.get(new SegmentCommand.TableOperation(TABLE, new TableCommand.Put(List.of(entry), expectedLength)))
                        instanceof SegmentReply.TableResult result
                && result.reply() instanceof TableReply.Stored;
    }

    private boolean claim(UUID mirror) {
        return rig.get(new SegmentCommand.ClaimTable(TABLE, mirror)) instanceof SegmentReply.Ok;
    }

    @Test
    void passesTableFromMirrorToClientsOnRelease() {
        rig.get(new SegmentCommand.CreateTable(TABLE, 0, 0));
        assertThat(claim(MIRROR)).isTrue();
        rig.crash();
        rig.handOver();

        assertThat(claim(OTHER)).isFalse();
        assertThat(put(TableCommand.ANY_LENGTH)).isFalse();
        assertThat(put(MirrorTableClaim.fencingToken(OTHER))).isFalse();
        assertThat(put(MirrorTableClaim.fencingToken(MIRROR))).isTrue();
        assertThat(rig.get(new SegmentCommand.DeleteTable(TABLE, false))).isEqualTo(new SegmentReply.Mirrored(TABLE));

        rig.get(new SegmentCommand.Release(TABLE, MIRROR));

        assertThat(put(TableCommand.ANY_LENGTH)).isTrue();
        assertThat(put(MirrorTableClaim.fencingToken(MIRROR))).isFalse();
        assertThat(claim(MIRROR)).isFalse();
    }

    @Test
    void rejectsClaimOfTableWithEntries() {
        rig.get(new SegmentCommand.CreateTable(TABLE, 0, 0));
        assertThat(put(TableCommand.ANY_LENGTH)).isTrue();

        assertThat(claim(MIRROR)).isFalse();
    }

    @Test
    void omitsNamesOfKeyValueTablesForPreviousVersion() {
        List<String> expected = new ArrayList<>();
        for (int i = 1_000; i < 1_400; i++) {
            expected.add("s/" + i + "/0");
            rig.get(new SegmentCommand.Create("s/" + i + "/1.#epoch.0", 0, 0, 0));
            for (String name : List.of("s/" + i + "/0", "s/" + i + "_kvtable/0.#epoch.0", "s2/" + i + "/0")) {
                rig.get(new SegmentCommand.CreateTable(name, 0, 0));
            }
        }
        assertThat(listTables()).isEqualTo(expected);

        rig.handOver();
        rig.get(new SegmentCommand.DeleteTable(expected.remove(7), false));

        assertThat(listTables()).isEqualTo(expected);
    }

    @Test
    void listsTableSegmentsWithAnyName() {
        for (String name : List.of("s/g_kvtable/0.#epoch.0", "s/index/0", "s2/index/0")) {
            rig.get(new SegmentCommand.CreateTable(name, 0, 0));
        }

        SegmentReply.TableSegments step =
                (SegmentReply.TableSegments) rig.get(new SegmentCommand.ListTableSegments("", "s", ""));

        assertThat(step.names()).containsExactly("s/g_kvtable/0.#epoch.0", "s/index/0");
    }

    @Test
    void delayedDeletionOfListedSegmentKeepsItsSuccessor() {
        rig.get(new SegmentCommand.CreateTable(TABLE, 0, 0));
        claim(MIRROR);
        SegmentReply.TableSegments step =
                (SegmentReply.TableSegments) rig.get(new SegmentCommand.ListTableSegments("", "s", ""));
        SegmentCommand delete = new SegmentCommand.DeleteListed(TABLE, step.nextId());
        rig.get(delete);
        rig.handOver();
        assertThat(rig.get(new SegmentCommand.CreateTable(TABLE, 0, 0))).isEqualTo(SegmentReply.Ok.INSTANCE);

        rig.get(delete);

        assertThat(rig.get(new SegmentCommand.GetInfo(TABLE))).isInstanceOf(SegmentReply.Info.class);
    }

    private List<String> listTables() {
        List<String> names = new ArrayList<>();
        String next = "";
        do {
            SegmentReply.TableNames step = (SegmentReply.TableNames) rig.get(new SegmentCommand.ListTables("s", next));
            names.addAll(step.names());
            next = step.next();
        } while (!next.isEmpty());
        return names;
    }
}
