/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import io.headrace.engine.partition.PendingFrames.Output;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Delivers partition outputs, so that a failing receiver does not affect the others. */
final class OutputDelivery {
    private static final Logger LOG = LoggerFactory.getLogger(OutputDelivery.class);

    private OutputDelivery() {}

    /** Runs an output and logs any failure, including direct memory exhaustion. */
    static void deliver(Runnable output) {
        try {
            output.run();
        } catch (RuntimeException | OutOfMemoryError e) {
            LOG.error("Failed to deliver partition output", e);
        }
    }

    /** A reply waiting for a commit. If it is dropped, the state machine releases its buffers. */
    record HeldReply<R>(StateMachine<?, R> machine, ReplyTo<? super R> replyTo, R reply) implements Output {
        @Override
        public void release() {
            deliver(() -> replyTo.reply(reply));
        }

        @Override
        public void drop(String reason) {
            machine.discard(reply);
            deliver(() -> replyTo.lost(reason));
        }
    }

    record HeldAction(Runnable action) implements Output {
        @Override
        public void release() {
            deliver(action);
        }

        @Override
        public void drop(String reason) {}
    }
}
