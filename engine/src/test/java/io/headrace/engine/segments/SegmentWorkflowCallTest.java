/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.calls.CallStamp.Progress;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests workflow commands that are delayed, duplicated or sent by a previous owner. */
class SegmentWorkflowCallTest {
    private static final String SEGMENT = "s/t/0.#epoch.0";
    private static final String TRANSACTION = SEGMENT + "#transaction.00000000000000000000000000000001";
    private static final SegmentCommand CREATE = new SegmentCommand.Create(TRANSACTION, 0, 0, 0);
    private static final SegmentCommand DELETE = new SegmentCommand.Delete(TRANSACTION);
    private static final SegmentReply OK = SegmentReply.Ok.INSTANCE;
    private static final SegmentReply OUTDATED = new SegmentReply.Outdated();

    /** Creates an owner's latest call. All earlier calls except those in {@code open} are complete. */
    private static SegmentCommand call(long owner, long number, SegmentCommand command, Long... open) {
        List<Long> all = new ArrayList<>(List.of(open));
        all.add(number);
        return new SegmentCommand.WorkflowCall(new CallStamp(3, owner, number, new Progress(number + 1, all)), command);
    }

    @Test
    void rejectsStaleCreateAfterDelete() {
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(OK);
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(new SegmentReply.AlreadyExists());
            assertThat(rig.get(call(1, 2, DELETE))).isEqualTo(OK);
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(OUTDATED);
            rig.crash();
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(OUTDATED);
            rig.handOver();
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(OUTDATED);
            assertThat(rig.get(call(1, 2, DELETE))).isEqualTo(new SegmentReply.NoSuchSegment(TRANSACTION));
        }
    }

    /** A mirror uses its source's segment numbers, and the released stream continues from them. */
    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void rejectsStaleDeleteAfterNameIsReused(boolean isMirrored) {
        SegmentCommand.Create create = new SegmentCommand.Create(SEGMENT, 0, 0, 0);
        SegmentCommand delete = call(1, 1, new SegmentCommand.Delete(SEGMENT));
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            rig.create(SEGMENT);
            assertThat(rig.get(delete)).isEqualTo(OK);
            assertThat(rig.get(call(
                            1, 2, isMirrored ? new SegmentCommand.CreateMirrored(create, new UUID(1, 1)) : create)))
                    .isEqualTo(OK);

            assertThat(rig.get(delete)).isEqualTo(OUTDATED);
            rig.crash();
            assertThat(rig.get(delete)).isEqualTo(OUTDATED);
        }
    }

    @Test
    void rejectsCreateFromPreviousOwner() {
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            assertThat(rig.get(call(2, 1, DELETE))).isEqualTo(new SegmentReply.NoSuchSegment(TRANSACTION));
            rig.crash();
            assertThat(rig.get(call(1, 9, CREATE))).isEqualTo(OUTDATED);
        }
    }

    @Test
    void rejectsStaleCreateAfterMerge() {
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            rig.create(SEGMENT);
            rig.get(call(1, 1, CREATE));
            SegmentReply merged = rig.get(call(1, 2, new SegmentCommand.MergeBatch(SEGMENT, List.of(TRANSACTION))));
            assertThat(merged).isEqualTo(new SegmentReply.Merged(List.of(0L)));
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(OUTDATED);
        }
    }

    @Test
    void rejectsStalePolicyUpdate() {
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            rig.create(SEGMENT);
            SegmentCommand first = call(1, 1, new SegmentCommand.UpdatePolicy(SEGMENT, 1, 10));
            assertThat(rig.get(first)).isEqualTo(OK);
            assertThat(rig.get(call(1, 2, new SegmentCommand.UpdatePolicy(SEGMENT, 2, 20))))
                    .isEqualTo(OK);
            assertThat(rig.get(first)).isEqualTo(OUTDATED);
        }
    }

    /** Newer calls invalidate completed calls, but not those that are still pending. */
    @Test
    void acceptsPendingCallsOutOfOrder() {
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            rig.get(call(1, 1, CREATE));
            assertThat(rig.get(call(1, 3, DELETE, 2L))).isEqualTo(OK);
            assertThat(rig.get(call(1, 1, CREATE))).isEqualTo(OUTDATED);
            assertThat(rig.get(call(1, 2, new SegmentCommand.Create(SEGMENT, 0, 0, 0))))
                    .isEqualTo(OK);
        }
    }

    /** A workflow must not receive replies from a previous owner, whose state may be stale. */
    @Test
    void confirmsOwnershipBeforeReplying() {
        try (SegmentsTestRig rig = new SegmentsTestRig()) {
            rig.create(SEGMENT);
            rig.log.paused = true;
            SegmentsTestRig.ReplyCaptor client = rig.execute(new SegmentCommand.GetInfo(SEGMENT));
            SegmentsTestRig.ReplyCaptor workflow = rig.execute(call(1, 1, new SegmentCommand.GetInfo(SEGMENT)));
            assertThat(client.isPending()).isFalse();
            assertThat(workflow.isPending()).isTrue();
            rig.resume();
            assertThat(workflow.reply).isEqualTo(client.reply);
        }
    }
}
