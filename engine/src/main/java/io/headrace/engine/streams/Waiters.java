/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.streams.Work.Subject;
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

/**
 * Tracks callers whose replies are pending. A caller is either parked until its work completes, or its command is
 * queued until other work on the subject completes. Not persisted; bounded by count and by size.
 */
final class Waiters {
    /** Maximum number of queued commands per subject. */
    private static final int MAX_QUEUE = 64;

    /** Maximum number of parked callers across all subjects. */
    private static final int MAX_PARKED = 20_000;

    /** Maximum estimated heap usage of all queued commands. */
    private static final long MAX_QUEUED_BYTES = 32 << 20;

    private static final Failed TOO_MANY =
            new Failed(Code.RESOURCE_EXHAUSTED, "too many pending requests; retry later");
    private static final Failed TIMED_OUT = new Failed(
            Code.DEADLINE_EXCEEDED, "timed out waiting for the operation, which continues in the background");
    private static final Failed NOT_BEGUN = new Failed(
            Code.DEADLINE_EXCEEDED,
            "operation was not started because another operation is still in progress; retry later");

    /**
     * Heap size estimators for commands and mirror steps with potentially large payloads. Other types are negligible.
     */
    private static final Map<Class<?>, ToLongFunction<Object>> CONTENTS = Map.ofEntries(
            weighs(StreamCommand.TruncateStream.class, c -> weight(c.cut())),
            weighs(StreamCommand.UpdateStream.class, c -> weight(c.configuration())),
            weighs(
                    StreamCommand.Scale.class,
                    c -> 96L * (c.ranges().size() + c.sealedSegments().size())),
            weighs(StreamCommand.MirrorStream.class, c -> contents(c.step())),
            weighs(StreamCommand.MirrorReaderGroup.class, c -> weight(c.configuration())),
            weighs(StreamCommand.CreateReaderGroup.class, c -> weight(c.configuration())),
            weighs(StreamCommand.UpdateReaderGroup.class, c -> weight(c.configuration())),
            weighs(
                    MirrorStep.Begin.class,
                    step -> weight(step.configuration())
                            + step.history().stream()
                                    .mapToLong(Waiters::contents)
                                    .sum()),
            weighs(MirrorStep.Advance.class, step -> 64 + 64L * step.segments().size()),
            weighs(MirrorStep.Configure.class, step -> weight(step.configuration())),
            weighs(MirrorStep.Note.class, step -> weight(step.position())),
            weighs(MirrorStep.Truncate.class, step -> weight(step.cut())));

    /** The events that a caller can wait for. */
    enum Event {
        CREATED,
        UPDATED,
        TRUNCATED,
        SKIPPED,
        SEALED,
        DELETED,
        COMMITTED,
        ANSWERED
    }

    private record Key(Subject subject, Event event) {}

    /** A waiting caller. All callers have the same timeout, so they expire in arrival order. */
    private abstract static class Waiting {
        final ReplyTo<? super StreamReply> replyTo;
        final long untilMillis;

        Waiting(ReplyTo<? super StreamReply> replyTo, long untilMillis) {
            this.replyTo = replyTo;
            this.untilMillis = untilMillis;
        }
    }

    private static final class Parked extends Waiting {
        final Key key;

        Parked(Key key, ReplyTo<? super StreamReply> replyTo, long untilMillis) {
            super(replyTo, untilMillis);
            this.key = key;
        }
    }

    /** A command queued for later execution. */
    static final class Queued extends Waiting {
        private final Subject subject;
        private final StreamCommand command;

        private Queued(Subject subject, StreamCommand command, ReplyTo<? super StreamReply> replyTo, long untilMillis) {
            super(replyTo, untilMillis);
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
    private final StreamReply tooLong;
    private final StreamReply tooMany;

    /** All callers in arrival order, so that a tick only needs to visit expired ones. */
    private final Set<Waiting> waiting = new LinkedHashSet<>();

    private final Map<Key, Deque<Parked>> parked = new HashMap<>();
    private final Map<Subject, Deque<Queued>> queues = new HashMap<>();
    private int parkedCount;
    private long queuedBytes;

    private Waiters(long waitMillis, StreamReply tooLong, StreamReply tooMany) {
        this.waitMillis = waitMillis;
        this.tooLong = tooLong;
        this.tooMany = tooMany;
    }

    /** Creates a registry that replies with an error on timeout or overflow. */
    static Waiters failing(long waitMillis) {
        return new Waiters(waitMillis, TIMED_OUT, TOO_MANY);
    }

    /** Creates a registry that replies with {@code otherwise} on overflow or when a parked caller times out. */
    static Waiters content(long waitMillis, StreamReply otherwise) {
        return new Waiters(waitMillis, otherwise, otherwise);
    }

    void park(
            Subject subject, Event event, ReplyTo<? super StreamReply> replyTo, Turn<StreamCommand, StreamReply> turn) {
        if (parkedCount >= MAX_PARKED) {
            turn.replyConfirmed(replyTo, tooMany);
            return;
        }
        Parked caller = new Parked(new Key(subject, event), replyTo, turn.now() + waitMillis);
        parkedCount++;
        waiting.add(caller);
        parked.computeIfAbsent(caller.key, k -> new ArrayDeque<>(1)).add(caller);
        turn.setCaller(null);
    }

    /** Returns whether any caller is waiting for the event. */
    boolean isAwaited(Subject subject, Event event) {
        return parked.containsKey(new Key(subject, event));
    }

    void answer(Subject subject, Event event, StreamReply reply, Turn<StreamCommand, StreamReply> turn) {
        Deque<Parked> callers = parked.remove(new Key(subject, event));
        if (callers != null) {
            parkedCount -= callers.size();
            for (Parked caller : callers) {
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
        long weight = weight(command);
        if (queued(subject) >= MAX_QUEUE || queuedBytes + weight > MAX_QUEUED_BYTES) {
            turn.replyConfirmed(replyTo, tooMany);
            return;
        }
        Queued queued = new Queued(subject, command, replyTo, turn.now() + waitMillis);
        queuedBytes += weight;
        waiting.add(queued);
        queues.computeIfAbsent(subject, s -> new ArrayDeque<>(1)).add(queued);
        turn.setCaller(null);
    }

    /** Returns the number of commands queued for a subject. */
    int queued(Subject subject) {
        Deque<Queued> queue = queues.get(subject);
        return queue == null ? 0 : queue.size();
    }

    /** Removes and returns a subject's oldest queued command. The queue must not be empty. */
    Queued take(Subject subject) {
        Queued first = queues.getOrDefault(subject, new ArrayDeque<>(1)).getFirst();
        drop(first);
        return first;
    }

    /** Replies to callers that have timed out. */
    void tick(Turn<StreamCommand, StreamReply> turn) {
        while (!waiting.isEmpty()) {
            Waiting oldest = waiting.iterator().next();
            if (oldest.untilMillis > turn.now()) {
                return;
            }
            drop(oldest);
            turn.replyConfirmed(oldest.replyTo, oldest instanceof Queued ? NOT_BEGUN : tooLong);
        }
    }

    /** Removes a caller, which must be the first in its queue. */
    private void drop(Waiting oldest) {
        waiting.remove(oldest);
        if (oldest instanceof Parked caller) {
            parkedCount--;
            dropFirst(parked, caller.key);
        } else if (oldest instanceof Queued queued) {
            queuedBytes -= weight(queued.command);
            dropFirst(queues, queued.subject);
        }
    }

    private static <K, W> void dropFirst(Map<K, Deque<W>> all, K key) {
        all.computeIfPresent(key, (k, callers) -> {
            callers.removeFirst();
            return callers.isEmpty() ? null : callers;
        });
    }

    void lost(String reason) {
        waiting.forEach(caller -> caller.replyTo.lost(reason));
        waiting.clear();
        parked.clear();
        queues.clear();
    }

    private static <T> Map.Entry<Class<?>, ToLongFunction<Object>> weighs(Class<T> type, ToLongFunction<T> bytes) {
        return Map.entry(type, value -> bytes.applyAsLong(type.cast(value)));
    }

    private static long contents(Object commandOrStep) {
        return CONTENTS.getOrDefault(commandOrStep.getClass(), small -> 0).applyAsLong(commandOrStep);
    }

    /** Returns the estimated heap size of a command in bytes. */
    private static long weight(StreamCommand command) {
        return 1_024 + contents(command);
    }

    private static long weight(StreamCut cut) {
        return 96L * cut.offsets().size();
    }

    private static long weight(StreamConfiguration configuration) {
        return 512L * configuration.tags().size();
    }

    private static long weight(ReaderGroupConfiguration configuration) {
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
