/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.streams.api;

import io.headrace.engine.partition.ReplyTo;
import io.headrace.engine.segments.SegmentCommand;
import io.headrace.engine.segments.SegmentReply;

/** Sends commands to {@code segments} partitions. */
@FunctionalInterface
public interface SegmentCallSender {

    /**
     * Sends a command to the partition that owns its segment. Called on the {@code streams} partition's event loop;
     * must not block or invoke the callback synchronously.
     *
     * @param replyTo may be invoked on any thread, more than once, or never; the caller retries if no reply arrives
     */
    void call(SegmentCommand command, ReplyTo<SegmentReply> replyTo);
}
