/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.testkit.sim;

import io.netty.buffer.ByteBuf;

/** Replies from a {@link JournalMachine}. */
sealed interface JournalReply {

    /**
     * The state after the command was executed.
     *
     * @param version the number of records applied so far
     * @param chain the digest of all applied records
     * @param lastOperation the requesting client's last operation, or 0 if there is none
     */
    record State(long version, long chain, long lastOperation) implements JournalReply {}

    /** An entry's payload, which the receiver must release. */
    record Payload(ByteBuf bytes) implements JournalReply {}

    /**
     * The entry does not exist.
     *
     * @param firstVersion the version below which entries have been trimmed
     */
    record Missing(long version, long firstVersion) implements JournalReply {}
}
