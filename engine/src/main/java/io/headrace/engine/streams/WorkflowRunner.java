/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import io.headrace.codecs.flow.Backoff;
import io.headrace.codecs.name.Slots;
import io.headrace.engine.calls.CallStamp;
import io.headrace.engine.dispatch.TypeTable;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.InternalCommand;
import io.headrace.engine.streams.api.InternalCommand.CallDone;
import io.headrace.engine.streams.api.SegmentCallSender;
import io.headrace.engine.streams.api.StreamCallSender;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamName;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamsOptions;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs workflow steps: sends the calls of a step, retries those that are rejected or time out, and notifies the
 * {@link Workflow} once all have taken effect. Not persisted: pending work is stored in the state, and a new owner
 * restarts the current step of each work item.
 */
final class WorkflowRunner {
    private static final Logger LOG = LoggerFactory.getLogger(WorkflowRunner.class);

    /** Maximum number of in-flight calls per run. */
    private static final int MAX_IN_FLIGHT_PER_RUN = 32;

    /** Maximum number of in-flight calls per segment slot. Each call carries the numbers of all of them. */
    static final int MAX_IN_FLIGHT_PER_SLOT = 512;

    /** Maximum number of calls per rank in runs that have released their permit, about 10 MB of heap. */
    static final int MAX_STALLED_CALLS = 10_000;

    private static final long FIRST_RETRY_MILLIS = 100;
    private static final long MAX_RETRY_MILLIS = 2_000;
    private static final long WARNING_INTERVAL_MILLIS = 1_000;

    private final SegmentCallSender segments;
    private final StreamCallSender streams;
    private final Consumer<StreamCommand> self;
    private final long callTimeoutMillis;
    private final int maxRuns;

    private final TypeTable<Work, Workflow> workflows = new TypeTable<>(Work.class);
    private final Map<Class<?>, Workflow> transientWorkflows = new HashMap<>();

    private final Map<Rank, Lane> lanes = new EnumMap<>(Rank.class);
    private final Map<Long, Run> runs = new LinkedHashMap<>();
    private final Map<Subject, Run> bySubject = new HashMap<>();

    /** The number of waiting and running steps, by the name of their {@link StreamEntry}. */
    private final Map<StreamName, Integer> stepsByEntry = new HashMap<>();

    private final WorkflowCallTracker toSegments;
    private final WorkflowCallTracker toStreams;
    private long lastRun;
    private long nextWarning;

    WorkflowRunner(
            SegmentCallSender segments,
            StreamCallSender streams,
            Consumer<StreamCommand> self,
            StreamsOptions options) {
        this.toSegments = new WorkflowCallTracker(options.partition());
        this.toStreams = new WorkflowCallTracker(options.partition());
        this.segments = segments;
        this.streams = streams;
        this.self = self;
        this.callTimeoutMillis = options.callMillis();
        this.maxRuns = options.maxRuns();
    }

    /** Registers the workflow for a work type. */
    void register(Class<? extends Work> type, Workflow workflow) {
        workflows.put(type, workflow);
    }

    /** Registers the workflow for a subject type that has no stored {@link Work}. */
    void registerTransient(Class<? extends Subject> type, Workflow workflow) {
        transientWorkflows.put(type, workflow);
    }

    /** Verifies that every work type has a workflow. */
    void check() {
        workflows.check();
    }

    /** Returns the workflow for a subject's current work, or null if none. */
    private @Nullable Workflow workflowOf(Subject subject, StreamsState state) {
        Work work = state.work(subject);
        return work == null ? transientWorkflows.get(subject.getClass()) : workflows.get(work);
    }

    /** Prevents deadlock: work waits only for work of a lower rank, in this or another partition. */
    private enum Rank {
        /** Calls only segments. */
        LEAF,
        /** May wait for its mark stream. */
        STREAM,
        /** May wait for its state stream. */
        GROUP,
        SCOPE;

        static Rank of(Subject subject) {
            if (subject instanceof Subject.OfScope) {
                return SCOPE;
            } else if (subject instanceof Subject.OfGroup) {
                return GROUP;
            }
            return subject instanceof Subject.OfStream s && !s.stream().isMark() ? STREAM : LEAF;
        }
    }

    /**
     * The concurrency permits of one rank. With a shared pool, work could hold the last permit that its dependency
     * needs.
     */
    private static final class Lane {
        final Set<Subject> waiting = new LinkedHashSet<>();
        int running;

        /** Number of calls in runs that have released their permit. */
        int stalledCalls;
    }

    private Lane laneOf(Subject subject) {
        return lanes.computeIfAbsent(Rank.of(subject), rank -> new Lane());
    }

    /** One execution of a workflow step. */
    private static final class Run {
        final long id;
        final Subject subject;
        final Workflow workflow;
        final List<Call> calls;
        final List<@Nullable SegmentReply> replies;
        final List<StreamReply> streamReplies = new ArrayList<>();
        final boolean[] completed;
        final int[] attempts;
        /** The sequence numbers of the calls sent so far. */
        final long[] numbers;
        /** The retry time of each call, or 0 if the call has not been sent. */
        final long[] due;

        boolean hasPermit = true;
        int remaining;
        int inFlight;
        int next;
        long nextDue = Long.MAX_VALUE;

        Run(long id, Subject subject, Workflow workflow, List<Call> calls) {
            this.id = id;
            this.subject = subject;
            this.workflow = workflow;
            this.calls = calls;
            this.replies = new ArrayList<>(Collections.nCopies(calls.size(), null));
            this.completed = new boolean[calls.size()];
            this.attempts = new int[calls.size()];
            this.numbers = new long[calls.size()];
            this.due = new long[calls.size()];
            this.remaining = calls.size();
        }
    }

    /**
     * Initializes the runner for a new partition owner.
     *
     * @param firstRun the starting point for run IDs, chosen so that replies to a previous owner do not match this
     *     owner's runs
     */
    void initialize(long owner, long firstRun) {
        toSegments.setOwner(owner);
        toStreams.setOwner(owner);
        lastRun = firstRun;
    }

    /** Returns whether an incoming call was sent by this partition and is still in flight. */
    boolean isInFlight(CallStamp stamp, StreamCommand command) {
        return toStreams.isInFlight(slotOf(command), stamp);
    }

    private static int slotOf(StreamCommand command) {
        return Slots.ofScope(command.scope());
    }

    private static int slotOf(SegmentCommand command) {
        return Slots.of(command.segment());
    }

    /** Schedules the subject's current step to start at the end of this turn. */
    void start(Subject subject) {
        if (!bySubject.containsKey(subject) && laneOf(subject).waiting.add(subject)) {
            countStep(subject, 1);
        }
    }

    private void countStep(Subject subject, int change) {
        StreamName stream = subject.stream();
        if (stream != null) {
            stepsByEntry.merge(stream.withoutMark(), change, (a, b) -> a + b == 0 ? null : a + b);
        }
    }

    /** Returns whether a step needs a {@link StreamEntry}. Steps cannot wait for it to be loaded again. */
    boolean usesEntry(StreamName entry) {
        return stepsByEntry.containsKey(entry);
    }

    boolean isRunning(Subject subject) {
        return bySubject.containsKey(subject) || laneOf(subject).waiting.contains(subject);
    }

    /** Starts one pending step. Returns false if no step is pending or the concurrency limit is reached. */
    boolean runNext(StreamsContext context) {
        for (Lane lane : lanes.values()) {
            if (!lane.waiting.isEmpty() && lane.running < maxRuns) {
                runNext(lane, context);
                return true;
            }
        }
        return false;
    }

    private void runNext(Lane lane, StreamsContext context) {
        Subject subject = lane.waiting.iterator().next();
        lane.waiting.remove(subject);
        countStep(subject, -1);
        Workflow workflow = workflowOf(subject, context.state());
        if (workflow == null) {
            return;
        }
        List<Call> calls = workflow.calls(subject, context);
        if (calls.isEmpty()) {
            workflow.onStepCompleted(subject, new CallResults(List.of(), List.of(), List.of()), context);
            return;
        }
        Run run = new Run(++lastRun, subject, workflow, calls);
        lane.running++;
        runs.put(run.id, run);
        bySubject.put(subject, run);
        countStep(subject, 1);
        send(run, context);
    }

    /** Handles the reply to a call, or the loss of the call. */
    void onCallDone(CallDone done, StreamsContext context) {
        Run run = runs.get(done.run());
        if (run == null || done.call() >= run.completed.length || run.completed[done.call()]) {
            return;
        }
        int index = done.call();
        Call call = run.calls.get(index);
        SegmentReply segmentReply = done.segmentReply();
        StreamReply streamReply = done.streamReply();
        boolean accepted;
        if (call instanceof Call.ToSegment c) {
            accepted = segmentReply != null && c.accepts(segmentReply);
        } else {
            accepted = streamReply != null && TerminalReplies.isTerminal(((Call.ToStream) call).command(), streamReply);
        }
        if (!accepted) {
            retryLater(run, index, segmentReply == null ? streamReply : segmentReply, context);
            return;
        }
        complete(run, index);
        run.completed[index] = true;
        run.replies.set(index, segmentReply);
        if (streamReply != null) {
            run.streamReplies.add(streamReply);
        }
        run.remaining--;
        run.inFlight--;
        if (run.remaining > 0) {
            send(run, context);
        } else {
            runs.remove(run.id);
            bySubject.remove(run.subject);
            countStep(run.subject, -1);
            removeFromLane(run);
            run.workflow.onStepCompleted(
                    run.subject, new CallResults(run.calls, run.replies, run.streamReplies), context);
        }
    }

    private void removeFromLane(Run run) {
        Lane lane = laneOf(run.subject);
        if (run.hasPermit) {
            lane.running--;
        } else {
            lane.stalledCalls -= run.calls.size();
        }
    }

    /**
     * Releases the permit of a retrying run so that others can start, because retries continue as long as a partition
     * is unreachable. The run keeps its permit if too many calls are already stalled.
     */
    private void releasePermit(Run run) {
        Lane lane = laneOf(run.subject);
        if (run.hasPermit && lane.stalledCalls + run.calls.size() <= MAX_STALLED_CALLS) {
            run.hasPermit = false;
            lane.running--;
            lane.stalledCalls += run.calls.size();
        }
    }

    private void complete(Run run, int index) {
        if (run.calls.get(index) instanceof Call.ToSegment c) {
            toSegments.complete(slotOf(c.command()), run.numbers[index]);
        } else if (run.calls.get(index) instanceof Call.ToStream c) {
            toStreams.complete(slotOf(c.command()), run.numbers[index]);
        }
    }

    private void retryLater(Run run, int index, @Nullable Object reply, StreamsContext context) {
        int attempts = run.attempts[index];
        long delay = Backoff.delayMillis(attempts, FIRST_RETRY_MILLIS, MAX_RETRY_MILLIS);
        run.due[index] = Math.min(run.due[index], context.now() + delay);
        run.nextDue = Math.min(run.nextDue, run.due[index]);
        if (attempts % 10 == 5 && context.now() >= nextWarning) {
            nextWarning = context.now() + WARNING_INTERVAL_MILLIS;
            LOG.warn(
                    "Workflow call for {} is still failing after {} attempts: {} -> {}",
                    run.subject,
                    attempts,
                    run.calls.get(index),
                    reply);
        }
    }

    /** Retries the calls that are due. */
    void tick(StreamsContext context) {
        for (Run run : runs.values()) {
            if (run.nextDue > context.now()) {
                continue;
            }
            run.nextDue = Long.MAX_VALUE;
            for (int i = 0; i < run.next; i++) {
                if (run.completed[i]) {
                    continue;
                }
                if (run.due[i] <= context.now()) {
                    sendCall(run, i, context);
                }
                run.nextDue = Math.min(run.nextDue, run.due[i]);
            }
        }
    }

    private void send(Run run, StreamsContext context) {
        while (run.inFlight < MAX_IN_FLIGHT_PER_RUN && run.next < run.calls.size()) {
            run.inFlight++;
            sendCall(run, run.next++, context);
        }
    }

    private void sendCall(Run run, int index, StreamsContext context) {
        if (run.attempts[index]++ > 0) {
            releasePermit(run);
        }
        run.due[index] = context.now() + callTimeoutMillis;
        run.nextDue = Math.min(run.nextDue, run.due[index]);
        Call call = run.calls.get(index);
        if (call instanceof Call.ToSegment c) {
            sendCall(run, index, c.command(), context);
        } else {
            sendCall(run, index, ((Call.ToStream) call).command(), context);
        }
    }

    private void sendCall(Run run, int index, SegmentCommand command, StreamsContext context) {
        int slot = slotOf(command);
        if (run.numbers[index] == 0) {
            if (toSegments.inFlightCount(slot) >= MAX_IN_FLIGHT_PER_SLOT) {
                retryLater(run, index, "not sent: too many in-flight calls to this slot", context);
                return;
            }
            run.numbers[index] = toSegments.next(slot);
        }
        long id = run.id;
        ReplyTo<SegmentReply> replyTo = new ReplyTo<>() {
            @Override
            public void reply(SegmentReply reply) {
                self.accept(new CallDone(id, index, reply, null));
            }

            @Override
            public void lost(String reason) {
                self.accept(new CallDone(id, index, null, null));
            }
        };
        SegmentCommand.WorkflowCall called =
                new SegmentCommand.WorkflowCall(toSegments.stamp(slot, run.numbers[index]), command);
        context.turn().afterCommit(() -> segments.call(called, replyTo));
    }

    private void sendCall(Run run, int index, StreamCommand command, StreamsContext context) {
        int slot = slotOf(command);
        if (run.numbers[index] == 0) {
            run.numbers[index] = toStreams.next(slot);
        }
        long id = run.id;
        ReplyTo<StreamReply> replyTo = new ReplyTo<>() {
            @Override
            public void reply(StreamReply reply) {
                self.accept(new CallDone(id, index, null, reply));
            }

            @Override
            public void lost(String reason) {
                self.accept(new CallDone(id, index, null, null));
            }
        };
        InternalCommand.WorkflowCall called =
                new InternalCommand.WorkflowCall(toStreams.stamp(slot, run.numbers[index]), command);
        context.turn().afterCommit(() -> streams.call(called, replyTo));
    }
}
