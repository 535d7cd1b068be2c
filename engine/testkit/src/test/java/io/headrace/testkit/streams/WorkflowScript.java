/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.streams;

import io.headrace.codecs.name.SegmentName;
import io.headrace.engine.streams.api.Preparation;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.ScalingPolicy;
import io.headrace.engine.streams.api.SegmentRange;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply.CheckScaleStatus;
import io.headrace.engine.streams.api.StreamReply.TransactionState;
import io.headrace.engine.streams.api.TableConfiguration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Sets up a workflow's preconditions, starts the workflow and waits for it to complete. */
final class WorkflowScript {
    /** Two streams whose scopes belong to different partitions. */
    static final StreamName STREAM = new StreamName("scope0", "stream");

    static final StreamName OTHER = new StreamName("scope2", "other");

    private static final UUID GROUP = new UUID(4, 4);
    private static final Preparation CHECKPOINT = new Preparation("job", 1);

    private final SingleCrashSimulation simulation;

    /** The transaction that the workflow operates on, if any. */
    UUID transaction = new UUID(0, 0);

    /** A second transaction, committed together with the first. */
    private UUID other = new UUID(0, 0);

    WorkflowScript(SingleCrashSimulation simulation) {
        this.simulation = simulation;
    }

    void prepare(Workflow workflow) {
        simulation.request(new StreamCommand.CreateScope(STREAM.scope()));
        simulation.request(new StreamCommand.CreateScope(OTHER.scope()));
        switch (workflow) {
            case CREATE -> {}
            case UPDATE, RESPLIT, SCALE, OPEN_TRANSACTION -> create(2);
            case COMMIT, ABORT -> {
                create(2);
                transaction = simulation.transaction(STREAM);
            }
            case COMMIT_TOGETHER -> {
                create(2);
                transaction = prepareTransaction();
                other = prepareTransaction();
            }
            case ROLLING_COMMIT -> {
                create(2);
                transaction = simulation.transaction(STREAM);
                scale();
                simulation.write(STREAM);
            }
            case TRUNCATE -> {
                create(1);
                split(1);
                simulation.write(STREAM);
            }
            case SEAL -> {
                create(2);
                transaction = simulation.transaction(STREAM);
                simulation.request(new StreamCommand.CommitTransaction(STREAM, transaction, "w", 1));
                transaction = simulation.transaction(STREAM);
            }
            case DELETE -> {
                create(2);
                scale();
                simulation.write(STREAM);
                simulation.request(new StreamCommand.SealStream(STREAM));
            }
            case CREATE_AGAIN -> {
                create(2);
                simulation.request(new StreamCommand.SealStream(STREAM));
                simulation.request(new StreamCommand.DeleteStream(STREAM));
            }
            case CREATE_GROUP -> createBoth();
            case UPDATE_GROUP, DELETE_GROUP -> {
                createBoth();
                createGroup();
            }
            case DELETE_SCOPE -> {
                createBoth();
                createGroup();
                simulation.transaction(STREAM);
                simulation.request(
                        new StreamCommand.CreateTable(STREAM.scope(), "table", new TableConfiguration(2, 4, 0, 0)));
            }
        }
        simulation.awaitIdle();
    }

    void run(Workflow workflow) {
        switch (workflow) {
            case CREATE -> simulation.request(createCommand(STREAM, 3));
            case UPDATE -> update(new ScalingPolicy(ScalingPolicy.Type.BY_RATE_IN_EVENTS_PER_SEC, 100_000, 2, 2));
            case RESPLIT -> update(ScalingPolicy.fixed(3));
            case SCALE -> scale();
            case OPEN_TRANSACTION -> simulation.request(new StreamCommand.CreateTransaction(STREAM, 10_000));
            case COMMIT, ROLLING_COMMIT -> {
                simulation.request(new StreamCommand.CommitTransaction(STREAM, transaction, "w", 1));
                simulation.awaitState(STREAM, transaction, TransactionState.COMMITTED);
            }
            case COMMIT_TOGETHER -> {
                simulation.request(
                        new StreamCommand.CommitTransactions(STREAM, List.of(other, transaction), CHECKPOINT));
                simulation.awaitState(STREAM, transaction, TransactionState.COMMITTED);
                simulation.awaitState(STREAM, other, TransactionState.COMMITTED);
            }
            case ABORT -> {
                simulation.request(new StreamCommand.AbortTransaction(STREAM, transaction));
                simulation.awaitState(STREAM, transaction, TransactionState.ABORTED);
            }
            case TRUNCATE -> {
                StreamCut cut = StreamCut.of(Map.of(id(1, 1), 2 * SingleCrashSimulation.EVENT_BYTES, id(2, 1), 0L));
                simulation.request(new StreamCommand.TruncateStream(STREAM, cut));
            }
            case SEAL -> simulation.request(new StreamCommand.SealStream(STREAM));
            case DELETE -> simulation.request(new StreamCommand.DeleteStream(STREAM));
            case CREATE_AGAIN -> simulation.request(createCommand(STREAM, 2));
            case CREATE_GROUP -> createGroup();
            case UPDATE_GROUP ->
                simulation.request(new StreamCommand.UpdateReaderGroup(
                        STREAM.scope(), "group", ReaderGroupConfiguration.forStreams(GROUP, 2, OTHER)));
            case DELETE_GROUP ->
                simulation.request(new StreamCommand.DeleteReaderGroup(STREAM.scope(), "group", GROUP));
            case DELETE_SCOPE -> simulation.request(new StreamCommand.DeleteScopeRecursive(STREAM.scope()));
        }
        simulation.awaitIdle();
    }

    private static StreamCommand createCommand(StreamName name, int segments) {
        return new StreamCommand.CreateStream(name, StreamConfiguration.of(ScalingPolicy.fixed(segments)));
    }

    /** Creates the stream and writes one event per key. */
    private void create(int segments) {
        simulation.request(createCommand(STREAM, segments));
        simulation.write(STREAM);
    }

    private UUID prepareTransaction() {
        UUID id = simulation.transaction(STREAM);
        simulation.request(new StreamCommand.PrepareTransaction(STREAM, id, CHECKPOINT, "", 0));
        return id;
    }

    private void createBoth() {
        create(1);
        simulation.request(createCommand(OTHER, 1));
    }

    private void update(ScalingPolicy policy) {
        simulation.request(new StreamCommand.UpdateStream(STREAM, StreamConfiguration.of(policy)));
    }

    private void createGroup() {
        simulation.request(new StreamCommand.CreateReaderGroup(
                STREAM.scope(), "group", ReaderGroupConfiguration.forStreams(GROUP, 2, STREAM, OTHER)));
    }

    /** Splits the lower of two segments, then rescales a range that spans parts of both. */
    private void scale() {
        split(0.5);
        scale(Set.of(id(3, 1), id(1, 0)), new SegmentRange(-1, 0.25, 0.7), new SegmentRange(-1, 0.7, 1));
        awaitEpoch(2);
    }

    /** Splits segment 0, whose key range ends at {@code end}. */
    private void split(double end) {
        scale(Set.of(id(0, 0)), new SegmentRange(-1, 0, end / 2), new SegmentRange(-1, end / 2, end));
        awaitEpoch(1);
    }

    private void scale(Set<Long> sealed, SegmentRange... created) {
        simulation.request(new StreamCommand.Scale(STREAM, sealed, List.of(created)));
    }

    private void awaitEpoch(int epoch) {
        while (simulation.request(new StreamCommand.CheckScale(STREAM, epoch - 1)) != CheckScaleStatus.SUCCESS) {
            simulation.pause();
        }
    }

    private static long id(int number, int epoch) {
        return SegmentName.id(epoch, number);
    }
}
