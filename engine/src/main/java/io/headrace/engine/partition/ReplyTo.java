/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.partition;

import java.util.function.Consumer;

/**
 * Receives the outcome of a command. Exactly one of {@link #reply}, {@link #lost} and {@link #notExecuted} is called,
 * once, on the partition's event loop. Implementations must hand off to their own thread and return immediately.
 */
public interface ReplyTo<R> {

    /** Called when the command has been executed and all state that the reply depends on is durable. */
    void reply(R reply);

    /**
     * Called when the command's outcome is unknown: the partition was fenced, failed or closed before the reply could
     * be released, or the required data could not be read.
     */
    void lost(String reason);

    /**
     * Called when the command had no effect, usually because this node does not own the partition. The command may be
     * retried on the current owner.
     */
    default void notExecuted(String reason) {
        lost(reason);
    }

    /**
     * Returns whether the client has disconnected, in which case an unexecuted command can be dropped. May be called
     * from any thread. Once true, the result never changes.
     */
    default boolean isAbandoned() {
        return false;
    }

    /** Returns a receiver that ignores the outcome. */
    static <R> ReplyTo<R> none() {
        return ifLost(reason -> {});
    }

    /** Returns a receiver that handles only failures, for commands without a reply. */
    static <R> ReplyTo<R> ifLost(Consumer<String> lost) {
        return new ReplyTo<>() {
            @Override
            public void reply(R reply) {}

            @Override
            public void lost(String reason) {
                lost.accept(reason);
            }
        };
    }
}
