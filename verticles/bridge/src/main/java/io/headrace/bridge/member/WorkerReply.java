/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.netty.buffer.ByteBuf;
import java.util.List;
import java.util.Set;

/** The reply to a {@link WorkerCommand}. Immutable. */
public sealed interface WorkerReply {
    /**
     * The result of a fetch, which may be empty.
     *
     * @param events a JSON object in UTF-8 for each delivery
     * @param streams the streams for which the next fetch must state the worker's permission
     * @param hasEnded whether the group has processed all its events, and will have no more
     */
    record Fetched(List<String> deliveries, List<ByteBuf> events, Set<String> streams, boolean hasEnded)
            implements WorkerReply {}

    /** The result of an answer, with the deliveries for which it had no effect. */
    record Answered(List<String> stale) implements WorkerReply {}

    /** The streams that a worker must be allowed to read and to write, as {@code scope/name}. */
    record Permissions(Set<String> read, Set<String> written) implements WorkerReply {}

    /** An error for the worker, with its HTTP status. */
    record Failure(int status, String detail) implements WorkerReply {}
}
