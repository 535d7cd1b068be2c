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
 * Coordinates all long-term storage access for a {@code segments} partition. Its state is volatile: each new owner
 * derives the pending work from the durable state. Driven by ticks and by storage responses, which arrive as
 * {@link OwnCommand.StorageAnswered}.
 *
 * <p>The storage identity is verified first. Chunks are identified only by name, so the empty mount point of an
 * unmounted file system would otherwise look like a storage whose chunks were all deleted.
 */
public final class Tiering {
    private static final Logger LOG = LoggerFactory.getLogger(Tiering.class);
    private static final long SAY_MILLIS = 10_000;

    /** The marks of segments that may have pending tiering work. */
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

    /** Segment ID at which the current or next scan for untracked segments starts. */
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

    /** Returns the fetcher for data stored in chunks. */
    public ChunkReads reads() {
        return reads;
    }

    /** Executes one verification step. Fails if the storage identity has not been confirmed. */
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
            refuse("without long-term storage: restart with the previous storage address", turn);
        } else {
            enter(TierStatus.State.NONE, turn);
        }
    }

    /** Handles a scanned segment that may have data to flush or chunks to join. */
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

    /** Schedules a flush for a merge target that has unflushed data. */
    public void merged(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        if (access.isPossible()) {
            writer.merged(target, turn);
        }
    }

    /** Cancels tiering work for a deleted or merged segment. */
    public void ended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        recent.ended(segment);
        writer.ended(segment, turn);
        joins.ended(segment);
    }

    /** Processes the queued storage responses. */
    public void answered(Turn<SegmentCommand, SegmentReply> turn) {
        completions.run(turn);
    }

    /** Resumes the flushes that were waiting for a frame. */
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

    /** Returns whether a scan must stop because the pipeline limit has been reached. */
    public boolean isFull() {
        return pipelines.isFull();
    }

    /**
     * Finishes a scan. A {@code next} of 0 means that it reached the end. Otherwise the next scan resumes at
     * {@code next}, and the one after that starts from the beginning.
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

    /** Logs storage failures and recoveries, rate-limited in case the storage is flapping. */
    private void say(long now) {
        if (isFailing() != saidFailing && now - saidMillis >= SAY_MILLIS) {
            saidFailing = isFailing();
            saidMillis = now;
            if (saidFailing) {
                LOG.warn("Long-term storage is failing for {}; retrying: {}", tier.partition(), access.problem());
            } else {
                LOG.info("Long-term storage has recovered for {}", tier.partition());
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
                LOG.warn("Long-term storage is unreachable for {}: {}", tier.partition(), failure.getMessage());
            }
            backoff.failed(later.now());
        });
    }

    private void identified(String identity, Turn<SegmentCommand, SegmentReply> turn) {
        asking = false;
        Chunks chunks = state.chunks();
        if (chunks.count() > 0 && !chunks.storage().equals(identity)) {
            refuse(
                    "with " + identity + ": mount the right directory, or restart with the previous storage address",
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

    /** @param how the end of the error message, describing the configured storage and the remedy */
    private void refuse(String how, Turn<SegmentCommand, SegmentReply> turn) {
        wrong = tier.partition() + " has data in long-term storage "
                + state.chunks().storage() + ", but the server was started " + how;
        LOG.error("{}", wrong);
        enter(TierStatus.State.WRONG_STORAGE, turn);
    }

    private void enter(TierStatus.State next, Turn<SegmentCommand, SegmentReply> turn) {
        phase = next;
        tier.status().accept(status(turn.now()));
    }
}
