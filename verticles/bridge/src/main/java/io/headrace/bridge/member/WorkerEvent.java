/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.LargeEventFetcher;
import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.DamagedDataException;
import io.headrace.client.DeadLetter;
import io.headrace.client.Event;
import io.headrace.client.Position;
import io.headrace.client.TruncatedException;
import io.headrace.formats.EventJson;
import io.netty.channel.Channel;
import io.vertx.core.Future;
import io.vertx.core.json.JsonObject;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * An event that a pool has leased to a worker. Immutable.
 *
 * @param delivery the ID of the lease
 * @param event has only a pointer if it is large, so that the gateway reads it when it has the memory
 * @param isDeadLetter whether that pointer is the address of a dead letter that is being replayed
 */
public record WorkerEvent(String delivery, int attempt, Event<byte[]> event, boolean isDeadLetter) {
    /** Returns whether an event has its contents. */
    public static boolean isLoaded(Event<?> event) {
        return event.hasValue() || event.isTombstone();
    }

    /** Stands in for the position of an event that has left its member, which workers do not receive. */
    @SuppressWarnings("DoNotCallSuggester") // It serves as a supplier.
    public static Position noPosition() {
        throw new UnsupportedOperationException("the event of a worker has no position");
    }

    /** Adds the fields that precede those of the event in the worker's message. */
    public JsonObject putFields(JsonObject message) {
        return message.put(PeerMessage.DELIVERY, delivery)
                .put("attempt", attempt)
                .put("stream", EventJson.segmentOf(event.pointer()).scopedStream());
    }

    /**
     * Reads a large event once the peer has the memory, and sends it.
     *
     * @param sender its future completes when the event no longer occupies memory
     * @param skipper must acknowledge the delivery, which has no event for this group or whose event no longer exists
     * @return fails if the event could not be read, and the worker must be told
     */
    public Future<Void> load(
            LargeEventFetcher fetcher,
            @Nullable Channel peer,
            String group,
            BooleanSupplier isWanted,
            Function<WorkerEvent, Future<Void>> sender,
            Runnable skipper) {
        return fetcher.deliver(peer, event, isWanted, fetched -> {
                    Optional<Event<byte[]>> own = eventFor(group, fetched);
                    if (own.isEmpty()) {
                        skipper.run();
                        return Future.succeededFuture();
                    }
                    return sender.apply(new WorkerEvent(delivery, attempt, own.get(), false))
                            .otherwiseEmpty();
                })
                .recover(cause -> {
                    boolean isSkippedDamage =
                            cause instanceof DamagedDataException damage && damage.resumeOffset() >= 0;
                    // Otherwise, each worker in turn would report the same loss.
                    if (isSkippedDamage || (cause instanceof TruncatedException && isWanted.getAsBoolean())) {
                        skipper.run();
                    }
                    return isSkippedDamage ? Future.succeededFuture() : Future.failedFuture(cause);
                });
    }

    /** The client does this itself for an event that it reads with its headers. */
    private Optional<Event<byte[]>> eventFor(String group, Event<byte[]> fetched) {
        return isDeadLetter
                ? DeadLetter.originalOf(fetched, group)
                : Optional.of(fetched)
                        .filter(copy ->
                                DeadLetter.replayedFor(copy).orElse(group).equals(group));
    }
}
