/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.ClosedException;
import io.headrace.client.Event;
import io.headrace.client.KeyRange;
import io.headrace.client.NotFoundException;
import io.headrace.client.StreamName;
import io.headrace.client.TruncatedException;
import io.headrace.client.internal.group.DeliveryWindow.Entry;
import io.headrace.codecs.name.SegmentName;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Delivers the {@link Replay}s whose keys belong to a member's segments. Confined to the event loop.
 *
 * <p>The event joins the window of the newest open segment that contains its key, so it never runs beside another event with
 * that key. That segment is neither released nor completed before the attempt has ended, and the same append removes the
 * replay from the group's state. With output, the commit decision removes it.
 */
final class ReplayTracker {
    private static final Logger LOG = LoggerFactory.getLogger(ReplayTracker.class);

    /** Stands in for the range of a deleted segment, so that it does not hold up the replays of its stream. */
    private static final KeyRange ALL_KEYS = new KeyRange(0, 1);

    /** The pause after a failed read, during which the member continues with its other events. */
    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    /** The dispatcher that delivers the events. */
    interface Dispatcher {
        Collection<String> openSegments();

        /** Returns whether an open segment can take another event now. */
        boolean acceptsReplay(String segment);

        Entry addReplay(String segment, Replay replay, Event<ByteBuffer> event);

        /** Returns the number of failed attempts to store. */
        int failuresOf(Entry entry);
    }

    private final ReplaySource source;
    private final Dispatcher dispatcher;
    private final LongSupplier clock;

    /** The replays in the state of the last round, by marker. */
    private final Map<String, Replay> stored = new HashMap<>();

    private final Map<String, Entry> active = new HashMap<>();
    private final Set<String> finished = new HashSet<>();
    private final Map<String, KeyRange> ranges = new HashMap<>();
    private @Nullable GroupState latest;
    private EventDispatcher.@Nullable Owner owner;
    private boolean isLoading;
    private long loadAtNanos;

    ReplayTracker(ReplaySource source, Dispatcher dispatcher, LongSupplier clock) {
        this.source = source;
        this.dispatcher = dispatcher;
        this.clock = clock;
        this.loadAtNanos = clock.getAsLong();
    }

    void start(EventDispatcher.Owner member) {
        owner = member;
    }

    private EventDispatcher.Owner owner() {
        return Objects.requireNonNull(owner);
    }

    private GroupState latest() {
        return Objects.requireNonNull(latest);
    }

    /** Follows the state after a round, once the member's segments match it. Returns whether the group has replays. */
    boolean onStateChanged(GroupState state) {
        latest = state;
        stored.keySet().retainAll(state.ends().keySet());
        finished.retainAll(stored.keySet());
        for (String marker : state.ends().keySet()) {
            stored.computeIfAbsent(marker, added -> Replay.parse(added).orElse(null));
        }
        dropOrphans(state);
        loadNext();
        return !stored.isEmpty();
    }

    /** No member would ever own the keys of a stream that has been deleted, or finished by another kind of reader. */
    private void dropOrphans(GroupState state) {
        Map<StreamName, Boolean> isGone = new HashMap<>();
        stored.forEach((marker, replay) -> {
            if (isWaiting(marker)
                    && isGone.computeIfAbsent(
                            replay.origin(), origin -> state.segmentIds(origin).isEmpty())) {
                LOG.warn(
                        "Cannot replay dead letter {}: the group no longer reads {}", replay.letter(), replay.origin());
                finish(replay);
            }
        });
    }

    /** Returns whether the state still lists a replay that this member has finished. */
    boolean hasFinished(GroupState state) {
        return finished.stream().anyMatch(marker -> state.ends().containsKey(marker));
    }

    /** Returns whether a segment must stay open for a replay that has failed, here or at a previous owner. */
    boolean hasFailuresIn(String segment) {
        return active.values().stream().anyMatch(entry -> entry.failures > 0 && entry.window.segment.equals(segment))
                || stored.entrySet().stream()
                        .anyMatch(entry -> isWaiting(entry.getKey())
                                && latest().ends().getOrDefault(entry.getKey(), 0L) > 0
                                && candidatesFor(latest(), entry.getValue()).contains(segment));
    }

    void onSegmentClosed(String segment) {
        ranges.remove(segment);
        active.values().removeIf(entry -> entry.window.segment.equals(segment));
    }

    /** Called once a replayed event has been processed and its output, if any, committed. */
    void onFinished(Replay replay) {
        active.remove(replay.marker());
        finish(replay);
    }

    private void finish(Replay replay) {
        finished.add(replay.marker());
        if (active.isEmpty() && !isLoading) {
            owner().wakeMember();
        }
    }

    /**
     * Returns the open segments that contain a replay's key, or whose range is not known yet. The newest is first. The group's
     * last segment of a stream takes all keys, because the others have no successors.
     */
    private List<String> candidatesFor(GroupState state, Replay replay) {
        String prefix = replay.origin().toString() + '/';
        boolean isLast = state.lastRead().keySet().stream()
                                .filter(segment -> segment.startsWith(prefix))
                                .limit(2)
                                .count()
                        == 1
                && state.future().keySet().stream().noneMatch(segment -> segment.startsWith(prefix));
        return dispatcher.openSegments().stream()
                .filter(segment -> segment.startsWith(prefix))
                .filter(segment -> {
                    KeyRange range =
                            isLast && state.isCurrent(segment) ? ALL_KEYS : ranges.getOrDefault(segment, ALL_KEYS);
                    return range.low() <= replay.keyPosition() && replay.keyPosition() < range.high();
                })
                .sorted(Comparator.comparingLong(
                        segment -> -SegmentName.parse(segment).orElseThrow().id()))
                .toList();
    }

    private boolean isWaiting(String marker) {
        return !active.containsKey(marker) && !finished.contains(marker);
    }

    /** Returns whether a segment must stay open for a replay that has not been loaded yet. */
    boolean isAwaitedBy(GroupState state, String segment) {
        return state.ends().keySet().stream()
                .filter(this::isWaiting)
                .flatMap(marker -> Replay.parse(marker).stream())
                .anyMatch(replay -> candidatesFor(state, replay).contains(segment));
    }

    /** Loads one letter at a time, which keeps their order. */
    private void loadNext() {
        if (isLoading || stored.isEmpty() || clock.getAsLong() - loadAtNanos < 0) {
            return;
        }
        stored.entrySet().stream()
                .filter(entry -> isWaiting(entry.getKey()))
                .map(Map.Entry::getValue)
                .filter(replay ->
                        candidatesFor(latest(), replay).stream().limit(1).anyMatch(dispatcher::acceptsReplay))
                .min(Replay.ORDER)
                .ifPresent(this::load);
    }

    private void load(Replay replay) {
        isLoading = true;
        Optional<String> unknown = candidatesFor(latest(), replay).stream()
                .filter(segment -> !ranges.containsKey(segment))
                .findFirst();
        var loaded = unknown.isPresent()
                ? source.rangeOf(unknown.get())
                        .recover(cause -> cause instanceof NotFoundException || cause instanceof TruncatedException
                                ? Future.succeededFuture(ALL_KEYS)
                                : Future.failedFuture(cause))
                        .onSuccess(range -> ranges.put(unknown.get(), range))
                : source.read(replay.letter()).onSuccess(event -> onRead(replay, event));
        loaded.onComplete(
                done -> {
                    isLoading = false;
                    ranges.keySet().retainAll(dispatcher.openSegments());
                    loadNext();
                    if (!isLoading) {
                        owner().wakeMember();
                    }
                },
                cause -> onLoadFailed(replay, cause));
    }

    /** Failing instead would let one unreadable letter stop all of the group's consumers. */
    private void onLoadFailed(Replay replay, Throwable cause) {
        isLoading = false;
        loadAtNanos = clock.getAsLong() + RETRY_DELAY.toNanos();
        if (!(cause instanceof ClosedException)) {
            LOG.warn(
                    "Cannot read the replayed dead letter {}, retrying in {} s: {}",
                    replay.letter(),
                    RETRY_DELAY.toSeconds(),
                    cause.getMessage());
        }
    }

    /** The member's segments may have changed while the letter was being read. */
    private void onRead(Replay replay, Optional<Event<ByteBuffer>> event) {
        String marker = replay.marker();
        Optional<String> segment = candidatesFor(latest(), replay).stream()
                .findFirst()
                .filter(newest ->
                        stored.containsKey(marker) && ranges.containsKey(newest) && dispatcher.acceptsReplay(newest));
        if (segment.isPresent() && event.isPresent()) {
            Entry entry = dispatcher.addReplay(segment.get(), replay, event.get());
            entry.failures = (int)
                    Math.max(0, Math.min(Integer.MAX_VALUE - 1, latest().ends().getOrDefault(marker, 0L)));
            active.put(marker, entry);
        } else if (segment.isPresent()) {
            LOG.warn("Cannot replay dead letter {}: it has been deleted, or belongs to another group", replay.letter());
            finish(replay);
        }
    }

    /**
     * Returns the record that stores the progress of this member's replays, unless the state is up to date.
     *
     * @param committed the replays that this append finishes
     */
    Optional<GroupRecord> progress(GroupState state, Collection<Replay> committed) {
        if (active.isEmpty() && finished.isEmpty()) {
            return Optional.empty();
        }
        Map<String, Long> ends = new TreeMap<>(state.ends());
        active.forEach((marker, entry) -> ends.replace(marker, (long) dispatcher.failuresOf(entry)));
        ends.keySet().removeAll(finished);
        committed.forEach(replay -> ends.remove(replay.marker()));
        return ends.equals(state.ends())
                ? Optional.empty()
                : Optional.of(new GroupRecord.Replace(state.withEnds(ends)));
    }
}
