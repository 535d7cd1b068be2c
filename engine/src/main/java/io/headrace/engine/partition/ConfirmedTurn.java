/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

/**
 * A turn that sends every reply through {@link Turn#replyConfirmed}, for callers that act irreversibly on any reply.
 */
public final class ConfirmedTurn<C, R> extends ForwardingTurn<C, R> {
    public ConfirmedTurn(Turn<C, R> turn) {
        super(turn);
    }

    @Override
    public void reply(ReplyTo<? super R> replyTo, R reply) {
        replyConfirmed(replyTo, reply);
    }

    @Override
    public void replyConfirmed(long frame, ReplyTo<? super R> replyTo, R reply) {
        replyConfirmed(replyTo, reply);
    }

    @Override
    public void replyAfter(long frame, ReplyTo<? super R> replyTo, R reply) {
        replyConfirmed(replyTo, reply);
    }
}
