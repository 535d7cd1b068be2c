/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.Lineage;
import io.headrace.engine.streams.api.MirrorStep;
import io.headrace.engine.streams.api.ReaderGroupConfiguration;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamConfiguration;
import io.headrace.engine.streams.api.StreamCut;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.Map;
import java.util.Set;
import java.util.function.ToLongFunction;
import org.jspecify.annotations.Nullable;

/**
 * Tracks callers whose replies are pending. A caller is either parked until its work completes, or its command is
 * queued until other work on the subject completes. Not persisted; bounded by count and by size.
 */
final class WaiterRegistry {
    /** Maximum number of queued commands per subject. */
    private static final int MAX_QUEUE = 64;

    /** Maximum number of parked callers across all subjects. */
    private static final int MAX_PARKED = 20_000;

    /** Maximum estimated heap usage of all queued commands. */
    private static final long MAX_QUEUED_BYTES = 32 << 20;

    private static final Failed TOO_MANY = new Failed(
            Code.RESOURCE_EXHAUSTED,
            "too many pending requests (limits: " + MAX_QUEUE + " for one stream or scope, " + MAX_PARKED + " or "
                    + (MAX_QUEUED_BYTES >> 20) + " MiB for all); retry in a second");
    private static final Failed TIMED_OUT = new Failed(
            Code.DEADLINE_EXCEEDED, "timed out waiting for the operation, which continues in the background");
    private static final Failed NOT_STARTED = new Failed(
            Code.DEADLINE_EXCEEDED,
            "operation was not started because another operation is still in progress; retry later");

    /**
     * Heap size estimators for commands and mirror steps with potentially large payloads. Other types are negligible.
     */
    private static final Map<Class<?>, ToLongFunction<Object>> PAYLOAD_ESTIMATORS = Map.ofEntries(
            estimator(StreamCommand.TruncateStream.class, c -> estimateBytes(c.cut())),
            estimator(StreamCommand.UpdateStream.class, c -> estimateBytes(c.configuration())),
            estimator(
                    StreamCommand.Scale.class,
                    c -> 96L * (c.ranges().size() + c.sealedSegments().size())),
            estimator(StreamCommand.MirrorStream.class, c -> payloadBytes(c.step())),
            estimator(StreamCommand.MirrorReaderGroup.class, c -> estimateBytes(c.configuration())),
            estimator(StreamCommand.CreateReaderGroup.class, c -> estimateBytes(c.configuration())),
            estimator(StreamCommand.UpdateReaderGroup.class, c -> estimateBytes(c.configuration())),
            estimator(
                    MirrorStep.Begin.class,
                    step -> estimateBytes(step.configuration())
                            + estimateBytes(step.lineage())
                            + step.history().stream()
                                    .mapToLong(WaiterRegistry::payloadBytes)
                                    .sum()),
            estimator(
                    MirrorStep.Advance.class, step -> 64 + 64L * step.segments().size()),
            estimator(
                    MirrorStep.Configure.class,
                    step -> estimateBytes(step.configuration()) + estimateBytes(step.lineage())),
            estimator(MirrorStep.Release.class, step -> step.lengths() == null ? 0 : estimateBytes(step.lengths())),
            estimator(MirrorStep.RecordWatermark.class, step -> estimateBytes(step.position())),
            estimator(MirrorStep.Truncate.class, step -> estimateBytes(step.cut())));

    /** The events that a caller can wait for. */
    enum Event {
        CREATED,
        UPDATED,
        TRUNCATED,
        SKIPPED,
        SEALED,
        DELETED,
        COMMITTED,
        QUERY_COMPLETED
    }

    private record Key(Subject subject, Event event) {}

    /** A waiting caller. All callers have the same timeout, so they expire in arrival order. */
    abstract static class Waiter {
        final ReplyTo<? super StreamReply> replyTo;
        final long deadlineMillis;

        Waiter(ReplyTo<? super StreamReply> replyTo, long deadlineMillis) {
            this.replyTo = replyTo;
            this.deadlineMillis = deadlineMillis;
        }
    }

    private static final class ParkedCaller extends Waiter {
        final Key key;

        ParkedCaller(Key key, ReplyTo<? super StreamReply> replyTo, long deadlineMillis) {
            super(replyTo, deadlineMillis);
            this.key = key;
        }
    }

    /** A command queued for later execution. */
    static final class QueuedCommand extends Waiter {
        private final Subject subject;
        private final StreamCommand command;

        private QueuedCommand(
                Subject subject, StreamCommand command, ReplyTo<? super StreamReply> replyTo, long deadlineMillis) {
            super(replyTo, deadlineMillis);
            this.subject = subject;
            this.command = command;
        }

        StreamCommand command() {
            return command;
        }

        ReplyTo<? super StreamReply> replyTo() {
            return replyTo;
        }
    }

    private final long waitMillis;
    private final StreamReply timeoutReply;
    private final StreamReply overflowReply;

    /** All callers in arrival order, so that a tick only needs to visit expired ones. */
    private final Set<Waiter> waiting = new LinkedHashSet<>();

    private final Map<Key, Deque<ParkedCaller>> parked = new HashMap<>();
    private final Map<Subject, Deque<QueuedCommand>> queues = new HashMap<>();
    private int parkedCount;
    private long queuedBytes;

    private WaiterRegistry(long waitMillis, StreamReply timeoutReply, StreamReply overflowReply) {
        this.waitMillis = waitMillis;
        this.timeoutReply = timeoutReply;
        this.overflowReply = overflowReply;
    }

    /** Creates a registry that replies with an error on timeout or overflow. */
    static WaiterRegistry failing(long waitMillis) {
        return new WaiterRegistry(waitMillis, TIMED_OUT, TOO_MANY);
    }

    /** Creates a registry that replies with {@code fallback} on overflow or when a parked caller times out. */
    static WaiterRegistry withFallback(long waitMillis, StreamReply fallback) {
        return new WaiterRegistry(waitMillis, fallback, fallback);
    }

    void park(
            Subject subject, Event event, ReplyTo<? super StreamReply> replyTo, Turn<StreamCommand, StreamReply> turn) {
        if (parkedCount >= MAX_PARKED) {
            turn.replyConfirmed(replyTo, overflowReply);
            return;
        }
        ParkedCaller caller = new ParkedCaller(new Key(subject, event), replyTo, turn.now() + waitMillis);
        parkedCount++;
        waiting.add(caller);
        parked.computeIfAbsent(caller.key, k -> new ArrayDeque<>(1)).add(caller);
        turn.setCaller(null);
    }

    /** Returns whether any caller is waiting for the event. */
    boolean hasWaiters(Subject subject, Event event) {
        return parked.containsKey(new Key(subject, event));
    }

    void complete(Subject subject, Event event, StreamReply reply, Turn<StreamCommand, StreamReply> turn) {
        Deque<ParkedCaller> callers = parked.remove(new Key(subject, event));
        if (callers != null) {
            parkedCount -= callers.size();
            for (ParkedCaller caller : callers) {
                waiting.remove(caller);
                turn.reply(caller.replyTo, reply);
            }
        }
    }

    void enqueue(
            Subject subject,
            StreamCommand command,
            ReplyTo<? super StreamReply> replyTo,
            Turn<StreamCommand, StreamReply> turn) {
        long size = estimateBytes(command);
        // All readers of a stream may open its mark stream at once, while that is being created.
        boolean isMark = subject instanceof Subject.OfStream key && key.stream().isMark();
        if ((queued(subject) >= MAX_QUEUE && !isMark) || queuedBytes + size > MAX_QUEUED_BYTES) {
            turn.replyConfirmed(replyTo, overflowReply);
            return;
        }
        QueuedCommand queued = new QueuedCommand(subject, command, replyTo, turn.now() + waitMillis);
        queuedBytes += size;
        waiting.add(queued);
        queues.computeIfAbsent(subject, s -> new ArrayDeque<>(1)).add(queued);
        turn.setCaller(null);
    }

    /** Returns the number of commands queued for a subject. */
    int queued(Subject subject) {
        Deque<QueuedCommand> queue = queues.get(subject);
        return queue == null ? 0 : queue.size();
    }

    /** Removes and returns a subject's oldest queued command. The queue must not be empty. */
    QueuedCommand take(Subject subject) {
        QueuedCommand first = queues.getOrDefault(subject, new ArrayDeque<>(1)).getFirst();
        drop(first);
        return first;
    }

    /** Replies to callers that have timed out. */
    void tick(Turn<StreamCommand, StreamReply> turn) {
        while (!waiting.isEmpty()) {
            Waiter oldest = waiting.iterator().next();
            if (oldest.deadlineMillis > turn.now()) {
                return;
            }
            drop(oldest);
            turn.replyConfirmed(oldest.replyTo, oldest instanceof QueuedCommand ? NOT_STARTED : timeoutReply);
        }
    }

    /** Removes a caller, which must be the first in its queue. */
    private void drop(Waiter oldest) {
        waiting.remove(oldest);
        if (oldest instanceof ParkedCaller caller) {
            parkedCount--;
            dropFirst(parked, caller.key);
        } else if (oldest instanceof QueuedCommand queued) {
            queuedBytes -= estimateBytes(queued.command);
            dropFirst(queues, queued.subject);
        }
    }

    private static <K, W> void dropFirst(Map<K, Deque<W>> all, K key) {
        all.computeIfPresent(key, (k, callers) -> {
            callers.removeFirst();
            return callers.isEmpty() ? null : callers;
        });
    }

    void onPartitionLost(String reason) {
        waiting.forEach(caller -> caller.replyTo.lost(reason));
        waiting.clear();
        parked.clear();
        queues.clear();
    }

    private static <T> Map.Entry<Class<?>, ToLongFunction<Object>> estimator(Class<T> type, ToLongFunction<T> bytes) {
        return Map.entry(type, value -> bytes.applyAsLong(type.cast(value)));
    }

    private static long payloadBytes(Object commandOrStep) {
        return PAYLOAD_ESTIMATORS
                .getOrDefault(commandOrStep.getClass(), ignored -> 0)
                .applyAsLong(commandOrStep);
    }

    /** Returns the estimated heap size of a command in bytes. */
    private static long estimateBytes(StreamCommand command) {
        return 1_024 + payloadBytes(command);
    }

    private static long estimateBytes(@Nullable Lineage lineage) {
        return lineage == null
                ? 0
                : lineage.forks().stream()
                        .mapToLong(fork -> 64 + estimateBytes(fork.end()))
                        .sum();
    }

    private static long estimateBytes(StreamCut cut) {
        return 96L * cut.offsets().size();
    }

    private static long estimateBytes(StreamConfiguration configuration) {
        return 512L * configuration.tags().size();
    }

    private static long estimateBytes(ReaderGroupConfiguration configuration) {
        long entries = 0;
        for (StreamCut cut : configuration.startCuts().values()) {
            entries += 8 + cut.offsets().size();
        }
        for (StreamCut cut : configuration.endCuts().values()) {
            entries += 8 + cut.offsets().size();
        }
        return 96 * entries;
    }
}
