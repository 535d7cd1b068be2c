/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.Chunks;
import io.headrace.engine.segments.OwnCommand;
import io.headrace.engine.segments.Segment;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.segments.SegmentRows;
import io.headrace.engine.segments.SegmentsState;
import io.headrace.engine.segments.TierRecord;
import io.netty.buffer.ByteBufAllocator;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Does all the work of a {@code segments} partition with long-term storage. Volatile: it starts anew with each owner, and
 * finds in the durable state what there is to do. Driven by ticks and by answers of the storage, which come as
 * {@link OwnCommand.StorageAnswered}.
 *
 * <p>Before anything else the storage must tell its identity. Chunks are known by their names only, and an empty directory
 * where a file system is not mounted looks like a storage from which all chunks were deleted.
 */
public final class Tiering {
    private static final Logger LOG = LoggerFactory.getLogger(Tiering.class);
    private static final long SAY_MILLIS = 10_000;

    /** Marks of segments that there may be something to do for. */
    public static final int MARKS = SegmentRows.IN_LOG | SegmentRows.IN_CHUNKS;

    private final SegmentsState state;
    private final Tier tier;
    private final Completions completions;
    private final ChunkAccess access;
    private final Pipelines pipelines;
    private final Recent recent;
    private final StorageWriter writer;
    private final ChunkDeletions deletions;
    private final ChunkJoins joins;
    private final ChunkReads reads;
    private final ChunkVerifier verifier;
    private final Backoff backoff = ChunkAccess.newBackoff();

    private TierStatus.State phase = TierStatus.State.STARTING;
    private boolean asking;
    private String wrong = "";
    private boolean saidFailing;

    /** Number of the segment at which the present review for overlooked segments began, or the next one will begin. */
    private long reviewFrom = 1;

    private long saidMillis;

    public Tiering(SegmentsState state, Tier tier, ByteBufAllocator allocator, ChunkReads.Execution execution) {
        this.state = state;
        this.tier = tier;
        this.completions = new Completions(tier.self());
        this.access = new ChunkAccess(tier, state.chunks(), completions);
        this.pipelines = new Pipelines(tier.options().limits(), state.hotCapacity());
        this.recent = new Recent(pipelines.most());
        this.writer = new StorageWriter(state, tier.options(), pipelines, access, allocator, recent, this::sealed);
        this.joins = new ChunkJoins(state, tier.options().limits(), access, writer);
        this.deletions = new ChunkDeletions(state.chunks(), access, writer);
        this.verifier = new ChunkVerifier(state, access, allocator);
        this.reads = new ChunkReads(state.chunks(), access, new BlockCache(tier.blocks(), allocator), execution);
    }

    private void sealed(Segment segment) {
        joins.consider(segment);
    }

    /** To be used for reads of what is in chunks. */
    public ChunkReads reads() {
        return reads;
    }

    /** Executes one step of a verification, unless the identity of the storage is unconfirmed. */
    public void verify(
            SegmentCommand.Verify command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (isOpen() || phase == TierStatus.State.NONE) {
            verifier.verify(command, replyTo, turn);
        } else {
            replyTo.lost(
                    "long-term storage is unavailable: " + status(turn.now()).problem());
        }
    }

    public void recovered(Turn<SegmentCommand, SegmentReply> turn) {
        access.begin(turn.epoch());
        if (access.isPossible()) {
            identify();
        } else if (state.chunks().count() > 0) {
            refuse("without long-term storage: start it with the address that was used before", turn);
        } else {
            enter(TierStatus.State.NONE, turn);
        }
    }

    /** A review has found a segment that may have data to move or chunks to join. */
    public void found(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        if (!access.isPossible()) {
            return;
        }
        if (segment.logBytes() > 0) {
            writer.found(segment, turn);
        }
        if (segment.extents() != null
                && segment.extents().count() > 0
                && segment.extents().isInChunk(0)) {
            joins.consider(segment);
        }
    }

    public void appended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        if (access.isPossible()) {
            writer.appended(segment, turn);
        }
    }

    /** A segment has data in the log, and another one has been merged into it. */
    public void merged(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        if (access.isPossible()) {
            writer.merged(target, turn);
        }
    }

    /** A segment is deleted or merged into another one. */
    public void ended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        recent.ended(segment);
        writer.ended(segment, turn);
        joins.ended(segment);
    }

    /** Goes on with what the storage has answered. */
    public void answered(Turn<SegmentCommand, SegmentReply> turn) {
        completions.run(turn);
    }

    /** Goes on with a frame that has been loaded. */
    public void loaded(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        writer.loaded(frame, turn);
    }

    public void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (phase == TierStatus.State.STARTING && !asking && !backoff.isResting(turn.now())) {
            identify();
        }
        if (isOpen()) {
            writer.tick(turn);
            deletions.tick(turn);
            joins.tick(turn);
            reads.tick(turn);
            recent.tick(turn);
            if (pipelines.beginReview()) {
                review(turn);
            }
            TierStatus.State now =
                    writer.isFailing() || reads.isFailing() ? TierStatus.State.FAILING : TierStatus.State.RUNNING;
            phase = now;
            say(turn.now());
        }
        tier.status().accept(status(turn.now()));
    }

    private void review(Turn<SegmentCommand, SegmentReply> turn) {
        turn.executeLater(
                new OwnCommand.Review(reviewFrom, MARKS, state.changed().last()),
                ReplyTo.ifLost(reason -> pipelines.endReview(false)));
    }

    /** Whether a review has to stop, because no more segments can get a pipeline now. */
    public boolean isFull() {
        return pipelines.isFull();
    }

    /**
     * A review has ended, with {@code next} 0, or has stopped at {@code next}. In that case the next review goes on from
     * there, and the one after it from the beginning.
     */
    public void reviewed(long next) {
        pipelines.endReview(next == 0 && reviewFrom == 1);
        reviewFrom = Math.max(1, next);
    }

    public void lost(String reason) {
        completions.lost();
        writer.lost();
        reads.lost(reason);
        verifier.lost(reason);
    }

    /** Logs when the storage begins to fail or works again, but not each change of a storage that fails now and then. */
    private void say(long now) {
        if (isFailing() != saidFailing && now - saidMillis >= SAY_MILLIS) {
            saidFailing = isFailing();
            saidMillis = now;
            if (saidFailing) {
                LOG.warn("{}: long-term storage fails and will be retried: {}", tier.partition(), access.problem());
            } else {
                LOG.info("{}: long-term storage works again", tier.partition());
            }
        }
    }

    private boolean isOpen() {
        return phase == TierStatus.State.RUNNING || phase == TierStatus.State.FAILING;
    }

    private boolean isFailing() {
        return phase == TierStatus.State.FAILING;
    }

    private TierStatus status(long now) {
        String problem =
                switch (phase) {
                    case WRONG_STORAGE -> wrong;
                    case RUNNING, NONE -> "";
                    case STARTING, FAILING -> access.problem();
                };
        return new TierStatus(
                phase,
                state.logBytes(),
                state.countedLogBytes(),
                now - writer.oldest(now),
                (int) Math.min(state.chunks().count(), Integer.MAX_VALUE),
                reads.hits(),
                reads.misses(),
                problem,
                state.damage().all());
    }

    private void identify() {
        asking = true;
        access.identity(this::identified, (failure, later) -> {
            asking = false;
            if (!backoff.isFailing()) {
                LOG.warn("{}: long-term storage cannot be reached: {}", tier.partition(), failure.getMessage());
            }
            backoff.failed(later.now());
        });
    }

    private void identified(String identity, Turn<SegmentCommand, SegmentReply> turn) {
        asking = false;
        Chunks chunks = state.chunks();
        if (chunks.count() > 0 && !chunks.storage().equals(identity)) {
            refuse(
                    "with " + identity + ": mount the right directory, or start with the address that was used before",
                    turn);
            return;
        }
        if (!chunks.storage().equals(identity)) {
            new TierRecord.Storage(turn.random().nextLong(), identity).logTo(turn);
        }
        if (!chunks.hasChecksums(chunks.next())) {
            new TierRecord.ChecksumsEnabled(chunks.next()).logTo(turn);
        }
        enter(TierStatus.State.RUNNING, turn);
    }

    /** @param how the server was started, and what to do about it */
    private void refuse(String how, Turn<SegmentCommand, SegmentReply> turn) {
        wrong = tier.partition() + " has data in the long-term storage "
                + state.chunks().storage() + ", but the server was started " + how;
        LOG.error("{}", wrong);
        enter(TierStatus.State.WRONG_STORAGE, turn);
    }

    private void enter(TierStatus.State next, Turn<SegmentCommand, SegmentReply> turn) {
        phase = next;
        tier.status().accept(status(turn.now()));
    }
}
