/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.formats.ProblemException;
import java.util.List;
import java.util.Set;

/** The reply to a {@link WorkerCommand}. Immutable. */
public sealed interface WorkerReply {
    /**
     * The result of a fetch, which may be empty.
     *
     * @param recalled the deliveries that the session's worker should release, unless it has started them
     * @param streams the streams for which the next fetch must state the worker's permission
     * @param hasEnded whether the group has processed all its events, and will have no more
     */
    record Fetched(List<WorkerEvent> events, List<String> recalled, Set<String> streams, boolean hasEnded)
            implements WorkerReply {}

    /** The result of an answer, with the deliveries for which it had no effect. */
    record Answered(List<String> stale) implements WorkerReply {}

    /** The streams that a worker must be allowed to read and to write, as {@code scope/name}. */
    record Permissions(Set<String> read, Set<String> written) implements WorkerReply {}

    /** The connected workers of a group on one node. */
    record Workers(List<Worker> workers) implements WorkerReply {}

    /**
     * A connected worker.
     *
     * @param reader the worker's name for itself
     * @param member the name of its pool's member in the group
     * @param unanswered the number of its deliveries
     */
    record Worker(String reader, String member, int unanswered) {}

    /** The pool has stopped, has not responded or has ended the session. The command may have been executed. */
    record Unavailable(String detail) implements WorkerReply {}

    /** An error for the worker, with its HTTP status. */
    record Failure(int status, String detail) implements WorkerReply {
        static final int TIMED_OUT = 408;
        static final int DATA_LOST = 410;
        static final int EVENT_FAILED = 422;

        /**
         * Adds the remedy in terms of the worker's protocol.
         *
         * @param request the name of the request with which the worker starts over
         */
        public ProblemException toProblem(String request) {
            String remedy = switch (status) {
                case TIMED_OUT -> "; " + request + " again";
                case DATA_LOST -> "; " + request + " again to resume at the oldest available event";
                case EVENT_FAILED -> "; fix the cause and " + request + " again, or set another onFailure policy";
                default -> "";
            };
            return new ProblemException(status, detail + remedy);
        }
    }
}
