/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.wire;

import io.headrace.codecs.wire.TableRequest.UpdateId;
import io.vertx.core.Future;
import java.util.BitSet;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * Assigns the IDs of table updates. A segment remembers only the last update of each writer, so concurrent updates get different
 * writers. Each takes the first idle one, which limits the segment's state to the highest concurrency. Confined to the event loop.
 */
final class UpdateIdAllocator {
    /** An odd constant that spreads the writer IDs, because the server looks for expired ones next to new ones. */
    private static final long SPREAD = 0x9E3779B97F4A7C15L;

    private final UUID firstWriter = UUID.randomUUID();

    /** The busy writers of each segment that has updates in flight. */
    private final Map<String, BitSet> busyWriters = new HashMap<>();

    /** Shared by all writers, so that idle ones need no state. */
    private long lastSequence;

    /** Runs an update with a new ID. The update must not be sent again after its future has completed. */
    <T> Future<T> withId(String segment, Function<UpdateId, Future<T>> update) {
        BitSet busy = busyWriters.computeIfAbsent(segment, name -> new BitSet());
        int index = busy.nextClearBit(0);
        busy.set(index);
        UUID writer = new UUID(
                firstWriter.getMostSignificantBits() + index * SPREAD, firstWriter.getLeastSignificantBits() + index);
        return update.apply(new UpdateId(writer, ++lastSequence)).andThen(done -> {
            busy.clear(index);
            if (busy.isEmpty()) {
                busyWriters.remove(segment);
            }
        });
    }
}
