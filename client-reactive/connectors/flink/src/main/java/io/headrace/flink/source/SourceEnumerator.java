/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.connector.SharedClient;
import io.headrace.flink.StartingPosition;
import io.headrace.flink.source.SegmentLedger.Follower;
import io.headrace.flink.source.StreamSearch.Begun;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.TimeUnit;
import org.apache.flink.api.connector.source.ReaderInfo;
import org.apache.flink.api.connector.source.SourceEvent;
import org.apache.flink.api.connector.source.SplitEnumerator;
import org.apache.flink.api.connector.source.SplitEnumeratorContext;
import org.apache.flink.api.connector.source.SplitsAssignment;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Discovers streams and successor segments, and assigns segments according to the {@link SegmentLedger}. Runs on a
 * single JobManager thread that must not block; server requests run on Flink's worker threads. Any exception fails the
 * job.
 */
public final class SourceEnumerator implements SplitEnumerator<SegmentSplit, SourceState> {
    private static final Logger LOG = LoggerFactory.getLogger(SourceEnumerator.class);

    /** The interval for checking timeouts and retrying failed lookups. */
    private static final long TICK_MILLIS = 250;

    private static final Duration HAND_OVER_WAIT = Duration.ofMinutes(1);

    private final SplitEnumeratorContext<SegmentSplit> context;
    private final SourceSettings settings;
    private final SegmentLedger ledger = new SegmentLedger();
    private final CheckpointCuts cuts = new CheckpointCuts();

    /** The stopping offsets of each discovered stream. */
    private final SortedMap<String, Map<Long, Long>> ends = new TreeMap<>();

    /**
     * A final segment ID of each sealed stream. Used to detect recreation, since the ID is unknown to a recreated
     * stream.
     */
    private final SortedMap<String, Long> sealed = new TreeMap<>();

    /** Segments that are still waiting after a checkpoint was triggered for them. */
    private final Set<String> triggeredFor = new HashSet<>();

    /** Maps each finished segment to the subtask that holds back the watermark for it. */
    private final Map<String, Integer> holding = new HashMap<>();

    /** Subtasks that have been notified that their initial assignment is complete. */
    private final Set<Integer> served = new HashSet<>();

    /** Subtasks that have been notified that all splits are finished. */
    private final Set<Integer> ended = new HashSet<>();

    /** Subtasks that are closing or closed. Non-empty while the job is stopping or restarting. */
    private final Set<Integer> ending = new HashSet<>();

    /** Whether the starting position has been resolved. */
    private boolean isBegun;

    private boolean isSearching;
    private boolean isFollowing;

    /** Whether an assignment pass is already queued on the coordinator thread. */
    private boolean isWoken;

    private long nextSearchMillis;
    private volatile long unassigned;
    private volatile boolean isClosed;
    private @Nullable SharedClient client;
    private @Nullable StreamSearch search;
    private @Nullable JobCheckpoints checkpoints;

    /**
     * Creates an enumerator.
     *
     * @param state the restored state, or null for a fresh start
     */
    public SourceEnumerator(
            SplitEnumeratorContext<SegmentSplit> context, SourceSettings settings, @Nullable SourceState state) {
        this.context = context;
        this.settings = settings;
        this.nextSearchMillis = nowMillis();
        if (state != null) {
            isBegun = state.isBegun();
            ends.putAll(state.ends());
            sealed.putAll(state.sealed());
            ledger.restore(state.segments(), context.currentParallelism());
        }
    }

    @Override
    public void start() {
        SharedClient shared = SharedClient.of(settings.connection());
        client = shared;
        search = new StreamSearch(shared.client(), settings);
        checkpoints = new JobCheckpoints(context);
        context.metricGroup().setUnassignedSplitsGauge(() -> unassigned);
        context.callAsync(() -> true, (tick, never) -> goOn(), 0, TICK_MILLIS);
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private void goOn() {
        search();
        follow();
        assign();
    }

    private void search() {
        StreamSearch questions = search;
        if (questions == null || isSearching || nowMillis() < nextSearchMillis) {
            return;
        }
        isSearching = true;
        Set<String> known = Set.copyOf(ends.keySet());
        // Streams created after the job started are read from the beginning.
        boolean isNew = isBegun && settings.streams().isEmpty();
        StartingPosition start = isNew ? StartingPosition.earliest() : settings.start();
        Map<String, Long> read = new HashMap<>(sealed);
        read.keySet().removeIf(ledger.openStreams());
        context.callAsync(() -> questions.begin(known, read, start), this::found);
    }

    private void found(@Nullable List<Begun> begun, @Nullable Throwable failure) {
        isSearching = false;
        if (isClosed) {
            return;
        }
        if (begun == null) {
            if (!isBegun) {
                String why = failure == null ? "no response" : failure.getMessage();
                throw new IllegalStateException("failed to resolve the starting position: " + why, failure);
            }
            LOG.warn("Stream discovery failed; will retry", failure);
        } else {
            for (Begun one : begun) {
                if (sealed.remove(one.stream()) != null && !settings.streams().isEmpty()) {
                    throw new IllegalStateException(StreamSearch.deleted(one.stream()));
                }
                LOG.info(
                        "Starting to read {} with {} segments",
                        one.stream(),
                        one.segments().size());
                ends.put(one.stream(), one.ends());
                ledger.begin(one.segments());
            }
            isBegun = true;
        }
        boolean isOver = begun != null
                && (settings.end() != null || settings.discoveryInterval().isZero());
        nextSearchMillis = isOver
                ? Long.MAX_VALUE
                : nowMillis()
                        + Math.max(TICK_MILLIS, settings.discoveryInterval().toMillis());
        follow();
        assign();
    }

    /**
     * Schedules one assignment pass after the queued events, since thousands of segments may finish at the same time.
     */
    private void wake() {
        if (!isWoken) {
            isWoken = true;
            context.runInCoordinatorThread(() -> {
                isWoken = false;
                follow();
                assign();
            });
        }
    }

    private void follow() {
        StreamSearch questions = search;
        List<String> finished = ledger.unfollowed();
        if (questions == null || isFollowing || finished.isEmpty()) {
            return;
        }
        isFollowing = true;
        List<String> open = ledger.open();
        Map<String, Map<Long, Long>> endsNow = Map.copyOf(ends);
        context.callAsync(() -> questions.follow(finished, open, endsNow), this::followed);
    }

    private void followed(@Nullable Map<String, List<Follower>> followers, @Nullable Throwable failure) {
        isFollowing = false;
        if (isClosed) {
            return;
        }
        if (followers == null) {
            if (failure instanceof NotFoundException) {
                throw new IllegalStateException(
                        "failed to look up successor segments: " + failure.getMessage(), failure);
            }
            LOG.warn("Successor lookup failed; will retry", failure);
            return;
        }
        followers.forEach(ledger::follow);
        if (settings.end() == null) {
            noteSealed(followers);
        }
        follow();
        assign();
    }

    private void noteSealed(Map<String, List<Follower>> followers) {
        Map<String, Long> last = new TreeMap<>();
        followers.forEach((segment, next) -> {
            if (next.isEmpty()) {
                last.put(SegmentNames.stream(segment), SegmentNames.id(segment));
            }
        });
        sealed.putAll(last);
        last.keySet().stream()
                .filter(ledger.openStreams().negate())
                .forEach(stream -> LOG.info("Stream {} is sealed and fully read", stream));
    }

    private void assign() {
        Map<Integer, ReaderInfo> registered = context.registeredReaders();
        if (!ending.isEmpty() || !registered.keySet().containsAll(ledger.readers())) {
            return; // assigning splits to a closed subtask would fail the job
        }
        Map<Integer, List<SegmentSplit>> assigned = ledger.assign(
                context.currentParallelism(), nowMillis(), handOverWait().toMillis());
        if (!assigned.isEmpty()) {
            context.assignSplits(new SplitsAssignment<>(assigned));
        }
        unassigned = ledger.unassigned();
        triggerCheckpoint();
        releaseTime();
        tellShared(registered.keySet());
        if (settings.end() != null && isBegun && ledger.isDone()) {
            registered.keySet().stream().filter(ended::add).forEach(subtask -> {
                ledger.retire(subtask);
                context.signalNoMoreSplits(subtask);
            });
        }
    }

    private Duration handOverWait() {
        boolean waitsInVain = settings.end() != null && checkpoints != null && checkpoints.areDisabled();
        return Objects.requireNonNullElse(settings.handOverWait(), waitsInVain ? Duration.ZERO : HAND_OVER_WAIT);
    }

    /**
     * Triggers at most one checkpoint per waiting segment. If it fails, the segment waits for the next periodic
     * checkpoint.
     */
    private void triggerCheckpoint() {
        Set<String> waiting = ledger.awaitingCheckpoint();
        triggeredFor.retainAll(waiting);
        if (!triggeredFor.containsAll(waiting) && checkpoints != null && checkpoints.trigger()) {
            LOG.info("Triggered an early checkpoint for {} merged segment(s)", waiting.size());
            triggeredFor.addAll(waiting);
        }
    }

    /**
     * Notifies newly started subtasks that they may become idle if they have no segments.
     *
     * <p>Subtasks of a bounded source never become idle. A subtask without segments soon finishes and emits its final
     * watermark, which would make all events of idle subtasks late. The final watermark of an idle subtask would also
     * be ignored.
     */
    private void tellShared(Set<Integer> registered) {
        if (settings.end() == null
                && isBegun
                && registered.size() == context.currentParallelism()
                && !served.containsAll(registered)
                && ledger.unfollowed().isEmpty()) {
            registered.stream()
                    .filter(served::add)
                    .forEach(subtask -> context.sendEventToSourceReader(subtask, new SegmentsShared()));
        }
    }

    /** Notifies subtasks to release their watermark holds once the successors are assigned. */
    private void releaseTime() {
        Map<Integer, Set<String>> released = new TreeMap<>();
        holding.entrySet().removeIf(one -> {
            boolean isPassed = ledger.isPassed(one.getKey());
            if (isPassed) {
                released.computeIfAbsent(one.getValue(), absent -> new HashSet<>())
                        .add(one.getKey());
            }
            return isPassed;
        });
        released.forEach(
                (subtask, segments) -> context.sendEventToSourceReader(subtask, new SegmentsFollowed(segments)));
    }

    @Override
    public void addReader(int subtask) {
        ReaderInfo reader = context.registeredReaders().get(subtask);
        if (reader != null) {
            ledger.register(subtask, reader.getReportedSplitsOnRegistration());
            follow();
            assign();
        }
    }

    @Override
    public void addSplitsBack(List<SegmentSplit> splits, int subtask) {
        ledger.reset(subtask, splits);
        holding.values().removeIf(holder -> holder == subtask);
        served.remove(subtask);
        ended.remove(subtask);
        ending.remove(subtask);
    }

    @Override
    public void handleSplitRequest(int subtask, @Nullable String host) {
        // Splits are pushed to subtasks, so requests are ignored.
    }

    @Override
    public void handleSourceEvent(int subtask, SourceEvent event) {
        if (event instanceof SegmentsFinished finished) {
            finished.lengths().forEach((segment, length) -> {
                ledger.finish(subtask, segment, length);
                holding.put(segment, subtask);
            });
            if (context.registeredReaders().containsKey(subtask) && !ending.contains(subtask)) {
                context.sendEventToSourceReader(
                        subtask, new SegmentsAcknowledged(finished.lengths().keySet()));
            }
            wake();
        } else if (event instanceof PlacesAtCheckpoint places) {
            cuts.add(subtask, places);
        } else if (event instanceof SubtaskEnding && !ended.contains(subtask)) {
            ending.add(subtask);
        }
    }

    @Override
    public SourceState snapshotState(long checkpoint) {
        List<KnownSegment> segments = ledger.checkpoint(checkpoint);
        cuts.begin(checkpoint, segments);
        return new SourceState(isBegun, ends, sealed, segments);
    }

    @Override
    public void notifyCheckpointComplete(long checkpoint) {
        for (StreamCut cut : cuts.complete(checkpoint, context.currentParallelism())) {
            LOG.info("Checkpoint {} is at {} of {}", checkpoint, cut.toText(), cut.stream());
            release(cut);
        }
        ledger.complete(checkpoint);
        // Defer assignment to the next tick: if the job is stopping with a savepoint, its subtasks are about to close.
    }

    /**
     * Allows retention to delete data before a stream cut. Asynchronous; the next checkpoint supersedes a failed
     * update.
     */
    private void release(StreamCut cut) {
        SharedClient shared = client;
        if (shared == null || settings.retentionGroup().isEmpty()) {
            return;
        }
        StreamName group = StreamName.of(settings.retentionGroup());
        var unused = shared.client()
                .readerGroups(group.scope())
                .group(group.name())
                .release(List.of(cut))
                .subscribe(
                        () -> {},
                        cause -> LOG.warn(
                                "Failed to update the retention group's position in stream {}", cut.stream(), cause));
    }

    @Override
    public void notifyCheckpointAborted(long checkpoint) {
        cuts.abort(checkpoint);
        ledger.abort(checkpoint);
    }

    @Override
    public void close() {
        isClosed = true;
        if (client != null) {
            client.close();
        }
    }
}
