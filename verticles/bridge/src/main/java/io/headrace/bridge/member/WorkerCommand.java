/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.bridge.member;

import io.headrace.bridge.protocol.PeerMessage;
import io.headrace.client.ConsumerOptions;
import io.headrace.codecs.flow.BudgetOwner;
import java.util.List;
import java.util.Set;

/** A worker's request, which the gateway that has authorized it sends to the node of the worker's pool. Immutable. */
public sealed interface WorkerCommand {
    /** Returns the reader group, as {@code scope/name}. */
    String group();

    /**
     * Asks for events.
     *
     * @param options the worker's request in JSON, with the fields of {@link PeerMessage#consumerOptions}
     * @param max the maximum number of events
     * @param waitMillis how long to wait for the first event
     * @param allowed the streams that the worker may read, out of those that an earlier reply has listed
     * @param denied the rest of those streams
     */
    record Fetch(
            String group,
            BudgetOwner owner,
            String options,
            int max,
            long waitMillis,
            Set<String> allowed,
            Set<String> denied)
            implements WorkerCommand {

        ConsumerOptions consumerOptions() {
            return PeerMessage.parse(options).consumerOptions();
        }

        /** Returns a key that is equal for the workers that can share a member of the group. */
        public String poolKey() {
            ConsumerOptions parsed = consumerOptions();
            return String.join(
                    "\n",
                    group,
                    owner.account(),
                    Boolean.toString(parsed.keyOrder()),
                    Integer.toString(parsed.retry().maxAttempts()),
                    parsed.onFailure().toString());
        }
    }

    /**
     * Answers deliveries.
     *
     * @param account the worker's account, which must be the one that has fetched the deliveries
     * @param reason for {@link Kind#NACK}, a JSON object with the fields of {@link PeerMessage#error}
     * @param isAuthorized false to ask for the {@link WorkerReply.Permissions} that the answer needs, instead of applying it
     */
    record Answer(String group, String account, Kind kind, List<String> deliveries, String reason, boolean isAuthorized)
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
}
