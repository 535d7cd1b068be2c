/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.protocol.Rejection;
import io.headrace.codecs.flow.BudgetOwner;
import java.util.List;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** A worker's request, which the gateway that has authorized it sends to the node of the worker's pool. Immutable. */
public sealed interface WorkerCommand {
    /** Returns the reader group, as {@code scope/name}. */
    String group();

    /**
     * Asks for events.
     *
     * @param session null for a worker without a connection. A session's fetch ends its previous one
     * @param limits what the reply may contain, and when it is due
     * @param allowed the streams that the worker may read, out of those that an earlier reply has listed
     * @param denied the rest of those streams
     */
    record Fetch(
            PoolKey pool,
            BudgetOwner owner,
            @Nullable Session session,
            Limits limits,
            Set<String> allowed,
            Set<String> denied)
            implements WorkerCommand {
        @Override
        public String group() {
            return pool.group();
        }
    }

    /**
     * The limits of a fetch.
     *
     * @param events the maximum number of events; 0 to wait only for recalls and errors
     * @param bytes the maximum size of the events. A larger event is sent alone, and without its contents
     * @param waitMillis how long to wait for the first event
     * @param ackTimeoutMillis the time within which each delivery must be answered
     */
    record Limits(int events, int bytes, long waitMillis, long ackTimeoutMillis) {}

    /**
     * Identifies a connected worker.
     *
     * @param worker unique for each join
     * @param epoch starts at 0, and increases whenever the gateway gives up the previous session's deliveries
     * @param reader the peer's name for itself, which it keeps when it reconnects
     * @param isNew whether this is the first fetch of the epoch
     */
    record Session(String worker, int epoch, String reader, boolean isNew) {}

    /**
     * Answers deliveries.
     *
     * @param account the worker's account, which must be the one that has fetched the deliveries
     * @param reason null unless the kind is {@link Kind#NACK}
     * @param isAuthorized false to ask for the {@link WorkerReply.Permissions} that the answer needs, instead of applying it
     */
    record Answer(
            String group,
            String account,
            Kind kind,
            List<String> deliveries,
            @Nullable Rejection reason,
            boolean isAuthorized)
            implements WorkerCommand {
        /** Returns this answer for a worker that has the permissions. */
        public Answer authorized() {
            return new Answer(group, account, kind, deliveries, reason, true);
        }
    }

    /** The kinds of answers, which correspond to the methods of {@code Delivery}. */
    enum Kind {
        ACK,
        NACK,
        RELEASE,
        EXTEND
    }

    /** Ends a session. Other workers receive its unanswered events. */
    record Leave(PoolKey pool, Session session, Departure departure) implements WorkerCommand {
        @Override
        public String group() {
            return pool.group();
        }
    }

    /** Asks for the connected workers of a group's pools on one node. */
    record Describe(String group) implements WorkerCommand {
        static final int MAX_WORKERS = 1_000;
    }

    /** How a session ends. */
    enum Departure {
        /** The unanswered events are not to blame, and may never have arrived. */
        RELEASED,
        /** One of the unanswered events may have made the worker fail. */
        FAILED,
        /** Like {@link #FAILED}, after a short time in which the worker can reconnect. */
        DISCONNECTED
    }
}
