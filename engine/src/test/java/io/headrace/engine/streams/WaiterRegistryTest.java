/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams;

import static io.headrace.engine.streams.StreamsFixtures.S;
import static org.assertj.core.api.Assertions.assertThat;

import io.headrace.engine.partition.LogRecord;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.streams.WaiterRegistry.Event;
import io.headrace.engine.streams.Work.Subject;
import io.headrace.engine.streams.api.StreamCommand;
import io.headrace.engine.streams.api.StreamReply;
import io.headrace.engine.streams.api.StreamReply.Code;
import io.headrace.engine.streams.api.StreamReply.Failed;
import io.headrace.engine.streams.api.StreamReply.UpdateStreamStatus;
import io.netty.buffer.ByteBuf;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class WaiterRegistryTest {
    private static final long WAIT = 1_000;

    /** A turn that counts clock reads. A tick reads the clock once per visited caller. */
    private static final class CountingTurn implements Turn<StreamCommand, StreamReply> {
        long now;
        int clockReads;

        @Override
        public long now() {
            clockReads++;
            return now;
        }

        @Override
        public long epoch() {
            return 1;
        }

        @Override
        public RandomGenerator random() {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void log(LogRecord record) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void reply(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            replyTo.reply(reply);
        }

        @Override
        public void replyConfirmed(ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            replyTo.reply(reply);
        }

        @Override
        public void replyConfirmed(long frame, ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void replyAfter(long frame, ReplyTo<? super StreamReply> replyTo, StreamReply reply) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void setCaller(@Nullable ReplyTo<? super StreamReply> caller) {}

        @Override
        public void mustSucceed() {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void afterCommit(Runnable output) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public long committedFrame() {
            return 0;
        }

        @Override
        public long reclaimBelow() {
            return 0;
        }

        @Override
        public @Nullable ByteBuf frame(long frame) {
            return null;
        }

        @Override
        public void prefetch(long frame, int bytes) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void executeWhenLoaded(long frame, StreamCommand command, ReplyTo<? super StreamReply> replyTo) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void executeLater(StreamCommand command, ReplyTo<? super StreamReply> replyTo) {
            throw new AssertionError("unexpected call");
        }

        @Override
        public void executeAfterDeferred(StreamCommand command) {
            throw new AssertionError("unexpected call");
        }
    }

    /** Records each reply with the caller's name. */
    private final class Caller implements ReplyTo<StreamReply> {
        private final String name;

        Caller(String name) {
            this.name = name;
        }

        @Override
        public void reply(StreamReply reply) {
            replies.add(name + " " + (reply instanceof Failed failed ? failed.code() : reply));
            if (reply instanceof Failed failed) {
                reasons.add(failed.message());
            }
        }

        @Override
        public void lost(String reason) {
            replies.add(name + " " + reason);
        }
    }

    private final WaiterRegistry waiters = WaiterRegistry.failing(WAIT);
    private final CountingTurn turn = new CountingTurn();
    private final List<String> replies = new ArrayList<>();
    private final List<String> reasons = new ArrayList<>();

    private static Subject subject(int number) {
        return new Subject.OfTransaction(S, new UUID(0, number));
    }

    private void park(int subject, Event event, String name) {
        waiters.park(subject(subject), event, new Caller(name), turn);
    }

    private void enqueue(int subject, String name) {
        waiters.enqueue(subject(subject), new StreamCommand.SealStream(S), new Caller(name), turn);
    }

    @Test
    void timesOutCallersInArrivalOrder() {
        park(1, Event.SEALED, "a");
        turn.now = 10;
        enqueue(2, "b");
        turn.now = 20;
        park(1, Event.SEALED, "c");
        park(3, Event.CREATED, "d");
        turn.now = WAIT + 10;
        waiters.tick(turn);
        assertThat(replies).containsExactly("a " + Code.DEADLINE_EXCEEDED, "b " + Code.DEADLINE_EXCEEDED);
        assertThat(reasons.get(0)).contains("continues in the background");
        assertThat(reasons.get(1)).contains("was not started");
        assertThat(waiters.queued(subject(2))).isZero();
        assertThat(waiters.hasWaiters(subject(1), Event.SEALED)).isTrue();
        replies.clear();
        waiters.complete(subject(1), Event.SEALED, UpdateStreamStatus.SUCCESS, turn);
        assertThat(replies).containsExactly("c SUCCESS");
        waiters.onPartitionLost("gone");
        assertThat(replies).containsExactly("c SUCCESS", "d gone");
    }

    @Test
    void dequeuesCommandsInArrivalOrder() {
        enqueue(1, "a");
        enqueue(1, "b");
        waiters.take(subject(1)).replyTo().reply(UpdateStreamStatus.SUCCESS);
        assertThat(waiters.queued(subject(1))).isEqualTo(1);
        turn.now = WAIT;
        waiters.tick(turn);
        assertThat(replies).containsExactly("a SUCCESS", "b " + Code.DEADLINE_EXCEEDED);
    }

    @Test
    void limitsQueuedAndParkedCallers() {
        for (int i = 0; i < 65; i++) {
            enqueue(1, "queued");
        }
        assertThat(replies).containsExactly("queued " + Code.RESOURCE_EXHAUSTED);
        replies.clear();
        for (int i = 0; i < 20_001; i++) {
            park(i, Event.CREATED, "parked");
        }
        assertThat(replies).containsExactly("parked " + Code.RESOURCE_EXHAUSTED);
        waiters.complete(subject(7), Event.CREATED, UpdateStreamStatus.SUCCESS, turn);
        park(7, Event.CREATED, "later");
        assertThat(replies).hasSize(2);
    }

    @Test
    void visitsOnlyExpiredCallersOnTick() {
        for (int i = 0; i < 10_000; i++) {
            park(i, Event.CREATED, "a");
        }
        turn.now = WAIT / 2;
        park(10_000, Event.CREATED, "b");
        waiters.complete(subject(5), Event.CREATED, UpdateStreamStatus.SUCCESS, turn);
        turn.clockReads = 0;
        waiters.tick(turn);
        assertThat(turn.clockReads).isEqualTo(1);
        turn.now = WAIT;
        turn.clockReads = 0;
        waiters.tick(turn);
        assertThat(turn.clockReads).isEqualTo(10_000);
        assertThat(replies).hasSize(10_000);
    }
}
