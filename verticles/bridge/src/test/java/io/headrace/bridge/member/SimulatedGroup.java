/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.flow.FeedLoop;
import io.headrace.client.Delivery;
import io.headrace.client.Event;
import io.headrace.client.EventPointer;
import io.reactivex.rxjava3.core.BackpressureStrategy;
import io.reactivex.rxjava3.core.Flowable;
import io.reactivex.rxjava3.core.FlowableEmitter;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A reader group on one segment, which its oldest member owns. It offers one unfinished event per key, and skips an event after its last attempt. */
final class SimulatedGroup {
    /** An event, whose offset is its index. */
    static final class Job {
        final String key;
        final int offset;
        int failures;
        boolean isFinished;
        private @Nullable Attempt attempt;

        private Job(String key, int offset) {
            this.key = key;
            this.offset = offset;
        }
    }

    final List<Job> jobs = new ArrayList<>();

    private final FeedLoop loop;
    private final List<Member> members = new ArrayList<>();

    SimulatedGroup(FeedLoop loop) {
        this.loop = loop;
    }

    Job write(String key) {
        Job job = new Job(key, jobs.size());
        jobs.add(job);
        emitSoon();
        return job;
    }

    Flowable<Delivery<byte[]>> join(String node) {
        return Flowable.create(
                emitter -> {
                    Member member = new Member(node, emitter);
                    members.add(member);
                    emitter.setCancellable(() -> remove(member));
                    poll(member);
                },
                BackpressureStrategy.ERROR);
    }

    /** An emitter does not report requests. */
    private void poll(Member member) {
        if (members.contains(member)) {
            emit();
            loop.schedule(10, () -> poll(member));
        }
    }

    private void remove(Member member) {
        if (members.indexOf(member) == 0) {
            interrupt();
        }
        members.remove(member);
    }

    void crash(String node) {
        jobs.forEach(job -> job.attempt = null);
        members.removeIf(member -> member.node.equals(node));
    }

    /** Ends the owner's session, after which it offers all unfinished events again. */
    void interrupt() {
        for (Job job : jobs) {
            Optional.ofNullable(job.attempt).ifPresent(attempt -> attempt.onRecall.run());
            job.attempt = null;
        }
    }

    void fail(Throwable cause) {
        members.get(0).emitter.onError(cause);
    }

    private void emitSoon() {
        loop.execute(this::emit);
    }

    private void emit() {
        Set<String> busyKeys = new HashSet<>();
        for (Job job : jobs) {
            if (members.isEmpty() || members.get(0).emitter.requested() == 0) {
                return;
            }
            if (!job.isFinished && busyKeys.add(job.key) && job.attempt == null) {
                job.attempt = new Attempt(job);
                members.get(0).emitter.onNext(job.attempt);
            }
        }
    }

    private record Member(String node, FlowableEmitter<Delivery<byte[]>> emitter) {}

    private final class Attempt implements Delivery<byte[]> {
        private final Job job;
        private final Event<byte[]> event;
        private Runnable onRecall = () -> {};
        private boolean isAnswered;

        Attempt(Job job) {
            this.job = job;
            this.event = new Event<>(
                    new byte[0], new EventPointer("s/a/0.#epoch.0", job.offset, 8), WorkerEvent::noPosition);
        }

        @Override
        public Event<byte[]> event() {
            return event;
        }

        @Override
        public int attempt() {
            return job.failures + 1;
        }

        @Override
        public boolean ack() {
            return answer(() -> job.isFinished = true);
        }

        @Override
        public boolean nack(Throwable cause) {
            return answer(() -> job.isFinished = ++job.failures == SimulatedCluster.POOL.maxAttempts());
        }

        @Override
        public boolean release() {
            return answer(() -> {});
        }

        private boolean answer(Runnable effect) {
            if (isAnswered) {
                throw new AssertionError("event " + job.offset + " was answered twice");
            }
            isAnswered = true;
            if (job.attempt != this) {
                return false;
            }
            job.attempt = null;
            effect.run();
            emitSoon();
            return true;
        }

        @Override
        public void extendTimeout() {}

        @Override
        public void onRecall(Runnable action) {
            onRecall = action;
            if (job.attempt != this) {
                action.run();
            }
        }
    }
}
