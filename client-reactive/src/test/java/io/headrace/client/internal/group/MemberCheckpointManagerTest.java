/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.client.Position.SegmentPosition;
import io.headrace.client.ReaderGroupConfiguration;
import io.headrace.client.StreamName;
import io.headrace.client.internal.group.GroupRecord.AcquireSegment;
import io.headrace.client.internal.group.GroupRecord.AddReader;
import io.headrace.client.internal.group.GroupRecord.CreateCheckpoint;
import io.headrace.client.internal.group.GroupRecord.FutureSegment;
import io.headrace.client.internal.group.GroupRecord.Start;
import io.headrace.client.internal.revision.StateReplica;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.Function;
import org.junit.jupiter.api.Test;

/** Tests a member with two segments. A second member has none, so one segment is due for release. */
final class MemberCheckpointManagerTest {
    private static final String A = "sc/st/0.#epoch.0";
    private static final String B = "sc/st/1.#epoch.0";

    private final FakeState state = new FakeState();
    private final FakeReader reader = new FakeReader();
    private final MemberCheckpointManager checkpoints = new MemberCheckpointManager(
            "r",
            reader,
            (config, cut) -> Future.failedFuture("unexpected cut publication"),
            state,
            new MemberAssignmentManager("r", reader, state));

    /** An in-memory group state whose write completion is controlled by the test. */
    private static final class FakeState implements StateReplica<GroupState, GroupRecord> {
        private GroupState value = GroupState.of(new Start(
                new GroupConfig(ReaderGroupConfiguration.of(StreamName.of("sc/st")), new UUID(1, 2), 0),
                Map.of(A, position(0), B, position(0)),
                Map.of()));
        private Future<Void> writeGate = Future.succeededFuture();

        FakeState() {
            apply(List.of(
                    new AddReader("r"), new AcquireSegment("r", A), new AcquireSegment("r", B), new AddReader("s")));
        }

        private void apply(List<? extends GroupRecord> changes) {
            changes.forEach(change -> value = value.apply(change));
        }

        @Override
        public GroupState current() {
            return value;
        }

        @Override
        public Future<GroupState> update(Function<? super GroupState, ? extends List<? extends GroupRecord>> changes) {
            return writeGate.map(written -> {
                apply(changes.apply(value));
                return value;
            });
        }

        @Override
        public Future<Void> append(List<? extends GroupRecord> changes) {
            return update(before -> changes).mapEmpty();
        }
    }

    /** A reader whose subscriber has processed all emitted events. */
    private static final class FakeReader implements GroupMember.Reader {
        private final SortedMap<String, SegmentPosition> positions =
                new TreeMap<>(Map.of(A, position(10), B, position(20)));
        private final List<String> opened = new ArrayList<>();
        private final List<String> closed = new ArrayList<>();
        private final List<String> finishedCheckpoints = new ArrayList<>();

        @Override
        public void open(String segment, SegmentPosition position, long endOffset) {
            opened.add(segment);
            positions.put(segment, position);
        }

        @Override
        public long stop(String segment) {
            return Objects.requireNonNull(positions.get(segment)).offset();
        }

        @Override
        public void close(String segment) {
            closed.add(segment);
            assertThat(positions.remove(segment)).isNotNull();
        }

        @Override
        public SortedMap<String, SegmentPosition> positions() {
            return positions;
        }

        @Override
        public Map<String, Long> resumeOffsets() {
            return Map.of();
        }

        @Override
        public boolean hasRead() {
            return true;
        }

        @Override
        public boolean onCheckpoint(String checkpoint) {
            return true;
        }

        @Override
        public void onCheckpointFinished(String checkpoint) {
            finishedCheckpoints.add(checkpoint);
        }

        @Override
        public void stopAll() {
            throw new AssertionError("unexpected call to stopAll");
        }

        @Override
        public void onEndOfData() {
            throw new AssertionError("unexpected end of data");
        }

        @Override
        public void onFailed(Throwable cause) {
            throw new AssertionError(cause);
        }
    }

    @Test
    void releasesSegmentAtCheckpoint() {
        String releasedSegment = nextToRelease();
        assertThat(reach("c").succeeded()).isTrue();
        assertThat(reader.closed).containsExactly(releasedSegment);
        assertThat(state.value.unassigned()).containsOnlyKeys(releasedSegment);
    }

    /** Only a segment's owner can mark it complete, and only after its successors are resolved. */
    @Test
    void doesNotReleaseFullyReadSegment() {
        String fullyRead = nextToRelease();
        reader.positions.put(fullyRead, position(SegmentPosition.FINISHED));
        checkpoints.markFullyRead(fullyRead);
        assertThat(reach("c").succeeded()).isTrue();
        assertThat(reader.closed).isEmpty();
        assertThat(state.value.segmentsOf("r")).containsOnlyKeys(A, B);

        checkpoints.onSuccessorsResolved(fullyRead, Map.of());
        assertThat(reach("d").succeeded()).isTrue();
        assertThat(reader.closed).containsExactly(fullyRead);
        assertThat(state.value.segmentsOf("r")).containsOnlyKeys(fullyRead.equals(A) ? B : A);
        assertThat(state.value.unassigned()).isEmpty();
    }

    /** A checkpoint created before a segment completes would not contain the segment's successors. */
    @Test
    void defersCompletionWhileAnotherCheckpointIsPending() {
        String next = "sc/st/2.#epoch.1";
        reader.positions.put(A, position(SegmentPosition.FINISHED));
        checkpoints.markFullyRead(A);
        checkpoints.onSuccessorsResolved(A, Map.of(next, new FutureSegment(Set.of(0L), Optional.empty())));
        state.apply(List.of(new CreateCheckpoint("c"), new CreateCheckpoint("d")));
        assertThat(checkpoints.process("c").succeeded()).isTrue();
        assertThat(checkpoints.process("d").succeeded()).isTrue();
        assertThat(state.value.checkpoints().offsets().get("d"))
                .containsExactlyInAnyOrderEntriesOf(Map.of(A, SegmentPosition.FINISHED, B, 20L));
        assertThat(reader.closed).containsExactly(A);
        assertThat(state.value.unassigned()).containsOnlyKeys(next);
    }

    /**
     * A segment released between two checkpoints would be missing from the second, unless another reader acquired it in
     * time.
     */
    @Test
    void defersReleaseWhileAnotherCheckpointIsPending() {
        String releasedSegment = nextToRelease();
        state.apply(List.of(new CreateCheckpoint("c"), new CreateCheckpoint("d")));
        assertThat(checkpoints.process("c").succeeded()).isTrue();
        assertThat(reader.opened).containsExactly(releasedSegment);
        assertThat(checkpoints.process("d").succeeded()).isTrue();
        assertThat(state.value.checkpoints().offsets().get("d"))
                .containsExactlyInAnyOrderEntriesOf(Map.of(A, 10L, B, 20L));
        assertThat(state.value.unassigned()).containsOnlyKeys(releasedSegment);
    }

    /** The reader emits no events between passing and writing a checkpoint; see {@link CheckpointBarrier}. */
    @Test
    void finishesCheckpointOnlyAfterWrite() {
        Promise<Void> written = Promise.promise();
        state.apply(List.of(new CreateCheckpoint("c")));
        state.writeGate = written.future();
        Future<Boolean> passed = checkpoints.process("c");
        assertThat(passed.isComplete()).isFalse();
        assertThat(reader.finishedCheckpoints).isEmpty();
        assertThat(reader.closed).isEmpty();
        written.complete();
        assertThat(passed.succeeded()).isTrue();
        assertThat(reader.finishedCheckpoints).containsExactly("c");
        assertThat(state.value.checkpoints().nextFor("r")).isEmpty();
    }

    /**
     * A reader that leaves during a release must report all its offsets, or other readers would resume from the
     * checkpoint.
     */
    @Test
    void retainsSegmentPositionUntilReleased() {
        String releasedSegment = nextToRelease();
        Promise<Void> passed = Promise.promise();
        Promise<Void> released = Promise.promise();
        state.writeGate = passed.future();
        Future<Boolean> reached = reach("c");
        state.writeGate = released.future();
        passed.complete();
        assertThat(reached.isComplete()).isFalse();
        assertThat(reader.positions).containsOnlyKeys(A, B);
        released.complete();
        assertThat(reached.succeeded()).isTrue();
        assertThat(reader.closed).containsExactly(releasedSegment);
    }

    private String nextToRelease() {
        return SegmentBalancer.toRelease(state.value, "r").orElseThrow();
    }

    private Future<Boolean> reach(String checkpoint) {
        state.apply(List.of(new CreateCheckpoint(checkpoint)));
        return checkpoints.process(checkpoint);
    }

    private static SegmentPosition position(long offset) {
        return new SegmentPosition(offset, Optional.empty());
    }
}
