/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.headrace.engine.partition.ForwardingTurn;
import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.partition.StateMachine;
import io.headrace.engine.partition.Turn;
import io.headrace.engine.state.LayeredState;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.Arrays;
import org.jspecify.annotations.Nullable;

/**
 * Wraps a state machine to verify that it recovers the correct state and that no output is released before the state it
 * depends on is durable.
 */
final class CheckedMachine<C, R> implements StateMachine<C, R> {

    /** Performs the checks that require access to the log. */
    interface Verifier {
        /** Called when an output that depends on {@code frame} leaves the partition. */
        void onReleased(long frame, String description);

        /** Returns whether this owner has been fenced, even if it has not detected that yet. */
        boolean isFenced();

        /** Called with the recovered state when recovery completes. */
        void recovered(byte[] snapshot);

        /** Called when the partition returns a frame's bytes to the state machine. */
        void onFrameRead(long frame, ByteBuf bytes);

        void reportViolation(String description);
    }

    /** A reply receiver that verifies the reply when it leaves the partition. */
    interface VerifiedReceiver {
        /**
         * Called when the state machine produces the reply.
         *
         * @param frame the last frame that the reply depends on
         * @param replaced whether the reply requires confirmation and the owner was already fenced when it was produced
         */
        void onReplyProduced(long frame, boolean replaced);
    }

    private final StateMachine<C, R> machine;
    private final Verifier verifier;
    private long applied;
    private boolean fresh = true;
    private boolean recovered;
    private boolean lost;

    CheckedMachine(StateMachine<C, R> machine, Verifier verifier) {
        this.machine = machine;
        this.verifier = verifier;
    }

    @Override
    public void execute(C command, ReplyTo<? super R> replyTo, Turn<C, R> turn) {
        require(recovered && !lost, "executed a command while not serving");
        machine.execute(command, replyTo, new CheckedTurn(turn));
    }

    @Override
    public void apply(int type, ByteBuf body, long frame, int offset) {
        require(frame >= applied, "applied a record from frame " + frame + " after one from frame " + applied);
        fresh = false;
        applied = frame;
        machine.apply(type, body, frame, offset);
    }

    @Override
    public @Nullable LayeredState rows() {
        return machine.rows();
    }

    @Override
    public boolean changesManyRows(C command) {
        return machine.changesManyRows(command);
    }

    @Override
    public void checkRowsLoaded(int type, ByteBuf body) {
        machine.checkRowsLoaded(type, body);
    }

    @Override
    public void trim() {
        machine.trim();
    }

    @Override
    public double heapUsage() {
        return machine.heapUsage();
    }

    @Override
    public boolean writeRows() {
        return machine.writeRows();
    }

    @Override
    public void snapshot(ByteBuf out) {
        machine.snapshot(out);
    }

    @Override
    public void restore(ByteBuf in) {
        require(fresh, "restored a state machine that was already initialized");
        fresh = false;
        byte[] bytes = ByteBufUtil.getBytes(in);
        machine.restore(in);
        ByteBuf roundTrip = Unpooled.buffer();
        machine.snapshot(roundTrip);
        require(
                Arrays.equals(bytes, ByteBufUtil.getBytes(roundTrip)),
                "wrote a snapshot that differs from the restored one");
    }

    @Override
    public void recovered(Turn<C, R> turn) {
        require(!recovered, "recovered twice");
        recovered = true;
        verifier.recovered(LogReplay.snapshot(machine));
        machine.recovered(new CheckedTurn(turn));
    }

    @Override
    public void tick(Turn<C, R> turn) {
        require(recovered && !lost, "received a tick while not serving");
        machine.tick(new CheckedTurn(turn));
    }

    @Override
    public long oldestFrame() {
        return machine.oldestFrame();
    }

    @Override
    public boolean pollLayoutChange() {
        return machine.pollLayoutChange();
    }

    @Override
    public boolean pollCheckpointRequest() {
        return machine.pollCheckpointRequest();
    }

    @Override
    public void discard(R reply) {
        machine.discard(reply);
    }

    @Override
    public void lost(String reason) {
        require(!lost, "called StateMachine.lost() twice");
        lost = true;
        machine.lost(reason);
    }

    private void require(boolean condition, String violation) {
        if (!condition) {
            verifier.reportViolation(violation);
        }
    }

    private final class CheckedTurn extends ForwardingTurn<C, R> {
        CheckedTurn(Turn<C, R> turn) {
            super(turn);
        }

        @Override
        public void reply(ReplyTo<? super R> replyTo, R reply) {
            recordReply(replyTo, applied, false);
            super.reply(replyTo, reply);
        }

        @Override
        public void replyConfirmed(ReplyTo<? super R> replyTo, R reply) {
            recordReply(replyTo, applied, verifier.isFenced());
            super.replyConfirmed(replyTo, reply);
        }

        @Override
        public void replyConfirmed(long frame, ReplyTo<? super R> replyTo, R reply) {
            recordReply(replyTo, frame, verifier.isFenced());
            super.replyConfirmed(frame, replyTo, reply);
        }

        @Override
        public void replyAfter(long frame, ReplyTo<? super R> replyTo, R reply) {
            recordReply(replyTo, frame, false);
            super.replyAfter(frame, replyTo, reply);
        }

        /**
         * The receiver must not be wrapped: the partition compares it by identity to detect a reply to the command's
         * sender.
         */
        private void recordReply(ReplyTo<? super R> replyTo, long frame, boolean replaced) {
            if (replyTo instanceof VerifiedReceiver receiver) {
                receiver.onReplyProduced(frame, replaced);
            }
        }

        @Override
        public void afterCommit(Runnable output) {
            long frame = applied;
            super.afterCommit(() -> {
                verifier.onReleased(frame, "output");
                output.run();
            });
        }

        @Override
        public @Nullable ByteBuf frame(long frame) {
            ByteBuf bytes = super.frame(frame);
            if (bytes != null) {
                verifier.onFrameRead(frame, bytes);
            }
            return bytes;
        }
    }
}
