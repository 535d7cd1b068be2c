/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.engine.segments;

import io.headrace.engine.partition.ReplyTo;

/**
 * Lets the receiver of a read limit the reply size when the reply is assembled, which may be long after the request and
 * together with many other replies. A {@link ReplyTo} that implements this interface is called on the partition's event
 * loop. Other receivers are assumed to have capacity for the requested length.
 */
public interface ReplyCapacity {

    static ReplyCapacity of(ReplyTo<?> replyTo) {
        return replyTo instanceof ReplyCapacity capacity ? capacity : Unlimited.INSTANCE;
    }

    /** Returns the current maximum reply size in bytes, at least 1. */
    int availableBytes();

    /**
     * Accounts for a reply of the given size, which will be either delivered or reported as lost. Called at most once.
     */
    void reserve(int bytes);

    /** Imposes no limit beyond the requested length. */
    enum Unlimited implements ReplyCapacity {
        INSTANCE;

        @Override
        public int availableBytes() {
            return Integer.MAX_VALUE;
        }

        @Override
        public void reserve(int bytes) {}
    }
}
