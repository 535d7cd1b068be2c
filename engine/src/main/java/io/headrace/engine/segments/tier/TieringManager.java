/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments.tier;

import io.headrace.codecs.flow.Backoff;
import io.headrace.engine.partition.NodeBudget;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.segments.ChunkCatalog;
import io.headrace.engine.segments.InternalSegmentCommand;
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
 * {@link InternalSegmentCommand.StorageCompleted}.
 *
 * <p>The storage identity is verified first. Chunks are identified only by name, so the empty mount point of an
 * unmounted file system would otherwise look like a storage whose chunks were all deleted.
 */
public final class TieringManager {
    private static final Logger LOG = LoggerFactory.getLogger(TieringManager.class);
    private static final long MIN_LOG_INTERVAL_MILLIS = 10_000;

    /** The marks of segments that may have pending tiering work. */
    public static final int MARKS = SegmentRows.IN_LOG | SegmentRows.IN_CHUNKS;

    private final SegmentsState state;
    private final TierContext tier;
    private final StorageCompletionQueue completions;
    private final ChunkStorageAdapter access;
    private final FlushPipelineAllocator pipelines;
    private final RecentExtentCache recent;
    private final InlineCheckpointScheduler checkpoints;
    private final ChunkCopier copier;
    private final InlineSpiller spiller;
    private final StorageWriter writer;
    private final ChunkGarbageCollector garbageCollector;
    private final ChunkJoiner joiner;
    private final ChunkRewriter rewriter;
    private final ChunkFetcher fetcher;
    private final ChunkVerifier verifier;
    private final Backoff backoff = ChunkStorageAdapter.newBackoff();

    private TierStatus.State phase = TierStatus.State.STARTING;
    private boolean identityRequested;
    private String mismatchMessage = "";
    private boolean loggedFailing;

    /** Segment ID at which the current or next scan for untracked segments starts. */
    private long scanFrom = 1;

    private long lastLogMillis;

    public TieringManager(
            SegmentsState state, TierContext tier, ByteBufAllocator allocator, ChunkFetcher.CommandExecutor executor) {
        this.state = state;
        this.tier = tier;
        this.completions = new StorageCompletionQueue(tier.submitter());
        this.access = new ChunkStorageAdapter(tier, state.chunks(), completions);
        NodeBudget.Share openChunks =
                tier.budgets().openChunks().newShare(tier.options().limits().openChunks());
        this.pipelines = new FlushPipelineAllocator(tier.options().limits(), openChunks, state::cacheCapacity);
        this.recent = new RecentExtentCache(pipelines::capacity);
        this.checkpoints =
                new InlineCheckpointScheduler(state.inline(), tier.options().flushMillis());
        this.copier = new ChunkCopier(state, access);
        this.spiller = new InlineSpiller(state, tier, copier, checkpoints, this::onChunkSealed);
        InlineWriter inline = new InlineWriter(state, tier, checkpoints, spiller);
        this.writer = new StorageWriter(
                state, tier, openChunks, pipelines, access, allocator, recent, inline, this::onChunkSealed);
        this.joiner = new ChunkJoiner(state, tier.options().limits(), access, copier, writer);
        this.rewriter = new ChunkRewriter(state, access, writer, copier, checkpoints);
        this.garbageCollector = new ChunkGarbageCollector(state.chunks(), access, writer);
        this.verifier = new ChunkVerifier(state, access, allocator);
        this.fetcher = new ChunkFetcher(
                state.chunks(), access, new BlockCache(tier.budgets().blocks(), allocator), executor);
    }

    private void onChunkSealed(Segment segment) {
        joiner.addCandidate(segment);
    }

    /** Returns the fetcher for data stored in chunks. */
    public ChunkFetcher fetcher() {
        return fetcher;
    }

    /** Executes one verification step. Fails if the storage identity has not been confirmed. */
    public void verify(
            SegmentCommand.Verify command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (isOpen()) {
            verifier.verify(command, replyTo, turn);
        } else {
            replyTo.lost(
                    "long-term storage is unavailable: " + status(turn.now()).problem());
        }
    }

    /** Starts rewriting the chunks that contain truncated data. Fails if the storage identity has not been confirmed. */
    public void eraseTruncated(
            InternalSegmentCommand.EraseTruncated command,
            ReplyTo<? super SegmentReply> replyTo,
            Turn<SegmentCommand, SegmentReply> turn) {
        if (isOpen()) {
            rewriter.start(replyTo, turn);
        } else {
            replyTo.lost(
                    "long-term storage is unavailable: " + status(turn.now()).problem());
        }
    }

    public void onRecovered(Turn<SegmentCommand, SegmentReply> turn) {
        access.setEpoch(turn.epoch());
        requestIdentity();
    }

    /** Handles a scanned segment that may have data to flush or chunks to join. */
    public void onSegmentScanned(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        if (segment.logBytes() > 0) {
            writer.onSegmentScanned(segment, turn);
        }
        if (segment.extents() != null
                && segment.extents().count() > 0
                && segment.extents().isInChunk(0)) {
            joiner.addCandidate(segment);
        }
    }

    public void onAppended(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        writer.onAppended(segment, turn);
    }

    /** Schedules a flush or a spill for the data that a merge has added to its target. */
    public void onMerged(Segment target, Turn<SegmentCommand, SegmentReply> turn) {
        if (target.logBytes() > 0) {
            writer.onMerged(target, turn);
        }
        spiller.addCandidate(target);
    }

    /** Returns whether inline data has required a checkpoint since the last call. */
    public boolean pollCheckpointRequest() {
        return checkpoints.pollRequest();
    }

    /** Cancels tiering work for a deleted or merged segment. */
    public void onSegmentRemoved(Segment segment, Turn<SegmentCommand, SegmentReply> turn) {
        recent.remove(segment);
        writer.onSegmentRemoved(segment, turn);
        joiner.removeCandidate(segment);
    }

    /** Processes the queued storage responses. */
    public void processCompletions(Turn<SegmentCommand, SegmentReply> turn) {
        completions.run(turn);
    }

    /** Resumes the flushes that were waiting for a frame. */
    public void onFrameLoaded(long frame, Turn<SegmentCommand, SegmentReply> turn) {
        writer.onFrameLoaded(frame, turn);
    }

    public void tick(Turn<SegmentCommand, SegmentReply> turn) {
        if (phase == TierStatus.State.STARTING && !identityRequested && !backoff.isBackingOff(turn.now())) {
            requestIdentity();
        }
        checkpoints.tick(writer, turn);
        if (isOpen()) {
            writer.tick(turn);
            garbageCollector.tick(turn);
            joiner.tick(turn);
            spiller.tick(turn);
            rewriter.tick(turn);
            fetcher.tick(turn);
            recent.tick(turn);
            if (pipelines.tryStartScan()) {
                startScan(turn);
            }
            TierStatus.State now = writer.isFailing() || fetcher.isFailing() || spiller.isFailing()
                    ? TierStatus.State.FAILING
                    : TierStatus.State.RUNNING;
            phase = now;
            logStateChange(turn.now());
        }
        tier.status().accept(status(turn.now()));
    }

    private void startScan(Turn<SegmentCommand, SegmentReply> turn) {
        turn.executeLater(
                new InternalSegmentCommand.ScanSegments(
                        scanFrom, MARKS, state.dirtySegments().lastSequence()),
                ReplyTo.ifLost(reason -> pipelines.finishScan(false)));
    }

    /** Returns whether a scan must stop because the pipeline limit has been reached. */
    public boolean isFull() {
        return pipelines.isFull();
    }

    /**
     * Finishes a scan. A {@code next} of 0 means that it reached the end. Otherwise the next scan resumes at
     * {@code next}, and the one after that starts from the beginning.
     */
    public void finishScan(long next) {
        pipelines.finishScan(next == 0 && scanFrom == 1);
        scanFrom = Math.max(1, next);
    }

    public void onPartitionLost(String reason) {
        completions.onPartitionLost();
        writer.onPartitionLost();
        fetcher.onPartitionLost(reason);
        verifier.onPartitionLost(reason);
        rewriter.onPartitionLost(reason);
    }

    /** Logs storage failures and recoveries, rate-limited in case the storage is flapping. */
    private void logStateChange(long now) {
        if (isFailing() != loggedFailing && now - lastLogMillis >= MIN_LOG_INTERVAL_MILLIS) {
            loggedFailing = isFailing();
            lastLogMillis = now;
            if (loggedFailing) {
                LOG.warn("Long-term storage is failing for {}; retrying: {}", tier.partition(), access.lastError());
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
        String problem = switch (phase) {
            case WRONG_STORAGE -> mismatchMessage;
            case RUNNING -> "";
            case STARTING, FAILING -> access.lastError();
        };
        return new TierStatus(
                phase,
                state.logBytes() + checkpoints.unsavedBytes(),
                state.backlogBytes() + checkpoints.unsavedBytes(),
                now - Math.min(writer.oldestPendingMillis(now), checkpoints.oldestMillis(now)),
                writer.progress(),
                (int) Math.min(state.chunks().count() + copier.inFlight(), Integer.MAX_VALUE),
                state.inline().bytes(),
                garbageCollector.isBusy(),
                fetcher.hits(),
                fetcher.misses(),
                problem,
                state.damage().all());
    }

    private void requestIdentity() {
        identityRequested = true;
        access.identity(this::onIdentity, (failure, later) -> {
            identityRequested = false;
            if (!backoff.isFailing()) {
                LOG.warn("Long-term storage is unreachable for {}: {}", tier.partition(), failure.getMessage());
            }
            backoff.recordFailure(later.now());
        });
    }

    private void onIdentity(String identity, Turn<SegmentCommand, SegmentReply> turn) {
        identityRequested = false;
        ChunkCatalog chunks = state.chunks();
        if (chunks.count() > 0 && !chunks.storage().equals(identity)) {
            rejectStorage(identity, turn);
            return;
        }
        if (!chunks.storage().equals(identity)) {
            new TierRecord.Storage(turn.random().nextLong(), identity).logTo(turn);
        }
        if (chunks.firstWithChecksums() == 0) {
            new TierRecord.ChecksumsEnabled(chunks.next()).logTo(turn);
        }
        transitionTo(TierStatus.State.RUNNING, turn);
    }

    private void rejectStorage(String identity, Turn<SegmentCommand, SegmentReply> turn) {
        mismatchMessage = tier.partition() + " has data in long-term storage "
                + state.chunks().storage() + ", but the server was started with " + identity
                + ": mount the right directory, or restart with the previous storage address";
        LOG.error("{}", mismatchMessage);
        transitionTo(TierStatus.State.WRONG_STORAGE, turn);
    }

    private void transitionTo(TierStatus.State next, Turn<SegmentCommand, SegmentReply> turn) {
        phase = next;
        tier.status().accept(status(turn.now()));
    }
}
