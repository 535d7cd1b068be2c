/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.dispatch;

import io.headrace.engine.partition.ReplyTo;

/**
 * Dispatches commands to handlers by type.
 *
 * @param <C> the sealed command interface
 * @param <R> the reply type
 * @param <X> the context passed to handlers, such as the turn
 */
public final class CommandTable<C, R, X> {

    /** Executes commands of one type. */
    @FunctionalInterface
    public interface Handler<C, R, X> {
        void execute(C command, ReplyTo<? super R> replyTo, X context);
    }

    private final TypeTable<C, Handler<C, R, X>> handlers;

    public CommandTable(Class<C> commands) {
        this.handlers = new TypeTable<>(commands);
    }

    public <S extends C> void put(Class<S> type, Handler<? super S, R, X> handler) {
        handlers.put(type, (command, replyTo, context) -> handler.execute(type.cast(command), replyTo, context));
    }

    /**
     * Verifies that every command type has a handler.
     *
     * @throws IllegalStateException if a handler is missing
     */
    public void check() {
        handlers.check();
    }

    public void execute(C command, ReplyTo<? super R> replyTo, X context) {
        handlers.get(command).execute(command, replyTo, context);
    }
}
