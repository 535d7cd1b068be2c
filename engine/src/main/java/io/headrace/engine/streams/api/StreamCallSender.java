/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.partition.ReplyTo;

/** Sends commands to {@code streams} partitions, including the sender's own. */
@FunctionalInterface
public interface StreamCallSender {

    /**
     * Sends a command to the partition that owns its scope. Called on a {@code streams} partition's event loop; must
     * not block or invoke the callback synchronously.
     *
     * @param replyTo may be invoked on any thread, more than once, or never; the caller retries if no reply arrives
     */
    void call(StreamCommand command, ReplyTo<StreamReply> replyTo);
}
