/* Licensed under the Apache License, Version 2.0. See LICENSE at the top of this repository. */
package io.headrace.client.admin;

import io.headrace.client.Transaction;
import java.time.Duration;
import java.util.Optional;
import java.util.UUID;

/**
 * Describes a transaction that has not yet completed.
 *
 * @param id the transaction ID
 * @param status {@code OPEN}, or {@code COMMITTING} or {@code ABORTING} once the outcome is decided
 * @param age the time since the transaction began
 * @param lease the time until the transaction expires unless renewed; empty if it is prepared or its outcome is decided
 * @param owner the owner that prepared the transaction; empty if it is not prepared or its outcome is decided
 * @param number the owner's commit number, or 0 if there is no owner
 */
public record OpenTransaction(
        UUID id,
        Transaction.Status status,
        Duration age,
        Optional<Duration> lease,
        Optional<String> owner,
        long number) {

    /**
     * Returns whether the transaction is prepared. A prepared transaction awaits its owner's commit and does not
     * expire.
     */
    public boolean isPrepared() {
        return owner.isPresent();
    }
}
