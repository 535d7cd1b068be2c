/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.internal.group;

import io.headrace.client.StreamRecord;
import io.headrace.client.admin.OpenTransaction;
import io.vertx.core.Future;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.UUID;

/** The transactions of a member's output stream. Confined to the event loop. */
interface OutputTransactions {

    /** Writes records in a new transaction and prepares it. Completes with the transaction ID. */
    Future<UUID> prepare(List<StreamRecord<ByteBuffer>> records, String owner, long number);

    /** Commits a prepared transaction, after all previously committed ones. Idempotent. */
    Future<Void> commit(UUID transaction);

    /** Aborts a prepared transaction. Idempotent. */
    Future<Void> abort(UUID transaction);

    /** Lists the prepared transactions whose owners start with the given prefix. */
    Future<List<OpenTransaction>> prepared(String ownerPrefix);
}
