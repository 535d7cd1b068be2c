/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.verticles.gateway.read;

import io.headrace.client.Administration;
import io.headrace.client.EventPointer;
import io.headrace.client.StreamCut;
import io.headrace.client.StreamName;
import io.headrace.formats.EventJson;
import io.reactivex.rxjava3.core.Completable;
import io.reactivex.rxjava3.core.Single;
import java.time.Instant;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Looks up when the server received events. Each step covers one time index entry of every segment, so the cost depends
 * on the number of entries rather than events. Steps run one after another on the client's event loops.
 */
final class ReceiveTimeLookup {
    private final Administration admin;
    private final StreamName stream;
    private final Map<Long, Deque<EventPointer>> remaining = new HashMap<>();
    private final Map<EventPointer, Instant> times = new HashMap<>();

    private ReceiveTimeLookup(Administration admin, StreamName stream) {
        this.admin = admin;
        this.stream = stream;
    }

    /**
     * Emits the earliest possible receive time of each event, except for events that have since been deleted.
     *
     * @param pointers in ascending order within each segment
     */
    static Single<Map<EventPointer, Instant>> of(Administration admin, StreamName stream, List<EventPointer> pointers) {
        if (pointers.isEmpty()) {
            return Single.just(Map.of());
        }
        ReceiveTimeLookup lookup = new ReceiveTimeLookup(admin, stream);
        for (EventPointer pointer : pointers) {
            lookup.remaining
                    .computeIfAbsent(EventJson.segmentOf(pointer).id(), id -> new ArrayDeque<>())
                    .add(pointer);
        }
        return Completable.defer(lookup::step)
                .repeatUntil(lookup.remaining::isEmpty)
                .toSingleDefault(lookup.times);
    }

    private Completable step() {
        return admin.timesOf(new StreamCut(stream, nextOffsets(0)))
                .flatMap(found -> admin.eventsFrom(stream, nextOffsets(1)).doOnSuccess(ends -> assign(found, ends)))
                .ignoreElement();
    }

    private Map<Long, Long> nextOffsets(int shift) {
        Map<Long, Long> offsets = new HashMap<>();
        remaining.forEach(
                (segment, pointers) -> offsets.put(segment, pointers.element().offset() + shift));
        return offsets;
    }

    private void assign(Map<Long, Instant> entryTimes, Map<Long, Long> entryEnds) {
        remaining.forEach((segment, pointers) -> {
            Instant time = entryTimes.get(segment);
            long end = entryEnds.getOrDefault(segment, Long.MAX_VALUE);
            do {
                EventPointer pointer = pointers.remove();
                if (time != null) {
                    times.put(pointer, time);
                }
            } while (!pointers.isEmpty() && pointers.element().offset() < end);
        });
        remaining.values().removeIf(Deque::isEmpty);
    }
}
