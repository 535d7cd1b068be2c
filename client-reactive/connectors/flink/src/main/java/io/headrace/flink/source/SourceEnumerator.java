/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.flink.source;

import io.headrace.client.NotFoundException;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.connector.SharedClient;
import io.headrace.flink.StartingPosition;
import io.headrace.flink.source.HandoverPolicy.KeyOrder;
import io.headrace.flink.source.SegmentLedger.SuccessorSplit;
import io.headrace.flink.source.SplitDiscoverer.DiscoveredStream;
import io.headrace.flink.source.SplitDiscoverer.HistoryGap;
import io.headrace.flink.source.SplitDiscoverer.SuccessorLookup;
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

    /** The time after which another checkpoint is triggered if none has completed. */
    private static final long TRIGGER_RETRY_MILLIS = 60_000;

    private final SplitEnumeratorContext<SegmentSplit> context;
    private final SourceSettings settings;
    private final BlockedEventReleaser blockedEvents;
    private final SegmentLedger ledger = new SegmentLedger();
    private final CheckpointCutCollector cuts = new CheckpointCutCollector();

    /** The stopping offsets of each discovered stream. */
    private final SortedMap<String, Map<Long, Long>> ends = new TreeMap<>();

    /** A final segment ID of each sealed stream, by which a later stream of the same name is recognized. */
    private final SortedMap<String, Long> sealed = new TreeMap<>();

    /** The segments for which a checkpoint was triggered since the last one completed. */
    private final Set<String> triggeredFor = new HashSet<>();

    /** Maps each finished segment to its subtask, until that has been told that the successors are known. */
    private final Map<String, Integer> unresolved = new HashMap<>();

    /** The last hold that each subtask has received. */
    private final Map<Integer, WatermarkHold> holds = new HashMap<>();

    /** Subtasks that have yet to answer a {@link WatermarkRequest}. */
    private final Set<Integer> reportingSubtasks = new HashSet<>();

    /** Subtasks that have been notified that their initial assignment is complete. */
    private final Set<Integer> initializedSubtasks = new HashSet<>();

    /** Subtasks that have been notified that all splits are finished. */
    private final Set<Integer> finishedSubtasks = new HashSet<>();

    /** Subtasks that are closing or closed. Non-empty while the job is stopping or restarting. */
    private final Set<Integer> closingSubtasks = new HashSet<>();

    /** Whether the starting position has been resolved. */
    private boolean isInitialized;

    /** Whether assignment waits for the boundaries of the {@link SegmentGroups}. */
    private boolean needsBoundaries;

    private boolean isFetchingBoundaries;
    private boolean isDiscovering;
    private boolean isFetchingSuccessors;

    /** Whether an assignment pass is already queued on the coordinator thread. */
    private boolean isAssignmentScheduled;

    private long nextDiscoveryMillis;
    private long triggerMillis;
    private volatile long unassigned;
    private volatile boolean isClosed;
    private @Nullable SharedClient client;
    private @Nullable SplitDiscoverer discoverer;
    private @Nullable EarlyCheckpointTrigger checkpoints;

    /**
     * Creates an enumerator.
     *
     * @param state the restored state, or null for a fresh start
     */
    public SourceEnumerator(
            SplitEnumeratorContext<SegmentSplit> context, SourceSettings settings, @Nullable SourceState state) {
        this.context = context;
        this.settings = settings;
        this.blockedEvents = new BlockedEventReleaser(context);
        this.nextDiscoveryMillis = nowMillis();
        if (state != null) {
            isInitialized = state.isInitialized();
            ends.putAll(state.ends());
            sealed.putAll(state.sealed());
            ledger.restore(state.segments(), context.currentParallelism());
        }
    }

    @Override
    public void start() {
        JobInspector.checkEnclosingSource(context);
        SharedClient shared = SharedClient.of(settings.connection());
        client = shared;
        discoverer = new SplitDiscoverer(shared.client(), settings);
        checkpoints = new EarlyCheckpointTrigger(context);
        HandoverPolicy policy = JobInspector.choosePolicy(context, settings);
        ledger.setPolicy(policy);
        needsBoundaries =
                policy.keyOrder() == KeyOrder.BY_SUBTASK && settings.end() != null && context.currentParallelism() > 1;
        context.metricGroup().setUnassignedSplitsGauge(() -> unassigned);
        context.callAsync(() -> true, (tick, ignored) -> onTick(), 0, TICK_MILLIS);
    }

    private static long nowMillis() {
        return TimeUnit.NANOSECONDS.toMillis(System.nanoTime());
    }

    private void onTick() {
        discoverStreams();
        fetchSuccessors();
        assign();
        requestWatermarks();
    }

    private void requestWatermarks() {
        Set<String> streams = ledger.handovers().followedStreams(willFlush());
        if (!streams.isEmpty() && areSubtasksReachable()) {
            WatermarkRequest request =
                    new WatermarkRequest(streams, ledger.handovers().unreadBacklogs());
            ledger.readers().stream()
                    .filter(reportingSubtasks::add)
                    .forEach(subtask -> context.sendEventToSourceReader(subtask, request));
        }
    }

    /** Sending to a closed subtask would fail the job. */
    private boolean areSubtasksReachable() {
        return closingSubtasks.isEmpty() && context.registeredReaders().keySet().containsAll(ledger.readers());
    }

    private void discoverStreams() {
        SplitDiscoverer lookup = discoverer;
        if (lookup == null || isDiscovering || nowMillis() < nextDiscoveryMillis) {
            return;
        }
        isDiscovering = true;
        Set<String> known = Set.copyOf(ends.keySet());
        // Streams created after the job started are read from the beginning.
        boolean isNew = isInitialized && settings.streams().isEmpty();
        StartingPosition start = isNew ? StartingPosition.earliest() : settings.start();
        Map<String, Long> fullyRead = new HashMap<>(sealed);
        fullyRead.keySet().removeIf(ledger.openStreams());
        context.callAsync(() -> lookup.discover(known, fullyRead, start), this::onStreamsDiscovered);
    }

    private void onStreamsDiscovered(@Nullable List<DiscoveredStream> discovered, @Nullable Throwable failure) {
        isDiscovering = false;
        if (isClosed) {
            return;
        }
        if (discovered == null) {
            if (!isInitialized) {
                String reason = failure == null ? "no response" : failure.getMessage();
                throw new IllegalStateException("failed to resolve the starting position: " + reason, failure);
            }
            LOG.warn("Stream discovery failed; will retry", failure);
        } else {
            for (DiscoveredStream entry : discovered) {
                if (sealed.remove(entry.stream()) != null && !settings.streams().isEmpty()) {
                    throw new IllegalStateException(SplitDiscoverer.streamRecreatedMessage(entry.stream()));
                }
                LOG.info(
                        "Starting to read {} with {} segments",
                        entry.stream(),
                        entry.segments().size());
                ends.put(entry.stream(), entry.ends());
                ledger.addInitialSegments(entry.segments());
            }
            isInitialized = true;
        }
        boolean isDiscoveryDone = discovered != null
                && (settings.end() != null || settings.discoveryInterval().isZero());
        nextDiscoveryMillis = isDiscoveryDone
                ? Long.MAX_VALUE
                : nowMillis()
                        + Math.max(TICK_MILLIS, settings.discoveryInterval().toMillis());
        fetchSuccessors();
        assign();
    }

    /**
     * Schedules one assignment pass after the queued events, since thousands of segments may finish at the same time.
     */
    private void scheduleAssignment() {
        if (!isAssignmentScheduled) {
            isAssignmentScheduled = true;
            context.runInCoordinatorThread(() -> {
                isAssignmentScheduled = false;
                fetchSuccessors();
                assign();
            });
        }
    }

    private void fetchSuccessors() {
        SplitDiscoverer lookup = discoverer;
        List<String> finished = ledger.awaitingSuccessors();
        if (lookup == null || isFetchingSuccessors || finished.isEmpty()) {
            return;
        }
        isFetchingSuccessors = true;
        List<String> open = ledger.openSegments();
        Map<String, Map<Long, Long>> endsCopy = Map.copyOf(ends);
        context.callAsync(() -> lookup.findSuccessors(finished, open, endsCopy), this::onSuccessorsFetched);
    }

    private void onSuccessorsFetched(@Nullable SuccessorLookup lookup, @Nullable Throwable failure) {
        isFetchingSuccessors = false;
        if (isClosed) {
            return;
        }
        if (failure instanceof TruncatedException) {
            fetchHistoryGaps();
            return;
        }
        if (lookup == null) {
            if (failure instanceof NotFoundException) {
                throw new IllegalStateException(
                        "failed to look up successor segments: " + failure.getMessage(), failure);
            }
            LOG.warn("Successor lookup failed; will retry", failure);
            return;
        }
        lookup.successors().forEach(ledger::setSuccessors);
        ledger.setCurrentSegments(lookup.currentSegments());
        if (settings.end() == null) {
            recordSealedStreams(lookup.successors());
        }
        fetchSuccessors();
        assign();
    }

    private void fetchHistoryGaps() {
        SplitDiscoverer lookup = Objects.requireNonNull(discoverer);
        List<String> started = ledger.startedSegments();
        Set<String> referenced = ledger.referencedSegments();
        isFetchingSuccessors = true; // keeps the position from moving to other segments
        context.callAsync(() -> lookup.findHistoryGaps(started, referenced), this::onHistoryGapsFetched);
    }

    private void onHistoryGapsFetched(@Nullable List<HistoryGap> gaps, @Nullable Throwable failure) {
        isFetchingSuccessors = false;
        if (isClosed) {
            return;
        }
        if (gaps == null) {
            LOG.warn("Lookup of expired segments failed; will retry", failure);
            return;
        }
        for (HistoryGap gap : gaps) {
            if (settings.end() != null || sealed.containsKey(gap.stream())) {
                // The ledger forgets the keys that have reached their end, so the replacements could repeat their
                // events.
                throw new IllegalStateException(
                        "the job's position has expired from the history of " + gap.stream()
                                + ", and cannot be skipped in a bounded source or a sealed stream. To read the remaining data, discard this source's state by assigning a new uid and allowing non-restored state");
            }
            SplitDiscoverer.reportExpired(gap.stream(), settings);
            ledger.replaceExpired(gap.expired(), gap.replacements());
        }
    }

    private void recordSealedStreams(Map<String, List<SuccessorSplit>> successors) {
        Map<String, Long> last = new TreeMap<>();
        successors.forEach((segment, next) -> {
            if (next.isEmpty()) {
                last.put(SegmentNames.stream(segment), SegmentNames.id(segment));
            }
        });
        sealed.putAll(last);
        last.keySet().stream()
                .filter(ledger.openStreams().negate())
                .forEach(stream -> LOG.info("Stream {} is sealed and fully read", stream));
    }

    private void fetchBoundaries() {
        SplitDiscoverer lookup = discoverer;
        if (lookup == null || isFetchingBoundaries || !isInitialized || !ledger.hasAllReports()) {
            return;
        }
        isFetchingBoundaries = true;
        List<SegmentSplit> known = ledger.splits();
        Map<String, Map<Long, Long>> endsCopy = Map.copyOf(ends);
        context.callAsync(() -> lookup.findBoundaries(known, endsCopy), this::onBoundariesFetched);
    }

    private void onBoundariesFetched(@Nullable Map<String, Set<Double>> boundaries, @Nullable Throwable failure) {
        isFetchingBoundaries = false;
        if (isClosed) {
            return;
        }
        if (boundaries == null) {
            LOG.warn("Lookup of merged segments failed; will retry", failure);
            return;
        }
        boundaries.forEach(ledger.groups()::divide);
        needsBoundaries = false;
        assign();
    }

    private void assign() {
        if (needsBoundaries) {
            fetchBoundaries();
            return;
        }
        if (!areSubtasksReachable()) {
            return;
        }
        Map<Integer, List<SegmentSplit>> assigned = ledger.assign(context.currentParallelism(), nowMillis());
        if (!assigned.isEmpty()) {
            context.assignSplits(new SplitsAssignment<>(assigned));
        }
        unassigned = ledger.unassignedCount();
        sendWatermarkHolds();
        notifyInitialAssignment();
        if (settings.end() != null && isInitialized && ledger.isDone()) {
            context.registeredReaders().keySet().stream()
                    .filter(finishedSubtasks::add)
                    .forEach(subtask -> {
                        ledger.retire(subtask);
                        context.signalNoMoreSplits(subtask);
                    });
        }
        triggerCheckpoint(); // last, so that retired subtasks request none
    }

    /** Returns whether a checkpoint or the end of the input will flush the operators. */
    private boolean willFlush() {
        return settings.end() != null || (checkpoints != null && !checkpoints.isCheckpointingDisabled());
    }

    private void triggerCheckpoint() {
        Set<String> waiting = ledger.awaitingCheckpoint();
        triggeredFor.retainAll(waiting);
        if (!triggeredFor.isEmpty() && nowMillis() - triggerMillis >= TRIGGER_RETRY_MILLIS) {
            LOG.warn(
                    "{} segment(s) are still waiting for a checkpoint, and hold back event time; check the"
                            + " job's checkpoints and execution.checkpointing.min-pause",
                    triggeredFor.size());
            triggeredFor.clear();
        }
        if (!triggeredFor.containsAll(waiting) && checkpoints != null && checkpoints.trigger()) {
            LOG.info("Triggered an early checkpoint for {} segment(s)", waiting.size());
            triggeredFor.addAll(waiting);
            triggerMillis = nowMillis();
        }
    }

    /** Notifies newly started subtasks that their watermarks may advance. */
    private void notifyInitialAssignment() {
        if (isInitialized
                && !initializedSubtasks.containsAll(ledger.readers())
                && ledger.isInitialAssignmentComplete()) {
            ledger.readers().stream()
                    .filter(initializedSubtasks::add)
                    .forEach(subtask -> context.sendEventToSourceReader(
                            subtask,
                            new InitialAssignmentComplete(ledger.policy().buffersEvents())));
        }
    }

    private void sendWatermarkHolds() {
        Map<Integer, Set<String>> resolved = new HashMap<>();
        unresolved
                .entrySet()
                .removeIf(entry -> ledger.knowsSuccessorsOf(entry.getKey())
                        && resolved.computeIfAbsent(entry.getValue(), absent -> new HashSet<>())
                                .add(entry.getKey()));
        ledger.handovers().holds(willFlush()).forEach((subtask, hold) -> {
            WatermarkHold previous = Objects.requireNonNullElse(holds.put(subtask, hold), WatermarkHold.NONE);
            if (!hold.equals(previous) || resolved.containsKey(subtask)) {
                context.sendEventToSourceReader(subtask, hold.withResolved(resolved.getOrDefault(subtask, Set.of())));
            }
        });
    }

    @Override
    public void addReader(int subtask) {
        ReaderInfo reader = context.registeredReaders().get(subtask);
        if (reader != null) {
            blockedEvents.onRegistered(subtask);
            ledger.register(subtask, reader.getReportedSplitsOnRegistration());
            fetchSuccessors();
            assign();
        }
    }

    @Override
    public void addSplitsBack(List<SegmentSplit> splits, int subtask) {
        blockedEvents.onReset(subtask);
        AlignmentResetter.onReset(context, subtask);
        ledger.reset(subtask, splits);
        unresolved.values().removeIf(holder -> holder == subtask);
        holds.remove(subtask);
        reportingSubtasks.remove(subtask);
        initializedSubtasks.remove(subtask);
        finishedSubtasks.remove(subtask);
        closingSubtasks.remove(subtask);
    }

    @Override
    public void handleSplitRequest(int subtask, @Nullable String host) {
        // Splits are pushed to subtasks, so requests are ignored.
    }

    @Override
    public void handleSourceEvent(int subtask, SourceEvent event) {
        if (event instanceof SegmentsFinished finished) {
            ledger.handovers().updateWatermarks(subtask, finished.watermarks());
            finished.lengths().forEach((segment, length) -> {
                ledger.finish(subtask, segment, length);
                unresolved.put(segment, subtask);
            });
            if (context.registeredReaders().containsKey(subtask) && !closingSubtasks.contains(subtask)) {
                context.sendEventToSourceReader(
                        subtask, new SegmentsAcknowledged(finished.lengths().keySet()));
            }
            scheduleAssignment();
        } else if (event instanceof WatermarkReport report) {
            reportingSubtasks.remove(subtask);
            ledger.handovers().onReport(subtask, report);
            scheduleAssignment();
        } else if (event instanceof FlushRequest) {
            if (!willFlush()) {
                LOG.warn(
                        "Subtask {} stays active, because a window aggregation may still buffer its last rows. While all its"
                                + " source's segments are idle, the job's event time stops; enable checkpointing, or set"
                                + " table.optimizer.agg-phase-strategy to ONE_PHASE",
                        subtask);
            }
            ledger.handovers().onFlushRequested(subtask);
            scheduleAssignment();
        } else if (event instanceof IdleTimeoutConfigured) {
            ledger.handovers().onIdleTimeoutConfigured();
        } else if (event instanceof CheckpointPositionsEvent positions) {
            cuts.add(subtask, positions);
        } else if (event instanceof SubtaskClosing && !finishedSubtasks.contains(subtask)) {
            closingSubtasks.add(subtask);
        }
    }

    @Override
    public SourceState snapshotState(long checkpoint) {
        List<KnownSegment> segments = ledger.checkpoint(checkpoint);
        cuts.begin(checkpoint, segments);
        return new SourceState(isInitialized, ends, sealed, segments);
    }

    @Override
    public void notifyCheckpointComplete(long checkpoint) {
        for (StreamCut cut : cuts.complete(checkpoint, context.currentParallelism())) {
            LOG.info("Checkpoint {} is at {} of {}", checkpoint, cut.toText(), cut.stream());
            release(cut);
        }
        ledger.complete(checkpoint);
        triggeredFor.clear();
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
