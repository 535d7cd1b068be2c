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
 * The part of a source on the JobManager: finds streams and successors of segments, and assigns segments as the {@link SegmentLedger}
 * says. All calls come from one thread, which must not block; questions to the server go through Flink's workers. An exception here
 * fails the job.
 */
public final class SourceEnumerator implements SplitEnumerator<SegmentSplit, SourceState> {
    private static final Logger LOG = LoggerFactory.getLogger(SourceEnumerator.class);

    /** How often to look whether something that waited for time, or has failed, can go on. */
    private static final long TICK_MILLIS = 250;

    private static final Duration HAND_OVER_WAIT = Duration.ofMinutes(1);

    private final SplitEnumeratorContext<SegmentSplit> context;
    private final SourceSettings settings;
    private final SegmentLedger ledger = new SegmentLedger();
    private final CheckpointCuts cuts = new CheckpointCuts();

    /** Where reading ends, for each stream that was begun. */
    private final SortedMap<String, Map<Long, Long>> ends = new TreeMap<>();

    /** Of each stream that was found sealed, the id of one of its last segments: another stream of its name does not know that one. */
    private final SortedMap<String, Long> sealed = new TreeMap<>();

    /** Segments for which a checkpoint was triggered, and that still wait for one. */
    private final Set<String> triggeredFor = new HashSet<>();

    /** Subtasks that hold back event time after a finished segment, by its name. */
    private final Map<String, Integer> holding = new HashMap<>();

    /** Subtasks that know that they have got the segments that they begin with. */
    private final Set<Integer> served = new HashSet<>();

    /** Subtasks that know that everything has been read. */
    private final Set<Integer> ended = new HashSet<>();

    /** Subtasks that are about to end, or have. While there are any the job stops, or starts anew. */
    private final Set<Integer> ending = new HashSet<>();

    /** Whether it is known where the job has begun. */
    private boolean isBegun;

    private boolean isSearching;
    private boolean isFollowing;

    /** Whether the thread will look what to do next, when it has dealt with the events that are there. */
    private boolean isWoken;

    private long nextSearchMillis;
    private volatile long unassigned;
    private volatile boolean isClosed;
    private @Nullable SharedClient client;
    private @Nullable StreamSearch search;
    private @Nullable JobCheckpoints checkpoints;

    /** @param state of the checkpoint to go on from; null to begin anew */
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
        // A stream that has appeared since the job began is new as a whole.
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
                String why = failure == null ? "no answer" : failure.getMessage();
                throw new IllegalStateException("it is unknown where to begin to read: " + why, failure);
            }
            LOG.warn("Looking for new streams has failed, and will be tried again", failure);
        } else {
            for (Begun one : begun) {
                if (sealed.remove(one.stream()) != null && !settings.streams().isEmpty()) {
                    throw new IllegalStateException(StreamSearch.deleted(one.stream()));
                }
                LOG.info(
                        "Beginning to read {}, {} segments",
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

    /** Goes on after all events that are there: thousands of segments may end at once. */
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
                throw new IllegalStateException(failure.getMessage() + ", so it is unknown what follows", failure);
            }
            LOG.warn("Looking for the successors of segments has failed, and will be tried again", failure);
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
                .forEach(stream -> LOG.info("{} is sealed, and was read to its end", stream));
    }

    private void assign() {
        Map<Integer, ReaderInfo> registered = context.registeredReaders();
        if (!ending.isEmpty() || !registered.keySet().containsAll(ledger.readers())) {
            return; // what is assigned to a subtask that has ended fails the job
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

    /** Once for each segment that waits for a checkpoint: if that one fails, the next comes at its usual time. */
    private void triggerCheckpoint() {
        Set<String> waiting = ledger.awaitingCheckpoint();
        triggeredFor.retainAll(waiting);
        if (!triggeredFor.containsAll(waiting) && checkpoints != null && checkpoints.trigger()) {
            LOG.info("Asked for an early checkpoint; merged segments that wait for it: {}", waiting.size());
            triggeredFor.addAll(waiting);
        }
    }

    /**
     * Lets subtasks that have just started be idle, if they have no segments.
     *
     * <p>Those of a bounded source never are. One that has no segments ends soon, and with it its event time. If others were idle at that
     * moment, their events would all be late; and nobody would hear of the end of one that was idle before.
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

    /** Tells who need not hold back event time any more, after the successors were assigned. */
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
        // Subtasks get segments without asking.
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
        // What has waited for this is assigned a moment later: if the job is being stopped with a savepoint, its
        // subtasks end now.
    }

    /** Lets retention delete what is before a cut. Does not wait: if it fails, the next checkpoint makes up for it. */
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
                        cause -> LOG.warn("Retention does not know how far the job is in {}", cut.stream(), cause));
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
