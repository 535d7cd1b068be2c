/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.feed;

import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.headrace.client.ReadFrom;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.client.StreamRecord;
import io.headrace.codecs.name.SegmentName;
import io.headrace.formats.EventFilter;
import io.headrace.formats.EventJson;
import io.headrace.formats.StreamCursor;
import io.reactivex.rxjava3.core.Flowable;
import io.vertx.core.Future;
import io.vertx.core.Promise;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.PriorityQueue;
import java.util.Queue;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.IntConsumer;
import org.jspecify.annotations.Nullable;
import org.reactivestreams.Subscriber;
import org.reactivestreams.Subscription;

/** A scaling stream with readers that interleave its segments at random, on a simulated clock. */
final class SimulatedStream implements FeedEnvironment {
    static final StreamName NAME = StreamName.of("s/a");
    static final int KEYS = 8;

    /** The size that each event's pointer claims, so that a few dozen events fill a buffer. */
    static final int EVENT_BYTES = 40_000;

    /** The {@code number}th event of a key, counted from 0. */
    record Written(int key, int number, boolean isLarge) {}

    private record Task(long dueMillis, long order, Runnable action) {}

    private static final class Segment {
        final List<Written> events = new ArrayList<>();
        List<Long> predecessors = List.of();
        List<Long> successors = List.of();
    }

    final Random random;
    final int[] written = new int[KEYS];
    final List<Reader> readers = new ArrayList<>();
    int lookups;
    int metadataFetches;

    /** The listener of the latest feed. */
    IntConsumer segmentListener = segments -> {};

    private final Queue<Task> tasks =
            new PriorityQueue<>(Comparator.comparingLong(Task::dueMillis).thenComparingLong(Task::order));
    private final Map<Long, Segment> segments = new HashMap<>(Map.of(0L, new Segment()));
    private final List<Long> segmentByKey = new ArrayList<>(Collections.nCopies(KEYS, 0L));

    /** The segments that a tail lookup returns. Lags behind a scaling operation, as the controller's active epoch does. */
    private List<Long> active = List.of(0L);

    private int epoch;
    private boolean isScaling;
    private boolean isSealed;
    private long now;
    private long order;

    SimulatedStream(long seed) {
        random = new Random(seed);
    }

    void append(int count) {
        for (int i = 0; i < count; i++) {
            append(random.nextInt(KEYS), random.nextInt(40) == 0);
        }
    }

    void append(int key, boolean isLarge) {
        segment(segmentByKey.get(key)).events.add(new Written(key, written[key]++, isLarge));
    }

    /** Returns a key as three binary digits, so that keys share prefixes. */
    static String nameOf(int key) {
        return Integer.toBinaryString(KEYS + key).substring(1);
    }

    /** Returns an event with its key and value. */
    Event<byte[]> load(Event<byte[]> event) {
        EventPointer pointer = event.pointer();
        int key = at(EventJson.segmentOf(pointer).id(), pointer.offset()).key;
        return Event.of(StreamRecord.of(new byte[0]).withKey(nameOf(key)), pointer, event::position);
    }

    @Override
    public Future<Event<byte[]>> fetchMetadata(Event<byte[]> event) {
        metadataFetches++;
        return delay(100).map(load(event));
    }

    /** Replaces one or two segments with up to three new ones. */
    void scale() {
        if (isScaling) {
            return;
        }
        isScaling = true;
        epoch++;
        List<Long> sealed =
                random.ints(2, 0, KEYS).mapToObj(segmentByKey::get).distinct().toList();
        long first = SegmentName.id(epoch, 3 * epoch);
        segmentByKey.replaceAll(id -> sealed.contains(id) ? first + random.nextInt(3) : id);
        List<Long> created =
                segmentByKey.stream().filter(id -> id >= first).distinct().toList();
        created.forEach(id -> segments.computeIfAbsent(id, absent -> new Segment()).predecessors = sealed);
        sealed.forEach(id -> segment(id).successors = created);
        schedule(1 + random.nextInt(100), () -> {
            active = segmentByKey.stream().distinct().toList();
            isScaling = false;
        });
    }

    boolean isScaling() {
        return isScaling;
    }

    void seal() {
        isSealed = true;
    }

    Written at(long segment, long offset) {
        return segment(segment).events.get((int) (offset / EVENT_BYTES));
    }

    /** Returns the number of events of each key before a tail cut. */
    int[] countsBefore(StreamCursor tail) {
        int[] counts = new int[KEYS];
        segments.forEach((id, segment) -> {
            int index = tail.indexOf(id);
            long end = index >= 0 ? tail.offsetAt(index) : id < tail.newestSegment() ? Long.MAX_VALUE : 0;
            segment.events.stream().limit(end / EVENT_BYTES).forEach(event -> counts[event.key]++);
        });
        return counts;
    }

    private Segment segment(long id) {
        return Objects.requireNonNull(segments.get(id));
    }

    private long length(long id) {
        return (long) EVENT_BYTES * segment(id).events.size();
    }

    void run(long millis) {
        long end = now + millis;
        while (!tasks.isEmpty() && tasks.element().dueMillis <= end) {
            Task next = tasks.remove();
            now = next.dueMillis;
            next.action.run();
        }
        now = end;
    }

    /** Returns a future that completes after a random time. */
    Future<Void> delay(int maxMillis) {
        Promise<Void> done = Promise.promise();
        schedule(1 + random.nextInt(maxMillis), done::complete);
        return done.future();
    }

    @Override
    public Future<StreamCut> tail(StreamName stream) {
        lookups++;
        Map<Long, Long> offsets = new HashMap<>();
        active.forEach(id -> offsets.put(id, length(id)));
        return delay(50).map(new StreamCut(NAME, offsets));
    }

    @Override
    public Future<StreamCut> toCurrentHistory(StreamCut cut) {
        return delay(50).map(cut);
    }

    @Override
    public Flowable<Event<byte[]>> read(
            StreamName stream, ReadFrom from, @Nullable StreamCut until, EventFilter filter, int bufferBytes) {
        return Flowable.fromPublisher(subscriber -> {
            Reader reader = new Reader(
                    subscriber,
                    from instanceof ReadFrom.Cut cut ? cut.cut().offsets() : Map.of(0L, 0L),
                    until == null ? Map.of() : until.offsets());
            readers.add(reader);
            subscriber.onSubscribe(reader);
            execute(reader::poll);
        });
    }

    @Override
    public Flowable<Event<byte[]>> follow(StreamCut from, int bufferBytes, IntConsumer listener) {
        segmentListener = listener;
        return read(NAME, ReadFrom.cut(from), null, EventFilter.NONE, bufferBytes);
    }

    @Override
    public void execute(Runnable task) {
        schedule(0, task);
    }

    @Override
    public void yieldThen(Runnable task) {
        schedule(0, task);
    }

    @Override
    public void schedule(long millis, Runnable task) {
        tasks.add(new Task(now + millis, order++, task));
    }

    @Override
    public long nowMillis() {
        return now;
    }

    final class Reader implements Subscription {
        private static final long FINISHED = StreamCut.END_OF_SEGMENT;

        private final Subscriber<? super Event<byte[]>> subscriber;
        private final Map<Long, Long> offsets;
        private final Map<Long, Long> ends;
        private long demand;

        Reader(Subscriber<? super Event<byte[]>> subscriber, Map<Long, Long> start, Map<Long, Long> ends) {
            this.subscriber = subscriber;
            this.offsets = new TreeMap<>(start);
            this.ends = ends;
        }

        @Override
        public void request(long count) {
            demand += count;
        }

        @Override
        public void cancel() {
            readers.remove(this);
        }

        void fail(Throwable cause) {
            cancel();
            subscriber.onError(cause);
        }

        private void poll() {
            if (!readers.contains(this)) {
                return;
            }
            long id = List.copyOf(offsets.keySet()).get(random.nextInt(offsets.size()));
            while (demand > 0 && hasEvent(id)) {
                emit(id);
            }
            if (!hasEvent(id) && continuesAfter(id)) {
                finish(id);
            }
            if ((isSealed || !ends.isEmpty())
                    && offsets.keySet().stream().noneMatch(open -> hasEvent(open) || continuesAfter(open))) {
                cancel();
                subscriber.onComplete();
            } else {
                schedule(1 + random.nextInt(30), this::poll);
            }
        }

        private boolean hasEvent(long id) {
            long offset = offsets.getOrDefault(id, FINISHED);
            return offset != FINISHED && offset < ends.getOrDefault(id, length(id));
        }

        private boolean continuesAfter(long id) {
            return !ends.containsKey(id) && !segment(id).successors.isEmpty();
        }

        private void emit(long id) {
            long offset = offsets.merge(id, (long) EVENT_BYTES, Long::sum) - EVENT_BYTES;
            StreamCut after = new StreamCut(NAME, offsets);
            demand--;
            Event<byte[]> event = new Event<>(
                    null,
                    new EventPointer(
                            SegmentName.of(NAME.scope(), NAME.name(), id).qualified(), offset, EVENT_BYTES),
                    () -> StreamCursor.of(after).toPosition());
            subscriber.onNext(at(id, offset).isLarge ? event : load(event));
        }

        private void finish(long id) {
            offsets.put(id, FINISHED);
            List<Long> successors = segment(id).successors;
            List<Long> predecessors = segment(successors.get(0)).predecessors;
            if (predecessors.stream().allMatch(other -> offsets.getOrDefault(other, 0L) == FINISHED)) {
                predecessors.forEach(offsets::remove);
                successors.forEach(successor -> offsets.put(successor, 0L));
            }
        }
    }
}
